# The keys of KMS.

sources = files(
  'due.c',
  'event.c',
  'grant.c',
  'key.c',
  'key-store.c',
  'list.c',
  'material.c',
)
kms = static_library('kms', sources, kwargs: layer)
