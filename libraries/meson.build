# Builds the libraries that applications load. Like the commands, they may use headers from include/ but not from src/.
#
# To add a library:
# 1. Create a directory with a meson.build, and add it here and to tests/checks/layers.py. tests/applications/embedding
#    has a small example, and a program that loads it.
# 2. Connect through include/localhsm/application.h, which handles threads and fork(). To serve AWS API requests, call
#    api_call() instead, with one struct estate for each thread.
# 3. Mark the exported functions with EXPORTED, because all other symbols are hidden.
# 4. Name the library libcloudhsm_*.so, so that packaging/links.sh links it into /opt/cloudhsm. For the tarball, pass
#    the entries of 'portable' from packaging/meson.build to the target.
# 5. Add a table for its configure program to commands/configure/table.c, and register that program as
#    commands/programs.h describes.

subdir('openssl')

if p11_kit.found()
  subdir('pkcs11')
else
  pkcs11_module = disabler()
endif

subdir('java')
