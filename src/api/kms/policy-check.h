/* The checks of a key policy that is put. */
#ifndef LOCALHSM_API_KMS_POLICY_CHECK_H
#define LOCALHSM_API_KMS_POLICY_CHECK_H

#include "base/arn.h"
#include "base/attributes.h"
#include "base/identity.h"
#include "json/json.h"

#include <stdbool.h>

struct error;

/* Where IAM takes a list, it also takes a single value. Both step through either; NULL: no more. */
static inline const struct json *policy_first(const struct json *list)
{
	return list && json_type_of(list) == JSON_ARRAY ? json_first(list) : list;
}

static inline const struct json *policy_next(const struct json *list, const struct json *at)
{
	return at == list ? NULL : json_next(at);
}

/* The call of PutKeyPolicy that must stay possible. */
struct policy_request {
	const char *region, *account, *key_arn;
	char root_arn[ARN_IAM_SIZE];
	struct identity caller;
};

/* policy-form.c: ERR_KMS_POLICY unless it is a policy, with principals of the region's partition */
MUST_CHECK int policy_check_form(
    const struct json *policy, const struct policy_request *request, struct error *err);

/* policy-lockout.c: for a policy of the right form. What cannot be known favours the caller. */
bool policy_allows_change(const struct json *policy, const struct policy_request *request);

/* policy-condition.c */

/* With the wildcards * and ?. */
bool policy_matches(const char *pattern, const char *text, bool ignores_case);
bool policy_is_operator(const char *name);
/* In this order, "and" is the minimum and "or" the maximum. */
enum truth { TRUTH_NO, TRUTH_UNKNOWN, TRUTH_YES };
/* conditions: the member Condition of a statement, or NULL. */
enum truth policy_conditions_hold(
    const struct json *conditions, const struct policy_request *request);

#endif
