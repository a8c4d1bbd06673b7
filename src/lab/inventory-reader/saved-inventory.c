/*
 * Records the problems that are found while parsing saved command output, and manages the memory of
 * the parsed data.
 */
#include "lab/inventory-reader/private.h"

#include "base/sentence.h"
#include "base/text.h"
#include "lab/inventory-reader/sdk3.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define REASON_MAX 1024

bool reader_add_text(
    /* NOLINTNEXTLINE(readability-non-const-parameter): POOL_ADD changes count */
    struct saved_inventory *saved, const char ***texts, size_t *count, const char *text)
{
	if (text_is_among(text, *texts, *count))
		return false;
	*POOL_ADD(&saved->pool, *texts, *count) = pool_text(&saved->pool, text);
	return !saved->pool.failed;
}

PRINTF_LIKE(5, 0)
static void add_note(struct saved_inventory *saved, const struct listed_cluster *cluster,
    bool is_gap, const char *what, const char *reason, va_list arguments)
{
	struct reader_note *note = POOL_ADD(&saved->pool, saved->notes, saved->n_notes);
	char text[REASON_MAX];

	sentence_vprint(text, sizeof(text), reason, arguments);
	if (cluster)
		memcpy(note->cluster_id, cluster->cluster_id, sizeof(note->cluster_id));
	note->is_gap = is_gap;
	note->what = pool_text(&saved->pool, what);
	note->reason = pool_text(&saved->pool, text);
}

void reader_note(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const char *what, const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(saved, cluster, false, what, reason, arguments);
	va_end(arguments);
}

void reader_gap(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const char *what, const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(saved, cluster, true, what, reason, arguments);
	va_end(arguments);
}

void reader_note_backups(
    struct saved_inventory *saved, const struct listed_cluster *cluster, const char *reason)
{
	reader_note(saved, cluster, "backups", "%s", reason);
	if (!saved->pool.failed)
		saved->notes[saved->n_notes - 1].is_about_backups = true;
}

void reader_mark_cause(struct saved_inventory *saved, enum gap_cause cause)
{
	if (saved->n_notes > 0)
		saved->notes[saved->n_notes - 1].cause = cause;
}

void reader_mark_keys_of(struct saved_inventory *saved, const char *username)
{
	if (saved->n_notes > 0 && username[0] != '\0')
		reader_copy_username(username, saved->notes[saved->n_notes - 1].keys_of);
}

bool listed_cluster_has_contents(const struct listed_cluster *cluster)
{
	return cluster->evidence->has_users || cluster->n_keys + cluster->n_omitted > 0;
}

size_t saved_inventory_count_gaps(
    const struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < saved->n_notes; i++) {
		const char *id = saved->notes[i].cluster_id;

		count += saved->notes[i].is_gap &&
			 (!cluster || id[0] == '\0' || strcmp(id, cluster->cluster_id) == 0);
	}
	return count;
}

const char *reader_key_name(uint64_t reference, char name[READER_NAME_SIZE])
{
	(void)snprintf(name, READER_NAME_SIZE, "key 0x%016" PRIx64, reference);
	return name;
}

const char *reader_user_name(const char *username, char name[READER_NAME_SIZE])
{
	(void)snprintf(name, READER_NAME_SIZE, "user %s", username);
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

void saved_inventory_done(struct saved_inventory *saved)
{
	for (size_t i = 0; i < saved->n_clusters; i++)
		cluster_done(&saved->clusters[i]);
	pool_done(&saved->pool);
	*saved = (struct saved_inventory)SAVED_INVENTORY_INIT;
}
