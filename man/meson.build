# Builds the man pages. Most are generated from the programs' command tables and from the list of errors.

# The output is a directory, because the list of pages isn't known until the programs run.
man_pages = [custom_target('man-programs',
  output: 'man1',
  command: [find_program('sh'), files('print-pages.sh'), '@OUTPUT@', programs],
  install: true,
  install_dir: get_option('mandir'))]

man_pages += custom_target('man-errors',
  output: 'localhsm-errors.7',
  command: executable('print-errors', 'print-errors.c', link_with: [cli, json, base]),
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man7')

fidelity_page = custom_target('man-fidelity',
  output: 'localhsm-fidelity.7',
  command: executable('print-fidelity', 'print-fidelity.c', link_with: [cli, json, base]),
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man7')
man_pages += fidelity_page

man_pages += custom_target('man-policy',
  output: 'localhsm-policy.7',
  command: executable('print-policy', 'print-policy.c',
    link_with: [cli, partition, crypto, base]),
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man7')

man_pages += custom_target('man-permissions',
  output: 'localhsm-permissions.7',
  command: executable('print-permissions', 'print-permissions.c',
    c_args: ['-DPROGRAM=cloudhsm_cli'],
    link_with: [tables['cloudhsm-cli'], cli] + engine),
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man7')

# Hand-written pages. They are copied to the build directory, where the checks look for all pages. Each copy
# gets the requests that turn off hyphenation.
foreach page : [
  'localhsm-container.7',
  'localhsm-endpoint.7',
  'localhsm-environment.7',
  'localhsm-estate.5',
  'localhsm-faults.7',
  'localhsm-jce.7',
  'localhsm-kms-api.7',
  'localhsm-lists.7',
  'localhsm-luna.7',
  'localhsm-migration.7',
  'localhsm-openssl.7',
  'localhsm-pairing.7',
  'localhsm-pkcs11.7',
  'localhsm-postgres.7',
  'localhsm-probe.7',
  'localhsm-runbook.7',
  'localhsm-sdk3.7',
  'localhsm-verification.7',
]
  man_pages += custom_target('man-' + page,
    input: ['whole-words.roff', page],
    output: page,
    command: [find_program('sed'), '/^[.]Os$/r @INPUT0@', '@INPUT1@'],
    capture: true,
    install: true,
    install_dir: get_option('mandir') / 'man' + page.split('.')[-1])
endforeach
