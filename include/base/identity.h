/* The IAM identity that makes the calls of an estate. Credentials never choose it. */
#ifndef LOCALHSM_BASE_IDENTITY_H
#define LOCALHSM_BASE_IDENTITY_H

#include "base/arn.h"

#include <stdbool.h>

#define IDENTITY_DEFAULT_RESOURCE "user/admin"
#define IDENTITY_DEFAULT "arn:aws:iam::111122223333:" IDENTITY_DEFAULT_RESOURCE

/* IAM's limits. */
#define IDENTITY_NAME_MAX 64
#define IDENTITY_PATH_MAX 512
#define IDENTITY_ARN_SIZE (ARN_IAM_SIZE + IDENTITY_PATH_MAX)

struct identity {
	enum identity_kind { IDENTITY_USER, IDENTITY_ROLE, IDENTITY_ROOT } kind;
	char account[ACCOUNT_SIZE];
	char name[IDENTITY_NAME_MAX + 1];  /* of the user or the role */
	char arn[IDENTITY_ARN_SIZE];       /* as STS shows it: for a role, that of its session */
	char principal[IDENTITY_ARN_SIZE]; /* of the user or the role itself */
	bool is_path_unknown;              /* a session's ARN does not show the path of its role */
	char id[ARN_IAM_SIZE];             /* STS's UserId */
};

/* The id of every role, from AWS's documentation. */
#define IDENTITY_ROLE_ID "AROADBQP57FF2AEXAMPLE"

/*
 * Reads the ARN of a user, a role, a role's session or an account's root. The identity gets the
 * region's partition and this account in place of the ARN's. False for another text.
 */
bool identity_read(
    const char *text, const char *region, const char *account, struct identity *identity);

#endif
