/* A verification as JSON. */
#include "lab/verify/private.h"

#include "json/writer.h"
#include "lab/verdict.h"

const char *verify_result_name(enum result result)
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

static void put_optional(struct json_writer *out, const char *name, const char *text)
{
	if (text)
		json_write_text(out, name, text);
}

static void put_date(struct json_writer *out, int64_t date)
{
	if (date != 0)
		json_write_time(out, "date", date);
}

static void put_input(struct json_writer *out, const char *name, const struct input *input)
{
	if (!input->path)
		return;
	json_write_object(out, name);
	json_write_text(out, "path", input->path);
	json_write_text(out, "sha256", input->sha256);
	put_date(out, input->date);
	json_write_end(out);
}

static void put_side(struct json_writer *out, const struct side *side, const char *kind)
{
	json_write_object(out, side->name);
	put_optional(out, "kind", kind);
	put_optional(out, "cluster-id", side->id);
	json_write_text(out, "region", side->region);
	json_write_end(out);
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

static void put_findings(struct json_writer *out, const struct verification *verification)
{
	json_write_array(out, "findings");
	for (size_t i = 0; i < verification->n_findings; i++) {
		const struct verify_finding *finding = &verification->findings[i];

		json_write_object(out, NULL);
		json_write_text(out, "topic", verify_topic_name(finding->topic));
		json_write_bool(out, "fails", finding->fails);
		json_write_text(out, "text", finding->text);
		put_optional(out, "cause", finding->quote);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_outcome(struct json_writer *out, const struct row *row)
{
	json_write_text(out, "result", verify_result_name(row->result));
	json_write_bool(out, "planned", row->is_planned);
	json_write_bool(out, "fails", row->fails);
	put_optional(out, "proof", row->proof);
	put_optional(out, "detail", row->detail);
	if (row->n_differences == 0)
		return;
	json_write_array(out, "differences");
	for (size_t i = 0; i < row->n_differences; i++) {
		const struct mismatch *difference = &row->differences[i];

		json_write_object(out, NULL);
		json_write_text(out, "name", difference->name);
		json_write_text(out, "side", difference->is_on_source ? "source" : "destination");
		json_write_text(out, "expected", difference->expected);
		json_write_text(out, "actual", difference->actual);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_claim(struct json_writer *out, const struct claim *claim)
{
	json_write_object(out, "claim");
	json_write_text(out, "new-reference", claim->new_reference);
	json_write_text(out, "result", claim->result);
	json_write_text(out, "proof", claim->proof);
	json_write_text(out, "detail", claim->detail);
	json_write_end(out);
}

static void put_key(struct json_writer *out, const struct row *row)
{
	json_write_text(out, "label", row->name);
	json_write_text(out, "old-reference", row->old_reference);
	json_write_text(out, "new-reference", row->new_reference);
	json_write_text(out, "owner", row->owner ? row->owner : "");
	put_optional(out, "route", row->route);
	put_outcome(out, row);
	if (row->claim && row->result != RESULT_SAME)
		put_claim(out, row->claim);
}

static void put_left_key(struct json_writer *out, const struct row *row)
{
	json_write_text(out, "label", row->name);
	json_write_text(out, "old-reference", row->old_reference);
	json_write_text(out, "owner", row->owner ? row->owner : "");
	put_optional(out, "route", row->route);
	json_write_text(out, "reason", row->detail);
}

static void put_user(struct json_writer *out, const struct row *row)
{
	json_write_text(out, "username", row->name);
	json_write_text(out, "role", row->role);
	put_optional(out, "route", row->route);
	put_outcome(out, row);
}

static void put_rows(struct json_writer *out, const char *name, const struct rows *rows,
    void (*put)(struct json_writer *, const struct row *))
{
	json_write_array(out, name);
	for (size_t i = 0; i < rows->count; i++) {
		json_write_object(out, NULL);
		put(out, &rows->at[i]);
		json_write_end(out);
	}
	json_write_end(out);
}

void verify_write_json(struct json_writer *out, const struct verification *verification)
{
	verdict_write_json(out, verify_is_complete(verification), verification->summary);
	json_write_bool(out, "complete", verify_is_complete(verification));
	json_write_bool(out, "rehearsal", verification->is_rehearsal);
	put_date(out, verification->request.now);
	put_side(out, &verification->source, NULL);
	put_side(out, &verification->destination, destination_kind_name(verification->plan.kind));
	json_write_object(out, "inputs");
	put_input(out, "plan", &verification->plan_file);
	put_input(out, "lists", &verification->lists);
	put_input(out, "results", &verification->results);
	json_write_end(out);
	put_findings(out, verification);
	json_write_array(out, "not-checked");
	for (size_t i = 0; i < verification->n_unchecked; i++)
		json_write_text(out, NULL, verification->unchecked[i]);
	json_write_end(out);
	put_rows(out, "keys", &verification->keys, put_key);
	put_rows(out, "left", &verification->left, put_left_key);
	put_rows(out, "users", &verification->users, put_user);
}
