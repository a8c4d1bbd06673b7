/* Maps localhsm's internal errors to the HSM return codes that Client SDK 3 reports. */
#include "commands/sdk3/sdk3.h"

#define CAUSES(...) ((const enum error_code[]){__VA_ARGS__, ERR_OK})
#define HSM_ERROR "HSM Error"

struct row {
	struct sdk3_code code;
	/* Errors that map to this code, terminated by ERR_OK. May be NULL. */
	const enum error_code *causes;
};

static const struct row rows[] = {
    {{0x00, "HSM Return", "SUCCESS"}},
    {{0x1b, "CSP Error", "ERR_BAD_PKCS_DATA"}, CAUSES(ERR_SIGNATURE)},
    {{0x90, HSM_ERROR, "Invalid session handle passed in the command"}},
    {{0x9d, HSM_ERROR, "user isn't initialized or user with this name doesn't exist"},
	CAUSES(ERR_LOGIN_UNKNOWN)},
    {{0xa3, HSM_ERROR, "RET_USER_LOGIN_FAILURE"},
	CAUSES(ERR_CREDENTIALS, ERR_USER_LOCKED, ERR_NOT_ACTIVATED, ERR_MFA_REQUIRED)},
    {{0xa8, HSM_ERROR, "Invalid object handle is passed to this operation"},
	CAUSES(ERR_KEY_NOT_SINGLE)},
    {{0xb3, HSM_ERROR, "This operation violates the current configured/FIPS policies"},
	CAUSES(ERR_POLICY, ERR_LIMITED_WRITE, ERR_MECHANISM, ERR_KEY_SIZE, ERR_PUBLIC_EXPONENT)},
    {{0xbb, HSM_ERROR,
	 "HSM is already busy generating the keys(or random bytes) for another request."},
	CAUSES(ERR_THROTTLED)},
    {{0xc6, HSM_ERROR, "Key Access is denied"},
	CAUSES(ERR_KEY_NOT_OWNER, ERR_KEY_NOT_EXTRACTABLE, ERR_KEY_NOT_PERMITTED,
	    ERR_KEY_NOT_DESTROYABLE, ERR_KEY_NOT_MODIFIABLE, ERR_WRAP_TRUSTED)},
    {{0xce, HSM_ERROR, "This user doesn't exist"},
	CAUSES(ERR_USER_UNKNOWN, ERR_OWNER_MISSING, ERR_SHAREE_MISSING)},
    {{0xdb, HSM_ERROR, "Invalid User Type."}, CAUSES(ERR_USER_TYPE, ERR_SHARE_ROLE)},
    {{0x30000085, "HSM CLUSTER ERROR", "Server in cluster is unavailable"},
	CAUSES(ERR_KEY_AVAILABILITY, ERR_TOO_FEW_HSMS, ERR_ANSWER_LOST, ERR_HSM_REFUSED)},

    /*
     * We don't know which numbers AWS uses for the following errors, so these numbers are
     * placeholders. The messages are also unconfirmed, except for RET_MXN_AUTH_FAILED.
     */
    {{0xe0, HSM_ERROR, "RET_MXN_AUTH_FAILED"},
	CAUSES(ERR_QUORUM_REQUIRED, ERR_QUORUM_FAILED, ERR_QUORUM_SIGNATURE, ERR_QUORUM_TOO_FEW,
	    ERR_QUORUM_NO_SIGNATURES, ERR_QUORUM_EXPIRED)},
    {{0xe1, HSM_ERROR, "No user is logged in to do this operation"},
	CAUSES(ERR_NOT_LOGGED_IN, ERR_USER_REQUIRED)},
    {{0xe2, HSM_ERROR, "The current logged in user is not authorized to do this operation"},
	CAUSES(ERR_ADMIN_REQUIRED, ERR_CRYPTO_USER_REQUIRED)},
    {{0xe3, HSM_ERROR, "The user is already logged in"},
	CAUSES(ERR_ALREADY_LOGGED_IN, ERR_USER_LOGGED_IN)},
    {{0xe4, HSM_ERROR, "A user with this name already exists"}, CAUSES(ERR_USER_EXISTS)},
    {{0xe5, HSM_ERROR, "The user owns keys"}, CAUSES(ERR_USER_OWNS_KEYS)},
    {{0xe6, HSM_ERROR, "The limit of the partition is reached"},
	CAUSES(ERR_USER_LIMIT, ERR_KEY_LIMIT, ERR_QUORUM_TOKEN_LIMIT)},
    /* This row must be last. It is the fallback for all other HSM errors. */
    {{0xef, HSM_ERROR, "Invalid input is passed to this operation"}},
};

/*
 * Returns true if, on AWS, the error would come from an HSM rather than from the client. The HSM
 * errors have consecutive codes (see errors.def). Three errors about local files fall in the same
 * range, so we exclude them.
 */
static bool is_hsm_error(int rc)
{
	return rc >= ERR_CREDENTIALS && rc < ERR_API_INVALID_REQUEST && rc != ERR_PEM_INVALID &&
	       rc != ERR_TOKEN_FILE && rc != ERR_APPROVAL_FILE;
}

const struct sdk3_code *sdk3_code_of(int rc)
{
	if (rc == 0)
		return &rows[0].code;
	for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
		for (size_t j = 0; rows[i].causes && rows[i].causes[j] != ERR_OK; j++) {
			if ((int)rows[i].causes[j] == rc)
				return &rows[i].code;
		}
	}
	return is_hsm_error(rc) ? &rows[ARRAY_LENGTH(rows) - 1].code : NULL;
}

const struct sdk3_code *sdk3_code_numbered(uint64_t number)
{
	for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
		if (rows[i].code.number == number)
			return &rows[i].code;
	}
	return NULL;
}

bool sdk3_code_is_guessed(const struct sdk3_code *code)
{
	return code->number == 0xb3 || code->number == 0xc6 ||
	       (code->number >= 0xe0 && code->number <= 0xef);
}

bool sdk3_code_is_generic(const struct sdk3_code *code)
{
	return code == &rows[ARRAY_LENGTH(rows) - 1].code;
}
