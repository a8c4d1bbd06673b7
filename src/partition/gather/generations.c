/*
 * This file replays a cluster's audit logs to find which generation of a user each HSM has.
 *
 * An HSM that joined later never logged the user's creation. It has the generation that was current
 * when it joined, unless its backup might have come from an HSM that missed the deletion. Deleted
 * HSMs are replayed too, because their copies outlive them.
 */
#include "partition/gather/generations.h"

#include "base/array.h"
#include "base/error.h"

#include <stdlib.h>
#include <string.h>

#define GENERATION_UNKNOWN (-1)

struct replayed_hsm {
	int64_t partition;
	int generation;
	/* True if the HSM might have an earlier user, and a backup might have copied that user. */
	bool spreads_namesake;
};

struct replay {
	struct replayed_hsm *hsms;
	size_t count;
	int generation;
	bool is_deleted; /* True between a deletion and the next creation. */
};

static struct replayed_hsm *find_hsm(const struct replay *replay, int64_t partition)
{
	for (size_t i = 0; i < replay->count; i++) {
		if (replay->hsms[i].partition == partition)
			return &replay->hsms[i];
	}
	return NULL;
}

/* Returns NULL if memory runs out. */
static struct replayed_hsm *find_or_add_hsm(struct replay *replay, int64_t partition)
{
	struct replayed_hsm *found = find_hsm(replay, partition), *grown;

	if (found)
		return found;
	grown = array_grow(replay->hsms, replay->count, sizeof(*grown));
	if (!grown)
		return NULL;
	replay->hsms = grown;
	grown[replay->count] = (struct replayed_hsm){.partition = partition};
	return &grown[replay->count++];
}

static void begin_generation(struct replay *replay)
{
	replay->generation++;
	for (size_t i = 0; i < replay->count; i++)
		replay->hsms[i].spreads_namesake = false;
}

static void replay_event(struct replay *replay, struct replayed_hsm *hsm, int opcode)
{
	switch (opcode) {
	case AUDIT_DELETE_USER:
	case AUDIT_CREATE_USER:
	case AUDIT_CREATE_CO:
		if (opcode == AUDIT_DELETE_USER && !replay->is_deleted)
			begin_generation(replay);
		replay->is_deleted = opcode == AUDIT_DELETE_USER;
		hsm->generation = replay->generation;
		hsm->spreads_namesake = false;
		break;
	case AUDIT_RESTORE_END:
		for (size_t i = 0; i < replay->count; i++)
			hsm->spreads_namesake |= replay->hsms[i].spreads_namesake;
		hsm->generation = hsm->spreads_namesake ? GENERATION_UNKNOWN : replay->generation;
		break;
	default:
		/* A backup copies the HSM that logs it. A stored merge can have any HSM's user. */
		hsm->spreads_namesake = hsm->generation != replay->generation;
	}
}

static int generation_of(const struct replay *replay, const struct partition *member)
{
	const struct replayed_hsm *hsm = find_hsm(replay, member->row.id);

	return hsm ? hsm->generation : GENERATION_UNKNOWN;
}

static uint32_t find_same(const struct change_log *log, const struct replay *replay, uint32_t hsms)
{
	uint32_t same = hsms;

	for (size_t i = 0; i < log->count; i++) {
		const int generation = generation_of(replay, &log->members[i]);

		if (!(hsms & MEMBER_BIT(i)) || generation == GENERATION_UNKNOWN)
			continue;
		for (size_t j = 0; j < log->count; j++) {
			if (generation_of(replay, &log->members[j]) == generation)
				same |= MEMBER_BIT(j);
		}
	}
	return same;
}

static bool is_relevant(const struct audit_row *event, const char *username)
{
	return event->opcode == AUDIT_BACKUP_END || event->opcode == AUDIT_RESTORE_END ||
	       ((AUDIT_BIT(event->opcode) & LOGGED_USER_CHANGES) &&
		   strcmp(event->username, username) == 0);
}

int generations_add_same(
    const struct change_log *log, const char *username, uint32_t *hsms, struct error *err)
{
	struct replay replay = {.hsms = NULL};
	int rc = 0;

	for (size_t i = log->n_events; rc == 0 && i > 0; i--) {
		const struct audit_row *event = &log->events[i - 1];
		struct replayed_hsm *hsm;

		if (!is_relevant(event, username))
			continue;
		hsm = find_or_add_hsm(&replay, event->partition);
		if (hsm)
			replay_event(&replay, hsm, event->opcode);
		else
			rc = error_raise(err, ERR_MEMORY);
	}
	if (rc == 0)
		*hsms = find_same(log, &replay, *hsms);
	free(replay.hsms);
	return rc;
}
