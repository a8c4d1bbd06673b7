# Man pages, made from the tables of the programs and the list of errors.

operation_pages = []
foreach operation : operations
  operation_pages += 'localhsm-cloudhsmv2-' + operation
endforeach

pages = {
  'cloudhsm-cli': [
    'cloudhsm-cli', 'cloudhsm-cli-cluster-activate', 'cloudhsm-cli-cluster-hsm-info',
    'cloudhsm-cli-cluster-mtls-deregister-trust-anchor',
    'cloudhsm-cli-cluster-mtls-get-enforcement', 'cloudhsm-cli-cluster-mtls-list-trust-anchors',
    'cloudhsm-cli-cluster-mtls-register-trust-anchor',
    'cloudhsm-cli-cluster-mtls-set-enforcement',
    'cloudhsm-cli-crypto-sign-ecdsa', 'cloudhsm-cli-crypto-sign-ed25519',
    'cloudhsm-cli-crypto-sign-ed25519ph', 'cloudhsm-cli-crypto-sign-ml-dsa',
    'cloudhsm-cli-crypto-sign-rsa-pkcs', 'cloudhsm-cli-crypto-sign-rsa-pkcs-pss',
    'cloudhsm-cli-crypto-verify-ecdsa', 'cloudhsm-cli-crypto-verify-ed25519',
    'cloudhsm-cli-crypto-verify-ed25519ph', 'cloudhsm-cli-crypto-verify-ml-dsa',
    'cloudhsm-cli-crypto-verify-rsa-pkcs', 'cloudhsm-cli-crypto-verify-rsa-pkcs-pss',
    'cloudhsm-cli-interactive', 'cloudhsm-cli-key-delete',
    'cloudhsm-cli-key-generate-asymmetric-pair-ec',
    'cloudhsm-cli-key-generate-asymmetric-pair-ml-dsa',
    'cloudhsm-cli-key-generate-asymmetric-pair-rsa', 'cloudhsm-cli-key-generate-file',
    'cloudhsm-cli-key-generate-symmetric-aes', 'cloudhsm-cli-key-generate-symmetric-generic-secret',
    'cloudhsm-cli-key-import-pem', 'cloudhsm-cli-key-list', 'cloudhsm-cli-key-replicate',
    'cloudhsm-cli-key-set-attribute', 'cloudhsm-cli-key-share', 'cloudhsm-cli-key-unshare',
    'cloudhsm-cli-key-unwrap-aes-gcm', 'cloudhsm-cli-key-unwrap-aes-no-pad',
    'cloudhsm-cli-key-unwrap-aes-pkcs5-pad', 'cloudhsm-cli-key-unwrap-aes-zero-pad',
    'cloudhsm-cli-key-unwrap-cloudhsm-aes-gcm', 'cloudhsm-cli-key-unwrap-rsa-aes',
    'cloudhsm-cli-key-unwrap-rsa-oaep', 'cloudhsm-cli-key-unwrap-rsa-pkcs',
    'cloudhsm-cli-key-wrap-aes-gcm', 'cloudhsm-cli-key-wrap-aes-no-pad',
    'cloudhsm-cli-key-wrap-aes-pkcs5-pad', 'cloudhsm-cli-key-wrap-aes-zero-pad',
    'cloudhsm-cli-key-wrap-cloudhsm-aes-gcm', 'cloudhsm-cli-key-wrap-rsa-aes',
    'cloudhsm-cli-key-wrap-rsa-oaep', 'cloudhsm-cli-key-wrap-rsa-pkcs',
    'cloudhsm-cli-login', 'cloudhsm-cli-login-mfa-token-sign', 'cloudhsm-cli-logout',
    'cloudhsm-cli-quorum-token-sign-delete', 'cloudhsm-cli-quorum-token-sign-generate',
    'cloudhsm-cli-quorum-token-sign-list', 'cloudhsm-cli-quorum-token-sign-list-quorum-values',
    'cloudhsm-cli-quorum-token-sign-set-quorum-value',
    'cloudhsm-cli-user-change-mfa-token-sign',
    'cloudhsm-cli-user-change-password', 'cloudhsm-cli-user-change-quorum-token-sign-register',
    'cloudhsm-cli-user-create', 'cloudhsm-cli-user-delete', 'cloudhsm-cli-user-list',
    'cloudhsm-cli-user-replicate'],
  'cloudhsm': [
    'cloudhsm', 'cloudhsm-add-hsm-to-hapg', 'cloudhsm-add-tag-to-resource', 'cloudhsm-clone-hapg',
    'cloudhsm-clone-hsm', 'cloudhsm-create-client', 'cloudhsm-create-hapg', 'cloudhsm-create-hsm',
    'cloudhsm-delete-client', 'cloudhsm-delete-hapg', 'cloudhsm-delete-hsm',
    'cloudhsm-deregister-client-from-hapg', 'cloudhsm-describe-client', 'cloudhsm-describe-hapg',
    'cloudhsm-describe-hsm', 'cloudhsm-get-client-configuration', 'cloudhsm-initialize-hsm',
    'cloudhsm-list-clients', 'cloudhsm-list-hapgs', 'cloudhsm-list-hsms', 'cloudhsm-list-tags-for-resource',
    'cloudhsm-modify-hsm', 'cloudhsm-register-client-to-hapg', 'cloudhsm-remove-hsm-from-hapg',
    'cloudhsm-remove-tags-from-resource', 'cloudhsm-version'],
  'configure-cli': [
    'configure-cli', 'configure-cli-add-cluster', 'configure-cli-remove-cluster'],
  'configure-pkcs11': [
    'configure-pkcs11', 'configure-pkcs11-add-cluster', 'configure-pkcs11-remove-cluster'],
  'localhsm': [
    'localhsm', 'localhsm-api-log', 'localhsm-apply', 'localhsm-audit-log',
    'localhsm-clock-advance', 'localhsm-clock-reset', 'localhsm-clock-set', 'localhsm-clock-show',
    'localhsm-compare',
    'localhsm-destroy', 'localhsm-fault-clear', 'localhsm-fault-list', 'localhsm-fault-set',
    'localhsm-metrics', 'localhsm-report', 'localhsm-serve', 'localhsm-set-access', 'localhsm-set-journal-off', 'localhsm-set-journal-on',
    'localhsm-set-lag-none', 'localhsm-set-lag-realistic',
    'localhsm-set-password-cost-fast', 'localhsm-set-password-cost-standard',
    'localhsm-set-quota-clusters', 'localhsm-set-quota-hsms',
    'localhsm-set-quota-hsms-per-cluster', 'localhsm-snapshot-load', 'localhsm-snapshot-save',
    'localhsm-status',
    'localhsm-translate', 'localhsm-twin',
    'localhsm-up'] + operation_pages,
}

man1 = get_option('mandir') / 'man1'
man_pages = []
foreach name : program_names
  files = []
  # A program without subcommands has one page.
  foreach page : pages.get(name, [name])
    files += page + '.1'
  endforeach
  printer = executable('print-pages-' + name, 'print-pages.c',
    c_args: ['-DPROGRAM=' + name.underscorify()],
    link_with: [tables[name], cli] + engine)
  man_pages += custom_target('man-' + name,
    output: files,
    command: [printer, '@OUTDIR@'] + files,
    install: true,
    install_dir: man1)
endforeach

# The commands of these groups are in no table until the program runs.
foreach group : ['cloudhsm', 'kms']
  man_pages += custom_target('man-localhsm-' + group,
    output: 'localhsm-' + group + '.1',
    command: [program_named['localhsm'], '__man', group],
    capture: true,
    install: true,
    install_dir: man1)
endforeach

man_pages += custom_target('man-errors',
  output: 'localhsm-errors.7',
  command: executable('print-errors', 'print-errors.c', link_with: [cli, json, base]),
  capture: true,
  install: true,
  install_dir: get_option('mandir') / 'man7')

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
