# The keys of KMS.

sources = files(
  'kms-due.c',
  'kms-event.c',
  'kms-grant.c',
  'kms-key.c',
  'kms-key-store.c',
  'kms-list.c',
  'kms-material.c',
)
kms = static_library('kms', sources, kwargs: layer)
