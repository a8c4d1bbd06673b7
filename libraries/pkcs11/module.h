/*
 * The state of the module in its process: what C_Initialize opens, and the sessions over it.
 *
 * Each call of the application holds the mutex of application.h, except while a key is being used.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_MODULE_H
#define LOCALHSM_LIBRARIES_PKCS11_MODULE_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/hash-table.h"
#include "libraries/pkcs11/cryptoki.h"
#include "libraries/pkcs11/result.h"
#include "localhsm/application.h"
#include "localhsm/certificate.h"
#include "localhsm/cipher.h"
#include "localhsm/digest.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct connection;
struct mechanism;

/* The application's sessions, for all slots. */
#define SESSIONS_MAX 1024

/* A message, and what is done to it; there can be one of each kind in a session. */
struct operation {
	const struct mechanism *mechanism; /* NULL: none is active */
	struct key_wanted wanted; /* its key, and the module's changes when it was opened */
	uint64_t changes;
	struct key_use *use;         /* it makes or checks signatures */
	struct cipher *cipher;       /* it encrypts, decrypts, or makes codes */
	struct digest *digest;       /* of a message that comes in pieces */
	bool has_begun;              /* a piece has come */
	unsigned char *iv;           /* the application's place for the HSM's IV; or NULL */
	struct result refusal;       /* what the call that has the data answers */
	struct error *refusal_cause; /* from cause_save, if there is a refusal */
	struct error *deferred;      /* why its key could not be opened, or NULL */
	size_t overhead; /* the bytes that encryption added: they do not count against the limit */
	size_t taken;    /* the bytes of all pieces so far */
};

struct session {
	bool is_open, is_rw;
	uint16_t turn; /* so that the handle of one that was closed is not that of the next */
	size_t slot;
	struct hash_link link; /* in module.open */
	struct operation sign, verify, digest, encrypt, decrypt;
	/* Session keys that were made here, and end with it. */
	TAILQ_HEAD(owned_keys, owned_key) own;
	/* C_FindObjects: what is still to be told. */
	bool is_finding;
	uint64_t *found;
	size_t n_found, n_returned;
};

/* A key as it was read last: applications ask for one attribute at a time. */
struct known_key {
	bool is_known;
	size_t slot;
	struct key_view view;
};

/* What a slot keeps of certificates: see certificate-store.c. */
struct known_certificates {
	bool is_known;
	size_t slot, count;
	struct certificate *certificates;
};

struct module {
	struct application application; /* each of its clusters is a slot */
	bool is_open;
	bool logs_all; /* the log is to have each call */
	struct session sessions[SESSIONS_MAX];
	size_t first_free;            /* all sessions before it are open */
	struct hash_table open;       /* the open sessions, by slot */
	struct hash_table owned_keys; /* of all sessions, by object */
	/*
	 * Sessions that ended with a login when the estate was opened again, and a bit for each of
	 * their slots. Until the application closes them, it may take new ones for logged in.
	 */
	uint64_t n_lost, lost_logins;
	struct known_key known;
	struct known_certificates certificates;
	uint64_t changes; /* how often all that was known was let go of */
};
extern struct module module;
#define SLOT_BIT(slot) (UINT64_C(1) << (slot) % 64)

/* module.c */

/* Once, before any other use of the module. */
void module_init(void);
/* Opens the configuration and connects to every cluster. After a failure, call module_close. */
struct result module_open(void);
void module_close(void);

/* session.c */

struct result session_open(CK_SLOT_ID slot_id, CK_FLAGS flags, CK_SESSION_HANDLE *handle);
void session_close(struct session *session);
/* The same without a word to the HSMs. The session must be open. */
void session_drop(struct session *session);
void session_close_all(size_t slot);
#define refuse_read_only()                                                                         \
	refuse(CKR_SESSION_READ_ONLY,                                                              \
	    "The session is read-only" FIX                                                         \
	    "Open it with CKF_RW_SESSION. CloudHSM requires that even to create a session key")
/* From now on the key ends with the session. */
struct result session_own(struct session *session, uint64_t handle);
/* After a key was destroyed, by this session or another. */
void session_disown(size_t slot, uint64_t handle);
/* CKR_SESSION_HANDLE_INVALID */
struct result session_find(CK_SESSION_HANDLE handle, struct session **session);
struct result session_info(const struct session *session, CK_SESSION_INFO *info);
/* "user:password" */
struct result session_login(
    const struct session *session, CK_USER_TYPE type, const unsigned char *pin, CK_ULONG len);
struct result session_logout(const struct session *session);
struct connection *session_connection(const struct session *session);
void operation_end(struct operation *operation);

/* operation.c */

struct result operation_check_idle(const struct operation *operation);
struct result operation_check_length(const struct operation *operation, size_t len, CK_RV code);
struct result operation_refuse_inactive(void);
/* A single-part call after pieces, and a piece for a single-part mechanism. */
struct result operation_refuse_whole(void);
struct result operation_refuse_pieces(const struct operation *operation, CK_RV code);

/* cache.c */

/*
 * Opens operation->wanted for an Init function. Free *use with key_use_free. *cause is the engine's
 * error, or ERR_OK. With --disable-validate-key-at-init it succeeds for a key that must not be
 * used: then *use stays NULL, and cache_recheck_key refuses.
 */
struct result cache_open_key(const struct session *session, struct operation *operation,
    struct key_use **use, enum error_code *cause);
/*
 * Before an operation goes on: whether its key may still be used, if anything has changed since. If
 * not, the operation ends.
 */
struct result cache_recheck_key(const struct session *session, struct operation *operation);
/* Reports operation->deferred, and ends the operation. */
struct result cache_refuse_deferred(struct operation *operation);
/* After what no other process can see: a login, a change to a session key. */
void cache_clear(void);

/* slot.c */

/* CKR_SLOT_ID_INVALID */
struct result slot_find(CK_SLOT_ID id, size_t *slot);
struct result slot_info(CK_SLOT_INFO *info);
struct result slot_token_info(size_t slot, CK_TOKEN_INFO *info);
/* Text of a fixed length, padded with blanks. */
void fill_text(unsigned char *field, size_t size, const char *text);

/* output.c: the convention for buffers. Sets *given; out NULL asks for the length alone. */
struct result give(const void *data, size_t len, unsigned char *out, CK_ULONG *given);
/* The same without the data. needed counts bytes, or the elements of a list. */
struct result give_length(size_t needed, const void *out, CK_ULONG *given);

#endif
