# Layer 5: what each command says and does, a library a program; and layer 6, the mains that join the
# table to the shell and the engine. Commands see include/ and their own folder, nothing of src/.

version = ['-DLOCALHSM_VERSION="@0@"'.format(meson.project_version())]

# Libraries in the order of the layers, highest first.
engine = [server, host, lab, api, client, estate, luna, kms, config, topology, partition, store, json, crypto, base]

# An operation of the control plane is one line here: "create-hsm".
operations = []
operation_sources = []
foreach line : import('fs').read('../include/localhsm/cloudhsmv2.def').split('\n')
  if line.startswith('OPERATION(')
    operations += line.split('(')[1].split(',')[0].replace('_', '-')
    operation_sources += files('localhsm/cloudhsmv2-' + operations[-1] + '.c')
  endif
endforeach

program_sources = {
  'cloudhsm-cli': files(
    'cloudhsm-cli/app.c', 'cloudhsm-cli/cluster-activate.c', 'cloudhsm-cli/cluster-hsm-info.c',
    'cloudhsm-cli/cluster-mtls-deregister-trust-anchor.c',
    'cloudhsm-cli/cluster-mtls-get-enforcement.c',
    'cloudhsm-cli/cluster-mtls-list-trust-anchors.c',
    'cloudhsm-cli/cluster-mtls-register-trust-anchor.c', 'cloudhsm-cli/cluster-mtls-reply.c',
    'cloudhsm-cli/cluster-mtls-set-enforcement.c',
    'cloudhsm-cli/complete.c', 'cloudhsm-cli/credentials.c', 'cloudhsm-cli/crypto-mechanism.c',
    'cloudhsm-cli/crypto-sign.c', 'cloudhsm-cli/crypto-sign-ecdsa.c',
    'cloudhsm-cli/crypto-sign-ed25519.c', 'cloudhsm-cli/crypto-sign-ed25519ph.c',
    'cloudhsm-cli/crypto-sign-ml-dsa.c', 'cloudhsm-cli/crypto-sign-rsa-pkcs.c',
    'cloudhsm-cli/crypto-sign-rsa-pkcs-pss.c', 'cloudhsm-cli/crypto-verify.c',
    'cloudhsm-cli/crypto-verify-ecdsa.c', 'cloudhsm-cli/crypto-verify-ed25519.c',
    'cloudhsm-cli/crypto-verify-ed25519ph.c', 'cloudhsm-cli/crypto-verify-ml-dsa.c',
    'cloudhsm-cli/crypto-verify-rsa-pkcs.c', 'cloudhsm-cli/crypto-verify-rsa-pkcs-pss.c',
    'cloudhsm-cli/guesses.c', 'cloudhsm-cli/interactive.c', 'cloudhsm-cli/key-delete.c',
    'cloudhsm-cli/key-generate-asymmetric-pair-ec.c',
    'cloudhsm-cli/key-generate-asymmetric-pair-ml-dsa.c',
    'cloudhsm-cli/key-generate-asymmetric-pair-rsa.c', 'cloudhsm-cli/key-generate-file.c',
    'cloudhsm-cli/key-generate-symmetric-aes.c',
    'cloudhsm-cli/key-generate-symmetric-generic-secret.c', 'cloudhsm-cli/key-import-pem.c',
    'cloudhsm-cli/key-list.c', 'cloudhsm-cli/key-mechanism.c', 'cloudhsm-cli/key-options.c',
    'cloudhsm-cli/key-pair.c', 'cloudhsm-cli/key-replicate.c', 'cloudhsm-cli/key-reply.c',
    'cloudhsm-cli/key-set-attribute.c', 'cloudhsm-cli/key-share.c', 'cloudhsm-cli/key-sharing.c',
    'cloudhsm-cli/key-symmetric.c', 'cloudhsm-cli/key-unshare.c', 'cloudhsm-cli/key-unwrap.c',
    'cloudhsm-cli/key-unwrap-aes-gcm.c', 'cloudhsm-cli/key-unwrap-aes-no-pad.c',
    'cloudhsm-cli/key-unwrap-aes-pkcs5-pad.c', 'cloudhsm-cli/key-unwrap-aes-zero-pad.c',
    'cloudhsm-cli/key-unwrap-cloudhsm-aes-gcm.c', 'cloudhsm-cli/key-unwrap-rsa-aes.c',
    'cloudhsm-cli/key-unwrap-rsa-oaep.c', 'cloudhsm-cli/key-unwrap-rsa-pkcs.c',
    'cloudhsm-cli/key-wrap.c', 'cloudhsm-cli/key-wrap-aes-gcm.c',
    'cloudhsm-cli/key-wrap-aes-no-pad.c', 'cloudhsm-cli/key-wrap-aes-pkcs5-pad.c',
    'cloudhsm-cli/key-wrap-aes-zero-pad.c', 'cloudhsm-cli/key-wrap-cloudhsm-aes-gcm.c',
    'cloudhsm-cli/key-wrap-rsa-aes.c', 'cloudhsm-cli/key-wrap-rsa-oaep.c',
    'cloudhsm-cli/key-wrap-rsa-pkcs.c', 'cloudhsm-cli/login.c', 'cloudhsm-cli/logout.c',
    'cloudhsm-cli/manual.c', 'cloudhsm-cli/mistakes.c', 'cloudhsm-cli/options.c',
    'cloudhsm-cli/quorum-token-sign-delete.c', 'cloudhsm-cli/quorum-token-sign-generate.c',
    'cloudhsm-cli/quorum-token-sign-list.c',
    'cloudhsm-cli/quorum-token-sign-list-quorum-values.c',
    'cloudhsm-cli/quorum-token-sign-set-quorum-value.c', 'cloudhsm-cli/signed-token.c',
    'cloudhsm-cli/table.c', 'cloudhsm-cli/user-change-mfa-token-sign.c',
    'cloudhsm-cli/user-change-password.c',
    'cloudhsm-cli/user-change-quorum-token-sign-register.c',
    'cloudhsm-cli/user-create.c', 'cloudhsm-cli/user-delete.c', 'cloudhsm-cli/user-list.c',
    'cloudhsm-cli/user-password.c', 'cloudhsm-cli/user-replicate.c', 'cloudhsm-cli/user-reply.c',
    'common/journal-entry.c', 'common/offer.c'),
  'configure': files('configure/configure.c', 'configure/table.c', 'common/journal-entry.c'),
  'configure-cli': files('configure-cli/manual.c', 'configure-cli/table.c'),
  'localhsm': files(
    'localhsm/advice.c', 'localhsm/api-log.c', 'localhsm/app.c', 'localhsm/apply.c',
    'localhsm/audit-log.c', 'localhsm/aws-answer.c', 'localhsm/aws-call.c', 'localhsm/aws-file.c',
    'localhsm/aws-input.c', 'localhsm/aws-paging.c', 'localhsm/aws-python.c',
    'localhsm/aws-shorthand.c', 'localhsm/aws-skeleton.c', 'localhsm/aws-value.c',
    'localhsm/derived-command.c', 'localhsm/derived-group.c',
    'localhsm/aws-validate.c', 'localhsm/client-host.c', 'localhsm/clock.c', 'localhsm/cluster-reply.c',
    'localhsm/compare-fix.c', 'localhsm/compare.c',
    'localhsm/destroy.c', 'localhsm/fault.c', 'localhsm/lab-time.c', 'localhsm/leftover.c',
    'localhsm/manual.c', 'localhsm/metrics.c',
    'localhsm/page.c', 'localhsm/page-form.c', 'localhsm/report.c', 'localhsm/report-page.c', 'localhsm/serve.c', 'localhsm/set-access.c', 'localhsm/set-journal.c',
    'localhsm/set-lag.c', 'localhsm/set-password-cost.c', 'localhsm/set-quota.c',
    'localhsm/snapshot.c', 'localhsm/status.c', 'localhsm/table.c',
    'translate/translate-command.c', 'translate/translate-page.c', 'translate/translate-rules.c',
    'translate/translate-script.c', 'translate/translate-value.c', 'translate/translate-words.c',
    'localhsm/translate.c', 'localhsm/twin.c', 'localhsm/up.c', 'localhsm/up-luna.c', 'localhsm/luna-reply.c',
    'common/aws-path.c', 'common/aws-settings.c', 'common/ini.c', 'common/journal-entry.c', 'common/naming.c', 'common/offer.c',
    'common/offer-place.c') + operation_sources,
}

foreach name : configure_libraries
  program_sources += {name: files(name / 'table.c')}
endforeach

program_sources += {'ckdemo': files(
  'ckdemo/ask.c',
  'ckdemo/data.c',
  'ckdemo/hsm.c',
  'ckdemo/info.c',
  'ckdemo/key.c',
  'ckdemo/mechanism.c',
  'ckdemo/menu.c',
  'ckdemo/object.c',
  'ckdemo/session.c',
  'ckdemo/table.c',
  'ckdemo/template.c',
  'common/journal-entry.c',
)}

program_sources += {'lunash': files(
  'lunash/answer.c',
  'lunash/app.c',
  'lunash/ask.c',
  'lunash/client.c',
  'lunash/contents.c',
  'lunash/hsm.c',
  'lunash/partition.c',
  'lunash/password.c',
  'lunash/policy.c',
  'lunash/show.c',
  'lunash/syslog.c',
  'lunash/table.c',
  'common/journal-entry.c',
)}

program_sources += {
  'cloudhsm': files('cloudhsm/app.c', 'cloudhsm/client.c', 'cloudhsm/clone.c', 'cloudhsm/member.c', 'cloudhsm/plain.c',
    'cloudhsm/service.c', 'cloudhsm/settings.c', 'cloudhsm/table.c', 'common/ini.c', 'common/journal-entry.c'),
  'cmu': files('cmu/app.c', 'cmu/attribute.c', 'cmu/generate.c', 'cmu/object.c', 'cmu/table.c', 'cmu/transfer.c',
    'common/journal-entry.c'),
}

# What the tools of Client SDK 3 share.
sdk3 = static_library('commands-sdk3',
  'sdk3/code.c',
  'sdk3/sdk3-hsm.c',
  'sdk3/sdk3-key.c',
  'sdk3/sdk3-token.c',
  'sdk3/sdk3.c',
  'common/journal-entry.c',
  c_args: see_command + quote['commands/sdk3'] + version)

program_sources += {'key_mgmt_util': files(
  'key_mgmt_util/answer.c',
  'key_mgmt_util/app.c',
  'key_mgmt_util/attribute.c',
  'key_mgmt_util/clear.c',
  'key_mgmt_util/delete.c',
  'key_mgmt_util/error-text.c',
  'key_mgmt_util/find.c',
  'key_mgmt_util/generate.c',
  'key_mgmt_util/hsm.c',
  'key_mgmt_util/login.c',
  'key_mgmt_util/masked.c',
  'key_mgmt_util/new-key.c',
  'key_mgmt_util/options.c',
  'key_mgmt_util/public.c',
  'key_mgmt_util/sign.c',
  'key_mgmt_util/table.c',
  'key_mgmt_util/token.c',
  'key_mgmt_util/wrap-header.c',
  'key_mgmt_util/wrap.c',
)}

program_sources += {'cloudhsm_mgmt_util': files(
  'cloudhsm_mgmt_util/advice.c',
  'cloudhsm_mgmt_util/app.c',
  'cloudhsm_mgmt_util/attribute.c',
  'cloudhsm_mgmt_util/each.c',
  'cloudhsm_mgmt_util/find-all-keys.c',
  'cloudhsm_mgmt_util/hsm.c',
  'cloudhsm_mgmt_util/password.c',
  'cloudhsm_mgmt_util/quorum.c',
  'cloudhsm_mgmt_util/session.c',
  'cloudhsm_mgmt_util/share.c',
  'cloudhsm_mgmt_util/sync.c',
  'cloudhsm_mgmt_util/table.c',
  'cloudhsm_mgmt_util/token.c',
  'cloudhsm_mgmt_util/user.c',
)}

# What all configure programs share.
configure = static_library('commands-configure-shared',
  'configure-cli/add-cluster.c', 'configure-cli/app.c', 'configure-cli/configure.c', 'configure-cli/remove-cluster.c',
  'common/aws-path.c', 'common/aws-settings.c', 'common/ini.c', 'common/journal-entry.c', 'common/naming.c',
  'common/offer.c', 'common/offer-place.c',
  c_args: see_command + quote['commands/configure-cli'] + version)

# The tables without the mains, for the man pages and the tests too.
tables = {}
programs = []
program_named = {}
see_program = {}
foreach name : program_names
  see_program += {name: quote['commands' / name] + (name in configure_libraries ? quote['commands/configure-cli'] : [])
    + (name in sdk3_tools + ['configure'] ? quote['commands/sdk3'] : [])
    + (name == 'localhsm' ? quote['commands/translate'] : [])}
  uses = name in sdk3_tools ? [sdk3] : []
  # translate parses by the tables of the old tools.
  foreach tool : name == 'localhsm' ? sdk3_tools : []
    uses += tables[tool]
  endforeach
  tables += {name: static_library('commands-' + name, program_sources[name],
    link_with: uses,
    link_whole: name.startswith('configure-') ? configure : [],
    c_args: see_command + see_program[name] + version)}
  programs += executable(name, name / 'main.c',
    c_args: see_command + see_program[name] + version,
    link_with: [tables[name], cli] + engine,
    install: true)
  program_named += {name: programs[-1]}
endforeach
