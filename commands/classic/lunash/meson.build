# Source files of the lunash program.

sources = files(
  'answer.c',
  'app.c',
  'ask.c',
  'client.c',
  'contents.c',
  'hsm.c',
  'partition.c',
  'password.c',
  'policy.c',
  'show.c',
  'syslog.c',
  'table.c',
)
uses = []
