/*
 * Reads the key material to import into an HSM key or a KMS key. The material can be in the
 * 'localhsm apply' file, in an environment variable, or in a separate file.
 */
#include "lab/apply/plan.h"

#include "base/error.h"
#include "base/files.h"

#include <string.h>

#define MATERIAL_FILE_MAX ((size_t)64 * 1024)
#define HEX_DIGITS_MIN 32

enum material_source { FROM_TEXT, FROM_VARIABLE, FROM_FILE, SOURCES };
static const char *const sources[SOURCES] = {"material", "material-env", "material-file"};

/*
 * Returns true if key material appears to be in hexadecimal instead of base64. Test vectors are
 * usually published in hexadecimal, and decoding one as base64 would silently produce the wrong
 * key. Text with no digits 0-9 isn't considered hexadecimal, because "AAAA..." is valid base64 for
 * an all-zero key.
 */
static bool looks_hexadecimal(const char *text)
{
	const size_t len = strspn(text, "0123456789abcdefABCDEF");

	return len >= HEX_DIGITS_MIN && strcspn(text, "0123456789") < len &&
	       text[len + strspn(text + len, " \r\n")] == '\0';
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
    enum material_source source, const char *value, enum hex_material hex, struct secret *material,
    struct error *err)
{
	const char *text = value, *member = sources[source];
	int rc = 0;

	if (source == FROM_VARIABLE)
		text = plan->variable ? plan->variable(value) : NULL;
	if (!text)
		return place_refuse_member(
		    place, member, err, "the environment variable %s is not set", value);
	if (source != FROM_FILE && hex == HEX_REJECTED && looks_hexadecimal(text))
		return place_refuse_member(place, member, err,
		    "the key material must be base64-encoded, but it appears to be hexadecimal. "
		    "Convert it with 'xxd -r -p | base64'");
	if (source != FROM_FILE)
		rc = decode(place, member, text, material, err);
	else if (file_read_secret_any(value, MATERIAL_FILE_MAX, material, err) != 0)
		rc = place_blame(place, member, err);
	if (rc == 0 && material->len == 0)
		return place_refuse_member(place, member, err, "the key material is empty");
	return rc;
}

int apply_read_material(const struct lab_plan *plan, const struct place *place,
    const struct json *object, enum hex_material hex, const char **member, struct secret *material,
    struct error *err)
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
	return value ? read_source(plan, place, source, value, hex, material, err) : 0;
}
