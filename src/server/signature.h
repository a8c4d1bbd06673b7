/* Verifies AWS Signature Version 4 in the Authorization header or in a presigned URL. */
#ifndef LOCALHSM_SERVER_SIGNATURE_H
#define LOCALHSM_SERVER_SIGNATURE_H

#include <stdint.h>

struct request;
struct secret;

enum signature_verdict {
	SIGNATURE_VALID,
	SIGNATURE_MISSING,
	SIGNATURE_INCOMPLETE,
	SIGNATURE_INVALID,
	SIGNATURE_UNCHECKED, /* The signature couldn't be checked because memory ran out. */
};

struct signature_check {
	const struct secret *secret;
	/* Service that the credential must be scoped to, or NULL to allow any. */
	const char *service;
	int64_t now;
	/* Receives the error message, worded like AWS's. The message never needs XML escaping. */
	char reason[256];
};

/* Verifies the request's signature with check->secret. Any access key ID is accepted. */
enum signature_verdict signature_verify(
    const struct request *request, struct signature_check *check);

#endif
