# What applications load. Libraries see include/ and nothing of src/, as commands do.

subdir('openssl')

if p11_kit.found()
  pkcs11_module = shared_module('cloudhsm_pkcs11',
    'pkcs11/attribute.c', 'pkcs11/call.c', 'pkcs11/certificate-store.c', 'pkcs11/crypt.c', 'pkcs11/derive-key.c',
    'pkcs11/functions-data.c', 'pkcs11/functions-object.c', 'pkcs11/functions.c', 'pkcs11/held.c',
    'pkcs11/list.c', 'pkcs11/make.c', 'pkcs11/mechanism.c', 'pkcs11/module.c', 'pkcs11/object.c',
    'pkcs11/output.c', 'pkcs11/parameter.c', 'pkcs11/refused.c', 'pkcs11/return-code.c', 'pkcs11/session.c',
    'pkcs11/sign.c', 'pkcs11/slot.c', 'pkcs11/template.c', 'pkcs11/template-read.c', 'pkcs11/wrap.c',
    c_args: see_engine + quote['include/pkcs11'] + quote['libraries/pkcs11'],
    dependencies: [p11_kit.partial_dependency(compile_args: true, includes: true),
      cc.find_library('dl', required: false), dependency('threads')],
    link_with: engine,
    install: true)
  install_headers('../include/pkcs11/cloudhsm_pkcs11_vendor_defs.h', subdir: 'pkcs11')
endif

subdir('java')
