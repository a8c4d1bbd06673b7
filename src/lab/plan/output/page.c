/* A plan as a document: the verdict on one page, then a row for each key and user. */
#include "lab/plan/output/page.h"

#include "base/plural.h"
#include "base/time.h"
#include "lab/plan/words.h"

#include <stdio.h>
#include <string.h>

/* What the first page has room for. */
#define REASONS_MAX 4
#define LABELS_MAX 3
#define LABELS_WIDTH 48 /* characters, of those together */

#define PLACE_SIZE 96

static const char *destination_name(const struct plan *plan)
{
	if (plan->kind == DESTINATION_KMS)
		return "KMS";
	if (plan->destination.cluster_id[0] != '\0')
		return plan->destination.cluster_id;
	return plan->kind == DESTINATION_NEW_CLONE ? "a new clone" : "a new cluster";
}

static const char *describe(const struct plan_place *place, char text[PLACE_SIZE])
{
	if (place->n_hsms == 0)
		return place->region;
	(void)snprintf(text, PLACE_SIZE, "%s, %s, %s", hsm_type_name(place->type),
	    cluster_mode_name(place->mode), place->region);
	return text;
}

static void put_banner(struct page *page, const struct plan *plan)
{
	const size_t left = plan->n_keys - plan->n_moving;
	char from[PLACE_SIZE], to[PLACE_SIZE], date[TIME_TEXT_SIZE];
	enum page_tone tone = plan->n_keys > 0 ? PAGE_GOOD : PAGE_NEUTRAL;

	if (left > plan->by_route[ROUTE_UNDECIDED] || plan->needs_repair)
		tone = PAGE_BAD;
	else if (left > 0 || plan->gaps > 0 || plan->n_labels_taken > 0)
		tone = PAGE_WARNING;
	page_say(page, "%s", plan->summary);
	page_banner(page, tone);
	page_put(page, PAGE_PARAGRAPH, "From %s (%s) to %s (%s).", plan->source.cluster_id,
	    describe(&plan->source, from), destination_name(plan),
	    describe(&plan->destination, to));
	page_say(page, "Planned at %s", time_format(plan->date, TIME_RFC3339, date));
	if (plan->source.listed_at != 0)
		page_say(page, ", from lists of %s",
		    time_format(plan->source.listed_at, TIME_RFC3339, date));
	page_put(page, PAGE_PARAGRAPH, ".");
	page_end_banner(page);
}

/* "wrap", or "(243 wrap, 39 pem)". */
static void name_moving_routes(const struct plan *plan, struct bytes *out)
{
	for (enum route route = 0; route_moves(route); route++) {
		const size_t count = plan->by_route[route];

		if (count > 0 && count == plan->n_moving) {
			bytes_append_text(out, route_name(route));
			return;
		}
		if (count > 0)
			bytes_append_format(
			    out, "%s%zu %s", out->len > 0 ? ", " : "(", count, route_name(route));
	}
	bytes_append_char(out, ')');
}

static void put_flow(struct page *page, const struct plan *plan)
{
	const char *from = plan->source.cluster_id;
	const size_t *count = plan->by_route;
	struct bytes moving = BYTES_INIT;
	struct page_flow_edge edges[] = {
	    {from, destination_name(plan), NULL, plan->n_moving, PAGE_GOOD},
	    {from, "left behind, to be replaced", route_name(ROUTE_ROTATE), count[ROUTE_ROTATE],
		PAGE_BAD},
	    {from, "left behind, with no place", route_name(ROUTE_STAYS), count[ROUTE_STAYS],
		PAGE_BAD},
	    {from, "needs a repair or a choice", route_name(ROUTE_UNDECIDED),
		count[ROUTE_UNDECIDED], PAGE_WARNING},
	};

	name_moving_routes(plan, &moving);
	edges[0].label = bytes_text(&moving);
	page->out->failed = page->out->failed || bytes_failed(&moving);
	if (plan->n_keys > 0)
		page_flow(page, edges, ARRAY_LENGTH(edges));
	bytes_done(&moving);
}

/* The first few, as far as they are short. */
static void say_labels(struct page *page, const struct plan *plan, size_t decision)
{
	size_t named = 0, width = 0;

	for (size_t i = 0; i < plan->n_keys && named < LABELS_MAX; i++) {
		const char *label = plan->keys[i].record->label;

		if (plan->keys[i].decision != decision || *label == '\0' ||
		    width + strlen(label) > LABELS_WIDTH)
			continue;
		page_say(page, named++ == 0 ? " (" : ", ");
		page_quote(page, label);
		width += strlen(label);
	}
	if (named > 0)
		page_say(page, "%s)", and_more(plan->decisions[decision].n_keys, named).text);
}

static bool leaves_keys(const struct plan_decision *decision)
{
	return decision->n_keys > 0 && !route_moves(decision->route);
}

/* Keys that can never move come first, and then the larger groups. */
static bool is_before(const struct plan_decision *a, const struct plan_decision *b)
{
	if ((a->route == ROUTE_UNDECIDED) != (b->route == ROUTE_UNDECIDED))
		return b->route == ROUTE_UNDECIDED;
	return a->n_keys != b->n_keys ? a->n_keys > b->n_keys : a < b;
}

/* The decision that leaves keys, and follows last in that order. The first if last is NULL. */
static const struct plan_decision *next_reason(
    const struct plan *plan, const struct plan_decision *last)
{
	const struct plan_decision *next = NULL;

	for (size_t i = 0; i < plan->n_decisions; i++) {
		const struct plan_decision *at = &plan->decisions[i];

		if (leaves_keys(at) && (!last || is_before(last, at)) &&
		    (!next || is_before(at, next)))
			next = at;
	}
	return next;
}

static void say_group(struct page *page, const struct plan_decision *decision)
{
	page_say(page, "%s: %zu %s", route_name(decision->route), COUNTED(decision->n_keys, "key"));
}

static void put_left(struct page *page, const struct plan *plan)
{
	const struct plan_decision *decision = next_reason(plan, NULL);
	size_t left = plan->n_keys - plan->n_moving;

	if (decision)
		page_put(page, PAGE_SUBHEADING, "Keys left behind");
	for (size_t shown = 0; decision && shown < REASONS_MAX; shown++) {
		say_group(page, decision);
		say_labels(page, plan, (size_t)(decision - plan->decisions));
		page_put(page, PAGE_ITEM, ". %s%s", decision->reason,
		    decision->guess ? " This rests on a guess." : "");
		left -= decision->n_keys;
		decision = next_reason(plan, decision);
	}
	if (left > 0)
		page_put(page, PAGE_ITEM, "%zu more, for the other reasons under Keys.", left);
}

void plan_put_note_list(
    struct page *page, const struct plan *plan, enum note_kind kind, enum page_block heading)
{
	size_t count = 0;

	for (size_t i = 0; i < plan->n_notes; i++) {
		if (plan->notes[i].kind != kind)
			continue;
		if (count++ == 0)
			page_put(page, heading, "%s", plan_note_terms[kind]);
		page_put(page, PAGE_ITEM, "%s", plan->notes[i].text);
	}
}

/* What the user has to do stands in lists of its own. */
static void put_notes(struct page *page, const struct plan *plan)
{
	if (page->last == PAGE_ITEM)
		page_put(page, PAGE_SUBHEADING, "What happens");
	for (enum note_kind kind = 0; kind < NOTE_KINDS; kind++) {
		size_t count = 0;

		if (kind == NOTE_FIRST || kind == NOTE_REMAINS || kind == NOTE_CUT_OVER)
			continue;
		for (size_t i = 0; i < plan->n_notes; i++) {
			if (plan->notes[i].kind == kind)
				page_say(page, "%s%s", count++ > 0 ? " " : "", plan->notes[i].text);
		}
		if (count > 0)
			page_fact(page, plan_note_terms[kind]);
	}
}

static void say_type(struct page *page, const struct plan_key *key)
{
	const struct key_spec *spec = &key->record->spec;

	if (spec->type == KEY_EC)
		page_say(page, "%s", key_curve_name(spec->curve));
	else if (spec->type == KEY_ML_DSA)
		page_say(page, "%s", mldsa_algorithm_name(spec->mldsa_algorithm));
	else if (spec->size == 0)
		page_say(page, "%s", key_type_name(spec->type));
	else if (key->record->class == KEY_CLASS_SECRET)
		page_say(page, "%s, %u %s", key_type_name(spec->type),
		    (unsigned)COUNTED(spec->size, "byte"));
	else
		page_say(page, "%s %u", key_type_name(spec->type), (unsigned)spec->size);
	if (key->record->class != KEY_CLASS_SECRET)
		page_say(page, key->record->class == KEY_CLASS_PUBLIC ? ", public" : ", private");
}

void plan_put_type_cell(struct page *page, const struct plan_key *key)
{
	if (key_is_described(key->record))
		say_type(page, key);
	else
		page_say(page, "unknown");
	page_end_block(page, PAGE_CELL);
}

static void put_key(struct page *page, const struct plan_key *key, enum route route)
{
	char reference[KEY_REFERENCE_SIZE];

	page_put_quoted(page, key_reference_text(key->record->reference, reference));
	page_put(page, PAGE_CELL, "%s", route_name(route));
	page_put_quoted(page, key->record->owner);
	plan_put_type_cell(page, key);
	if (key->approvals > 0)
		page_say(page, "%u", key->approvals);
	page_end_block(page, PAGE_CELL);
	page_put_quoted(page, key->record->label);
}

static void put_group(struct page *page, const struct plan *plan, size_t index)
{
	static const char *const heads[] = {
	    "Reference", "Route", "Owner", "Type", "Approvals", "Label"};
	const struct plan_decision *decision = &plan->decisions[index];

	say_group(page, decision);
	page_end_block(page, PAGE_SUBHEADING);
	page_say(page, "%s", decision->reason);
	if (decision->guess)
		page_say(page, " This relies on a guess: %s", decision->guess);
	page_end_block(page, PAGE_PARAGRAPH);
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_keys; i++) {
		if (plan->keys[i].decision == index)
			put_key(page, &plan->keys[i], decision->route);
	}
	page_end_table(page);
}

/* Those that do not move come first. */
static void put_keys(struct page *page, const struct plan *plan)
{
	if (plan->n_keys > 0)
		page_put(page, PAGE_HEADING, "Keys");
	for (unsigned step = 0; step < ROUTES; step++) {
		const enum route route = (enum route)((ROUTE_ROTATE + step) % ROUTES);

		for (size_t i = 0; i < plan->n_decisions; i++) {
			if (plan->decisions[i].route == route && plan->decisions[i].n_keys > 0)
				put_group(page, plan, i);
		}
	}
}

static void put_users(struct page *page, const struct plan *plan)
{
	static const char *const heads[] = {"User", "Role", "Route", "Needed to", "Reason"};
	static const char *const needs[2][2] = {{"", "approve"}, {"log in", "log in, approve"}};

	page_put(page, PAGE_HEADING, "Users");
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < plan->n_users; i++) {
		const struct plan_user *user = &plan->users[i];
		const struct plan_decision *decision = &plan->decisions[user->decision];

		page_put_quoted(page, user->name);
		page_put(page, PAGE_CELL, "%s", user_role_name(user->role));
		page_put(page, PAGE_CELL, "%s", route_name(decision->route));
		page_put(page, PAGE_CELL, "%s", needs[user->logs_in][user->approves]);
		page_put(page, PAGE_CELL, "%s", decision->reason);
	}
	page_end_table(page);
}

void plan_write_page(struct bytes *out, const struct plan *plan, struct page_medium medium)
{
	struct page page;

	page_begin(&page, medium, "Migration plan", out);
	put_banner(&page, plan);
	put_flow(&page, plan);
	put_left(&page, plan);
	plan_put_note_list(&page, plan, NOTE_FIRST, PAGE_SUBHEADING);
	plan_put_note_list(&page, plan, NOTE_REMAINS, PAGE_SUBHEADING);
	put_notes(&page, plan);
	page_break(&page);
	plan_put_details(&page, plan);
	put_keys(&page, plan);
	put_users(&page, plan);
	plan_put_destination(&page, plan);
	page_end(&page);
}
