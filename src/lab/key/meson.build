# Describes keys, compares their material, and pairs original keys with their copies.

key = static_library('lab-key', files('index.c', 'material.c', 'pair.c', 'record.c'), kwargs: layer)
