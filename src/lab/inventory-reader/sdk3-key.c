/*
 * Combines the Client SDK 3 responses for each key into the JSON object that 'key list' would
 * print, so that the regular key parser can read it.
 */
#include "lab/inventory-reader/sdk3.h"

#include "base/array.h"
#include "base/utf8.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>

/* The combined data from all responses for one key. */
struct facts {
	uint64_t handle, owner;
	const struct sdk3_response *info; /* The getKeyInfo response, or NULL. */
	/* The unparsed attribute values. Missing values are NULL. */
	const char *values[ATTR_COUNT];
	bool has_conflict, is_partial, is_owner_listed;
};

/* Returns the name of the crypto user with this ID, or an empty string if there is none. */
static const char *user_name(const struct listed_cluster *cluster, uint64_t id)
{
	for (size_t i = 0; id > 0 && i < cluster->n_users; i++) {
		if (cluster->users[i].id == id && cluster->users[i].role == ROLE_CRYPTO_USER)
			return cluster->users[i].name;
	}
	return "";
}

static void mark_listed(
    struct saved_inventory *saved, const struct listed_cluster *cluster, uint64_t id)
{
	reader_add_text(saved, &cluster->evidence->listed_by, &cluster->evidence->n_listed_by,
	    user_name(cluster, id));
}

static int by_file(const void *a, const void *b)
{
	return strcmp(((const struct sdk3_response *)a)->subject.file,
	    ((const struct sdk3_response *)b)->subject.file);
}

static int by_number(const void *a, const void *b)
{
	uint64_t one = ((const struct sdk3_response *)a)->subject.number,
		 other = ((const struct sdk3_response *)b)->subject.number;

	return (one > other) - (one < other);
}

static int by_query(const void *a, const void *b)
{
	return COMPARE(
	    ((const struct sdk3_response *)a)->query, ((const struct sdk3_response *)b)->query);
}

/* Sorts key lists before their handles, and the handles by number. */
static int by_kind_and_number(const void *a, const void *b)
{
	const int order = COMPARE(
	    ((const struct sdk3_response *)a)->kind, ((const struct sdk3_response *)b)->kind);

	return order != 0 ? order : by_number(a, b);
}

/* Sorts the responses, and calls visit() for each group of responses that compare as equal. */
static void each_group(struct saved_inventory *saved, struct listed_cluster *cluster,
    int (*compare)(const void *, const void *),
    void (*visit)(
	struct saved_inventory *, struct listed_cluster *, struct sdk3_response *, size_t))
{
	struct sdk3_response *responses = cluster->evidence->responses;
	const size_t count = cluster->evidence->n_responses;

	qsort(responses, count, sizeof(*responses), compare);
	for (size_t first = 0, end = 0; first < count; first = end) {
		while (end < count && compare(&responses[first], &responses[end]) == 0)
			end++;
		visit(saved, cluster, responses + first, end - first);
	}
}

/*
 * Returns the key handle or user ID that a Client SDK 3 output file describes, or 0 if unknown. The
 * value comes from the command line that wrote the file. If the command line wasn't saved, the
 * value comes from the file name, which must contain exactly one number.
 */
static uint64_t subject_of_file(
    const struct sdk3_response *responses, size_t count, bool *is_by_name)
{
	const char *name = responses->subject.file;
	uint64_t number = 0;

	for (size_t i = 0; i < count; i++) {
		if (responses[i].kind != SDK3_OUTPUT)
			continue;
		if (number > 0 && number != responses[i].subject.number)
			return 0;
		number = responses[i].subject.number;
	}
	*is_by_name = number == 0 && sdk3_count_numbers(name) == 1 && !strcasestr(name, "sdk3") &&
		      sdk3_next_number(&name, &number);
	return number;
}

static void resolve_file(struct saved_inventory *saved, struct listed_cluster *cluster,
    struct sdk3_response *responses, size_t count)
{
	bool is_by_name = false;
	const uint64_t number = subject_of_file(responses, count, &is_by_name);
	const char *reported = NULL;

	for (struct sdk3_response *at = responses; at < responses + count; at++) {
		if (at->subject.number > 0 || at->kind == SDK3_FOUND_KEYS ||
		    (at->kind == SDK3_USER_KEYS && at->subject.is_all_users))
			continue;
		at->subject.number = number;
		if (is_by_name)
			cluster->evidence->numbered_file = at->path;
		if (number > 0 || at->kind < SDK3_KEY_INFO || at->path == reported)
			continue;
		reported = at->path;
		reader_gap(saved, cluster, at->path,
		    "the getKeyInfo or getAttribute output in this file doesn't show which key it "
		    "describes. Include the command line in the saved file, or put the key handle "
		    "in the file name");
	}
}

/*
 * Adds an SDK3_HANDLE response for each handle in a key list. The list is passed by value, because
 * adding responses can reallocate their array.
 */
static void expand_list(
    struct saved_inventory *saved, const struct listed_cluster *cluster, struct sdk3_response list)
{
	const char *at = bytes_text(&list.numbers);
	const bool is_complete =
	    list.kind == SDK3_USER_KEYS && sdk3_count_numbers(at) >= list.count;

	/*
	 * Record that this user's key list is complete. The user's ID may have come from a file
	 * name, which is unreliable. So if the list marks owned keys with "(o)", skip this step,
	 * and let make_key() identify the user as the owner of those keys.
	 */
	if (is_complete && !strstr(at, "(o"))
		mark_listed(saved, cluster, list.subject.number);
	for (size_t i = 0; is_complete && list.subject.is_all_users && i < cluster->n_users; i++)
		mark_listed(saved, cluster, cluster->users[i].id);
	for (uint64_t handle; sdk3_next_number(&at, &handle);) {
		struct sdk3_response *entry = POOL_ADD(
		    &saved->pool, cluster->evidence->responses, cluster->evidence->n_responses);

		entry->kind = SDK3_HANDLE;
		entry->subject.number = handle;
		entry->server = list.server;
		entry->query = list.query;
		entry->is_owner_listed = is_complete && starts_with(at, "(o");
		entry->owner = starts_with(at, "(o)") ? list.subject.number : 0;
	}
}

/* Marks the handles that are missing from some of the responses to the same findAllKeys command. */
static void compare_key_lists(struct saved_inventory *saved UNUSED,
    struct listed_cluster *cluster UNUSED, struct sdk3_response *responses, size_t count)
{
	size_t n_lists = 0;

	if (responses->query == 0)
		return;
	qsort(responses, count, sizeof(*responses), by_kind_and_number);
	while (n_lists < count && responses[n_lists].kind != SDK3_HANDLE)
		n_lists++;
	for (size_t first = n_lists, end = first; first < count; first = end) {
		uint64_t servers = 0;
		size_t lists_of_servers = 0;

		while (end < count && by_number(&responses[first], &responses[end]) == 0)
			servers |= responses[end++].server;
		for (size_t i = 0; i < n_lists; i++)
			lists_of_servers += (responses[i].server & servers) != 0;
		responses[first].is_partial = lists_of_servers < n_lists;
		responses[first].has_conflict = end - first < lists_of_servers;
	}
}

/*
 * Parses a hexadecimal attribute value. Returns UINT64_MAX if the value is missing or isn't a
 * number.
 */
static uint64_t number_of(const char *value)
{
	char *end = NULL;
	uint64_t number = value ? strtoull(value, &end, 16) : 0;

	return end && end > value && *reader_skip_blanks(end) == '\0' ? number : UINT64_MAX;
}

/*
 * Compares two attribute values. Numbers are compared numerically, because getAttribute prints
 * 0x00000001 for a single attribute but 0x01 when it lists all attributes.
 */
static bool is_same(enum key_attribute attribute, const char *one, const char *other)
{
	return strcmp(one, other) == 0 ||
	       (attribute != ATTR_LABEL && attribute != ATTR_ID && number_of(one) != UINT64_MAX &&
		   number_of(one) == number_of(other));
}

static void gather(struct facts *facts, const struct sdk3_response *response)
{
	const struct sdk3_response *info = facts->info;

	facts->handle = response->subject.number;
	facts->is_partial = facts->is_partial || response->is_partial;
	facts->has_conflict = facts->has_conflict || response->has_conflict;
	facts->is_owner_listed = facts->is_owner_listed || response->is_owner_listed;
	if (response->owner > 0 && !info)
		facts->owner = response->owner;
	if (response->kind == SDK3_KEY_INFO && !info)
		facts->info = response;
	else if (response->kind == SDK3_KEY_INFO &&
		 (info->owner != response->owner || info->quorum != response->quorum ||
		     strcmp(bytes_text(&info->numbers), bytes_text(&response->numbers)) != 0))
		facts->has_conflict = true;
	for (const struct json *at = json_first(response->attributes); at; at = json_next(at)) {
		enum key_attribute attribute = key_attribute_from_name(json_name(at));

		if (!facts->values[attribute])
			facts->values[attribute] = json_string(at);
		else if (!is_same(attribute, facts->values[attribute], json_string(at)))
			facts->has_conflict = true;
	}
}

/* Appends an attribute to 'out' as a JSON field. */

static void put_attribute(struct bytes *out, enum key_attribute attribute, const char *value)
{
	if (out->len > 0 && out->data[out->len - 1] != '{')
		bytes_append_char(out, ',');
	bytes_append_format(out, "\"%s\":", key_attribute_name(attribute));
	json_print_string(value, out);
}

/*
 * Decodes one escape sequence, such as \n, \xff, or \u{1}, and appends its bytes to 'out'. Returns
 * a pointer to the text after the sequence.
 */
static const char *unescape(const char *at, struct bytes *out)
{
	static const char letters[] = "ntr\\", characters[] = "\n\t\r\\";
	const char *letter = at[1] != '\0' ? strchr(letters, at[1]) : NULL;
	char character[UTF8_LENGTH_MAX], *end = NULL;
	unsigned long code = starts_with(at, "\\u{") ? strtoul(at + 3, &end, 16) : 0;

	if (end && *end == '}' && code <= 0x10ffff) {
		bytes_append(out, character, utf8_write((uint32_t)code, character));
		return end + 1;
	}
	if (at[1] == 'x' && strnlen(at, 4) == 4 && bytes_from_hex(out, at + 2, 2))
		return at + 4;
	bytes_append(out, letter ? &characters[letter - letters] : at, 1);
	return at + (letter ? 2 : 1);
}

static void put_id(struct bytes *out, const char *text)
{
	struct bytes id = BYTES_INIT, hex = BYTES_INIT;

	while (*text != '\0') {
		if (*text == '\\')
			text = unescape(text, &id);
		else
			bytes_append_char(&id, *text++);
	}
	bytes_append_hex(&hex, id.data, id.len);
	put_attribute(out, ATTR_ID, bytes_text(&hex));
	out->failed = out->failed || bytes_failed(&id) || bytes_failed(&hex);
	bytes_done(&id);
	bytes_done(&hex);
}

/*
 * Converts a Client SDK 3 attribute to its cloudhsm-cli form. For an EC key, SDK 3 reports the
 * point as MODULUS and the curve as MODULUS_BITS.
 */
static void put_value(
    struct bytes *out, enum key_attribute attribute, const char *value, bool is_ec)
{
	const uint64_t number = number_of(value);
	enum key_class class;
	enum key_type type;

	if (attribute == ATTR_ID)
		put_id(out, value);
	else if (attribute == ATTR_CLASS && key_class_from_pkcs11(number, &class))
		put_attribute(out, attribute, key_class_name(class));
	else if (attribute == ATTR_KEY_TYPE && key_type_from_pkcs11(number, &type))
		put_attribute(out, attribute, key_type_name(type));
	else if (attribute == ATTR_MODULUS_SIZE_BITS && is_ec &&
		 key_curve_from_nid(number) != CURVE_NONE)
		put_attribute(out, ATTR_CURVE, key_curve_name(key_curve_from_nid(number)));
	else if (attribute == ATTR_MODULUS && is_ec)
		put_attribute(out, ATTR_EC_POINT, value);
	else if (key_attribute_kind(attribute) == ATTRIBUTE_BOOL && number <= 1)
		put_attribute(out, attribute, number ? "true" : "false");
	else
		put_attribute(out, attribute, value);
}

static void put_key(
    struct bytes *out, const struct listed_cluster *cluster, const struct facts *facts)
{
	const bool is_ec = number_of(facts->values[ATTR_KEY_TYPE]) == key_type_rows[KEY_EC].pkcs11;
	const char *sharees = facts->info ? bytes_text(&facts->info->numbers) : "", *comma = "";
	const uint64_t quorum = facts->info ? facts->info->quorum : 0;

	bytes_append_format(
	    out, "{\"key-reference\":\"%" PRIu64 "\",\"key-info\":{", facts->handle);
	bytes_append_format(out, "\"key-owners\":[{\"username\":\"%s\"}],\"shared-users\":[",
	    user_name(cluster, facts->owner));
	for (uint64_t id; sdk3_next_number(&sharees, &id); comma = ",")
		bytes_append_format(out, "%s{\"username\":\"%s\"}", comma, user_name(cluster, id));
	bytes_append_format(out,
	    "],\"key-quorum-values\":{\"manage-key-quorum-value\":%" PRIu64
	    ",\"use-key-quorum-value\":%" PRIu64 "}},\"attributes\":{",
	    quorum, quorum);
	for (unsigned i = 0; i < ATTR_COUNT; i++) {
		if (facts->values[i])
			put_value(out, (enum key_attribute)i, facts->values[i], is_ec);
	}
	bytes_append_text(out, "}}");
}

static struct listed_key *add_key(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct facts *facts)
{
	struct bytes text = BYTES_INIT;
	struct listed_key *key = NULL;
	char name[READER_NAME_SIZE];
	struct json *object;

	put_key(&text, cluster, facts);
	object = reader_parse_json(&saved->pool, bytes_text(&text), text.len);
	if (bytes_failed(&text))
		saved->pool.failed = true;
	else if (object)
		key = reader_add_key(saved, cluster, object);
	else
		reader_gap(saved, cluster, reader_key_name(facts->handle, name),
		    "the key's attributes can't be parsed");
	json_free(object);
	bytes_done(&text);
	return key;
}

static void make_key(struct saved_inventory *saved, struct listed_cluster *cluster,
    struct sdk3_response *responses, size_t count)
{
	struct facts facts = {0};
	struct listed_key *key;

	for (size_t i = 0; i < count; i++) {
		if (responses[i].kind >= SDK3_KEY_INFO)
			gather(&facts, &responses[i]);
	}
	key = facts.handle > 0 ? add_key(saved, cluster, &facts) : NULL;
	if (!key)
		return;
	if (facts.is_owner_listed)
		mark_listed(saved, cluster, facts.owner);
	key->has_conflict = facts.has_conflict;
	if (facts.is_partial)
		key->is_partial = key->is_inconsistent = true;
	if (!facts.values[ATTR_KEY_TYPE])
		key->refusal =
		    "the inventory is missing the key's attributes. Run getAttribute with "
		    "attribute number 512, which returns all attributes, and save the output";
	else if (facts.owner == 0)
		key->refusal =
		    "the inventory doesn't show who owns the key. Save the output of getKeyInfo";
	else if (key->view.owner[0] == '\0')
		key->refusal = "the ID of the key's owner doesn't match any known crypto user. "
			       "Save the output of listUsers";
}

void sdk3_make_keys(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	const size_t count = cluster->evidence->n_responses;

	if (count == 0)
		return;
	each_group(saved, cluster, by_file, resolve_file);
	if (cluster->evidence->numbered_file)
		reader_note(saved, cluster, cluster->evidence->numbered_file,
		    "the file contains a command's output, but not the command line. localhsm "
		    "assumes that the number in the file name is the key handle or user ID that "
		    "was passed to the command");
	for (size_t i = 0; i < count; i++) {
		const struct sdk3_response *response = &cluster->evidence->responses[i];

		if (response->kind == SDK3_FOUND_KEYS || response->kind == SDK3_USER_KEYS)
			expand_list(saved, cluster, *response);
	}
	each_group(saved, cluster, by_query, compare_key_lists);
	each_group(saved, cluster, by_number, make_key);
}
