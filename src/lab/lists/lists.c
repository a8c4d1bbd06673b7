/*
 * Records the problems that are found while parsing saved command output, and manages the memory of
 * the parsed data.
 */
#include "lab/lists/private.h"

#include "base/sentence.h"
#include "base/text.h"
#include "lab/lists/sdk3.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define REASON_MAX 600

/* NOLINTNEXTLINE(readability-non-const-parameter): POOL_ADD changes count */
bool lists_add_text(struct lists *lists, const char ***texts, size_t *count, const char *text)
{
	if (text_is_among(text, *texts, *count))
		return false;
	*POOL_ADD(&lists->pool, *texts, *count) = pool_text(&lists->pool, text);
	return !lists->pool.failed;
}

PRINTF_LIKE(5, 0)
static void add_note(struct lists *lists, const struct listed_cluster *cluster, bool is_gap,
    const char *what, const char *reason, va_list arguments)
{
	struct lists_note *note = POOL_ADD(&lists->pool, lists->notes, lists->n_notes);
	char text[REASON_MAX];

	sentence_vprint(text, sizeof(text), reason, arguments);
	if (cluster)
		memcpy(note->cluster_id, cluster->cluster_id, sizeof(note->cluster_id));
	note->is_gap = is_gap;
	note->what = pool_text(&lists->pool, what);
	note->reason = pool_text(&lists->pool, text);
}

void lists_note(struct lists *lists, const struct listed_cluster *cluster, const char *what,
    const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(lists, cluster, false, what, reason, arguments);
	va_end(arguments);
}

void lists_gap(struct lists *lists, const struct listed_cluster *cluster, const char *what,
    const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(lists, cluster, true, what, reason, arguments);
	va_end(arguments);
}

void lists_note_backups(
    struct lists *lists, const struct listed_cluster *cluster, const char *reason)
{
	lists_note(lists, cluster, "backups", "%s", reason);
	if (!lists->pool.failed)
		lists->notes[lists->n_notes - 1].is_about_backups = true;
}

void lists_mark_cause(struct lists *lists, enum gap_cause cause)
{
	if (lists->n_notes > 0)
		lists->notes[lists->n_notes - 1].cause = cause;
}

void lists_mark_keys_of(struct lists *lists, const char *username)
{
	if (lists->n_notes > 0 && username[0] != '\0')
		lists_copy_username(username, lists->notes[lists->n_notes - 1].keys_of);
}

bool listed_cluster_has_contents(const struct listed_cluster *cluster)
{
	return cluster->evidence->has_users || cluster->n_keys + cluster->n_omitted > 0;
}

size_t lists_count_gaps(const struct lists *lists, const struct listed_cluster *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < lists->n_notes; i++) {
		const char *id = lists->notes[i].cluster_id;

		count += lists->notes[i].is_gap &&
			 (!cluster || id[0] == '\0' || strcmp(id, cluster->cluster_id) == 0);
	}
	return count;
}

const char *lists_key_name(uint64_t reference, char name[LISTS_NAME_SIZE])
{
	(void)snprintf(name, LISTS_NAME_SIZE, "key 0x%016" PRIx64, reference);
	return name;
}

const char *lists_user_name(const char *username, char name[LISTS_NAME_SIZE])
{
	(void)snprintf(name, LISTS_NAME_SIZE, "user %s", username);
	return name;
}

static void cluster_done(struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_keys; i++)
		key_view_done(&cluster->keys[i].view);
	for (size_t i = 0; i < cluster->n_omitted; i++)
		key_view_done(&cluster->omitted[i].view);
	sdk3_responses_done(cluster->evidence->responses, cluster->evidence->n_responses);
}

void lists_done(struct lists *lists)
{
	for (size_t i = 0; i < lists->n_clusters; i++)
		cluster_done(&lists->clusters[i]);
	pool_done(&lists->pool);
	*lists = (struct lists)LISTS_INIT;
}
