/*
 * This file records how a backup was made when the cluster's HSMs were inconsistent. The record is
 * stored as text. Its first line is the ID of the HSM that was copied. Each further line describes
 * an item that the HSM was missing, in the form "<kind> <reference> <length> <name>".
 *
 * Each such backup is also recorded in the journal. Most backups run in the background, so they
 * wouldn't otherwise appear there.
 */
#include "estate/backup/origin.h"

#include "base/array.h"
#include "base/error.h"
#include "partition/partition.h"
#include "store/rows/journal.h"
#include "store/rows/origin.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/*
 * Maximum number of missing users, keys, and other items to name in a log message. 'localhsm
 * report' lists all of them.
 */
#define LOGGED_MAX 10

static const char *const subjects[COPY_KINDS] = {
    [COPY_MIGRATION] = "A migrated HSM",
    [COPY_ROLLBACK] = "A rolled-back HSM",
    [COPY_CLONE] = "The first HSM",
    [COPY_NEW_HSM] = "A new HSM",
    [COPY_BACKUP] = "A backup",
};

void estate_set_copy_logger(struct estate *estate, const struct copy_logger *logger)
{
	estate->whole->copy_logger = *logger;
}

static int print(const struct backup_origin *origin, struct bytes *text, struct error *err)
{
	bytes_append_format(text, "%s\n", origin->hsm_id);
	for (size_t i = 0; i < origin->lacks.count; i++) {
		const struct lack *lack = &origin->lacks.items[i];

		bytes_append_format(text, "%d %" PRIu64 " %zu %s\n", (int)lack->kind,
		    lack->reference, strlen(lack->name), lack->name);
	}
	return bytes_failed(text) ? error_raise(err, ERR_MEMORY) : 0;
}

static int parse_lack(const char **at, struct lacks *lacks, struct error *err)
{
	char *rest = NULL;
	const uint64_t kind = strtoull(*at, &rest, 10);
	const uint64_t reference = strtoull(rest, &rest, 10);
	const size_t len = strtoul(rest, &rest, 10);

	if (kind >= LACK_KINDS || *rest++ != ' ' || strnlen(rest, len) < len || rest[len] != '\n')
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "the record of a backup's missing data is invalid");
	*at = rest + len + 1;
	return lacks_add(lacks, (enum lack_kind)kind, reference, rest, len)
		   ? 0
		   : error_raise(err, ERR_MEMORY);
}

int origin_parse(const char *text, struct backup_origin *origin, struct error *err)
{
	const size_t len = strcspn(text, "\n");
	int rc = 0;

	*origin = (struct backup_origin){.hsm_id = ""};
	if (len > RESOURCE_ID_MAX || text[len] != '\n')
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "the record of a backup's missing data is invalid");
	memcpy(origin->hsm_id, text, len);
	for (text += len + 1; rc == 0 && *text != '\0';)
		rc = parse_lack(&text, &origin->lacks, err);
	return rc;
}

static void write_lacks(const struct backup_origin *origin, struct bytes *out)
{
	const struct lacks *lacks = &origin->lacks;

	bytes_append_format(out, "is a copy of %s, and is missing", origin->hsm_id);
	for (size_t i = 0; i < lacks->count && i < LOGGED_MAX; i++) {
		bytes_append_text(out, i > 0 ? ", " : " ");
		lack_write(&lacks->items[i], LACK_AS_OBJECT, out);
	}
	if (lacks->count > LOGGED_MAX)
		bytes_append_format(out, ", and %zu more", lacks->count - LOGGED_MAX);
}

/*
 * Logs that a backup or a new HSM was created from inconsistent HSMs. A copy that lacks nothing is
 * the leniency MERGED_BACKUP, which strict mode meets only in a backup that was taken earlier.
 */
static void log_copy(struct estate *estate, enum copy_kind kind, const char *cluster_id,
    const struct backup_origin *origin)
{
	const struct copy_logger *logger = &estate->whole->copy_logger;
	struct bytes warning = BYTES_INIT;

	if (origin->lacks.count == 0 && !estate_is_strict(estate)) {
		logger->log(logger->context, NULL);
		return;
	}
	bytes_append_format(&warning, "%s of %s ", subjects[kind], cluster_id);
	if (origin->lacks.count == 0)
		bytes_append_text(&warning,
		    "comes from a backup of inconsistent HSMs that was taken while strict mode was "
		    "off. On AWS, such a backup might be a copy of an outdated HSM");
	else
		write_lacks(origin, &warning);
	if (!bytes_failed(&warning))
		logger->log(logger->context, bytes_text(&warning));
	bytes_done(&warning);
}

static int record_copy(struct estate *estate, enum copy_kind kind, const char *cluster_id,
    const struct backup_origin *origin, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	if (estate->whole->copy_logger.log)
		log_copy(estate, kind, cluster_id, origin);
	if (estate->whole->journal != JOURNAL_ON)
		return 0;
	rc = print(origin, &text, err);
	if (rc == 0)
		rc =
		    store_note_add(estate->store, origin->lacks.count > 0 ? NOTE_LACKS : NOTE_MERGE,
			cluster_id, bytes_text(&text), kind, err);
	bytes_done(&text);
	return rc;
}

int origin_save(struct estate *estate, const char *cluster_id, int64_t frozen,
    const struct backup_origin *origin, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc = print(origin, &text, err);

	if (rc == 0)
		rc = store_origin_put(estate->store, frozen, bytes_text(&text), err);
	bytes_done(&text);
	return rc != 0 || !cluster_id ? rc
				      : record_copy(estate, COPY_BACKUP, cluster_id, origin, err);
}

/* Reporting that a new HSM was restored from a backup of an inconsistent cluster */

static enum copy_kind kind_of(const struct cluster_row *cluster, const struct backup_row *backup)
{
	if (cluster_state_is_migrating(cluster->state))
		return cluster->state == CLUSTER_MODIFY_IN_PROGRESS ? COPY_MIGRATION
								    : COPY_ROLLBACK;
	return strcmp(backup->cluster_id, cluster->cluster_id) == 0 ? COPY_NEW_HSM : COPY_CLONE;
}

/*
 * Filters 'lacks', which lists the items that the HSM 'to' is missing. A key is removed from the
 * list if background synchronization will copy it from the HSM 'from'.
 */
static int remove_keys_synced_from(const struct partition *from, const struct partition *to,
    struct lacks *lacks, struct error *err)
{
	struct lacks kept = {NULL, 0};
	struct key_ref *synced_keys = NULL;
	size_t count = 0;
	int rc = lacks->count > 0
		     ? partition_keys_to_synchronise(from, to, &synced_keys, &count, err)
		     : 0;

	for (size_t i = 0; rc == 0 && i < lacks->count; i++) {
		const struct lack *lack = &lacks->items[i];
		const bool will_be_synced =
		    lack->kind == LACK_KEY && array_find(&lack->reference, synced_keys, count,
						  sizeof(*synced_keys), compare_references);

		if (!will_be_synced &&
		    !lacks_add(&kept, lack->kind, lack->reference, lack->name, strlen(lack->name)))
			rc = error_raise(err, ERR_MEMORY);
	}
	free(synced_keys);
	lacks_done(lacks);
	*lacks = kept;
	return rc;
}

/*
 * Filters 'lacks', which lists the items that a new HSM is missing. A key is removed from the list
 * if background synchronization will copy it from another HSM. While an HSM type migration is being
 * rolled back, we consider only HSMs that have the same type as the new one.
 */
static int remove_keys_synced_later(struct estate *estate, const char *cluster_id,
    enum copy_kind kind, const struct partition *made, struct lacks *lacks, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, cluster_id, &hsms, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct partition other;

		if (hsms[i].state != HSM_ACTIVE)
			continue;
		rc = partition_open(estate->store, hsms[i].partition, &other, err);
		if (rc == 0 && (kind != COPY_ROLLBACK || other.row.type == made->row.type))
			rc = remove_keys_synced_from(&other, made, lacks, err);
	}
	free(hsms);
	return rc;
}

int origin_record_restore(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, const struct partition *made, struct error *err)
{
	const enum copy_kind kind = kind_of(cluster, backup);
	struct backup_origin origin;
	char *text = NULL;
	bool lacked_nothing;
	int rc;

	/* An HSM that is restored from its own backup loses nothing. */
	if (cluster_state_is_migrating(cluster->state) &&
	    strcmp(backup->backup_id, cluster->rollback_backup) != 0)
		return 0;
	rc = store_origin_get(estate->store, backup->partition, &text, err);
	if (rc != 0 || !text)
		return rc;
	rc = origin_parse(text, &origin, err);
	lacked_nothing = origin.lacks.count == 0;
	if (rc == 0)
		rc = remove_keys_synced_later(
		    estate, cluster->cluster_id, kind, made, &origin.lacks, err);
	if (rc == 0 && (lacked_nothing || origin.lacks.count > 0))
		rc = record_copy(estate, kind, cluster->cluster_id, &origin, err);
	lacks_done(&origin.lacks);
	free(text);
	return rc;
}
