# Source files that simulate the Luna appliances of CloudHSM Classic.

sources = files(
  'appliance.c',
  'client.c',
  'hsm.c',
  'partition.c',
  'pin.c',
  'policies.c',
  'record.c',
  'syslog.c',
  'transaction.c',
  'object/clone.c',
  'object/group.c',
  'object/key.c',
  'object/mechanism.c',
  'object/object.c',
  'object/record.c',
  'object/return.c',
  'object/rules.c',
  'object/session.c',
  'object/template.c',
  'object/use.c',
  'object/wrap.c',
)
luna = static_library('luna', sources, kwargs: layer)
