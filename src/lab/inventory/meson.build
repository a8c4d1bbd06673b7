# Describes a cluster's HSMs, users, keys, and settings, for simulated and real clusters alike.

sources = files('anchors.c', 'dependents.c', 'estate.c', 'history.c', 'hsms.c', 'inventory.c', 'keys.c',
  'quorum.c', 'saved.c')
inventory = static_library('inventory', sources, kwargs: layer)
