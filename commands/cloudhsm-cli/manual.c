/* What the manual page of cloudhsm-cli says that no table can tell. */
#include "commands/cloudhsm-cli/commands.h"

#include "localhsm/hsm-rules.h"

static const char description[] =
    "Manages users and keys of AWS CloudHSM clusters that localhsm simulates on this "
    "machine. Commands, options and answers follow CloudHSM CLI in Client SDK 5.18.1, so a "
    "runbook or script should pass or fail here as it does on AWS. The wording of most refusals "
    "is a guess: see CAVEATS.\n\n"
    "With a command, the program runs it, writes one JSON document to standard output, and "
    "exits. If the command needs a login, it logs in with the credentials in the environment, and "
    "logs out afterwards. It does not read standard input. The interactive command starts a "
    "session instead, which reads one command after the other, and keeps its logins until it "
    "ends.\n\n"
    "The answer is an object with error_code, 0 or 1, and data. When error_code is 1, data is a "
    "string that says why. Prompts, warnings, usage errors and errors that keep a command from "
    "starting are written to standard error. A warning there names the HSMs that a login or a "
    "change did not reach, and says what to do. The log has it, too.\n\n"
    "Options may come in any order, as --option value or --option=value. An option that "
    "takes several words takes all words up to the next option. A password can be given as "
    "an option, which other users of the machine may see for a moment, or typed at a "
    "prompt.\n\n"
    "The keys are real, but nothing protects them: a user who can read the two files of an "
    "estate can read everything in it. Do not use keys here that protect anything.";

static const char environment[] =
    "CLOUDHSM_ROLE\tRole of the user that a single command logs in as: admin or "
    "crypto-user. Set with CLOUDHSM_PIN or not at all.\n"
    "CLOUDHSM_PIN\tUsername and password of that user, separated by the first colon. "
    "login, cluster activate and interactive sessions ignore both variables. cluster "
    "hsm-info and user list need no login, but log in if they are set.\n"
    "DESTINATION_CLOUDHSM_ROLE\tThe role for the destination cluster of key replicate and "
    "user replicate.\n"
    "DESTINATION_CLOUDHSM_PIN\tThe username and password for it.\n"
    "LOCALHSM_HOME\tDirectory of the estate. The default is localhsm under XDG_STATE_HOME, or "
    "~/.local/state/localhsm.\n"
    "CLOUDHSM_CONFIG_FILENAME\tA configuration file to use instead of the one that configure-cli "
    "writes. A relative path starts from the current directory. interactive --config overrides "
    "it, and configure-cli ignores it. In strict mode, cloudhsm-cli ignores it too.\n"
    "LOCALHSM_CLIENT\tDirectory of the client host. The default is the user's own (the client "
    "directory in the estate), if a cluster is configured there; otherwise the installation "
    "prefix, such as /opt/cloudhsm, if a cluster is configured there.\n"
    "EDITRC\tA file with line editor settings to use instead of ~/.editrc.\n"
    "LOCALHSM_ERROR_DETAIL\tIf it is 1, an answer whose error_code is 1 has a third field, "
    "error, with the number, the name and the hint of the error. After any other error, such as "
    "one that prevents a connection, they follow on standard error.";

static const char files[] =
    "etc/cloudhsm-cli.cfg\tThe configuration of the client host, in its directory: "
    "clusters, addresses of HSMs, logging. Written by configure-cli and by localhsm up.\n"
    "etc/customerCA.crt\tThe certificate of the CA that signed the cluster's certificate, "
    "if the configuration names no other file. The client does not connect to an HSM whose "
    "certificate this CA has not signed.\n"
    "run/cloudhsm-cli.log\tThe log, if the configuration names no other file. The date is added "
    "to the name. A user who may not write there gets a log in their own client host.\n"
    "run/cloudhsm-cli.history\tThe command history, without passwords or mistyped lines.";

static const char line_editing[] =
    "On a terminal, an interactive session supports these keys. Other cursor and function "
    "keys are ignored.\n\n"
    "Tab\tComplete a command, option, value, key label, key reference, or path. If there are "
    "several possibilities, list them. A long list must be confirmed first.\n"
    "Up, Down\tRecall the previous or next line, including a mistyped one. Passwords are removed "
    "from recalled lines.\n"
    "Ctrl-R\tSearch the history backward. Enter runs the match, an arrow key starts editing it, "
    "and Ctrl-G cancels the search.\n"
    "Home, End, Ctrl-A, Ctrl-E\tMove to the start or end of the line.\n"
    "Ctrl-Left, Ctrl-Right, Alt-B, Alt-F\tMove backward or forward by one word. A word consists "
    "of letters and digits. Alt-Left and Alt-Right do the same.\n"
    "Ctrl-U, Ctrl-K\tCut from the cursor to the start or end of the line.\n"
    "Ctrl-W\tCut back to the previous space.\n"
    "Alt-Backspace, Alt-D\tCut the previous or next word.\n"
    "Ctrl-Y\tPaste the text that was cut last.\n"
    "Ctrl-L\tClear the screen.\n"
    "Ctrl-C\tDiscard the line.\n"
    "Ctrl-D\tDelete the character under the cursor. On an empty line, end the session.\n\n"
    "To change the bindings, use ~/.editrc, which editrc(5) describes. For example, bind -v "
    "selects vi mode. Bind cursor and function keys by their xterm sequences, whichever terminal "
    "you use. In addition to libedit's commands, you can bind shell-complete, and these commands "
    "from bash: backward-word, forward-word, backward-kill-word, kill-word, kill-line, "
    "unix-line-discard, unix-word-rubout, delete-char, and yank. The editor can't be turned off.";

static const char key_filters[] =
    "Options that select keys take one or more words, which must all match. A word has one "
    "of two forms:\n\n"
    "key-reference=0x<HEX>\tThe reference of a key. Leading zeroes may be left out, and "
    "the number may be written in decimal.\n"
    "attr.<KEY_ATTRIBUTE>=<VALUE>\tAn attribute, which is compared by its type: flags with true or "
    "false, lengths as numbers, id, check-value, modulus and the like as hexadecimal digits in "
    "upper or lower case, key-type, class, curve and mldsa-algorithm as case-insensitive words "
    "(3des is des3, prime256v1 is secp256r1), the label exactly. A label can have any characters; "
    "quote it if it contains spaces.\n\n"
    "Crypto users select among the keys that they own, those that are shared with them, "
    "and all public keys. A filter must match exactly one key. Exceptions are key list, "
    "and key generate-file --encoding pem, which also accepts both halves of a pair, except in "
    "strict mode. If both halves of a pair have the same label, add attr.class=private-key or "
    "attr.class=public-key.";

static const char key_attributes[] =
    "An attribute is given as <KEY_ATTRIBUTE>=<VALUE> to a command that makes a key, or "
    "set later with key set-attribute. Only the crypto user who owns the key can set it. "
    "Unless the list says otherwise, the value is true or false, the default is false, and "
    "the attribute can be given, and set to either value.\n\n"
    "key-type, class, curve, mldsa-algorithm, modulus-size-bits, public-exponent\tDetermined by "
    "the command and its options. Can neither be given as an attribute nor set.\n"
    "check-value, ec-point, key-length-bytes, modulus\tComputed from the key: can neither be "
    "given nor set. Keys without such a value do not show it; generic secrets have no "
    "check-value.\n"
    "label\tA text of " KEY_LABEL_TEXT ", given by the options of that name. Can be set.\n"
    "id\tBytes in hexadecimal, such as 0x01; empty unless given. Cannot be set on "
    "hsm1.medium.\n"
    "encrypt, decrypt\tWhether applications may encrypt and decrypt with the key.\n"
    "derive\tWhether applications may derive keys from it. For an RSA key it cannot be set on "
    "hsm1.medium.\n"
    "sign, verify\tWhether the key may sign and verify; true by default for secret keys.\n"
    "wrap\tWhether the key may wrap others. Not for private keys.\n"
    "unwrap\tWhether the key may unwrap others. Not for public keys.\n"
    "extractable\tWhether the key may be wrapped, true by default. Can be set to false, "
    "but not on hsm1.medium, and never back to true.\n"
    "never-extractable\tWhether extractable was never true, for keys that were generated "
    "here. Can neither be given nor set.\n"
    "sensitive\tWhether the key can never be read in the clear, which applies to every key here; "
    "true by default for secret and private keys. Can be given for private keys only, and cannot "
    "be set.\n"
    "always-sensitive\tWhether sensitive was always true, for keys that were generated "
    "here. Can neither be given nor set.\n"
    "local\tWhether the key was generated in the HSMs; false for keys that were imported "
    "or unwrapped. Can neither be given nor set.\n"
    "token\tWhether the key outlives the login; true by default. Controlled by --session when a "
    "key is made; can be set to true.\n"
    "private\tWhether the key needs a login to be seen; true by default. Cannot be set.\n"
    "destroyable\tWhether the key may be deleted; true by default.\n"
    "modifiable\tWhether attributes may be set; true by default. Can be set to false.\n"
    "trusted\tWhether the key may wrap keys that need a trusted wrapping key. Cannot be "
    "given. Only admins can set it, and it is the only attribute that they can set.\n"
    "wrap-with-trusted\tWhether the key can be wrapped under trusted keys only. Can be set "
    "to true.\n"
    "wrap-template, unwrap-template\tWhat a key requires of the keys that it wraps or "
    "unwraps. Cannot be given. The service can set them, in a syntax that it does not "
    "document; here that is refused.";

static const char client_sdk_3[] =
    "The commands of cloudhsm_mgmt_util and key_mgmt_util, which work with hsm1.medium "
    "only, and what replaces them here. 'localhsm translate' converts whole lines and "
    "scripts.\n\n"
    "loginHSM\tlogin; for single commands, CLOUDHSM_ROLE and CLOUDHSM_PIN\n"
    "logoutHSM\tlogout\n"
    "getHSMInfo, info\tcluster hsm-info\n"
    "listUsers\tuser list\n"
    "createUser\tuser create\n"
    "deleteUser\tuser delete\n"
    "changePswd\tuser change-password\n"
    "genSymKey\tkey generate-symmetric aes (-t 31), key generate-symmetric generic-secret "
    "(-t 16). 3DES keys (-t 21) are imported with key unwrap --key-type-class des3\n"
    "genRSAKeyPair\tkey generate-asymmetric-pair rsa\n"
    "genECCKeyPair\tkey generate-asymmetric-pair ec; -i 2 is --curve secp256r1, 13 "
    "secp224r1, 14 secp384r1, 15 secp521r1, 16 secp256k1\n"
    "findKey, findSingleKey\tkey list\n"
    "getAttribute, getKeyInfo\tkey list --verbose\n"
    "setAttribute\tkey set-attribute\n"
    "shareKey\tkey share, key unshare\n"
    "deleteKey\tkey delete\n"
    "wrapKey, unWrapKey\tkey wrap, key unwrap. -m becomes a subcommand: 4 aes-pkcs5-pad, 5 "
    "aes-no-pad, 6 aes-zero-pad, 7 rsa-aes, 8 rsa-oaep, 10 aes-gcm, 11 cloudhsm-aes-gcm, 12 "
    "rsa-pkcs. -t becomes --hash-function, with the --mgf of the same hash: 2 sha1, 3 sha256, 4 "
    "sha384, 5 sha512, 6 sha224. -tag_size is in bytes, --tag-length-bits in bits. Files have no "
    "header, as with -noheader\n"
    "exSymKey, exportPrivateKey\tkey wrap aes-pkcs5-pad, which is their -m 4; no key leaves the "
    "HSMs in the clear\n"
    "imSymKey, importPrivateKey\tkey unwrap; no private or secret key is imported in the clear\n"
    "exportPubKey\tkey generate-file --encoding pem\n"
    "importPubKey\tkey import pem\n"
    "getCaviumPrivKey\tkey generate-file --encoding reference-pem\n"
    "sign, verify\tcrypto sign, crypto verify. -m 0 to 4 is rsa-pkcs, 5 to 9 rsa-pkcs-pss, "
    "15 to 19 ecdsa\n"
    "extractMaskedObject, insertMaskedObject, syncKey\tkey replicate";

static const char examples[] =
    "Create a cluster and a crypto user:\n\n"
    "  localhsm up --admin-password Adm1n-pass\n"
    "  export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:Adm1n-pass\n"
    "  cloudhsm-cli user create --username alice --role crypto-user \\\n"
    "  --password Passw0rd\n\n"
    "Generate a key as that user:\n\n"
    "  export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:Passw0rd\n"
    "  cloudhsm-cli key generate-symmetric aes --label data \\\n"
    "  --key-length-bytes 32\n\n"
    "Run several commands with one login:\n\n"
    "  cloudhsm-cli interactive <<END\n"
    "  login --username alice --role crypto-user --password Passw0rd\n"
    "  key list --filter attr.label=data --verbose\n"
    "  key delete --filter attr.label=data\n"
    "  END";

static const char see_also[] =
    "cloudhsm_mgmt_util(1), configure-cli(1), key_mgmt_util(1), localhsm(1), localhsm-errors(7), "
    "localhsm-permissions(7), localhsm-policy(7)\n\n"
    "The guides are in share/doc/localhsm under the installation prefix. Start with README.md.";

static const char caveats[] =
    "ML-DSA and Ed25519ph need a newer OpenSSL than some systems have: 3.5 and 3.2, and "
    "3.4 for Ed25519ph of a digest. With an older version, their commands are refused with an "
    "answer that says so.\n\n"
    "This program accepts some things that the service refuses, or may: other spellings of "
    "values, such as --mgf sha256, its own name at the start of a session's line, and files that "
    "are saved in an unusual way. Its log names them, and after localhsm set strict on they are "
    "refused. localhsm-fidelity(7) has the list.\n\n"
    "Where AWS doesn't document its behavior, localhsm makes the following guesses:";

const struct manual_section manual_sections[MANUAL_SECTIONS] = {
    {"DESCRIPTION", description},
    {"ENVIRONMENT", environment},
    {"FILES", files},
    {"LINE EDITING", line_editing},
    {"KEY FILTERS", key_filters},
    {"KEY ATTRIBUTES", key_attributes},
    {"CLIENT SDK 3", client_sdk_3},
    {"EXAMPLES", examples},
    {"SEE ALSO", see_also},
    {"CAVEATS", caveats},
};
