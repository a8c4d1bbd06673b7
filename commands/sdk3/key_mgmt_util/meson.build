# Source files of the key_mgmt_util program.

sources = files(
  'answer.c',
  'app.c',
  'attribute.c',
  'clear.c',
  'delete.c',
  'dialect.c',
  'error-text.c',
  'find.c',
  'generate.c',
  'hsm.c',
  'login.c',
  'masked.c',
  'new-key.c',
  'options.c',
  'public.c',
  'sign.c',
  'table.c',
  'token.c',
  'wrap.c',
  'wrap-header.c',
)
uses = [sdk3]
