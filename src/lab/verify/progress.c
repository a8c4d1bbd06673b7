/*
 * Reads the runbook's records of the copies that it created. Unlike the results file, these records
 * cover every plan that has run in the directory. scripts/migrate/runbook/state.py writes them.
 */
#include "lab/verify/private.h"

#include "base/error.h"
#include "base/files.h"
#include "base/text.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void warn_unreadable(struct verification *verification, const char *cause)
{
	verify_add_finding(
	    verification, &(struct verify_finding){TOPIC_RESULTS, false,
			      "The runbook's saved progress couldn't be read, so the copies that "
			      "earlier plans created might not have been compared.",
			      pool_text(&verification->pool, cause)});
}

/* Each line begins with the references of a key and its copy. A crash can truncate the last line.
 */
static void read_record(struct verification *verification, const char *path)
{
	struct error failure = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (file_exists(path) && file_read_regular(path, FILE_SIZE_MAX, &text, &failure) != 0)
		warn_unreadable(verification, failure.text);
	for (const char *line = bytes_text(&text), *end; (end = strchr(line, '\n')) != NULL;
	     line = end + 1) {
		struct recorded_copy record = {0};
		const char *rest = verify_parse_reference(line, &record.original);

		if (rest && *rest == ' ' && verify_parse_reference(rest + 1, &record.copy))
			*POOL_ADD(&verification->pool, verification->recorded_copies,
			    verification->n_recorded_copies) = record;
	}
	bytes_done(&text);
}

void verify_read_progress(struct verification *verification)
{
	struct pool *pool = &verification->pool;
	const char *plan = verification->plan_file.path, *id = verification->destination.id;
	const char *state = pool_format(pool, "%.*sstate", (int)file_directory_length(plan), plan);
	struct dirent **entries = NULL;
	const int count = id ? scandir(state, &entries, NULL, alphasort) : 0;

	if (count < 0 && errno != ENOENT && errno != ENOTDIR)
		warn_unreadable(verification, pool_format(pool, "%s: %s", state, strerror(errno)));
	for (int i = 0; i < count; i++) {
		if (starts_with(entries[i]->d_name, verification->mode))
			read_record(verification,
			    pool_format(pool, "%s/%s/keys-%s", state, entries[i]->d_name, id));
		free(entries[i]);
	}
	free(entries);
}
