/* Declares the checks that run when a key policy is set. */
#ifndef LOCALHSM_API_KMS_POLICY_CHECK_H
#define LOCALHSM_API_KMS_POLICY_CHECK_H

#include "base/arn.h"
#include "base/attributes.h"
#include "base/identity.h"
#include "json/json.h"

struct error;

/*
 * IAM accepts a single value wherever it accepts an array. policy_first() and policy_next() iterate
 * over either form, and return NULL at the end.
 */
static inline const struct json *policy_first(const struct json *list)
{
	return list && json_type_of(list) == JSON_ARRAY ? json_first(list) : list;
}

static inline const struct json *policy_next(const struct json *list, const struct json *at)
{
	return at == list ? NULL : json_next(at);
}

/*
 * A hypothetical PutKeyPolicy request from the current caller. The lockout safety check tests
 * whether a new key policy would allow this request.
 */
struct policy_request {
	const char *region, *account, *key_arn;
	char root_arn[ARN_IAM_SIZE];
	struct identity caller;
};

/*
 * Checks the syntax of a key policy. Also checks that each principal's ARN is in the same AWS
 * partition as the key. Returns ERR_KMS_POLICY or ERR_KMS_ARN if the policy is invalid.
 */
MUST_CHECK int policy_check_form(
    const struct json *policy, const struct policy_request *request, struct error *err);

/*
 * Counts a policy's characters as AWS does for its quota: without the whitespace between tokens,
 * and with the account ID in place of each principal that is an account's root ARN.
 */
MUST_CHECK int policy_counted_size(const struct json *policy, size_t *size, struct error *err);

/*
 * Returns true if a key policy allows the caller to call PutKeyPolicy. The policy must have passed
 * policy_check_form(). By default, a condition that localhsm can't evaluate is treated as true in
 * an Allow statement and as false in a Deny statement.
 */
bool policy_allows_change(const struct json *policy, const struct policy_request *request);
/*
 * Returns false if no caller in any account could call PutKeyPolicy. The policy must have passed
 * policy_check_form().
 */
bool policy_allows_some_change(const struct json *policy, const struct policy_request *request);

/* Pattern matching and condition evaluation (policy-condition.c). */

/* Returns true if 'text' matches an IAM pattern, which can contain the wildcards '*' and '?'. */
bool policy_matches(const char *pattern, const char *text, bool ignores_case);
bool policy_is_operator(const char *name);
/*
 * Values for three-valued logic. They are ordered so that AND is the minimum and OR is the maximum.
 */
enum truth { TRUTH_NO, TRUTH_UNKNOWN, TRUTH_YES };
/* Evaluates a statement's Condition element. Returns TRUTH_YES if 'conditions' is NULL. */
enum truth policy_conditions_hold(
    const struct json *conditions, const struct policy_request *request);

#endif
