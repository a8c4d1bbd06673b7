# Builds the OpenSSL engine and provider. OpenSSL looks for each as cloudhsm.so, in engines-3 and ossl-modules.

openssl_shared = static_library('openssl-shared', 'ec-guard.c', 'hsm.c', 'login.c', 'reference.c', dependencies: openssl, kwargs: layer)

openssl_kinds = {
  'provider': ['ossl-modules', files('provider.c', 'provider-cipher.c', 'provider-decoder.c', 'provider-exchange.c',
    'provider-key.c', 'provider-legacy.c', 'provider-operation.c', 'provider-request.c', 'provider-signature.c')],
}
if cc.has_header_symbol('openssl/engine.h', 'IMPLEMENT_DYNAMIC_BIND_FN', dependencies: openssl) and cc.has_function(
    'ENGINE_set_RSA', dependencies: openssl)
  openssl_kinds += {'engine': ['engines-3', files('engine.c', 'engine-ec.c', 'engine-rsa.c', 'engine-warning.c')]}
else
  # scripts/package repeats this warning, which must fit on one line.
  warning('The build omits the OpenSSL engine, because this OpenSSL has no ENGINE API. The OpenSSL provider is still ' +
    'built. On Fedora, install openssl-devel-engine and configure a new build. OpenSSL 4 does not support engines.')
endif

summary({'OpenSSL provider': 'on', 'OpenSSL engine': 'engine' in openssl_kinds ? 'on' : 'off: it needs the ENGINE API'})

openssl_modules = {}
openssl_libraries = []
foreach kind, parts : openssl_kinds
  name = 'cloudhsm_openssl_' + kind
  # Servers reload the library when they reread their configuration. -z nodelete preserves its login and fork handlers.
  openssl_modules += {kind: shared_module(name, parts[1],
    kwargs: layer + portable['library'],
    link_args: '-Wl,-z,nodelete',
    dependencies: [openssl, cc.find_library('dl', required: false), dependency('threads'), static_sqlite],
    link_with: [openssl_shared] + engine,
    install: true)}
  openssl_libraries += openssl_modules[kind]
  install_symlink('cloudhsm.so', pointing_to: '../lib' + name + '.so', install_dir: get_option('libdir') / parts[0])
endforeach

# AWS's guide passes the library directory to -provider-path, so the provider must also be found there.
install_symlink('cloudhsm.so', pointing_to: 'libcloudhsm_openssl_provider.so', install_dir: get_option('libdir'))
