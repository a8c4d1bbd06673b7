# Whole clusters and estates in one step.

sources = files(
  'client.c',
  'cluster.c',
  'fault.c',
  'luna.c',
  'quota.c',
  'remove.c',
  'renewal.c',
  'apply/apply.c',
  'apply/find.c',
  'apply/find-key.c',
  'apply/kms.c',
  'apply/kms-call.c',
  'apply/kms-key.c',
  'apply/kms-store.c',
  'apply/make.c',
  'apply/make-key.c',
  'apply/place.c',
  'apply/read.c',
  'apply/read-key.c',
  'apply/read-kms.c',
  'apply/read-room.c',
  'apply/read-source.c',
)
lab = static_library('lab', sources, kwargs: layer)
