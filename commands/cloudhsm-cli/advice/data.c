/*
 * Generates hints about wrapped keys and signatures that are in the wrong format.
 *
 * The hints depend only on the user's input and the key's public attributes. They never reveal
 * which step of the decryption failed.
 */
#include "commands/cloudhsm-cli/advice/advice.h"

#include "base/bytes.h"
#include "base/encoding.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "base/text.h"
#include "cli/args.h"
#include "commands/common/aws-path.h"
#include "localhsm/ecdsa.h"

#include <ctype.h>
#include <stdlib.h>

/*
 * The minimum length at which input can be identified as text. Shorter binary data could consist
 * entirely of printable characters by chance.
 */
#define TEXT_LENGTH_MIN 16
/* The minimum length at which an argument is assumed to be base64 data instead of a file name. */
#define ENCODED_LENGTH_MIN 32
#define AES_WRAP_BLOCK 8

/* Binary input that the user passed either as a base64 argument or in a file. */
struct input {
	/*
	 * The name of the option that accepts base64 text, such as "data". The option that accepts
	 * a file has the same name with the suffix "-path".
	 */
	const char *option;
	const char *path; /* The file's path, or NULL if the input was passed in base64. */
	const char *noun; /* How hints refer to the input: "wrapped key" or "signature". */
	const struct bytes *data;
	/* The base64 text that the user passed, or NULL if the input is a file. */
	const char *typed;
};

/* Describes the input for use at the start of a hint, as in "The file key.bin". */
static struct phrase subject_of(const struct input *input)
{
	struct phrase subject = {""};

	if (input->path)
		sentence_print(subject.text, sizeof(subject.text), "The file %s", input->path);
	else
		sentence_print(
		    subject.text, sizeof(subject.text), "The decoded value of --%s", input->option);
	return subject;
}

static const char *text_without_bom(const struct bytes *data)
{
	return bytes_text(data) + utf8_bom_length(data->data, data->len);
}

static bool is_text(const struct bytes *data)
{
	for (size_t i = utf8_bom_length(data->data, data->len); i < data->len; i++) {
		if (data->data[i] > '~' || (data->data[i] < ' ' && !isspace(data->data[i])))
			return false;
	}
	return data->len >= TEXT_LENGTH_MIN;
}

static bool is_hex(const char *text)
{
	text += starts_with(text, "0x") ? 2 : 0;
	return text[strspn(text, "0123456789abcdefABCDEF \t\n\v\f\r")] == '\0';
}

static bool is_base64(const char *text)
{
	struct bytes decoded = BYTES_INIT;
	const bool is_valid = bytes_from_base64(&decoded, text, strlen(text));

	bytes_done(&decoded);
	return is_valid;
}

static bool is_base64url(const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (!isalnum((unsigned char)*at) && !strchr("-_=", *at))
			return false;
	}
	return strpbrk(text, "-_") != NULL;
}

/* The -i option makes base64 ignore carriage returns and a byte order mark. */
static void advise_base64_file(const struct input *input, struct error *err)
{
	struct bytes path = BYTES_INIT;

	quoted_append_inner(&path, input->path);
	error_advise(err,
	    "The file %s contains base64 text, but --%s-path expects binary data. Decode it in "
	    "your shell with 'base64 -di %s > decoded.bin', or pass the text with --%s.",
	    input->path, input->option, bytes_text(&path), input->option);
	bytes_done(&path);
}

/*
 * Returns true for ASCII text that is encoded as UTF-16 with a byte order mark. PowerShell's >
 * operator writes such files.
 */
static bool is_utf16(const struct bytes *data)
{
	const unsigned char *at = data->data;

	return data->len >= TEXT_LENGTH_MIN &&
	       ((at[0] == 0xff && at[1] == 0xfe && at[3] == 0 && at[5] == 0) ||
		   (at[0] == 0xfe && at[1] == 0xff && at[2] == 0 && at[4] == 0));
}

/* Returns the length of the data without a final LF or CR LF. */
static size_t length_without_newline(const struct bytes *data)
{
	if (data->len < 2 || data->data[data->len - 1] != '\n')
		return data->len;
	return data->len - (data->data[data->len - 2] == '\r' ? 2 : 1);
}

static void advise_newline(const struct input *input, struct error *err)
{
	error_advise(err,
	    "%s ends with a line break that isn't part of the %s. Use only the first %zu bytes.",
	    subject_of(input).text, input->noun, length_without_newline(input->data));
}

/* Adds a hint and returns true if the input is empty, or is text instead of binary data. */
static bool advise_format(const struct input *input, struct error *err)
{
	const struct phrase subject = subject_of(input);
	const char *text = text_without_bom(input->data);

	if (input->data->len == 0)
		error_advise(err, "%s is empty. Check the command that produced it.", subject.text);
	else if (input->typed && strlen(input->typed) >= ENCODED_LENGTH_MIN && is_hex(input->typed))
		error_advise(err,
		    "The value of --%s is hexadecimal, but must be base64. Convert it, for example "
		    "with xxd -r -p | base64 -w0.",
		    input->option);
	else if (is_utf16(input->data))
		error_advise(err,
		    "%s contains UTF-16 text instead of binary data. If the text is base64, "
		    "decode it with base64 -di, or pass it with --%s.",
		    subject.text, input->option);
	else if (!is_text(input->data))
		return false;
	else if (text[strspn(text, " \t\r\n")] == '{')
		error_advise(err,
		    "%s contains JSON instead of binary data. Copy only the %s from it, and pass "
		    "that base64 text with --%s.",
		    subject.text, input->noun, input->option);
	else if (strstr(text, "-----BEGIN "))
		error_advise(err,
		    "%s is in PEM format, but this command expects the binary %s. Run this command "
		    "with --help to see the required format.",
		    subject.text, input->noun);
	else if (strstr(text, ")= ") && is_hex(strstr(text, ")= ") + strlen(")= ")))
		error_advise(err,
		    "%s contains OpenSSL's hexadecimal output instead of binary data. Run openssl "
		    "dgst again with -binary instead of -hex.",
		    subject.text);
	else if (is_hex(text))
		error_advise(err,
		    "%s contains hexadecimal text instead of binary data. Convert it to binary, "
		    "for example with xxd -r -p.",
		    subject.text);
	else if (!is_base64(text))
		error_advise(err,
		    "%s contains text instead of binary data. If the text is base64, remove any "
		    "quotes around it, and then decode it.",
		    subject.text);
	else if (input->path)
		advise_base64_file(input, err);
	else
		error_advise(err, "The value of --%s is encoded in base64 twice. Decode it once.",
		    input->option);
	return true;
}

/* In a file:// or fileb:// URL, the AWS CLI expands ~ and variables, so the hint does too. */
static void advise_path_as_value(const char *option, const char *value, struct error *err)
{
	const char *scheme_end = strstr(value, "://");
	char *expanded = scheme_end ? aws_path_expand(scheme_end + 3) : NULL;
	const char *path = expanded ? expanded : value;
	struct bytes argument = BYTES_INIT;

	quoted_append_word(&argument, path);
	error_advise(err,
	    "--%s takes base64 text, not a file. To read a file, use --%s-path %s%s instead.",
	    option, option, *path == '-' ? "./" : "", bytes_text(&argument));
	bytes_done(&argument);
	free(expanded);
}

void advise_base64(const struct args *args, struct error *err)
{
	const char *data = args_text_by_name(args, "data");
	const char *option = data && !is_base64(data) ? "data" : "signature";
	const char *value = args_text_by_name(args, option);

	if (!value)
		return;
	if (file_exists(value) || starts_with(value, "file://") || starts_with(value, "fileb://"))
		advise_path_as_value(option, value, err);
	else if (strlen(value) >= ENCODED_LENGTH_MIN && is_base64url(value))
		error_advise(err,
		    "The value of --%s is in URL-safe base64, as in a JWT. Replace each - with + "
		    "and each _ with /, and pad it with = to a multiple of 4 characters.",
		    option);
	else
		error_advise(err,
		    "The value of --%s must be base64, including any = padding at the end. Encode "
		    "the value, or save it in a file and use --%s-path.",
		    option, option);
}

void advise_value_as_path(const struct args *args, struct error *err)
{
	static const char *const options[][2] = {
	    {"data-path", "data"}, {"signature-path", "signature"}};

	for (size_t i = 0; i < ARRAY_LENGTH(options); i++) {
		const char *path = args_text_by_name(args, options[i][0]);

		/*
		 * Detect base64 data that was passed in place of a file path. Many real paths are
		 * also valid base64, so require a '+' or '=', which are rare in paths.
		 */
		if (path && strlen(path) >= ENCODED_LENGTH_MIN && strpbrk(path, "+=") &&
		    is_base64(path) && !file_exists(path))
			error_advise(err,
			    "The value of --%s looks like base64 text, not the path of a file. "
			    "Pass it with --%s instead.",
			    options[i][0], options[i][1]);
	}
}

#define PKCS8_HINT                                                                                 \
	" A private key must be in PKCS #8 DER format before it is wrapped. To convert a key, "    \
	"run 'openssl pkcs8 -topk8 -nocrypt -in <KEY> -outform DER -out <FILE>'."

static void advise_unwrapping(const struct args *args, const struct input *input,
    const struct named_key *key, struct error *err)
{
	const char *mechanism = strrchr(args_path(args), ' ') + 1, *parameters = "";
	const char *type = args_text_by_name(args, "key-type-class");
	const size_t block = key->view.modulus.len, len = input->data->len;
	const bool is_rsa_aes = strcmp(mechanism, "rsa-aes") == 0;

	if (args_has_by_name(args, "hash-function"))
		parameters = " and the same --hash-function";
	else if (args_has_by_name(args, "tag-length-bits"))
		parameters = args_has_by_name(args, "iv")
				 ? " and the same --iv, --aad, and --tag-length-bits"
				 : " and the same --aad and --tag-length-bits";
	/*
	 * Detect a stray newline after the wrapped key. For every mechanism except GCM, a valid
	 * wrapped key is a multiple of 8 bytes long.
	 */
	if (!strstr(mechanism, "gcm") && len % AES_WRAP_BLOCK != 0 &&
	    length_without_newline(input->data) % AES_WRAP_BLOCK == 0)
		advise_newline(input, err);
	else if (block > 0 && (is_rsa_aes ? len <= block : len != block))
		error_advise(err,
		    "%s is %zu bytes long, but %s with key %s needs %s %zu bytes. Check that the "
		    "key was wrapped for this key pair, and try the %s mechanism.",
		    subject_of(input).text, len, mechanism, key->name,
		    is_rsa_aes ? "more than" : "exactly", block,
		    is_rsa_aes ? "rsa-oaep" : "rsa-aes");
	else
		error_advise(err,
		    "%s could not be unwrapped with key %s. Check that it was wrapped with %s, "
		    "using %s%s, and that the wrapped key's type is %s.%s",
		    subject_of(input).text, key->name,
		    block > 0 ? "the matching public key" : "the same key", mechanism, parameters,
		    type, strstr(type, "private") ? PKCS8_HINT : "");
}

void advise_wrapped_data(struct connection *connection, const struct args *args,
    const struct bytes *data, struct error *err)
{
	const struct input input = {"data", args_text_by_name(args, "data-path"), "wrapped key",
	    data, args_text_by_name(args, "data")};
	struct named_key key;

	if (err->code != ERR_UNWRAP_FAILED || advise_format(&input, err) ||
	    !named_key_find(connection, args, "filter", &key))
		return;
	advise_unwrapping(args, &input, &key, err);
	key_view_done(&key.view);
}

/*
 * Adds a hint and returns true if the signature is in DER format, with or without base64 encoding.
 */
static bool advise_der(const struct input *input, const struct key_view *key, struct error *err)
{
	struct bytes decoded = BYTES_INIT, raw = BYTES_INIT, text = BYTES_INIT;
	const char *encoded = text_without_bom(input->data);
	const bool is_encoded =
	    is_text(input->data) && bytes_from_base64(&decoded, encoded, strlen(encoded));
	const struct bytes *der = is_encoded ? &decoded : input->data;
	const bool is_der =
	    key->type == KEY_EC && der->len > 0 &&
	    crypto_ecdsa_halves(der->data, der->len, key_curve_rows[key->curve].bytes, &raw);

	if (is_der) {
		bytes_append_base64(&text, raw.data, raw.len);
		error_advise(err,
		    "%s contains an ECDSA signature in %sDER (ASN.1) format, as OpenSSL and AWS "
		    "KMS produce it, but CloudHSM expects the raw values r and s. Pass the "
		    "converted signature instead: --signature %s",
		    subject_of(input).text, is_encoded ? "base64-encoded " : "", bytes_text(&text));
	}
	bytes_done(&text);
	bytes_done(&raw);
	bytes_done(&decoded);
	return is_der;
}

static void advise_verification(const struct args *args, const struct input *input,
    const struct named_key *key, struct error *err)
{
	const size_t expected = key->view.type == KEY_EC
				    ? 2 * (size_t)key_curve_rows[key->view.curve].bytes
				    : key->view.modulus.len;
	const char *data_path = args_text_by_name(args, "data-path"), *options = "";

	if (args_has_by_name(args, "salt-length"))
		options = ", --hash-function, --salt-length, and --data-type";
	else if (args_has_by_name(args, "hash-function"))
		options = ", --hash-function, and --data-type";
	if (input->data->len > expected && length_without_newline(input->data) == expected)
		advise_newline(input, err);
	else if (expected > 0 && input->data->len != expected)
		error_advise(err,
		    "%s is %zu bytes long, but a signature for key %s is %zu bytes long. Check "
		    "that the signature is complete, and that you selected the signer's public "
		    "key.",
		    subject_of(input).text, input->data->len, key->name, expected);
	else
		error_advise(err,
		    "%s is not a valid signature of %s for key %s. Check that this is the signer's "
		    "public key, that the data is unchanged (including any final newline), and "
		    "that you use the signer's mechanism%s.",
		    subject_of(input).text, data_path ? data_path : "the data", key->name, options);
}

void advise_signature(struct connection *connection, const struct args *args,
    const struct bytes *signature, struct error *err)
{
	const struct input input = {"signature", args_text_by_name(args, "signature-path"),
	    "signature", signature, args_text_by_name(args, "signature")};
	struct named_key key;

	if (err->code != ERR_SIGNATURE || !named_key_find(connection, args, "key-filter", &key))
		return;
	if (!advise_der(&input, &key.view, err) && !advise_format(&input, err))
		advise_verification(args, &input, &key, err);
	key_view_done(&key.view);
}
