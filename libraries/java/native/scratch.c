/*
 * This file manages the temporary directories that store estates. The directories are removed when
 * the process exits.
 */
#include "libraries/java/native/call.h"

#include "base/scratch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const struct scratch_kind throw_away = {.prefix = "localhsm-jce-"};

static struct entry {
	struct scratch scratch;
	struct entry *next;
} *entries;

/* Creates a temporary directory and returns its path. The argument is the parent directory. */
int run_make_scratch(struct call *call)
{
	const char *parent = call_read_text(call);
	struct entry *entry;
	int rc = call_check(call);

	if (rc != 0)
		return rc;
	entry = calloc(1, sizeof(*entry));
	if (!entry)
		return error_raise(&call->err, ERR_MEMORY);
	if (!scratch_make(&entry->scratch, &throw_away, parent, NULL)) {
		rc = error_raise(&call->err, ERR_HOME_UNUSABLE, parent, strerror(errno));
		error_advise(
		    &call->err, "Set the property java.io.tmpdir to a directory on a local disk.");
		free(entry);
		return rc;
	}
	entry->next = entries;
	entries = entry;
	call_write_text(call, entry->scratch.path);
	return 0;
}

static void remove_at(struct entry **link)
{
	struct entry *entry = *link;

	*link = entry->next;
	(void)scratch_remove(&entry->scratch);
	scratch_done(&entry->scratch);
	free(entry);
}

/* Removes a temporary directory. The argument is a path that run_make_scratch() returned. */
int run_remove_scratch(struct call *call)
{
	const char *path = call_read_text(call);
	struct entry **link = &entries;

	while (*link && strcmp((*link)->scratch.path, path) != 0)
		link = &(*link)->next;
	if (*link)
		remove_at(link);
	return 0;
}

void scratch_remove_all(void)
{
	while (entries)
		remove_at(&entries);
}
