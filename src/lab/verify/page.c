/* A verification as a document: the verdict on one page, and the rows folded away below it. */
#include "lab/verify/private.h"

#include "base/time.h"
#include "lab/document/page.h"

#include <string.h>

/* What the first page has room for. */
#define ROWS_MAX 6
#define FINDINGS_MAX 6
/* Of a modulus or a point. JSON has all digits. */
#define VALUE_WIDTH 24

static void say_value(struct page *page, const char *value)
{
	char shortened[VALUE_WIDTH + sizeof("...")] = "";

	if (*value == '\0') {
		page_say(page, "empty");
	} else if (strncmp(value, "0x", 2) == 0 && strlen(value) >= sizeof(shortened)) {
		memcpy(shortened, value, VALUE_WIDTH);
		memcpy(shortened + VALUE_WIDTH, "...", sizeof("..."));
		page_quote(page, shortened);
	} else {
		page_quote(page, value);
	}
}

/* The sentences of another reader. Only Markdown could be changed by the names in them. */
static void say_foreign(struct page *page, const char *text)
{
	if (page->form == PAGE_MARKDOWN)
		page_quote(page, text);
	else
		page_say_visible(page, text);
}

static void begin_sentence(struct page *page)
{
	page_say(page, page->block.len > 0 ? " " : "");
}

static void say_claim(struct page *page, const struct row *row)
{
	const struct claim *claim = row->claim;

	begin_sentence(page);
	page_say(page, "The run claims: ");
	say_foreign(page, claim->result);
	if (*claim->new_reference != '\0' &&
	    strcmp(claim->new_reference, row->new_reference) != 0) {
		page_say(page, ", as ");
		page_quote(page, claim->new_reference);
	}
	if (*claim->proof != '\0') {
		page_say(page, ", proved by ");
		say_foreign(page, claim->proof);
	}
	if (*claim->detail != '\0') {
		page_say(page, " (");
		say_foreign(page, claim->detail);
		page_say(page, ")");
	}
	page_say(page, ".");
}

static void say_outcome(struct page *page, const struct row *row)
{
	for (size_t i = 0; i < row->n_differences; i++) {
		const struct mismatch *difference = &row->differences[i];

		begin_sentence(page);
		page_say(page, "%s%s is ", difference->is_on_source ? "On the source, " : "",
		    difference->name);
		say_value(page, difference->actual);
		page_say(page, ", not ");
		say_value(page, difference->expected);
		page_say(page, ".");
	}
	if (row->result == RESULT_SAME && row->proof) {
		begin_sentence(page);
		page_say(page, "Equal %s.", row->proof);
	}
	if (row->detail) {
		begin_sentence(page);
		page_say(page, "%s", row->detail);
	}
	if (row->reason) {
		begin_sentence(page);
		say_foreign(page, row->reason);
	}
	if (row->claim && (row->result == RESULT_UNPROVED || row->result == RESULT_MISSING) &&
	    row->is_planned)
		say_claim(page, row);
}

void verify_append_outcome(const struct row *row, struct bytes *out)
{
	struct page page;

	page_begin_plain(&page, out);
	say_outcome(&page, row);
	page_end_plain(&page);
}

static void say_side(struct page *page, const struct verify_side *side)
{
	page_say(page, "%s (%s)", side->id ? side->id : "a new cluster", side->region);
}

static void put_banner(struct page *page, const struct verification *verification)
{
	const enum destination_kind kind = verification->plan.kind;
	enum page_tone tone = verification->n_findings > 0 ? PAGE_WARNING : PAGE_GOOD;

	page_say(page, "%s", verification->headline);
	page_banner(page, verify_is_complete(verification) ? tone : PAGE_BAD);
	page_put(page, PAGE_PARAGRAPH, "%s", verification->outcome);
	page_say(page, kind == DESTINATION_IN_PLACE ? "In place, on " : "From ");
	say_side(page, &verification->source);
	if (kind == DESTINATION_KMS) {
		page_say(page, " to KMS (%s)", verification->destination.region);
	} else if (kind != DESTINATION_IN_PLACE) {
		page_say(page, " to ");
		say_side(page, &verification->destination);
	}
	page_put(page, PAGE_PARAGRAPH, "%s.", is_clone(&verification->plan) ? ", a clone" : "");
	page_end_banner(page);
}

static const char *failure_words(const struct row *row)
{
	if (row->result == RESULT_DIFFERS)
		return "differs:";
	if (row->result == RESULT_UNPROVED && row->is_planned)
		return "lacks evidence.";
	return row->result == RESULT_MISSING ? "is missing." : "is not settled.";
}

static void put_failing_rows(struct page *page, const struct rows *rows, const char *noun)
{
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->at[i];

		if (!row_fails(row) || row->has_finding || count++ >= ROWS_MAX)
			continue;
		page_say(page, "%s %s%s", noun, row->old_reference ? row->old_reference : "",
		    row->old_reference && *row->name != '\0' ? " " : "");
		page_quote(page, row->name);
		page_say(page, " %s", failure_words(row));
		say_outcome(page, row);
		page_end_block(page, PAGE_ITEM);
	}
	if (count > ROWS_MAX)
		page_put(page, PAGE_ITEM, "%zu more: see the tables below.", count - ROWS_MAX);
}

/* Returns whether there are more than max. */
static bool put_findings(
    struct page *page, const struct verification *verification, bool failing, size_t max)
{
	size_t count = 0;

	for (size_t i = 0; i < verification->n_findings; i++) {
		const struct verify_finding *finding = &verification->findings[i];

		if (finding->fails != failing || count++ >= max)
			continue;
		if (count == 1 && !failing && max == FINDINGS_MAX)
			page_put(page, PAGE_SUBHEADING, "Warnings");
		page_say(page, "%s", finding->text);
		if (finding->quote) {
			page_say(page, " ");
			say_foreign(page, finding->quote);
		}
		page_end_block(page, PAGE_ITEM);
	}
	if (count > max)
		page_put(page, PAGE_ITEM, "%zu more: see all findings below.", count - max);
	return count > max;
}

static void say_counts(struct page *page, const struct rows *rows)
{
	static const enum result order[RESULTS] = {
	    RESULT_SAME, RESULT_UNPROVED, RESULT_DIFFERS, RESULT_MISSING, RESULT_EXTRA};
	size_t counts[RESULTS] = {0};

	for (size_t i = 0; i < rows->count; i++)
		counts[rows->at[i].result]++;
	for (size_t i = 0; i < RESULTS; i++)
		page_say(page, "%s%s: %zu", i > 0 ? ", " : "", verify_result_name(order[i]),
		    counts[order[i]]);
}

static void put_scope(struct page *page, const struct verification *verification)
{
	const enum destination_kind kind = verification->plan.kind;

	page_put(page, PAGE_SUBHEADING, "What was verified");
	say_counts(page, &verification->keys);
	page_fact(page, "Keys");
	if (kind != DESTINATION_KMS) {
		say_counts(page, &verification->users);
		page_fact(page, "Users");
	}
	page_say(page, "The lists with the plan%s. %s Transport keys were looked for.",
	    kind == DESTINATION_IN_PLACE ? ", which stands for the source" : ", on both sides",
	    kind == DESTINATION_KMS
		? "Of each KMS key: state, key spec, usage, expiry and public key."
		: "Of keys: attributes, owner, sharees, quorum values, coverage, and the public "
		  "key "
		  "or the check value, which has 24 bits. Of users: role, coverage and "
		  "registrations.");
	page_fact(page, "Compared");
	for (size_t i = 0; i < verification->n_unchecked; i++) {
		begin_sentence(page);
		page_say(page, "%s", verification->unchecked[i]);
	}
	page_fact(page, "Not checked");
}

static void put_input(struct page *page, const char *term, const struct input_file *input)
{
	char date[TIME_TEXT_SIZE];

	if (input->path) {
		page_quote(page, input->path);
		if (input->date != 0)
			page_say(page, " of %s", time_format(input->date, TIME_RFC3339, date));
		page_say(page, ", SHA-256 ");
		page_quote(page, input->sha256);
	} else {
		page_say(page, "None was found.");
	}
	page_fact(page, term);
}

static void put_inputs(struct page *page, const struct verification *verification)
{
	char date[TIME_TEXT_SIZE];

	put_input(page, "Plan", &verification->plan_file);
	put_input(page, "Lists", &verification->lists);
	put_input(page, "Run's CSV", &verification->results);
	page_say(page, "%s", time_format(verification->request.now, TIME_RFC3339, date));
	page_fact(page, "Verified");
}

static void put_keys(struct page *page, const struct rows *rows, enum result result)
{
	static const char *const heads[] = {
	    "Old reference", "New reference", "Owner", "Label", "Details"};
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++)
		count += rows->at[i].result == result;
	if (count == 0)
		return;
	page_say(page, "%s: %zu %s", verify_result_name(result), COUNTED(count, "key"));
	page_fold(page);
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < rows->count; i++) {
		const struct row *row = &rows->at[i];

		if (row->result != result)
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

static void put_left(struct page *page, const struct rows *rows)
{
	static const char *const heads[] = {"Reference", "Owner", "Label", "Reason"};

	if (rows->count == 0)
		return;
	page_say(page, "left behind: %zu %s", COUNTED(rows->count, "key"));
	page_fold(page);
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < rows->count; i++) {
		page_put_quoted(page, rows->at[i].old_reference);
		page_put_quoted(page, rows->at[i].owner);
		page_put_quoted(page, rows->at[i].name);
		say_foreign(page, rows->at[i].detail);
		page_end_block(page, PAGE_CELL);
	}
	page_end_table(page);
	page_end_fold(page);
}

static void put_users(struct page *page, const struct rows *rows)
{
	static const char *const heads[] = {"User", "Role", "Result", "Details"};

	if (rows->count == 0)
		return;
	page_say(page, "%zu %s", COUNTED(rows->count, "user"));
	page_fold(page);
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < rows->count; i++) {
		page_put_quoted(page, rows->at[i].name);
		page_put(page, PAGE_CELL, "%s", rows->at[i].role);
		page_put(page, PAGE_CELL, "%s", verify_result_name(rows->at[i].result));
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

	page_begin(&page, medium, "Verification of a migration", out);
	put_banner(&page, verification);
	if (!verify_is_complete(verification)) {
		page_put(&page, PAGE_SUBHEADING, "What fails");
		has_more = put_findings(&page, verification, true, FINDINGS_MAX);
		put_failing_rows(&page, &verification->keys, "Key");
		put_failing_rows(&page, &verification->users, "User");
	}
	has_more = put_findings(&page, verification, false, FINDINGS_MAX) || has_more;
	put_scope(&page, verification);
	put_inputs(&page, verification);
	if (has_more) {
		page_say(&page, "%zu findings", verification->n_findings);
		page_fold(&page);
		put_findings(&page, verification, true, SIZE_MAX);
		put_findings(&page, verification, false, SIZE_MAX);
		page_end_fold(&page);
	}
	/* A terminal cannot fold, and the keys that are the same would push the others out. */
	for (enum result result = 0; result < (page.form == PAGE_TEXT ? RESULT_SAME : RESULTS);
	     result++)
		put_keys(&page, &verification->keys, result);
	put_left(&page, &verification->left);
	put_users(&page, &verification->users);
	page_end(&page);
}
