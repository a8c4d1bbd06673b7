/* What the ACTIVE HSMs of a cluster hold, while its inventory is read, and the repair of that. */
#ifndef LOCALHSM_LAB_CHECK_CONTENTS_H
#define LOCALHSM_LAB_CHECK_CONTENTS_H

#include "base/bytes.h"
#include "base/error.h"
#include "lab/check/inventory.h"
#include "partition/merged/merged.h"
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

struct contents {
	struct store *store;
	struct inventory *cluster;
	struct partition *hsms;
	size_t *places; /* of each of them in cluster->hsms */
	size_t n_hsms;
	struct merged_users users;
	struct merged_keys keys;
	struct event_history user_lives, key_lives;
	struct key_changes key_changes;
};

/* contents.c: adds users, keys and policies to an inventory that has its HSMs. */
MUST_CHECK int inventory_read_contents(
    struct store *store, struct inventory *inventory, struct error *err);

/* repair.c, repair-key.c: these set the command and the advice of an inconsistent item. */

MUST_CHECK int repair_user(struct contents *contents, const struct merged_user *user,
    struct spread *item, struct error *err);
/* key is as the first HSM that has it holds it. */
MUST_CHECK int repair_key(struct contents *contents, const struct key_object *key,
    struct spread *item, struct error *err);

struct difference;
struct repair {
	const struct contents *contents;
	struct bytes command, advice;
	bool has_fix;
};
/* Adds a command of cloudhsm-cli. Before the first one, it clears faults that would defeat it. */
void repair_add_fix(struct repair *repair, const struct difference *fix);
/* Moves the texts to the item if rc is 0, and frees them otherwise. Returns rc, or ERR_MEMORY. */
MUST_CHECK int repair_finish(struct repair *repair, int rc, struct spread *item, struct error *err);
/* The latest event about a user, or with username "" about a key. NULL if there is none. */
const struct audit_word *repair_last_event(
    const struct event_history *history, const char *username, uint64_t handle);

#endif
