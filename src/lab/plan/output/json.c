/* A plan as JSON. Runbooks keep it as plan.json, so members are only ever added. */
#include "lab/plan.h"

#include "base/bytes.h"
#include "json/writer.h"
#include "lab/verdict.h"
#include "lab/plan/words.h"
#include "lab/twin.h"

/* migrate.sh refuses any other. */
#define FORMAT 1

static void put_place(struct json_writer *out, const struct plan_place *place)
{
	json_write_optional(out, "cluster-id", place->cluster_id);
	json_write_text(out, "region", place->region);
	if (place->n_hsms == 0)
		return;
	json_write_text(out, "hsm-type", hsm_type_name(place->type));
	json_write_text(out, "mode", cluster_mode_name(place->mode));
	json_write_unsigned(out, "hsms", place->n_hsms);
}

static void put_reference(struct json_writer *out, const char *name, uint64_t reference)
{
	char text[KEY_REFERENCE_SIZE];

	json_write_text(out, name, key_reference_text(reference, text));
}

static void put_attributes(struct json_writer *out, const struct plan_key *key)
{
	static const enum key_attribute order[] = {EACH_PRINTED_ATTRIBUTE(KEY_ROW_CONSTANT)};
	/* Label, type and class stand beside the attributes. */
	const uint64_t facts = key->record->known & ~(KIND_FACTS | FACT(ATTR_LABEL));

	json_write_object(out, "attributes");
	for (size_t i = 0; i < ARRAY_LENGTH(order); i++) {
		const struct key_attribute_row *row = &key_attribute_rows[order[i]];

		if (!(facts & FACT(order[i])))
			continue;
		if (row->kind == ATTRIBUTE_BOOL)
			json_write_bool(out, row->name, key_flag(key->record, order[i]));
		else if (row->kind == ATTRIBUTE_NUMBER)
			json_write_raw(out, row->name, key_value(key->record, order[i]));
		else
			json_write_text(out, row->name, key_value(key->record, order[i]));
	}
	json_write_end(out);
}

/* What the preflight and verify compare with fresh lists. */
static void put_listed(struct json_writer *out, const struct plan_key *key)
{
	put_attributes(out, key);
	json_write_array(out, "sharees");
	for (const char *const *name = key->record->sharees; *name; name++)
		json_write_text(out, NULL, *name);
	json_write_end(out);
	if (key_knows(key->record, QUORUM_FACTS)) {
		json_write_unsigned(out, "manage-quorum", key->record->manage_quorum);
		json_write_unsigned(out, "use-quorum", key->record->use_quorum);
	}
}

static void put_copy(struct json_writer *out, const struct plan_key *key)
{
	if (key->copy != 0)
		put_reference(out, "destination-reference", key->copy);
	if (key->possible_copy != 0)
		put_reference(out, "may-be-same-as", key->possible_copy);
}

static void put_other_keys(struct json_writer *out, const struct plan_keys *keys)
{
	json_write_array(out, "other-keys");
	for (size_t i = 0; i < keys->count; i++) {
		const struct plan_key *key = &keys->rows[i];

		json_write_object(out, NULL);
		put_reference(out, "key-reference", key->record->reference);
		json_write_text(out, "label", key->record->label);
		if (key_is_described(key->record)) {
			json_write_text(out, "owner", key->record->owner);
			json_write_text(out, "key-type", key_type_name(key->record->spec.type));
			json_write_text(out, "class", key_class_name(key->record->class));
			put_listed(out, key);
		}
		put_copy(out, key);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_other_users(struct json_writer *out, const struct plan *plan)
{
	json_write_array(out, "other-users");
	for (size_t i = 0; i < plan->n_destination_users; i++) {
		json_write_object(out, NULL);
		json_write_text(out, "username", plan->destination_users[i].name);
		json_write_text(out, "role", user_role_name(plan->destination_users[i].role));
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_new_cluster(struct json_writer *out, const struct plan *plan)
{
	json_write_array(out, "rehearsal-subnet-ids");
	for (size_t i = 0; i < plan->n_subnets; i++)
		json_write_text(out, NULL, plan->subnets[i]);
	json_write_end(out);
	if (plan->retention_days > 0)
		json_write_unsigned(out, "backup-retention-days", plan->retention_days);
	if (plan->source.presumed & SHOWN_TAGS)
		return;
	json_write_array(out, "tags");
	for (size_t i = 0; i < plan->n_tags; i++) {
		json_write_object(out, NULL);
		json_write_text(out, "key", plan->tags[i].key);
		json_write_text(out, "value", plan->tags[i].value);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_origin(struct json_writer *out, const struct plan_place *place)
{
	if (!(place->presumed & SHOWN_QUORUM)) {
		json_write_object(out, "quorum-values");
		for (enum quorum_service service = 0; service < QUORUM_VALUES; service++)
			json_write_unsigned(
			    out, quorum_service_name(service), place->quorum[service]);
		json_write_end(out);
	}
	json_write_bool(out, "twin", place->is_twin);
	json_write_optional(out, "certificate-sha256", place->certificate_sha256);
	if (!place->is_twin)
		return;
	json_write_array(out, "presumed");
	for (const struct fact_name *fact = plan_fact_names; fact->member; fact++) {
		if (place->presumed & fact->shown)
			json_write_text(out, NULL, fact->member);
	}
	json_write_end(out);
}

static void put_places(struct json_writer *out, const struct plan *plan)
{
	json_write_object(out, "source");
	put_place(out, &plan->source);
	put_origin(out, &plan->source);
	if (plan->listed_at != 0)
		json_write_time(out, "lists-date", plan->listed_at);
	json_write_end(out);
	json_write_object(out, "destination");
	json_write_text(out, "kind", destination_kind_name(plan->kind));
	put_place(out, &plan->destination);
	if (plan_makes_cluster(plan))
		put_new_cluster(out, plan);
	if (plan_has_cluster(plan)) {
		put_origin(out, &plan->destination);
		put_other_users(out, plan);
		put_other_keys(out, &plan->destination_keys);
	}
	json_write_end(out);
	if (plan->extra_hsm_zone[0] == '\0')
		return;
	json_write_object(out, "extra-hsm");
	json_write_text(out, "availability-zone", plan->extra_hsm_zone);
	json_write_end(out);
}

static void put_action_names(struct json_writer *out, const struct plan *plan, bool optional)
{
	const char *action;

	for (size_t at = 0; (action = plan_next_action(plan, optional, &at)) != NULL;)
		json_write_text(out, NULL, action);
}

static void put_actions(struct json_writer *out, const struct plan *plan)
{
	json_write_array(out, "iam-actions");
	put_action_names(out, plan, false);
	put_action_names(out, plan, true);
	json_write_end(out);
	json_write_array(out, "optional-iam-actions");
	put_action_names(out, plan, true);
	json_write_end(out);
}

static void put_decision(struct json_writer *out, const struct plan_decision *decision)
{
	json_write_text(out, "route", route_name(decision->route));
	json_write_text(out, "reason", decision->reason);
	json_write_optional(out, "guess", decision->guess);
}

static void put_left(struct json_writer *out, const struct plan *plan)
{
	json_write_array(out, "left");
	for (size_t i = 0; i < plan->n_decisions; i++) {
		const struct plan_decision *decision = &plan->decisions[i];

		if (decision->n_keys == 0 || route_moves(decision->route))
			continue;
		json_write_object(out, NULL);
		json_write_unsigned(out, "keys", decision->n_keys);
		put_decision(out, decision);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_verdict(struct json_writer *out, const struct plan *plan)
{
	struct bytes summary = BYTES_INIT;

	plan_write_summary(&summary, plan);
	if (bytes_failed(&summary) && out->out)
		out->out->failed = true;
	json_write_object(out, "verdict");
	json_write_text(out, "summary", bytes_text(&summary));
	json_write_unsigned(out, "source-keys", plan->total_keys);
	json_write_unsigned(out, "selected-keys", plan->n_keys);
	json_write_unsigned(out, "moving-keys", plan->n_moving);
	put_left(out, plan);
	for (enum note_kind kind = 0; kind < NOTE_KINDS; kind++) {
		json_write_array(out, plan_note_names[kind].member);
		for (size_t i = 0; i < plan->n_notes; i++) {
			if (plan->notes[i].kind == kind)
				json_write_text(out, NULL, plan->notes[i].text);
		}
		json_write_end(out);
	}
	json_write_end(out);
	bytes_done(&summary);
}

static void put_routes(struct json_writer *out, const struct plan *plan)
{
	json_write_array(out, "routes");
	for (enum route route = 0; route < ROUTES; route++) {
		if (plan->by_route[route] == 0)
			continue;
		json_write_object(out, NULL);
		json_write_text(out, "route", route_name(route));
		json_write_unsigned(out, "keys", plan->by_route[route]);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_key(struct json_writer *out, const struct plan *plan, const struct plan_key *key)
{
	json_write_object(out, NULL);
	put_reference(out, "key-reference", key->record->reference);
	json_write_text(out, "label", key->record->label);
	json_write_text(out, "owner", key->record->owner);
	put_decision(out, &plan->decisions[key->decision]);
	json_write_text(out, "key-type", key_type_name(key->record->spec.type));
	json_write_text(out, "class", key_class_name(key->record->class));
	if (key->needs_label)
		put_reference(out, "new-label", key->record->reference);
	if (key->approvals > 0)
		json_write_unsigned(out, "approvals", key->approvals);
	json_write_optional(out, "key-spec", key->kms_spec);
	json_write_optional(out, "key-usage", key->kms_usage);
	if (key->private_key != 0)
		put_reference(out, "private-key", key->private_key);
	put_listed(out, key);
	put_copy(out, key);
	if (key->n_label_taken_by > 0) {
		json_write_array(out, "label-taken-by");
		for (size_t i = 0; i < key->n_label_taken_by; i++)
			put_reference(out, NULL, key->label_taken_by[i]);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_user(struct json_writer *out, const struct plan *plan, const struct plan_user *user)
{
	json_write_object(out, NULL);
	json_write_text(out, "username", user->name);
	json_write_text(out, "role", user_role_name(user->role));
	put_decision(out, &plan->decisions[user->decision]);
	json_write_bool(out, "mfa", user->mfa);
	json_write_bool(out, "quorum", user->quorum);
	json_write_bool(out, "logs-in", user->logs_in);
	json_write_bool(out, "approves", user->approves);
	json_write_end(out);
}

static void put_differences(struct json_writer *out, const struct plan *plan, bool gaps)
{
	json_write_array(out, gaps ? "gaps" : "remarks");
	for (size_t i = 0; i < plan->n_differences; i++) {
		const struct lists_note *note = &plan->differences[i];

		if (note->is_gap != gaps)
			continue;
		json_write_object(out, NULL);
		json_write_optional(out, "cluster-id", note->cluster_id);
		json_write_text(out, "what", note->what);
		json_write_text(out, "reason", note->reason);
		json_write_end(out);
	}
	json_write_end(out);
}

void plan_write_json(struct json_writer *out, const struct plan *plan)
{
	struct bytes summary = BYTES_INIT;

	plan_write_summary(&summary, plan);
	verdict_write_json(out, plan_passes(plan), bytes_text(&summary));
	bytes_done(&summary);
	json_write_unsigned(out, "format", FORMAT);
	json_write_time(out, "date", plan->date);
	json_write_bool(out, "complete", plan->gaps == 0);
	json_write_bool(out, "all-keys-move", plan_moves_all(plan));
	put_places(out, plan);
	put_actions(out, plan);
	put_verdict(out, plan);
	if (plan->is_from_lists) {
		put_differences(out, plan, true);
		put_differences(out, plan, false);
	}
	put_routes(out, plan);
	json_write_array(out, "keys");
	for (size_t i = 0; i < plan->n_keys; i++)
		put_key(out, plan, &plan->keys[i]);
	json_write_end(out);
	put_other_keys(out, &plan->other_keys);
	json_write_array(out, "users");
	for (size_t i = 0; i < plan->n_users; i++)
		put_user(out, plan, &plan->users[i]);
	json_write_end(out);
}
