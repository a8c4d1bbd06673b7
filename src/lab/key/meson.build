# The record of a key that the tools compare, the rule for the same material, and the pairing.

key = static_library('lab-key', files('index.c', 'material.c', 'pair.c', 'record.c'), kwargs: layer)
