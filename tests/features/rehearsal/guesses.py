#!/usr/bin/env python3
"""Tests the guesses that are listed in guesses.def.

A command that relies on a guess must record it in the journal, and a similar command that doesn't rely on it must not.
If the guess has an alternative behavior, enabling that behavior must change the command's outcome.
"""

import json
import os
import re
import shutil
import sys

import lab
import lists
import recipes
from guess_list import GUESSES
from lab import LabTest

FUNCTIONS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "guesses.sh")
MODULE = os.path.join(lab.BUILD, "libraries", "pkcs11", "libcloudhsm_pkcs11.so")
ENGINE = os.path.join(os.path.dirname(MODULE), "..", "openssl", "libcloudhsm_openssl_engine.so")

BACKUP = "backup-abcdefghijk"
USER_QUORUM = "admin quorum token-sign set-quorum-value --service user --value 2"
OWN_PASSWORD = 'admin user change-password --username admin --role admin --password "$P"'
QUORUM_KEY = "aes q --manage-key-quorum-value 2 --use-key-quorum-value 2 --share-crypto-users"
SDK3_KEYS = "aes data; aes kek --attributes wrap=true unwrap=true"
DIGEST = "--hash --mechanism SHA256 --input-file admin.key --output-file digest"
LATE = "localhsm set sdk3-dialect late"
LUNA_KEY = ("openssl pkey -in admin.key -pubout -out public.pem; "
            "luna_cmu import -inputFile public.pem -label public")
DEMO_AES = "45 16 32 1 1 1 1 1 1 1 1 1"
CLIENT = "-C $(first_arn list-luna-clients) -G $(first_arn list-hapgs)"
WITH_CERTIFICATE = "configure-cli --client-cert-hsm-tls-file ssl-client.pem --client-key-hsm-tls-file ssl-client.key"

# Maps each guess to a fixture name, commands that almost rely on the guess, and commands that do rely on it. The
# commands use the shell functions in guesses.sh.
TRIGGERS = {
    "DES3_IN_FIPS": ("keys", "unwrap_as aes", "unwrap_as des3"),
    "TRUSTED_RSA": ("keys", "set_attribute admin kek trusted true; aes w --attributes wrap-with-trusted=true; "
                    "wrap aes-no-pad w kek; wrap_rsa data; wrap_rsa w", "set_attribute admin wrapping trusted true"),
    "PKCS5_SHORT_KEY": ("keys", "alice key generate-symmetric generic-secret --label s --key-length-bytes 7; "
                        "wrap aes-pkcs5-pad data kek; wrap aes-zero-pad s kek", "wrap aes-pkcs5-pad s kek"),
    "WRAP_WITH_TRUSTED_STAYS": ("keys", "set_attribute alice data wrap-with-trusted false; "
                                "set_attribute alice data wrap-with-trusted true",
                                "set_attribute alice data wrap-with-trusted false"),
    "TOKEN_ATTRIBUTE": ("keys", "aes a --attributes sign=true", "aes b --attributes token=true"),
    "UNSHARE_QUORUM": ("registered", f"{QUORUM_KEY} bob; "
                       "alice key unshare --filter attr.label=lent --username bob --role crypto-user",
                       "session alice crypto-user; token key-management --filter attr.label=q; "
                       "approve token alice bob; say key unshare --filter attr.label=q --username bob "
                       "--role crypto-user --approval token; end_session"),
    "TRUSTED_WITHOUT_QUORUM": ("keys", f"{QUORUM_KEY} bob; set_attribute admin kek trusted true",
                               "set_attribute admin q trusted true"),
    "OWN_ACCOUNT_QUORUM": ("quorum", f"{OWN_PASSWORD}; {USER_QUORUM}", OWN_PASSWORD),
    "UNGUARDED_QUORUM_VALUE": ("quorum", f"{USER_QUORUM}; {USER_QUORUM}",
                               "admin quorum token-sign set-quorum-value --service user --value 1"),
    "REPLICATE_FIRST_PASSWORD": ("user_clones", "replicate_user dave; lose-hsm $SOURCE; "
                                 "admin user change-password --username carol --role crypto-user --password Another-1 "
                                 "--cluster-id $SOURCE; lose-hsm --mend", "replicate_user carol"),
    "REPLICATE_OTHER_PASSWORD": ("user_clones", "replicate_user alice", "replicate_user erin"),
    "REPLICATE_USER_QUORUM": ("user_clones", "replicate_user dave; to=(--cluster-id $DESTINATION); "
                              'admin user create --username two --role admin --password "$P" "${to[@]}"; '
                              'register admin admin "${to[@]}"; register two admin "${to[@]}"; '
                              f'{USER_QUORUM} "${{to[@]}}"; replicate_user alice', "replicate_user carol"),
    "REPLICATE_TO_HSM1": ("hsm1_clones", "aes a --attributes extractable=false --cluster-id $DESTINATION; "
                          "replicate_back a; aes b --cluster-id $DESTINATION; alice key set-attribute "
                          "--filter attr.label=b --name extractable --value false --cluster-id $DESTINATION",
                          "replicate_back b"),
    "SECOND_CLUSTER_TOKEN": ("quorum", "session admin admin; token user; token user; token cluster; end_session",
                             "session admin admin; token cluster; token cluster; end_session"),
    "EXPIRED_TOKEN": ("quorum", f"{USER_QUORUM}; approved_user a localhsm clock advance --by 1m",
                      "approved_user b localhsm clock advance --by 11m"),
    "UNKNOWN_TOKEN": ("quorum", f"{USER_QUORUM}; approved_user a true", "approved_user b create_with_token c"),
    "MFA_BEFORE_PASSWORD": ("mfa", "cloudhsm-cli login --username bob --role crypto-user --password Wrong-one",
                            "alice key list"),
    "LOCKED_APPROVER": ("quorum", f"{USER_QUORUM}; lock officer2 admin; approved_user a true",
                        "approved_user b lock officer1 admin"),
    "PARTIAL_LOCK": ("keys", "lock bob crypto-user; alice key list",
                     "fault_on_one unreachable; lock alice crypto-user; localhsm fault clear; alice key list"),
    "MTLS_WITHOUT_ANCHOR": ("certificates", "admin user list", f"{WITH_CERTIFICATE}; admin user list"),
    "THROTTLING": ("sdk3", "localhsm fault set --kind throttled --requests 1; alice logout", "alice key list"),
    "LOST_ANSWER": ("keys", "localhsm fault set --kind lost-answer --requests 1; alice key list", "aes lost"),
    "PARTIAL_CHANGE": ("keys", "fault_on_one refuses; aes short-lived --session; "
                       "admin user create --username carol --role crypto-user --password $P", "aes partial"),
    "PARTIAL_KEY": ("keys", "fault_on_one refuses; set_attribute alice data sign false", "aes partial"),
    "AUDIT_NAMES": ("keys", "localhsm audit-log --cluster-id $SOURCE",
                    "register admin admin; localhsm audit-log --cluster-id $SOURCE"),
    "REFUSAL_TEXTS": ("keys", "alice key delete --filter attr.key-type=aes; localhsm snapshot load none",
                      "alice key share --filter attr.label=data --username alice --role crypto-user"),
    "DUPLICATE_KEY_ID": ("keys", "aes a", "aes b --attributes id=0x51; aes c --attributes id=0x51"),
    "LIST_ORDER": ("keys", "alice key list --filter attr.label=data; localhsm status", "admin user list"),

    "WRAP_PATH": ("keys", "wrap aes-no-pad data kek; wrap aes-no-pad none kek --path f",
                  "wrap aes-no-pad data kek --path f"),
    "WRAP_RSA_FIELDS": ("keys", "wrap aes-no-pad data kek; wrap_rsa none", "wrap_rsa data"),
    "TAG_LENGTH": ("keys", "wrap aes-gcm data kek --tag-length-bits 64", "wrap aes-gcm data kek --tag-length-bits 96"),
    "PRIME256V1": ("keys", "ec secp256r1", "ec prime256v1"),
    "ED25519_ATTRIBUTES": ("nonfips", "ec secp256r1", "ec ed25519"),
    "NO_KEY_MATCHES": ("keys", "alice key list --filter attr.label=none; alice key delete --filter attr.key-type=aes",
                       "alice key delete --filter attr.label=none"),
    "PAGE_BEYOND_LAST": ("keys", "alice key list --starting-token 1", "alice key list --starting-token 99"),
    "ADMIN_KEY_LIST": ("keys", "alice key list", "admin key list"),
    "INCONSISTENT_LABEL": ("keys", "alice key list; localhsm fault set --kind lost-write --hsm-id "
                           "$(localhsm cloudhsmv2 describe-clusters | jq -r '.Clusters[0].Hsms[1].HsmId'); "
                           "set_attribute alice data label other; localhsm fault clear", "alice key list --verbose"),
    "REFERENCE_PEM": ("keys", "alice key generate-file --encoding pem --path f --filter attr.label=rsa-pub",
                      "alice key generate-file --encoding reference-pem --path f --filter attr.label=rsa-priv"),
    "EMPTY_VARIABLE": ("keys", "cloudhsm-cli user list", "CLOUDHSM_PIN= cloudhsm-cli user list"),
    "HALF_CREDENTIALS": ("keys", "CLOUDHSM_PIN=alice:$P cloudhsm-cli key list",
                         "CLOUDHSM_PIN=alice:$P cloudhsm-cli user list"),
    "TOKEN_LIST_NUMBERS": ("quorum", "admin quorum token-sign list",
                           "session admin admin; token user; say quorum token-sign list; end_session"),
    "MINIMUM_TOKEN_COUNT": ("registered", f"{QUORUM_KEY} bob; session alice crypto-user; "
                            "token key-usage --filter attr.label=q; say quorum token-sign list; end_session",
                            "localhsm fault set --kind lost-write --hsm-id "
                            "$(localhsm cloudhsmv2 describe-clusters | jq -r '.Clusters[0].Hsms[1].HsmId'); "
                            "session alice crypto-user; token key-management --filter attr.label=q; "
                            "say quorum token-sign list; end_session"),
    "TOKEN_SERVICE_NAMES": ("quorum", "session admin admin; token user; end_session",
                            "admin quorum token-sign set-quorum-value --service quorum --value 2; "
                            "session admin admin; token quorum; end_session"),
    "DEREGISTER_VALUE": ("keys", 'admin user change-password --username bob --role crypto-user --password "$P"',
                         'admin user change-password --username bob --role crypto-user --password "$P" '
                         "--deregister-quorum"),
    "ONE_WORD": ("keys", "set_attribute alice data label 'a b'",
                 "alice key set-attribute --filter attr.label=kek --name label --value a b 2>/dev/null"),
    "HSM2M_MODEL": ("hsm1_clones", "cloudhsm-cli cluster hsm-info --cluster-id $SOURCE",
                    "cloudhsm-cli cluster hsm-info --cluster-id $DESTINATION"),
    "CLI_EXIT_STATUS": ("keys", "echo key list | cloudhsm-cli interactive; localhsm snapshot load none",
                        "cloudhsm-cli key list"),
    "SESSION_PROMPTS": ("keys", "cloudhsm-cli user list", "echo logout | cloudhsm-cli interactive"),
    "CONFIG_MEMBERS": ("keys", "configure-cli --log-level debug; cloudhsm-cli user list",
                       "list_with '.colour = 1'; list_with 'del(.clusters[].cluster.servers[].port)'"),
    "SESSION_ANSWERS": ("keys", "cloudhsm-cli user list", "answers_before_end"),

    # A backup that the twin created itself has known contents, so restoring it assumes nothing.
    "TWIN_BACKUP": ("twin_with_backup", f"localhsm cloudhsmv2 copy-backup-to-region --backup-id {BACKUP} "
                    "--region eu-west-1 --destination-region us-west-2; "
                    f"localhsm cloudhsmv2 create-hsm --cluster-id {lists.CLUSTER} "
                    "--region eu-west-1 --availability-zone eu-west-1a; restore --region eu-west-1",
                    "restore --region us-west-2"),
    "SDK3_ROLLBACK": ("sdk3", "kmu listUsers; localhsm clock advance --by 8d; migrate hsm2m.medium; "
                      "migrate hsm1.medium", "kmu listUsers; migrate hsm2m.medium"),
    "DELAYS": ("keys", "localhsm up --hsms 1; localhsm set lag realistic; "
               "localhsm cloudhsmv2 create-hsm --cluster-id $SOURCE --availability-zone us-east-1a",
               "localhsm cloudhsmv2 copy-backup-to-region --backup-id $(newest_backup --filters states=READY) "
               "--destination-region eu-west-1"),
    "KMS_CONSISTENCY": ("keys", "localhsm kms list-keys",
                        "localhsm kms describe-key --key-id $(localhsm kms create-key | jq -r .KeyMetadata.KeyId)"),
    "BACKUP_SOURCE": ("keys", "localhsm set strict on; add_hsm; fault_on_one lost-write; aes lost; "
                      "localhsm fault clear", "add_hsm; alice key list --verbose --filter attr.label=lost; "
                      "localhsm up --source-backup-id $(newest_backup) >clone; "
                      "alice key list --filter attr.label=lost --cluster-id $(jq -r '.data[\"cluster-id\"]' clone)"),
    "API_MESSAGE": ("keys", "localhsm kms generate-random --number-of-bytes 1025",
                    "localhsm cloudhsmv2 delete-cluster --cluster-id cluster-aaaaaaaaaaa"),

    "KMS_ED25519": ("keys", "kms_import_pair ECC_NIST_P256 -algorithm EC -pkeyopt ec_paramgen_curve:P-256",
                    "kms_import_pair ECC_NIST_EDWARDS25519 -algorithm ED25519"),
    "KMS_SECRETS_BY_OAEP": ("keys", "kms_import RSA_2048 SIGN_VERIFY RSA_AES_KEY_WRAP_SHA_1",
                            "kms_import SYMMETRIC_DEFAULT ENCRYPT_DECRYPT RSA_AES_KEY_WRAP_SHA_1"),
    "KMS_IMPORT_MESSAGES": ("keys", "openssl rand -out f 32; "
                            "kms_import HMAC_256 GENERATE_VERIFY_MAC RSAES_OAEP_SHA_1 f",
                            "kms_import HMAC_512 GENERATE_VERIFY_MAC RSAES_OAEP_SHA_1 f"),
    "KMS_MULTI_REGION_REFUSALS": ("keys", "kms_on_replica enable-key-rotation", "kms_on_replica rotate-key-on-demand"),
    "KMS_ROTATION_RESTARTS": ("keys", "key=$(localhsm kms create-key --query KeyMetadata.KeyId --output text); "
                              "localhsm kms enable-key-rotation --key-id $key",
                              "localhsm kms enable-key-rotation --key-id "
                              "$(localhsm kms list-keys --query 'Keys[-1].KeyId' --output text)"),
    "KMS_POLICY_CONDITIONS": ("keys", "localhsm set strict on; key_with_condition aws:RequestedRegion us-east-1",
                              "key_with_condition aws:SourceVpc vpc-1"),
    "CLASSIC_REFUSALS": ("classic", "localhsm cloudhsm describe-hsm --hsm-arn $(first_arn list-hsms)",
                         "localhsm cloudhsm delete-hsm --hsm-arn $(first_arn list-hsms)"),
    "CLASSIC_CONFIG": ("classic", f"classic register-client-to-hapg {CLIENT}",
                       f"classic get-client-configuration {CLIENT}"),
    "PKCS11_LATE_REFUSAL": ("keys", "aes mute --attributes id=0x77 encrypt=false; p11_encrypt 77",
                            "configure-pkcs11 --disable-validate-key-at-init; p11_encrypt 77"),
    "PKCS11_TOKEN_LABEL": ("keys", "configure-pkcs11 -a $(localhsm cloudhsmv2 describe-clusters --output text "
                           "--query 'Clusters[0].Hsms[0].EniIp'); p11 --list-slots",
                           "configure-pkcs11 --cluster-id $SOURCE; p11 --list-slots"),
    "PKCS11_SEARCH_BEFORE_LOGIN": ("keys", "p11 --list-objects", 'pkcs11-tool --module "$MODULE" --list-objects'),
    "PKCS11_DIGEST_BEFORE_LOGIN": ("keys", f"p11 {DIGEST}", f'pkcs11-tool --module "$MODULE" {DIGEST}'),
    "PKCS11_LOGIN_AFTER_OUTAGE": ("keys", "use_twice 'fault_on_one unreachable; localhsm fault clear'",
                                  "use_twice 'localhsm fault set --kind unreachable; localhsm fault clear'"),
    "AVAILABILITY_AT_FIRST_USE": ("keys", "use_twice true", "use_twice 'fault_on_one unreachable'"),
    "OPENSSL_DETAILS": ("keys", "ec secp256r1 --private-attributes sign=true; "
                        "alice key generate-file --encoding reference-pem --path f --filter attr.label=q; sign_with f",
                        "wrap aes-pkcs5-pad q kek --path q; alice key delete --filter attr.label=q; "
                        "alice key unwrap aes-pkcs5-pad --filter attr.label=kek --data-path q --label q "
                        "--key-type-class ec-private --attributes sign=true; sign_with f"),

    "KMU_LOGIN_STATUS": ("sdk3", "kmu listUsers", "kmu loginStatus"),
    "KMU_PARTITION_INFO": ("sdk3", "kmu getHSMInfo; co getPartitionInfo", "kmu getPartitionInfo"),
    "KMU_TOKENS": ("sdk3", "co listTokens", "kmu listTokens"),
    "KMU_PBE_KEY": ("sdk3", "kmu genSymKey -t 31 -s 32 -l a", "kmu genPBEKey"),
    "KMU_CURVES": ("sdk3", "kmu genECCKeyPair -i 14 -l a", "kmu genECCKeyPair -i 15 -l b"),
    "KMU_DSA": ("sdk3", "kmu genDSAKeyPair -m 1024 -l a", "kmu genDSAKeyPair -m 2048 -l b"),
    "KMU_CREATE_PUBLIC_KEY": ("sdk3", "openssl pkey -in admin.key -pubout -out f; kmu importPubKey -f f -l a",
                              "openssl rsa -in admin.key -modulus -noout | cut -d= -f2 >f; "
                              "kmu createPublicKey -m f -e 65537 -l b"),
    "KMU_EXPORT_PUBLIC_KEY": ("sdk3", "ec secp256r1; kmu exportPubKey -k $(handle p) -out f",
                              "kmu exportPubKey -k $(handle q) -out f"),
    "KMU_RETURN_CODES": ("sdk3", "kmu findKey; kmu deleteKey -k 99", "kmu genSymKey -t 31 -s 17 -l odd"),
    "KMU_WRAP_HEADER": ("sdk3", f"{SDK3_KEYS}; kmu_wrap -m 4 -noheader", "kmu_wrap -m 4"),
    "KMU_MECHANISM_6": ("sdk3", f"{SDK3_KEYS}; kmu_wrap -m 5", "kmu_wrap -m 6"),
    "KMU_WRAP_IV": ("sdk3", f"{SDK3_KEYS}; kmu_wrap -m 4", "kmu_wrap -m 4 -noheader -i 0102030405060708"),
    "KMU_SIGNATURES": ("sdk3", "kmu genRSAKeyPair -m 2048 -e 65537 -l r; kmu sign -f admin.key -k 7 -m 1 -out f",
                       "kmu sign -f admin.key -k 7 -m 6 -out f"),
    "KMU_TRUSTED_UNWRAPS_DATA": ("sdk3", f"{SDK3_KEYS}; openssl rand -out f 32; "
                                 "kmu aesWrapUnwrap -m 1 -f f -w $(handle kek) -out g; "
                                 "kmu aesWrapUnwrap -m 0 -f g -w $(handle kek) -out h",
                                 "set_attribute admin kek trusted true; "
                                 "kmu aesWrapUnwrap -m 0 -f g -w $(handle kek) -out h"),
    "KMU_MODULUS": ("sdk3", "kmu findKey -t 0", "openssl rsa -in admin.key -modulus -noout | cut -d= -f2 >f; "
                    "kmu findKey -m f"),
    "KMU_MASKED_OBJECT": ("sdk3", "aes data; kmu extractMaskedObject -o $(handle data) -out f",
                          "kmu insertMaskedObject -f f"),
    "KMU_LATE_WORDS": ("sdk3", f"aes data; kmu findSingleKey -k $(handle data); {LATE}; kmu findKey",
                       "kmu findSingleKey -k $(handle data)"),
    "KMU_LATE_CODES": ("sdk3", f"kmu deleteKey -k 99; {LATE}; kmu getKeyInfo -k 99", "kmu deleteKey -k 99"),

    "CMU_MISSING_SERVER": ("sdk3", "co listUsers", "lose-hsm $SOURCE; co listUsers"),
    "CMU_SERVER_MODE": ("sdk3", "co 'server 9'", "co 'server 0'"),
    "CMU_USER_ID": ("sdk3", 'co "createUser CU carol $P" n', 'co "createUser CU carol $P" y'),
    "CMU_ROLLBACK": ("sdk3", "co 'deleteUser CU nobody' I I", "co 'deleteUser CU nobody' B"),
    "CMU_QUESTIONS": ("sdk3", "co 'deleteUser CU nobody' I I \"createUser CU alice $P\" y A",
                      'co "changePswd CU nobody $P" y A'),
    "CMU_2FA_TEXTS": ("sdk3", 'co "createUser CO a $P" y', 'co "createUser CO b $P -2fa f" y ""'),
    "CMU_SYNC_USER": ("sdk3", "co 'server 0' \"createUser CU a $P\" 'syncUser 5 1' \"createUser CU b $P\" exit "
                      "'server 1' \"createUser CU c $P\"", "co 'server 0' 'syncUser 6 1'"),
    "CMU_SYNC_KEY": ("sdk3", "aes data; cu 'server 0' 'syncKey 99 1'", "cu 'server 0' \"syncKey $(handle data) 1\""),
    "CMU_SHARED_MARK": ("sdk3", "aes a; co 'findAllKeys 3 0'", "aes b --share-crypto-users bob; co 'findAllKeys 3 0'"),
    "CMU_ALL_KEYS": ("sdk3", "co 'findAllKeys 3 0'", "co 'findAllKeys 0 0'"),
    "CMU_LATE_REFUSALS": ("sdk3", f'{LATE}; co "createUser CU alice $P" y A', "co 'createUser CU carol short' y A"),
    "CMU_KEY_HASH": ("sdk3", "aes a; co 'findAllKeys 3 0'", "co 'findAllKeys 3 1'"),
    "CMU_ASKS_FOR_VALUE": ("sdk3", 'aes data; cu "setAttribute $(handle data) 260 1" y',
                           'cu "setAttribute $(handle data) 260" 1 y'),
    "CMU_PARTITION_INFO": ("sdk3", "co getHSMInfo; kmu getPartitionInfo", "co getPartitionInfo"),
    "CMU_CERTIFICATES": ("sdk3", "co 'server 0' 'getCert f 4'", "co 'server 0' 'getCert f 2'"),
    "CMU_TOKEN_FILE": ("sdk3_quorum", f"co 'getToken 3 admin f'; {USER_QUORUM}", "co 'getToken 3 admin f'"),
    "CMU_APPROVALS": ("sdk3_quorum", f"{USER_QUORUM}; co 'getToken 3 admin f'",
                      "approval-file f 2 officer1; co 'approveToken approval.txt'"),
    "CMU_DELETE_TOKEN": ("sdk3_quorum", f"{USER_QUORUM}; co 'getToken 3 admin f'", "co 'delToken 1'"),

    "LUNA_SAME_POLICY": ("luna", "so hsm changePolicy -policy 12 -value 0 -force",
                         "so hsm changePolicy -policy 12 -value 0 -force"),
    "LUNA_FIRMWARE_ROLLBACK": ("luna", "lunash hsm firmware rollback -force", "so hsm firmware rollback -force"),
    "LUNA_PARTITION_SIZE": ("luna", "so partition create -partition web -password password -domain d -force",
                            "so partition resize -partition web -size 500000 -force"),
    "LUNA_CRYPTO_USER": ("luna", "so partition createUser -partition none -password password",
                         "so partition createUser -partition partition1 -password password"),
    "LUNA_PARTITION_ROWS": ("luna", "lunash partition list", "lunash partition show -partition partition1"),
    "LUNA_AUDITOR_LOCKOUT": ("luna", "lunash audit init -password password -force; "
                             "lunash audit changePwd -oldpw password -newpw another-one",
                             "lunash audit changePwd -oldpw password -newpw another-one"),
    "LUNA_SYSLOG": ("luna", "lunash syslog tail -logname messages -search nothing",
                    "lunash syslog tail -logname messages"),
    "CKDEMO_SO": ("luna", "demo 90", "printf '%s\\n' 6 1 label so-password 0 | ckdemo"),
    "CKDEMO_IV": ("luna", f"printf %032d 0 >f; demo {DEMO_AES} 40 19 f 2", "demo 40 20 f 2"),
    "CKDEMO_PADDING": ("luna", f"demo {DEMO_AES} {DEMO_AES} 60 19 2 4",
                       "demo 45 16 24 1 1 1 1 1 1 1 1 1 60 19 2 6"),
    "CKDEMO_FIPS": ("luna", "rsa() { luna_cmu generatekeypair -modulusBits=2048 -label=r -publicExponent=$1; }; rsa 3",
                    "so hsm changePolicy -policy 12 -value 0 -force; "
                    "so partition create -partition web -password password -domain d -force; "
                    "lunash client assignPartition -client localhost -partition web; "
                    "luna_cmu generatekeypair -modulusBits=2048 -label=r -publicExponent=3"),
    "CKDEMO_HA_LOGIN": ("classic", "classic add-hsm-to-hapg -G $(first_arn list-hapgs) "
                        "-H $(localhsm cloudhsm list-hsms | jq -r '.[][1]'); "
                        f"classic register-client-to-hapg {CLIENT}; demo",
                        "for slot in 2 3 4 5 6 7; do SLOT=$slot demo; done"),
    "LUNA_ATTRIBUTE_LIST": ("luna", f"{LUNA_KEY}; luna_cmu getattribute -handle 99", "luna_cmu getattribute -handle 2"),
    "LUNA_IMPORTED_KEY": ("luna", "openssl req -x509 -key admin.key -subj /CN=a -out f; luna_cmu import -inputFile f",
                          LUNA_KEY),
    "LUNA_DELETE_QUESTION": ("luna", f"{LUNA_KEY}; {LUNA_KEY}; luna_cmu delete -handle 2 -force",
                             "echo y | luna_cmu delete -handle 4"),
    "CLASSIC_VERSION": ("classic", "classic list-hsms", "cloudhsm version"),
    "CLASSIC_REGISTRATION": ("classic", "classic list-clients", f"classic register-client-to-hapg {CLIENT}"),
}

SUCCEEDS, FAILS = "^status 0$", "^status [1-9]"
# Maps each guess that has an alternative behavior to a pattern that matches the output only with that behavior. An
# optional second element contains extra commands that make the difference visible.
OTHER_ANSWERS = {
    "DES3_IN_FIPS": ('"key-type": "des3"',),
    "TRUSTED_RSA": ("Attribute trusted cannot be set",),
    "PKCS5_SHORT_KEY": ('"key-length-bytes": 7', "wrap aes-pkcs5-pad s kek --path f; alice key unwrap aes-pkcs5-pad "
                        "--filter attr.label=kek --data-path f --key-type-class generic-secret --label t"),
    "WRAP_WITH_TRUSTED_STAYS": (SUCCEEDS,),
    "TOKEN_ATTRIBUTE": (SUCCEEDS,),
    "UNSHARE_QUORUM": ("Key unshared",),
    "TRUSTED_WITHOUT_QUORUM": ("Quorum Failed",),
    "OWN_ACCOUNT_QUORUM": ("Quorum approval is required",),
    "UNGUARDED_QUORUM_VALUE": ("Quorum approval is required",),
    "REPLICATE_FIRST_PASSWORD": ("user is inconsistent",),
    "REPLICATE_OTHER_PASSWORD": (SUCCEEDS,),
    "REPLICATE_USER_QUORUM": (SUCCEEDS,),
    "SECOND_CLUSTER_TOKEN": (r"(?s)\A(?!.*already has an active).*path",),
    "EXPIRED_TOKEN": ("Invalid username-signature pair",),
    "UNKNOWN_TOKEN": ("Quorum approval is required",),
    "MFA_BEFORE_PASSWORD": ("(?s)MFA is required.*Incorrect authentication credentials",
                            "cloudhsm-cli login --username alice --role crypto-user --password Wrong-one"),
    "LOCKED_APPROVER": ("Invalid username-signature pair",),
    "PARTIAL_LOCK": (SUCCEEDS,),
    "MTLS_WITHOUT_ANCHOR": (FAILS,),
    "THROTTLING": ("Number Of Users found", "localhsm fault set --kind throttled --requests 1; kmu listUsers"),
    "LOST_ANSWER": ("(?s)was lost.*No user is logged in", "localhsm fault set --kind lost-answer --requests 1; "
                    "session alice crypto-user; say key delete --filter attr.label=data; say logout; end_session"),
    "PARTIAL_CHANGE": ('"total_key_count": 0', "alice key list --filter attr.label=partial"),
    "PARTIAL_KEY": (SUCCEEDS,),
    "REFUSAL_TEXTS": ('"data": "Declined',),
    "DUPLICATE_KEY_ID": ("Another key has this id",),
    "LIST_ORDER": (r'(?s)"username": "bob".*"username": "admin"',),
    "KMS_CONSISTENCY": ("NotFoundException",),
    "WRAP_PATH": ('"wrapped_key_data"',),
    "WRAP_RSA_FIELDS": ('"wrapped_key_data"',),
    "TAG_LENGTH": ("must be 64, 96 or 128", "wrap aes-gcm data kek --tag-length-bits 104"),
    "PRIME256V1": ('"curve": "prime256v1"',),
    "ED25519_ATTRIBUTES": (r'(?s)\A(?!.*ec-point).*"curve": "ed25519"',),
    "NO_KEY_MATCHES": ('"data": "Declined',),
    "PAGE_BEYOND_LAST": ('"error_code": 1',),
    "ADMIN_KEY_LIST": (r'(?s)\A(?!.*"(data": "|rsa-priv|kek)).*"rsa-pub"',),
    "INCONSISTENT_LABEL": ('"label": "other"',),
    "EMPTY_VARIABLE": (FAILS,),
    "HALF_CREDENTIALS": (SUCCEEDS,),
    "TOKEN_LIST_NUMBERS": (r'"approvals-required": \d',),
    "MINIMUM_TOKEN_COUNT": ('"minimum-token-count": 0',),
    "TOKEN_SERVICE_NAMES": ('(?s)^quorum$.*"error_code": 0',
                            "admin quorum token-sign set-quorum-value --service quorum --value 2; "
                            "session admin admin; token quorum; jq -r .service token; "
                            "approve token admin officer1; say quorum token-sign set-quorum-value --service quorum "
                            "--value 2 --approval token; end_session"),
    "DEREGISTER_VALUE": ("(?s)^status 2$.*a value is required",),
    "CONFIG_MEMBERS": ("(?s)colour is not a known field.*port is missing",),
    "HSM2M_MODEL": ('"model": "MARVELL',),
    "CLI_EXIT_STATUS": (r'(?s)"error_code": 1.*^status 0$',),
    "SESSION_PROMPTS": (r"INFO .*\naws-cloudhsm > \{",),
    "SESSION_ANSWERS": (r'(?s)^0 bytes before the end.*"users"',),
    "ONE_WORD": (SUCCEEDS,),
    "SDK3_ROLLBACK": ("^hsm2m.medium$", "localhsm cloudhsmv2 describe-clusters | jq -r '.Clusters[0].HsmType'"),
    "BACKUP_SOURCE": (r'(?s)"total_key_count": 1.*"total_key_count": 1',),
    "DELAYS": ("CREATE_IN_PROGRESS\nLATE", "localhsm clock advance --by 61s; "
               "localhsm cloudhsmv2 describe-backups --region eu-west-1 | jq -r '.Backups[0].BackupState'; echo LATE"),
    "API_MESSAGE": (r"CloudHsmResourceNotFoundException.*: Declined",),
    "KMS_ED25519": ("UnsupportedOperationException",),
    "KMS_SECRETS_BY_OAEP": ("ImportToken", "cat parameters"),
    "KMS_MULTI_REGION_REFUSALS": ("ValidationException.*is a multi-region replica key",),
    "KMS_ROTATION_RESTARTS": ("^the date stays", "rotation_date_after_a_day"),
    "KMS_POLICY_CONDITIONS": ("MalformedPolicyDocumentException",),
    "PKCS11_LATE_REFUSAL": ("CKR_FUNCTION_FAILED",),
    "PKCS11_TOKEN_LABEL": ("token label *: cluster-",),
    "PKCS11_SEARCH_BEFORE_LOGIN": ("C_FindObjectsInit failed.*CKR_USER_NOT_LOGGED_IN",),
    "PKCS11_DIGEST_BEFORE_LOGIN": ("C_DigestInit failed.*CKR_USER_NOT_LOGGED_IN",),
    "PKCS11_LOGIN_AFTER_OUTAGE": ("^used twice",),
    "AVAILABILITY_AT_FIRST_USE": ("CKR_FUNCTION_FAILED",),
    "OPENSSL_DETAILS": (FAILS,),
}


def recipe_twin_with_backup(estate):
    recipes.fast(estate)
    backup = {"BackupId": BACKUP, "BackupState": "READY", "ClusterId": lists.CLUSTER, "CreateTimestamp": 1690000001,
              "NeverExpires": True}
    lists.write(estate.path("lists"), {**lists.example(), "backups.json": {"Backups": [backup]}})
    estate.twin = estate.lab_command("twin", "lists", "--password", lab.PASSWORD).data


recipes.RECIPES["twin_with_backup"] = recipe_twin_with_backup

DESCRIBE_WITH_FILTER = """
import os, urllib.request
try:
    urllib.request.urlopen(urllib.request.Request(os.environ["AWS_ENDPOINT_URL"], b'{"Filters": {"colours": []}}', {
        "X-Amz-Target": "BaldrApiService.DescribeClusters",
        "Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/cloudhsm/aws4_request"}))
except urllib.error.HTTPError as refusal:
    print(refusal.read().decode())
"""


def is_listed(guess):
    """Returns whether reports list the guess's text. For API_MESSAGE, they quote the error message instead."""
    return guess.is_recorded and guess.name != "API_MESSAGE"


def journal_lines(estate):
    return {line for (lines,) in estate.sql("SELECT guesses FROM journal") for line in lines.split("\n")}


class Guesses(LabTest):
    def shell(self, estate, commands, *before, **variables):
        clusters = {name.upper(): cluster_id for name, cluster_id in estate.clusters.items()}
        result = estate.run(*before, "bash", "-c", f'. "$0"; {commands}', FUNCTIONS,
                            env={**clusters, "MODULE": MODULE, **variables})
        self.assertNotRegex(result.stderr, "command not found|unexpected argument|required arguments|Syntax:")
        return result

    def recorded_after(self, estate, commands):
        """Runs the commands, and returns the guesses that 'localhsm report' then lists and the commands' result."""
        result = self.shell(estate, commands)
        self.assertNotIn("Usage:", result.stderr)
        return [each.get("guess") for each in estate.lab_command("report").data["guesses"]], result

    def is_recorded_after(self, name, estate, commands):
        listed, result = self.recorded_after(estate, commands)
        if is_listed(GUESSES[name]):
            return GUESSES[name].text in listed, result
        self.assertNotIn(GUESSES[name].text, listed)
        return name in journal_lines(estate), result

    def estate_for(self, recipe):
        estate = self.lab.estate(recipe)
        shutil.copy(os.path.join(recipes.KEYS, "admin.key"), estate.work)
        estate.lab_command("set", "journal", "on")
        return estate

    def test_every_guess_has_a_trigger(self):
        self.assertEqual({*TRIGGERS}, {name for name, guess in GUESSES.items() if guess.is_recorded or guess.other})
        self.assertEqual({*OTHER_ANSWERS}, {name for name, guess in GUESSES.items() if guess.other})

    @lab.exhaustive
    def test_each_trigger_records_its_guess_and_shows_the_alternative(self):
        for name, (recipe, near_miss, trigger) in TRIGGERS.items():
            with self.subTest(name):
                sign, *sequel = OTHER_ANSWERS.get(name, (None,))
                trigger = "; ".join([trigger, "echo status $?", *sequel])
                estate = self.estate_for(recipe)
                self.assertFalse(*self.is_recorded_after(name, estate, near_miss))
                is_recorded, result = self.is_recorded_after(name, estate, trigger)
                self.assertTrue(is_recorded, result)
                if sign:
                    self.assertNotRegex(result.stdout + result.stderr, re.compile(sign, re.M))
                    result = self.shell(self.estate_for(recipe), f"({near_miss}) &>/dev/null; "
                                        f"export LOCALHSM_GUESS={name}; {trigger}")
                    self.assertRegex(result.stdout + result.stderr, re.compile(sign, re.M))

    def under(self, name, estate, commands):
        return self.shell(estate, commands, "localhsm", "run", "--network", "--fail-on", "never", "--guess", name, "--")

    def test_run_guess_option_parsing_logging_and_completion(self):
        estate = self.lab.estate("keys")
        result = self.under("cli-exit-status", estate, "alice key delete --filter attr.label=none; echo $?; "
                            "alice key nothing 2>/dev/null; echo $?; localhsm snapshot load none; echo $?; "
                            'cat "$LOCALHSM_CLIENT"/run/cloudhsm-cli.log*')
        self.assertEqual(re.findall(r"(?m)^\d$", result.stdout), ["0", "2", "1"])
        self.assertIn(f"CLI_EXIT_STATUS' is simulating an alternative behavior. {GUESSES['CLI_EXIT_STATUS'].other}",
                      result.stdout)
        names = [name for name, guess in GUESSES.items() if guess.other]
        refusal = estate.run("localhsm", "run", "--guess", "AUDIT_NAMES", "--", "true")
        self.assertEqual((refusal.status, re.findall(r"[A-Z][A-Z\d_]{5,}", refusal.stderr)[1:len(names) + 1]),
                         (2, names))
        self.assertEqual(estate.lab_command("__complete", "run", "--guess", "").stdout.split(), sorted(names))

    def test_only_guessed_error_messages_are_reworded(self):
        estate = self.lab.estate("keys")
        commands = """
            alice key delete --filter attr.key-type=aes
            localhsm kms generate-random --number-of-bytes 1025
            localhsm apply missing.json"""
        usual, other = self.shell(estate, commands), self.under("REFUSAL_TEXTS", estate, commands)
        before_summary = other.stderr.partition("localhsm run: The command failed.")[0]
        self.assertEqual((other.stdout, before_summary), (usual.stdout, usual.stderr))
        estate.write("call.py", DESCRIBE_WITH_FILTER)
        result = self.under("REFUSAL_TEXTS", estate, f"{sys.executable} call.py; CLOUDHSM_PIN=alice:Wrong-one "
                            "CLOUDHSM_ROLE=crypto-user cloudhsm-cli key list")
        self.assertRegex(result.stdout, r'(?s)"Message": ?"Declined \(E\d+\)".*"data": "Declined \(E400\)"')

    def test_openssl_engine_rewords_and_records_a_guessed_message(self):
        if not os.path.exists(ENGINE):
            self.skipTest("this OpenSSL has no engines")
        estate = self.estate_for("keys")
        result = self.under("REFUSAL_TEXTS", estate, f"CLOUDHSM_PIN=alice:Wrong-one openssl genrsa -engine {ENGINE}")
        self.assertIn("Declined (E400)", result.stderr)
        self.assertIn("REFUSAL_TEXTS", journal_lines(estate))

    def test_duplicate_key_id_alternative_rejects_every_reuse_of_an_id(self):
        result = self.under("DUPLICATE_KEY_ID", self.lab.estate("clones"), """
            on() { "${@:2}" --cluster-id "${!1}" >/dev/null; echo $?; }
            pair() { on SOURCE ec secp256r1 --public-attributes "id=$1" --private-attributes "id=$2"; }
            id_of() { on SOURCE alice key set-attribute --filter "attr.label=$1" --name id --value "$2"; }
            pair 0x51 0x51; pair 0x52 0x51
            id_of data 0x51; id_of data 0x53; id_of data 0x53
            on DESTINATION aes there --attributes id=0x53
            DESTINATION_CLOUDHSM_ROLE=crypto-user DESTINATION_CLOUDHSM_PIN=alice:$P alice key replicate \\
                --filter attr.label=data --source-cluster-id $SOURCE --destination-cluster-id $DESTINATION""")
        self.assertEqual(result.stdout.split()[:6], ["0", "1", "1", "0", "0", "0"])
        self.assertIn("Another key has this id", result.stdout)

    def test_list_order_alternative_reverses_lists_across_pages(self):
        estate = self.estate_for("clones")
        self.shell(estate, "for i in 1 2 3; do localhsm kms create-key; done")
        commands = """
            for token in 0 3 6 9; do
                alice key list --max-items 3 --starting-token $token --cluster-id $SOURCE
            done | jq -sc '[.[].data.matched_keys[]["key-reference"]]'
            cloudhsm-cli cluster hsm-info --cluster-id $SOURCE | jq -c '[.data.hsms[]["serial-number"]]'
            localhsm cloudhsmv2 describe-clusters --filters clusterIds=$SOURCE | jq -c '[.Clusters[].Hsms[].HsmId]'
            localhsm cloudhsmv2 describe-clusters --page-size 1 | jq -c '[.Clusters[].ClusterId]'
            localhsm cloudhsmv2 describe-backups --page-size 1 | jq -c '[.Backups[].BackupId]'
            localhsm kms list-keys | jq -c '[.Keys[].KeyId]'
            p11 --list-objects 2>/dev/null | jq -Rsc '[scan("label: .*")]'"""
        usual, other = ([json.loads(line) for line in result.stdout.splitlines()]
                        for result in (self.shell(estate, commands), self.under("LIST_ORDER", estate, commands)))
        self.assertEqual([len(items) > 1 for items in usual], [True] * 7, usual)
        self.assertEqual(other, [items[::-1] for items in usual])
        # The report omits a library's journal entry if LIST_ORDER is the only guess in it.
        rows = [lines for (lines,) in estate.sql("SELECT guesses FROM journal WHERE program = 'library'")]
        programs = [each["program"] for each in estate.lab_command("report").data["commands"]]
        self.assertIn("LIST_ORDER", rows)
        self.assertEqual(programs.count("library"), len(rows) - rows.count("LIST_ORDER"))

    def test_report_quotes_guessed_api_error_messages(self):
        estate = self.lab.estate("keys")
        estate.lab_command("set", "journal", "on")
        missing = "cluster-aaaaaaaaaaa"
        self.recorded_after(estate, f"""
            localhsm cloudhsmv2 list-tags --resource-id {missing}
            localhsm kms generate-random
            localhsm kms generate-random --number-of-bytes 1025
            localhsm kms connect-custom-key-store --custom-key-store-id cks-0123456789abcdef0
            echo '{{"kms": {{"keys": [{{"aliases": ["alias/new"]}}]}}}}' | localhsm apply -""")
        report = estate.lab_command("report").data
        self.assertEqual(([each["status"] for each in report["commands"]][-5:], report["guesses"]),
                         ([254] * 4 + [0], []))
        self.recorded_after(estate, f"""
            localhsm cloudhsmv2 delete-cluster --cluster-id {missing}
            localhsm cloudhsmv2 describe-clusters --max-results 26
            localhsm kms retire-grant""")
        estate.run("localhsm", "run", "--", sys.executable, "-c", DESCRIBE_WITH_FILTER)
        report = estate.lab_command("report").data
        guessed = [each for each in report["commands"] if each["guesses"] == [GUESSES["API_MESSAGE"].text]]
        self.assertEqual([each["program"] for each in guessed], ["localhsm"] * 3 + ["endpoint"])
        self.assertEqual(report["guesses"], [{"refusal": each["refusal"], "commands": 1} for each in guessed])
        self.assertIn(f"Cluster '{missing}' does not exist.", guessed[0]["refusal"])

    def test_twin_reports_backups_as_a_difference_not_as_missing_data(self):
        differences = self.lab.estate("twin_with_backup").twin["differences"]
        self.assertEqual([each["gap"] for each in differences if each["what"] == "backups"], [False])

    def test_guess_is_recorded_for_only_one_command_of_a_session(self):
        estate = self.lab.estate("keys")
        estate.lab_command("set", "journal", "on")
        estate.session(lab.LOGIN_ALICE, "key list --starting-token 99", "key list")
        self.assertEqual([each["guesses"] for each in estate.lab_command("report").data["commands"]],
                         [[], [], [GUESSES["PAGE_BEYOND_LAST"].text], []])


if __name__ == "__main__":
    lab.main()
