# The Luna appliances of CloudHSM Classic.

sources = files(
  'luna-appliance.c',
  'luna-client.c',
  'luna-hsm.c',
  'luna-partition.c',
  'luna-pin.c',
  'luna-policies.c',
  'luna-record.c',
  'luna-syslog.c',
  'luna-visit.c',
  'object.c',
  'object-clone.c',
  'object-group.c',
  'object-key.c',
  'object-mechanism.c',
  'object-record.c',
  'object-return.c',
  'object-rules.c',
  'object-session.c',
  'object-template.c',
  'object-use.c',
  'object-wrap.c',
)
luna = static_library('luna', sources, kwargs: layer)
