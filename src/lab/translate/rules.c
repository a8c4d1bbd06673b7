/* Lists the cloudhsm-cli equivalent of each key_mgmt_util and cloudhsm_mgmt_util command. */
#include "lab/translate/rule.h"

#define BOTH (KMU | CMU)
#define MANUAL true

#define ID "[ id={id:hex}]"
#define OWNED(key)                                                                                 \
	ID "[ extractable=false{nex:}][ --session{sess:}][ --share-crypto-users {u:users}]"        \
	   "[ --manage-" key "-quorum-value {m_value} --use-" key "-quorum-value {m_value}]"
#define SYMMETRIC(type)                                                                            \
	"key generate-symmetric " type                                                             \
	" --label {l} --key-length-bytes {s} --attributes {t:uses}" OWNED("key")
#define PAIR(type, public_uses, private_uses)                                                      \
	"key generate-asymmetric-pair " type " --public-label {l} --private-label {l} "            \
	"--public-attributes " public_uses ID                                                      \
	" --private-attributes " private_uses OWNED("private-key")
#define WRAP "key wrap {m:wrap} --payload-filter {k:key} --wrapping-filter {w:key} --path {out}"
#define UNWRAP(parameters)                                                                         \
	"key unwrap {m:wrap} --filter {w:key} --data-path {f}" parameters " --label {l} "          \
	"--key-type-class {kt:unwrapped}{kc:} --attributes {kt:uses}" OWNED("key")
#define OAEP " --hash-function {t:hash} --mgf mgf1-{t:hash}"
#define GCM " --tag-length-bits {tag_size:bits}[ --aad {aad:file}]"
#define SIGNED " {m:signature} --key-filter {k:key} --data-path {f} --hash-function {m:digest}"
#define PSS " --mgf mgf1-{m:digest} --salt-length {m:salt}"
#define USER " --username {1} --role {0:role}"
#define PASSWORD "[ --password {2}][{hpswd:}]"
#define CLUSTERS " --source-cluster-id '<SOURCE>' --destination-cluster-id '<DESTINATION>'"

static const char no_header[] =
    "cloudhsm-cli cannot read the header that key_mgmt_util adds to a wrapped key file. Add "
    "-noheader to your wrapKey and unWrapKey commands, and translate them again";
static const char header_omitted[] =
    "cloudhsm-cli does not add a header to the wrapped key file. When you unwrap the key, you must "
    "specify its type and attributes";
static const char no_iv[] = "cloudhsm-cli does not accept an initialization vector (IV) for this "
			    "mechanism";
static const char no_export[] = "cloudhsm-cli cannot export a secret or private key in plaintext. "
				"Use 'key wrap rsa-aes' to wrap the key with your own public key, "
				"and then decrypt the wrapped key with OpenSSL";
static const char no_import[] = "cloudhsm-cli cannot import a secret or private key in plaintext. "
				"Wrap the key with OpenSSL, and then unwrap it in the cluster. For "
				"instructions, run 'key unwrap rsa-aes --help'";
static const char no_masking[] = "Use 'key replicate' to copy a key directly to a cloned cluster";
static const char signature[] = "cloudhsm-cli prints the signature as base64 in its JSON output "
				"instead of writing it to a file";
static const char ecdsa_output[] =
    "cloudhsm-cli prints the signature as base64 in its JSON output instead of writing it to a "
    "file. The signature's format is raw r and s values, whereas key_mgmt_util uses DER. To "
    "convert a signature to DER, see 'crypto sign ecdsa --help'";
static const char ecdsa_input[] =
    "cloudhsm-cli expects an ECDSA signature as raw r and s values, whereas key_mgmt_util uses "
    "DER. To convert a DER signature, see 'crypto verify ecdsa --help'";
static const char no_file[] = "cloudhsm-cli prints the key attributes in its JSON output instead "
			      "of writing them to a file";
static const char clones[] =
    "Replace the placeholders in the translated command with your own values. Add the source and "
    "destination clusters with 'configure-cli add-cluster', and log in to both clusters";
static const char token[] =
    "cloudhsm-cli writes the quorum token to a JSON file. Each approver must sign the token and "
    "add the signature to that file";
static const char mfa_registration[] =
    "The translated command does not enable multi-factor authentication (MFA). To enable MFA, the "
    "user must run 'user change-mfa token-sign'";

const struct rule translate_singlecmd_login = {
    KMU, "loginHSM", "", "CLOUDHSM_ROLE={u:role} CLOUDHSM_PIN={s}:{p} [{hpswd:}]"};

/*
 * Don't use apostrophes in a rule's 'note' text, because 'localhsm translate --table' converts
 * every single quote to a Markdown backquote.
 */
const struct rule translate_rules[] = {
    {KMU, "loginHSM -u CU -s alice -p Passw0rd", "",
	"login --username {s} --role {u:role}[ --password {p}][{hpswd:}]"},
    {CMU, "loginHSM PRECO admin password", "0=PRECO|preCO", "",
	"This login was omitted because 'cluster activate' does not require a login"},
    {CMU, "loginHSM CO admin Passw0rd -2fa auth.json", "2fa",
	"login" USER PASSWORD " mfa-token-sign --token {2fa}",
	"The MFA token file has a different "
	"format in cloudhsm-cli. Update the "
	"code that signs the file",
	MANUAL},
    {CMU, "loginHSM CO admin Passw0rd", "", "login" USER PASSWORD},
    {BOTH, "logoutHSM", "", "logout"},
    {KMU, "loginStatus", "", NULL, "cloudhsm-cli cannot show which user is logged in"},
    {BOTH, "listUsers", "", "user list"},
    {CMU, "createUser CO carol Passw0rd -2fa auth.json", "2fa", "user create" USER PASSWORD,
	mfa_registration, MANUAL},
    {CMU, "createUser CU carol Passw0rd", "", "user create" USER PASSWORD},
    {CMU, "changePswd PRECO admin Passw0rd", "0=PRECO|preCO", "cluster activate{1:}" PASSWORD},
    {CMU, "changePswd CO carol Passw0rd -2fa auth.json", "2fa",
	"user change-password" USER PASSWORD, mfa_registration, MANUAL},
    {CMU, "changePswd CU carol Passw0rd", "", "user change-password" USER PASSWORD},
    {CMU, "deleteUser CU carol", "", "user delete" USER},
    {CMU, "syncUser 4 1", "", "user replicate --username {0:users} --role '<ROLE>'{1:}" CLUSTERS,
	clones, MANUAL},

    {KMU, "genSymKey -t 31 -s 32 -l data -nex -u 4", "t=31", SYMMETRIC("aes")},
    {KMU, "genSymKey -t 16 -s 64 -l mac -id m1 -sess", "t=16", SYMMETRIC("generic-secret")},
    {KMU, "genSymKey -t 21 -s 24 -l old", "", NULL,
	"The only symmetric keys that cloudhsm-cli can generate are AES keys and generic secret "
	"keys"},
    {KMU, "genRSAKeyPair -m 2048 -e 65537 -l rsa", "",
	PAIR("rsa --modulus-size-bits {m} --public-exponent {e}",
	    "encrypt=true verify=true wrap=true", "decrypt=true sign=true unwrap=true")},
    {KMU, "genECCKeyPair -i 2 -l ec", "", PAIR("ec --curve {i:curve}", "verify=true", "sign=true")},
    {KMU, "genDSAKeyPair", "", NULL,
	"Client SDK 5 does not support DSA. Use an EC or RSA key "
	"instead"},
    {KMU, "genPBEKey", "", NULL,
	"Neither key_mgmt_util nor cloudhsm-cli can derive a key from a "
	"password"},
    {KMU, "createPublicKey", "", NULL,
	"Save the public key in PEM format, and import it with 'key "
	"import pem'"},
    {KMU, "importPubKey -l peer -f peer.pem -sess", "sess", NULL,
	"The 'key import pem' command cannot create session keys"},
    {KMU, "importPubKey -l peer -f peer.pem", "",
	"key import pem --path {f} --label {l} --key-type-class {f:public}" ID},
    {KMU, "exportPubKey -k 7 -out public.pem", "",
	"key generate-file --encoding pem --filter {k:key} --path {out}"},
    {KMU, "getCaviumPrivKey -k 8 -out key.pem", "",
	"key generate-file --encoding reference-pem --filter {k:key} --path {out}"},
    {KMU, "importPrivateKey", "", NULL, no_import},
    {KMU, "imSymKey", "", NULL, no_import},
    {KMU, "exportPrivateKey", "", NULL, no_export},
    {KMU, "exSymKey", "", NULL, no_export},

    {KMU, "wrapKey -k 6 -w 9 -m 5 -noheader -i 0102030405060708 -out key.bin", "i", NULL, no_iv},
    {KMU, "wrapKey -k 6 -w 7 -m 8 -t 3 -noheader -out key.bin", "noheader m=7|8", WRAP OAEP},
    {KMU, "wrapKey -k 6 -w 9 -m 10 -noheader -iv_file iv -out key.bin", "noheader m=10",
	WRAP GCM "[{iv_file:}]",
	"cloudhsm-cli prints the initialization vector (IV) in its JSON "
	"output instead of writing it to a file",
	MANUAL},
    {KMU, "wrapKey -k 6 -w 9 -m 11 -noheader -tag_size 12 -out key.bin", "noheader m=11", WRAP GCM},
    {KMU, "wrapKey -k 6 -w 9 -m 4 -noheader -out key.bin", "noheader", WRAP},
    {KMU, "wrapKey -k 6 -w 7 -m 7 -out key.bin", "m=7|8", WRAP OAEP, header_omitted, MANUAL},
    {KMU, "wrapKey -k 6 -w 9 -m 11 -out key.bin", "m=10|11", WRAP GCM, header_omitted, MANUAL},
    {KMU, "wrapKey -k 6 -w 9 -m 4 -out key.bin", "", WRAP, header_omitted, MANUAL},
    {KMU, "unWrapKey -f key.bin -w 9 -m 5 -noheader -i 0102030405060708 -l new -kc 4 -kt 31", "i",
	NULL, no_iv},
    {KMU, "unWrapKey -f key.bin -w 8 -m 8 -noheader -l new -kc 4 -kt 31", "noheader m=7|8",
	UNWRAP(OAEP)},
    {KMU, "unWrapKey -f key.bin -w 9 -m 10 -noheader -iv_file iv -l new -kc 4 -kt 31",
	"noheader m=10", UNWRAP(GCM " --iv {iv_file:file}")},
    {KMU, "unWrapKey -f key.bin -w 9 -m 11 -noheader -l new -kc 4 -kt 16", "noheader m=11",
	UNWRAP(GCM)},
    {KMU, "unWrapKey -f key.bin -w 9 -m 4 -noheader -l new -kc 3 -kt 0", "noheader", UNWRAP("")},
    {KMU, "unWrapKey -f key.bin -w 9 -m 4", "", NULL, no_header},
    {KMU, "aesWrapUnwrap", "", NULL,
	"cloudhsm-cli can wrap only keys that are in the HSM, so it cannot encrypt or decrypt the "
	"contents of a file. Use the PKCS #11 library instead"},
    {KMU, "extractMaskedObject", "", NULL, no_masking},
    {KMU, "insertMaskedObject", "", NULL, no_masking},
    {CMU, "syncKey 6 1", "", "key replicate --filter {0:key}{1:}" CLUSTERS, clones, MANUAL},

    {KMU, "sign -f message -k 8 -m 6 -out signature", "m=5|6|7|8|9",
	"crypto sign" SIGNED PSS "{out:}", signature, MANUAL},
    {KMU, "sign -f message -k 8 -m 17 -out signature", "m=15|16|17|18|19",
	"crypto sign" SIGNED "{out:}", ecdsa_output, MANUAL},
    {KMU, "sign -f message -k 8 -m 1 -out signature", "", "crypto sign" SIGNED "{out:}", signature,
	MANUAL},
    {KMU, "verify -f message -s signature -k 7 -m 6", "m=5|6|7|8|9",
	"crypto verify" SIGNED PSS " --signature-path {s}"},
    {KMU, "verify -f message -s signature -k 7 -m 17", "m=15|16|17|18|19",
	"crypto verify" SIGNED " --signature-path {s}", ecdsa_input},
    {KMU, "verify -f message -s signature -k 7 -m 1", "",
	"crypto verify" SIGNED " --signature-path {s}"},

    {KMU, "findKey -u 4", "u", NULL,
	"cloudhsm-cli cannot filter keys by user. To see which users can access each key, run 'key "
	"list --verbose'"},
    {KMU, "findKey -m modulus.txt", "m", NULL,
	"To find a key by its modulus, run 'key list' with "
	"a filter on attr.modulus"},
    {KMU, "findKey -c 4 -l data", "",
	"key list --max-items 3300[ --filter attr.class={c:class}][ --filter "
	"attr.key-type={t:type}][ --filter attr.label={l}][ --filter attr.id={id:hex}][ --filter "
	"attr.token={sess:not}][ --filter attr.check-value={kcv:0x}]"},
    {KMU, "findSingleKey -k 6", "", "key list --filter {k:key}",
	"If the key does not exist, cloudhsm-cli returns an empty list instead of an error"},
    {CMU, "findAllKeys", "", NULL,
	"cloudhsm-cli cannot filter keys by user. To see which users can access each key, run 'key "
	"list --verbose'"},
    {KMU, "getKeyInfo -k 6", "", "key list --verbose --filter {k:key}"},
    {CMU, "getKeyInfo 6 info.txt", "1", "key list --verbose --filter {0:key}[{k:}]", no_file,
	MANUAL},
    {CMU, "getKeyInfo 6", "", "key list --verbose --filter {0:key}[{k:}]"},
    {KMU, "getAttribute -o 6 -a 512 -out attributes.txt", "",
	"key list --verbose --filter {o:key}{a:}{out:}", no_file, MANUAL},
    {CMU, "getAttribute 6 512 attributes.txt", "2", "key list --verbose --filter {0:key}{1:}",
	no_file, MANUAL},
    {CMU, "getAttribute 6 3", "", "key list --verbose --filter {0:key}{1:}"},
    {KMU, "setAttribute", "", NULL,
	"cloudhsm-cli cannot turn a session key into a token key. To create a token key, omit the "
	"--session option"},
    {CMU, "setAttribute 6 3 archive", "1=3",
	"key set-attribute --filter {0:key} --name label --value {2}"},
    {CMU, "setAttribute 6 262 0", "",
	"key set-attribute --filter {0:key} --name {1:attribute} --value {2:bool}"},
    {CMU, "shareKey 6 4 1", "",
	"key {2:share} --filter {0:key} --username {1:users} --role crypto-user"},
    {KMU, "deleteKey -k 6", "", "key delete --filter {k:key}"},

    {CMU, "registerQuorumPubKey CO admin token token.sig admin.pub", "",
	"user change-quorum token-sign register --public-key {4} --signed-token "
	"'<TOKEN>'{0:}{1:}{2:}{3:}",
	"Generate a registration token with 'quorum token-sign generate --service registration', "
	"and sign the token. Then replace '<TOKEN>' with the path of the signed token file",
	MANUAL},
    {CMU, "setMValue 3 2", "",
	"quorum token-sign set-quorum-value --service {0:service} --value {1}"},
    {CMU, "getMValue 3", "", "quorum token-sign list-quorum-values{0:}"},
    {CMU, "getToken 3 admin admin.token", "",
	"quorum token-sign generate --service {0:service}{1:} --token {2}", token, MANUAL},
    {KMU, "getToken", "", NULL,
	"Run 'quorum token-sign generate', and set --service to 'key-usage' or 'key-management'"},
    {BOTH, "approveToken", "", NULL,
	"Use the --approval option to pass the signed token file to the command that requires "
	"approval"},
    {BOTH, "listTokens", "", "quorum token-sign list"},
    {BOTH, "delToken", "", NULL,
	"To delete all of your tokens, run 'quorum token-sign delete --scope user'"},

    {BOTH, "getHSMInfo", "", "cluster hsm-info"},
    {BOTH, "getPartitionInfo", "", NULL,
	"To see how many keys and users an HSM has, use the "
	"Amazon CloudWatch metrics"},
    {CMU, "info", "", NULL,
	"To see the IDs and IP addresses of the HSMs, run 'aws cloudhsmv2 describe-clusters'"},
    {BOTH, "getCert", "", NULL, "To see the certificates, run 'aws cloudhsmv2 describe-clusters'"},
    {CMU, "enable_e2e", "", "",
	"The enable_e2e command was omitted because cloudhsm-cli always "
	"uses end-to-end encryption"},
    {CMU, "server", "", NULL,
	"cloudhsm-cli cannot select a single HSM, so later commands will apply to the whole "
	"cluster"},
    {BOTH, "listAttributes", "", NULL,
	"cloudhsm-cli identifies attributes by name instead of by "
	"number. To see the names, run 'key list --verbose'"},
    {KMU, "listECCCurveIds", "", "key generate-asymmetric-pair ec --help"},
    {KMU, "IsValidKeyHandlefile", "", NULL,
	"cloudhsm-cli cannot check whether a PEM file contains an actual private key or only "
	"refers to a key in the HSM"},
    {KMU, "Error2String", "", NULL,
	"cloudhsm-cli prints descriptive error messages, so you do not "
	"need to look up error codes"},
    {BOTH, "help", "", "help"},
    {KMU, "exit", "", "quit"},
    {CMU, "exit", "", "",
	"The exit command was omitted because it only leaves server mode (a session with a single "
	"HSM), which cloudhsm-cli does not have"},
    {CMU, "quit", "", "quit"},
    {0},
};

const struct value_table translate_value_tables[] = {
    {"role", "CU=crypto-user,CO=admin,PCO=admin", "User types"},
    {"class", "2=public-key,3=private-key,4=secret-key", "Key classes"},
    {"type", "0=rsa,3=ec,16=generic-secret,21=des3,31=aes", "Key types"},
    {"unwrapped", "0=rsa-private,3=ec-private,16=generic-secret,21=des3,31=aes"},
    {"uses", "0=decrypt=true sign=true unwrap=true,3=sign=true,16=sign=true "
	     "verify=true,21=encrypt=true decrypt=true sign=false verify=false,31=encrypt=true "
	     "decrypt=true wrap=true unwrap=true sign=false verify=false"},
    {"curve", "2=secp256r1,13=secp224r1,14=secp384r1,15=secp521r1,16=secp256k1", "Curves"},
    {"wrap",
	"4=aes-pkcs5-pad,5=aes-no-pad,6=aes-zero-pad,7=rsa-aes,8=rsa-oaep,10=aes-gcm,11=cloudhsm-"
	"aes-gcm,12=rsa-pkcs",
	"Wrap mechanisms"},
    {"hash", "2=sha1,3=sha256,4=sha384,5=sha512,6=sha224,=sha1", "Hash functions for wrapping"},
    {"bits", "8=64,9=72,10=80,11=88,12=96,13=104,14=112,15=120,16=128,=128"},
    {"signature",
	"0=rsa-pkcs,1=rsa-pkcs,2=rsa-pkcs,3=rsa-pkcs,4=rsa-pkcs,5=rsa-pkcs-pss,6=rsa-pkcs-pss,7="
	"rsa-pkcs-pss,8=rsa-pkcs-pss,9=rsa-pkcs-pss,15=ecdsa,16=ecdsa,17=ecdsa,18=ecdsa,19=ecdsa",
	"Signature mechanisms"},
    {"digest",
	"0=sha1,1=sha256,2=sha384,3=sha512,4=sha224,5=sha1,6=sha256,7=sha384,8=sha512,9=sha224,15="
	"sha1,16=sha224,17=sha256,18=sha384,19=sha512",
	"Hash functions for signing"},
    {"salt", "5=20,6=32,7=48,8=64,9=28"},
    {"attribute",
	"134=trusted,260=encrypt,261=decrypt,262=wrap,263=unwrap,264=sign,266=verify,268=derive,"
	"370=destroyable,528=wrap-with-trusted",
	"Attributes"},
    {"service", "3=user,4=quorum", "Quorum services"},
    {"share", "0=unshare,1=share"},
    {"bool", "0=false,1=true"},
    {"not", "0=true,1=false"},
    {NULL},
};
