/*
 * Implements the KMS policy lockout safety check. The check verifies that a new key policy still
 * allows the caller to call PutKeyPolicy. The caller is assumed to be an administrator, who has
 * every permission that the policy grants to the account.
 */
#include "api/kms/policy-check.h"

#include "base/guess.h"

#include <stdio.h>
#include <string.h>

static bool any_matches(const struct json *patterns, const char *text, bool ignores_case)
{
	for (const struct json *at = policy_first(patterns); at; at = policy_next(patterns, at)) {
		if (policy_matches(json_string(at), text, ignores_case))
			return true;
	}
	return false;
}

static bool names_caller(const struct json *principals, const struct identity *caller)
{
	char in_any_path[IDENTITY_ARN_SIZE];

	if (any_matches(principals, caller->arn, false) ||
	    any_matches(principals, caller->principal, false))
		return true;
	/*
	 * If the path of the caller's IAM role is unknown, match the role by name only. This is
	 * safe because role names are unique within an account.
	 */
	(void)snprintf(in_any_path, sizeof(in_any_path), "arn:*:iam::%s:role/*/%s", caller->account,
	    caller->name);
	for (const struct json *at = policy_first(principals); at && caller->is_path_unknown;
	    at = policy_next(principals, at)) {
		if (policy_matches(in_any_path, json_string(at), false))
			return true;
	}
	return false;
}

static bool covers_principal(const struct json *statement, const struct policy_request *request)
{
	const struct json *named = json_member(statement, "Principal");
	const struct json *principals = named ? named : json_member(statement, "NotPrincipal");
	const struct json *list =
	    json_string(principals) ? principals : json_member(principals, "AWS");
	bool has_caller = names_caller(list, &request->caller);

	/*
	 * A statement with NotPrincipal applies to everyone except the listed principals. To be
	 * exempt, the caller must be listed. Listing only the caller's account isn't enough.
	 */
	if (!named)
		return !has_caller;
	return has_caller || any_matches(list, request->root_arn, false) ||
	       any_matches(list, request->account, false);
}

/*
 * Returns true if a policy statement applies to the action or resource in 'text'. 'element' is the
 * statement's Action or Resource, and 'negation' is its NotAction or NotResource. If 'negation' is
 * present, the statement applies to everything that 'negation' doesn't match.
 */
static bool covers(
    const struct json *element, const struct json *negation, const char *text, bool ignores_case)
{
	return negation ? !any_matches(negation, text, ignores_case)
			: any_matches(element, text, ignores_case);
}

static bool covers_action(const struct json *statement)
{
	return covers(json_member(statement, "Action"), json_member(statement, "NotAction"),
	    "kms:PutKeyPolicy", true);
}

static bool is_allow(const struct json *statement)
{
	return strcmp(json_text(statement, "Effect"), "Allow") == 0;
}

static enum truth applies(const struct json *statement, const struct policy_request *request)
{
	if (!covers_principal(statement, request) || !covers_action(statement) ||
	    !covers(json_member(statement, "Resource"), json_member(statement, "NotResource"),
		request->key_arn, false))
		return TRUTH_NO;
	return policy_conditions_hold(json_member(statement, "Condition"), request);
}

bool policy_allows_change(const struct json *policy, const struct policy_request *request)
{
	const struct json *list = json_member(policy, "Statement");
	bool is_allowed = false;

	for (const struct json *at = policy_first(list); at; at = policy_next(list, at)) {
		const bool allows = is_allow(at);
		enum truth truth = applies(at, request);

		if (truth == TRUTH_UNKNOWN && !guess_holds(GUESS_KMS_POLICY_CONDITIONS))
			truth = allows ? TRUTH_NO : TRUTH_YES;
		if (allows)
			is_allowed = is_allowed || truth != TRUTH_NO;
		else if (truth == TRUTH_YES)
			return false;
	}
	return is_allowed;
}

/*
 * Returns true if a statement can apply to a caller that isn't a service. Its resources and
 * conditions aren't matched, because they refer to the user's real account. A statement without any
 * resource has no effect.
 */
static bool can_cover_someone(const struct json *statement)
{
	const struct json *principals = json_member(statement, "Principal");

	if (!json_member(statement, "Resource") && !json_member(statement, "NotResource"))
		return false;
	if (!principals || json_string(principals))
		return true;
	for (const struct json *kind = json_first(principals); kind; kind = json_next(kind)) {
		if (strcmp(json_name(kind), "Service") != 0 && policy_first(kind))
			return true;
	}
	return false;
}

static bool always_covers_everyone(const struct json *statement, const char *key_arn)
{
	const struct json *principals = json_member(statement, "Principal");

	/* The only wildcard that a principal can have is "*", so only that one matches "". */
	return any_matches(json_string(principals) ? principals : json_member(principals, "AWS"),
		   "", false) &&
	       any_matches(json_member(statement, "Resource"), key_arn, false) &&
	       !json_first(json_member(statement, "Condition"));
}

bool policy_allows_some_change(const struct json *policy, const struct policy_request *request)
{
	const struct json *list = json_member(policy, "Statement");
	bool is_allowed = false;

	for (const struct json *at = policy_first(list); at; at = policy_next(list, at)) {
		if (!covers_action(at))
			continue;
		if (is_allow(at))
			is_allowed = is_allowed || can_cover_someone(at);
		else if (always_covers_everyone(at, request->key_arn))
			return false;
	}
	return is_allowed;
}
