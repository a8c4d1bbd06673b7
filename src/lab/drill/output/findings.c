/* The trials that ended badly: which command met which fault, and what is different at the end. */
#include "lab/drill/output/private.h"

#include "base/guess.h"

#include <string.h>

/* What a finding shows. --only and JSON have all differences and more output. */
#define DIFFERENCES_MAX 5
#define ALIKE_MAX 6
#define LAST_LINES 8
#define LAST_BYTES 1000

static const char *qualify(const struct drill_trial *trial)
{
	if (trial->verdict != DRILL_STUCK)
		return "";
	if (drill_is_harmed(trial))
		return ", with harm";
	return drill_is_endless(trial) ? ", without end" : ", without harm";
}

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

	page_say(page, "%s%s: ", drill_verdict_name(trial->verdict), qualify(trial));
	if (!trial->change) {
		page_say(page, "the guess %s has its other answer",
		    guess_name((enum guess_id)trial->guess));
		return;
	}
	if (!trial->is_met)
		page_say(page, "the command did not come to its fault at");
	else if (trial->change->is_read && trial->fault == TRIAL_UNREACHABLE)
		page_say(page, "the %s is unreachable for",
		    trial->change->is_call ? "endpoint" : "cluster");
	else
		page_say(page, "%s", faults[trial->fault]);
	page_say(page, " %s", trial->change->kind);
	if (trial->guess >= 0)
		page_say(page, ", and the guess %s has its other answer",
		    guess_name((enum guess_id)trial->guess));
	else if (trial->variant == VARIANT_AT_ONCE)
		page_say(page, ", and the second run comes at once");
	else if (trial->variant == VARIANT_RERUN)
		page_say(page, ", in a run after a clean one");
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
	if (trial->guess >= 0) {
		const enum guess_id guess = (enum guess_id)trial->guess;

		page_say(page, "localhsm guesses %s. The script ", guess_text(guess));
		page_quote(page, "probe");
		page_say(page, " %s.",
		    is_probed(guess) ? "can settle this on a real cluster"
				     : "does not reach this guess");
		page_fact(page, "Guess");
		page_say(page, "This trial supposed %s.", guess_other_answer(guess));
		page_fact(page, "Other answer");
	}
	if (trial->is_met && trial->command) {
		page_quote(page, trial->command);
		page_fact(page, "Fault in");
	}
}

static const char *run_name(const struct drill_trial *trial, size_t run)
{
	if (trial->n_runs == 1)
		return "run";
	return run == 0 ? "first run" : run == 1 ? "second run" : "third run";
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
	if (trial->n_runs > 1)
		page_say(page, " in a %s", run_name(trial, trial->n_runs - 1));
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

static void put_harm(struct page *page, const struct drill_trial *trial)
{
	if (trial->verdict != DRILL_STUCK)
		return;
	if (drill_is_harmed(trial))
		page_say(
		    page, "Something is doubled or gone, and another run does not repair that.");
	else if (trial->differences.count > 0)
		page_say(page, "None: nothing is doubled, lost or locked. The work is unfinished.");
	else
		page_say(page, "None: the work is done, but the script does not see that.");
	page_fact(page, "Harm");
}

static void put_facts(
    struct page *page, const struct drill *drill, const struct drill_trial *trial, size_t max)
{
	put_cause(page, trial);
	put_status(page, drill, trial);
	put_differences(page, &trial->differences, max);
	put_harm(page, trial);
}

static void put_advice(struct page *page, const struct drill_trial *trial)
{
	const struct drill_advice *advice = drill_advice(trial);

	page_say(page, "%s", advice->sentence);
	page_fact(page, "To avoid it");
	page_put_lines(page, advice->shell);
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
	const char *name = run_name(trial, run);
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
	put_facts(page, view->drill, trial, SIZE_MAX);
	if (trial->verdict >= DRILL_STUCK)
		put_advice(page, trial);
	for (size_t i = 0; i < trial->n_runs; i++)
		put_output(page, trial, i, true);
}

static void put_alike(
    struct page *page, const struct drill_view *view, const struct drill_trial *lead)
{
	size_t count = 0;

	for (size_t i = 0; i < view->drill->n_trials; i++) {
		const struct drill_trial *trial = &view->drill->trials[i];

		if (trial == lead || !drill_is_alike(view, lead, trial) || count++ >= ALIKE_MAX)
			continue;
		page_say(page, "%s", count > 1 ? ", " : "");
		page_quote(page, trial->name);
	}
	page_say(page, "%s", and_more(count, ALIKE_MAX).text);
	if (count > 0)
		page_fact(page, "Also in");
}

/* How to repeat and to avoid it, and what the operator would have to go by. */
static void put_next_steps(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial)
{
	const size_t last = trial->n_runs - 1;

	put_repeat(page, view, trial);
	if (trial->verdict >= DRILL_STUCK || trial->verdict >= view->fail_on)
		put_advice(page, trial);
	if (last > 0 && trial->runs[last].status != 0)
		put_output(page, trial, last, false);
}

void drill_append_finding(const struct drill_view *view, const struct drill_trial *trial,
    struct bytes *cause, struct bytes *facts)
{
	struct page page;

	page_begin_plain(&page, cause);
	say_cause(&page, trial);
	page_end_plain(&page);
	page_begin_plain(&page, facts);
	put_facts(&page, view->drill, trial, DIFFERENCES_MAX);
	put_next_steps(&page, view, trial);
	page_end_plain(&page);
}

void drill_put_findings(struct page *page, const struct drill_view *view)
{
	const struct drill *drill = view->drill;
	size_t number = 0;

	for (unsigned rank = 0; rank <= DRILL_LOST; rank++) {
		const unsigned weight = page->is_screen ? rank : DRILL_LOST - rank;

		for (size_t i = 0; i < drill->n_trials; i++) {
			const struct drill_trial *trial = &drill->trials[i];

			if (drill_weight(trial) != weight || !drill_leads_finding(view, trial))
				continue;
			page_say(page, "%zu. ", ++number);
			say_cause(page, trial);
			page_end_block(page, PAGE_HEADING);
			put_facts(page, drill, trial, DIFFERENCES_MAX);
			put_alike(page, view, trial);
			put_next_steps(page, view, trial);
		}
	}
}
