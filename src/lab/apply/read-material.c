/*
 * Reads the key material to import into an HSM key or a KMS key. The material can be in the
 * 'localhsm apply' file, in an environment variable, or in a separate file.
 */
#include "lab/apply/plan.h"

#include "base/encoding.h"
#include "base/error.h"
#include "base/files.h"
#include "base/stray.h"
#include "base/text.h"
#include "lab/apply/network.h"

#include <ctype.h>
#include <string.h>

#define MATERIAL_FILE_MAX ((size_t)64 * 1024)
/* Shorter values can consist of hexadecimal or base64 digits by chance. */
#define DIGITS_MIN 16
#define BASE64_DIGITS_MIN 22 /* The length of a 128-bit key in base64, without padding. */
#define LOWERCASE "abcdefghijklmnopqrstuvwxyz"
#define UPPERCASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
/* The characters that bytes_from_base64() skips. */
#define BLANKS " \t\n\v\f\r"

enum material_source { FROM_TEXT, FROM_VARIABLE, FROM_FILE, SOURCES };
static const char *const sources[SOURCES] = {"material", "material-env", "material-file"};

/*
 * Returns true if key material appears to be hexadecimal text. Test vectors are usually published
 * in that form, and reading one as base64 or as raw bytes would silently produce the wrong key. The
 * digits can be in quotes, and in groups that blanks, colons, or commas separate. Hyphens can
 * separate single bytes, and each group can start with "0x". A value that starts with "AAAA" and
 * has no digit 0-9 doesn't count, because that is valid base64 for a key that starts with zeros.
 */
static bool looks_hexadecimal(const char *text)
{
	size_t digits = 0;

	text += strspn(text, BLANKS "\"");
	if (starts_with(text, "AAAA") && !strpbrk(text, "0123456789"))
		return false;
	while (*text != '\0') {
		size_t len;

		if (text[0] == '0' && tolower((unsigned char)text[1]) == 'x')
			text += 2;
		len = strspn(text, "0123456789abcdefABCDEF");
		if (len == 0)
			return false;
		digits += len;
		text += len + strspn(text + len, len == 2 ? BLANKS "\":,-" : BLANKS "\":,");
	}
	return digits >= DIGITS_MIN;
}

/* Ignores enclosing quotes, because the AWS CLI and jq print them by default. */
static bool looks_like_base64(const char *text)
{
	const char *quote = text[0] == '"' ? strrchr(text + 1, '"') : NULL;
	struct bytes decoded = BYTES_INIT;
	const bool is_base64 =
	    quote && quote - text > DIGITS_MIN
		? bytes_from_base64(&decoded, text + 1, (size_t)(quote - text - 1))
		: bytes_from_base64(&decoded, text, strlen(text));

	bytes_wipe(&decoded);
	return is_base64;
}

/*
 * Recognizes base64 that lacks its padding or uses the URL-safe alphabet, as in a JSON Web Key. So
 * that a passphrase isn't mistaken for it, the text must be one word with letters of both cases.
 */
static bool looks_like_url_safe_base64(const char *text)
{
	const size_t len = strspn(text, LOWERCASE UPPERCASE "0123456789+/-_");

	return len >= BASE64_DIGITS_MIN && len % 4 != 1 &&
	       text[len + strspn(text + len, "=" BLANKS)] == '\0' && strpbrk(text, LOWERCASE) &&
	       strpbrk(text, UPPERCASE);
}

static int check_file_text(const struct place *place, const struct decoded *text, struct error *err)
{
	bool is_hexadecimal, is_standard;

	if (text->len < DIGITS_MIN || strlen(text->start) != text->len)
		return 0;
	is_hexadecimal = looks_hexadecimal(text->start);
	is_standard = is_hexadecimal || looks_like_base64(text->start);
	if (!is_standard && !looks_like_url_safe_base64(text->start))
		return 0;
	return place_refuse_member(place, sources[FROM_FILE], err,
	    "the file must contain the key's raw bytes, but it appears to contain %s text. If the "
	    "text encodes the key, convert the file with '%s'.%s%s If the text itself is the "
	    "secret, run 'base64 -w0' on the file, and put the output in the 'material' field "
	    "instead",
	    is_hexadecimal ? "hexadecimal" : "base64", is_hexadecimal ? "xxd -r -p" : "base64 -di",
	    text->copy.len > 0 ? " That command can't read UTF-16, so first save the file as UTF-8."
			       : "",
	    is_standard ? ""
			: " Before you convert it, replace each '-' with '+' and each '_' with "
			  "'/', and append '=' until the length is a multiple of 4.");
}

/* Rejects a file that appears to encode the key, because its raw bytes would be a different key. */
static int check_file_contents(
    const struct place *place, const struct secret *contents, struct error *err)
{
	struct decoded text;
	const int rc = decoded_open(&text, secret_text(contents), contents->len) == 0
			   ? check_file_text(place, &text, err)
			   : error_raise(err, ERR_MEMORY);

	decoded_done(&text);
	return rc;
}

static int decode(const struct place *place, const char *member, const char *text,
    struct secret *material, struct error *err)
{
	struct bytes plain = BYTES_INIT;
	int rc = 0;

	if (strstr(text, "-----BEGIN"))
		rc = place_refuse_member(place, member, err,
		    "the key material must be base64-encoded. To use a PEM key, save it in a file "
		    "and specify the path in 'material-file'");
	else if (!bytes_from_base64(&plain, text, strlen(text)))
		rc = place_refuse_member(place, member, err,
		    "the key material must be "
		    "base64-encoded");
	else if (bytes_failed(&plain) || secret_set(material, plain.data, plain.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_wipe(&plain);
	return rc;
}

static int read_source(const struct lab_plan *plan, const struct place *place,
    enum material_source source, const char *value, struct secret *material, struct error *err)
{
	const char *text = value, *member = sources[source];
	int rc = 0;

	if (source == FROM_VARIABLE)
		text = plan->variable ? plan->variable(value) : NULL;
	if (!text)
		return place_refuse_member(
		    place, member, err, "the environment variable %s is not set", value);
	if (source != FROM_FILE && looks_hexadecimal(text))
		return place_refuse_member(place, member, err,
		    "the key material must be base64-encoded, but it appears to be hexadecimal. "
		    "Convert it with 'xxd -r -p | base64'");
	if (source != FROM_FILE)
		rc = decode(place, member, text, material, err);
	else if (file_read_secret_any(value, MATERIAL_FILE_MAX, material, err) != 0)
		rc = place_blame(place, member, err);
	if (rc == 0 && material->len == 0)
		return place_refuse_member(place, member, err, "the key material is empty");
	return rc == 0 && source == FROM_FILE ? check_file_contents(place, material, err) : rc;
}

int apply_read_material(const struct lab_plan *plan, const struct place *place,
    const struct json *object, const char **member, struct secret *material, struct error *err)
{
	enum material_source source = FROM_TEXT;
	const char *value = NULL;

	for (enum material_source i = 0; i < SOURCES; i++) {
		const char *text = json_string(json_member(object, sources[i]));

		if (!text)
			continue;
		if (value)
			return place_refuse(place, err,
			    "specify either the '%s' field or the '%s' "
			    "field, not both",
			    sources[source], sources[i]);
		source = i;
		value = text;
	}
	*member = value ? sources[source] : NULL;
	return value ? read_source(plan, place, source, value, material, err) : 0;
}

static void check_password(const struct place *place, const char *member,
    const struct secret *password, lab_warning_fn *warn, void *context)
{
	struct error located = ERROR_INIT;

	if (!stray_is_in_password(password))
		return;
	(void)place_refuse_member(
	    place, member, &located, "%s", stray_advise_new_password(password).text);
	warn(context, located.text);
}

void lab_plan_warnings(const struct lab_plan *plan, lab_warning_fn *warn, void *context)
{
	apply_warn_of_networks(plan, warn, context);
	for (size_t i = 0; i < plan->n_clusters; i++) {
		const struct declared_cluster *cluster = &plan->clusters[i];

		check_password(
		    &cluster->place, "admin-password", &cluster->admin.password, warn, context);
		for (size_t u = 0; u < cluster->n_users; u++)
			check_password(&cluster->users[u].place, "password",
			    &cluster->users[u].password, warn, context);
	}
}
