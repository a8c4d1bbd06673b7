/* A twin in memory: its notes, its arrays and its end. */
#include "lab/lists/private.h"

#include "base/array.h"
#include "base/sentence.h"
#include "lab/lists/sdk3.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define REASON_MAX 600

void *twin_add(struct twin *twin, void *array, size_t *count, size_t size)
{
	char *items;

	memcpy(&items, array, sizeof(items));
	items = array_add(items, count, size);
	if (!items) {
		twin->no_memory = true;
		return NULL;
	}
	memcpy(array, &items, sizeof(items));
	return items + (*count - 1) * size;
}

bool twin_add_text(struct twin *twin, char ***texts, size_t *count, const char *text)
{
	char *copy, **added;

	for (size_t i = 0; i < *count; i++) {
		if (strcmp((*texts)[i], text) == 0)
			return false;
	}
	copy = strdup(text);
	added = copy ? twin_add(twin, (void *)texts, count, sizeof(**texts)) : NULL;
	if (!added) {
		free(copy);
		twin->no_memory = true;
		return false;
	}
	*added = copy;
	return true;
}

PRINTF_LIKE(5, 0)
static void add_note(struct twin *twin, const struct twin_cluster *cluster, bool is_gap,
    const char *what, const char *reason, va_list arguments)
{
	struct twin_note *note = TWIN_ADD(twin, twin->notes, twin->n_notes);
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
		twin->no_memory = true;
}

void twin_note(struct twin *twin, const struct twin_cluster *cluster, const char *what,
    const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(twin, cluster, false, what, reason, arguments);
	va_end(arguments);
}

void twin_gap(struct twin *twin, const struct twin_cluster *cluster, const char *what,
    const char *reason, ...)
{
	va_list arguments;

	va_start(arguments, reason);
	add_note(twin, cluster, true, what, reason, arguments);
	va_end(arguments);
}

void twin_note_backups(struct twin *twin, const struct twin_cluster *cluster, const char *reason)
{
	twin_note(twin, cluster, "backups", "%s", reason);
	if (!twin->no_memory)
		twin->notes[twin->n_notes - 1].is_of_backups = true;
}

void twin_mark_keys_of(struct twin *twin, const char *username)
{
	if (twin->n_notes > 0 && username[0] != '\0')
		twin_copy_username(username, twin->notes[twin->n_notes - 1].keys_of);
}

size_t twin_count_gaps(const struct twin *twin, const struct twin_cluster *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < twin->n_notes; i++) {
		const char *id = twin->notes[i].cluster_id;

		count += twin->notes[i].is_gap &&
			 (!cluster || id[0] == '\0' || strcmp(id, cluster->cluster_id) == 0);
	}
	return count;
}

const char *twin_key_name(uint64_t reference, char name[TWIN_NAME_SIZE])
{
	(void)snprintf(name, TWIN_NAME_SIZE, "key 0x%016" PRIx64, reference);
	return name;
}

const char *twin_user_name(const char *username, char name[TWIN_NAME_SIZE])
{
	(void)snprintf(name, TWIN_NAME_SIZE, "user %s", username);
	return name;
}

static void texts_free(char **texts, size_t count)
{
	for (size_t i = 0; i < count; i++)
		free(texts[i]);
	free(texts);
}

static void evidence_free(struct twin_evidence *evidence)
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

static void cluster_done(struct twin_cluster *cluster)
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

void twin_done(struct twin *twin)
{
	for (size_t i = 0; i < twin->n_clusters; i++)
		cluster_done(&twin->clusters[i]);
	for (size_t i = 0; i < twin->n_notes; i++) {
		free(twin->notes[i].what);
		free(twin->notes[i].reason);
	}
	texts_free(twin->idle, twin->n_idle);
	free(twin->clusters);
	free(twin->notes);
	*twin = (struct twin)TWIN_INIT;
}
