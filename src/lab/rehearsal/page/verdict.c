/*
 * Writes the top of the report: the overall result, and the diagram that shows where the keys were
 * copied.
 */
#include "lab/rehearsal/private.h"

#include <stdio.h>
#include <stdlib.h>

#define NOTE_SIZE 96

/*
 * Describes a destination that received only some of the keys that were migrated from its source.
 */
struct shortfall {
	const struct movement_site *from, *to;
	size_t has;
};

static struct shortfall find_shortfall(const struct movement *movement)
{
	for (size_t i = 0; i < movement->n_flows; i++) {
		struct shortfall at = {movement->flows[i].from, movement->flows[i].to, 0};
		size_t unmoved = 0;

		for (size_t j = 0; at.from && at.to && j < movement->n_flows; j++) {
			const struct movement_flow *flow = &movement->flows[j];

			at.has += flow->from == at.from && flow->to == at.to ? flow->count : 0;
			unmoved += flow->from == at.from && !flow->to ? flow->count : 0;
		}
		if (at.from && at.to && at.has + unmoved < at.from->n_keys)
			return at;
	}
	return (struct shortfall){NULL, NULL, 0};
}

static enum page_tone find_tone(const struct movement *movement)
{
	bool is_clean = movement->gaps == 0 && movement->presumed == 0 &&
			movement->n_downgrades == 0 && movement->counts[OUTCOME_LEFT_OVER] == 0 &&
			movement->n_losses == 0 && !movement->signed_with_twin_keys &&
			!find_shortfall(movement).to;

	switch (movement->verdict) {
	case VERDICT_KEYS_LEFT:
	case VERDICT_KEYS_DELETED:
	case VERDICT_LOST:
		return PAGE_BAD;
	case VERDICT_ALL_MOVED:
		return is_clean ? PAGE_GOOD : PAGE_WARNING;
	case VERDICT_KEYS_UNKNOWN:
	case VERDICT_ROLLED_BACK:
	case VERDICT_RUNNING:
		return PAGE_WARNING;
	case VERDICT_UNKNOWN:
	case VERDICT_NO_MIGRATION:
		break;
	}
	return movement->counts[OUTCOME_DELETED] > 0 || movement->n_losses > 0 ? PAGE_WARNING
									       : PAGE_NEUTRAL;
}

/* Adds a space if the paragraph already contains a sentence, and returns 'page'. */
static struct page *next_sentence(struct page *page)
{
	page_say(page, "%s", page->block.len > 0 ? " " : "");
	return page;
}

static void say_result(struct page *page, const struct movement *movement)
{
	const size_t source_only = movement->counts[OUTCOME_LEFT] - movement->n_deleted_from_source;
	const size_t unknown = movement->counts[OUTCOME_UNKNOWN];
	const struct shortfall shortfall = find_shortfall(movement);

	if (movement->verdict == VERDICT_ALL_MOVED)
		page_say(page, "No keys were lost or left behind on the source.");
	if (movement->counts[OUTCOME_DELETED] > 0)
		page_say(next_sentence(page),
		    "A deleted key can be recovered only if a backup still contains it.");
	if (source_only > 0)
		page_say(next_sentence(page), "%s",
		    plural(source_only,
			"Don't delete the source cluster while you still need the key that wasn't "
			"migrated.",
			"Don't delete the source cluster while you still need the keys that "
			"weren't migrated."));
	if (unknown > 0)
		page_say(next_sentence(page),
		    "For %zu %s, the inventory doesn't show whether the destination already has a "
		    "copy.",
		    COUNTED(unknown, "key"));
	if (shortfall.to)
		page_say(next_sentence(page),
		    "Destination %s has only %zu of the %zu keys from source %s.", shortfall.to->id,
		    shortfall.has, shortfall.from->n_keys, shortfall.from->id);
}

static void say_explanation(struct page *page, const struct movement *movement)
{
	switch (movement->verdict) {
	case VERDICT_UNKNOWN:
		page_say(page,
		    "The journal comes from an older version of localhsm, which didn't record the "
		    "keys that existed before the rehearsal. Run 'localhsm set journal off' and "
		    "'localhsm set journal on', and then repeat the rehearsal.");
		break;
	case VERDICT_NO_MIGRATION:
		page_say(page, "%s",
		    movement->counts[OUTCOME_ARRIVED] > 0
			? "The imported keys didn't come from a simulated cluster. This report "
			  "can't tell whether their source has other keys that still need to be "
			  "migrated."
			: "The journal shows no migration: no key was copied to another cluster or "
			  "to KMS, and no cluster changed its HSM type.");
		break;
	case VERDICT_ROLLED_BACK:
		page_say(page, "The cluster has returned to its original HSM type.");
		break;
	case VERDICT_RUNNING:
		page_say(page, "Run the report again when the cluster is ACTIVE.");
		break;
	case VERDICT_ALL_MOVED:
	case VERDICT_KEYS_UNKNOWN:
	case VERDICT_KEYS_LEFT:
	case VERDICT_KEYS_DELETED:
	case VERDICT_LOST:
		say_result(page, movement);
		break;
	}
}

static void say_caveats(struct page *page, const struct movement *movement)
{
	const size_t leftover = movement->counts[OUTCOME_LEFT_OVER];

	if (leftover > 0)
		page_say(next_sentence(page),
		    leftover == 1 ? "%zu transport key was not deleted."
				  : "%zu transport keys were not deleted.",
		    leftover);
	if (movement->n_deleted_copies > 0)
		page_say(next_sentence(page),
		    movement->n_deleted_copies == 1
			? "%zu migrated key was later deleted from its destination."
			: "%zu migrated keys were later deleted from their destinations.",
		    movement->n_deleted_copies);
	if (movement->gaps > 0)
		page_say(next_sentence(page),
		    "The inventory is incomplete (data is missing for %zu %s), so the real cluster "
		    "might have keys that this report doesn't count.",
		    COUNTED(movement->gaps, "item"));
	if (movement->presumed & 1U << PRESUMED_COVERAGE)
		page_say(next_sentence(page),
		    "Some users or keys are inconsistent across the real cluster's HSMs. The twin "
		    "doesn't reproduce these inconsistencies. The real migration might lose those "
		    "users or keys.");
	if (movement->signed_with_twin_keys)
		page_say(next_sentence(page),
		    "The signatures in this rehearsal were created with dummy signing keys. In the "
		    "real migration, each user's own private key is required for quorum approvals, "
		    "MFA logins, and signing key registration.");
}

/*
 * Returns true if the recorded commands didn't migrate any keys, lose any data, or weaken any
 * security settings. This is typical of commands from an application's test suite.
 */
static bool is_without_migration(const struct movement *movement)
{
	return movement->verdict == VERDICT_NO_MIGRATION && movement->n_keys == 0 &&
	       movement->n_deleted_copies == 0 && movement->n_downgrades == 0 &&
	       movement->n_losses == 0;
}

static void write_failures(const struct rehearsal *rehearsal, struct bytes *out)
{
	const size_t calls = rehearsal->n_library_calls, commands = rehearsal->n_failed - calls;

	if (commands > 0 && calls > 0)
		bytes_append_format(out, "%zu %s and %zu library %s failed.",
		    COUNTED(commands, "command"), COUNTED(calls, "call"));
	else if (calls > 0)
		bytes_append_format(out, "%zu library %s failed.", COUNTED(calls, "call"));
	else if (commands > 0)
		bytes_append_format(out, "%zu %s failed.", COUNTED(commands, "command"));
	else
		bytes_append_text(out, "No commands or library calls failed.");
}

void rehearsal_put_verdict(struct page *page, const struct rehearsal *rehearsal)
{
	const struct movement *movement = &rehearsal->movement;
	struct bytes headline = BYTES_INIT;

	if (is_without_migration(movement))
		write_failures(rehearsal, &headline);
	else
		movement_headline(movement, &headline);
	page_say_visible(page, bytes_text(&headline));
	page->block.failed = page->block.failed || bytes_failed(&headline);
	bytes_done(&headline);
	page_banner(page, find_tone(movement));
	say_explanation(page, movement);
	say_caveats(page, movement);
	if (page->block.len > 0 || page->block.failed)
		page_end_block(page, PAGE_PARAGRAPH);
	page_end_banner(page);
}

/* The default label, target, and color of the diagram's arrow for each outcome. */

static const struct page_flow_edge outcome_edges[] = {
    [OUTCOME_DELETED] = {.label = "deleted", .to = "no remaining copy", .tone = PAGE_BAD},
    [OUTCOME_LEFT] = {.label = "not migrated", .to = "no destination", .tone = PAGE_BAD},
    [OUTCOME_MOVED] = {.label = "migrated", .to = "see the details", .tone = PAGE_GOOD},
    [OUTCOME_ARRIVED] = {.label = "imported", .to = "see the details", .tone = PAGE_GOOD},
    [OUTCOME_UNKNOWN] = {.label = "unknown",
	.to = "possibly on a destination",
	.tone = PAGE_WARNING},
};

static void describe(const struct movement_site *site, enum hsm_type type, char note[NOTE_SIZE])
{
	if (!site->is_kms)
		(void)snprintf(note, NOTE_SIZE, "%s, %s, %s%s",
		    site->presumed & 1U << PRESUMED_TYPE ? "type unknown" : hsm_type_name(type),
		    site->presumed & 1U << PRESUMED_MODE ? "mode unknown"
							 : cluster_mode_name(site->mode),
		    site->presumed & 1U << PRESUMED_REGION ? "Region unknown" : site->region,
		    site->is_deleted ? ", deleted" : "");
}

struct edge_notes {
	char from[NOTE_SIZE], to[NOTE_SIZE];
};

static struct page_flow_edge make_edge(
    const struct movement *movement, const struct movement_flow *flow, struct edge_notes *notes)
{
	struct page_flow_edge edge = outcome_edges[flow->outcome];

	edge.count = flow->count;
	edge.from = flow->from ? flow->from->id : "external source";
	edge.from_note = notes->from;
	edge.to_note = notes->to;
	if (flow->from) {
		edge.from_count = flow->from->n_keys;
		describe(flow->from, flow->from->first_type, notes->from);
	}
	if (flow->to) {
		edge.to = flow->to->id;
		edge.label = route_words[flow->route].text;
		describe(flow->to, flow->to->type, notes->to);
	}
	if (movement->verdict == VERDICT_NO_MIGRATION && !flow->to)
		edge.tone = PAGE_WARNING;
	return edge;
}

static void put_all_flows(struct page *page, const struct movement *movement)
{
	struct page_flow_edge *edges = calloc(movement->n_flows + 1, sizeof(*edges));
	struct edge_notes *notes = calloc(movement->n_flows + 1, sizeof(*notes));

	if (edges && notes) {
		for (size_t i = 0; i < movement->n_flows; i++)
			edges[i] = make_edge(movement, &movement->flows[i], &notes[i]);
		page_flow(page, edges, movement->n_flows);
	} else {
		page->block.failed = true;
	}
	free(edges);
	free(notes);
}

static void put_sums(struct page *page, const struct movement *movement)
{
	static const enum movement_outcome order[] = {
	    OUTCOME_MOVED, OUTCOME_LEFT, OUTCOME_DELETED, OUTCOME_ARRIVED, OUTCOME_UNKNOWN};
	struct page_flow_edge edges[ARRAY_LENGTH(order)];
	char from[NOTE_SIZE];
	size_t n_sources = 0;

	for (size_t i = 0; i < movement->n_sites; i++)
		n_sources += movement->sites[i].n_keys > 0;
	(void)snprintf(
	    from, sizeof(from), "%zu %s", n_sources, plural(n_sources, "cluster", "clusters"));
	for (size_t i = 0; i < ARRAY_LENGTH(order); i++) {
		edges[i] = outcome_edges[order[i]];
		edges[i].from = order[i] == OUTCOME_ARRIVED ? "external source" : from;
		edges[i].count = movement->counts[order[i]];
	}
	page_flow(page, edges, ARRAY_LENGTH(order) - (movement->counts[OUTCOME_UNKNOWN] == 0));
}

size_t rehearsal_flow_rows(const struct movement *movement)
{
	size_t rows = movement->n_flows;

	for (size_t i = 0; i < movement->n_flows; i++)
		rows += i == 0 || movement->flows[i].from != movement->flows[i - 1].from;
	return rows;
}

void rehearsal_put_flow(struct page *page, const struct movement *movement, bool in_details)
{
	bool fits = rehearsal_flow_rows(movement) <= FLOW_ROWS_MAX;

	if (in_details && !fits)
		page_put(page, PAGE_HEADING, "Where the keys went");
	if (in_details != fits)
		put_all_flows(page, movement);
	else if (!in_details)
		put_sums(page, movement);
}
