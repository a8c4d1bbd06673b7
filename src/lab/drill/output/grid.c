/*
 * Prints the result of every trial. Most results appear in a grid, with a row for each request and
 * a column for each fault. The remaining results follow in separate tables.
 */
#include "lab/drill/output/private.h"

#include "base/guess.h"
#include "base/utf8.h"
#include "base/visible.h"

#include <stdio.h>
#include <string.h>

/*
 * These widths keep the text grid within 80 columns. A name that would be cut to fewer than
 * SUBJECT_WIDTH_MIN characters is omitted.
 */
#define GRID_WIDTH 80
#define INDENT 2
#define SUBJECT_WIDTH_MIN 6
#define CELL_WIDTH 6
#define ELLIPSIS "..."

enum {
	MARK_DAMAGE = DRILL_VERDICTS,
	MARK_HANG,
	MARK_DOWN,
	MARK_NO_WAIT,
	MARK_SAME_FEWER,
	MARK_RECOVERED_FEWER,
	MARK_MISSED,
	MARK_NONE,
	MARKS
};

static const struct mark {
	const char *word;
	/*
	 * The abbreviation of 'word' for plain text output. Failures are uppercase so that they
	 * stand out.
	 */
	const char *narrow;
	enum page_tone tone;
	const char *meaning;
} marks[MARKS] = {
    [DRILL_SAME] = {"same", "same", PAGE_GOOD, "The command produced the correct result."},
    [DRILL_RECOVERED] = {"recovered", "recov.", PAGE_GOOD,
	"The command failed, but a rerun produced the correct result."},
    [DRILL_STUCK] = {"stuck", "STUCK", PAGE_WARNING,
	"The command and its rerun both failed, but caused no damage."},
    [DRILL_SILENT] = {"silent", "SILENT", PAGE_BAD,
	"The command reported success, but it skipped an operation or its result was wrong."},
    [DRILL_LOST] = {"lost", "LOST", PAGE_BAD, "The command destroyed the last copy of a key."},
    [MARK_DAMAGE] = {"damage", "DAMAGE", PAGE_BAD,
	"The command and its rerun both failed. A resource is duplicated, missing, or "
	"inaccessible."},
    [MARK_HANG] = {"hang", "HANG", PAGE_BAD, "The command didn't finish within the time limit."},
    [MARK_DOWN] = {"stuck", "STUCK", PAGE_BAD,
	"A process kept running, but never worked again. The command wasn't rerun."},
    [MARK_NO_WAIT] = {"no wait", "NO WAIT", PAGE_BAD,
	"The command failed when asynchronous operations took time. It wasn't rerun."},
    [MARK_SAME_FEWER] = {"same?", "same?", PAGE_WARNING,
	"The command succeeded, but made fewer changes than the baseline."},
    [MARK_RECOVERED_FEWER] = {"recovered?", "recov?", PAGE_WARNING,
	"A rerun succeeded, but the runs made fewer changes than the baseline."},
    [MARK_MISSED] = {"missed", "missed", PAGE_NEUTRAL,
	"No fault was injected, because the command never sent the request that was supposed to "
	"fail."},
    [MARK_NONE] = {"-", "-", PAGE_NEUTRAL,
	"A dash means that the fault was not tested for that request."},
};

static const char *const fault_meanings[TRIAL_FAULTS] = {
    [TRIAL_UNREACHABLE] = ("This fault makes one HSM unreachable during a change, or all HSMs "
			   "unreachable during a read-only request. During a cryptographic "
			   "operation, it also ends the login and destroys the session keys."),
    [TRIAL_REFUSES] = "One HSM rejects the change.",
    [TRIAL_LOST_WRITE] = "One HSM reports success, but doesn't store the change.",
    [TRIAL_LOST_ANSWER] = "The change takes effect, but the response is lost.",
    [TRIAL_THROTTLED] =
	"The request fails with a throttling error, as if the client had run out of retries.",
    [TRIAL_KILLED] = "The command is killed right after the change takes effect.",
};

struct grid {
	struct page *page;
	const struct problems *problems;
	size_t label_max; /* The space that the cells leave for the row labels. */
	size_t label_width, widths[TRIAL_FAULTS];
	int gap; /* The number of spaces between columns. */
};

/* The text of a cell in plain text output, such as "SILENT#2" for a trial in problem 2. */
struct cell {
	char text[32];
};

static const struct mark *mark_of(const struct drill_trial *trial)
{
	size_t mark = trial ? (size_t)trial->verdict : MARK_NONE;

	if (mark == DRILL_SAME && trial->change && !trial->was_injected)
		mark = MARK_MISSED;
	else if (trial && drill_misses_change(trial))
		mark = mark == DRILL_SAME ? MARK_SAME_FEWER : MARK_RECOVERED_FEWER;
	else if (mark == DRILL_STUCK && trial->lapse.reason == REASON_NO_RECOVERY)
		mark = MARK_DOWN;
	else if (mark == DRILL_STUCK && trial->lapse.reason == REASON_MISSING_WAIT)
		mark = MARK_NO_WAIT;
	else if (mark == DRILL_STUCK && drill_severity(trial) > DRILL_STUCK)
		mark = drill_has_damage(trial) ? MARK_DAMAGE : MARK_HANG;
	return &marks[mark];
}

const char *drill_result_name(const struct drill_trial *trial)
{
	return mark_of(trial)->word;
}

static bool is_in_grid(const struct drill *drill, size_t index)
{
	return index < drill->n_trials && drill->trials[index].change &&
	       !drill_is_repetition(&drill->trials[index]);
}

static struct cell cell_of(const struct grid *grid, const struct drill_trial *trial)
{
	const size_t number = trial ? drill_problem_number(grid->problems, trial) : 0;
	struct cell cell;

	if (number > 0)
		(void)snprintf(
		    cell.text, sizeof(cell.text), "%s#%zu", mark_of(trial)->narrow, number);
	else
		(void)snprintf(cell.text, sizeof(cell.text), "%s", mark_of(trial)->narrow);
	return cell;
}

/* Writes a trial's result as a cell of plain text. 'trial' is NULL if the trial doesn't exist. */
static void append_cell(const struct grid *grid, const struct drill_trial *trial)
{
	page_append_colored(grid->page, mark_of(trial)->tone, cell_of(grid, trial).text);
}

/* Works like append_cell(), but for Markdown and HTML. */
static void put_cell(const struct grid *grid, const struct drill_trial *trial)
{
	const size_t number = trial ? drill_problem_number(grid->problems, trial) : 0;

	page_say_toned(grid->page, mark_of(trial)->tone, mark_of(trial)->word);
	if (number > 0)
		drill_say_link(grid->page, grid->problems, number);
	page_end_block(grid->page, PAGE_CELL);
}

/*
 * Returns the number of characters in 'text', for aligning the columns of the plain-text results
 * table. We lay out that table ourselves, because the generic table code produces output that is
 * too wide and has no color.
 */

static size_t width_of(const struct bytes *text)
{
	return utf8_count(bytes_text(text), text->len);
}

/*
 * Builds a row label such as "user-create:2 alice". The resource name may be truncated. The request
 * type and number are always shown in full, because users pass them to --only.
 */
static void make_label(
    const struct grid *grid, const struct drill_change *change, struct bytes *label)
{
	struct bytes subject = BYTES_INIT;
	size_t room, len = 0;

	visible_append_line(label, change->kind);
	bytes_append_format(label, ":%u", change->ordinal);
	visible_append_line(&subject, change->subject);
	room = label->len < grid->label_max ? grid->label_max - label->len - 1 : 0;
	if (subject.len > 0 && width_of(&subject) <= room) {
		bytes_append_format(label, " %s", bytes_text(&subject));
	} else if (subject.len > 0 && room >= SUBJECT_WIDTH_MIN) {
		for (size_t i = strlen(ELLIPSIS); i < room; i++)
			len += utf8_length(bytes_text(&subject) + len, subject.len - len);
		bytes_append_format(label, " %.*s" ELLIPSIS, (int)len, bytes_text(&subject));
	}
	label->failed = label->failed || bytes_failed(&subject);
	bytes_done(&subject);
}

static size_t measure_labels(const struct grid *grid, const struct drill *drill)
{
	size_t widest = strlen("Request");

	for (size_t i = 0; is_in_grid(drill, i); i++) {
		struct bytes label = BYTES_INIT;

		make_label(grid, drill->trials[i].change, &label);
		if (width_of(&label) > widest && width_of(&label) <= grid->label_max)
			widest = width_of(&label);
		bytes_done(&label);
	}
	return widest;
}

/*
 * Returns the second line of a column heading. A fault name that contains a hyphen is split across
 * two lines.
 */
static const char *second_heading_line(enum trial_fault fault)
{
	const char *name = trial_fault_name(fault), *hyphen = strchr(name, '-');

	return hyphen ? hyphen + 1 : name;
}

/*
 * Returns the number of spaces between a cell's text, which is 'len' characters wide, and the next
 * cell.
 */
static int padding(const struct grid *grid, enum trial_fault fault, size_t len)
{
	return (int)(grid->widths[fault] - len) + grid->gap;
}

static void measure(struct grid *grid, const struct drill *drill)
{
	grid->label_max = GRID_WIDTH - INDENT;
	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
		const size_t head = strlen(second_heading_line(fault));
		size_t width = head > CELL_WIDTH ? head : CELL_WIDTH;

		for (size_t i = 0; is_in_grid(drill, i); i++) {
			if (drill->trials[i].fault == fault &&
			    strlen(cell_of(grid, &drill->trials[i]).text) > width)
				width = strlen(cell_of(grid, &drill->trials[i]).text);
		}
		grid->widths[fault] = width;
		grid->label_max -= 1 + width;
	}
	grid->label_width = measure_labels(grid, drill);
	grid->gap = grid->label_width + TRIAL_FAULTS <= grid->label_max ? 2 : 1;
}

static void put_text_head(const struct grid *grid)
{
	struct bytes *out = page_raw(grid->page);
	int blanks = INDENT + (int)grid->label_width + grid->gap;

	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
		const char *name = trial_fault_name(fault);
		size_t len = strlen(name) - strlen(second_heading_line(fault));

		if (len > 0) {
			bytes_append_format(out, "%*s%.*s", blanks, "", (int)len, name);
			blanks = 0;
		}
		blanks += padding(grid, fault, len);
	}
	bytes_append_format(out, "\n  %-*s", (int)grid->label_width, "Request");
	blanks = grid->gap;
	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
		bytes_append_format(out, "%*s%s", blanks, "", second_heading_line(fault));
		blanks = padding(grid, fault, strlen(second_heading_line(fault)));
	}
}

static void put_text_row(const struct grid *grid, const struct drill_change *change,
    const struct drill_trial *const *cells)
{
	struct bytes *out = grid->page->out, label = BYTES_INIT;
	int blanks;

	make_label(grid, change, &label);
	bytes_append_format(out, "\n  %s", bytes_text(&label));
	blanks = (int)grid->label_width + grid->gap - (int)width_of(&label);
	if (blanks < 1) {
		bytes_append_char(out, '\n');
		blanks = INDENT + (int)grid->label_width + grid->gap;
	}
	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
		bytes_append_format(out, "%*s", blanks, "");
		append_cell(grid, cells[fault]);
		blanks = padding(grid, fault, strlen(cell_of(grid, cells[fault]).text));
	}
	out->failed = out->failed || bytes_failed(&label);
	bytes_done(&label);
}

/* Markdown and HTML reports show the grid as an ordinary table. */

static void put_table_head(struct page *page)
{
	const char *heads[1 + TRIAL_FAULTS] = {"Request"};

	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++)
		heads[1 + fault] = trial_fault_name(fault);
	page_table(page, heads, ARRAY_LENGTH(heads));
}

static void put_table_row(const struct grid *grid, const struct drill_change *change,
    const struct drill_trial *const *cells)
{
	struct page *page = grid->page;

	page_say(page, "%s:%u%s", change->kind, change->ordinal, *change->subject ? " " : "");
	page_put_quoted(page, change->subject);
	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++)
		put_cell(grid, cells[fault]);
}

/*
 * Prints the grid of results, with a row for each request and a column for each fault. Returns the
 * number of trials in the grid.
 */
static size_t put_faults(const struct grid *grid, const struct drill *drill)
{
	const bool is_text = grid->page->form == PAGE_TEXT;
	size_t at = 0;

	if (is_text)
		put_text_head(grid);
	else
		put_table_head(grid->page);
	while (is_in_grid(drill, at)) {
		const struct drill_change *change = drill->trials[at].change;
		const struct drill_trial *cells[TRIAL_FAULTS];

		for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
			bool was_tried = is_in_grid(drill, at) &&
					 drill->trials[at].change == change &&
					 drill->trials[at].fault == fault;

			cells[fault] = was_tried ? &drill->trials[at++] : NULL;
		}
		if (is_text)
			put_text_row(grid, change, cells);
		else
			put_table_row(grid, change, cells);
	}
	if (!is_text)
		page_end_table(grid->page);
	return at;
}

/* Lists the trials that inject no fault. The first one may be the trial DRILL_WAITS. */
static void put_guesses(const struct grid *grid, const struct drill_trial *trials, size_t count)
{
	static const char *const heads[] = {"Trial", "Result", "Simulated behavior"};
	struct page *page = grid->page;
	int widest = 0;

	if (trials->variant != VARIANT_LAG)
		page_say(
		    page, "Each of the following trials tests what happens if a guess is wrong:");
	else
		page_say(page,
		    "In the trial '" DRILL_WAITS "', asynchronous operations take time%s",
		    count > 1 ? ". Each of the other trials tests what happens if a guess is wrong:"
			      : ":");
	page_end_block(page, PAGE_PARAGRAPH);
	if (page->form != PAGE_TEXT) {
		page_table(page, heads, ARRAY_LENGTH(heads));
		for (size_t i = 0; i < count; i++) {
			page_put_quoted(page, trials[i].name);
			put_cell(grid, &trials[i]);
			page_put(page, PAGE_CELL, "%s",
			    trials[i].guess < 0
				? "Asynchronous operations take time, as they do on AWS."
				: guess_alternative((enum guess_id)trials[i].guess));
		}
		page_end_table(page);
		return;
	}
	for (size_t i = 0; i < count; i++)
		widest =
		    (int)strlen(trials[i].name) > widest ? (int)strlen(trials[i].name) : widest;
	bytes_append_format(page_raw(page), "  %-*s  %s", widest, heads[0], heads[1]);
	for (size_t i = 0; i < count; i++) {
		bytes_append_format(page->out, "\n  %-*s  ", widest, trials[i].name);
		append_cell(grid, &trials[i]);
	}
}

static const char *suffix_of(const struct drill_trial *trial)
{
	return strchr(trial->name, '+');
}

/*
 * Trials are grouped by the suffix of their names, such as "+rerun". Returns the trial with the
 * worst result in the group that contains trials[first], and sets '*n_with_suffix' to the size of
 * the group.
 *
 * Returns NULL if trials[first] isn't the first trial in its group, so that the caller lists each
 * group only once.
 */
static const struct drill_trial *find_worst(
    const struct drill_trial *trials, size_t count, size_t first, size_t *n_with_suffix)
{
	const struct drill_trial *worst = &trials[first];

	*n_with_suffix = 0;
	for (size_t i = 0; i < count; i++) {
		if (strcmp(suffix_of(&trials[i]), suffix_of(worst)) != 0)
			continue;
		if (i < first)
			return NULL;
		++*n_with_suffix;
		worst = drill_severity(&trials[i]) > drill_severity(worst) ? &trials[i] : worst;
	}
	return worst;
}

static void explain_variations(struct page *page, const struct drill_trial *trials, size_t count)
{
	bool has_guess = false, has_at_once = false, has_rerun = false;

	for (size_t i = 0; i < count; i++) {
		has_guess = has_guess || trials[i].guess >= 0;
		has_at_once = has_at_once || trials[i].variant == VARIANT_AT_ONCE;
		has_rerun = has_rerun || trials[i].variant == VARIANT_RERUN;
	}
	page_say(page, "Some trials were repeated under different conditions, such as different "
		       "timing. A suffix on the name of the trial shows what was different.");
	if (has_guess)
		page_say(page, " An uppercase suffix names a guess. The trial shows what happens "
			       "if that guess is wrong.");
	if (has_at_once)
		page_say(page, " If the name of a trial ends in '+at-once', the command is rerun "
			       "immediately, while background operations such as key "
			       "synchronization are still in progress.");
	if (has_rerun)
		page_say(page, " If the name of a trial ends in '+rerun', the command runs "
			       "successfully once, and the fault is injected into a second run.");
	page_end_block(page, PAGE_PARAGRAPH);
}

static void put_repetitions(const struct grid *grid, const struct drill_trial *trials, size_t count)
{
	static const char *const heads[] = {"Variation", "Trials", "Worst result"};
	struct page *page = grid->page;
	int widest = (int)strlen(heads[0]);

	for (size_t i = 0; i < count; i++)
		widest = (int)strlen(suffix_of(&trials[i])) > widest
			     ? (int)strlen(suffix_of(&trials[i]))
			     : widest;
	explain_variations(page, trials, count);
	if (page->form == PAGE_TEXT)
		bytes_append_format(
		    page_raw(page), "  %-*s  %s  %s", widest, heads[0], heads[1], heads[2]);
	else
		page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0, n_with_suffix; i < count; i++) {
		const struct drill_trial *worst = find_worst(trials, count, i, &n_with_suffix);

		if (worst && page->form == PAGE_TEXT) {
			bytes_append_format(
			    page->out, "\n  %-*s  %6zu  ", widest, suffix_of(worst), n_with_suffix);
			append_cell(grid, worst);
		} else if (worst) {
			page_put_quoted(page, suffix_of(worst));
			page_put(page, PAGE_CELL, "%zu", n_with_suffix);
			put_cell(grid, worst);
		}
	}
	if (page->form != PAGE_TEXT)
		page_end_table(page);
}

static void explain_faults(struct page *page, const struct drill *drill, size_t n_trials)
{
	page_put(page, PAGE_PARAGRAPH,
	    "Each row is a request that the command sent, and each column is a fault. %s",
	    marks[MARK_NONE].meaning);
	for (enum trial_fault fault = 0; fault < TRIAL_FAULTS; fault++) {
		size_t i = 0;

		while (i < n_trials && drill->trials[i].fault != fault)
			i++;
		if (i < n_trials) {
			page_say(page, "%s", fault_meanings[fault]);
			page_fact(page, trial_fault_name(fault));
		}
	}
}

static void explain_results(struct page *page, const struct problems *problems)
{
	const struct drill *drill = problems->view->drill;
	static const size_t worst_first[] = {DRILL_LOST, DRILL_SILENT, MARK_DAMAGE, MARK_HANG,
	    MARK_DOWN, MARK_NO_WAIT, DRILL_STUCK, MARK_RECOVERED_FEWER, MARK_SAME_FEWER,
	    DRILL_RECOVERED, DRILL_SAME, MARK_MISSED};

	page_put(page, PAGE_PARAGRAPH, "The trials had the following results.%s",
	    problems->count > 0 ? " A number after a result refers to one of the problems above."
				: "");
	for (size_t i = 0; i < ARRAY_LENGTH(worst_first); i++) {
		const struct mark *mark = &marks[worst_first[i]];
		size_t count = 0;
		char term[40];

		for (size_t j = 0; j < drill->n_trials; j++)
			count += mark_of(&drill->trials[j]) == mark;
		if (count == 0)
			continue;
		(void)snprintf(term, sizeof(term), "%zu %s", count, mark->word);
		page_say(page, "%s", mark->meaning);
		page_fact(page, term);
	}
}

void drill_put_grid(struct page *page, const struct problems *problems)
{
	const struct drill *drill = problems->view->drill;
	struct grid grid = {.page = page, .problems = problems};
	size_t n_faults = 0, n_first;

	measure(&grid, drill);
	if (is_in_grid(drill, 0)) {
		n_faults = put_faults(&grid, drill);
		if (!drill_passes(problems->view))
			explain_faults(page, drill, n_faults);
	}
	for (n_first = n_faults; n_first < drill->n_trials && !drill->trials[n_first].change;)
		n_first++;
	if (n_faults < n_first)
		put_guesses(&grid, drill->trials + n_faults, n_first - n_faults);
	if (n_first < drill->n_trials)
		put_repetitions(&grid, drill->trials + n_first, drill->n_trials - n_first);
	explain_results(page, problems);
}
