/*
 * Records the failures, warnings, and per-key and per-user results of 'localhsm verify', and keeps
 * their totals.
 */
#include "lab/verify/private.h"

#include "base/error.h"
#include "base/quoted.h"
#include "localhsm/digest.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

const char *verify_reference(struct verification *verification, uint64_t reference)
{
	return pool_format(&verification->pool, "0x%016" PRIx64, reference);
}

const char *verify_sha256(struct verification *verification, const struct bytes *data)
{
	unsigned char digest[DIGEST_MAX];
	struct error failure = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (bytes_failed(data) ||
	    digest_whole(HASH_SHA256, bytes_text(data), data->len, digest, &failure) != 0)
		text.failed = true;
	else
		bytes_append_hex(&text, digest, digest_length(HASH_SHA256));
	return pool_take(&verification->pool, &text);
}

void verify_add_finding(struct verification *verification, const struct verify_finding *finding)
{
	*POOL_ADD(&verification->pool, verification->findings, verification->n_findings) = *finding;
}

void verify_fail(struct verification *verification, enum topic topic, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	verify_add_finding(verification, &(struct verify_finding){topic, true,
					     pool_vformat(&verification->pool, format, values)});
	va_end(values);
}

void verify_warn(struct verification *verification, enum topic topic, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	verify_add_finding(verification, &(struct verify_finding){topic, false,
					     pool_vformat(&verification->pool, format, values)});
	va_end(values);
}

void verify_report_missing_setting(struct verification *verification, enum topic topic,
    enum protection setting, const char *problem, const char *advice)
{
	if (verification->plan.is_excluded[setting])
		verify_warn(verification, topic,
		    "%s The plan excludes that setting with '--leave-setting %s'.", problem,
		    protection_name(setting));
	else
		verify_fail(verification, topic,
		    "%s %s To migrate without that setting, create a new plan with "
		    "'--leave-setting %s'.",
		    problem, advice, protection_name(setting));
}

const char *verify_check_command(struct verification *verification, const struct verify_side *side)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "localhsm check --inventory ");
	quoted_append_inner(&text, verification->lists.path);
	bytes_append_format(&text, " --cluster-id %s", side->id);
	return pool_take(&verification->pool, &text);
}

void verify_unchecked(struct verification *verification, const char *sentence)
{
	*POOL_ADD(&verification->pool, verification->unchecked, verification->n_unchecked) =
	    sentence;
}

void verify_add_detail(struct verification *verification, struct row *row, const char *sentence)
{
	row->detail = row->detail ? pool_format(&verification->pool, "%s %s", row->detail, sentence)
				  : sentence;
}

void verify_add_difference(
    struct verification *verification, struct row *row, const struct mismatch *difference)
{
	*POOL_ADD(&verification->pool, row->differences, row->n_differences) = *difference;
}

void verify_add_row(struct verification *verification, struct rows *rows, const struct row *row)
{
	*POOL_ADD(&verification->pool, rows->at, rows->count) = *row;
}

static enum key_category category_of(const struct row *row)
{
	if (row->state == STATE_VERIFIED || row->state == STATE_VERIFIED_BY_RUNBOOK)
		return COUNTED_AS_VERIFIED;
	if (row->is_left_behind)
		return COUNTED_AS_UNMOVABLE;
	if (row->state == STATE_UNVERIFIABLE)
		return COUNTED_AS_NOT_VERIFIED;
	if (row->state == STATE_NOT_REQUIRED && row->has_other_copy && row->n_differences == 0)
		return row->result == RESULT_SAME ? COUNTED_AS_VERIFIED : COUNTED_AS_NOT_VERIFIED;
	if (row->state == STATE_NOT_REQUIRED)
		return row->waiver == WAIVER_FINAL ? COUNTED_AS_UNMOVABLE : COUNTED_AS_EXCLUDED;
	if (row->state == STATE_MISSING_DATA && row->result == RESULT_UNPROVED && row->is_planned)
		return *row->new_reference != '\0' ? COUNTED_AS_NOT_VERIFIED : COUNTED_AS_UNKNOWN;
	return COUNTED_AS_FAILED;
}

void verify_count_key(struct verification *verification, struct row *row, enum final_state state)
{
	const bool has_copy =
	    row->has_other_copy || (state != STATE_NOT_REQUIRED && *row->new_reference != '\0' &&
				       row->result != RESULT_MISSING);

	assert(state != STATE_NONE);
	row->state = state;
	row->is_only_on_source = !has_copy && !row->is_deleted &&
				 category_of(row) != COUNTED_AS_UNKNOWN &&
				 !is_in_place(&verification->plan);
	verification->key_states[state]++;
	verification->key_outcomes[category_of(row)]++;
	verification->keys_only_on_source += row->is_only_on_source;
}

void verify_count_user(struct verification *verification, struct row *row, enum final_state state)
{
	assert(state != STATE_NONE);
	row->state = state;
	verification->user_states[state]++;
}

const struct saved_inventory *verify_inventory(const struct verification *verification)
{
	return &verification->listed;
}

void verify_free(struct verification *verification)
{
	if (!verification)
		return;
	saved_inventory_done(&verification->listed);
	pool_done(&verification->pool);
	free(verification);
}
