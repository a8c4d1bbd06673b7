/*
 * Formats the JSON report from report.c as text, Markdown, or HTML. The output that was recorded on
 * a real cluster is untrusted, so every string from it is printed with page_quote().
 */
#include "lab/parity/private.h"

#include "base/plural.h"
#include "lab/document/page.h"

#include <string.h>

/* The number of differences to show for each step. JSON output includes all of them. */
#define DIFFERENCES_MAX 10
#define FINDINGS_HEADING "Differences in cloudhsm-cli's exit statuses, prompts, and log messages"

/*
 * The JSON field names and display names for the two sides of the comparison: localhsm and the real
 * cluster.
 */
static const struct {
	const char *field, *name;
} sides[SIDES] = {[LOCAL] = {"here", "localhsm"}, [RECORDED] = {"there", "recording"}};

static const struct json *first(const struct json *object, const char *list)
{
	return json_first(json_member(object, list));
}

static bool has(const struct json *object, const char *name, const char *value)
{
	return strcmp(json_text(object, name), value) == 0;
}

/*
 * Returns the first array element, starting at 'item', whose field 'name' equals 'value'. Returns
 * NULL if there is no such element.
 */
static const struct json *find(const struct json *item, const char *name, const char *value)
{
	while (item && !has(item, name, value))
		item = json_next(item);
	return item;
}

static size_t number(const struct json *object, const char *name)
{
	return (size_t)json_number(json_member(object, name));
}

/* Prints the value of a field or exit status, first for localhsm and then for the real cluster. */
static void say_values(struct page *page, const struct json *item)
{
	for (enum parity_side side = LOCAL; side < SIDES; side++) {
		const char *value = json_string(json_member(item, sides[side].field));

		if (value && *value != '\0')
			page_quote(page, value);
		else
			page_say(page, "%s", value ? "empty" : "missing");
		page_say(page, "%s", side == LOCAL ? " in localhsm, but " : " in the recording");
	}
}

static void put_differences(struct page *page, const struct json *differences)
{
	const size_t count = json_count(differences);

	for (size_t i = 0; i < count && i < DIFFERENCES_MAX; i++) {
		page_quote(page, json_text(json_at(differences, i), "path"));
		page_say(page, " is ");
		say_values(page, json_at(differences, i));
		page_end_block(page, PAGE_DETAIL);
	}
	if (count > DIFFERENCES_MAX)
		page_put(
		    page, PAGE_DETAIL, "To see all %zu differences, use --output json.", count);
}

/* Prints the error message from each cluster, or says that the step succeeded on that cluster. */
static void put_messages(struct page *page, const struct json *step)
{
	for (enum parity_side side = LOCAL; side < SIDES; side++) {
		const char *message = json_string(json_member(step, sides[side].field));

		page_say(page, "%s: ", sides[side].name);
		if (message && *message != '\0')
			page_quote(page, message);
		else
			page_say(
			    page, "%s", message ? "(failed without a message)" : "(succeeded)");
		page_end_block(page, PAGE_DETAIL);
	}
}

static void put_step(struct page *page, const struct json *step)
{
	page_quote(page, json_text(step, "step"));
	page_end_block(page, PAGE_ITEM);
	if (first(step, "differences"))
		put_differences(page, json_member(step, "differences"));
	else
		put_messages(page, step);
	for (const struct json *each = first(step, "leniencies"); each; each = json_next(each)) {
		page_say_visible(page, parity_describe_leniency(json_string(each)));
		page_put(page, PAGE_DETAIL, " Strict mode rejects this.");
	}
}

static void put_steps(
    struct page *page, const struct json *steps, const struct verdict_strings *verdict)
{
	const struct json *step = find(steps, "verdict", verdict->name);

	if (!step)
		return;
	page_put(page, PAGE_HEADING, "%s", verdict->heading);
	page_put(page, PAGE_PARAGRAPH, "%s", verdict->introduction);
	for (; step; step = find(json_next(step), "verdict", verdict->name))
		put_step(page, step);
}

static void put_findings(struct page *page, const struct json *finding)
{
	if (finding)
		page_put(page, PAGE_HEADING, FINDINGS_HEADING);
	for (; finding; finding = json_next(finding)) {
		page_put(page, PAGE_ITEM, "%s (%zu %s).", json_text(finding, "text"),
		    COUNTED(number(finding, "steps"), "step"));
		page_say(page, "For example, step ");
		page_quote(page, json_text(finding, "step"));
		if (has(finding, "topic", "extra-output")) {
			page_say(page, " printed this line: ");
			page_quote(page, json_text(finding, "there"));
		} else {
			page_say(page, " exited with status ");
			say_values(page, finding);
			page_say(page, ".");
		}
		page_end_block(page, PAGE_DETAIL);
	}
}

/*
 * Prints how a step's result differed between localhsm and the real cluster. Prints nothing if the
 * results were the same.
 */
static void put_evidence(struct page *page, const struct json *step)
{
	for (enum verdict verdict = LENIENT; verdict < SAME; verdict++) {
		if (!has(step, "verdict", parity_verdicts[verdict].name))
			continue;
		page_quote(page, json_text(step, "step"));
		page_put(page, PAGE_DETAIL, ": %s.", parity_verdicts[verdict].step_sentence);
	}
}

static void put_refuted(struct page *page, const struct json *steps, const struct json *guess)
{
	page_quote(page, json_text(guess, "name"));
	page_say(page, ": ");
	if (has(guess, "kind", "text")) {
		page_say(page, "The real cluster responded differently than localhsm. localhsm "
			       "prints the following error message: ");
		page_quote(page, json_text(guess, "text"));
	} else {
		page_say_visible(page, json_text(guess, "text"));
	}
	page_end_block(page, PAGE_ITEM);
	/*
	 * Exit status differences have their own section in the report, so refer the reader to that
	 * section.
	 */
	if (has(guess, "name", "CLI_EXIT_STATUS")) {
		page_put(page, PAGE_DETAIL, "See \"" FINDINGS_HEADING "\" above.");
		return;
	}
	for (const struct json *name = first(guess, "steps"); name; name = json_next(name))
		put_evidence(page, find(steps, "step", json_string(name)));
	if (json_member(guess, "line")) {
		page_say(page, "To correct this error message in localhsm's source code, replace "
			       "its entry in include/base/errors.def with the following line: ");
		page_quote(page, json_text(guess, "line"));
		page_end_block(page, PAGE_DETAIL);
	}
}

/*
 * Prints a list item that names the matching elements of a JSON array, starting at 'item'. An
 * element matches if its field 'field' equals 'value'. Prints nothing if no element matches.
 */
static void put_names(struct page *page, const char *introduction, const struct json *item,
    const char *field, const char *value, const char *name)
{
	item = find(item, field, value);
	if (!item)
		return;
	page_say(page, "%s", introduction);
	for (const char *separator = ": "; item; separator = ", ") {
		page_say(page, "%s", separator);
		page_quote(page, json_text(item, name));
		item = find(json_next(item), field, value);
	}
	page_end_block(page, PAGE_ITEM);
}

static size_t count_guesses(const struct json *report, const char *result)
{
	size_t count = 0;

	for (const struct json *guess = first(report, "guesses"); guess; guess = json_next(guess))
		count += has(guess, "result", result);
	return count;
}

static void put_refuted_guesses(struct page *page, const struct json *report)
{
	const struct json *guess = find(first(report, "guesses"), "result", "refuted");

	if (!guess)
		return;
	page_put(page, PAGE_HEADING, "Refuted guesses");
	page_put(
	    page, PAGE_PARAGRAPH, "The real cluster's output contradicts the following guesses.");
	for (; guess; guess = find(json_next(guess), "result", "refuted"))
		put_refuted(page, first(report, "steps"), guess);
}

static void put_other_guesses(struct page *page, const struct json *report)
{
	const struct json *guesses = first(report, "guesses");

	/*
	 * Omit this section if localhsm was compared with itself, because that confirms nothing
	 * about AWS.
	 */
	if (json_bool(json_member(report, "self-check")) ||
	    count_guesses(report, "refuted") == json_count(json_member(report, "guesses")))
		return;
	page_put(page, PAGE_HEADING, "Confirmed and open guesses");
	page_put(page, PAGE_PARAGRAPH,
	    "localhsm's guesses are listed below by name. To see a description of each guess, use "
	    "--output json.");
	put_names(page, "The real cluster's output confirms these guesses", guesses, "result",
	    "confirmed", "name");
	put_names(page, "The real cluster's output neither confirms nor refutes these guesses",
	    guesses, "result", "open", "name");
}

static void put_not_compared(struct page *page, const struct json *steps)
{
	if (find(steps, "verdict", parity_verdicts[NOT_COMPARED].name))
		page_put(page, PAGE_HEADING, "%s", parity_verdicts[NOT_COMPARED].heading);
	for (enum skip_reason reason = SKIP_NOT_RECORDED; reason < SKIP_REASONS; reason++)
		put_names(page, parity_skip_reasons[reason].explanation, steps, "reason",
		    parity_skip_reasons[reason].name, "step");
}

static void put_facts(struct page *page, const struct json *report)
{
	const size_t n_steps = json_count(json_member(report, "steps"));

	page_say(page, "%s, with ", json_text(report, "date"));
	page_quote(page, json_text(report, "client"));
	page_fact(page, "Recorded");
	page_say(page, "%s, %s mode, %zu %s", json_text(report, "hsm-type"),
	    json_text(report, "mode"), COUNTED(number(report, "hsms"), "HSM"));
	page_fact(page, "Cluster");
	page_say(page, "%s",
	    number(report, "level") == 1
		? "The probe script ran only read-only commands, and didn't log in (level 1)"
		: "The probe script created and deleted test users and keys (level 2)");
	page_fact(page, "Probe");
	page_say(page, "%zu of %zu compared", number(report, "compared"), n_steps);
	page_fact(page, "Steps");
	if (json_bool(json_member(report, "self-check")))
		page_say(page,
		    "These results depend on %zu guesses. To confirm the guesses, run the probe "
		    "script on a real cluster",
		    json_count(json_member(report, "guesses")));
	else
		page_say(page,
		    "The real cluster confirmed %zu of localhsm's guesses, refuted %zu, and left "
		    "%zu open",
		    count_guesses(report, "confirmed"), count_guesses(report, "refuted"),
		    count_guesses(report, "open"));
	page_fact(page, "Guesses");
}

void parity_write_page(struct bytes *out, const struct json *report, struct page_medium medium)
{
	struct page page;

	page_begin(&page, medium, json_text(report, "summary"), out);
	for (const struct json *note = first(report, "notes"); note; note = json_next(note))
		page_put(&page, PAGE_PARAGRAPH, "%s.", json_string(note));
	put_facts(&page, report);
	page_put(&page, PAGE_PARAGRAPH,
	    "Each step is a cloudhsm-cli command that ran on both the real cluster and a temporary "
	    "localhsm cluster. \"Same outcome\" means that the command succeeded on both clusters "
	    "or failed on both.");
	for (enum verdict verdict = LENIENT; verdict < SAME; verdict++)
		put_steps(&page, first(report, "steps"), &parity_verdicts[verdict]);
	put_findings(&page, first(report, "findings"));
	put_refuted_guesses(&page, report);
	put_other_guesses(&page, report);
	put_not_compared(&page, first(report, "steps"));
	page_end(&page);
}
