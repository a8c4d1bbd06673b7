# What is known of a cluster, from an estate or from lists.

sources = files('dependents.c', 'estate.c', 'history.c', 'hsms.c', 'inventory.c', 'keys.c', 'lists.c')
inventory = static_library('inventory', sources, kwargs: layer)
