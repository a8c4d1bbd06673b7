/*
 * Calls of AWS's services, as their clients see them: operations by their names, JSON in and JSON
 * out, in the protocol's form (JSON 1.1: times are seconds since 1970). There are the control
 * plane, cloudhsmv2 (2017-04-28), whose operations do what is in estate.h and resource.h, kms
 * (2014-11-01), and cloudhsm (2014-05-30), which is CloudHSM Classic.
 */
#ifndef LOCALHSM_API_H
#define LOCALHSM_API_H

#include "base/attributes.h"
#include "base/error.h"
#include "localhsm/resource.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct api_service;
struct api_shape;
struct bytes;
struct estate;
struct json;

/* Another format than JSON for the inputs and answers of api_call. */
struct api_codec {
	/* The tree that the input has in JSON; NULL on failure, with the reason. */
	struct json *(*read)(const struct bytes *input, const struct api_shape *shape, char *reason,
	    size_t reason_size);
	/* Not called for an operation that is void. */
	void (*write)(const struct json *answer, struct bytes *output);
};

/* Who calls, and whom. */
struct api_caller {
	const char *source_ip;             /* for the record: "127.0.0.1" */
	const char *user_agent;            /* the same: "localhsm/0.1.0" */
	const char *region;                /* that the call is about; NULL: that of the estate */
	const struct api_service *service; /* NULL: api_cloudhsmv2 */
	const char *request_id;            /* a UUID; NULL: a new one */
	bool is_own; /* a tool of localhsm: it keeps all texts, and meets no fault of a drill */
	const struct api_codec *codec; /* NULL: JSON */
	/* Optional. It gets the checked input before the operation does, and may refuse the call.
	 */
	int (*prepare)(const struct api_caller *caller, struct estate *estate,
	    const char *operation, const struct json *input, struct error *err);
	const void *context; /* for prepare */
};

/*
 * Calls an operation ("CreateHsm"). input is an object; members that the operation does not know
 * are passed over. *answer, an object, is for the caller to free.
 *
 * Fails with ERR_API_*: also _UNKNOWN_OPERATION, _SERIALIZATION for a member of a wrong type, and
 * _ENDPOINT for a region that does not exist. When the estate itself fails the error is that of the
 * estate. Where AWS sends an exception without a message, the text is our advice. In strict mode it
 * is empty, and the advice is the hint.
 *
 * A call is recorded when it is over, whatever came of it, unless the operation is unknown, the
 * estate failed, or it is read-only and the setting logs is "changes". The record is a transaction
 * of its own and is left out when it cannot be written: what a call did is done by then, and
 * reading must be possible where nothing can be written.
 *
 * Nothing of a call stays in the estate: the next may be about another region. Threads that call at
 * the same time need an estate each, from estate_open.
 */
MUST_CHECK int api_call_tree(struct estate *estate, const struct api_caller *caller,
    const char *operation, const struct json *input, struct json **answer, struct error *err);

/*
 * The same for the network, in the caller's format. An empty input is an object without members;
 * ERR_API_SERIALIZATION for one that cannot be read. On success the answer is appended to output,
 * JSON on one line. While the journal is on, the call is an entry of it before this returns.
 */
MUST_CHECK int api_call(struct estate *estate, const struct api_caller *caller,
    const char *operation, const struct bytes *input, struct bytes *output, struct error *err);

/*
 * The service's name for an error of a call: "CloudHsmInvalidRequestException". An error of the
 * estate itself is a "CloudHsmInternalFailureException", the only one that is the service's fault.
 */
const char *api_exception_name(enum error_code code);

/* For how long calls are recorded, in days of the estate's clock, and how many at most. */
#define API_LOG_DAYS 90
#define API_LOG_MAX 100000

/* Which calls a look at the record is about; 0 and NULL: all. */
struct api_log_filter {
	const char *event_name; /* the operation */
	int64_t since;          /* microseconds since 1970 */
	uint64_t newest;        /* so many at most, the newest */
};
/*
 * Hands the records of calls of all regions to each, the oldest first: JSON objects in the format
 * of CloudTrail, on one line. Ends with the first that each answers an error to. Reads a page at a
 * time.
 */
MUST_CHECK int api_log_read(struct estate *estate, const struct api_log_filter *filter,
    int (*each)(void *to, const char *record, struct error *err), void *to, struct error *err);
/* The earliest time that api_log_read shows. */
int64_t api_log_since(struct estate *estate, const struct api_log_filter *filter);
/* If the cap may have dropped calls made since that time: the time of the oldest left. Or 0. */
MUST_CHECK int api_log_dropped(
    struct estate *estate, int64_t since, int64_t *before, struct error *err);

#endif
