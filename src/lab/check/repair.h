/* The repair of what the HSMs of a cluster disagree on. */
#ifndef LOCALHSM_LAB_CHECK_REPAIR_H
#define LOCALHSM_LAB_CHECK_REPAIR_H

#include "base/bytes.h"
#include "base/error.h"
#include "lab/check/checker.h"
#include "store/rows/audit.h"

/* Events of a cluster's audit logs, which are read when they are first needed. */
struct event_history {
	struct audit_words words;
	bool is_read;
};

/* Changes of keys and refusals in all audit logs: by key, then the newest first. */
struct key_changes {
	struct audit_row *rows;
	size_t count;
	bool is_read;
};

struct repairer {
	const struct inventory *cluster;
	struct event_history user_lives, key_lives;
	struct key_changes key_changes;
};

/* repair-key.c: sets the command and the advice of the inconsistent key of that index. */
MUST_CHECK int repair_key(struct repairer *repairer, size_t index, struct error *err);

struct difference;
struct repair {
	const struct repairer *repairer;
	struct bytes command, advice;
	bool has_fix;
};
/* Adds a command of cloudhsm-cli. Before the first one, it clears faults that would defeat it. */
void repair_add_fix(struct repair *repair, const struct difference *fix);
/* Moves the texts to the item. Returns rc, or ERR_MEMORY. */
MUST_CHECK int repair_finish(struct repair *repair, int rc, struct spread *item, struct error *err);
/* The latest event about a user, or with username "" about a key. NULL if there is none. */
const struct audit_word *repair_last_event(
    const struct event_history *history, const char *username, uint64_t handle);

#endif
