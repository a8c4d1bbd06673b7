/*
 * Describes the data that one HSM is missing, compared with the other HSMs in its cluster. A struct
 * lack represents one missing item, such as a user or a key.
 *
 * This matters for backups. A backup copies only one HSM, so a cluster that is restored from the
 * backup is missing the same items as that HSM.
 */
#ifndef LOCALHSM_LACK_H
#define LOCALHSM_LACK_H

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct estate;

/*
 * The kinds of data that one HSM can be missing when a cluster's HSMs are out of sync. These values
 * are stored in the database, so add new ones at the end.
 */
enum lack_kind {
	LACK_USER,
	LACK_PASSWORD, /* The HSM has an outdated password for the user. */
	/*
	 * The HSM has an outdated version of a user's registered public key, which is used for MFA
	 * or quorum authentication.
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
	 * The name of the item that the HSM is missing: a username, a key label, a quorum service,
	 * or a certificate reference. Empty if the item has no name.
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

/*
 * Returns the JSON name, such as "password", for a kind of data that an out-of-sync HSM is missing.
 */
const char *lack_kind_name(enum lack_kind kind);
/*
 * Returns the start of a phrase that describes what an out-of-sync HSM is missing, such as "the
 * latest password of". The caller appends the name of the user or key.
 */
const char *lack_kind_text(enum lack_kind kind);
/*
 * Returns how serious it is for an HSM to be missing this kind of data. The rank ranges from 0
 * (most serious) to LACK_KINDS - 1, and each kind has a different rank.
 */
unsigned lack_kind_rank(enum lack_kind kind);
bool lack_is_of_key(const struct lack *lack);

enum lack_form {
	/*
	 * The text names the data that an out-of-sync HSM is missing, such as "the latest password
	 * of bob".
	 */
	LACK_AS_OBJECT,
	/*
	 * The text states the result of copying an out-of-sync HSM, such as "restored an old
	 * password of bob".
	 */
	LACK_AS_OUTCOME,
};
/*
 * Appends to 'out' a description of an item that an HSM is missing. A key is identified by its key
 * reference instead of its label, because labels are untrusted input.
 */
void lack_write(const struct lack *lack, enum lack_form form, struct bytes *out);

/*
 * The operations that copy an HSM's contents. Copying an out-of-sync HSM can lose data. Reports
 * list such losses in the order of this enum, which puts the most serious first. The values are
 * stored in the database, so don't renumber them.
 */
enum copy_kind { COPY_MIGRATION, COPY_ROLLBACK, COPY_CLONE, COPY_NEW_HSM, COPY_BACKUP, COPY_KINDS };

/*
 * A callback that logs a warning when a backup or a new HSM is created from HSMs that are out of
 * sync. It is called inside the transaction that copies the data.
 *
 * Backups and HSMs are created by a background task, which may run in a process that hasn't opened
 * the client log. The warning therefore can't use the ordinary log callback.
 */
struct copy_logger {
	void *context;
	/*
	 * Logs a warning that a backup or a new HSM was created from out-of-sync HSMs.
	 *
	 * 'warning' is the message to log. It is NULL if the copy lacks nothing, in which case the
	 * callback should warn that AWS might copy an outdated HSM.
	 */
	void (*log)(void *context, const char *warning);
};
void estate_set_copy_logger(struct estate *estate, const struct copy_logger *logger);

#endif
