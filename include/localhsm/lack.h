/*
 * This header describes the data that one HSM is missing, compared with the other HSMs in its
 * cluster. Each missing item is called a "lack". In strict mode, a backup copies a single HSM, so
 * everything restored from the backup is missing the same items.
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
	/* The HSM missed the last change to a user's MFA or quorum signing key. */
	LACK_REGISTRATION,
	LACK_UNLOCKED, /* The user is locked on this HSM, but not on all HSMs. */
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
	uint64_t reference; /* The key reference, if the item is about a key. */
	char *name; /* A username, key label, quorum service, certificate reference, or "". */
};

struct lacks {
	struct lack *items;
	size_t count;
};
/*
 * Appends an item, with a copy of the first 'len' bytes of 'name'. Returns false if memory runs
 * out.
 */
bool lacks_add(
    struct lacks *lacks, enum lack_kind kind, uint64_t reference, const char *name, size_t len);
void lacks_done(struct lacks *lacks);

/* Returns the name used in JSON output, such as "password". */
const char *lack_kind_name(enum lack_kind kind);
/* Returns a phrase to print before the item's name, such as "the latest password of". */
const char *lack_kind_text(enum lack_kind kind);
/*
 * Returns the severity rank of a kind, where 0 is the most severe. Each kind has a different rank,
 * and all ranks are less than LACK_KINDS.
 */
unsigned lack_kind_rank(enum lack_kind kind);
bool lack_is_of_key(const struct lack *lack);

enum lack_form {
	LACK_AS_OBJECT,  /* For example, "the latest password of bob". */
	LACK_AS_OUTCOME, /* For example, "restored an old password of bob". */
};
/*
 * Appends a description of the item to 'out'. Keys are identified by reference, because a label is
 * untrusted text.
 */
void lack_write(const struct lack *lack, enum lack_form form, struct bytes *out);

/*
 * The reasons for copying an HSM, with the most serious first. These values are stored in the
 * database, so don't renumber them.
 */
enum copy_kind { COPY_MIGRATION, COPY_ROLLBACK, COPY_CLONE, COPY_NEW_HSM, COPY_BACKUP, COPY_KINDS };

/*
 * A callback that logs when a backup or a new HSM is copied from inconsistent HSMs. It runs inside
 * the transaction that makes the copy. The usual log isn't enough, because the copy is a background
 * task that can run in any process, even one without a client log or a strict-mode handler.
 */
struct copy_logger {
	void *context;
	/*
	 * 'warning' is NULL if the HSMs were merged because strict mode is off. The callback then
	 * logs that localhsm was more lenient than AWS.
	 */
	void (*log)(void *context, enum copy_kind kind, const char *warning);
};
void estate_set_copy_logger(struct estate *estate, const struct copy_logger *logger);

#endif
