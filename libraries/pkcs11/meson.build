# Builds the PKCS #11 library.

sources = files(
  'attribute.c',
  'binding.c',
  'cache.c',
  'call.c',
  'certificate-store.c',
  'crypt.c',
  'derive-key.c',
  'functions.c',
  'functions-data.c',
  'functions-object.c',
  'gcm-advice.c',
  'handle.c',
  'kdf-fields.c',
  'list.c',
  'make.c',
  'mechanism.c',
  'missing-certificate.c',
  'module.c',
  'names.c',
  'object.c',
  'operation.c',
  'output.c',
  'parameter.c',
  'refused.c',
  'result.c',
  'session.c',
  'sign.c',
  'slot.c',
  'template.c',
  'template-read.c',
  'usage.c',
  'watch.c',
  'wrap.c',
)
pkcs11_module = shared_module('cloudhsm_pkcs11', sources,
  c_args: version,
  dependencies: [p11_kit.partial_dependency(compile_args: true, includes: true),
    cc.find_library('dl', required: false), dependency('threads'), portable['crypto'], static_sqlite],
  link_with: engine,
  kwargs: portable['library'],
  install: true)

# Install the same headers as AWS's Client SDK. The standard headers are thin wrappers around p11-kit's header.
foreach name : ['cloudhsm_pkcs11_vendor_defs.h', 'cryptoki.h', 'pkcs11.h', 'pkcs11f.h', 'pkcs11t.h']
  install_headers('../../include/pkcs11' / name, subdir: 'pkcs11')
endforeach
install_headers(p11_kit.get_variable(pkgconfig: 'includedir') / 'p11-kit-1' / 'p11-kit' / 'pkcs11.h',
  subdir: 'pkcs11/p11-kit')
