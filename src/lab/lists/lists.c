/* The lists in memory: their notes, their arrays and their end. */
#include "lab/lists/private.h"

#include "base/array.h"
#include "base/sentence.h"
#include "lab/lists/sdk3.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define REASON_MAX 600

void *lists_add(struct lists *lists, void *array, size_t *count, size_t size)
{
	char *items;

	memcpy(&items, array, sizeof(items));
	items = array_add(items, count, size);
	if (!items) {
		lists->no_memory = true;
		return NULL;
	}
	memcpy(array, &items, sizeof(items));
	return items + (*count - 1) * size;
}

bool lists_add_text(struct lists *lists, char ***texts, size_t *count, const char *text)
{
	char *copy, **added;

	for (size_t i = 0; i < *count; i++) {
		if (strcmp((*texts)[i], text) == 0)
			return false;
	}
	copy = strdup(text);
	added = copy ? lists_add(lists, (void *)texts, count, sizeof(**texts)) : NULL;
	if (!added) {
		free(copy);
		lists->no_memory = true;
		return false;
	}
	*added = copy;
	return true;
}

PRINTF_LIKE(5, 0)
static void add_note(struct lists *lists, const struct listed_cluster *cluster, bool is_gap,
    const char *what, const char *reason, va_list arguments)
{
	struct lists_note *note = LISTS_ADD(lists, lists->notes, lists->n_notes);
	char text[REASON_MAX];

	if (!note)
		return;
	sentence_vprint(text, sizeof(text), reason, arguments);
	if (cluster)
		memcpy(note->cluster_id, cluster->cluster_id, sizeof(note->cluster_id));
	note->is_gap = is_gap;
	note->what = strdup(what);
	note->reason = strdup(text);
	if (!note->what || !note->reason)
		lists->no_memory = true;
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
	if (!lists->no_memory)
		lists->notes[lists->n_notes - 1].is_of_backups = true;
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

static void texts_free(char **texts, size_t count)
{
	for (size_t i = 0; i < count; i++)
		free(texts[i]);
	free(texts);
}

static void evidence_free(struct lists_evidence *evidence)
{
	for (size_t i = 0; i < evidence->n_pages; i++)
		free(evidence->pages[i].references);
	free(evidence->pages);
	texts_free(evidence->listed_by, evidence->n_listed_by);
	texts_free(evidence->serials, evidence->n_serials);
	texts_free(evidence->folders, evidence->n_folders);
	texts_free(evidence->described_in, evidence->n_described_in);
	texts_free(evidence->two_roles, evidence->n_two_roles);
	free(evidence->certificate);
	sdk3_answers_free(evidence->answers, evidence->n_answers);
	free(evidence);
}

static void cluster_done(struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_keys; i++)
		key_view_done(&cluster->keys[i].view);
	for (size_t i = 0; i < cluster->n_omitted; i++)
		key_view_done(&cluster->omitted[i].view);
	texts_free(cluster->anchors, cluster->n_anchors);
	evidence_free(cluster->evidence);
	free(cluster->subnets);
	free(cluster->tags);
	free(cluster->hsms);
	free(cluster->users);
	free(cluster->keys);
	free(cluster->omitted);
	free(cluster->backups);
	free(cluster->key_stores);
	free(cluster->certificate);
}

void lists_done(struct lists *lists)
{
	for (size_t i = 0; i < lists->n_clusters; i++)
		cluster_done(&lists->clusters[i]);
	for (size_t i = 0; i < lists->n_notes; i++) {
		free(lists->notes[i].what);
		free(lists->notes[i].reason);
	}
	texts_free(lists->idle, lists->n_idle);
	free(lists->clusters);
	free(lists->notes);
	*lists = (struct lists)LISTS_INIT;
}
