/* Recognises lists and their entries by their members, at any depth of a JSON value. */
#include "lab/lists/private.h"

#include "base/text.h"
#include "json/json.h"

#include <stdlib.h>

static bool has(const struct json *object, const char *member)
{
	return json_member(object, member) != NULL;
}

static bool has_array(const struct json *object, const char *member)
{
	return has(object, member) && json_type_of(json_member(object, member)) == JSON_ARRAY;
}

/* Entries */

static void take_key(struct twin *twin, struct twin_cluster *cluster, const struct json *object)
{
	twin_add_key(twin, cluster, object);
}

/* What HSMs list. An entry has both members. */
static const struct {
	const char *members[2];
	void (*take)(struct twin *twin, struct twin_cluster *cluster, const struct json *object);
} entries[] = {
    {{"key-reference", "key-reference"}, take_key},
    {{"username", "role"}, twin_take_user},
    {{"certificate-reference", "certificate"}, twin_take_anchor},
    {{"mtls-enforcement-level", "mtls-enforcement-level"}, twin_take_enforcement},
    {{"serial-number", "model"}, twin_take_hsm_info},
    {{"user", "quorum"}, twin_take_quorum},
};

/* CI services mask words that equal a secret, and converters mark what they cannot decode. */
static void check_label(struct twin_source *source, const struct json *entry)
{
	const char *label = json_text(json_member(entry, "attributes"), "label");

	if (strstr(label, "***") || strstr(label, "[MASKED]") || strstr(label, "\xef\xbf\xbd"))
		twin_report(source, FINDING_MASKED, 0);
}

static bool take_entry(struct twin_source *source, const struct json *object)
{
	for (size_t i = 0; i < ARRAY_LENGTH(entries); i++) {
		struct twin_cluster *cluster;

		if (!has(object, entries[i].members[0]) || !has(object, entries[i].members[1]))
			continue;
		cluster = source->reader->clusters_only ? NULL : twin_source_cluster(source);
		if (cluster)
			entries[i].take(source->twin, cluster, object);
		check_label(source, object);
		return true;
	}
	return false;
}

/* A cluster or a backup. */
static bool take_resource(struct twin_source *source, const struct json *object)
{
	bool is_backup =
	    has(object, "BackupId") || has(object, "BackupArn") || has(object, "BackupState");

	if (!is_backup && (!has(object, "ClusterId") || has(object, "HsmId")))
		return false;
	if (is_backup && !source->reader->clusters_only)
		twin_take_backup(source->twin, object);
	if (!is_backup && source->reader->clusters_only) {
		twin_take_cluster(source->twin, object);
		twin_describe_in(
		    source, twin_find_cluster(source->twin, json_text(object, "ClusterId")));
	}
	source->has_list = true;
	return true;
}

/* Lists: what they say besides their entries */

static void take_key_list(struct twin_source *source, const struct json *data)
{
	struct twin_cluster *cluster = twin_source_cluster(source);
	struct twin_page *page = NULL, *parts = &source->parts;
	uint64_t number = 0;

	for (const struct json *at = twin_first(data, TWIN_KEYS_MEMBER); at; at = json_next(at)) {
		parts->is_verbose = parts->is_verbose || has(at, "key-info");
		if (twin_number(at, "key-reference", &number))
			twin_page_add_key(source->twin, parts, number);
	}
	if (has(data, TWIN_PART_MEMBER))
		return;
	if (cluster && twin_number(data, "total_key_count", &number))
		page = twin_add_page(source, cluster, number);
	if (page) {
		page->references = parts->references;
		page->count = parts->count;
		page->is_verbose = parts->is_verbose;
	} else {
		free(parts->references);
	}
	*parts = (struct twin_page){0};
	if (!page)
		return;
	page->is_last = !twin_number(data, "next_token", &number);
	page->is_merged = has(data, "listed_by");
	page->is_admins = page->is_merged && twin_truth(data, "admin_list_is_whole");
	page->first_lister = cluster->evidence->n_listed_by;
	for (const struct json *at = twin_first(data, "listed_by"); at; at = json_next(at)) {
		if (json_string(at))
			twin_add_text(source->twin, &cluster->evidence->listed_by,
			    &cluster->evidence->n_listed_by, json_string(at));
	}
	page->n_listers = cluster->evidence->n_listed_by - page->first_lister;
}

static void take_user_list(struct twin_source *source, const struct json *data)
{
	struct twin_cluster *cluster = twin_source_cluster(source);
	bool is_whole = twin_first(data, "users") != NULL;

	for (const struct json *at = twin_first(data, "users"); at; at = json_next(at))
		is_whole = is_whole && has(at, "username") && has(at, "role");
	if (cluster && has(data, TWIN_CUT_MEMBER))
		cluster->evidence->users_are_cut = true;
	else if (cluster && is_whole)
		cluster->evidence->has_users = true;
}

static void take_anchor_list(struct twin_source *source, const struct json *data)
{
	struct twin_cluster *cluster = twin_source_cluster(source);

	if (cluster && has(data, TWIN_CUT_MEMBER))
		cluster->evidence->anchors_are_cut = true;
	else if (cluster && !twin_first(data, "trust_anchors"))
		cluster->evidence->has_anchors = true;
}

static void take_paging(struct twin_paging *paging, const char *path, const struct json *answer)
{
	if (json_text(answer, "NextToken")[0] != '\0')
		paging->continued = path;
	else
		paging->has_last = true;
}

static void take_cluster_list(struct twin_source *source, const struct json *answer)
{
	take_paging(&source->reader->clusters, source->path, answer);
}

static void take_backup_list(struct twin_source *source, const struct json *answer)
{
	take_paging(&source->reader->backups, source->path, answer);
}

static const struct {
	const char *member;
	void (*take)(struct twin_source *source, const struct json *object);
} lists[] = {
    {TWIN_KEYS_MEMBER, take_key_list},
    {"users", take_user_list},
    {"trust_anchors", take_anchor_list},
    {"Clusters", take_cluster_list},
    {"Backups", take_backup_list},
    {"CustomKeyStores", twin_take_key_stores},
    {"collect-gaps", twin_take_collect_gaps},
};

static bool take_lists(struct twin_source *source, const struct json *object)
{
	bool found = false;

	for (size_t i = 0; i < ARRAY_LENGTH(lists); i++) {
		if (has_array(object, lists[i].member)) {
			lists[i].take(source, object);
			source->has_list = found = true;
		}
	}
	return found;
}

/* Files of collect whose members must not be taken for entries. Keys of KMS are for verify. */
static bool take_own_file(struct twin_source *source, const struct json *object)
{
	if (has(object, "collect-origin"))
		twin_take_origin(source, json_member(object, "collect-origin"));
	else if (!has(object, "kms-keys"))
		return false;
	source->has_list = true;
	return true;
}

/* Errors, logins and logouts of cloudhsm-cli. What an error kept back shows as a gap later. */
static bool take_status(struct twin_source *source, const struct json *answer)
{
	const struct json *data = json_member(answer, "data");
	uint64_t code = 0;

	if (!twin_number(answer, "error_code", &code))
		return false;
	if (code != 0) {
		source->has_error = true;
		twin_note(source->twin, NULL, source->path, "a command failed: %s",
		    json_text(answer, "data"));
		return true;
	}
	if (has(data, "username") && has(data, "role")) {
		twin_copy(json_text(data, "username"), source->login, sizeof(source->login));
		return true;
	}
	return json_string(data) != NULL;
}

/* Output of commands in the answers of SSM, Ansible and log services */

/* Whether a member of this name has one line of output, or an array of lines. */
static bool holds_lines(const char *name)
{
	static const char *const names[] = {"log", "message", "@message", "msg"};

	return name && (text_is_among_any_case(name, names, ARRAY_LENGTH(names)) ||
			   strstr(name, "stdout_lines"));
}

static bool take_string(struct twin_source *source, const char *text, bool is_line)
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

/* NOLINTNEXTLINE(misc-no-recursion): not deeper than the parsers allow */
static bool take(struct twin_source *source, const struct json *value, bool is_line)
{
	/* Ansible gives the output twice. */
	const struct json *repeated =
	    has(value, "stdout") ? json_member(value, "stdout_lines") : NULL;
	bool is_used = false;

	if (json_string(value))
		return take_string(source, json_string(value), is_line);
	if (take_own_file(source, value) || take_resource(source, value) ||
	    take_entry(source, value))
		return true;
	if (!source->reader->clusters_only) {
		if (take_status(source, value))
			return true;
		is_used = take_lists(source, value);
	}
	for (const struct json *at = json_first(value); at; at = json_next(at)) {
		if (at != repeated &&
		    take(source, at, json_name(at) ? holds_lines(json_name(at)) : is_line))
			is_used = true;
	}
	return is_used;
}

bool twin_take_value(struct twin_source *source, const struct json *value)
{
	return take(source, value, false);
}
