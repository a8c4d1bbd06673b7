/*
 * Compares two JSON responses field by field. Values that vary between runs are masked based on
 * their format rather than their field name, because AWS might use different field names.
 */
#include "lab/parity/private.h"

#include "base/text.h"
#include "localhsm/key.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#define HEX "0123456789abcdefABCDEF"
#define BASE64 HEX "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ+/"
#define REFERENCE_DIGITS 16
#define CHECK_VALUE_DIGITS 6
/* Shorter strings aren't treated as hex or base64, because they could be ordinary words. */
#define ENCODED_MIN 20
/*
 * Larger arrays and objects are compared as a single value, because matching their elements takes
 * quadratic time.
 */
#define CHILDREN_MAX 1000
#define TEXT_MAX 500 /* The report truncates strings to this many bytes. */

struct field_walk {
	struct parity_comparison *comparison;
	/* The number of key references that were seen before the current test step. */
	size_t n_old_references;
	struct json_writer out;
	struct bytes path;
};

/* Returns the number of hex digits after "0x", or 0 if the word is not a hex number. */
static size_t count_digits(const char *word, size_t len)
{
	return starts_with(word, "0x") && strspn(word + 2, HEX) == len - 2 ? len - 2 : 0;
}

/*
 * Returns the 1-based index of a known key reference, or 0 if it is unknown. The search runs
 * backward, because an HSM can reuse the reference of a deleted key.
 */
static size_t reference_number(
    const struct parity_comparison *comparison, enum parity_side side, const char *word)
{
	uint64_t reference = 0;
	size_t number = key_reference_parse(word, &reference, &word) ? comparison->n_references : 0;

	while (number > 0 && comparison->references[side][number - 1] != reference)
		number--;
	return number;
}

static size_t time_length(const char *text)
{
	static const char form[] = "0000-00-00T00:00:00";
	size_t len = 0;

	for (; form[len] != '\0'; len++) {
		if (form[len] == '0' ? !isdigit((unsigned char)text[len]) : text[len] != form[len])
			return 0;
	}
	return len + strspn(text + len, "0123456789.:+-Z");
}

/*
 * Appends the first word of 'text' to 'out', or a placeholder if the word varies between runs.
 * Returns the number of bytes consumed.
 */
static size_t mask_word(const struct parity_comparison *comparison, enum parity_side side,
    const char *text, struct bytes *out)
{
	const size_t len = strspn(text, BASE64), digits = count_digits(text, len);
	const size_t padded = len + starts_with(text + len, "=") + starts_with(text + len, "==");

	if (time_length(text) > 0) {
		bytes_append_text(out, "<time>");
		return time_length(text);
	}
	if (digits == REFERENCE_DIGITS) {
		const size_t number = reference_number(comparison, side, text);

		bytes_append_format(out, number > 0 ? "<reference %zu>" : "<reference>", number);
	} else if (digits == CHECK_VALUE_DIGITS && !starts_with(text, "0x010001")) {
		/*
		 * Treat a six-digit hex number as a key check value (KCV), unless it is the common
		 * RSA exponent 0x010001.
		 */
		bytes_append_text(out, "<check value>");
	} else if (digits >= ENCODED_MIN) {
		bytes_append_format(out, "<0x and %zu digits>", digits);
	} else if (len >= ENCODED_MIN && strspn(text, HEX) == len) {
		bytes_append_format(out, "<%zu digits>", len);
	} else if (len >= ENCODED_MIN && padded % 4 == 0 && text[padded] == '"' && out->len > 0 &&
		   out->data[out->len - 1] == '"') {
		/*
		 * Replace base64 data with a placeholder only if it is an entire JSON string.
		 * Inside a sentence, a word that looks like base64 could just be a long name.
		 */
		bytes_append_format(out, "<%zu bytes in base64>", len * 3 / 4);
		return padded;
	} else {
		bytes_append(out, text, len > 0 ? len : 1);
	}
	return len > 0 ? len : 1;
}

void parity_mask(struct parity_comparison *comparison, enum parity_side side, struct bytes *text)
{
	struct bytes masked = BYTES_INIT;

	for (const char *at = bytes_text(text); *at != '\0';)
		at += mask_word(comparison, side, at, &masked);
	comparison->failed |= bytes_failed(text) || bytes_failed(&masked);
	bytes_done(text);
	*text = masked;
}

void parity_write_text(struct json_writer *out, const char *name, const char *text)
{
	char shown[TEXT_MAX + sizeof("...")];

	if (!text)
		return;
	(void)snprintf(
	    shown, sizeof(shown), "%.*s%s", TEXT_MAX, text, strlen(text) > TEXT_MAX ? "..." : "");
	json_write_text(out, name, shown);
}

/*
 * Writes one differing field. 'local' or 'recorded' is NULL if that response doesn't contain the
 * field.
 */
static void write_difference(
    struct json_writer *out, const char *path, const char *local, const char *recorded)
{
	json_write_object(out, NULL);
	parity_write_text(out, "path", path);
	parity_write_text(out, "here", local);
	parity_write_text(out, "there", recorded);
	json_write_end(out);
}

static bool is_reference(const char *text)
{
	return text && count_digits(text, strlen(text)) == REFERENCE_DIGITS;
}

/*
 * Records that two key references identify the equivalent key on localhsm ('local') and on the real
 * cluster ('recorded'). An existing pairing takes precedence, so nothing is recorded if 'local' is
 * already paired. The same applies if 'recorded' was paired earlier in the current response.
 */
static void pair_references(struct field_walk *walk, const char *local, const char *recorded)
{
	struct parity_comparison *comparison = walk->comparison;
	const size_t at = comparison->n_references;

	if (!is_reference(local) || !is_reference(recorded) ||
	    reference_number(comparison, LOCAL, local) > 0 ||
	    reference_number(comparison, RECORDED, recorded) > walk->n_old_references ||
	    at == REFERENCES_MAX)
		return;
	if (key_reference_parse(local, &comparison->references[LOCAL][at], NULL) &&
	    key_reference_parse(recorded, &comparison->references[RECORDED][at], NULL))
		comparison->n_references++;
}

static void compare_values(
    struct field_walk *walk, const struct json *local, const struct json *recorded)
{
	struct bytes ours = BYTES_INIT, theirs = BYTES_INIT;

	pair_references(walk, json_string(local), json_string(recorded));
	if (local)
		json_print(local, 0, &ours);
	if (recorded)
		json_print(recorded, 0, &theirs);
	parity_mask(walk->comparison, LOCAL, &ours);
	parity_mask(walk->comparison, RECORDED, &theirs);
	if (strcmp(bytes_text(&ours), bytes_text(&theirs)) != 0)
		write_difference(&walk->out, bytes_text(&walk->path),
		    local ? bytes_text(&ours) : NULL, recorded ? bytes_text(&theirs) : NULL);
	bytes_done(&ours);
	bytes_done(&theirs);
}

/*
 * Returns an array element's key label or username, or NULL if it has neither. Elements are matched
 * by this name, because keys and users can be listed in any order.
 */
static const char *name_of(const struct json *element)
{
	const char *label = json_string(json_member(json_member(element, "attributes"), "label"));

	return label ? label : json_string(json_member(element, "username"));
}

static bool has_name(const struct json *element, const char *name)
{
	return name && name_of(element) ? strcmp(name_of(element), name) == 0
					: name == name_of(element);
}

/*
 * 'parent' and 'other' are JSON objects or arrays that are being compared. Given a child of
 * 'parent', returns the corresponding child of 'other', or NULL. If several array elements have the
 * same key label or username, they are matched in order.
 */
static const struct json *find_match(
    const struct json *parent, const struct json *child, const struct json *other)
{
	const char *name = name_of(child);
	const struct json *each;
	size_t before = 0;

	if (json_type_of(other) == JSON_OBJECT)
		return json_member(other, json_name(child));
	for (each = json_first(parent); each != child; each = json_next(each))
		before += has_name(each, name);
	for (each = json_first(other); each; each = json_next(each)) {
		if (has_name(each, name) && before-- == 0)
			break;
	}
	return each;
}

/*
 * Returns true for numbers that vary between runs but can't be recognized by their format. These
 * are the encoded length of a private key and the remaining lifetime of a quorum token.
 */
static bool varies(const struct field_walk *walk, const struct json *parent,
    const struct json *child, const struct json *match)
{
	if (json_type_of(child) != JSON_NUMBER || json_type_of(match) != JSON_NUMBER)
		return false;
	if (strcmp(json_text(parent, "class"), "private-key") == 0)
		return strcmp(json_name(child), "key-length-bytes") == 0;
	return strstr(bytes_text(&walk->path), ".token-timeout-seconds") != NULL;
}

/*
 * Returns true if the field describes the state of the default admin's account. Such fields aren't
 * compared, because they depend on how the real cluster was set up. The same fields are still
 * compared for the test users that scripts/probe creates.
 */
static bool is_default_admin_state(
    const struct field_walk *walk, const struct json *child, const struct json *match)
{
	static const char *const states[] = {"locked", "mfa", "quorum", "cluster-coverage"};
	static const char admin[] = "data.users[admin]";
	const char *path = bytes_text(&walk->path);

	if (!starts_with(path, admin))
		return false;
	path += strlen(admin);
	if (*path == '\0')
		return !match;
	if (!match || strcmp(path + 1, json_name(child) ? json_name(child) : "") != 0)
		return false;
	if (strcmp(json_name(child), "role") == 0)
		return json_string(match) && strcmp(json_string(match), "unactivated-admin") == 0;
	return text_is_among(json_name(child), states, ARRAY_LENGTH(states));
}

static void compare(struct field_walk *walk, const struct json *local, const struct json *recorded);

/*
 * Compares the children of the JSON object or array 'parent' with those of 'other'. This function
 * is called once for each side. If 'parent' is from localhsm, it compares every child. If 'parent'
 * is from the real cluster, it reports only the children that localhsm's response is missing.
 */
/* NOLINTNEXTLINE(misc-no-recursion): json_parse limits the depth */
static void compare_children(struct field_walk *walk, enum parity_side side,
    const struct json *parent, const struct json *other)
{
	const size_t len = walk->path.len;
	size_t index = 0;

	for (const struct json *child = json_first(parent); child; child = json_next(child)) {
		const struct json *match = find_match(parent, child, other);

		if (json_type_of(parent) == JSON_OBJECT)
			bytes_append_format(&walk->path, len > 0 ? ".%s" : "%s", json_name(child));
		else if (name_of(child))
			bytes_append_format(&walk->path, "[%s]", name_of(child));
		else
			bytes_append_format(&walk->path, "[%zu]", index);
		if (side == LOCAL && !varies(walk, parent, child, match) &&
		    !is_default_admin_state(walk, child, match))
			compare(walk, child, match);
		else if (side == RECORDED && !match)
			compare_values(walk, NULL, child);
		if (walk->path.len > len)
			walk->path.data[walk->path.len = len] = '\0';
		index++;
	}
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void compare(struct field_walk *walk, const struct json *local, const struct json *recorded)
{
	const enum json_type type = json_type_of(local);

	if (type != json_type_of(recorded) || (type != JSON_OBJECT && type != JSON_ARRAY) ||
	    json_count(recorded) > CHILDREN_MAX) {
		compare_values(walk, local, recorded);
		return;
	}
	compare_children(walk, LOCAL, local, recorded);
	compare_children(walk, RECORDED, recorded, local);
}

void parity_compare_fields(struct parity_comparison *comparison, struct step *step)
{
	const struct json *local = step->responses[LOCAL].tree,
			  *recorded = step->responses[RECORDED].tree;
	const char *our_file = json_string(json_member(step->records[LOCAL], "file"));
	const char *their_file = json_string(json_member(step->records[RECORDED], "file"));
	struct field_walk walk = {comparison, comparison->n_references};
	struct bytes line = BYTES_INIT;

	json_writer_init_tree(&walk.out);
	json_write_array(&walk.out, NULL);
	if (local && recorded)
		compare(&walk, local, recorded);
	else if (local || recorded)
		write_difference(
		    &walk.out, "error_code", local ? "0" : NULL, recorded ? "0" : NULL);
	if (!local && parity_find_new_line(json_text(step->records[LOCAL], "out"),
			  step->records[RECORDED], true, &line))
		write_difference(&walk.out, "out", bytes_text(&line), NULL);
	if (our_file && their_file && strcmp(our_file, their_file) != 0)
		write_difference(&walk.out, "file", our_file, their_file);
	json_write_end(&walk.out);
	step->differences = json_writer_take(&walk.out);
	comparison->failed |= !step->differences || bytes_failed(&walk.path) || bytes_failed(&line);
	bytes_done(&walk.path);
	bytes_done(&line);
}
