/* Recognizes command responses and their entries by field name, at any depth of a JSON value. */
#include "lab/inventory-reader/private.h"

#include "base/text.h"
#include "json/json.h"

static bool has(const struct json *object, const char *member)
{
	return json_member(object, member) != NULL;
}

static bool has_array(const struct json *object, const char *member)
{
	return has(object, member) && json_type_of(json_member(object, member)) == JSON_ARRAY;
}

static void parse_key(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	reader_add_key(saved, cluster, object);
}

/* Reports an entry of 'user list' that has no username or no role. */
static void report_incomplete_user(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	char what[READER_NAME_SIZE];

	if (has(object, "username"))
		reader_gap(saved, cluster, reader_user_name(json_text(object, "username"), what),
		    "the user was ignored because the 'role' field is missing");
	else
		reader_gap(saved, cluster, "a user",
		    "the user was ignored because the 'username' field is missing");
}

static void report_incomplete_anchor(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	reader_gap(saved, cluster, "a trust anchor",
	    "the trust anchor was ignored because the '%s' field is missing",
	    has(object, "certificate") ? "certificate-reference" : "certificate");
}

/*
 * Maps each type of entry in cloudhsm-cli output to its parser. An object must have both of the
 * named fields to match, and the first matching row is used.
 */
static const struct {
	const char *members[2];
	void (*parse)(struct saved_inventory *saved, struct listed_cluster *cluster,
	    const struct json *object);
} entries[] = {
    {{"key-reference", "key-reference"}, parse_key},
    {{"username", "role"}, reader_parse_user},
    {{"locked", "mfa"}, report_incomplete_user},
    {{"locked", "cluster-coverage"}, report_incomplete_user},
    {{"role", "cluster-coverage"}, report_incomplete_user},
    {{"certificate-reference", "certificate"}, reader_parse_anchor},
    {{"certificate-reference", "cluster-coverage"}, report_incomplete_anchor},
    {{"certificate", "cluster-coverage"}, report_incomplete_anchor},
    {{"mtls-enforcement-level", "mtls-enforcement-level"}, reader_parse_enforcement},
    {{"serial-number", "model"}, reader_parse_hsm_info},
    {{"user", "quorum"}, reader_parse_quorum},
};

/*
 * Warns if a key label appears to have been altered. CI services mask strings that match a secret,
 * and encoding converters replace bytes that they can't decode.
 */
static void check_label(struct reader_source *source, const struct json *entry)
{
	const char *label = json_text(json_member(entry, "attributes"), "label");

	if (strstr(label, "***") || strstr(label, "[MASKED]") || strstr(label, "\xef\xbf\xbd"))
		reader_report(source, FINDING_MASKED, 0);
}

/* Returns the index of the row in 'entries' that matches the object, or -1 if no row matches. */
static int find_entry(const struct json *object)
{
	for (size_t i = 0; i < ARRAY_LENGTH(entries); i++) {
		if (has(object, entries[i].members[0]) && has(object, entries[i].members[1]))
			return (int)i;
	}
	return -1;
}

static bool parse_entry(struct reader_source *source, const struct json *object)
{
	const int row = find_entry(object);
	struct listed_cluster *cluster;

	if (row < 0)
		return false;
	cluster = source->reader->clusters_only ? NULL : reader_source_cluster(source);
	if (cluster)
		entries[row].parse(source->saved, cluster, object);
	check_label(source, object);
	return true;
}

/* Parses 'object' if it describes a cluster or a backup. Returns false for any other object. */
static bool parse_resource(struct reader_source *source, const struct json *object)
{
	bool is_backup =
	    has(object, "BackupId") || has(object, "BackupArn") || has(object, "BackupState");

	if (!is_backup && (!has(object, "ClusterId") || has(object, "HsmId")))
		return false;
	if (is_backup && !source->reader->clusters_only)
		reader_parse_backup(source->saved, object);
	if (!is_backup && source->reader->clusters_only) {
		reader_parse_cluster(source->saved, object);
		reader_record_description(source,
		    saved_inventory_find_cluster(source->saved, json_text(object, "ClusterId")));
	}
	source->has_list = true;
	return true;
}

/*
 * Records one page of 'key list' output: its key references, its total count, and the users who
 * listed it. The keys themselves are parsed separately.
 */

static void parse_key_list(struct reader_source *source, const struct json *data)
{
	struct listed_cluster *cluster = reader_source_cluster(source);
	struct reader_page *page = NULL, *parts = &source->parts;
	uint64_t number = 0;

	for (const struct json *at = reader_first_item(data, READER_KEYS_MEMBER); at;
	    at = json_next(at)) {
		parts->is_verbose = parts->is_verbose || has(at, "key-info");
		if (reader_number(at, "key-reference", &number))
			reader_page_add_key(source->saved, parts, number);
	}
	if (has(data, READER_PART_MEMBER))
		return;
	if (cluster && reader_number(data, "total_key_count", &number))
		page = reader_add_page(source, cluster, number);
	if (page) {
		page->references = parts->references;
		page->count = parts->count;
		page->is_verbose = parts->is_verbose;
	}
	*parts = (struct reader_page){0};
	if (!page)
		return;
	page->is_last = !reader_number(data, "next_token", &number);
	page->is_merged = has(data, "listed_by");
	page->is_verified_by_admin = page->is_merged && reader_is_true(data, "admin_list_is_whole");
	/*
	 * Append each username to 'listed_by', even if an earlier file already added it. Each file
	 * refers to its own contiguous range of that array, which is later used to check the file
	 * for missing keys.
	 */
	page->first_lister = cluster->evidence->n_listed_by;
	for (const struct json *at = reader_first_item(data, "listed_by"); at; at = json_next(at)) {
		struct pool *pool = &source->saved->pool;

		if (json_string(at))
			*POOL_ADD(pool, cluster->evidence->listed_by,
			    cluster->evidence->n_listed_by) = pool_text(pool, json_string(at));
	}
	page->n_listers = cluster->evidence->n_listed_by - page->first_lister;
}

static void parse_user_list(struct reader_source *source, const struct json *data)
{
	struct listed_cluster *cluster = reader_source_cluster(source);
	bool is_complete = reader_first_item(data, "users") != NULL;
	struct reader_list list = {READER_USER_LIST, source->path};

	for (const struct json *at = reader_first_item(data, "users"); at; at = json_next(at)) {
		is_complete = is_complete && has(at, "username") && has(at, "role");
		list.count +=
		    strcmp(json_text(at, "role"), user_role_name(ROLE_APPLIANCE_USER)) != 0;
		/* parse_entry() reports an incomplete user only if it recognizes the entry. */
		if (cluster && json_type_of(at) == JSON_OBJECT && find_entry(at) < 0)
			report_incomplete_user(source->saved, cluster, at);
	}
	if (cluster && (has(data, READER_TRUNCATED_MEMBER) || !reader_first_item(data, "users"))) {
		cluster->evidence->users_are_truncated = true;
	} else if (cluster && is_complete) {
		cluster->evidence->has_users = true;
		reader_record_list(source->saved, cluster, &list);
	}
}

static void parse_anchor_list(struct reader_source *source, const struct json *data)
{
	struct listed_cluster *cluster = reader_source_cluster(source);
	const struct reader_list list = {
	    READER_ANCHOR_LIST, source->path, json_count(json_member(data, "trust_anchors"))};

	if (cluster && has(data, READER_TRUNCATED_MEMBER)) {
		cluster->evidence->anchors_are_truncated = true;
	} else if (cluster) {
		cluster->evidence->has_anchors |= list.count == 0;
		reader_record_list(source->saved, cluster, &list);
	}
}

static void parse_paging(
    struct reader_paging *paging, const char *path, const struct json *response)
{
	if (json_text(response, "NextToken")[0] != '\0')
		paging->continued = path;
	else
		paging->has_last = true;
}

static void parse_cluster_list(struct reader_source *source, const struct json *response)
{
	parse_paging(&source->reader->clusters, source->path, response);
}

static void parse_backup_list(struct reader_source *source, const struct json *response)
{
	parse_paging(&source->reader->backups, source->path, response);
}

static const struct {
	const char *member;
	void (*parse)(struct reader_source *source, const struct json *object);
} list_parsers[] = {
    {READER_KEYS_MEMBER, parse_key_list},
    {"users", parse_user_list},
    {"trust_anchors", parse_anchor_list},
    {"Clusters", parse_cluster_list},
    {"Backups", parse_backup_list},
    {"CustomKeyStores", reader_parse_key_stores},
    {"collect-gaps", reader_parse_collect_gaps},
};

static bool parse_lists(struct reader_source *source, const struct json *object)
{
	bool found = false;

	for (size_t i = 0; i < ARRAY_LENGTH(list_parsers); i++) {
		if (has_array(object, list_parsers[i].member)) {
			list_parsers[i].parse(source, object);
			source->has_list = found = true;
		}
	}
	return found;
}

/*
 * Handles the metadata files that scripts/collect writes, so that their fields aren't mistaken for
 * command output. The list of KMS keys is skipped, because only 'localhsm verify' reads it.
 */
static bool parse_collect_file(struct reader_source *source, const struct json *object)
{
	if (has(object, "collect-origin"))
		reader_parse_origin(source, json_member(object, "collect-origin"));
	else if (!has(object, "kms-keys"))
		return false;
	source->has_list = true;
	return true;
}

/*
 * Parses the error, login, and logout responses of cloudhsm-cli. An error response is reported only
 * as an informational note. If data is missing because of the error, a later check reports that.
 */
static bool parse_status(struct reader_source *source, const struct json *response)
{
	const struct json *data = json_member(response, "data");
	uint64_t code = 0;

	if (!reader_number(response, "error_code", &code))
		return false;
	if (code != 0) {
		source->has_error = true;
		reader_note(source->saved, NULL, source->path, "a command failed: %s",
		    json_text(response, "data"));
		return true;
	}
	if (has(data, "username") && has(data, "role")) {
		reader_copy_text(json_text(data, "username"), source->login, sizeof(source->login));
		return true;
	}
	return json_string(data) != NULL;
}

/*
 * Returns true if SSM, Ansible, or a log service uses this field name for lines of command output.
 */
static bool is_output_field(const char *name)
{
	static const char *const names[] = {"log", "message", "@message", "msg"};

	return name && (text_is_among_any_case(name, names, ARRAY_LENGTH(names)) ||
			   strstr(name, "stdout_lines"));
}

static bool parse_string(struct reader_source *source, const char *text, bool is_line)
{
	size_t len = strlen(text);

	if (!is_line && !strchr(text, '\n') && !starts_with(text, "{\"") &&
	    !starts_with(text, "[{"))
		return false;
	bytes_append(&source->wrapped, text, len);
	if (len == 0 || text[len - 1] != '\n')
		bytes_append_char(&source->wrapped, '\n');
	return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): the JSON and YAML parsers limit the depth */
static bool parse(struct reader_source *source, const struct json *value, bool is_line)
{
	/* Ansible includes the same output in both "stdout" and "stdout_lines". */
	const struct json *repeated =
	    has(value, "stdout") ? json_member(value, "stdout_lines") : NULL;
	bool is_used = false;

	if (json_string(value))
		return parse_string(source, json_string(value), is_line);
	if (parse_collect_file(source, value) || parse_resource(source, value) ||
	    parse_entry(source, value))
		return true;
	if (!source->reader->clusters_only) {
		if (parse_status(source, value))
			return true;
		is_used = parse_lists(source, value);
	}
	for (const struct json *at = json_first(value); at; at = json_next(at)) {
		if (at != repeated &&
		    parse(source, at, json_name(at) ? is_output_field(json_name(at)) : is_line))
			is_used = true;
	}
	return is_used;
}

bool reader_parse_value(struct reader_source *source, const struct json *value)
{
	return parse(source, value, false);
}
