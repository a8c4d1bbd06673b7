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
static const char *end_name(enum end end)
{
	static const char *const names[ENDS] = {
	    [END_GAP] = "gap",
	    [END_FAILED] = "failed",
	    [END_MET] = "met",
	    [END_MET_BY_RUN] = "met",
	    [END_LIMIT] = "limit",
	    [END_WAIVED] = "waived",
	};

	return names[end];
}

#define ENDS_COLUMNS(X, IF)                                                                        \
	X(NUMBER, "proved-by-lists", ends[END_MET])                                                \
	X(NUMBER, "proved-by-run", ends[END_MET_BY_RUN])                                           \
	X(NUMBER, "not-proved", ends[END_LIMIT])                                                   \
	X(NUMBER, "waived", ends[END_WAIVED])                                                      \
	X(NUMBER, "failed", ends[END_FAILED])                                                      \
	X(NUMBER, "gaps", ends[END_GAP])
JSON_ROW(put_ends, ENDS_COLUMNS, const size_t *ends)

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
	X(OBJECT, "keys", put_ends, verification->key_ends)                                        \
	X(OBJECT, "users", put_ends, verification->user_ends)                                      \
	X(OBJECT, "key-outcomes", put_outcomes, verification)
JSON_ROW(put_counts, COUNTS_COLUMNS, const struct verification *verification)

#define END_COLUMNS(X)                                                                             \
	X(NONEMPTY, "end", end_name(row->end))                                                     \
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

#define CLAIM_COLUMNS(X, IF)                                                                       \
	X(TEXT, "new-reference", claim->new_reference)                                             \
	X(TEXT, "result", claim->result)                                                           \
	X(TEXT, "proof", claim->proof)                                                             \
	X(TEXT, "detail", claim->detail)
JSON_ROW(put_claim, CLAIM_COLUMNS, const struct claim *claim)

#define RESULT_COLUMNS(X, IF)                                                                      \
	IF(row->route, TEXT, "route", row->route)                                                  \
	X(TEXT, "result", result_name(row->result))                                                \
	X(BOOL, "planned", row->is_planned)                                                        \
	X(BOOL, "fails", row_fails(row))                                                           \
	END_COLUMNS(X)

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
	IF(row->claim && row->result != RESULT_SAME, OBJECT, "claim", put_claim, row->claim)
JSON_ROW(put_key, KEY_COLUMNS, const struct row *row)

#define LEFT_KEY_COLUMNS(X, IF)                                                                    \
	X(TEXT, "label", row->name)                                                                \
	X(TEXT, "old-reference", row->old_reference)                                               \
	X(TEXT, "owner", row->owner ? row->owner : "")                                             \
	IF(row->route, TEXT, "route", row->route)                                                  \
	X(TEXT, "reason", row->detail)                                                             \
	END_COLUMNS(X)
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
