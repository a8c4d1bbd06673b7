/*
 * Writes the result of 'localhsm verify' as text, Markdown, or HTML. A one-page summary comes
 * first, followed by tables of keys and users.
 */
#include "lab/verify/private.h"

#include "base/time.h"
#include "lab/document/page.h"

#include <stdarg.h>
#include <string.h>

/* The number of items of each type that fit on the first page. */
#define ROWS_MAX 6
#define FINDINGS_MAX 6
/* A modulus or an EC point is truncated to this length. The JSON output has the full value. */
#define VALUE_WIDTH 24

static void begin_sentence(struct page *page)
{
	page_say(page, page->block.len > 0 ? " " : "");
}

/*
 * Adds text to the report, and escapes control characters. Use this function for untrusted text,
 * such as usernames or another program's messages.
 */
static void say_sentences(struct page *page, const char *text)
{
	begin_sentence(page);
	page_say_visible(page, text);
}

/*
 * Adds a sentence, and escapes each argument as user-supplied text. The format may contain only %s
 * conversions.
 */
PRINTF_LIKE(2, 3) static void say_quoting(struct page *page, const char *format, ...)
{
	va_list values;

	begin_sentence(page);
	va_start(values, format);
	for (const char *mark; (mark = strstr(format, "%s")) != NULL;
	    format = mark + strlen("%s")) {
		page_say(page, "%.*s", (int)(mark - format), format);
		page_quote(page, va_arg(values, const char *));
	}
	va_end(values);
	page_say(page, "%s", format);
}

#define SHORT_VALUE_SIZE (VALUE_WIDTH + sizeof("..."))

static const char *shorten(const char *value, char buffer[SHORT_VALUE_SIZE])
{
	if (*value == '\0')
		return "(empty)";
	if (strncmp(value, "0x", 2) != 0 || strlen(value) < SHORT_VALUE_SIZE)
		return value;
	memcpy(buffer, value, VALUE_WIDTH);
	memcpy(buffer + VALUE_WIDTH, "...", sizeof("..."));
	return buffer;
}

static void say_difference(struct page *page, const struct mismatch *difference)
{
	char buffers[2][SHORT_VALUE_SIZE];
	const char *actual = shorten(difference->actual, buffers[0]);
	const char *expected = shorten(difference->expected, buffers[1]);

	if (difference->is_on_source)
		say_quoting(page,
		    "The value of '%s' is now %s on the source, but was %s when the plan was "
		    "created.",
		    difference->name, actual, expected);
	else if (strcmp(difference->name, "registered-approvers") == 0)
		say_quoting(page,
		    "Operations with this key require %s approvals, but only %s of the key's users "
		    "can give approval. A user must register a signing key before approving "
		    "operations.",
		    expected, actual);
	else if (strcmp(difference->name, "keys-with-label") == 0)
		say_quoting(page,
		    "The destination has %s keys with this label, but the source has only %s.",
		    actual, expected);
	else
		say_quoting(page, "The value of '%s' is %s on the destination, but should be %s.",
		    difference->name, actual, expected);
}

static void say_runbook_result(struct page *page, const struct row *row)
{
	const struct runbook_result *runbook_result = row->runbook_result;

	if (row->state == STATE_VERIFIED_BY_RUNBOOK &&
	    strcmp(runbook_result->new_reference, row->new_reference) == 0)
		say_sentences(page, "The runbook confirmed that the copy has the same key material "
				    "as the source key.");
	else if (strcmp(runbook_result->result, "moved") != 0)
		say_quoting(page, "In the runbook's results file, this key's status is '%s'.",
		    runbook_result->result);
	else if (strcmp(runbook_result->new_reference, row->new_reference) != 0 ||
		 row->result == RESULT_MISSING)
		say_quoting(page,
		    "According to the runbook's results file, this key was copied to destination "
		    "key %s.",
		    runbook_result->new_reference);
	if (*runbook_result->detail != '\0' && row->state != STATE_VERIFIED_BY_RUNBOOK)
		say_sentences(page, runbook_result->detail);
}

static void say_outcome(struct page *page, const struct row *row)
{
	for (size_t i = 0; i < row->n_differences; i++)
		say_difference(page, &row->differences[i]);
	if (row->result == RESULT_SAME && row->proof)
		say_sentences(page, strcmp(row->proof, "public key") == 0
					? "The public keys match."
					: "The key check values match.");
	if (row->detail)
		say_sentences(page, row->detail);
	if (row->reason)
		say_sentences(page, row->reason);
	if (row->runbook_result &&
	    (row->result == RESULT_UNPROVED || row->result == RESULT_MISSING) && row->is_planned)
		say_runbook_result(page, row);
}

void verify_append_outcome(const struct row *row, struct bytes *out)
{
	struct page page;

	page_begin_plain(&page, out);
	say_outcome(&page, row);
	page_end_plain(&page);
}

const char *verify_result_label(const struct row *row)
{
	static const char *const labels[RESULTS] = {
	    [RESULT_MISSING] = "Missing",
	    [RESULT_DIFFERS] = "Different",
	    [RESULT_UNPROVED] = "Not verified",
	    [RESULT_EXTRA] = "Not in the plan",
	    [RESULT_SAME] = "Verified",
	};

	if (row->state == STATE_NOT_REQUIRED && (!row->has_other_copy || row->n_differences > 0))
		return row->waiver == WAIVER_FINAL ? "Can't be migrated" : "Excluded";
	return labels[row->state == STATE_VERIFIED_BY_RUNBOOK ? RESULT_SAME : row->result];
}

static void say_key_name(struct page *page, const struct row *row)
{
	if (*row->name == '\0')
		say_quoting(page, "Key %s (no label):", row->old_reference);
	else
		say_quoting(page, "Key \"%s\" (%s):", row->name, row->old_reference);
}

static void put_banner(struct page *page, const struct verification *verification)
{
	const size_t *keys = verification->key_outcomes;
	const bool has_risk = verification->n_findings + keys[COUNTED_AS_EXCLUDED] +
				  keys[COUNTED_AS_UNMOVABLE] + keys[COUNTED_AS_NOT_VERIFIED] >
			      0;
	const enum page_tone tone = has_risk ? PAGE_WARNING : PAGE_GOOD;

	page_say(page, "%s", verification->headline);
	page_banner(page, verify_is_complete(verification) ? tone : PAGE_BAD);
	if (*verification->outcome != '\0')
		page_put(page, PAGE_PARAGRAPH, "%s", verification->outcome);
	page_end_banner(page);
}

static void put_clusters(struct page *page, const struct verification *verification)
{
	const struct verify_side *from = &verification->source, *to = &verification->destination;

	page_say(page, "%s (%s)", from->id, from->region);
	page_fact(page, "Source");
	if (verification->plan.kind == DESTINATION_KMS)
		page_say(page, "AWS KMS (%s)", to->region);
	else if (is_in_place(&verification->plan))
		page_say(page, "Same as the source cluster (in-place migration)");
	else
		page_say(page, "%s (%s)%s", to->id ? to->id : "A new cluster", to->region,
		    is_clone(&verification->plan) ? ", cloned from the source" : "");
	page_fact(page, "Destination");
}

static void put_more(struct page *page, size_t count, size_t shown)
{
	if (count > shown)
		page_put(page, PAGE_ITEM,
		    "This summary omits %zu %s. For the full list, see the sections below.",
		    COUNTED(count - shown, "item"));
}

/*
 * Lists the keys that remain only on the source cluster, except those that cause verification to
 * fail. 'count' is the number of such keys that earlier calls found. Returns the updated count.
 */
static size_t put_unmigrated_rows(struct page *page, const struct rows *rows, size_t count)
{
	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->at[i];

		if (!row->is_only_on_source || row_fails(row) || count++ >= ROWS_MAX)
			continue;
		say_key_name(page, row);
		say_sentences(page, row->detail);
		page_end_block(page, PAGE_ITEM);
	}
	return count;
}

static void put_keys_on_source(struct page *page, const struct verification *verification)
{
	size_t count;

	if (verification->keys_only_on_source == 0)
		return;
	page_put(page, PAGE_SUBHEADING,
	    verification->n_other_destinations > 0 ? "Keys that might exist only on the source"
						   : "Keys that exist only on the source");
	page_put(page, PAGE_PARAGRAPH,
	    "Don't delete the source cluster while you still need a key that wasn't migrated.");
	count = put_unmigrated_rows(page, &verification->left, 0);
	count = put_unmigrated_rows(page, &verification->keys, count);
	put_more(page, count, ROWS_MAX);
	if (count < verification->keys_only_on_source)
		page_put(page, PAGE_ITEM,
		    "The migration of %zu %s failed. For details, see the problems below.",
		    COUNTED(verification->keys_only_on_source - count, "key"));
}

static void put_failing_rows(struct page *page, const struct rows *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->at[i];

		if (!row_fails(row) || row->has_finding || count++ >= ROWS_MAX)
			continue;
		if (row->role)
			say_quoting(page, "User %s:", row->name);
		else
			say_key_name(page, row);
		if (row->result == RESULT_MISSING)
			say_sentences(page, row->role ? "The destination doesn't have this user."
						      : "The destination doesn't have this key.");
		say_outcome(page, row);
		page_end_block(page, PAGE_ITEM);
	}
	put_more(page, count, ROWS_MAX);
}

/*
 * Lists up to 'max' failures if 'failing' is true, or up to 'max' warnings otherwise. Returns true
 * if some were omitted.
 */
static bool put_findings(
    struct page *page, const struct verification *verification, bool failing, size_t max)
{
	size_t count = 0;

	for (size_t i = 0; i < verification->n_findings; i++) {
		const struct verify_finding *finding = &verification->findings[i];

		if (finding->fails != failing || count++ >= max)
			continue;
		if (count == 1 && !failing && max == FINDINGS_MAX)
			page_put(page, PAGE_SUBHEADING, "Warnings and notes");
		say_sentences(page, finding->text);
		if (finding->quote)
			say_sentences(page, finding->quote);
		page_end_block(page, PAGE_ITEM);
	}
	put_more(page, count, max);
	return count > max;
}

static void put_scope(struct page *page, const struct verification *verification)
{
	const size_t *users = verification->user_states;

	page_put(page, PAGE_SUBHEADING, "What was checked");
	if (verification->plan.kind == DESTINATION_KMS) {
		page_put(page, PAGE_ITEM,
		    "Each KMS key was compared with the plan. The comparison covered the state, "
		    "key spec, key usage, expiration, and public key.");
	} else {
		page_put(page, PAGE_ITEM,
		    "Each key's attributes, owner, sharing settings, and quorum values were "
		    "compared. Key material was compared by using public keys or 24-bit key check "
		    "values.");
		page_put(page, PAGE_ITEM,
		    "Each user's role, MFA status, and signing key status were compared. %zu of "
		    "%zu %s passed these checks.",
		    users[STATE_VERIFIED],
		    COUNTED(users[STATE_VERIFIED] + users[STATE_NOT_REQUIRED] +
				users[STATE_FAILED] + users[STATE_MISSING_DATA],
			"user"));
	}
	if (is_in_place(&verification->plan))
		page_put(page, PAGE_ITEM,
		    "The cluster's current state was compared with the pre-migration state that is "
		    "recorded in the plan.");
	page_put(page, PAGE_SUBHEADING, "What was not checked");
	for (size_t i = 0; i < verification->n_unchecked; i++) {
		say_sentences(page, verification->unchecked[i]);
		page_end_block(page, PAGE_ITEM);
	}
}

static void put_input(struct page *page, const char *term, const struct input_file *input)
{
	char date[TIME_TEXT_SIZE];

	if (input->path) {
		page_quote(page, input->path);
		if (input->date != 0)
			page_say(page, " (%s)", time_format(input->date, TIME_RFC3339, date));
		page_say(page, ", SHA-256 ");
		page_quote(page, input->sha256);
	} else {
		page_say(page, "The runbook's results file wasn't found.");
	}
	page_fact(page, term);
}

static void put_inputs(struct page *page, const struct verification *verification)
{
	char date[TIME_TEXT_SIZE];

	page_put(page, PAGE_SUBHEADING, "Inputs");
	put_input(page, "Plan", &verification->plan_file);
	put_input(page, "Inventory", &verification->lists);
	put_input(page, "Results", &verification->results);
	page_say(page, "%s", time_format(verification->request.now, TIME_RFC3339, date));
	page_fact(page, "Checked at");
}

static enum result section_of(const struct row *row)
{
	return row->state == STATE_VERIFIED_BY_RUNBOOK ? RESULT_SAME : row->result;
}

/*
 * Returns true if a key's result belongs in this section of the report.
 *
 * Plain text has no collapsible sections, so it omits verified keys that have no notes. Every key
 * that the runbook verified has a routine note, so those keys are shown only if the copy has
 * stricter attributes than the original.
 */
static bool is_shown(const struct page *page, const struct row *row, enum result section)
{
	return section_of(row) == section &&
	       (page->form != PAGE_TEXT || section != RESULT_SAME || row->is_stricter ||
		   (row->result == RESULT_SAME && row->detail));
}

static void put_keys(struct page *page, const struct rows *rows, enum result section)
{
	static const char *const headings[] = {
	    "Source", "Destination", "Owner", "Label", "Details"};
	static const char *const titles[RESULTS] = {
	    [RESULT_MISSING] = "Keys that are missing from the destination",
	    [RESULT_DIFFERS] = "Keys that are different or unusable on the destination",
	    [RESULT_UNPROVED] = "Keys that are not verified",
	    [RESULT_EXTRA] = "Keys that are not part of the plan",
	    [RESULT_SAME] = "Verified keys",
	};
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++)
		count += is_shown(page, &rows->at[i], section);
	if (count == 0)
		return;
	page_say(page, "%s (%zu)",
	    page->form == PAGE_TEXT && section == RESULT_SAME ? "Verified keys with notes"
							      : titles[section],
	    count);
	page_fold(page);
	page_table(page, headings, ARRAY_LENGTH(headings));
	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->at[i];

		if (!is_shown(page, row, section))
			continue;
		page_put_quoted(page, row->old_reference);
		page_put_quoted(page, row->new_reference);
		page_put_quoted(page, row->owner);
		page_put_quoted(page, row->name);
		say_outcome(page, row);
		page_end_block(page, PAGE_CELL);
	}
	page_end_table(page);
	page_end_fold(page);
}

static void put_unmigrated_keys(struct page *page, const struct rows *rows)
{
	static const char *const headings[] = {"Reference", "Owner", "Label", "Reason"};

	if (rows->count == 0)
		return;
	page_say(page, "Keys that the plan doesn't migrate (%zu)", rows->count);
	page_fold(page);
	page_table(page, headings, ARRAY_LENGTH(headings));
	for (size_t i = 0; i < rows->count; i++) {
		page_put_quoted(page, rows->at[i].old_reference);
		page_put_quoted(page, rows->at[i].owner);
		page_put_quoted(page, rows->at[i].name);
		say_sentences(page, rows->at[i].detail);
		page_end_block(page, PAGE_CELL);
	}
	page_end_table(page);
	page_end_fold(page);
}

static void put_users(struct page *page, const struct rows *rows)
{
	static const char *const headings[] = {"User", "Role", "Result", "Details"};

	if (rows->count == 0)
		return;
	page_say(page, "Users (%zu)", rows->count);
	page_fold(page);
	page_table(page, headings, ARRAY_LENGTH(headings));
	for (size_t i = 0; i < rows->count; i++) {
		page_put_quoted(page, rows->at[i].name);
		page_put(page, PAGE_CELL, "%s", rows->at[i].role);
		page_put(page, PAGE_CELL, "%s", verify_result_label(&rows->at[i]));
		say_outcome(page, &rows->at[i]);
		page_end_block(page, PAGE_CELL);
	}
	page_end_table(page);
	page_end_fold(page);
}

void verify_write_page(
    struct bytes *out, const struct verification *verification, struct page_medium medium)
{
	bool has_more = false;
	struct page page;

	page_begin(&page, medium, "Migration verification", out);
	put_banner(&page, verification);
	put_clusters(&page, verification);
	put_keys_on_source(&page, verification);
	if (!verify_is_complete(verification)) {
		page_put(&page, PAGE_SUBHEADING, "Problems");
		has_more = put_findings(&page, verification, true, FINDINGS_MAX);
		put_failing_rows(&page, &verification->keys);
		put_failing_rows(&page, &verification->users);
	}
	has_more = put_findings(&page, verification, false, FINDINGS_MAX) || has_more;
	put_scope(&page, verification);
	put_inputs(&page, verification);
	/* The style sheet expands this section's folds in print, because an auditor needs them. */
	page_section(&page, "evidence");
	if (has_more) {
		page_say(
		    &page, "All problems, warnings, and notes (%zu)", verification->n_findings);
		page_fold(&page);
		put_findings(&page, verification, true, SIZE_MAX);
		put_findings(&page, verification, false, SIZE_MAX);
		page_end_fold(&page);
	}
	for (enum result result = 0; result < RESULTS; result++)
		put_keys(&page, &verification->keys, result);
	put_unmigrated_keys(&page, &verification->left);
	put_users(&page, &verification->users);
	page_end_section(&page);
	page_end(&page);
}
