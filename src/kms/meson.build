# Storage and rules for KMS keys, aliases, grants, and custom key stores.

sources = files(
  'alias.c',
  'due.c',
  'event.c',
  'find.c',
  'grant.c',
  'key.c',
  'key-store.c',
  'list.c',
  'managed.c',
  'material.c',
  'multi-region.c',
  'state.c',
  'tag.c',
)
kms = static_library('kms', sources, kwargs: layer)
