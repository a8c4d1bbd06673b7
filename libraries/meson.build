# What applications load. Libraries see include/ and nothing of src/, as commands do.

subdir('openssl')

if p11_kit.found()
  subdir('pkcs11')
endif

subdir('java')
