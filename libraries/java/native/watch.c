/* This file counts the provider's calls for the production warnings of 'localhsm run'. */
#include "libraries/java/native/call.h"

#include "base/names.h"
#include "base/text.h"

#include <string.h>

#define LABEL_CONDITION "attr.label="
#define REFERENCE_CONDITION "key-reference="

static const struct {
	const char *operation;
	enum risk_request type;
} requests[] = {
    {"signature", RISK_REQUEST_USE},
    {"cipher", RISK_REQUEST_USE},
    {"random", RISK_REQUEST_USE},
    {"wrap", RISK_REQUEST_USE},
    {"extract", RISK_REQUEST_USE},
    {"agree-in-clear", RISK_REQUEST_USE},
    {"generate", RISK_REQUEST_CREATE},
    {"generate-pair", RISK_REQUEST_CREATE},
    {"import", RISK_REQUEST_CREATE},
    {"agree", RISK_REQUEST_CREATE},
    {"derive", RISK_REQUEST_CREATE},
    {"unwrap", RISK_REQUEST_CREATE},
};

/* A lookup by key reference doesn't count, because it needs no search. */
static void count_search(const struct call *call, const struct list *conditions)
{
	uint32_t hash = names_hash(bytes_text(call->response), call->response->len);
	const char *label = "";

	for (size_t i = 0; i < conditions->count; i++) {
		const char *condition = conditions->strings[i];

		if (starts_with(condition, REFERENCE_CONDITION))
			return;
		if (starts_with(condition, LABEL_CONDITION))
			label = condition + strlen(LABEL_CONDITION);
		hash ^= names_hash_text(condition);
	}
	risk_count_search(call->application, hash, label);
}

void watch_call(const char *operation, struct call *call, bool has_results, int rc)
{
	struct list conditions = {.count = 0};

	if (rc == ERR_USER_REQUIRED || rc == ERR_CRYPTO_USER_REQUIRED)
		risk_count_missing_login(call->application, false);
	if (rc != 0)
		return;
	for (size_t i = 0; i < ARRAY_LENGTH(requests); i++) {
		if (strcmp(operation, requests[i].operation) == 0)
			risk_count_request(call->application, requests[i].type);
	}
	if (strcmp(operation, "find") == 0)
		call_read_list(call, &conditions);
	if (has_results && (strcmp(operation, "find") == 0 || strcmp(operation, "labels") == 0))
		count_search(call, &conditions);
}

void watch_key(const struct call *call, uint64_t reference, enum risk_event event)
{
	risk_track_key(call->application, call->application->connection, reference, event);
}
