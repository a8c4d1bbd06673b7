/*
 * What one HSM lacks of what others of its cluster have. In strict mode a backup is a copy of one
 * HSM, so whatever is restored from it lacks the same.
 */
#ifndef LOCALHSM_LACK_H
#define LOCALHSM_LACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct estate;

/* Stored by these numbers: new ones go to the end. */
enum lack_kind {
	LACK_USER,
	LACK_PASSWORD,     /* it has an older one */
	LACK_REGISTRATION, /* the last change of a user's MFA or key for quorum */
	LACK_UNLOCKED,     /* the user is locked there */
	LACK_QUORUM_VALUE,
	LACK_MTLS,
	LACK_ANCHOR,
	LACK_KEY_CHANGE, /* the last change of a key's attributes or sharees */
	LACK_KEY,
	LACK_CERTIFICATE,
	LACK_USER_DELETION, /* it still has the user */
	LACK_KEY_DELETION,
	LACK_KINDS
};

struct lack {
	enum lack_kind kind;
	uint64_t reference; /* of a key */
	char *name;         /* a username, a label, a service, another reference; or "" */
};

struct lacks {
	struct lack *items;
	size_t count;
};
/* Copies len bytes of name. False if memory runs out. */
bool lacks_add(
    struct lacks *lacks, enum lack_kind kind, uint64_t reference, const char *name, size_t len);
void lacks_done(struct lacks *lacks);

/* "password", for JSON. */
const char *lack_kind_name(enum lack_kind kind);
/* "the last password of", which the name continues. */
const char *lack_kind_text(enum lack_kind kind);
/* Below LACK_KINDS, and another for each kind. The worst has 0. */
unsigned lack_kind_rank(enum lack_kind kind);
bool lack_is_of_key(const struct lack *lack);

enum lack_form {
	LACK_AS_OBJECT,  /* "the last password of bob" */
	LACK_AS_OUTCOME, /* "brought back an old password of bob" */
};
/* Names a key by its reference, because a label is anybody's text. */
void lack_write(const struct lack *lack, enum lack_form form, struct bytes *out);

/* What was copied from one HSM. The worst comes first. Stored by these numbers. */
enum copy_kind { COPY_MIGRATION, COPY_ROLLBACK, COPY_CLONE, COPY_NEW_HSM, COPY_BACKUP, COPY_KINDS };

/*
 * Logs the copies of HSMs that disagree, inside their transaction. Such a copy is made by whichever
 * process settles, and that may have neither a log nor a judge of leniencies.
 */
struct copy_logger {
	void *context;
	/* warning is NULL for a merge outside strict mode, which is logged as a leniency. */
	void (*log)(void *context, enum copy_kind kind, const char *warning);
};
void estate_set_copy_logger(struct estate *estate, const struct copy_logger *logger);

#endif
