/* The report as a document. Whatever comes from a recording is quoted. */
#include "lab/parity/private.h"

#include "lab/document/page.h"

#include <string.h>

#define DIFFERENCES_MAX 10 /* of one step; JSON has all */

static const struct json *first(const struct json *object, const char *list)
{
	return json_first(json_member(object, list));
}

static bool has(const struct json *object, const char *name, const char *value)
{
	return strcmp(json_text(object, name), value) == 0;
}

/* The first element with that value, from this one on. */
static const struct json *find(const struct json *item, const char *name, const char *value)
{
	while (item && !has(item, name, value))
		item = json_next(item);
	return item;
}

static unsigned number(const struct json *object, const char *name)
{
	return (unsigned)json_number(json_member(object, name));
}

static void say_side(struct page *page, const struct json *item, const char *side, const char *none)
{
	const char *text = json_string(json_member(item, side));

	page_say(page, "%s: %s", side,
	    !text           ? none
	    : *text == '\0' ? "fails without a message"
			    : "");
	page_quote(page, text ? text : "");
}

static void put_sides(struct page *page, const struct json *item, const char *name)
{
	page_quote(page, json_text(item, name));
	page_say(page, ", ");
	say_side(page, item, "here", "absent");
	page_say(page, ", ");
	say_side(page, item, "there", "absent");
	page_end_block(page, PAGE_DETAIL);
}

static void put_step(struct page *page, const struct json *step)
{
	const size_t n_differences = json_count(json_member(step, "differences"));

	page_quote(page, json_text(step, "step"));
	for (const struct json *each = first(step, "leniencies"); each; each = json_next(each))
		page_say(page, ", with the leniency %s", json_string(each));
	page_end_block(page, PAGE_ITEM);
	for (size_t i = 0; i < n_differences && i < DIFFERENCES_MAX; i++)
		put_sides(page, json_at(json_member(step, "differences"), i), "path");
	if (n_differences > DIFFERENCES_MAX)
		page_put(page, PAGE_DETAIL, "%zu more: see --output json",
		    n_differences - DIFFERENCES_MAX);
	for (enum parity_side side = HERE; n_differences == 0 && side < SIDES; side++) {
		say_side(page, step, side == HERE ? "here" : "there", "passes");
		page_end_block(page, PAGE_DETAIL);
	}
}

static void put_steps(
    struct page *page, const struct json *steps, const struct verdict_words *verdict)
{
	const struct json *step = find(steps, "verdict", verdict->name);

	if (step)
		page_put(page, PAGE_HEADING, "%s", verdict->heading);
	for (; step; step = find(json_next(step), "verdict", verdict->name))
		put_step(page, step);
}

static void put_findings(struct page *page, const struct json *finding)
{
	if (finding)
		page_put(page, PAGE_HEADING, "Exit statuses and other output");
	for (; finding; finding = json_next(finding)) {
		page_put(page, PAGE_ITEM, "%s, in %u of the steps", json_text(finding, "text"),
		    number(finding, "steps"));
		put_sides(page, finding, "step");
	}
}

static void put_refuted(struct page *page, const struct json *steps, const struct json *guess)
{
	const bool is_text = has(guess, "kind", "text");

	page_quote(page, json_text(guess, "name"));
	page_say(page, ": %s", is_text ? "the text " : json_text(guess, "text"));
	page_quote(page, is_text ? json_text(guess, "text") : "");
	page_end_block(page, PAGE_ITEM);
	if (json_member(guess, "line")) {
		page_say(page, "for errors.def: ");
		page_quote(page, json_text(guess, "line"));
		page_end_block(page, PAGE_DETAIL);
		return;
	}
	/* The findings have shown its steps. */
	if (has(guess, "name", "CLI_EXIT_STATUS"))
		return;
	for (const struct json *name = first(guess, "steps"); name; name = json_next(name)) {
		const struct json *step = find(steps, "step", json_string(name));

		if (has(step, "verdict", "same") || json_member(step, "reason"))
			continue;
		page_say(page, "%s: ", json_text(step, "verdict"));
		if (has(step, "verdict", "wording")) {
			put_sides(page, step, "step");
		} else {
			page_quote(page, json_string(name));
			page_end_block(page, PAGE_DETAIL);
		}
	}
}

/* One item, with the names of all elements that have this value. */
static void put_names(struct page *page, const struct json *item, const char *member,
    const char *value, const char *name)
{
	item = find(item, member, value);
	if (!item)
		return;
	page_say(page, "%s", value);
	for (const char *joint = ": "; item; joint = ", ") {
		page_say(page, "%s", joint);
		page_quote(page, json_text(item, name));
		item = find(json_next(item), member, value);
	}
	page_end_block(page, PAGE_ITEM);
}

static void put_guesses(struct page *page, const struct json *report)
{
	const struct json *guesses = first(report, "guesses");
	const struct json *guess = find(guesses, "result", "refuted");

	if (guess)
		page_put(page, PAGE_HEADING, "Refuted guesses");
	for (; guess; guess = find(json_next(guess), "result", "refuted"))
		put_refuted(page, first(report, "steps"), guess);
	/* That localhsm agrees with itself confirms nothing. */
	if (json_bool(json_member(report, "self-check")))
		return;
	page_put(page, PAGE_HEADING, "Other guesses");
	put_names(page, guesses, "result", "confirmed", "name");
	put_names(page, guesses, "result", "open", "name");
}

static void put_not_compared(struct page *page, const struct json *steps)
{
	if (find(steps, "verdict", parity_verdicts[NOT_COMPARED].name))
		page_put(page, PAGE_HEADING, "%s", parity_verdicts[NOT_COMPARED].heading);
	for (const struct json *step = steps; step; step = json_next(step)) {
		const char *reason = json_string(json_member(step, "reason"));

		if (reason && find(steps, "reason", reason) == step)
			put_names(page, step, "reason", reason, "step");
	}
}

static size_t count_guesses(const struct json *report, const char *result)
{
	size_t count = 0;

	for (const struct json *guess = first(report, "guesses"); guess; guess = json_next(guess))
		count += has(guess, "result", result);
	return count;
}

static void put_facts(struct page *page, const struct json *report)
{
	const size_t n_steps = json_count(json_member(report, "steps"));

	for (const struct json *note = first(report, "notes"); note; note = json_next(note))
		page_put(page, PAGE_PARAGRAPH, "%s.", json_string(note));
	page_say(page, "%s, %s, HSMs: %u", json_text(report, "hsm-type"), json_text(report, "mode"),
	    number(report, "hsms"));
	page_fact(page, "Cluster");
	page_say(page, "%zu of level %u; not compared: %zu", n_steps, number(report, "level"),
	    n_steps - number(report, "compared"));
	page_fact(page, "Steps");
	if (json_bool(json_member(report, "self-check")))
		page_say(page, "%zu reached", json_count(json_member(report, "guesses")));
	else
		page_say(page, "%zu confirmed, %zu refuted, %zu open",
		    count_guesses(report, "confirmed"), count_guesses(report, "refuted"),
		    count_guesses(report, "open"));
	page_fact(page, "Guesses");
}

void parity_write_page(struct bytes *out, const struct json *report, struct page_medium medium)
{
	struct bytes title = BYTES_INIT;
	struct page page;

	bytes_append_format(
	    &title, "%s (%s, ", json_text(report, "summary"), json_text(report, "date"));
	/* As in a table, since a title is not wrapped. HTML escapes the title as a whole. */
	page_form_quote(medium.form == PAGE_HTML ? PAGE_TEXT : medium.form, true,
	    json_text(report, "client"), &title);
	bytes_append_char(&title, ')');
	page_begin(&page, medium, bytes_text(&title), out);
	put_facts(&page, report);
	for (enum verdict verdict = LENIENT; verdict < SAME; verdict++)
		put_steps(&page, first(report, "steps"), &parity_verdicts[verdict]);
	put_findings(&page, first(report, "findings"));
	put_guesses(&page, report);
	put_not_compared(&page, first(report, "steps"));
	page_end(&page);
	out->failed |= bytes_failed(&title);
	bytes_done(&title);
}
