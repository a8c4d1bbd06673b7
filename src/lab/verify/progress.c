/*
 * Reads the runbook's records of the copies that it created. Unlike the results file, these records
 * cover every plan that has run in the directory. state.py and ledger.py in scripts/migrate/runbook
 * write them. A last line without a newline is ignored, because a crash truncated it.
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

/* Returns the text of a record, which is empty if the file doesn't exist or can't be read. */
static const char *read_record(struct verification *verification, const char *path)
{
	struct error failure = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (file_exists(path) && file_read_regular(path, FILE_SIZE_MAX, &text, &failure) != 0)
		warn_unreadable(verification, failure.text);
	return pool_take(&verification->pool, &text);
}

/* Returns a copy of the next field of a line, and advances '*at' to the field after it. */
static const char *next_field(struct pool *pool, const char **at)
{
	const size_t len = strcspn(*at, " \n");
	const char *field = pool_format(pool, "%.*s", (int)len, *at);

	*at += len + ((*at)[len] == ' ');
	return field;
}

/* Each line begins with the references of a key and its copy. */
static void read_copies(struct verification *verification, const char *path)
{
	for (const char *line = read_record(verification, path), *end;
	    (end = strchr(line, '\n')) != NULL; line = end + 1) {
		struct recorded_copy record = {0};
		const char *rest;

		if (key_reference_parse(line, &record.original, &rest) && *rest == ' ' &&
		    key_reference_parse(rest + 1, &record.copy, &rest))
			*POOL_ADD(&verification->pool, verification->recorded_copies,
			    verification->n_recorded_copies) = record;
	}
}

static void add_other_destination(struct verification *verification, const char *destination)
{
	if (text_is_among(
		destination, verification->other_destinations, verification->n_other_destinations))
		return;
	*POOL_ADD(&verification->pool, verification->other_destinations,
	    verification->n_other_destinations) = destination;
	verify_warn(verification, TOPIC_PLAN,
	    "The runbook has also run with another destination (%s), which wasn't examined. "
	    "Restricting or deleting an original doesn't change its copy, so check whether that "
	    "destination has copies that you no longer want.",
	    destination);
}

/*
 * The line's fields are the destination, the item, a fingerprint, and the copy. The destination is
 * a cluster ID or "kms-REGION", except for the item "cluster".
 */
static void read_finished_item(
    struct verification *verification, const char *line, const char *current_destination)
{
	struct pool *pool = &verification->pool;
	const struct migration_plan *plan = &verification->plan;
	const char *destination = next_field(pool, &line);
	const char *item = next_field(pool, &line);
	uint64_t reference = 0;

	if (!starts_with(destination, "cluster-") && !starts_with(destination, "kms-"))
		return;
	if (strcmp(destination, current_destination) != 0) {
		add_other_destination(verification, destination);
	} else if (plan->kind == DESTINATION_KMS && starts_with(item, "key:") &&
		   key_reference_parse(item + strlen("key:"), &reference, NULL)) {
		struct planned_key *key = FIND_REFERENCE(plan->keys, plan->n_keys, reference);
		struct kms_key *copy;
		const char *fingerprint = next_field(pool, &line);
		const char *arn = next_field(pool, &line);

		if (key) {
			key->recorded_arn = arn;
			key->recorded_fingerprint =
			    strcmp(fingerprint, "-") != 0 ? fingerprint : NULL;
		}
		/* A key pair has two records with the same ARN, and the private key's is first. */
		copy = verify_find_kms_key(verification, arn);
		if (copy && copy->original == 0)
			copy->original = reference;
	}
}

/*
 * Reads the finished items of the plan's source cluster. Several twins can have that cluster's ID,
 * so a record names the one that the runbook used most recently.
 */
static void read_finished_items(struct verification *verification, const char *state)
{
	struct pool *pool = &verification->pool;
	const char *mode = verification->mode;
	const char *source = read_record(verification,
	    pool_format(pool, "%s/source-%s-%s", state, mode, verification->source.id));
	const char *path =
	    pool_format(pool, "%s/finished-%s-%s", state, mode, next_field(pool, &source));
	const char *destination =
	    verification->plan.kind == DESTINATION_KMS
		? pool_format(pool, "kms-%s", verification->destination.region)
		: or_empty(verification->destination.id);

	for (const char *line = read_record(verification, path), *end;
	    (end = strchr(line, '\n')) != NULL; line = end + 1)
		read_finished_item(verification, line, destination);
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
			read_copies(verification,
			    pool_format(pool, "%s/%s/keys-%s", state, entries[i]->d_name, id));
		free(entries[i]);
	}
	free(entries);
	read_finished_items(verification, state);
}
