# The manual is installed in the layout of the source tree, with every file that it links to, so relative links work.

doc_dir = get_option('datadir') / 'doc' / 'localhsm'

install_subdir('.', install_dir: doc_dir / 'docs', strip_directory: true, exclude_files: 'meson.build')
foreach file : [
  'ARCHITECTURE.md',
  'HACKING.md',
  'README.md',
  'SECURITY.md',
  'include/base/errors.def',
  'include/pkcs11/cloudhsm_pkcs11_vendor_defs.h',
  'tests/README.md',
  'tests/aws/different.txt',
  'tests/aws/terraform-backup.tf',
  'tests/aws/terraform-caller.tf',
  'tests/aws/terraform-network.tf',
  'tests/aws/terraform.tf',
  'tests/interop/README.md',
  'tests/parity/README.md',
]
  install_data('..' / file, rename: file, install_dir: doc_dir)
endforeach

# The manual links to files in scripts/ and share/. Those files are installed in share/localhsm, so point both directory
# names there.
foreach folder : ['scripts', 'share']
  install_symlink(folder, pointing_to: '../../localhsm', install_dir: doc_dir)
endforeach
