/*
 * Builds the messages and conversion commands for unusable key and certificate files. The tests run
 * each command.
 */
#include "crypto/keyfile/advice.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"

#include <stdio.h>
#include <string.h>

/*
 * Number of bytes in an error message that are available for a file's path and the advice on
 * converting that file.
 */
#define MESSAGE_BUDGET (ERROR_TEXT_MAX - 120)

#define CONVERT_SSH "ssh-keygen -e -m PKCS8 -f "

/*
 * Describes each type of item that a key file can contain. A row has the item's singular and plural
 * names, and the shell commands that convert the item to each format in enum wanted. A NULL command
 * means that no standard tool converts the item. The commands avoid backslashes and double quotes,
 * which would be escaped in JSON output.
 *
 * In the commands, "{der}" and "{in}" expand to OpenSSL's input options. "{file}" expands to the
 * input file's path, and "{new}" expands to the output file's path.
 */
static const struct {
	const char *name, *names;
	const char *commands[3];
} pieces[N_PIECES] = {
    [PIECE_UNKNOWN] = {"unrecognized data", "unrecognized blocks", {NULL}},
    [PIECE_PUBLIC] = {"a public key", "public keys", {"openssl pkey -pubin{der}{in}", NULL, NULL}},
    [PIECE_PUBLIC_RSA] = {"a public key", "public keys",
	{"openssl rsa -RSAPublicKey_in{der} -pubout{in}", NULL, NULL}},
    [PIECE_PRIVATE] = {"a private key", "private keys",
	{"openssl pkey{der} -pubout{in}", NULL, "openssl pkey{der}{in} -out {new}"}},
    [PIECE_ENCRYPTED] = {"an encrypted private key", "encrypted private keys",
	{"openssl pkey{der} -pubout{in}", NULL, "openssl pkey{der}{in} -out {new}"}},
    [PIECE_CERTIFICATE] = {"a certificate", "certificates",
	{"openssl x509{der} -pubkey -noout{in}", "openssl x509{der}{in}", NULL}},
    [PIECE_REQUEST] = {"a certificate request", "certificate requests",
	{"openssl req{der} -pubkey -noout{in}", NULL, NULL}},
    [PIECE_CRL] = {"a revocation list", "revocation lists", {NULL}},
    [PIECE_PARAMETERS] = {"parameters", "parameters", {NULL}},
    [PIECE_PKCS7] = {"a PKCS #7 bundle of certificates", "PKCS #7 bundles of certificates",
	{"openssl pkcs7{der} -print_certs{in} | openssl x509 -pubkey -noout",
	    "openssl pkcs7{der} -print_certs{in}", NULL}},
    [PIECE_PKCS12] = {"a PKCS #12 keystore", NULL,
	{"openssl pkcs12 -in {file} -nokeys | openssl x509 -pubkey -noout",
	    "openssl pkcs12 -in {file} -nokeys",
	    "openssl pkcs12 -in {file} -nocerts -nodes -out {new}"}},
    [PIECE_PKCS12_LEGACY] = {"a PKCS #12 keystore", NULL,
	{"openssl pkcs12 -legacy -in {file} -nokeys | openssl x509 -pubkey -noout",
	    "openssl pkcs12 -legacy -in {file} -nokeys",
	    "openssl pkcs12 -legacy -in {file} -nocerts -nodes -out {new}"}},
    [PIECE_SSH_PUBLIC] = {"an OpenSSH public key", NULL, {CONVERT_SSH "{file}", NULL, NULL}},
    [PIECE_SSH_ED25519] = {"an OpenSSH Ed25519 public key", NULL, {NULL}},
    [PIECE_SSH2_PUBLIC] = {"a public key in the SSH2 format of RFC 4716", NULL,
	{"ssh-keygen -i -m RFC4716 -f {file} | " CONVERT_SSH "/dev/stdin", NULL, NULL}},
    [PIECE_SSH_PRIVATE] = {"an OpenSSH private key", "OpenSSH private keys",
	{CONVERT_SSH "{file}", NULL,
	    "install -m 600 {file} {new} && ssh-keygen -p -N '' -m PEM -f {new}"}},
    [PIECE_SSH_PRIVATE_ED25519] = {"an OpenSSH Ed25519 private key", "OpenSSH private keys",
	{NULL}},
    [PIECE_PUTTY] = {"a PuTTY key", NULL,
	{"puttygen {file} -O public-openssh | " CONVERT_SSH "/dev/stdin", NULL,
	    "puttygen {file} -O private-openssh -o {new}"}},
    [PIECE_KMS] = {"JSON with a public key", NULL,
	{"jq -r .PublicKey {file} | base64 -d | openssl pkey -pubin -inform DER", NULL, NULL}},
    [PIECE_PGP] = {"a PGP key", "PGP keys", {NULL}},
    [PIECE_KEYSTORE] = {"a Java keystore", NULL,
	{"keytool -list -rfc -keystore {file} | openssl x509 -pubkey -noout",
	    "keytool -list -rfc -keystore {file}",
	    "keytool -importkeystore -srckeystore {file} -destkeystore {new}.p12 -deststoretype "
	    "PKCS12 && openssl pkcs12 -in {new}.p12 -nocerts -nodes -out {new}"}},
    [PIECE_JWK] = {"a JSON Web Key", NULL, {NULL}},
    [PIECE_XML] = {"XML", NULL, {NULL}},
    [PIECE_HTML] = {"a web page", NULL, {NULL}},
    [PIECE_GZIP] = {"compressed with gzip", NULL,
	{"gzip -dc {file}", "gzip -dc {file}", "gzip -dc {file} > {new}"}},
    [PIECE_ZIP] = {"a ZIP archive", NULL,
	{"unzip -p {file}", "unzip -p {file}", "unzip -p {file} > {new}"}},
    [PIECE_PEM_BASE64] = {"base64-encoded PEM", NULL,
	{"base64 -di {file}", "base64 -di {file}", "base64 -di {file} > {new}"}},
    [PIECE_EMBEDDED_PEM_BASE64] = {"text that contains base64-encoded PEM", NULL, {NULL}},
    [PIECE_EMPTY] = {"empty", NULL, {NULL}},
};

static const struct {
	const char *name, *noun;
} wants[] = {
    [WANTED_PUBLIC] = {"a public key", "public key"},
    [WANTED_CERTIFICATE] = {"a certificate", "certificate"},
    [WANTED_PRIVATE] = {"a private key", "key"},
};

/* Appends the path followed by the suffix 'end', quoted as a single shell argument. */
static void append_name(struct bytes *out, const char *path, const char *end)
{
	struct bytes name = BYTES_INIT;

	/* A pipe's path can't be reused in another command, so print a placeholder instead. */
	if (!*path || path_is_transient(path))
		path = "FILE";
	bytes_append_format(&name, "%s%s%s", path[0] == '-' ? "./" : "", path, end);
	quoted_append_word(out, bytes_text(&name));
	bytes_done(&name);
}

static void append_command(
    struct bytes *out, const char *command, enum wrapping wrapping, const char *path)
{
	if (wrapping == WRAPPING_BASE64) {
		bytes_append_text(out, "base64 -di ");
		append_name(out, path, "");
		bytes_append_text(out, " | ");
	}
	while (*command) {
		if (strncmp(command, "{der}", 5) == 0) {
			bytes_append_text(out, wrapping == WRAPPING_PEM ? "" : " -inform DER");
			command += 5;
		} else if (strncmp(command, "{in}", 4) == 0) {
			/*
			 * Omit OpenSSL's -in option for base64 input, which is piped in from
			 * 'base64 -di'.
			 */
			if (wrapping != WRAPPING_BASE64) {
				bytes_append_text(out, " -in ");
				append_name(out, path, "");
			}
			command += 4;
		} else if (strncmp(command, "{file}", 6) == 0) {
			append_name(out, path, "");
			command += 6;
		} else if (strncmp(command, "{new}", 5) == 0) {
			append_name(out, path, ".pem");
			command += 5;
		} else {
			bytes_append_char(out, *command++);
		}
	}
}

/* Describes the file's contents, as in "the file is a certificate in DER format, not PEM". */
static void append_cause(
    struct bytes *out, enum wanted wanted, enum piece piece, enum wrapping wrapping, size_t count)
{
	static const char *const wrappings[] = {
	    [WRAPPING_PEM] = "",
	    [WRAPPING_DER] = " in DER format, not PEM",
	    [WRAPPING_BASE64] = " in plain base64, without PEM's BEGIN and END lines",
	};
	bool is_whole_file = piece >= PIECE_PKCS12 || wrapping != WRAPPING_PEM;

	if (count > 1 && pieces[piece].names)
		bytes_append_format(out, "the file contains %zu %s", count, pieces[piece].names);
	else
		bytes_append_format(
		    out, "the file %s %s", is_whole_file ? "is" : "contains", pieces[piece].name);
	if (piece < PIECE_PKCS12)
		bytes_append_text(out, wrappings[wrapping]);
	if (wrapping != WRAPPING_PEM || piece >= PIECE_PUTTY)
		return;
	if (wanted == WANTED_PRIVATE && piece == PIECE_ENCRYPTED)
		bytes_append_text(out, ", but the key must be unencrypted");
	else if (wanted == WANTED_PRIVATE && piece >= PIECE_SSH_PRIVATE)
		bytes_append_text(out, ", not PKCS #8");
	else if (wanted == WANTED_PUBLIC && piece >= PIECE_SSH_PUBLIC && piece <= PIECE_SSH2_PUBLIC)
		bytes_append_text(out, ", not PEM");
	else
		bytes_append_format(out, ", not %s", wants[wanted].name);
}

static void append_next_step(struct bytes *out, enum wanted wanted, enum piece piece)
{
	if (piece == PIECE_REQUEST && wanted == WANTED_CERTIFICATE)
		bytes_append_text(
		    out, ". Have a CA sign the request, and then use the resulting certificate");
	else if (piece == PIECE_HTML)
		bytes_append_text(out, ". Download the raw file instead");
	else if (piece == PIECE_SSH_ED25519 || piece == PIECE_SSH_PRIVATE_ED25519 ||
		 (piece >= PIECE_PGP && piece != PIECE_EMPTY))
		bytes_append_format(
		    out, ". Ask the file's provider for %s in PEM", wants[wanted].name);
}

/* OpenSSL, jq, and 'base64 -di' accept a byte order mark and CR LF, but the SSH tools don't. */
static bool needs_conversion(enum piece piece, enum text_form form)
{
	return form == TEXT_WIDE ||
	       (form == TEXT_WINDOWS && piece >= PIECE_SSH_PUBLIC && piece <= PIECE_PUTTY);
}

static void append_advice(struct bytes *out, enum wanted wanted, enum piece piece,
    enum wrapping wrapping, enum text_form form, size_t count, const char *path)
{
	const char *command = pieces[piece].commands[wanted];

	append_cause(out, wanted, piece, wrapping, count);
	if (!command) {
		append_next_step(out, wanted, piece);
		return;
	}
	if (needs_conversion(piece, form))
		bytes_append_text(out,
		    ". First save the file as UTF-8, with LF line endings and no byte order mark");
	else if (form == TEXT_PASTED)
		bytes_append_text(out, ". First save the PEM block alone, with its line breaks and "
				       "without indentation");
	if (wanted == WANTED_PRIVATE) {
		bytes_append_format(out, ". To write the %s to ", wants[wanted].noun);
		append_name(out, path, ".pem");
	} else {
		bytes_append_format(
		    out, ". To print the %s%s", count > 1 ? "first " : "", wants[wanted].noun);
	}
	bytes_append_text(out, ", run: ");
	append_command(out, command, wrapping, path);
}

void key_file_advice(enum wanted wanted, enum piece piece, enum wrapping wrapping,
    enum text_form form, size_t count, const char *path, char advice[ADVICE_MAX])
{
	struct bytes out = BYTES_INIT;

	append_advice(&out, wanted, piece, wrapping, form, count, path);
	/*
	 * If the message is too long, shorten it by replacing the file's path with a placeholder.
	 * Truncating the message could turn the suggested shell command into a harmful one.
	 */
	if (out.len >= ADVICE_MAX || out.len + strlen(path) > MESSAGE_BUDGET) {
		bytes_clear(&out);
		append_advice(&out, wanted, piece, wrapping, form, count, "");
	}
	(void)snprintf(advice, ADVICE_MAX, "%s", bytes_text(&out));
	bytes_done(&out);
}
