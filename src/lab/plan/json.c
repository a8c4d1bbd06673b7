/* A plan as JSON. Runbooks keep it as plan.json, so members are only ever added. */
#include "localhsm/report.h"

#include "base/bytes.h"
#include "json/writer.h"
#include "lab/plan/words.h"

/* migrate.sh refuses any other. */
#define FORMAT 1
#define INDENT 2

static void put_optional(struct json_writer *out, const char *name, const char *text)
{
	if (text && *text)
		json_write_text(out, name, text);
}

static void put_place(struct json_writer *out, const struct plan_place *place)
{
	put_optional(out, "cluster-id", place->cluster_id);
	json_write_text(out, "region", place->region);
	if (place->n_hsms == 0)
		return;
	json_write_text(out, "hsm-type", hsm_type_name(place->type));
	json_write_text(out, "mode", cluster_mode_name(place->mode));
	json_write_unsigned(out, "hsms", place->n_hsms);
}

static void put_places(struct json_writer *out, const struct plan *plan)
{
	json_write_object(out, "source");
	put_place(out, &plan->source);
	json_write_end(out);
	json_write_object(out, "destination");
	json_write_text(out, "kind", destination_kind_name(plan->kind));
	put_place(out, &plan->destination);
	if (plan->n_subnets > 0) {
		json_write_array(out, "rehearsal-subnet-ids");
		for (size_t i = 0; i < plan->n_subnets; i++)
			json_write_text(out, NULL, plan->subnets[i]);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_decision(struct json_writer *out, const struct plan_decision *decision)
{
	json_write_text(out, "route", route_name(decision->route));
	json_write_text(out, "reason", decision->reason);
	put_optional(out, "guess", decision->guess);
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

	report_plan_summary(&summary, plan);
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
	char reference[REFERENCE_TEXT_SIZE];

	json_write_object(out, NULL);
	json_write_text(out, "key-reference", plan_reference_text(key->reference, reference));
	json_write_text(out, "label", key->label);
	json_write_text(out, "owner", key->owner);
	put_decision(out, &plan->decisions[key->decision]);
	json_write_text(out, "key-type", key_type_name(key->spec.type));
	json_write_text(out, "class", key_class_name(key->class));
	if (key->needs_label)
		json_write_text(out, "new-label", reference);
	if (key->approvals > 0)
		json_write_unsigned(out, "approvals", key->approvals);
	put_optional(out, "key-spec", key->kms_spec);
	put_optional(out, "key-usage", key->kms_usage);
	if (key->private_key != 0)
		json_write_text(
		    out, "private-key", plan_reference_text(key->private_key, reference));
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

void report_plan(struct json_writer *out, const struct plan *plan)
{
	json_write_unsigned(out, "format", FORMAT);
	json_write_bool(out, "complete", plan->gaps == 0);
	json_write_bool(out, "all-keys-move", plan->gaps == 0 && plan->n_moving == plan->n_keys);
	put_places(out, plan);
	put_verdict(out, plan);
	put_routes(out, plan);
	json_write_array(out, "keys");
	for (size_t i = 0; i < plan->n_keys; i++)
		put_key(out, plan, &plan->keys[i]);
	json_write_end(out);
	json_write_array(out, "users");
	for (size_t i = 0; i < plan->n_users; i++)
		put_user(out, plan, &plan->users[i]);
	json_write_end(out);
}

void report_plan_file(struct bytes *out, const struct plan *plan)
{
	struct json_writer writer;

	json_writer_init(&writer, out, INDENT);
	json_write_object(&writer, NULL);
	report_plan(&writer, plan);
	json_write_end(&writer);
	bytes_append_char(out, '\n');
}
