/* The parts of a plan's document between the verdict and the rows. */
#include "lab/plan/output/page.h"

#include "lab/plan/words.h"
#include "lab/twin.h"

static void put_differences(struct page *page, const struct plan *plan, bool gaps)
{
	size_t shown = 0;

	for (size_t i = 0; i < plan->n_differences; i++) {
		const struct lists_note *note = &plan->differences[i];

		if (note->is_gap != gaps)
			continue;
		if (shown++ == 0)
			page_put(page, PAGE_HEADING,
			    gaps ? "Gaps in the lists" : "Skipped or presumed in the lists");
		if (plan_has_cluster(plan) && note->cluster_id[0] != '\0') {
			page_quote(page, note->cluster_id);
			page_say(page, ", ");
		}
		page_quote(page, note->what);
		page_say(page, ": ");
		/* A reason can quote a file. */
		if (page->form == PAGE_MARKDOWN)
			page_quote(page, note->reason);
		else
			page_say_visible(page, note->reason);
		page_end_block(page, PAGE_ITEM);
	}
}

static void say_actions(struct page *page, const struct plan *plan, bool optional)
{
	const char *action, *separator = "";

	for (size_t at = 0; (action = plan_next_action(plan, optional, &at)) != NULL;) {
		page_say(page, "%s", separator);
		page_quote(page, action);
		separator = ", ";
	}
	page_put(page, PAGE_PARAGRAPH, ".");
}

static void put_actions(struct page *page, const struct plan *plan)
{
	page_put(page, PAGE_HEADING, "IAM actions");
	page_say(page, "The run needs ");
	say_actions(page, plan, false);
	page_say(page, "It checks more if it also has ");
	say_actions(page, plan, true);
}

static void put_tags(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"Key", "Value"};

	if (plan->n_tags == 0)
		return;
	page_put(page, PAGE_HEADING, "Tags of the new cluster");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_tags; i++) {
		page_put_quoted(page, plan->tags[i].key);
		page_put_quoted(page, plan->tags[i].value);
	}
	page_end_table(page);
}

void plan_put_details(struct page *page, const struct plan *plan)
{
	put_differences(page, plan, true);
	plan_put_note_list(page, plan, NOTE_CUT_OVER, PAGE_HEADING);
	put_actions(page, plan);
	put_tags(page, plan);
	put_differences(page, plan, false);
}

static void put_destination_users(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"User", "Role"};

	page_put(page, PAGE_HEADING, "Users that only the destination has");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_destination_users; i++) {
		page_put_quoted(page, plan->destination_users[i].name);
		page_put(page, PAGE_CELL, "%s", user_role_name(plan->destination_users[i].role));
	}
	page_end_table(page);
}

static void put_destination_keys(struct page *page, const struct plan_keys *keys)
{
	static const char *const heads[] = {
	    "Reference", "Owner", "Type", "May be a copy of", "Label"};
	char reference[KEY_REFERENCE_SIZE];

	page_put(page, PAGE_HEADING, "Other keys of the destination");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t at = 0; at < keys->count; at++) {
		const struct plan_key *key = &keys->rows[at];

		page_put_quoted(page, key_reference_text(key->record->reference, reference));
		page_put_quoted(page, key->record->owner);
		plan_put_type_cell(page, key);
		if (key->possible_copy != 0)
			page_quote(page, key_reference_text(key->possible_copy, reference));
		page_end_block(page, PAGE_CELL);
		page_put_quoted(page, key->record->label);
	}
	page_end_table(page);
}

void plan_put_destination(struct page *page, const struct plan *plan)
{
	if (plan->n_destination_users > 0)
		put_destination_users(page, plan);
	if (plan->destination_keys.count > 0)
		put_destination_keys(page, &plan->destination_keys);
}
