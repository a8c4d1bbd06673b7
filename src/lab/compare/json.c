/* The differences between two clusters as JSON. */
#include "lab/compare.h"

#include "base/bytes.h"
#include "base/error.h"
#include "json/writer.h"

static int put_difference(struct json_writer *out, const struct difference *difference,
    const struct compare_request *request, struct error *err)
{
	struct bytes command = BYTES_INIT;
	int rc = 0;

	compare_fix_line(difference, request->source_id, request->destination_id, &command);
	if (bytes_failed(&command))
		rc = error_raise(err, ERR_MEMORY);
	json_write_object(out, NULL);
	json_write_text(out, "kind", difference_kind_name(difference->kind));
	json_write_text(out, "name", difference->name);
	if (difference->destination_reference)
		json_write_text(
		    out, "destination-key-reference", difference->destination_reference);
	if (difference->label)
		json_write_text(out, "label", difference->label);
	if (difference->member)
		json_write_text(out, "member", difference->member);
	json_write_text(out, "source", difference->source);
	json_write_text(out, "destination", difference->destination);
	if (command.len > 0)
		json_write_text(out, "command", bytes_text(&command));
	if (difference->owner)
		json_write_text(out, "run-by", difference->owner);
	if (difference->reason)
		json_write_text(out, "reason", difference->reason);
	json_write_end(out);
	bytes_done(&command);
	return rc;
}

size_t compare_count_unknown(const struct comparison *comparison)
{
	size_t count = 0;

	for (size_t i = 0; i < comparison->count; i++)
		count += comparison->differences[i].kind == DIFFERENCE_UNKNOWN;
	return count;
}

int compare_write_json(struct json_writer *out, const struct comparison *comparison,
    const struct compare_request *request, struct error *err)
{
	int rc = 0;

	json_write_text(out, "source-cluster-id", request->source_id);
	json_write_text(out, "destination-cluster-id", request->destination_id);
	json_write_bool(out, "clones", comparison->clones);
	json_write_bool(out, "equal", comparison->count == 0);
	json_write_text(out, "paired-by", comparison->by_material ? "material" : "reference");
	json_write_unsigned(out, "paired-keys", comparison->paired_keys);
	if (comparison->by_lists) {
		json_write_unsigned(out, "unknown", compare_count_unknown(comparison));
		json_write_bool(out, "passwords-compared", comparison->has_passwords);
	}
	json_write_array(out, "differences");
	for (size_t i = 0; rc == 0 && i < comparison->count; i++)
		rc = put_difference(out, &comparison->differences[i], request, err);
	json_write_end(out);
	return rc;
}
