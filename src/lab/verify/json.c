/* Writes the result of 'localhsm verify' as JSON. */
#include "lab/verify/private.h"

#include "lab/document/columns.h"

static const char *result_name(enum result result)
{
	static const char *const names[RESULTS] = {
	    [RESULT_MISSING] = "missing",
	    [RESULT_DIFFERS] = "differs",
	    [RESULT_UNPROVED] = "unproved",
	    [RESULT_EXTRA] = "extra",
	    [RESULT_SAME] = "same",
	};

	return names[result];
}

const char *verify_topic_name(enum topic topic)
{
	static const char *const topics[] = {
	    [TOPIC_LISTS] = "lists",
	    [TOPIC_CLUSTER] = "cluster",
	    [TOPIC_TRANSPORT_KEY] = "transport-key",
	    [TOPIC_NEW_KEYS] = "new-keys",
	    [TOPIC_USERS] = "users",
	    [TOPIC_QUORUM] = "quorum",
	    [TOPIC_MTLS] = "mtls",
	    [TOPIC_PLAN] = "plan",
	    [TOPIC_RESULTS] = "results",
	};

	return topics[topic];
}

/* Returns the JSON name of a final state, or NULL for STATE_NONE. */
static const char *state_name(enum final_state state)
{
	static const char *const names[FINAL_STATES] = {
	    [STATE_MISSING_DATA] = "gap",
	    [STATE_FAILED] = "failed",
	    [STATE_VERIFIED] = "met",
	    [STATE_VERIFIED_BY_RUNBOOK] = "met",
	    [STATE_UNVERIFIABLE] = "limit",
	    [STATE_NOT_REQUIRED] = "waived",
	};

	return names[state];
}

#define STATES_COLUMNS(X, IF)                                                                      \
	X(NUMBER, "proved-by-lists", states[STATE_VERIFIED])                                       \
	X(NUMBER, "proved-by-run", states[STATE_VERIFIED_BY_RUNBOOK])                              \
	X(NUMBER, "not-proved", states[STATE_UNVERIFIABLE])                                        \
	X(NUMBER, "waived", states[STATE_NOT_REQUIRED])                                            \
	X(NUMBER, "failed", states[STATE_FAILED])                                                  \
	X(NUMBER, "gaps", states[STATE_MISSING_DATA])
JSON_ROW(put_states, STATES_COLUMNS, const size_t *states)

#define OUTCOMES_COLUMNS(X, IF)                                                                    \
	X(NUMBER, "verified", verification->key_outcomes[COUNTED_AS_VERIFIED])                     \
	X(NUMBER, "not-verified", verification->key_outcomes[COUNTED_AS_NOT_VERIFIED])             \
	X(NUMBER, "excluded", verification->key_outcomes[COUNTED_AS_EXCLUDED])                     \
	X(NUMBER, "cannot-be-migrated", verification->key_outcomes[COUNTED_AS_UNMOVABLE])          \
	X(NUMBER, "failed", verification->key_outcomes[COUNTED_AS_FAILED])                         \
	X(NUMBER, "unknown", verification->key_outcomes[COUNTED_AS_UNKNOWN])                       \
	X(NUMBER, "only-on-source", verification->keys_only_on_source)
JSON_ROW(put_outcomes, OUTCOMES_COLUMNS, const struct verification *verification)

#define COUNTS_COLUMNS(X, IF)                                                                      \
	X(OBJECT, "keys", put_states, verification->key_states)                                    \
	X(OBJECT, "users", put_states, verification->user_states)                                  \
	X(OBJECT, "key-outcomes", put_outcomes, verification)
JSON_ROW(put_counts, COUNTS_COLUMNS, const struct verification *verification)

#define STATE_COLUMNS(X)                                                                           \
	X(NONEMPTY, "end", state_name(row->state))                                                 \
	X(NONEMPTY, "waiver", waiver_name(row->waiver))

#define INPUT_COLUMNS(X, IF)                                                                       \
	X(TEXT, "path", input->path)                                                               \
	X(TEXT, "sha256", input->sha256)                                                           \
	IF(input->date != 0, TIME, "date", input->date)
JSON_ROW(put_input, INPUT_COLUMNS, const struct input_file *input)

#define INPUTS_COLUMNS(X, IF)                                                                      \
	X(OBJECT, "plan", put_input, &verification->plan_file)                                     \
	X(OBJECT, "lists", put_input, &verification->lists)                                        \
	IF(verification->results.path, OBJECT, "results", put_input, &verification->results)
JSON_ROW(put_inputs, INPUTS_COLUMNS, const struct verification *verification)

#define SIDE_COLUMNS(X, IF)                                                                        \
	X(NONEMPTY, "kind", kind)                                                                  \
	IF(side->id, TEXT, "cluster-id", side->id)                                                 \
	X(TEXT, "region", side->region)
JSON_ROW(put_side, SIDE_COLUMNS, const struct verify_side *side, const char *kind)

#define FINDING_COLUMNS(X, IF)                                                                     \
	X(TEXT, "topic", verify_topic_name(finding->topic))                                        \
	X(BOOL, "fails", finding->fails)                                                           \
	X(TEXT, "text", finding->text)                                                             \
	IF(finding->quote, TEXT, "cause", finding->quote)
JSON_ROW(put_finding, FINDING_COLUMNS, const struct verify_finding *finding)

#define MISMATCH_COLUMNS(X, IF)                                                                    \
	X(TEXT, "name", mismatch->name)                                                            \
	X(TEXT, "side", mismatch->is_on_source ? "source" : "destination")                         \
	X(TEXT, "expected", mismatch->expected)                                                    \
	X(TEXT, "actual", mismatch->actual)
JSON_ROW(put_mismatch, MISMATCH_COLUMNS, const struct mismatch *mismatch)

#define RUNBOOK_RESULT_COLUMNS(X, IF)                                                              \
	X(TEXT, "new-reference", runbook_result->new_reference)                                    \
	X(TEXT, "result", runbook_result->result)                                                  \
	X(TEXT, "proof", runbook_result->proof)                                                    \
	X(TEXT, "detail", runbook_result->detail)
JSON_ROW(put_runbook_result, RUNBOOK_RESULT_COLUMNS, const struct runbook_result *runbook_result)

#define RESULT_COLUMNS(X, IF)                                                                      \
	IF(row->route, TEXT, "route", row->route)                                                  \
	X(TEXT, "result", result_name(row->result))                                                \
	X(BOOL, "planned", row->is_planned)                                                        \
	X(BOOL, "fails", row_fails(row))                                                           \
	STATE_COLUMNS(X)

#define DETAIL_COLUMNS(IF)                                                                         \
	IF(row->detail, TEXT, "detail", row->detail)                                               \
	IF(row->n_differences > 0, LIST, "differences", EACH(row->n_differences), put_mismatch,    \
	    &row->differences[i])

#define KEY_COLUMNS(X, IF)                                                                         \
	X(TEXT, "label", row->name)                                                                \
	X(TEXT, "old-reference", row->old_reference)                                               \
	X(TEXT, "new-reference", row->new_reference)                                               \
	X(TEXT, "owner", row->owner ? row->owner : "")                                             \
	RESULT_COLUMNS(X, IF)                                                                      \
	X(NONEMPTY, "reason", row->reason)                                                         \
	IF(row->proof, TEXT, "proof", row->proof)                                                  \
	DETAIL_COLUMNS(IF)                                                                         \
	IF(row->runbook_result && row->result != RESULT_SAME, OBJECT, "claim", put_runbook_result, \
	    row->runbook_result)
JSON_ROW(put_key, KEY_COLUMNS, const struct row *row)

#define LEFT_KEY_COLUMNS(X, IF)                                                                    \
	X(TEXT, "label", row->name)                                                                \
	X(TEXT, "old-reference", row->old_reference)                                               \
	X(TEXT, "owner", row->owner ? row->owner : "")                                             \
	IF(row->route, TEXT, "route", row->route)                                                  \
	X(TEXT, "reason", row->detail)                                                             \
	STATE_COLUMNS(X)
JSON_ROW(put_left_key, LEFT_KEY_COLUMNS, const struct row *row)

#define USER_COLUMNS(X, IF)                                                                        \
	X(TEXT, "username", row->name)                                                             \
	X(TEXT, "role", row->role)                                                                 \
	RESULT_COLUMNS(X, IF)                                                                      \
	DETAIL_COLUMNS(IF)
JSON_ROW(put_user, USER_COLUMNS, const struct row *row)

#define VERIFICATION_COLUMNS(X, IF)                                                                \
	X(VERDICT, verify_is_complete(verification), verification->summary)                        \
	X(BOOL, "complete", verify_is_complete(verification))                                      \
	X(BOOL, "rehearsal", verification->is_rehearsal)                                           \
	X(TIME, "date", verification->request.now)                                                 \
	X(OBJECT, "source", put_side, &verification->source, NULL)                                 \
	X(OBJECT, "destination", put_side, &verification->destination,                             \
	    destination_kind_name(verification->plan.kind))                                        \
	X(OBJECT, "counts", put_counts, verification)                                              \
	X(OBJECT, "inputs", put_inputs, verification)                                              \
	X(LIST, "findings", EACH(verification->n_findings), put_finding,                           \
	    &verification->findings[i])                                                            \
	X(TEXTS, "not-checked", EACH(verification->n_unchecked), verification->unchecked[i])       \
	X(LIST, "keys", EACH(verification->keys.count), put_key, &verification->keys.at[i])        \
	X(LIST, "left", EACH(verification->left.count), put_left_key, &verification->left.at[i])   \
	X(LIST, "users", EACH(verification->users.count), put_user, &verification->users.at[i])
JSON_ANSWER(
    verify_reply, verify_write_json, VERIFICATION_COLUMNS, const struct verification *verification)
