/*
 * This header defines the global state of the PKCS #11 library, including its sessions.
 *
 * C_Initialize calls module_open(), which connects to each configured cluster. Each cluster is one
 * slot, and all sessions of a slot share one connection and one login. C_Finalize calls
 * module_close(). Every exported function enters through call.h, and every failure is logged where
 * it occurs (see result.h).
 *
 * The mutex in application.h protects this state. Each call holds the mutex, except while it
 * computes a result with a key or waits for a key to become available.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_MODULE_H
#define LOCALHSM_LIBRARIES_PKCS11_MODULE_H

#include "base/error.h"
#include "base/hash-table.h"
#include "libraries/pkcs11/cryptoki.h"
#include "libraries/pkcs11/result.h"
#include "localhsm/application.h"
#include "localhsm/certificate.h"
#include "localhsm/digest.h"
#include "localhsm/key.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct connection;
struct mechanism;

/* Maximum number of open sessions, across all slots. */
#define SESSIONS_MAX 1024

/* The state of a cryptographic operation. A session can have one active operation of each type. */
struct operation {
	const struct mechanism *mechanism; /* NULL if the operation is not active. */
	struct key_wanted wanted;          /* Identifies the key and what it will be used for. */
	/*
	 * The value of module.cache_generation when the key was loaded. If the counter has changed
	 * since then, the key might have been modified or deleted, and must be validated again.
	 */
	uint64_t cache_generation;
	struct key_use *use;   /* The loaded key, for signing or verification. */
	struct cipher *cipher; /* The cipher state, for encryption, decryption, or a MAC. */
	struct digest *digest; /* The running hash of the message. */
	bool has_updates;      /* True after the first call to an Update function. */
	/* The application's buffer for the IV that the HSM generates, or NULL. */
	unsigned char *iv;
	bool has_zero_iv; /* True for a CKM_AES_GCM decryption whose IV is all zeros. */
	/*
	 * An error that a function such as C_EncryptInit detected but postponed, or RESULT_OK. The
	 * error is returned by the first call that passes data, such as C_Encrypt.
	 */
	struct result refusal;
	/* The details of the postponed error in 'refusal', or NULL. */
	struct error *refusal_cause;
	/*
	 * The error from validating the key, or NULL. With --disable-validate-key-at-init,
	 * functions such as C_SignInit save the error here, and a later call returns it.
	 */
	struct error *deferred;
	/*
	 * For decryption, the size of the padding, IV, and tag in the ciphertext. These bytes don't
	 * count toward the mechanism's input length limit.
	 */
	size_t overhead;
	size_t total_len; /* Total length of the data from all Update calls so far. */
};

struct session {
	bool is_open, is_rw;
	/*
	 * A counter that is part of the session handle. It is incremented each time this structure
	 * is reused, so that a stale handle doesn't match the new session.
	 */
	uint16_t generation;
	/*
	 * The number of running calls. Another thread can close the session while a call has
	 * released the mutex, so the structure is cleared and reused only when this number is 0.
	 */
	unsigned n_calls;
	size_t slot;
	struct hash_link link; /* Link in the module.open hash table. */
	struct operation sign, verify, digest, encrypt, decrypt;
	/*
	 * The session keys that were created in this session. They are destroyed when the session
	 * closes.
	 */
	TAILQ_HEAD(owned_keys, owned_key) owned_keys;
	/* The state of an active search. C_FindObjects returns the object IDs in 'found'. */
	bool is_finding;
	bool has_early_search; /* True if a search failed for lack of a login, until one works. */
	uint64_t *found;
	size_t n_found, n_returned;
	/* The remaining fields are set only under 'localhsm run', by watch.c. */
	pid_t thread; /* The thread that last started an operation, or 0. */
	/* True if this session made the slot's most recent login, or the logout that followed. */
	bool has_logged_in, has_logged_out;
	bool lost_login; /* True if this session was open when another session logged out. */
};

/* Caches the most recently read key, because applications often read one attribute at a time. */
struct key_cache {
	bool is_valid;
	size_t slot;
	struct key_view view;
};

/* Caches the certificates of one slot for certificate-store.c. */
struct certificate_cache {
	bool is_valid;
	size_t slot, count;
	struct certificate *certificates;
};

struct module {
	struct application application; /* The connections to the clusters, one for each slot. */
	bool is_open;
	bool logs_all; /* True if successful calls are also logged. */
	struct session sessions[SESSIONS_MAX];
	size_t first_free;            /* Index at which to start searching for an unused session. */
	struct hash_table open;       /* The open sessions, indexed by slot. */
	struct hash_table owned_keys; /* The session keys of all sessions, indexed by object ID. */
	/*
	 * When the estate is reopened, for example after a snapshot is restored, all sessions and
	 * logins are lost. We keep track of these logins, because the application might assume that
	 * it is still logged in. 'n_lost' is the number of logged-in sessions that were lost.
	 * 'lost_logins' is a bit mask of their slots.
	 */
	uint64_t n_lost, lost_logins;
	struct key_cache last_key;
	struct certificate_cache certificates;
	uint64_t cache_generation; /* Number of times that the caches have been cleared. */
};
extern struct module module;
#define SLOT_BIT(slot) (UINT64_C(1) << (slot) % 64)

/* Initializes the global state. Call this function once, before any other use of 'module'. */
void module_init(void);
/* Reads the configuration and connects to every cluster. If this fails, call module_close(). */
struct result module_open(void);
void module_close(void);

/* The following session functions are implemented in session.c. */

struct result session_open(CK_SLOT_ID slot_id, CK_FLAGS flags, CK_SESSION_HANDLE *handle);
/*
 * Closes a session and destroys its session keys. Closing a slot's last session also logs the user
 * out. Does nothing if the session is already closed.
 */
void session_close(struct session *session);
/* Closes an open session without contacting the HSMs. */
void session_drop(struct session *session);
void session_close_all(size_t slot);
#define refuse_read_only()                                                                         \
	refuse(CKR_SESSION_READ_ONLY,                                                              \
	    "The session is read-only" FIX                                                         \
	    "Open it with CKF_RW_SESSION. CloudHSM requires that even to create a session key")
/*
 * Records that the session owns a session key, so that the key is destroyed when the session
 * closes.
 */
struct result session_own(struct session *session, uint64_t handle);
/* Removes a destroyed key from the list of the session that owned it. */
void session_disown(size_t slot, uint64_t handle);
/*
 * Looks up an open session. Returns CKR_SESSION_HANDLE_INVALID if there is none with this handle.
 */
struct result session_find(CK_SESSION_HANDLE handle, struct session **session);
/* Works like session_find(), and keeps the structure valid until session_end_call(). */
struct result session_begin_call(CK_SESSION_HANDLE handle, struct session **session);
/*
 * Returns the call's result. If the session was closed during the call, destroys any session keys
 * that the call created, and replaces a failure with CKR_SESSION_CLOSED.
 */
struct result session_end_call(struct session *session, struct result result);
CK_SESSION_HANDLE session_handle(const struct session *session);
struct result session_info(const struct session *session, CK_SESSION_INFO *info);
/* Implements C_Login. The PIN has the form "username:password". */
struct result session_login(
    struct session *session, CK_USER_TYPE type, const unsigned char *pin, CK_ULONG len);
struct result session_logout(const struct session *session);
struct connection *session_connection(const struct session *session);
/* Frees an operation's resources and marks the operation as inactive. */
void operation_end(struct operation *operation);

/* Returns CKR_OPERATION_ACTIVE if the operation is already active. */

struct result operation_check_idle(const struct operation *operation);
/*
 * Returns 'code' if 'len' exceeds the mechanism's limit for one call. The operation must be active.
 */
struct result operation_check_length(
    const struct operation *operation, size_t len, bool is_single_part, CK_RV code);
struct result operation_refuse_inactive(void);
/* Returns the error for a single-part call that follows an Update call. */
struct result operation_refuse_single_part(void);
/* Logs that the mechanism doesn't support multi-part operations, and returns 'code'. */
struct result operation_refuse_multipart(const struct operation *operation, CK_RV code);

/*
 * Loads and validates the key in operation->wanted, for a function such as C_SignInit. The caller
 * frees *use with key_use_free(). *cause receives the internal error code, or ERR_OK.
 *
 * If the client is configured with --disable-validate-key-at-init, errors that only an HSM can
 * detect are postponed. This function then succeeds and leaves *use NULL, and cache_recheck_key()
 * returns the error later.
 */
struct result cache_open_key(const struct session *session, struct operation *operation,
    struct key_use **use, enum error_code *cause);
/*
 * Checks that an operation's key is still usable, because the key might have been changed or
 * deleted since the operation started. Terminates the operation if the check fails.
 */
struct result cache_recheck_key(const struct session *session, struct operation *operation);
/*
 * Terminates the operation, and returns the key validation error that a function such as C_SignInit
 * saved in operation->deferred.
 */
struct result cache_refuse_deferred(struct operation *operation);
/*
 * Clears the cached keys and certificates. Most changes to the cluster clear the cache
 * automatically, but logins and changes to session keys don't. Call this function after either of
 * those.
 */
void cache_clear(void);

/* Converts a slot ID to an index. Returns CKR_SLOT_ID_INVALID if there is no such slot. */
struct result slot_find(CK_SLOT_ID id, size_t *slot);
struct result slot_info(CK_SLOT_INFO *info);
struct result slot_token_info(size_t slot, CK_TOKEN_INFO *info);
/* Copies a string into a fixed-length PKCS #11 field, and pads it with spaces. */
void slot_fill_text(unsigned char *field, size_t size, const char *text);

/*
 * Copies data to the application's buffer, following the PKCS #11 convention for output. *out_len
 * is the buffer's size on input, and the data's length on return. If 'out' is NULL, only the length
 * is returned.
 */
struct result output_copy(const void *data, size_t len, unsigned char *out, CK_ULONG *out_len);
/*
 * Sets *out_len to 'needed', which counts bytes or list elements. Returns CKR_BUFFER_TOO_SMALL if
 * 'out' is not NULL and the original *out_len was less than 'needed'.
 */
struct result output_length(size_t needed, const void *out, CK_ULONG *out_len);

#endif
