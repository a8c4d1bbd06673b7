/*
 * Describes the data that one HSM is missing, compared with the other HSMs in its cluster. A struct
 * lack represents one missing item, such as a user or a key.
 *
 * This matters for backups. In localhsm's strict mode, a backup copies only one HSM, so a cluster
 * that is restored from the backup is missing the same items as that HSM.
 */
#ifndef LOCALHSM_LACK_H
#define LOCALHSM_LACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct estate;

/*
 * The kinds of data that an HSM can be missing. These values are stored in the database, so add new
 * ones at the end.
 */
enum lack_kind {
	LACK_USER,
	LACK_PASSWORD, /* The HSM has an outdated password for the user. */
	/*
	 * The HSM missed the latest change to the signing key that a user registered for MFA or
	 * quorum authentication.
	 */
	LACK_REGISTRATION,
	LACK_UNLOCKED, /* The user is locked out on this HSM, but not on some other HSM. */
	LACK_QUORUM_VALUE,
	LACK_MTLS,
	LACK_ANCHOR,
	LACK_KEY_CHANGE, /* The HSM missed the last change to a key's attributes or sharing. */
	LACK_KEY,
	LACK_CERTIFICATE,
	LACK_USER_DELETION, /* The HSM still has a user who was deleted. */
	LACK_KEY_DELETION,
	LACK_KINDS
};

struct lack {
	enum lack_kind kind;
	/* The key reference, if the missing item is a key or a change to a key. */
	uint64_t reference;
	/*
	 * Identifies the missing item by its username, key label, quorum service, or certificate
	 * reference. Empty if none of these applies.
	 */
	char *name;
};

struct lacks {
	struct lack *items;
	size_t count;
};
/*
 * Appends a missing item to the list. The first 'len' bytes of 'name' are copied. Returns false if
 * memory runs out.
 */
bool lacks_add(
    struct lacks *lacks, enum lack_kind kind, uint64_t reference, const char *name, size_t len);
void lacks_done(struct lacks *lacks);

/* Returns the name that JSON output uses for a kind of missing data, such as "password". */
const char *lack_kind_name(enum lack_kind kind);
/*
 * Returns a phrase that describes a kind of missing data, such as "the latest password of". The
 * caller appends the name of the user or key.
 */
const char *lack_kind_text(enum lack_kind kind);
/*
 * Ranks a kind of missing data by severity, from 0 (most severe) to LACK_KINDS - 1. No two kinds
 * have the same rank.
 */
unsigned lack_kind_rank(enum lack_kind kind);
bool lack_is_of_key(const struct lack *lack);

enum lack_form {
	LACK_AS_OBJECT,  /* A noun phrase, such as "the latest password of bob". */
	LACK_AS_OUTCOME, /* A verb phrase, such as "restored an old password of bob". */
};
/*
 * Describes an item that an HSM is missing, and appends the description to 'out'. Keys are
 * identified by key reference, because labels are untrusted text.
 */
void lack_write(const struct lack *lack, enum lack_form form, struct bytes *out);

/*
 * The operations that copy an HSM's contents. Reports list lost data in this order, so the most
 * serious cases come first. These values are stored in the database, so don't renumber them.
 */
enum copy_kind { COPY_MIGRATION, COPY_ROLLBACK, COPY_CLONE, COPY_NEW_HSM, COPY_BACKUP, COPY_KINDS };

/*
 * A callback that logs a warning when a backup or a new HSM is created from HSMs that are out of
 * sync. It is called inside the transaction that copies the data.
 *
 * A separate callback is needed because the copy is made by a background task. That task can run in
 * any process, including one that has no client log.
 */
struct copy_logger {
	void *context;
	/*
	 * Logs the warning. 'warning' is NULL if localhsm merged the data of all HSMs, which it
	 * does when strict mode is off. In that case, the callback should log that AWS might copy
	 * only one HSM.
	 */
	void (*log)(void *context, enum copy_kind kind, const char *warning);
};
void estate_set_copy_logger(struct estate *estate, const struct copy_logger *logger);

#endif
