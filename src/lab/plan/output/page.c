/* Writes a plan as a document that starts with the result, followed by the steps in order. */
#include "lab/plan/output/page.h"

#include "base/time.h"
#include "lab/plan/words.h"

/*
 * A table with more rows than this is moved to the end of the document, so that the steps are easy
 * to find.
 */
#define INLINE_ROWS_MAX 20
#define DATE_FORMAT "%F %R UTC"

#define NOTES(kind) (1U << (kind))

static const char *destination_name(const struct plan *plan)
{
	if (plan->kind == DESTINATION_KMS)
		return "AWS KMS";
	if (plan->kind == DESTINATION_IN_PLACE)
		return "the same cluster";
	if (plan->destination.cluster_id[0] != '\0')
		return plan->destination.cluster_id;
	return plan->kind == DESTINATION_NEW_CLONE ? "new clone" : "new cluster";
}

static enum page_tone tone_of(const struct plan *plan)
{
	if (plan->by_outcome[OUTCOME_IMPOSSIBLE] > 0 || plan->needs_repair ||
	    plan_filter_matches_nothing(plan))
		return PAGE_BAD;
	if (*plan->risks != '\0')
		return PAGE_WARNING;
	return plan->n_keys > 0 ? PAGE_GOOD : PAGE_NEUTRAL;
}

static void put_endpoint(
    struct page *page, const char *term, const char *name, const struct plan_endpoint *endpoint)
{
	if (endpoint->n_hsms == 0)
		page_say(page, "%s (%s)", name, endpoint->region);
	else
		page_say(page, "%s (%s, %s, %s)", name, hsm_type_name(endpoint->type),
		    cluster_mode_name(endpoint->mode), endpoint->region);
	page_fact(page, term);
}

static void put_overview(struct page *page, const struct plan *plan)
{
	char date[TIME_TEXT_SIZE];

	page_say(
	    page, "%s", *plan->risks != '\0' ? plan->risks : "No key will be lost or left behind.");
	page_banner(page, tone_of(plan));
	page_end_banner(page);
	put_endpoint(page, "Source", plan->source.cluster_id, &plan->source);
	put_endpoint(page, "Destination", destination_name(plan), &plan->destination);
	if (*plan->filter != '\0') {
		page_quote(page, plan->filter);
		page_fact(page, "Filter");
	}
	page_say(page, "%s", time_format(plan->date, DATE_FORMAT, date));
	if (plan->source.listed_at != 0)
		page_say(page, " (inventory collected %s)",
		    time_format(plan->source.listed_at, DATE_FORMAT, date));
	page_fact(page, "Created");
}

/* Appends how the keys will move, such as "to be replicated", with counts if the methods differ. */
static void name_moving_routes(const struct plan *plan, struct bytes *out)
{
	static const char *const participles[ROUTES] = {
	    [ROUTE_IN_PLACE] = "migrated in place",
	    [ROUTE_RESTORE] = "restored from a backup",
	    [ROUTE_REPLICATE] = "replicated",
	    [ROUTE_WRAP] = "wrapped and unwrapped",
	    [ROUTE_TRUSTED_WRAP] = "wrapped with a trusted key",
	    [ROUTE_PEM] = "exported and imported as PEM",
	    [ROUTE_KMS] = "imported into KMS",
	};

	bytes_append_text(out, "to be ");
	for (size_t route = 0, named = 0; participles[route]; route++) {
		const size_t count = plan->by_route[route];

		if (count == plan->n_moving) {
			bytes_append_text(out, participles[route]);
			return;
		}
		if (count > 0)
			bytes_append_format(out, "%s%zu %s",
			    named++ > 0 ? ", " : "migrated: ", count, participles[route]);
	}
}

static void put_diagram(struct page *page, const struct plan *plan)
{
	const char *from = plan->source.cluster_id;
	const size_t *count = plan->by_outcome;
	struct bytes methods = BYTES_INIT;
	struct page_flow_edge edges[] = {
	    {from, destination_name(plan), "", count[OUTCOME_MIGRATED], PAGE_GOOD},
	    {from, "no destination", "can't be migrated", count[OUTCOME_IMPOSSIBLE], PAGE_BAD},
	    {from, "undecided", "", count[OUTCOME_UNDECIDED], PAGE_WARNING},
	    {from, "missing data", "", count[OUTCOME_UNKNOWN], PAGE_WARNING},
	    {from, "excluded", "", count[OUTCOME_EXCLUDED], PAGE_WARNING},
	};

	if (page->form != PAGE_HTML || plan->n_keys == 0)
		return;
	if (plan->n_moving > 0)
		name_moving_routes(plan, &methods);
	edges[0].label = bytes_text(&methods);
	page->out->failed = page->out->failed || bytes_failed(&methods);
	page_flow(page, edges, ARRAY_LENGTH(edges));
	bytes_done(&methods);
}

static bool has_notes(const struct plan *plan, unsigned kinds)
{
	for (size_t i = 0; i < plan->n_notes; i++) {
		if (kinds & NOTES(plan->notes[i].kind))
			return true;
	}
	return false;
}

/*
 * Writes each note of the given types as a separate block. If 'block' is PAGE_PARAGRAPH, joins the
 * notes into one paragraph instead.
 */
static void put_notes(
    struct page *page, const struct plan *plan, unsigned kinds, enum page_block block)
{
	size_t count = 0;

	for (size_t i = 0; i < plan->n_notes; i++) {
		if (!(kinds & NOTES(plan->notes[i].kind)))
			continue;
		if (count++ > 0 && block == PAGE_PARAGRAPH)
			page_say(page, " ");
		page_say_visible(page, plan->notes[i].text);
		if (block != PAGE_PARAGRAPH)
			page_end_block(page, block);
	}
	if (count > 0 && block == PAGE_PARAGRAPH)
		page_end_block(page, block);
}

static void put_section(struct page *page, const struct plan *plan, const char *title,
    unsigned kinds, enum page_block block)
{
	if (!has_notes(plan, kinds))
		return;
	page_put(page, PAGE_HEADING, "%s", title);
	put_notes(page, plan, kinds, block);
}

static void put_method(struct page *page, const struct plan *plan)
{
	page_put(page, PAGE_HEADING, "Migration method");
	page_say_visible(page, plan->has_runbook
				   ? "The runbook (migrate.sh) performs the migration."
				   : "The runbook performs the migration. To generate it, run this "
				     "command again with '--runbook DIR'.");
	page_end_block(page, PAGE_PARAGRAPH);
	put_notes(page, plan, NOTES(NOTE_METHOD), PAGE_PARAGRAPH);
	put_notes(page, plan, NOTES(NOTE_DESTINATION), PAGE_PARAGRAPH);
	plan_put_tags(page, plan);
	put_notes(page, plan, NOTES(NOTE_EXCLUSION), PAGE_PARAGRAPH);
}

static void put_findings(struct page *page, const struct plan *plan)
{
	if (plan->n_findings == 0)
		return;
	put_section(page, plan, "Issues that remain after the migration", NOTES(NOTE_OPEN_ISSUE),
	    PAGE_ITEM);
	page_say(page, "For details and fixes, run '");
	page_say_visible(page, plan->check_command);
	page_say(page, "'.");
	page_end_block(page, PAGE_PARAGRAPH);
}

static void put_body(struct page *page, const struct plan *plan)
{
	const bool has_few_keys = plan_count_source_keys(plan) <= INLINE_ROWS_MAX;
	const bool has_few_users = plan->n_users <= INLINE_ROWS_MAX;

	if (has_few_keys)
		plan_put_keys(page, plan);
	if (has_few_users)
		plan_put_users(page, plan);
	put_method(page, plan);
	put_section(page, plan, "Before you start",
	    NOTES(NOTE_PREREQUISITE) | NOTES(NOTE_PASSWORDS), PAGE_STEP);
	put_section(page, plan, "Who must attend", NOTES(NOTE_PARTICIPANTS), PAGE_ITEM);
	put_section(page, plan, "What changes", NOTES(NOTE_CHANGE), PAGE_ITEM);
	put_section(page, plan, "Downtime", NOTES(NOTE_DOWNTIME), PAGE_PARAGRAPH);
	put_section(page, plan, "Cutover", NOTES(NOTE_CUTOVER), PAGE_STEP);
	put_section(page, plan, "Rollback", NOTES(NOTE_ROLLBACK), PAGE_ITEM);
	put_findings(page, plan);
	put_section(
	    page, plan, "Assumptions", NOTES(NOTE_ASSUMPTION) | NOTES(NOTE_GUESS), PAGE_ITEM);
	put_section(
	    page, plan, "Not checked", NOTES(NOTE_UNKNOWN) | NOTES(NOTE_UNCHECKED), PAGE_ITEM);
	plan_put_inventory_notes(page, plan, true);
	plan_put_inventory_notes(page, plan, false);
	plan_put_permissions(page, plan);
	if (!has_few_keys || !has_few_users)
		page_break(page);
	if (!has_few_keys)
		plan_put_keys(page, plan);
	if (!has_few_users)
		plan_put_users(page, plan);
	plan_put_destination_users(page, plan);
	plan_put_destination_keys(page, plan);
}

void plan_write_page(struct bytes *out, const struct plan *plan, struct page_medium medium)
{
	struct bytes title = BYTES_INIT;
	struct page page;

	bytes_append_format(&title, "Migration plan: %s", plan->headline);
	page_begin(&page, medium, bytes_text(&title), out);
	put_overview(&page, plan);
	put_diagram(&page, plan);
	plan_put_unmigrated_keys(&page, plan);
	put_notes(&page, plan, NOTES(NOTE_ALTERNATIVE), PAGE_PARAGRAPH);
	put_body(&page, plan);
	page_end(&page);
	out->failed = out->failed || bytes_failed(&title);
	bytes_done(&title);
}
