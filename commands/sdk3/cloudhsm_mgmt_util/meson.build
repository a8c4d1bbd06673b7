# Source files of the cloudhsm_mgmt_util program.

sources = files(
  'app.c',
  'attribute.c',
  'dialect.c',
  'each.c',
  'find-all-keys.c',
  'hsm.c',
  'password.c',
  'quorum.c',
  'session.c',
  'share.c',
  'sync.c',
  'table.c',
  'token.c',
  'user.c',
)
uses = [sdk3]
