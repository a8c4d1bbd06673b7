/*
 * This header declares the table of the operations that each type of user can perform, and of the
 * quorum that protects each operation. All permission checks use this table, and
 * localhsm-permissions(7) is generated from it.
 */
#ifndef LOCALHSM_PARTITION_RULES_PERMISSION_H
#define LOCALHSM_PARTITION_RULES_PERMISSION_H

#include "base/error.h"
#include "localhsm/quorum.h"

#include <stddef.h>

/* Classifies the caller by role, and by relationship to the affected user or key. */
enum caller {
	CALLER_NOBODY,            /* Not logged in. */
	CALLER_UNACTIVATED_ADMIN, /* Not logged in, and the cluster isn't activated yet. */
	CALLER_ADMIN,             /* An admin whose username isn't "admin". */
	CALLER_FIRST_ADMIN,       /* The admin whose username is "admin". */
	/* A crypto user who doesn't fit any of the more specific categories below. */
	CALLER_CRYPTO_USER,
	CALLER_SELF,   /* A user who is acting on their own account. */
	CALLER_OWNER,  /* The owner of the key. */
	CALLER_SHAREE, /* A user that the key is shared with. */
	CALLER_READER, /* A crypto user who accesses another user's public key. */
	/*
	 * A crypto user who can't see the key, because it belongs to another user and isn't shared.
	 */
	CALLER_STRANGER,
	CALLERS
};

/* The type of object that an operation applies to. */
enum permission_subject { ABOUT_HSM, ABOUT_USER, ABOUT_KEY };

enum permission {
	PERMIT_ACTIVATE,
	PERMIT_HSM_INFO,
	PERMIT_MTLS_DEREGISTER,
	PERMIT_MTLS_GET_LEVEL,
	PERMIT_MTLS_LIST,
	PERMIT_MTLS_REGISTER,
	PERMIT_MTLS_SET_LEVEL,
	PERMIT_SIGN,
	PERMIT_VERIFY,
	PERMIT_KEY_DELETE,
	PERMIT_KEY_MAKE,
	PERMIT_KEY_EXPORT,
	PERMIT_KEY_IMPORT,
	PERMIT_KEY_SEE,
	PERMIT_KEY_EXTRACT,
	PERMIT_KEY_INSERT,
	PERMIT_KEY_SET_ATTRIBUTE,
	PERMIT_KEY_SET_TRUSTED,
	PERMIT_KEY_SHARE,
	PERMIT_KEY_UNSHARE,
	PERMIT_KEY_UNWRAP,
	PERMIT_KEY_UNWRAP_WITH,
	PERMIT_KEY_WRAP,
	PERMIT_KEY_WRAP_UNDER,
	PERMIT_LOGIN,
	PERMIT_LOGOUT,
	PERMIT_TOKEN_DELETE,
	PERMIT_TOKEN_ADMIN,
	PERMIT_TOKEN_KEY,
	PERMIT_TOKEN_REGISTRATION,
	PERMIT_TOKEN_LIST,
	PERMIT_QUORUM_LIST_VALUES,
	PERMIT_QUORUM_SET_VALUE,
	PERMIT_USER_CHANGE_MFA,
	PERMIT_USER_CHANGE_PASSWORD,
	PERMIT_USER_REGISTER,
	PERMIT_USER_CREATE,
	PERMIT_USER_DELETE,
	PERMIT_USER_LIST,
	PERMIT_USER_EXTRACT,
	PERMIT_USER_INSERT,
	PERMISSIONS
};

/*
 * Whether an operation makes persistent changes. During an in-place migration, the cluster is in
 * limited-write mode and rejects such operations. Logins, session keys, and cryptographic
 * operations continue to work.
 */
enum permission_write { READS, WRITES, WRITES_TOKEN_KEYS };

struct permission_rule {
	/*
	 * The command that this rule applies to. A prefix can be used to cover a group of commands.
	 * If several prefixes match a command, the longest one wins.
	 */
	const char *command;
	/*
	 * Distinguishes the rules of a command that has several, by naming what this rule applies
	 * to, such as "the payload key". NULL if the command has only one rule.
	 */
	const char *what;
	enum permission_subject about;
	enum permission_write writes;
	unsigned who; /* The allowed callers, as a mask of (1 << enum caller). */
	/* Mask of the callers who need quorum approval if a quorum is set for 'service'. */
	unsigned guarded;
	enum quorum_service service;
	/*
	 * The errors to return when permission is denied:
	 * - 'role_refusal' if the caller has the wrong role.
	 * - 'refusal' if the role is correct, but the caller has no access to this user or key.
	 * - 'unseen' if the caller can't see the key.
	 */
	enum error_code role_refusal, refusal, unseen;
};
const struct permission_rule *permission_rule(enum permission permission);

/*
 * Stores in 'list' the permissions that the command 'path' requires, and returns their number.
 * Returns 0 for a command that doesn't involve an HSM.
 */
size_t permissions_of(const char *path, enum permission list[PERMISSIONS]);

/* Returns a display name such as "admin" or "shared user". */
const char *caller_name(enum caller caller);
/*
 * Returns true if this type of caller can occur in rules about the given type of object. For
 * example, CALLER_OWNER occurs only in rules about keys.
 */
bool caller_is_about(enum caller caller, enum permission_subject about);

/* Returns ERR_OK if the caller is allowed, and otherwise the error to report. */
enum error_code permission_check(enum permission permission, enum caller caller);
/*
 * Works like permission_check(), but checks only the caller's role. Use it before the key has been
 * loaded.
 */
enum error_code permission_check_role(enum permission permission, enum caller caller);
/*
 * Returns true if the operation is blocked for all users while the cluster migrates to a new HSM
 * type (limited-write mode). Set 'token_key' to true if the operation affects a token key.
 */
bool permission_is_limited(enum permission permission, bool token_key);
/* Returns true if the caller needs quorum approval for the operation when a quorum is enabled. */
bool permission_is_guarded(enum permission permission, enum caller caller);

#endif
