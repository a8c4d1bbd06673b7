/* Writes the sections of a plan that list users, tags, missing data, and IAM permissions. */
#include "lab/plan/output/page.h"

#include "lab/plan/words.h"
#include "lab/twin.h"

#include <string.h>

void plan_put_inventory_notes(struct page *page, const struct plan *plan, bool gaps)
{
	size_t shown = 0;

	for (size_t i = 0; i < plan->n_inventory_notes; i++) {
		const struct reader_note *note = &plan->inventory_notes[i];

		if (note->is_gap != gaps)
			continue;
		if (shown++ == 0)
			page_put(page, PAGE_HEADING,
			    gaps ? "Data missing from the inventory"
				 : "Inventory data that localhsm skipped or assumed");
		if (plan_uses_existing_cluster(plan) && note->cluster_id[0] != '\0') {
			page_quote_cluster(page, note->cluster_id);
			page_say(page, ", ");
		}
		page_quote(page, note->what);
		page_say(page, ": ");
		/*
		 * Escape the note's text, because it can quote untrusted content from an input
		 * file.
		 */
		if (page->form == PAGE_MARKDOWN)
			page_quote(page, note->reason);
		else
			page_say_visible(page, note->reason);
		page_end_block(page, PAGE_ITEM);
	}
}

/* Lists the IAM actions, with one list item for each AWS service. */
static void put_actions(struct page *page, const struct plan *plan, bool optional)
{
	const char *action, *last = NULL;

	for (size_t at = 0; (action = plan_next_action(plan, optional, &at)) != NULL;
	    last = action) {
		if (last && strncmp(action, last, strcspn(last, ":") + 1) == 0)
			page_say(page, ", ");
		else if (last)
			page_end_block(page, PAGE_ITEM);
		page_quote(page, action);
	}
	page_end_block(page, PAGE_ITEM);
}

void plan_put_permissions(struct page *page, const struct plan *plan)
{
	page_put(page, PAGE_HEADING, "Required IAM permissions");
	put_actions(page, plan, false);
	page_put(page, PAGE_HEADING, "Optional IAM permissions, for additional preflight checks");
	put_actions(page, plan, true);
}

void plan_put_tags(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"Tag", "Value"};

	if (plan->n_tags == 0)
		return;
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_tags; i++) {
		page_put_quoted(page, plan->tags[i].key);
		page_put_quoted(page, plan->tags[i].value);
	}
	page_end_table(page);
}

void plan_put_users(struct page *page, const struct plan *plan)
{
	if (plan->n_users > 0)
		page_put(page, PAGE_HEADING, "Users");
	for (size_t i = 0; i < plan->n_users; i++) {
		const struct plan_user *user = &plan->users[i];

		page_quote(page, user->name);
		page_say(page, " (%s): ", user_role_name(user->role));
		page_say_visible(page, plan->decisions[user->decision].reason);
		page_end_block(page, PAGE_ITEM);
	}
}

void plan_put_destination_users(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"User", "Role"};

	if (plan->n_destination_users == 0)
		return;
	page_put(page, PAGE_HEADING, "Users that exist only on the destination");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_destination_users; i++) {
		page_put_quoted(page, plan->destination_users[i].name);
		page_put(page, PAGE_CELL, "%s", user_role_name(plan->destination_users[i].role));
	}
	page_end_table(page);
}
