/*
 * Writes the parts of the report that describe keys and weakened security settings. The first page
 * has a summary, and the later sections list every key.
 */
#include "base/array.h"
#include "base/utf8.h"
#include "base/visible.h"
#include "lab/rehearsal/private.h"
#include "localhsm/key.h"

#include <stdlib.h>
#include <string.h>

/*
 * Character limits that keep the report's summary on one page. Space is first reserved for the
 * diagram and the list of weakened security settings, and the rest is used for key labels.
 */
#define PAGE_ROOM 1800
#define FLOW_ROOM 180
#define DOWNGRADE_ROOM 45
#define PRESUMPTION_ROOM 30
#define LABELS_ROOM_MIN 200
#define SHARE_KEYS_MAX 20
/*
 * The report's first page lists the types of security settings that a migration weakened. If there
 * are more than this many types, it omits the count for each type.
 */
#define COUNTED_KINDS_MAX 8
#define LABEL_WIDTH_MAX 36
#define SEPARATOR_WIDTH 3

static void quote_reference(struct page *page, uint64_t reference)
{
	char text[KEY_REFERENCE_SIZE];

	key_reference_text(reference, text);
	page_quote(page, text);
}

static bool is_blank(const char *label)
{
	return label[strspn(label, " ")] == '\0';
}

static void quote_name(struct page *page, const char *label, uint64_t reference)
{
	if (is_blank(label))
		quote_reference(page, reference);
	else
		page_quote(page, label);
}

/*
 * Appends a label, truncated to LABEL_WIDTH_MAX columns, and returns its width. Each non-ASCII
 * character counts as two columns, because it may be double-width.
 */
static size_t shorten(const char *label, struct bytes *out)
{
	struct bytes shown = BYTES_INIT;
	size_t width = 0, rest = strlen(label);

	while (rest > 0 && width < LABEL_WIDTH_MAX) {
		size_t len = utf8_length(label, rest);

		len = len > 0 ? len : 1;
		bytes_clear(&shown);
		visible_append(&shown, VISIBLE_LINE, label, len);
		width += shown.len == len && len > 1 ? 2 : shown.len;
		bytes_append(out, label, len);
		label += len;
		rest -= len;
	}
	bytes_append_text(out, rest > 0 ? "…" : "");
	bytes_done(&shown);
	return width + (rest > 0);
}

static void say_labels(
    struct page *page, const struct movement_key *keys, size_t count, size_t room)
{
	struct bytes label = BYTES_INIT;
	char reference[KEY_REFERENCE_SIZE];
	size_t shown = 0, width = 0;

	for (; shown < count; shown++) {
		key_reference_text(keys[shown].reference, reference);
		bytes_clear(&label);
		width +=
		    SEPARATOR_WIDTH +
		    shorten(is_blank(keys[shown].label) ? reference : keys[shown].label, &label);
		if (shown > 0 && width > room)
			break;
		page_say(page, "%s", shown > 0 ? ", " : "");
		page_quote(page, bytes_text(&label));
	}
	page_say(page, "%s", plural_and_more(count, shown).text);
	page->block.failed = page->block.failed || bytes_failed(&label);
	bytes_done(&label);
}

/* Returns the first key with this outcome. This relies on the keys being sorted by outcome. */
static const struct movement_key *keys_with(
    const struct movement *movement, enum movement_outcome outcome)
{
	const struct movement_key *keys = movement->keys;

	for (size_t i = 0; i < outcome; i++)
		keys += movement->counts[i];
	return keys;
}

static size_t count_kinds(const struct movement *movement)
{
	size_t count = 0;

	for (size_t i = 0; i < movement->n_downgrades; i++)
		count += i == 0 || movement->downgrades[i].kind != movement->downgrades[i - 1].kind;
	return count;
}

static size_t find_room(const struct movement *movement)
{
	size_t rows = rehearsal_flow_rows(movement);
	size_t used = FLOW_ROOM * (rows < FLOW_ROWS_MAX ? rows : FLOW_ROWS_MAX) +
		      DOWNGRADE_ROOM * count_kinds(movement) +
		      PRESUMPTION_ROOM * (size_t)__builtin_popcount(movement->presumed);

	return used + LABELS_ROOM_MIN < PAGE_ROOM ? PAGE_ROOM - used : LABELS_ROOM_MIN;
}

/*
 * Returns the weight that determines how much space a group of keys gets in the report's summary.
 * Keys are grouped by migration outcome. Deleted and unmigrated keys get triple weight, because
 * they need attention.
 */
static size_t share_of(const struct movement *movement, enum movement_outcome outcome)
{
	size_t count = movement->counts[outcome];
	size_t share = count < SHARE_KEYS_MAX ? count : SHARE_KEYS_MAX;

	return outcome == OUTCOME_DELETED || outcome == OUTCOME_LEFT ? 3 * share : share;
}

static int by_label(const void *a, const void *b)
{
	const struct movement_key *x = a, *y = b;
	const int order = strcmp(x->label, y->label);

	return order != 0 ? order : COMPARE(x->reference, y->reference);
}

static void put_key_fact(struct page *page, const struct movement *movement,
    enum movement_outcome outcome, size_t shares)
{
	size_t count = movement->counts[outcome];
	size_t room = find_room(movement) * share_of(movement, outcome) / shares;
	struct movement_key *keys = calloc(count, sizeof(*keys));

	if (!keys) {
		page->out->failed = true;
		return;
	}
	/*
	 * Copy the keys and sort them by label. The original array is sorted by cluster, which
	 * isn't useful here, because the report's summary doesn't show clusters.
	 */
	memcpy(keys, keys_with(movement, outcome), count * sizeof(*keys));
	array_sort(keys, count, sizeof(*keys), by_label);
	page_say(page, "%zu %s%s: ", count, outcome == OUTCOME_LEFT_OVER ? "temporary " : "",
	    plural(count, "key", "keys"));
	say_labels(page, keys, count, room > LABEL_WIDTH_MAX ? room : LABEL_WIDTH_MAX);
	page_fact(page, outcome_words[outcome].text);
	free(keys);
}

static void say_count(struct page *page, enum downgrade_kind kind, size_t count)
{
	page_say(page, "%zu %s%s", count, downgrade_words[kind].subject, plural(count, "", "s"));
}

static void put_protection_fact(struct page *page, const struct movement *movement)
{
	size_t counts[DOWNGRADE_KINDS] = {0}, places[DOWNGRADE_KINDS] = {0};
	bool has_numbers = count_kinds(movement) <= COUNTED_KINDS_MAX;
	const char *separator = "Reduced: ";

	for (size_t i = 0; i < movement->n_downgrades; i++) {
		const struct downgrade *at = &movement->downgrades[i];

		places[at->kind] += counts[at->kind] == 0 || at->site != at[-1].site;
		counts[at->kind] += at->count;
	}
	for (enum downgrade_kind kind = 0; kind < DOWNGRADE_KINDS; kind++) {
		if (counts[kind] == 0)
			continue;
		page_say(page, "%s%s", separator, downgrade_words[kind].text);
		separator = "; ";
		if (!has_numbers)
			continue;
		page_say(page, " (");
		say_count(page, kind, counts[kind]);
		if (kind < DOWNGRADE_SERVICE_QUORUM && places[kind] > 1)
			page_say(page, " in %zu locations", places[kind]);
		page_say(page, ")");
	}
	if (movement->n_downgrades == 0 && movement->n_lost > 0)
		page_say(page, "Some data was lost during the migration, possibly including "
			       "security settings");
	else if (movement->n_downgrades == 0)
		page_say(page, movement->presumed ? "The migration didn't weaken any security "
						    "setting that the inventory shows"
						  : "No security settings were weakened");
	separator = ". The inventory doesn't show: ";
	for (enum presumption what = 0; what < PRESUMPTIONS; what++) {
		if (!(movement->presumed & 1U << what))
			continue;
		page_say(page, "%s%s", separator, presumption_words[what].text);
		separator = "; ";
	}
	page_say(page, ".");
	page_fact(page, "Protection");
}

void rehearsal_put_key_facts(struct page *page, const struct movement *movement)
{
	size_t shares = 0;

	for (enum movement_outcome outcome = 0; outcome < OUTCOMES; outcome++)
		shares += share_of(movement, outcome);
	for (enum movement_outcome outcome = 0; shares > 0 && outcome < OUTCOMES; outcome++) {
		if (movement->counts[outcome] > 0)
			put_key_fact(page, movement, outcome, shares);
	}
	if (movement->n_downgrades > 0 || movement->counts[OUTCOME_MOVED] > 0)
		put_protection_fact(page, movement);
}

static void say_notes(struct page *page, const struct movement_key *key)
{
	page_say(page, "%s", key->note);
	if (key->outcome == OUTCOME_DELETED && key->note[0] != '\0')
		page_say(page, " ");
	if (key->outcome == OUTCOME_DELETED && key->backup.id[0] == '\0') {
		page_say(page, "No backup contains the key.");
	} else if (key->outcome == OUTCOME_DELETED) {
		page_say(page,
		    key->is_backup_presumed ? "Backup %s might still contain the key."
					    : "Backup %s still contains the key.",
		    key->backup.id);
		rehearsal_say_backup_state(page, key->site, &key->backup);
	}
	for (size_t i = 0; i < key->n_copies; i++) {
		page_say(page, "%s %s as ", i > 0 ? "; in" : "Now in", key->copies[i].site->id);
		if (key->copies[i].kms_key_id)
			page_quote(page, key->copies[i].kms_key_id);
		else
			quote_reference(page, key->copies[i].reference);
	}
}

static void put_row(struct page *page, const struct movement_key *key)
{
	static const char *const classes[] = {[KEY_CLASS_SECRET] = "",
	    [KEY_CLASS_PUBLIC] = " public",
	    [KEY_CLASS_PRIVATE] = " private"};

	quote_reference(page, key->reference);
	page_end_block(page, PAGE_CELL);
	page_quote(page, key->label);
	page_end_block(page, PAGE_CELL);
	page_quote(page, key->owner);
	page_end_block(page, PAGE_CELL);
	page_put(page, PAGE_CELL, "%s%s", key_type_name(key->type), classes[key->class]);
	say_notes(page, key);
	page_end_block(page, PAGE_CELL);
}

/*
 * Lists a group of keys that have the same migration outcome and are in the same cluster or KMS
 * Region.
 */
static void put_site(
    struct page *page, const struct movement_key *keys, size_t count, bool as_table)
{
	static const char *const heads[] = {"Reference", "Label", "Owner", "Type", "Notes"};

	page_put(page, PAGE_SUBHEADING, "%s %s: %zu %s",
	    keys->outcome == OUTCOME_MOVED ? "From" : "In", keys->site->id, count,
	    plural(count, "key", "keys"));
	if (as_table && !keys->site->is_kms) {
		page_table(page, heads, ARRAY_LENGTH(heads));
		for (size_t i = 0; i < count; i++)
			put_row(page, &keys[i]);
		page_end_table(page);
		return;
	}
	for (size_t i = 0; i < count; i++) {
		page_say(page, "%s", i > 0 ? ", " : "");
		quote_name(page, keys[i].label, keys[i].reference);
	}
	page_end_block(page, PAGE_PARAGRAPH);
}

static void put_outcome(struct page *page, const struct movement *movement,
    enum movement_outcome outcome, bool shows_all)
{
	static const char *const headings[] = {
	    [OUTCOME_DELETED] = "Keys that were deleted without being migrated",
	    [OUTCOME_LEFT] = "Keys that were not migrated",
	    [OUTCOME_MOVED] = "Migrated keys",
	    [OUTCOME_ARRIVED] = "Keys imported from an external source",
	    [OUTCOME_LEFT_OVER] = "Transport keys that were not deleted",
	    [OUTCOME_UNKNOWN] = "Keys that might already be on a destination"};
	bool is_success = outcome == OUTCOME_MOVED || outcome == OUTCOME_ARRIVED;
	size_t count = movement->counts[outcome];
	const struct movement_key *keys;

	if (count == 0)
		return;
	keys = keys_with(movement, outcome);
	page_put(page, PAGE_HEADING, "%s", headings[outcome]);
	if (outcome == OUTCOME_LEFT)
		page_put(page, PAGE_PARAGRAPH,
		    "This report doesn't read the migration plan, so it can't tell whether you "
		    "excluded a key or the key can't be migrated. To find out, run 'localhsm "
		    "verify --plan FILE --inventory DIR'.");
	for (size_t from = 0, to = 0; from < count; from = to) {
		while (to < count && keys[to].site == keys[from].site)
			to++;
		put_site(page, &keys[from], to - from, shows_all || !is_success);
	}
}

static bool is_alike(const struct downgrade *a, const struct downgrade *b)
{
	return a->kind == b->kind && a->site == b->site &&
	       (a->kind == DOWNGRADE_MFA || a->kind == DOWNGRADE_REGISTRATION ||
		   strcmp(a->detail, b->detail) == 0);
}

/*
 * Writes one list item for a security setting that was weakened in the same way for one or more
 * keys or users.
 */
static void put_downgrades(struct page *page, const struct downgrade *first, size_t count)
{
	bool is_of_users = first->kind == DOWNGRADE_MFA || first->kind == DOWNGRADE_REGISTRATION;

	page_say(page, "%s: %s", first->site->id, downgrade_words[first->kind].text);
	if (!is_of_users) {
		page_say(page, " (");
		page_quote(page, first->detail);
		page_say(page, ")");
	}
	if (first->kind != DOWNGRADE_SERVICE_QUORUM && first->kind != DOWNGRADE_MTLS) {
		page_say(page, ", ");
		say_count(page, first->kind, count * first->count);
	}
	for (size_t i = 0; (is_of_users || first->label) && i < count; i++) {
		page_say(page, "%s", i > 0 ? ", " : ": ");
		quote_name(
		    page, is_of_users ? first[i].detail : first[i].label, first[i].reference);
	}
	page_end_block(page, PAGE_ITEM);
}

static void put_protection(struct page *page, const struct movement *movement)
{
	const struct downgrade *all = movement->downgrades;

	if (movement->n_downgrades > 0)
		page_put(page, PAGE_HEADING, "Reduced protection");
	for (size_t from = 0, to = 0; from < movement->n_downgrades; from = to) {
		while (to < movement->n_downgrades && is_alike(&all[from], &all[to]))
			to++;
		put_downgrades(page, &all[from], to - from);
	}
}

void rehearsal_put_keys(struct page *page, const struct movement *movement, bool shows_all)
{
	put_outcome(page, movement, OUTCOME_DELETED, shows_all);
	put_outcome(page, movement, OUTCOME_LEFT, shows_all);
	put_outcome(page, movement, OUTCOME_UNKNOWN, shows_all);
	put_protection(page, movement);
	put_outcome(page, movement, OUTCOME_LEFT_OVER, shows_all);
	put_outcome(page, movement, OUTCOME_MOVED, shows_all);
	put_outcome(page, movement, OUTCOME_ARRIVED, shows_all);
	if (movement->n_temporary > 0)
		page_put(page, PAGE_NOTE,
		    "The totals don't include %zu temporary %s that the rehearsal created and "
		    "then deleted.",
		    movement->n_temporary, plural(movement->n_temporary, "key", "keys"));
}
