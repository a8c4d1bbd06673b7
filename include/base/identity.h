/*
 * Describes the IAM identity that the simulator treats as the caller of every API request. The
 * user's real AWS credentials never affect this identity.
 */
#ifndef LOCALHSM_BASE_IDENTITY_H
#define LOCALHSM_BASE_IDENTITY_H

#include "base/arn.h"

#define IDENTITY_DEFAULT_RESOURCE "user/admin"
#define IDENTITY_DEFAULT "arn:aws:iam::111122223333:" IDENTITY_DEFAULT_RESOURCE

/* IAM's maximum lengths for names and paths. */
#define IDENTITY_NAME_MAX 64
#define IDENTITY_PATH_MAX 512
#define IDENTITY_ARN_SIZE (ARN_IAM_SIZE + IDENTITY_PATH_MAX)

struct identity {
	enum identity_kind { IDENTITY_USER, IDENTITY_ROLE, IDENTITY_ROOT } kind;
	char account[ACCOUNT_SIZE];
	char name[IDENTITY_NAME_MAX + 1]; /* name of the user or role */
	/* The ARN that STS reports. For a role, this is the ARN of the assumed-role session. */
	char arn[IDENTITY_ARN_SIZE];
	char principal[IDENTITY_ARN_SIZE]; /* IAM ARN of the user or role itself */
	/* True if the identity was parsed from a session ARN, which omits the role's path. */
	bool is_path_unknown;
	char id[ARN_IAM_SIZE]; /* the UserId that STS reports */
};

/* The unique ID that every simulated role has. The value is an example from AWS's documentation. */
#define IDENTITY_ROLE_ID "AROADBQP57FF2AEXAMPLE"

/*
 * Parses the ARN of an IAM user, a role, an assumed-role session, or an account's root user.
 * Returns false if 'text' is not such an ARN. In the result, the account ID is replaced with
 * 'account', and the partition is replaced with the one that contains 'region'.
 */
bool identity_read(
    const char *text, const char *region, const char *account, struct identity *identity);

#endif
