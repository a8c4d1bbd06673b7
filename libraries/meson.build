# Builds the libraries that applications load. Like the commands, they may use headers from include/ but not from src/.

subdir('openssl')

if p11_kit.found()
  subdir('pkcs11')
else
  pkcs11_module = disabler()
endif

subdir('java')
