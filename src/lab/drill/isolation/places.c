/*
 * Chooses the places to copy after a blocked write. A worker saves its requests in a file, and the
 * parent collects them and rebuilds the arrangement between two rounds of trials.
 */
#include "lab/drill/isolation/private.h"

#include "base/array.h"
#include "base/files.h"
#include "base/text.h"

#include <unistd.h>

/* Each new place can cost a run, and a mount in every later run. */
#define PLACES_MAX 64

static const char *list_name(const struct setup *setup, size_t number)
{
	return pool_format(setup->pool, "places-%zu", number);
}

/* A copy is always writable, so a directory is copied only if the user can write to it. */
static bool can_widen_to(const struct isolation *isolation, const char *directory)
{
	return directory[1] != '\0' && !path_is_mounted(isolation, directory) &&
	       access(directory, W_OK) == 0;
}

bool places_request(struct writes *writes, const char *place)
{
	const struct isolation *isolation = writes->setup->isolation;
	const struct drill_names *tried = &isolation->tried;
	const char *parent;
	struct stat status;

	if (!isolation->has_mounts || place[1] == '\0' || tried->count >= PLACES_MAX ||
	    trees_contain(&isolation->read_only, place) || trees_contain(&isolation->shared, place))
		return false;
	/* Only a directory can have an overlay, which has no size limit. */
	parent = path_parent(&writes->pool, place);
	if (lstat(place, &status) == 0 && !S_ISDIR(status.st_mode) &&
	    can_widen_to(isolation, parent))
		place = parent;
	if (text_is_among(place, tried->items, tried->count))
		return false;
	if (writes->places.count < PLACES_MAX)
		drill_names_add(&writes->pool, &writes->places, place);
	writes->n_requests++;
	return true;
}

void places_save(const struct writes *writes)
{
	for (size_t i = 0; i < writes->places.count; i++)
		isolation_append_text(writes->setup, list_name(writes->setup, writes->number),
		    writes->places.items[i]);
}

bool places_collect(const struct setup *setup, size_t number, struct drill_names *places)
{
	const char *name = list_name(setup, number);
	const struct drill_names requested = isolation_read_texts(setup, name);

	(void)unlink(pool_format(setup->pool, "%s/%s", setup->request->workspace, name));
	for (size_t i = 0; i < requested.count; i++)
		drill_names_add(setup->pool, places, requested.items[i]);
	return requested.count > 0;
}

/* One overlay around a place and the previous one keeps a loop from using up PLACES_MAX. */
static const char *merge_with_previous(const struct setup *setup, const char *place)
{
	const struct drill_names *written = &setup->isolation->written;
	struct private_directory around = {place, .is_target = true};

	if (written->count == 0)
		return place;
	while (
	    around.path[0] == '/' && !path_within(around.path, written->items[written->count - 1]))
		around.path = path_parent(setup->pool, around.path);
	return can_widen_to(setup->isolation, around.path) &&
		       !directory_might_be_common(around.path) &&
		       !trees_contain(&setup->isolation->tried, around.path) &&
		       mounts_allow_overlay(setup, &around)
		   ? around.path
		   : place;
}

void places_add(const struct setup *setup, struct drill_names *places)
{
	struct isolation *isolation = setup->isolation;
	struct drill_names added = {.count = 0};

	array_sort((void *)places->items, places->count, sizeof(*places->items), compare_texts);
	for (size_t i = 0; i < places->count && isolation->tried.count < PLACES_MAX; i++) {
		const char *place = places->items[i];

		if (trees_contain(&added, place))
			continue;
		place = merge_with_previous(setup, place);
		drill_names_add(setup->pool, &added, place);
		drill_names_add(setup->pool, &isolation->tried, place);
		drill_names_add(setup->pool, &isolation->written, place);
	}
}
