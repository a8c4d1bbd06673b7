/* Lists the clusters with their names, and adds those names to text that mentions cluster IDs. */
#include "localhsm/cluster-name.h"

#include "base/array.h"
#include "base/error.h"
#include "base/text.h"
#include "store/rows/estate.h"
#include "store/store.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID_PREFIX "cluster-"
#define ID_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
#define ID_SUFFIX_MIN 11

const char *cluster_name_in(const struct tag *tags, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(tags[i].key, "Name") == 0)
			return tags[i].value;
	}
	return "";
}

void cluster_names_done(struct cluster_names *names)
{
	for (size_t i = 0; i < names->count; i++)
		free(names->at[i].name);
	free(names->at);
	*names = (struct cluster_names){.count = 0};
}

bool cluster_names_add(struct cluster_names *names, const char *id, const char *name)
{
	char *copy = strdup(name);
	struct named_cluster *all = copy ? array_add(names->at, &names->count, sizeof(*all)) : NULL;

	if (!all) {
		free(copy);
		return false;
	}
	names->at = all;
	(void)snprintf(all[names->count - 1].id, sizeof(all->id), "%s", id);
	all[names->count - 1].name = copy;
	return true;
}

static int add_row(struct store *store, const struct cluster_row *row, struct cluster_names *names,
    struct error *err)
{
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = store_tag_list(store, row->cluster_id, &tags, &count, err);

	if (rc == 0 && !cluster_names_add(names, row->cluster_id, cluster_name_in(tags, count)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		names->at[names->count - 1].is_deleted = row->state == CLUSTER_DELETED;
	free(tags);
	return rc;
}

int cluster_names_read(struct store *store, struct cluster_names *names, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = store_cluster_list(store, &rows, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_row(store, &rows[i], names, err);
	cluster_rows_free(rows, count);
	store_end_read(store);
	return rc;
}

static const char *find_name(const struct cluster_names *names, const char *id, size_t len)
{
	for (size_t i = 0; names && i < names->count; i++) {
		if (strlen(names->at[i].id) == len && memcmp(names->at[i].id, id, len) == 0)
			return names->at[i].name;
	}
	return "";
}

const char *cluster_names_find(const struct cluster_names *names, const char *id)
{
	return find_name(names, id, strlen(id));
}

/* The following functions find the cluster IDs that a text mentions in its prose. */

static bool starts_word(const char *text, const char *at)
{
	return at == text || strchr(" \n(", at[-1]);
}

static bool ends_word(const char *at)
{
	at += strspn(at, ".,:;)");
	return *at == '\0' || isspace((unsigned char)*at);
}

static bool follows_option(const char *text, const char *at)
{
	if (at == text || at[-1] != ' ')
		return false;
	for (at--; at > text && at[-1] != ' '; at--)
		continue;
	return starts_with(at + (*at == '\''), "--");
}

/* Returns the 'closing' character that ends the quotation at 'at', or 'at' if there is none. */
static const char *skip_quotation(const char *at, char closing)
{
	for (const char *end = strchr(at + 1, closing); end; end = strchr(end + 1, closing)) {
		if (ends_word(end + 1))
			return end;
	}
	return at;
}

/* Skips a key reference and its label, as in "0x0000000000000107 (orders)". */
static const char *skip_key_name(const char *at)
{
	const char *after = at + strlen("0x") + strspn(at + strlen("0x"), "0123456789abcdef");

	return starts_with(after, " (") ? skip_quotation(after + 1, ')') : at;
}

/* Returns the next cluster ID at or after 'at', or NULL. Sets '*len' to the length of the ID. */
static const char *next_id(const char *text, const char *at, size_t *len)
{
	for (; *at != '\0'; at++) {
		if (!starts_word(text, at))
			continue;
		if (*at == '\'' || *at == '"')
			at = skip_quotation(at, *at);
		else if (starts_with(at, "0x"))
			at = skip_key_name(at);
		if (!starts_with(at, ID_PREFIX) || follows_option(text, at))
			continue;
		*len = strlen(ID_PREFIX) + strspn(at + strlen(ID_PREFIX), ID_CHARACTERS);
		if (*len >= strlen(ID_PREFIX) + ID_SUFFIX_MIN && ends_word(at + *len))
			return at;
	}
	return NULL;
}

bool cluster_id_is_mentioned(const char *text)
{
	size_t len;

	return next_id(text, text, &len) != NULL;
}

static bool is_first_mention(const char *text, const char *id, size_t len)
{
	size_t other_len;

	for (const char *other = next_id(text, text, &other_len); other && other < id;
	    other = next_id(text, other + other_len, &other_len)) {
		if (other_len == len && memcmp(other, id, len) == 0)
			return false;
	}
	return true;
}

static bool starts_with_name(const char *after_id, const char *name)
{
	if (!starts_with(after_id, " (") || !starts_with(after_id + 2, name))
		return false;
	after_id += 2 + strlen(name);
	return *after_id == ')' || *after_id == ',';
}

void cluster_names_split(
    const struct cluster_names *names, const char *text, cluster_piece_fn *put, void *to)
{
	const char *rest = text;
	size_t len;

	for (const char *id = names ? next_id(text, text, &len) : NULL; id;
	    id = next_id(text, id + len, &len)) {
		const char *name = find_name(names, id, len), *after = id + len;
		/* The name joins any details that already follow the ID in parentheses. */
		const bool has_details = starts_with(after, " (");

		if (*name == '\0' || starts_with_name(after, name) ||
		    !is_first_mention(text, id, len))
			continue;
		put(to, rest, (size_t)(after - rest), false);
		put(to, " (", 2, false);
		put(to, name, strlen(name), true);
		put(to, has_details ? ", " : ")", has_details ? 2 : 1, false);
		rest = has_details ? after + 2 : after;
	}
	put(to, rest, strlen(rest), false);
}

static void append_piece(void *out, const char *piece, size_t len, bool is_name UNUSED)
{
	bytes_append(out, piece, len);
}

void cluster_names_annotate(const struct cluster_names *names, const char *text, struct bytes *out)
{
	cluster_names_split(names, text, append_piece, out);
}

bool cluster_advise_id(struct store *store, const char *word, struct error *err)
{
	struct cluster_names names = {.count = 0};
	struct bytes ids = BYTES_INIT;
	bool is_name;

	if (*word != '\0' && cluster_names_read(store, &names, NULL) == 0) {
		for (size_t i = 0; i < names.count; i++) {
			if (!names.at[i].is_deleted && strcmp(names.at[i].name, word) == 0)
				bytes_append_format(
				    &ids, "%s%s", ids.len > 0 ? " or " : "", names.at[i].id);
		}
	}
	is_name = ids.len > 0;
	if (is_name)
		error_advise(err,
		    "Specify the cluster's ID, as you would on AWS: %s. To print the IDs as shell "
		    "variables, run 'localhsm env'.",
		    bytes_text(&ids));
	bytes_done(&ids);
	cluster_names_done(&names);
	return is_name;
}

void cluster_explain_name(struct store *store, const char *word, struct error *err)
{
	char text[ERROR_TEXT_MAX];

	if (!err || !cluster_advise_id(store, word, err))
		return;
	sentence_print(text, sizeof(text), "'%s' is a cluster name, not a cluster ID", word);
	error_replace_text(err, text);
}
