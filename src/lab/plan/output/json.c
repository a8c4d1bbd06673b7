/*
 * Writes a plan as JSON. Users keep plan.json files from earlier releases, so never remove or
 * rename a field.
 */
#include "lab/plan.h"

#include "base/error.h"
#include "lab/document/columns.h"
#include "lab/plan/words.h"
#include "lab/twin.h"

/* The version of the plan.json format. The runbook rejects any other version. */
#define FORMAT 1

#define TYPE_OF_BOOL REPLY_BOOL
#define TYPE_OF_NUMBER REPLY_NUMBER
#define TYPE_OF_TEXT REPLY_STRING
#define TYPE_OF_HEX REPLY_STRING
#define TYPE_OF_WORD REPLY_STRING
#define ATTRIBUTE(constant, value, name, kind, ...) {(name), TYPE_OF_##kind, REPLY_OPTIONAL},
static const struct reply_node attribute_nodes[] = {EACH_PRINTED_ATTRIBUTE(ATTRIBUTE)};

static void put_attributes(struct json_writer *out, const struct key_record *key)
{
	static const enum key_attribute order[] = {EACH_PRINTED_ATTRIBUTE(KEY_ROW_CONSTANT)};
	/*
	 * Omit the label, key type, and class, because they are written as separate fields of the
	 * key.
	 */
	const uint64_t facts = key->known & ~(KIND_FACTS | FACT(ATTR_LABEL));

	for (size_t i = 0; i < ARRAY_LENGTH(order); i++) {
		const struct key_attribute_row *row = &key_attribute_rows[order[i]];

		if (!(facts & FACT(order[i])))
			continue;
		if (row->kind == ATTRIBUTE_BOOL)
			json_write_bool(out, row->name, key_flag(key, order[i]));
		else if (row->kind == ATTRIBUTE_NUMBER)
			json_write_raw(out, row->name, key_value(key, order[i]));
		else
			json_write_text(out, row->name, key_value(key, order[i]));
	}
}

#define DECISION_COLUMNS(X, decision)                                                              \
	X(TEXT, "route", route_name((decision)->route))                                            \
	X(TEXT, "reason", (decision)->reason)                                                      \
	X(NONEMPTY, "guess", (decision)->guess)

#define EACH_SHAREE for (const char *const *name = record->sharees; *name; name++)

#define QUORUM_AND_COPY_COLUMNS(X, IF, has_quorum)                                                 \
	IF(has_quorum, NUMBER, "manage-quorum", record->manage_quorum)                             \
	IF(has_quorum, NUMBER, "use-quorum", record->use_quorum)                                   \
	X(NONEMPTY, "waiver", waiver_name(key->waiver))                                            \
	IF(key->copy != 0, REFERENCE, "destination-reference", key->copy)                          \
	IF(key->possible_copy != 0, REFERENCE, "may-be-same-as", key->possible_copy)

/*
 * Each key includes its attributes, shared users, and quorum values, so that the runbook and
 * 'localhsm verify' can later compare them with the actual keys.
 */
#define KEY_COLUMNS(X, IF)                                                                         \
	X(REFERENCE, "key-reference", record->reference)                                           \
	X(TEXT, "label", record->label)                                                            \
	X(TEXT, "owner", record->owner)                                                            \
	DECISION_COLUMNS(X, &plan->decisions[key->decision])                                       \
	X(TEXT, "key-type", key_type_name(record->spec.type))                                      \
	X(TEXT, "class", key_class_name(record->class))                                            \
	IF(key->needs_label, REFERENCE, "new-label", record->reference)                            \
	IF(key->has_inexact_label, BOOL, "label-inexact", true)                                    \
	IF(key->approvals > 0, NUMBER, "approvals", key->approvals)                                \
	X(NONEMPTY, "key-spec", key->kms_spec)                                                     \
	X(NONEMPTY, "key-usage", key->kms_usage)                                                   \
	IF(key->private_key != 0, REFERENCE, "private-key", key->private_key)                      \
	X(BY_HAND, "attributes", attribute_nodes, put_attributes(out, record))                     \
	X(TEXTS, "sharees", EACH_SHAREE, *name)                                                    \
	QUORUM_AND_COPY_COLUMNS(X, IF, key_knows(record, QUORUM_FACTS))                            \
	IF(key->n_label_taken_by > 0, TEXTS, "label-taken-by", EACH(key->n_label_taken_by),        \
	    REFERENCE_TEXT(key->label_taken_by[i]))
JSON_ROW(put_key, KEY_COLUMNS, const struct plan *plan, const struct plan_key *key,
    const struct key_record *record)

#define OTHER_KEY_COLUMNS(X, IF)                                                                   \
	X(REFERENCE, "key-reference", record->reference)                                           \
	X(TEXT, "label", record->label)                                                            \
	IF(record->is_omitted &&key_is_described(record), BOOL, "unseen", true)                    \
	IF(key_is_described(record), TEXT, "owner", record->owner)                                 \
	IF(key_is_described(record), TEXT, "key-type", key_type_name(record->spec.type))           \
	IF(key_is_described(record), TEXT, "class", key_class_name(record->class))                 \
	IF(key_is_described(record), BY_HAND, "attributes", attribute_nodes,                       \
	    put_attributes(out, record))                                                           \
	IF(key_is_described(record), TEXTS, "sharees", EACH_SHAREE, *name)                         \
	QUORUM_AND_COPY_COLUMNS(X, IF, key_is_described(record) && key_knows(record, QUORUM_FACTS))
JSON_ROW(
    put_other_key, OTHER_KEY_COLUMNS, const struct plan_key *key, const struct key_record *record)

#define OTHER_KEYS(keys)                                                                           \
	"other-keys", EACH((keys).count), put_other_key, &(keys).rows[i], (keys).rows[i].record

#define OTHER_USER_COLUMNS(X, IF)                                                                  \
	X(TEXT, "username", user->name)                                                            \
	X(TEXT, "role", user_role_name(user->role))                                                \
	IF(user->is_excluded, TEXT, "waiver", waiver_name(WAIVER_USER))
JSON_ROW(put_other_user, OTHER_USER_COLUMNS, const struct plan_user *user)

#define USER_COLUMNS(X, IF)                                                                        \
	OTHER_USER_COLUMNS(X, IF)                                                                  \
	DECISION_COLUMNS(X, &plan->decisions[user->decision])                                      \
	X(BOOL, "mfa", user->mfa)                                                                  \
	X(BOOL, "quorum", user->quorum)                                                            \
	X(BOOL, "needs-password", user->needs_password)                                            \
	X(BOOL, "logs-in", user->logs_in)                                                          \
	X(BOOL, "approves", user->approves)                                                        \
	X(BOOL, "locked-out", user->is_locked)                                                     \
	X(BOOL, "unlisted", user->is_unlisted)
JSON_ROW(put_user, USER_COLUMNS, const struct plan *plan, const struct plan_user *user)

/* The following tables describe the source and the destination. */

#define TAG_COLUMNS(X, IF)                                                                         \
	X(TEXT, "key", tag->key)                                                                   \
	X(TEXT, "value", tag->value)
JSON_ROW(put_tag, TAG_COLUMNS, const struct tag *tag)

#define QUORUM_COLUMNS(X, IF)                                                                      \
	X(NUMBER, "user", values[QUORUM_USER])                                                     \
	X(NUMBER, "quorum", values[QUORUM_QUORUM])                                                 \
	X(NUMBER, "cluster", values[QUORUM_CLUSTER])
JSON_ROW(put_quorum, QUORUM_COLUMNS, const unsigned *values)

#define EACH_PRESUMED                                                                              \
	for (const struct setting_name *setting = plan_setting_names; setting->json_name;          \
	    setting++)                                                                             \
		if (endpoint->presumed & setting->shown)

static const char *const fates[] = {
    [FATE_PRESERVED] = "carried", [FATE_CHANGED] = "lost", [FATE_UNKNOWN] = "unknown"};
#define FIELD_COLUMNS(X, IF)                                                                       \
	X(TEXT, "member", field->name)                                                             \
	X(TEXT, "fate", fates[field->fate])                                                        \
	X(NONEMPTY, "what", field->what)
JSON_ROW(put_field, FIELD_COLUMNS, const struct plan_field *field)

#define NETWORK_COLUMN(IF)                                                                         \
	IF(endpoint->knows_network_type, TEXT, "network-type",                                     \
	    endpoint->is_dual_stack ? "DUALSTACK" : "IPV4")

#define SOURCE_COLUMNS(X, IF)                                                                      \
	X(TEXT, "cluster-id", endpoint->cluster_id)                                                \
	X(TEXT, "region", endpoint->region)                                                        \
	X(TEXT, "hsm-type", hsm_type_name(endpoint->type))                                         \
	X(TEXT, "mode", cluster_mode_name(endpoint->mode))                                         \
	NETWORK_COLUMN(IF)                                                                         \
	X(NUMBER, "hsms", endpoint->n_hsms)                                                        \
	IF(!(endpoint->presumed & SHOWN_QUORUM), OBJECT, "quorum-values", put_quorum,              \
	    endpoint->quorum)                                                                      \
	X(BOOL, "admin-listed", !endpoint->lacks_admin_list)                                       \
	X(BOOL, "twin", endpoint->is_twin)                                                         \
	X(NONEMPTY, "certificate-sha256", endpoint->certificate_sha256)                            \
	IF(endpoint->is_twin, TEXTS, "presumed", EACH_PRESUMED, setting->json_name)                \
	IF(endpoint->listed_at != 0, TIME, "lists-date", endpoint->listed_at)
JSON_ROW(put_source, SOURCE_COLUMNS, const struct plan_endpoint *endpoint)

#define DESTINATION_COLUMNS(X, IF)                                                                 \
	X(TEXT, "kind", destination_kind_name(plan->kind))                                         \
	X(NONEMPTY, "cluster-id", endpoint->cluster_id)                                            \
	X(TEXT, "region", endpoint->region)                                                        \
	IF(endpoint->n_hsms > 0, TEXT, "hsm-type", hsm_type_name(endpoint->type))                  \
	IF(endpoint->n_hsms > 0, TEXT, "mode", cluster_mode_name(endpoint->mode))                  \
	NETWORK_COLUMN(IF)                                                                         \
	IF(endpoint->n_hsms > 0, NUMBER, "hsms", endpoint->n_hsms)                                 \
	IF(is_new, TEXTS, "rehearsal-subnet-ids", EACH(plan->n_subnets), plan->subnets[i])         \
	IF(is_new && plan->retention_days > 0, NUMBER, "backup-retention-days",                    \
	    plan->retention_days)                                                                  \
	IF(is_new && !(plan->source.presumed & SHOWN_TAGS), LIST, "tags", EACH(plan->n_tags),      \
	    put_tag, &plan->tags[i])                                                               \
	IF(exists && !(endpoint->presumed & SHOWN_QUORUM), OBJECT, "quorum-values", put_quorum,    \
	    endpoint->quorum)                                                                      \
	IF(exists, BOOL, "twin", endpoint->is_twin)                                                \
	IF(exists, NONEMPTY, "certificate-sha256", endpoint->certificate_sha256)                   \
	IF(exists && endpoint->is_twin, TEXTS, "presumed", EACH_PRESUMED, setting->json_name)      \
	IF(exists && endpoint->listed_at != 0, TIME, "lists-date", endpoint->listed_at)            \
	IF(exists, LIST, "other-users", EACH(plan->n_destination_users), put_other_user,           \
	    &plan->destination_users[i])                                                           \
	IF(exists, LIST, OTHER_KEYS(plan->destination_keys))
JSON_ROW(put_destination, DESTINATION_COLUMNS, const struct plan *plan,
    const struct plan_endpoint *endpoint, bool is_new, bool exists)

#define EXTRA_HSM_COLUMNS(X, IF) X(TEXT, "availability-zone", zone)
JSON_ROW(put_extra_hsm, EXTRA_HSM_COLUMNS, const char *zone)

/* The following tables describe the plan's summary, notes, and findings. */

#define UNMIGRATED_COLUMNS(X, IF)                                                                  \
	X(NUMBER, "keys", decision->n_keys)                                                        \
	DECISION_COLUMNS(X, decision)
JSON_ROW(put_unmigrated, UNMIGRATED_COLUMNS, const struct plan_decision *decision)

static bool has_unmigrated_keys(const struct plan_decision *decision)
{
	return decision->n_keys > 0 && !route_moves(decision->route);
}

#define NOTES(X, name, which)                                                                      \
	X(TEXTS, name, EACH_IF(plan->n_notes, plan->notes[i].kind == (which)), plan->notes[i].text)
#define SUMMARY_COLUMNS(X, IF)                                                                     \
	X(TEXT, "summary", plan->summary)                                                          \
	X(NUMBER, "source-keys", plan->total_keys)                                                 \
	X(NUMBER, "selected-keys", plan->n_keys)                                                   \
	X(NUMBER, "moving-keys", plan->n_moving)                                                   \
	X(LIST, "left", EACH_IF(plan->n_decisions, has_unmigrated_keys(&plan->decisions[i])),      \
	    put_unmigrated, &plan->decisions[i])                                                   \
	NOTES(X, "method", NOTE_METHOD)                                                            \
	NOTES(X, "destination", NOTE_DESTINATION)                                                  \
	NOTES(X, "first", NOTE_PREREQUISITE)                                                       \
	NOTES(X, "remains", NOTE_OPEN_ISSUE)                                                       \
	NOTES(X, "split", NOTE_ALTERNATIVE)                                                        \
	NOTES(X, "present", NOTE_PARTICIPANTS)                                                     \
	NOTES(X, "passwords", NOTE_PASSWORDS)                                                      \
	NOTES(X, "waived", NOTE_EXCLUSION)                                                         \
	NOTES(X, "lost", NOTE_CHANGE)                                                              \
	NOTES(X, "downtime", NOTE_DOWNTIME)                                                        \
	NOTES(X, "way-back", NOTE_ROLLBACK)                                                        \
	NOTES(X, "presumed", NOTE_ASSUMPTION)                                                      \
	NOTES(X, "unknown", NOTE_UNKNOWN)                                                          \
	NOTES(X, "guesses", NOTE_GUESS)                                                            \
	NOTES(X, "not-checked", NOTE_UNCHECKED)                                                    \
	NOTES(X, "cut-over", NOTE_CUTOVER)
JSON_ROW(put_verdict, SUMMARY_COLUMNS, const struct plan *plan)

#define FINDING_COLUMNS(X, IF)                                                                     \
	X(TEXT, "rule", finding->rule)                                                             \
	X(TEXT, "severity", severity_name(finding->severity))                                      \
	X(TEXT, "of", finding->is_of_destination ? "destination" : "source")                       \
	X(NUMBER, "count", finding->count)                                                         \
	X(TEXTS, "ended-by", EACH_IF(DESTINATION_KINDS, (finding->resolved_by >> i) & 1U),         \
	    destination_kind_name((enum destination_kind)i))
JSON_ROW(put_finding, FINDING_COLUMNS, const struct plan_finding *finding)

#define NOTE_COLUMNS(X, IF)                                                                        \
	X(NONEMPTY, "cluster-id", note->cluster_id)                                                \
	X(TEXT, "what", note->what)                                                                \
	X(TEXT, "reason", note->reason)                                                            \
	X(NONEMPTY, "keys-of", note->keys_of)
JSON_ROW(put_note, NOTE_COLUMNS, const struct reader_note *note)

#define ROUTE_COLUMNS(X, IF)                                                                       \
	X(TEXT, "route", route_name(route))                                                        \
	X(NUMBER, "keys", plan->by_route[route])
JSON_ROW(put_route, ROUTE_COLUMNS, const struct plan *plan, enum route route)

static void put_actions(struct json_writer *out, const struct plan *plan, bool optional)
{
	const char *action;

	for (size_t at = 0; (action = plan_next_action(plan, optional, &at)) != NULL;)
		json_write_text(out, NULL, action);
}

#define EACH_INVENTORY_NOTE(gaps)                                                                  \
	EACH_IF(plan->n_inventory_notes, plan->inventory_notes[i].is_gap == (gaps))
#define PLAN_COLUMNS(X, IF)                                                                        \
	X(VERDICT, plan_passes(plan), plan->summary)                                               \
	X(NUMBER, "format", FORMAT)                                                                \
	X(TIME, "date", plan->date)                                                                \
	X(BOOL, "complete", plan->gaps == 0)                                                       \
	X(BOOL, "all-keys-move", plan_moves_all(plan))                                             \
	X(BOOL, "needs-repair", plan->needs_repair)                                                \
	X(OBJECT, "source", put_source, &plan->source)                                             \
	X(OBJECT, "destination", put_destination, plan, &plan->destination,                        \
	    plan_creates_cluster(plan), plan_uses_existing_cluster(plan))                          \
	IF(plan->extra_hsm_zone[0] != '\0', OBJECT, "extra-hsm", put_extra_hsm,                    \
	    plan->extra_hsm_zone)                                                                  \
	X(TEXTS_BY, "iam-actions", (put_actions(out, plan, false), put_actions(out, plan, true)))  \
	X(TEXTS_BY, "optional-iam-actions", put_actions(out, plan, true))                          \
	X(OBJECT, "verdict", put_verdict, plan)                                                    \
	X(LIST, "findings", EACH(plan->n_findings), put_finding, &plan->findings[i])               \
	X(LIST, "members", EACH(plan->n_fields), put_field, &plan->fields[i])                      \
	IF(plan->is_from_lists, LIST, "gaps", EACH_INVENTORY_NOTE(true), put_note,                 \
	    &plan->inventory_notes[i])                                                             \
	IF(plan->is_from_lists, LIST, "remarks", EACH_INVENTORY_NOTE(false), put_note,             \
	    &plan->inventory_notes[i])                                                             \
	X(LIST, "routes", EACH_IF(ROUTES, plan->by_route[i] > 0), put_route, plan, (enum route)i)  \
	X(LIST, "keys", EACH(plan->n_keys), put_key, plan, &plan->keys[i], plan->keys[i].record)   \
	X(TEXTS, "excluded-settings", EACH_IF(PROTECTIONS, plan->excludes[i]),                     \
	    protection_name((enum protection)i))                                                   \
	X(LIST, OTHER_KEYS(plan->other_keys))                                                      \
	X(LIST, "users", EACH(plan->n_users), put_user, plan, &plan->users[i])
JSON_ANSWER(plan_reply, plan_write_json, PLAN_COLUMNS, const struct plan *plan)
