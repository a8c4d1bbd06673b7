/* AWS Signature Version 4, in the header Authorization or in the query of a presigned URL. */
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
	SIGNATURE_UNCHECKED, /* for lack of memory */
};

struct signature_check {
	const struct secret *secret;
	const char *service; /* that the credential must be scoped to; NULL: any */
	int64_t now;
	/* Why it is refused, in AWS's words. It has no character that XML would have to escape. */
	char reason[256];
};

/* Any access key id is accepted. */
enum signature_verdict signature_verify(
    const struct request *request, struct signature_check *check);

#endif
