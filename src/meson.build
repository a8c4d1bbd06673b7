# The engine, layer by layer; each line says what a layer may see.

base = static_library('base',
  'base/array.c', 'base/bytes.c', 'base/error.c', 'base/files.c', 'base/files-read.c', 'base/files-refused.c',
  'base/files-temporary.c', 'base/files-write.c', 'base/names.c', 'base/ports.c', 'base/secret.c',
  'base/encoding.c', 'base/quoted.c', 'base/redact.c', 'base/source.c', 'base/utf8.c', 'base/visible.c',
  'base/descriptor.c', 'base/locks.c', 'base/locks-holder.c',
  c_args: see_base, dependencies: dependency('threads'))

crypto = static_library('crypto',
  'crypto/crypto.c', 'crypto/crypto-certificate.c', 'crypto/crypto-check.c', 'crypto/crypto-cipher.c', 'crypto/crypto-derive.c', 'crypto/crypto-digest.c', 'crypto/crypto-ecdsa.c', 'crypto/crypto-ed25519.c', 'crypto/crypto-encode.c',
  'crypto/crypto-errors.c',
  'crypto/crypto-gcm.c', 'crypto/crypto-guest.c', 'crypto/crypto-key.c', 'crypto/crypto-many.c', 'crypto/crypto-ml-dsa.c', 'crypto/crypto-mtls.c',
  'crypto/crypto-numbers.c', 'crypto/crypto-open.c', 'crypto/crypto-pem.c',
  'crypto/crypto-pkcs8.c', 'crypto/crypto-public.c', 'crypto/crypto-reference.c',
  'crypto/crypto-sign.c', 'crypto/crypto-sign-data.c',
  'crypto/crypto-use.c', 'crypto/crypto-wrap-aes.c', 'crypto/crypto-wrap-rsa.c', 'crypto/crypto-x509.c', 'crypto/crypto-x509-parts.c', 'crypto/crypto-x509-check.c',
  'crypto/key-advice.c', 'crypto/key-file.c', 'crypto/key-piece.c', 'crypto/key-text.c',
  c_args: see_engine + quote['src/crypto'], dependencies: [openssl, dependency('threads')])

json = static_library('json',
  'json/json.c', 'json/json-builder.c', 'json/json-expression.c', 'json/json-function.c', 'json/json-function-order.c',
  'json/json-function-parts.c', 'json/json-function-tell.c', 'json/json-node.c',
  'json/json-mistake.c', 'json/json-object.c', 'json/json-parser.c', 'json/json-print.c',
  'json/json-query.c', 'json/json-read.c', 'json/json-scan.c', 'json/json-text.c',
  'json/json-value.c', 'json/json-writer.c',
  c_args: see_base + quote['include/json'] + quote['src/json'], dependencies: [cjson, cc.find_library('m', required: false)])

# The driver: another database would have a folder and a library like this one.
sqlite_driver = static_library('sqlite-driver',
  'store/sqlite/sqlite-checkpoint.c', 'store/sqlite/sqlite-error.c', 'store/sqlite/sqlite-image.c',
  'store/sqlite/sqlite-loading.c', 'store/sqlite/sqlite-lock.c', 'store/sqlite/sqlite-medium.c',
  'store/sqlite/sqlite-open.c', 'store/sqlite/sqlite-replace.c', 'store/sqlite/sqlite-schema.c',
  'store/sqlite/sqlite-slot.c', 'store/sqlite/sqlite-statement.c', 'store/sqlite/sqlite-transaction.c',
  'store/sqlite/vfs.c', 'store/sqlite/vfs-file.c', 'store/sqlite/vfs-lock.c', 'store/sqlite/vfs-shm.c',
  c_args: see_engine + quote['src/store'] + quote['src/store/sqlite'], dependencies: sqlite)

store = static_library('store',
  'store/store.c', 'store/store-api-call.c', 'store/store-audit.c', 'store/store-audit-last.c',
  'store/store-backup.c', 'store/store-clock.c', 'store/store-certificate.c', 'store/store-cluster.c', 'store/store-estate-key.c',
  'store/store-date.c',
  'store/store-hsm.c', 'store/store-journal.c', 'store/store-key.c', 'store/store-key-count.c', 'store/store-key-find.c',
  'store/store-key-version.c', 'store/store-kms.c', 'store/store-login.c', 'store/store-mac.c', 'store/store-mark.c',
  'store/store-network.c', 'store/store-open.c', 'store/store-partition.c', 'store/store-policy.c',
  'store/store-held-token.c', 'store/store-luna.c',
  'store/store-quorum.c', 'store/store-rows.c', 'store/store-snapshot.c', 'store/store-task.c',
  'store/store-transaction.c', 'store/store-user.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store'], link_with: sqlite_driver)

partition = static_library('partition',
  'partition/audit-names.c', 'partition/hsm-names.c', 'partition/key-attribute.c',
  'partition/key-conditions.c', 'partition/key-filter.c', 'partition/key-object.c', 'partition/key-rules.c',
  'partition/key-view.c', 'partition/partition.c', 'partition/partition-approval.c',
  'partition/partition-audit.c', 'partition/partition-gather.c',
  'partition/partition-gather-key.c', 'partition/partition-gather-policy.c', 'partition/partition-gather-user.c',
  'partition/partition-key.c', 'partition/partition-key-change.c',
  'partition/partition-key-make.c', 'partition/partition-login.c', 'partition/partition-look.c',
  'partition/partition-masked.c',
  'partition/partition-account.c', 'partition/partition-held-token.c',
  'partition/partition-mtls.c', 'partition/partition-permit.c', 'partition/partition-quorum.c',
  'partition/partition-sign.c', 'partition/partition-sync.c', 'partition/partition-user.c', 'partition/partition-user-copy.c',
  'partition/partition-user-key.c', 'partition/partition-wrap.c', 'partition/permission.c',
  'partition/partition-certificate.c', 'partition/partition-check.c', 'partition/partition-cipher.c', 'partition/partition-fill.c',
  'partition/policy.c', 'partition/sdk3-numbers.c', 'partition/user-name.c', 'partition/wrap-mechanism.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store'] + quote['src/partition'])

kms = static_library('kms',
  'kms/kms-due.c', 'kms/kms-event.c', 'kms/kms-grant.c', 'kms/kms-key.c', 'kms/kms-key-store.c',
  'kms/kms-list.c', 'kms/kms-material.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store'] + quote['src/kms'])

luna = static_library('luna',
  # Appliances
  'luna/luna-appliance.c', 'luna/luna-client.c', 'luna/luna-hsm.c', 'luna/luna-partition.c', 'luna/luna-pin.c',
  'luna/luna-policies.c', 'luna/luna-record.c', 'luna/luna-syslog.c', 'luna/luna-visit.c',
  # Objects
  'luna/object.c', 'luna/object-clone.c', 'luna/object-group.c', 'luna/object-key.c', 'luna/object-mechanism.c',
  'luna/object-record.c', 'luna/object-return.c', 'luna/object-rules.c', 'luna/object-session.c',
  'luna/object-template.c', 'luna/object-use.c', 'luna/object-wrap.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store'] + quote['src/partition'] + quote['src/luna'])

topology = static_library('topology',
  'topology/fault-names.c', 'topology/topology.c',
  c_args: see_engine + quote['src/store'] + quote['src/topology'])

config = static_library('config',
  'config/client-log.c', 'config/config.c', 'config/config-check.c', 'config/config-edit.c',
  'config/config-file.c', 'config/config-place.c', 'config/config-sdk3.c', 'config/config-sdk3-write.c',
  c_args: see_engine + quote['src/config'])

client = static_library('client',
  'client/client.c', 'client/client-certificate.c', 'client/client-export.c', 'client/client-find.c', 'client/client-hsm-info.c',
  'client/client-key.c', 'client/client-key-clear.c', 'client/client-key-make.c', 'client/client-links.c',
  'client/client-coverage.c', 'client/client-login.c', 'client/client-masked.c', 'client/client-wrap-data.c',
  'client/client-mfa.c', 'client/client-mtls.c', 'client/client-pem.c', 'client/client-quorum.c',
  'client/client-reach.c', 'client/client-replicate.c', 'client/client-request.c', 'client/client-select.c',
  'client/approval-file.c', 'client/authdata.c', 'client/client-held-token.c',
  'client/client-hsm.c', 'client/client-hsm-account.c', 'client/client-hsm-user.c',
  'client/client-sign.c', 'client/client-user.c', 'client/client-user-copy.c',
  'client/client-situation.c', 'client/client-wait.c', 'client/client-wrap.c',
  'client/token-file.c', 'client/token-file-write.c', 'client/use-cache.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store']
    + quote['src/partition'] + quote['src/topology'] + quote['src/client'])

estate = static_library('estate',
  'estate/estate.c', 'estate/estate-audit.c', 'estate/estate-backup-change.c',
  'estate/estate-backup-list.c', 'estate/estate-backup.c', 'estate/estate-ca.c',
  'estate/estate-check.c', 'estate/estate-clock.c', 'estate/estate-cluster-state.c', 'estate/estate-cluster.c',
  'estate/estate-compare.c', 'estate/estate-compare-ask.c', 'estate/estate-compare-held.c',
  'estate/estate-compare-key.c', 'estate/estate-compare-keys.c',
  'estate/estate-compare-step.c', 'estate/estate-compare-user.c', 'estate/estate-compare-users.c',
  'estate/estate-create.c', 'estate/estate-each-cluster.c', 'estate/estate-fault.c', 'estate/estate-gather.c', 'estate/estate-health.c',
  'estate/estate-hsm-delete.c', 'estate/estate-hsm-state.c', 'estate/estate-hsm.c',
  'estate/estate-ids.c', 'estate/estate-initialize.c', 'estate/estate-kms.c', 'estate/estate-lag.c', 'estate/estate-metrics.c',
  'estate/estate-migrate.c', 'estate/estate-offer.c', 'estate/estate-modify.c', 'estate/estate-network.c',
  'estate/estate-page.c', 'estate/estate-policy.c', 'estate/estate-policy-check.c',
  'estate/estate-quota.c', 'estate/estate-restore.c', 'estate/estate-retention.c',
  'estate/estate-setting.c', 'estate/estate-shape.c', 'estate/estate-sync.c',
  'estate/estate-tag.c', 'estate/estate-task.c', 'estate/estate-twin.c', 'estate/estate-twin-material.c',
  'estate/estate-view.c',
  'estate/journal.c', 'estate/journal-census.c', 'estate/journal-events.c',
  'estate/journal-note.c',
  'estate/journal-report.c', 'estate/snapshot.c', 'estate/snapshot-look.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/store'] + quote['src/partition']
    + quote['src/topology'] + quote['src/kms'] + quote['src/estate'])

api = static_library('api',
  'api/input.c', 'api/input-read.c', 'api/model.c', 'api/service.c', 'api/trail.c', 'api/trail-input.c',
  'api/trail-read.c',
  'api/cloudhsmv2/backup.c', 'api/cloudhsmv2/cloudhsmv2.c', 'api/cloudhsmv2/cluster.c',
  'api/cloudhsmv2/hsm.c', 'api/cloudhsmv2/output.c', 'api/cloudhsmv2/resource.c',
  'api/cloudhsmv2/shapes.c',
  'api/cloudhsm/classic-client.c', 'api/cloudhsm/classic-config.c', 'api/cloudhsm/classic-hapg.c',
  'api/cloudhsm/classic-hsm.c', 'api/cloudhsm/classic-network.c', 'api/cloudhsm/classic-resource.c',
  'api/cloudhsm/classic-service.c', 'api/cloudhsm/classic-status.c', 'api/cloudhsm/classic-tag.c',
  'api/kms/alias.c', 'api/kms/data-key.c', 'api/kms/encrypt.c', 'api/kms/find.c', 'api/kms/grant.c', 'api/kms/import.c', 'api/kms/import-token.c',
  'api/kms/import-wrap.c',
  'api/kms/key.c', 'api/kms/key-change.c', 'api/kms/key-store.c', 'api/kms/key-store-cluster.c', 'api/kms/key-store-link.c',
  'api/kms/key-store-row.c', 'api/kms/kms-service.c', 'api/kms/mac.c', 'api/kms/metadata.c', 'api/kms/policy.c',
  'api/kms/rotation.c', 'api/kms/seal.c', 'api/kms/shapes.c', 'api/kms/sign.c', 'api/kms/spec.c', 'api/kms/tag.c',
  c_args: see_engine + quote['src/json'] + quote['src/crypto'] + quote['src/store'] + quote['src/kms']
    + quote['src/api'] + quote['src/api/cloudhsm'] + quote['src/api/cloudhsmv2'] + quote['src/api/kms'],
  dependencies: cc.find_library('m', required: false))

lab = static_library('lab',
  'lab/lab-apply.c', 'lab/lab-client.c', 'lab/lab-cluster.c', 'lab/lab-find.c',
  'lab/lab-find-key.c', 'lab/lab-make.c', 'lab/lab-make-key.c', 'lab/lab-place.c',
  'lab/lab-quota.c', 'lab/renewal.c', 'lab/lab-read.c', 'lab/lab-read-key.c', 'lab/lab-read-room.c',
  'lab/lab-read-source.c', 'lab/lab-read-kms.c',
  'lab/lab-kms.c', 'lab/lab-kms-call.c', 'lab/lab-kms-key.c', 'lab/lab-kms-store.c',
  'lab/lab-fault.c', 'lab/lab-luna.c', 'lab/lab-remove.c',
  'lab/lab-twin.c', 'lab/twin.c', 'lab/twin-answer.c', 'lab/twin-cluster.c', 'lab/twin-count.c', 'lab/twin-directory.c',
  'lab/twin-encoding.c', 'lab/twin-file.c', 'lab/twin-json.c', 'lab/twin-key.c', 'lab/twin-match.c', 'lab/twin-merge.c',
  'lab/twin-origin.c', 'lab/twin-password.c', 'lab/twin-prefix.c', 'lab/twin-presume.c', 'lab/twin-read.c',
  'lab/twin-rows.c', 'lab/twin-scan.c', 'lab/twin-sdk3.c', 'lab/twin-sdk3-key.c', 'lab/twin-terminal.c',
  'lab/twin-user.c', 'lab/twin-yaml.c',
  c_args: see_engine + quote['src/lab'])

server = static_library('server',
  'server/server.c', 'server/server-answer.c',
  c_args: see_engine + quote['src/server'], dependencies: [microhttpd, dependency('threads')])

host = static_library('host',
  'host/application.c', 'host/host-luna.c',
  'host/home.c', 'host/home-access.c', 'host/home-client.c', 'host/home-sudo.c', 'host/host.c', 'host/machine.c', 'host/program.c',
  c_args: see_engine + quote['src/crypto'] + quote['src/host'] + client_prefix)
