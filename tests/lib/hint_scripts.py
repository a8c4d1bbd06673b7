"""Test cases for tests/terminal/hints.py, which checks that following an error's hint fixes the error.

These cases are shell scripts, because their hints need more than retyping a command: a signature, a second session, or
a choice of values.
"""

import dataclasses

from lab import LOGIN_ADMIN, LOGIN_ALICE, PASSWORD

# Shell functions that every script can use. The cluster IDs are in $source and $destination.
FUNCTIONS = f"P='{PASSWORD}' ADMIN='{LOGIN_ADMIN}' ALICE='{LOGIN_ALICE}'" + r'''
CONFIG=$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg
lines() { printf '%s\n' "$@"; }
session() { lines "$@" | cloudhsm-cli interactive; }
admin() { CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:$P cloudhsm-cli "$@"; }
alice() { CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:$P cloudhsm-cli "$@"; }
frank() { CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=frank:$P cloudhsm-cli "$@"; }
replicate() {
    DESTINATION_CLOUDHSM_ROLE=$1 DESTINATION_CLOUDHSM_PIN=$2:$P CLOUDHSM_ROLE=$1 CLOUDHSM_PIN=$2:$P \
        cloudhsm-cli "${@:3}" --source-cluster-id $source --destination-cluster-id $destination
}
replicate_key() { replicate crypto-user alice key replicate --filter attr.label=data; }
replicate_frank() { replicate admin admin user replicate --username frank --role crypto-user; }
mgmt() { cloudhsm_mgmt_util "$LOCALHSM_CLIENT/etc/cloudhsm_mgmt_util.cfg"; }
co() { lines "loginHSM CO admin $P" "$@" | mgmt; }
cu() { lines "loginHSM CU alice $P" "$@" | mgmt; }
kmu() { key_mgmt_util singlecmd loginHSM -u CU -s alice -p $P "$@"; }
so() { lunash hsm login -password so-password "$@"; }
lock_alice() { for _ in {1..6}; do lines 'loginHSM CU alice wrong-one' | mgmt || :; done; }
hsm() { localhsm cloudhsmv2 describe-clusters --query "Clusters[0].Hsms[$1].HsmId" --output text; }
# The oldest HSM alone locks the admin.
lock_admin() {
    oldest=$(hsm 0); lose-hsm $source
    for _ in {1..6}; do session "${ADMIN/$P/wrong-one}" || :; done
    lose-hsm --mend
}
make_key() { key=$(kmu "$@" | grep -oiP '(private key handle|Created.  Key Handle): \K\d+'); }
# follow [SED SCRIPT]: runs the commands that the error and its hint quote, with the values that the script fills in.
follow() {
    sed -nE 's/^(Error|Hint)://p' refusal.err | grep -oP " '\K(configure-|localhsm )[^']*" | sed "${1-}" >advised
    test -s advised
    bash -e advised
}
# hinted PROGRAM: prints the commands that the hint in refusal.out quotes, if they start with PROGRAM.
hinted() { grep '"hint"' refusal.out | grep -oP " '\K$1 [^']*"; }
# repair WORDS ROLE NAME: runs the check that the hint quotes, and then, as that user, the repair that contains WORDS.
repair() {
    $(hinted localhsm) --fail-on never >check.json
    jq -er --arg words "$1" '.data.findings[].command // empty | select(contains($words))' check.json >advised
    sed "s/user create/& --password $P/" advised | CLOUDHSM_ROLE=$2 CLOUDHSM_PIN=$3:$P bash -e
}
# change_mfa KEY COMMAND: officer1 gets a second factor.
change_mfa() {
    rm -f mfa.token
    {
        lines "${ADMIN/admin/officer1}" "$2 --username officer1 --role admin --change-password $P --token mfa.token"
        sign-token mfa.token $1
        lines '' $1.pub
    } | cloudhsm-cli interactive
}
# sign_authdata FILE KEY: waits for the file of -2fa, signs it, and answers the question for it.
sign_authdata() {
    for _ in {1..600}; do jq -e .Data $1 >/dev/null 2>&1 && break; sleep 0.05; done
    for digest in $(jq -r '.Data[].Digest' $1); do
        base64 -d <<<$digest | openssl pkeyutl -sign -inkey $2.key -pkeyopt digest:sha256 | base64 -w 0
        echo
    done | jq -Rn --slurpfile file $1 --rawfile key $2.pub \
        '[inputs] as $made | $file[0] | .PublicKey = $key |
         .Data |= [to_entries[] | .value + {Signature: $made[.key]}]' >$1.signed
    lines $1.signed
}
'''


@dataclasses.dataclass
class Script:
    """A shell script that triggers an error, and then shows that the error's hint fixes it.

    recipe: the name of the function in recipes.py that creates the estate.
    prepare: setup commands.
    refused: the command that must fail with the error.
    steps: commands that follow the hint and verify the result.
    error: the name of the error that shows the hint, if the key in SCRIPTS doesn't start with it.
    quotes: True if the hint quotes commands. Each must appear in 'steps', unless 'follows' is set.
    follows: True if 'steps' runs the commands exactly as the hint printed them.
    """

    recipe: str
    prepare: str
    refused: str
    steps: str
    error: str = ""
    quotes: bool = True
    follows: bool = False

    def text(self):
        return (f"{FUNCTIONS}\n: >refusal.out >refusal.err\nset -e\n"
                f"{{\n{self.prepare or ':'}\n}} >prepare.out 2>&1\n"
                f"{{\n{self.refused}\n}} >refusal.out 2>refusal.err || :\n{self.steps}")


CLEAR = "lunash partition clear -partition partition1 -force -password"
RESET = "so partition resetPw -partition partition1 -password another-one"
CREATE_PARTITION = "so partition create -partition web -password password -domain example -force"
GUARDED = "make_key genECCKeyPair -i 2 -l guarded -u 4 -m_value 2"
APPROVE_KEY = "kmu getToken -s {} -k $key -out token; approval-file token 1 alice bob; kmu approveToken -f approval.txt"
SIGN = "kmu sign -f alice.pub -k $key -m 17 -out signature"
UNLOCK = 'co "changePswd CU alice $P" y'
REGISTER_ANCHOR = "admin cluster mtls register-trust-anchor --path second.crt"
STRICT = "alice key generate-symmetric generic-secret --label k --key-length-bytes 8"
AES = "alice key generate-symmetric aes --label k --key-length-bytes 16"
DELETE = "alice key delete --filter attr.label=k"
FRANK = "--username frank --role crypto-user --password $P"
FRANKS_KEY = "frank key generate-symmetric aes --label franks --key-length-bytes 16"
REPLICATE_FRANKS_KEY = "replicate admin admin key replicate --filter attr.label=franks"
COMPARE = "localhsm compare --source-cluster-id $source --destination-cluster-id $destination >compared || :"
JCE_CONFIG = "$LOCALHSM_CLIENT/etc/cloudhsm-jce.cfg"
USERS = "cloudhsm-cli user list --cluster-id $source"
SOURCE = """'(.clusters[].cluster | select(.cluster_id == env.source))'"""
MTLS_FILES = "'s/<CERTIFICATE>/ssl-client.pem/; s/<KEY>/ssl-client.key/'"
UP_LUNA = 'follow "s/$/ --admin-password $P --partition-password $P/"'
# Creates a second cluster in another Region, and removes it from the client configuration.
ABROAD = """abroad=$(localhsm up --hsms 1 --region eu-west-1 --admin-password $P | jq -r '.data."cluster-id"')
    configure-cli remove-cluster --cluster-id $abroad"""
THIRD_HSM_AWAY = """away=$(localhsm cloudhsmv2 create-hsm --cluster-id $source --availability-zone us-east-1a |
        jq -r .Hsm.HsmId)
    localhsm fault set --kind unreachable --hsm-id $away"""
SHOW_AWAY = 'grep "$away cannot be reached" refusal.out; localhsm fault list | grep $away; localhsm fault clear'
USER_TOKEN = "quorum token-sign generate --service user --token user.token"

SCRIPTS = {
    "STRICT": Script("hsm2m", "localhsm set strict on", STRICT, f"localhsm set strict off; {STRICT}"),
    "KEY_EXISTS": Script(
        "clones", "replicate_key\n"
        "alice key set-attribute --filter attr.label=data --name label --value other --cluster-id $destination",
        "replicate_key",
        f"{COMPARE}; grep other compared", error="KEY_REPLICATE_FAILED"),
    "KEY_NOT_SYNCHRONIZED": Script(
        "clones", """data="--filter attr.label=data --cluster-id $source" bob='--username bob --role crypto-user'
        localhsm cloudhsmv2 create-hsm --cluster-id $source --availability-zone us-east-1a
        lose-hsm $source; alice key set-attribute $data --name id --value 0x01; alice key share $data $bob
        lose-hsm --mend""", "replicate_key",
        """alice key list --verbose $data | grep -i inconsistent
        alice key set-attribute $data --name id --value 0x01; alice key share $data $bob; replicate_key
        alice key unshare $data $bob"""),
    "USER_INCONSISTENT": Script(
        "clones", """frank="--username frank --role crypto-user --password $P --cluster-id $source"
        lose-hsm $source; admin user create $frank; lose-hsm --mend""", "replicate_frank",
        "admin user list --cluster-id $source | grep inconsistent; admin user create $frank; replicate_frank"),
    "MTLS_INSTALLED": Script(
        "mtls", f"lose-hsm $source; {REGISTER_ANCHOR}; lose-hsm --mend", REGISTER_ANCHOR,
        """admin cluster mtls list-trust-anchors | jq -e '[.. | ."cluster-coverage"? // empty] == ["full", "full"]'"""),
    "MFA_REQUIRED": Script(
        "mfa", "", 'session "$ALICE"',
        """{
            lines "login --username alice --role crypto-user --password $P mfa-token-sign --token t"
            sign-token t alice; lines '' 'key list'
        } | cloudhsm-cli interactive | grep matched_keys"""),
    "MFA_KEY": Script(
        "mfa", "", "change_mfa bob 'user change-mfa token-sign'",
        """change_mfa bob 'user change-mfa token-sign --change-quorum' | grep -c '"error_code": 0' | grep 2"""),
    "QUORUM_TOKEN_LIMIT": Script(
        "quorum", """alice key generate-symmetric aes --label k --key-length-bytes 16 --share-crypto-users bob \\
            --manage-key-quorum-value 2 --use-key-quorum-value 2
        exec 3> >(cloudhsm-cli interactive)
        lines "$ALICE" 'quorum token-sign generate --service key-usage --filter attr.label=k --token '{1..1024} >&3
        until [ -s 1024 ]; do sleep 0.1; done""", f'session "$ADMIN" "{USER_TOKEN}"',
        f'session "$ADMIN" "quorum token-sign delete --scope all" "{USER_TOKEN}"; test -s user.token'),

    "CRYPTO_USER_REQUIRED cloudhsm_mgmt_util": Script(
        "sdk3", "make_key genSymKey -t 31 -s 16 -l k", 'co "shareKey $key 4 1" y A',
        'co logoutHSM "loginHSM CU alice $P" "shareKey $key 4 1" y | grep "shareKey success"'),
    "USER_LOCKED cloudhsm_mgmt_util": Script("sdk3", "lock_alice", "cu", UNLOCK + "; cu"),
    "USER_LOCKED key_mgmt_util": Script("sdk3", "lock_alice", "kmu findKey", UNLOCK + "; kmu findKey"),
    "USER_UNKNOWN key_mgmt_util": Script(
        "sdk3", "", "kmu genSymKey -t 31 -s 16 -l k -u 9",
        "kmu listUsers | grep -E '4.*bob'; kmu genSymKey -t 31 -s 16 -l k -u 4"),
    "WRAP_TOO_LARGE key_mgmt_util": Script(
        "sdk3", """kmu genRSAKeyPair -m 2048 -e 65537 -l pair >pair; key=$(grep -oiP 'private key handle: \\K\\d+' pair)
        wrap() { kmu wrapKey -k $key -w $(grep -oiP 'public key handle: \\K\\d+' pair) -out wrapped "$@"; }""",
        "wrap -m 8 -t 3", "grep 'Use -m 7' refusal.err; wrap -m 7 -t 3", quotes=False),
    "WRAP_SHORT key_mgmt_util": Script(
        "sdk3", "make_key genSymKey -t 31 -s 16 -l kek; kek=$key; make_key genSymKey -t 16 -s 4 -l short",
        "kmu exSymKey -k $key -w $kek -out key", "kmu wrapKey -k $key -w $kek -m 6 -out key", quotes=False),
    "WRAP_SHORT in aesWrapUnwrap": Script(
        "sdk3", "make_key genSymKey -t 31 -s 16 -l kek; printf 1234567 >data", "kmu aesWrapUnwrap -m 1 -w $key -f data",
        "grep 'file to wrap .* 8 bytes' refusal.err; printf 8 >>data; kmu aesWrapUnwrap -m 1 -w $key -f data",
        quotes=False),
    "WRAP_SHORT in imSymKey": Script(
        "sdk3", "make_key genSymKey -t 31 -s 16 -l kek; : >data", "kmu imSymKey -f data -w $key -t 31 -l new",
        "grep '16, 24, or 32 bytes' refusal.err; printf %16s >data; kmu imSymKey -f data -w $key -t 31 -l new",
        quotes=False),
    "LOGIN_UNKNOWN with a carriage return": Script(
        "sdk3", "", r"key_mgmt_util singlecmd loginHSM -u CU -s $'alice\r' -p $P findKey",
        "grep 'username ends with a carriage return' refusal.err", quotes=False),
    "QUORUM_VALUE of a new key": Script(
        "hsm2m", "generate() { alice key generate-symmetric aes --label k --key-length-bytes 32 "
        '--manage-key-quorum-value 2 --use-key-quorum-value 2 "$@"; }', "generate",
        "grep -e --share-crypto-users refusal.out; generate --share-crypto-users bob", quotes=False),
    "USERNAME_CHARACTER in a list with commas": Script(
        "hsm2m", "admin user create --username carol --role crypto-user --password $P; "
        'generate() { alice key generate-symmetric aes --label k --key-length-bytes 32 --share-crypto-users "$@"; }',
        "generate bob,carol", "grep 'with spaces' refusal.out; generate bob carol", quotes=False),
    "CLUSTER_NOWHERE for a variable": Script(
        "hsm2m", "", "alice key list --cluster-id '$source'",
        "grep \"Variables aren't expanded\" refusal.err; alice key list --cluster-id $source", quotes=False),
    "QUORUM_SIGNATURE that isn't base64": Script(
        "quorum", "admin quorum token-sign set-quorum-value --service user --value 2", """{
            lines "$ADMIN" 'quorum token-sign generate --service user --token token'
            for _ in {1..600}; do jq -e .token token >/dev/null 2>&1 && break; sleep 0.05; done
            approve token admin officer1 >&2; jq '.signatures[0].signature += "%"' token >pasted
            lines "user delete --username carol --role crypto-user --approval "{pasted,token}
        } | cloudhsm-cli interactive""",
        "grep \"isn't valid base64\" refusal.out; ! admin user list | grep carol", quotes=False),
    "LOGIN_UNKNOWN with a carriage return in the password": Script(
        "sdk3", "", r"key_mgmt_util singlecmd loginHSM -u CU -s nobody -p $P$'\r' findKey",
        "grep \"Run 'listUsers'\" refusal.err; kmu listUsers"),
    "USER_LOCKED of the only CO on one server": Script(
        "sdk3", """for _ in {1..6}; do
            cu 'server 0' logoutHSM 'loginHSM CO admin wrong-one' || :
        done""", "co",
        """localhsm check --cluster-id $source --fail-on never >check.json
        eval "$(jq -r '.data.findings[0].command' check.json)"; admin key list"""),
    "USER_REQUIRED on the destination of syncKey": Script(
        "sdk3", "make_key genSymKey -t 31 -s 16 -l k; leave=$(lines 'server 1' logoutHSM exit 'server 0')",
        'cu "$leave" "syncKey $key 1"',
        """cu "$leave" exit 'server 1' "loginHSM CU alice $P" exit 'server 0' "syncKey $key 1" """),
    "ADMIN_REQUIRED on the destination of syncUser": Script(
        "sdk3", "", """co 'server 1' logoutHSM "loginHSM CU alice $P" exit 'server 0' 'syncUser 3 1'""",
        "grep 'destination server as a CO' refusal.err; co 'server 0' 'syncUser 3 1'", quotes=False),
    "QUORUM_REQUIRED in syncUser": Script(
        "sdk3_quorum", """co 'server 0' "createUser CU frank $P" exit 'setMValue 3 2' y
        id=$(co listUsers | grep -oP '\\d+(?=\\s+CU\\s+frank)')""", """co 'server 0' "syncUser $id 1" """,
        """grep 'select the destination server, approve a token there, and run createUser' refusal.err
        co 'server 1' 'getToken 3 admin token'; approval-file token 2 admin officer1
        co 'server 1' 'approveToken approval.txt' "createUser CU frank $P"
        admin user list | jq -e '.data.users[] | select(.username == "frank") | ."cluster-coverage" == "full"'""",
        quotes=False),
    "CLUSTERS_UNRELATED for a user": Script(
        "empty_strangers", f"admin user create {FRANK} --cluster-id $source", "replicate_frank",
        f"""grep 'create the user in the destination' refusal.out; admin user create {FRANK} --cluster-id $destination
        destination=$(localhsm up --clone-of $source | jq -r '.data."cluster-id"'); replicate_frank"""),
    "USER_INCONSISTENT with an HSM away": Script(
        "clones", f"admin user create {FRANK} --cluster-id $source; {THIRD_HSM_AWAY}", "replicate_frank",
        f"{SHOW_AWAY}; replicate_frank"),
    "USER_UNKNOWN with an HSM away": Script(
        "clones", THIRD_HSM_AWAY, "replicate_frank",
        f"grep 'also check the name and role' refusal.out; {SHOW_AWAY}"),
    "KEY_NOT_SYNCHRONIZED with an HSM away": Script(
        "clones", THIRD_HSM_AWAY, "replicate_key", f"{SHOW_AWAY}; replicate_key"),
    "USER_ID_TAKEN": Script(
        "sdk3", """co 'server 0' "createUser CU carol $P" exit 'server 1' "createUser CU dave $P" """,
        "co 'server 0' 'syncUser 5 1'",
        "co listUsers | grep -E '5.*dave'; co 'server 1' 'deleteUser CU dave' exit 'server 0' 'syncUser 5 1'"),
    "QUORUM_FAILED key_mgmt_util": Script("sdk3_quorum", GUARDED, SIGN, f"{APPROVE_KEY.format(5)}; {SIGN}"),
    "QUORUM_FAILED cloudhsm_mgmt_util": Script(
        "sdk3_quorum", GUARDED, """cu 'server 0' "setAttribute $key 3 new" """,
        APPROVE_KEY.format(6) + """; cu 'server 0' "setAttribute $key 3 new" """),
    "QUORUM_REQUIRED cloudhsm_mgmt_util": Script(
        "sdk3_quorum", "co 'setMValue 3 2' y", 'co "createUser CU carol $P" y A',
        """co 'getToken 3 admin token'; approval-file token 2 admin officer1
        co 'approveToken approval.txt' "createUser CU carol $P" y listUsers | grep -E 'CU +carol'"""),
    "QUORUM_ORDER": Script(
        "sdk3_quorum", "co 'setMValue 3 2' y", "co 'setMValue 3 2' y A",
        """co 'setMValue 4 2' y 'getToken 4 admin token'; approval-file token 2 admin officer1
        co 'approveToken approval.txt' 'setMValue 3 2' y"""),
    "QUORUM_TOKEN_LIMIT cloudhsm_mgmt_util": Script(
        "sdk3_quorum", "co 'setMValue 3 2' y 'server 0' 'getToken 3 admin '{1..1024}",
        "co 'server 0' 'getToken 3 admin token'", "co 'server 0' 'delToken 1' 'getToken 3 admin token'; test -s token"),
    "TOKEN_UNKNOWN": Script(
        "sdk3_quorum", "co 'setMValue 3 2' y 'getToken 3 admin token'", "co 'server 0' 'delToken 9'",
        "co listTokens | grep Id:1; co 'server 0' 'delToken 1'"),
    "REGISTRATION_MFA": Script(
        "sdk3_quorum", """echo token >token; openssl dgst -sha256 -sign bob.key -out signature token
        { lines "loginHSM CO admin $P" "changePswd CO admin $P -2fa first" y; sign_authdata first admin; } | mgmt
        login() { lines "loginHSM CO admin $P -2fa $1"; sign_authdata $1 $2; }""",
        "{ login second admin; lines 'registerQuorumPubKey CO admin token signature bob.pub' y A; } | mgmt",
        """{ login third admin; lines "changePswd CO admin $P -2fa new" y; sign_authdata new bob; } | mgmt
        login last bob | mgmt | grep 'loginHSM success'"""),

    "LUNA_LOCKED": Script(
        "luna", f"so partition changePolicy -partition partition1 -policy 20 -value 1; {CLEAR} wrong-one || :",
        f"{CLEAR} password", f"{RESET}; {CLEAR} another-one"),
    "LUNA_NO_ROLE": Script(
        "luna", "", RESET + " -cu",
        f"""so partition createUser -partition partition1 -password user-password; {RESET} -cu
        lunash audit init -password audit-password -force"""),
    "LUNA_STORAGE": Script(
        "luna", "", CREATE_PARTITION + " -size 1990140",
        f"""so partition resize -partition partition1 -size 50000 -force; {CREATE_PARTITION} -size 1990140
        so partition delete -partition web -force; {CREATE_PARTITION} -size 1990140"""),
    "LUNA_HSM_POLICY": Script(
        "luna", f"so hsm changePolicy -policy 15 -value 0 -force; {CREATE_PARTITION}",
        RESET.replace("partition1", "web"), "lunash hsm showPolicies | grep 'SO can reset partition PIN *Off'"),
    "LUNA_UNREACHABLE": Script(
        "luna", "localhsm fault set --hsm-id 150001 --kind tamper; localhsm fault clear", "lunash partition list",
        "localhsm status; localhsm fault list; localhsm clock advance --by 1h; lunash partition list"),

    # The remaining cases test hints from error_advise(). In each key, the words after the error name are only a label.
    "KEY_AVAILABILITY in another region": Script(
        "none", "localhsm set password-cost fast\n"
        "localhsm up --hsms 1 --region eu-west-1 --admin-password $P --crypto-user alice:$P\n"
        "configure-cli --enable-key-availability-check; id=$(jq -r '.clusters[0].cluster.cluster_id' $CONFIG)", AES,
        f"""grep -q "create-hsm --cluster-id $id --availability-zone <ZONE> --region eu-west-1'" refusal.out
        localhsm cloudhsmv2 create-hsm --cluster-id $id --availability-zone eu-west-1a --region eu-west-1
        while localhsm cloudhsmv2 describe-clusters --region eu-west-1 | grep CREATE_IN_PROGRESS; do :; done; {AES}
        configure-cli --disable-key-availability-check"""),
    "KEY_AVAILABILITY with an HSM away": Script(
        "hsm2m", "lose-hsm $source", AES,
        f"localhsm fault list | grep unreachable; configure-cli --disable-key-availability-check; {AES}"),
    "KEY_AVAILABILITY with the file of a library": Script(
        "single", f"configure-jce --log-level info; export CLOUDHSM_CONFIG_FILENAME={JCE_CONFIG}", AES,
        f"""configure-jce --disable-key-availability-check; {AES}
        localhsm cloudhsmv2 create-hsm --cluster-id $source --availability-zone us-east-1a --region us-east-1"""),
    "HSM_DISCONNECTED with another file": Script(
        "hsm2m", "configure-cli -a 10.9.9.9; cp $CONFIG other.cfg", "cloudhsm-cli interactive --config other.cfg",
        """grep '^Hint: No configure tool edits .*other.cfg. ' refusal.err || ! cat refusal.err
        configure-cli --cluster-id $source --region us-east-1; session 'user list' | grep alice"""),
    "HSM_DISCONNECTED of Client SDK 3": Script(
        "sdk3", "sed -i 's/10.0.[0-9]*.4/10.9.9.9/' $LOCALHSM_CLIENT/etc/cloudhsm_client.cfg", "kmu findKey",
        "localhsm status | grep 10.0.1.4; configure -a 10.0.1.4; kmu findKey"),
    # The libraries suggest these commands when their configuration file lists several clusters.
    "MANY_CLUSTERS in the file of a library": Script(
        "empty_strangers", "configure-jce --log-level info",
        "CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-jce.cfg cloudhsm-cli user list",
        """for tool in jce dyn openssl-provider; do
            configure-$tool --cluster-id $destination
            CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-$tool.cfg cloudhsm-cli user list | grep alice
        done""", quotes=False),
    "QUORUM_OFF in strict mode": Script(
        "quorum", "localhsm set strict on", f'session "$ADMIN" "{USER_TOKEN}"',
        f'localhsm set strict off; session "$ADMIN" "{USER_TOKEN}"; test -s user.token'),
    "CONFIG_HOSTNAME without a cluster": Script(
        "hsm2m", "configure-cli remove-cluster --cluster-id $source", "cloudhsm-cli user list",
        """localhsm join; cloudhsm-cli user list
        configure-cli remove-cluster --cluster-id $source; configure-cli -a 10.0.1.4; cloudhsm-cli user list"""),
    "ESTATE_MISSING in lunash": Script("none", "", "lunash hsm show", f"{UP_LUNA}; lunash hsm show", quotes=False),
    "ESTATE_MISSING in key_mgmt_util": Script(
        "none", "configure -a 10.0.1.4", "kmu findKey",
        """localhsm set password-cost fast; follow "s/$/ --admin-password $P --crypto-user alice:$P/"
        kmu findKey""", quotes=False),
    "LUNA_MISSING of a client": Script("luna", "", "lunash client show -client nobody", "lunash client list"),
    "USER_REPLICATE_FAILED for another user": Script(
        "clones", f"admin user create {FRANK} --cluster-id $source\n"
        f"admin user create {FRANK.replace('crypto-user', 'admin')} --cluster-id $destination",
        "replicate_frank", f"{COMPARE}; grep frank compared"),
    "USER_REPLICATE_FAILED for another password hash": Script(
        "clones", f"for id in $source $destination; do admin user create {FRANK} --cluster-id $id; done\n"
        f"{FRANKS_KEY} --cluster-id $source", "replicate_frank",
        "grep 'only the password hashes differ' refusal.out\n"
        "replicate crypto-user frank key replicate --filter attr.label=franks", quotes=False),
    "USER_REPLICATE_FAILED toward hsm1.medium": Script(
        "hsm1_clones", f"read source destination <<<\"$destination $source\"\n"
        f"admin user create {FRANK} --cluster-id $source; {FRANKS_KEY} --cluster-id $source", "replicate_frank",
        """CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:$P $(hinted cloudhsm-cli) --password $P
        replicate crypto-user frank key replicate --filter attr.label=franks""", follows=True),
    "OWNER_MISSING on hsm1.medium": Script(
        "hsm1_clones", f"read source destination <<<\"$destination $source\"\n"
        f"admin user create {FRANK} --cluster-id $source; {FRANKS_KEY} --cluster-id $source", REPLICATE_FRANKS_KEY,
        f"""CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:$P $(hinted cloudhsm-cli | sed 's/<USERNAME>/frank/') --password $P
        {REPLICATE_FRANKS_KEY}""", follows=True),
    "KEY_NOT_SYNCHRONIZED on an HSM that lacks the owner": Script(
        "clones", f"""localhsm cloudhsmv2 create-hsm --cluster-id $source --availability-zone us-east-1a
        lose-hsm $source; admin user create {FRANK} --cluster-id $source; {FRANKS_KEY} --cluster-id $source
        lose-hsm --mend; admin user create {FRANK} --cluster-id $destination; localhsm clock advance --by 1h""",
        REPLICATE_FRANKS_KEY,
        f"repair 'user create --username frank' admin admin; localhsm clock advance --by 5m; {REPLICATE_FRANKS_KEY}",
        follows=True),
    "KEY_AVAILABILITY on an HSM that missed the deletion": Script(
        "hsm2m", f"""localhsm cloudhsmv2 create-hsm --cluster-id $source --availability-zone us-east-1a; {AES}
        lose-hsm $source; {DELETE}; lose-hsm --mend; localhsm clock advance --by 1h""", DELETE,
        "repair 'key delete' crypto-user alice; alice key list | jq -e '.data.total_key_count == 0'", follows=True),
    "KEY_NOT_SINGLE for a key that only its owner can delete": Script(
        "hsm2m", AES, 'session "${ALICE/alice/bob}" "key delete --filter attr.label=k"',
        f"grep 'belongs to alice.*delete.*log in as its owner' refusal.out; {DELETE}", quotes=False),
    "KEY_NOT_SINGLE for a key that its owner can share": Script(
        "hsm2m", AES + f""" --attributes wrap=true; admin user create {FRANK}; {FRANKS_KEY}
        wrap() {{ frank key wrap aes-zero-pad --payload-filter attr.label=franks --wrapping-filter attr.label=k; }}""",
        "wrap", """grep 'have the owner share it' refusal.out
        alice key share --filter attr.label=k --username frank --role crypto-user; wrap""", quotes=False),
    "KEY_NOT_OWNER on the destination": Script(
        "clones", "", """DESTINATION_CLOUDHSM_ROLE=crypto-user DESTINATION_CLOUDHSM_PIN=bob:$P alice key replicate \\
            --filter attr.label=data --source-cluster-id $source --destination-cluster-id $destination""",
        "grep 'on each cluster' refusal.out; replicate_key", quotes=False),
    "ATTRIBUTE_TOKEN in an import": Script(
        "hsm2m", """openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 | openssl pkey -pubout -out k.pem
        import() { alice key import pem --path k.pem --label k --key-type-class ec-public "$@"; }""",
        "import --attributes token=false", "grep 'always creates a token key' refusal.out; import", quotes=False),
    "KEY_NOT_SINGLE in exportPubKey": Script(
        "sdk3", "make_key genECCKeyPair -i 2 -l pair", "kmu exportPubKey -k $key -out public.pem",
        """public=$(kmu findKey -c 2 | grep -oP '^\\s*\\K\\d+(?=\\s*$)')
        kmu exportPubKey -k $public -out public.pem"""),
    "CLASSIC_STATE of an HSM with keys": Script(
        "luna", "arn=$(localhsm cloudhsm list-hsms --query HsmList --output text)",
        "localhsm cloudhsm delete-hsm --hsm-arn $arn",
        """eval "$(grep -o 'LOCALHSM_LUNA=.* lunash hsm factoryReset' refusal.err) -force"
        localhsm cloudhsm delete-hsm --hsm-arn $arn""", quotes=False),
    "ESTATE_MISSING in ckdemo": Script("none", "", "ckdemo", f"{UP_LUNA}; ckdemo", quotes=False),
    "RUN of a line for the shell": Script(
        "none", "", "localhsm run -- 'echo a | cat'",
        "grep -F 'localhsm run -- sh -c' refusal.err; localhsm run -- sh -c 'echo a | cat'", quotes=False),
    "CREDENTIALS of a user that an HSM lacks": Script(
        "hsm2m", """frank="--username frank --role crypto-user --password $P"
        lose-hsm $source; admin user create $frank; lose-hsm --mend""",
        'for _ in {1..40}; do session "login $frank" | grep -A9 error_code.:.1 && break; done',
        'grep "frank is missing on $(hsm -1)\\." refusal.out; admin user create $frank; session "login $frank"'),
    "CREDENTIALS of a user with two passwords": Script(
        "hsm2m", """bob="--username bob --role crypto-user --password"
        lose-hsm $source; admin user change-password $bob Other-pass; lose-hsm --mend""",
        'session "login $bob wrong-one"',
        'grep "bob on $(hsm -1) may differ" refusal.out; admin user change-password $bob $P; session "login $bob $P"'),
    "CREDENTIALS of nobody": Script(
        "hsm2m", "", 'session "${ALICE/alice/secret}"',
        "test $(grep -c 'hint.*secret' refusal.out) = 0; cloudhsm-cli user list"),
    "CREDENTIALS in another role": Script(
        "hsm2m", "", 'session "${ADMIN/admin/alice}"',
        "grep 'alice has the role crypto-user, not admin' refusal.out", quotes=False),
    "USER_LOCKED of one admin of two": Script(
        "quorum", "lock_admin", "admin key list",
        """grep "admin is locked on $oldest .*another admin, such as officer1,.*applications first" refusal.out
        CLOUDHSM_ROLE=admin CLOUDHSM_PIN=officer1:$P \\
            cloudhsm-cli user change-password --username admin --role admin --password $P; admin key list"""),
    "USER_LOCKED of the only admin on one HSM": Script(
        "hsm2m", "lock_admin", "admin key list",
        """grep "admin can log in once you replace $oldest, which destroys" refusal.out
        test $(grep -c backup refusal.out) = 0; localhsm check --cluster-id $source --fail-on never >check.json
        eval "$(jq -r '.data.findings[0].command' check.json)"; admin key list"""),
    "USER_LOCKED of the only admin everywhere": Script(
        "hsm2m", 'for _ in {1..12}; do session "${ADMIN/$P/wrong-one}" || :; done', "admin key list",
        """grep 'All admins are locked out.*still logged in.*backup' refusal.out
        localhsm check --cluster-id $source --fail-on never | grep -i backup"""),
    "USER_UNKNOWN as a sharee": Script(
        "hsm2m", "", AES + " --share-crypto-users bob bbo", "grep 'no user bbo' refusal.out; cloudhsm-cli user list"),
    "USER_UNKNOWN in another role": Script(
        "hsm2m", "", AES + " --share-crypto-users admin",
        "grep 'admin has the role admin, not crypto-user' refusal.out; cloudhsm-cli user list"),
    "USER_UNKNOWN of another type in Client SDK 3": Script(
        "sdk3", "", "kmu genSymKey -t 31 -s 16 -l k -u 1", "grep \"Run 'listUsers'\" refusal.err; kmu listUsers"),
    "KEY_NOT_OWNER of a sharee": Script(
        "hsm2m", AES + " --share-crypto-users bob", 'session "${ALICE/alice/bob}" "key delete --filter attr.label=k"',
        f"grep 'its owner, alice' refusal.out; {DELETE}", quotes=False),
    "USER_OWNS_KEYS for an admin": Script(
        "hsm2m", AES, "admin user delete --username alice --role crypto-user",
        "grep 'have alice delete.*keep the keys' refusal.out", quotes=False),
    "USER_OWNS_KEYS on one HSM": Script(
        "hsm2m", f"configure-cli --disable-key-availability-check; oldest=$(hsm 0); lose-hsm $source; {AES}\n"
        "lose-hsm --mend", "admin user delete --username alice --role crypto-user",
        'grep "hint.: .$oldest responded: User owns keys" refusal.out', quotes=False),
    "CONFIG_HOSTNAME in the file of a library": Script(
        "hsm2m", "configure-pkcs11 remove-cluster --cluster-id $source\n"
        "export CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-pkcs11.cfg", "cloudhsm-cli user list",
        """unset CLOUDHSM_CONFIG_FILENAME
        eval "$(localhsm doctor | jq -r '.data.checks[] | select(.check == "pkcs11").command')"
        CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-pkcs11.cfg cloudhsm-cli user list"""),
    "HSM_DISCONNECTED before the initialisation": Script(
        "signed", "configure-cli --cluster-id $source --hsm-ca-cert customerCA.crt", "cloudhsm-cli user list",
        "follow 's/<CERTIFICATE>/cluster.crt/; s/<CA CERTIFICATE>/customerCA.crt/'; cloudhsm-cli user list",
        follows=True),
    "CLUSTER_UNKNOWN of another region": Script(
        "hsm2m", ABROAD + "; configure-pkcs11 --log-level info; configure-jce --log-level info",
        "cloudhsm-cli user list --cluster-id $abroad",
        """for tool in cli pkcs11 jce; do
            export CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-$tool.cfg
            cloudhsm-cli user list --cluster-id $abroad 2>refusal.err || follow
            grep "^configure-$tool " advised; cloudhsm-cli user list --cluster-id $abroad
        done""", quotes=False),
    "CONFIG_ADDRESS of another region": Script(
        "hsm2m", ABROAD + "; configure-cli -a 10.9.9.9",
        "configure-cli add-cluster --cluster-id $abroad --region eu-west-1",
        "follow; grep $abroad $CONFIG", quotes=False),
    "CLUSTER_NO_HSM in another region": Script(
        "hsm2m", ABROAD + """
        abroad="--cluster-id $abroad --region eu-west-1"
        localhsm cloudhsmv2 delete-hsm $abroad --hsm-id $(localhsm cloudhsmv2 describe-clusters --region eu-west-1 \\
            --query 'Clusters[0].Hsms[0].HsmId' --output text)""", "configure-cli $abroad",
        "follow 's/<ZONE>/eu-west-1a/'; configure-cli $abroad", quotes=False),
    "HSM_DISCONNECTED from a cluster that is gone, for a tool that knows one": Script(
        "empty_strangers", f"""sed s/$source/cluster-aaaaaaaaaaa/ $CONFIG >{JCE_CONFIG}
        export CLOUDHSM_CONFIG_FILENAME={JCE_CONFIG}""", "cloudhsm-cli user list --cluster-id cluster-aaaaaaaaaaa",
        "follow; grep '^configure-jce --cluster-id' advised; cloudhsm-cli user list", follows=True),
    "MANY_CLUSTERS of which one is gone": Script(
        "empty_strangers", "sed -i s/$source/cluster-aaaaaaaaaaa/ $CONFIG", "cloudhsm-cli user list",
        "follow 's/<CLUSTER ID>/cluster-aaaaaaaaaaa/'; cloudhsm-cli user list", follows=True),
    "HSM_DISCONNECTED of a library in an empty estate": Script(
        "declared", "configure-pkcs11 -a 10.9.9.9\n"
        "export CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-pkcs11.cfg", "cloudhsm-cli user list",
        """id=$(env -u CLOUDHSM_CONFIG_FILENAME localhsm up --admin-password $P | jq -r '.data."cluster-id"')
        configure-pkcs11 --cluster-id $id; cloudhsm-cli user list"""),
    "HSM_DISCONNECTED by address in an empty estate": Script(
        "declared", "configure-cli -a 10.9.9.9", "cloudhsm-cli user list",
        "localhsm up --admin-password $P; cloudhsm-cli user list"),
    "LAB at a quota": Script(
        "bare", "localhsm set quota-clusters --number 1", "localhsm up --admin-password $P",
        """localhsm status | grep $source
        localhsm set quota-clusters --number 2; localhsm up --admin-password $P"""),
    "PEM_INVALID with only a handle": Script(
        "sdk3", """make_key genSymKey -t 31 -s 16 -l wrapping; wrapping=$key
        make_key genECCKeyPair -i 2 -l pair; kmu getCaviumPrivKey -k $key -out key.pem""",
        "kmu importPrivateKey -f key.pem -w $wrapping -l copy",
        """grep '^Hint: .* use exportPrivateKey' refusal.err
        rm key.pem; kmu exportPrivateKey -k $key -w $wrapping -out key.pem
        kmu importPrivateKey -f key.pem -w $wrapping -l copy""", quotes=False),
    "CLASSIC_TOOL for a member of the group": Script(
        "luna", """hsm=$(localhsm cloudhsm list-hsms --query HsmList --output text)
        group=$(localhsm cloudhsm create-hapg --label ha --output text)
        member() { cloudhsm "$@" -H $hsm -G $group --so-password so-password --aws-region us-east-1; }
        add() { member add-hsm-to-hapg --partition-password password -d localhsm; }; add""", "add",
        "grep 'run remove-hsm-from-hapg first' refusal.err; member remove-hsm-from-hapg --force; add", quotes=False),
}

# Misconfigure one of several clusters. Test this with cloudhsm-cli's file, and with the JCE file, because configure-jce
# has no remove-cluster command.
for tool in "cli", "jce":
    for error, change, values in (
            ("HSM_DISCONNECTED", '.servers = [{hostname: "10.9.9.9", port: 2223, enable: true}]', ""),
            ("CONFIG_FILE", '.hsm_ca_file = "/nowhere"', ""),
            ("CONFIG_FILE", ' += {client_cert_hsm_tls_path: "/nowhere", client_key_hsm_tls_path: "/nowhere"}',
             MTLS_FILES)):
        SCRIPTS[f"{error} of several clusters for {tool}: {change}"] = Script(
            "empty_strangers", f"""export CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-{tool}.cfg
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=client \\
                -keyout ssl-client.key -out ssl-client.pem
            jq {SOURCE}'{change}' $CONFIG >edited; cp edited $CLOUDHSM_CONFIG_FILENAME""",
            USERS, f"follow {values}; {USERS}", follows=True)
    SCRIPTS[f"HSM_DISCONNECTED without a client certificate, of several clusters for {tool}"] = Script(
        "mtls", f"""admin cluster mtls set-enforcement --level cluster; localhsm up --hsms 1 --admin-password $P
        jq 'del(.clusters[].cluster | .client_cert_hsm_tls_path, .client_key_hsm_tls_path)' $CONFIG >edited
        export CLOUDHSM_CONFIG_FILENAME=$LOCALHSM_CLIENT/etc/cloudhsm-{tool}.cfg
        cp edited $CLOUDHSM_CONFIG_FILENAME""", USERS,
        f"grep 'requires a client certificate' refusal.err; follow {MTLS_FILES}; {USERS}", follows=True)

# Lists each error_advise() call that quotes a command, as (source file, words from the hint, test case). The test case
# is either a key of SCRIPTS, or a file under tests/ and a string that locates the test in that file.
ADVISED = [
    ("advice.c", "is not a clone of", ("terminal/hints.py", "def test_replicate")),
    ("advice.c", "create the user with", "OWNER_MISSING on hsm1.medium"),
    ("advice.c", "is already taken", ("terminal/hints.py", "Alice is already taken")),
    ("key.c", "to see your keys", ("terminal/hints.py", "'key list'")),
    ("key.c", "To change that", ("terminal/hints.py", "has wrap=false")),
    ("key.c", "is a session key", ("terminal/hints.py", "is a session key")),
    ("key.c", "is shared with", ("terminal/hints.py", "is shared with")),
    ("key.c", "is not trusted", ("terminal/hints.py", "is not trusted")),
    ("make.c", "To get a 3DES key", ("features/apply/known_keys.py", "class Des3Test")),
    ("app.c", "To create a private configuration", ("runbooks/opt.sh", "To create a private configuration")),
    ("application.c", "--cluster-id <CLUSTER ID>", ("applications/openssl-commands.sh", "name MANY_CLUSTERS")),
    ("approval.c", "delete --scope user", ("terminal/hints.py", "A used token is unknown")),
    ("approval.c", "localhsm approve", ("terminal/hints.py", '"QUORUM_TOO_FEW"')),
    ("create.c", "can't send a mode", ("features/run/scripts.py", "def test_the_fix_for_a_missing_mode_works")),
    ("client.c", "shows the clients", "LUNA_MISSING of a client"),
    ("connect-hints.c", "%s. Run '", ("terminal/next_steps.py", "test_addresses_that_are_no_longer_those")),
    ("connect-hints.c", "The cluster is not in the estate", ("terminal/next_steps.py", "test_several_clusters")),
    ("connect-hints.c", "The cluster was deleted", ("postgres/commands.py", '"localhsm join"]')),
    ("connect-hints.c", "but not in the estate",
     "HSM_DISCONNECTED from a cluster that is gone, for a tool that knows one"),
    ("connect-hints.c", "in the estate. Run 'localhsm up', then", "HSM_DISCONNECTED of a library in an empty estate"),
    ("connect-hints.c", "then 'localhsm up'.", ("terminal/next_steps.py", "test_the_estate_has_no_cluster")),
    ("connect-hints.c", "in the estate. Run 'localhsm up'.", "HSM_DISCONNECTED by address in an empty estate"),
    ("connect-hints.c", "--client-cert-hsm-tls-file <CERTIFICATE>",
     "HSM_DISCONNECTED without a client certificate, of several clusters for cli"),
    ("connect-hints.c", "is not initialized", "HSM_DISCONNECTED before the initialisation"),
    ("connect-hints.c", "has no HSM that is ACTIVE", ("terminal/next_steps.py", "has no HSM that is ACTIVE")),
    ("connect-hints.c", "are unreachable", ("terminal/next_steps.py", "test_hsms_that_cannot_be_reached")),
    ("connect-hints.c", "Compare the addresses", "HSM_DISCONNECTED of Client SDK 3"),
    ("connect-hints.c", "to unlock the user with", "USER_LOCKED of one admin of two"),
    ("connect-hints.c", "No admin can log in", "USER_LOCKED of the only admin on one HSM"),
    ("connect-hints.c", "All admins are locked out there", "USER_LOCKED of the only CO on one server"),
    ("connect-hints.c", "no user with this name", "CREDENTIALS of nobody"),
    ("connect-hints.c", "is missing on", "CREDENTIALS of a user that an HSM lacks"),
    ("connect-hints.c", "may differ from the password on", "CREDENTIALS of a user with two passwords"),
    ("connect-hints.c", "also lists clusters", "MANY_CLUSTERS of which one is gone"),
    ("connect-hints.c", "--hsm-ca-cert", ("terminal/next_steps.py", "test_the_certificate_of_the_ca")),
    ("coverage.c", "to see the cause and the repair", "KEY_NOT_SYNCHRONIZED on an HSM that lacks the owner"),
    ("create.c", "To simulate an existing one", ("features/strict/leniencies.py", "test_up_and_twin_work")),
    ("error.c", "uses logical replication", ("postgres/surroundings.py", "test_a_publication_that_is_newer")),
    ("host.c", "prints the whole command", "CONFIG_HOSTNAME in the file of a library"),
    ("host.c", "to configure all clusters", "CONFIG_HOSTNAME without a cluster"),
    ("leniency.c", "To turn off strict mode", ("features/strict/leniencies.py", "sees_a_change_of_strict_mode")),
    ("names.c", "Specify the cluster's ID", ("features/up/names.py", "reject_a_name_and_give_the_id")),
    ("public.c", "the handle of a public key", "KEY_NOT_SINGLE in exportPubKey"),
    ("quorum.c", "First raise that value", ("features/strict/leniencies.py", "in_the_order_that_the_hints_give")),
    ("quorum.c", "First lower that value", ("features/strict/leniencies.py", "in_the_order_that_the_hints_give")),
    ("quota.c", "To find unfinished", "LAB at a quota"),
    ("refused.c", "another user's estate", ("robust/set_access.py", "test_a_parent_directory_that_shuts")),
    ("replicate.c", "to see the differences", "USER_REPLICATE_FAILED for another user"),
    ("replicate.c", "doesn't have this user", "USER_REPLICATE_FAILED toward hsm1.medium"),
    ("replicate.c", "has no --approval option", ("terminal/hints.py", "def test_missing_user_is_created_with")),
    ("request.c", "an injected fault", ("features/cluster/repairs.py", "has an injected fault")),
    ("user.c", "has the role", "USER_UNKNOWN in another role"),
    ("user.c", "There is no user", "USER_UNKNOWN as a sharee"),
    ("select.c", "Add an HSM with", "KEY_AVAILABILITY in another region"),
    ("select.c", "To work with one HSM", "KEY_AVAILABILITY with an HSM away"),
    ("select.c", "cannot be reached", "KEY_AVAILABILITY with an HSM away"),
    ("service.c", "To turn off these delays", ("aws/waits.py", "test_turning_the_lag_off_finishes")),
    ("sync.c", "logged in to the destination", "USER_REQUIRED on the destination of syncKey"),
]
