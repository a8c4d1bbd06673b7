# Creates the resources that a JSON document declares.

sources = files(
  'apply.c',
  'client-config.c',
  'clone.c',
  'find.c',
  'find-key.c',
  'find-user.c',
  'inspect.c',
  'json.c',
  'kms.c',
  'kms-call.c',
  'kms-key.c',
  'kms-store.c',
  'make.c',
  'make-key.c',
  'network.c',
  'outage.c',
  'place.c',
  'read.c',
  'read-key.c',
  'read-kms.c',
  'read-material.c',
  'read-network.c',
  'read-room.c',
  'read-source.c',
)
apply = static_library('apply', sources, kwargs: layer)
