/* The trials that ended badly: which command met which fault, and what is different at the end. */
#include "lab/drill/output/private.h"

#include "base/guess.h"

#include <stdlib.h>
#include <string.h>

/* What a finding shows. --only and JSON have all differences and more output. */
#define DIFFERENCES_MAX 5
#define ALIKE_MAX 6
#define LAST_LINES 8
#define LAST_BYTES 1000

static void say_cause(struct page *page, const struct drill_trial *trial)
{
	/* The kind of the change follows. */
	static const char *const faults[TRIAL_FAULTS] = {
	    [TRIAL_UNREACHABLE] = "one HSM is unreachable during",
	    [TRIAL_REFUSES] = "one HSM refuses",
	    [TRIAL_LOST_WRITE] = "one HSM loses the write of",
	    [TRIAL_LOST_ANSWER] = "the answer is lost after",
	    [TRIAL_THROTTLED] = "the service throttles",
	    [TRIAL_KILLED] = "the command is killed just after",
	};

	page_say(page, "%s: ", drill_verdict_name(trial->verdict));
	if (!trial->change)
		page_say(page, "a guess about AWS has its other answer");
	else if (!trial->is_met)
		page_say(page, "the command did not come to its fault at %s", trial->change->kind);
	else
		page_say(page, "%s %s", faults[trial->fault], trial->change->kind);
}

/*
 * The probe has one cluster, without faults or trust anchors. It calls only cloudhsm-cli, and edits
 * no configuration.
 */
static bool is_probed(enum guess_id guess)
{
	static const enum guess_id beyond[] = {GUESS_REPLICATE_FIRST_PASSWORD,
	    GUESS_REPLICATE_OTHER_PASSWORD, GUESS_REPLICATE_USER_QUORUM, GUESS_MTLS_WITHOUT_ANCHOR,
	    GUESS_PARTIAL_CHANGE, GUESS_PARTIAL_KEY, GUESS_INCONSISTENT_LABEL,
	    GUESS_MINIMUM_TOKEN_COUNT, GUESS_THROTTLING, GUESS_LOST_ANSWER, GUESS_CONFIG_MEMBERS,
	    GUESS_LOCKED_APPROVER};

	for (size_t i = 0; i < ARRAY_LENGTH(beyond); i++) {
		if (guess == beyond[i])
			return false;
	}
	return strcmp(guess_page(guess), "cloudhsm-cli") == 0;
}

static void put_cause(struct page *page, const struct drill_trial *trial)
{
	page_quote(page, trial->name);
	page_fact(page, "Trial");
	if (!trial->change) {
		const enum guess_id guess = (enum guess_id)trial->guess;

		page_say(page, "localhsm guesses %s. The script ", guess_text(guess));
		page_quote(page, "probe");
		page_say(page, " %s.",
		    is_probed(guess) ? "can settle this on a real cluster"
				     : "does not reach this guess");
		page_fact(page, "Guess");
		page_say(page, "This trial supposed %s.", guess_other_answer(guess));
		page_fact(page, "Other answer");
	} else if (trial->is_met && trial->command) {
		page_quote(page, trial->command);
		page_fact(page, "Fault in");
	}
}

static void put_status(
    struct page *page, const struct drill *drill, const struct drill_trial *trial)
{
	for (size_t i = 0; i < trial->n_runs; i++) {
		page_say(page, "%s", i > 0 ? ", then " : "");
		if (trial->runs[i].timed_out)
			page_say(page, "ended by the limit of %u s, or of 64 MB of output",
			    drill->limit_seconds);
		else if (i == 0 && trial->is_met && trial->fault == TRIAL_KILLED)
			page_say(page, "killed");
		else
			page_say(page, "%d", trial->runs[i].status);
		if (trial->runs[i].has_waited)
			page_say(page, " (it waited, so the clock was advanced)");
	}
	page_say(page, "%s", trial->n_runs > 1 ? " in a second run" : "");
	page_fact(page, "Status");
}

static void put_differences(struct page *page, const struct drill_differences *all, size_t max)
{
	/* Only Markdown could be changed by the names in a sentence. */
	void (*say)(struct page *, const char *) =
	    page->form == PAGE_MARKDOWN ? page_quote : page_say_visible;

	for (size_t i = 0; i < all->count && i < max; i++) {
		say(page, all->items[i].subject);
		page_say(page, " ");
		say(page, all->items[i].detail);
		page_fact(page, i == 0 ? "At the end" : "And");
	}
	if (all->count > max) {
		page_say(page, "%zu more, which --only lists", all->count - max);
		page_fact(page, "And");
	} else if (all->count == 0) {
		page_say(page, "all is as after a clean run");
		page_fact(page, "At the end");
	}
}

static void put_repeat(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial)
{
	struct bytes line = BYTES_INIT;

	drill_append_repeat(view, trial, &line);
	page_quote_command(page, bytes_text(&line));
	page->out->failed = page->out->failed || bytes_failed(&line);
	bytes_done(&line);
	page_fact(page, "Repeat");
}

static const char *last_lines(const char *text)
{
	const size_t len = strlen(text);
	size_t start = len, lines = 0;

	for (; start > 0 && len - start < LAST_BYTES; start--) {
		if (start < len && text[start - 1] == '\n' && ++lines == LAST_LINES)
			break;
	}
	/* Not within a character. */
	while (start > 0 && (text[start] & 0xc0) == 0x80)
		start++;
	return text + start;
}

static void put_output(
    struct page *page, const struct drill_trial *trial, size_t run, bool is_whole)
{
	const char *name = trial->n_runs == 1 ? "run" : run == 0 ? "first run" : "second run";
	const char *output = trial->runs[run].output, *shown;

	/* As text, it must not look like the heading of the next finding. */
	page_say(page, "%s", page->form == PAGE_TEXT ? "  " : "");
	if (!output || *output == '\0') {
		page_put(page, PAGE_PARAGRAPH, "The %s printed nothing.", name);
		return;
	}
	shown = is_whole ? output : last_lines(output);
	page_put(
	    page, PAGE_PARAGRAPH, "The %s %s:", name, shown == output ? "printed" : "ended with");
	page_put_lines(page, shown);
}

void drill_put_trial(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial)
{
	say_cause(page, trial);
	page_end_block(page, PAGE_HEADING);
	put_cause(page, trial);
	put_status(page, view->drill, trial);
	put_differences(page, &trial->differences, SIZE_MAX);
	for (size_t i = 0; i < trial->n_runs; i++)
		put_output(page, trial, i, true);
}

static enum drill_difference_kind worst_difference(const struct drill_trial *trial)
{
	return trial->differences.count > 0 ? trial->differences.items[0].kind : END_KINDS;
}

/* A script that cannot be run twice stops at the same place after many different faults. */
static bool are_stuck_alike(const struct drill_trial *one, const struct drill_trial *other)
{
	const char *output = one->runs[1].output, *other_output = other->runs[1].output;

	return one->verdict == DRILL_STUCK && output && other_output && *output != '\0' &&
	       one->runs[1].status == other->runs[1].status &&
	       strcmp(last_lines(output), last_lines(other_output)) == 0;
}

static bool have_one_cause(const struct drill_trial *one, const struct drill_trial *other)
{
	if (!one->change || !other->change || one->verdict != other->verdict ||
	    one->is_met != other->is_met)
		return false;
	return are_stuck_alike(one, other) ||
	       (one->fault == other->fault && strcmp(one->change->kind, other->change->kind) == 0 &&
		   worst_difference(one) == worst_difference(other));
}

/* Names the later trials of the same cause, and marks them as shown. */
static void put_alike(struct page *page, const struct drill *drill, size_t first, bool *is_shown)
{
	size_t count = 0;

	for (size_t i = first + 1; i < drill->n_trials; i++) {
		if (is_shown[i] || !have_one_cause(&drill->trials[first], &drill->trials[i]))
			continue;
		is_shown[i] = true;
		if (count++ >= ALIKE_MAX)
			continue;
		page_say(page, "%s", count > 1 ? ", " : "");
		page_quote(page, drill->trials[i].name);
	}
	page_say(page, "%s", and_more(count, ALIKE_MAX).text);
	if (count > 0)
		page_fact(page, "Also in");
}

void drill_append_finding(const struct drill_view *view, const struct drill_trial *trial,
    struct bytes *cause, struct bytes *facts)
{
	struct page page;

	page_begin_plain(&page, cause);
	say_cause(&page, trial);
	page_end_plain(&page);
	page_begin_plain(&page, facts);
	put_cause(&page, trial);
	put_status(&page, view->drill, trial);
	put_differences(&page, &trial->differences, DIFFERENCES_MAX);
	put_repeat(&page, view, trial);
	if (trial->n_runs > 1 && trial->runs[1].status != 0)
		put_output(&page, trial, 1, false);
	page_end_plain(&page);
}

void drill_put_findings(struct page *page, const struct drill_view *view)
{
	const struct drill *drill = view->drill;
	const unsigned mildest = view->fail_on == DRILL_RECOVERED ? DRILL_RECOVERED : DRILL_STUCK;
	bool *is_shown = calloc(drill->n_trials + 1, sizeof(*is_shown));
	size_t number = 0;

	if (!is_shown) {
		page->out->failed = true;
		return;
	}
	for (unsigned rank = mildest; rank <= DRILL_LOST; rank++) {
		const unsigned verdict = page->is_screen ? rank : DRILL_LOST - (rank - mildest);

		for (size_t i = 0; i < drill->n_trials; i++) {
			const struct drill_trial *trial = &drill->trials[i];

			if (trial->verdict != verdict || is_shown[i])
				continue;
			page_say(page, "%zu. ", ++number);
			say_cause(page, trial);
			page_end_block(page, PAGE_HEADING);
			put_cause(page, trial);
			put_status(page, drill, trial);
			put_differences(page, &trial->differences, DIFFERENCES_MAX);
			put_alike(page, drill, i, is_shown);
			put_repeat(page, view, trial);
			/* What the operator would have to go by. */
			if (trial->n_runs > 1 && trial->runs[1].status != 0)
				put_output(page, trial, 1, false);
		}
	}
	free(is_shown);
}
