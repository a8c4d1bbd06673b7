/*
 * This file builds a report from the journal. The report lists each command with the changes that
 * it made, and then the net result of all commands.
 */
#include "estate/journal/private.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "store/rows/journal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void changes_free(struct journal_change *changes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		journal_change_done(&changes[i]);
	free(changes);
}

void journal_report_done(struct journal_report *report)
{
	for (size_t i = 0; i < report->n_commands; i++) {
		struct journal_command *command = &report->commands[i];

		free(command->program);
		free(command->line);
		free(command->refusal);
		free(command->answer);
		free(command->guesses);
		changes_free(command->changes, command->n_changes);
	}
	free(report->commands);
	changes_free(report->others, report->n_others);
	free(report->differences);
	free(report->other_guesses);
	*report = (struct journal_report)JOURNAL_REPORT_INIT;
}

/*
 * The time, the audit log position, and the resource counts at the moment when localhsm started
 * recording commands.
 */

struct initial_state {
	int64_t at, audit;
	struct census census;
};

static int read_initial_state(
    struct estate *estate, struct initial_state *initial_state, struct error *err)
{
	char *text = NULL, *rest;
	int rc = store_setting_get(estate->store, journal_before_setting, &text, err);

	if (rc != 0)
		return rc;
	if (!text)
		return error_raisef(err, ERR_LAB,
		    "There is no journal of commands to report on. Run 'localhsm set journal on' "
		    "before the commands that you want to record");
	initial_state->at = strtoll(text, &rest, 10);
	initial_state->audit = strtoll(rest, &rest, 10);
	rc = census_parse(rest + (*rest == '\n'), &initial_state->census, err);
	free(text);
	return rc;
}

/* Matching the recorded commands with the changes that they made */

static int add_lines(char **lines, const char *more, struct error *err)
{
	char *longer = NULL;

	if (asprintf(&longer, "%s%s%s", *lines, **lines ? "\n" : "", more) < 0)
		return error_raise(err, ERR_MEMORY);
	free(*lines);
	*lines = longer;
	return 0;
}

static bool has_only_standing_guesses(const char *lines)
{
	for (size_t len; *lines != '\0'; lines += len + (lines[len] == '\n')) {
		int id;

		len = strcspn(lines, "\n");
		id = guess_find_line(lines, len);
		if (id < 0 || id >= GUESS_COUNT || !guess_is_standing((enum guess_id)id))
			return false;
	}
	return true;
}

/*
 * Removes the journal rows that aren't commands. localhsm's client libraries write such rows only
 * to list the guesses that they relied on.
 *
 * This function saves those guesses in report->other_guesses. It moves the removed rows to the end
 * of the array, and sets *count to the number of remaining rows.
 */
static int remove_guess_only_rows(
    struct journal_report *report, struct journal_row *rows, size_t *count, struct error *err)
{
	struct bytes lines = BYTES_INIT;
	size_t kept = 0;

	bytes_append_text(&lines, "");
	for (size_t i = 0; i < *count; i++) {
		const struct journal_row row = rows[i];

		if (strcmp(row.program, JOURNAL_LIBRARY) == 0 && row.status == 0 &&
		    has_only_standing_guesses(row.guesses)) {
			bytes_append_format(&lines, "%s%s", lines.len > 0 ? "\n" : "", row.guesses);
		} else {
			rows[i] = rows[kept];
			rows[kept++] = row;
		}
	}
	*count = kept;
	report->other_guesses = bytes_detach(&lines, NULL);
	return report->other_guesses ? 0 : error_raise(err, ERR_MEMORY);
}

static int move_commands(
    struct journal_report *report, struct journal_row *rows, size_t count, struct error *err)
{
	report->commands = calloc(count + 1, sizeof(*report->commands));
	if (!report->commands)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		struct journal_row *row = &rows[i];

		report->commands[report->n_commands++] = (struct journal_command){
		    .at = row->at,
		    .entry = row->entry,
		    .program = row->program,
		    .line = row->line,
		    .refusal = row->refusal,
		    .answer = row->answer,
		    .guesses = row->guesses,
		    .status = row->status,
		    .error = (enum error_code)row->error,
		};
		row->program = row->line = row->refusal = row->answer = row->guesses = NULL;
	}
	return 0;
}

/* Moves each event's 'change' field to a new array, which takes ownership of the strings. */
static int move_changes(struct journal_event *events, size_t count, struct journal_change **changes,
    size_t *n_changes, struct error *err)
{
	*changes = calloc(count + 1, sizeof(**changes));
	if (!*changes)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		if (!events[i].change.what)
			continue;
		(*changes)[(*n_changes)++] = events[i].change;
		events[i].change = (struct journal_change){.what = NULL};
	}
	return 0;
}

static int by_entry(const void *entry, const void *event)
{
	return COMPARE(*(const int64_t *)entry, ((const struct journal_event *)event)->entry);
}

/*
 * Returns the number of events that belong to the command with the ID 'entry', and sets *first to
 * the index of the first one. The events must be sorted by that ID.
 */
static size_t find_events(const struct journal_events *events, int64_t entry, size_t *first)
{
	const size_t from = array_lower_bound(
	    &entry, events->items, events->count, sizeof(*events->items), by_entry);
	size_t to = from;

	while (to < events->count && events->items[to].entry == entry)
		to++;
	*first = from;
	return to - from;
}

static int assign_changes(struct journal_report *report, const struct journal_row *rows,
    struct journal_events *events, struct journal_meter *meter, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < report->n_commands; i++) {
		struct journal_command *command = &report->commands[i];
		size_t first = 0;
		size_t count = rows[i].entry != 0 ? find_events(events, rows[i].entry, &first) : 0;
		struct journal_event *own = count > 0 ? &events->items[first] : NULL;

		journal_add_duration(report, command, own, count, meter);
		rc = move_changes(own, count, &command->changes, &command->n_changes, err);
		/*
		 * Clear the durations and HSM counts so that they aren't added twice. Two commands
		 * can have the same ID, because an interactive command with a usage error reuses
		 * the previous command's ID.
		 */
		for (size_t j = 0; j < count; j++)
			own[j].duration = own[j].hsms = 0;
	}
	return rc != 0 ? rc
		       : move_changes(
			     events->items, events->count, &report->others, &report->n_others, err);
}

/*
 * Reports that a copy of inconsistent HSMs lost nothing, although it might on AWS. If the copy was
 * made during a command, the leniency is listed under that command. A note that names no HSM comes
 * from a release that merged the HSMs, and that had a separate leniency for new HSMs.
 */
static int add_merge(struct journal_report *report, const struct journal_row *rows,
    const struct note_row *note, struct error *err)
{
	const char *merge_line = note->count == COPY_NEW_HSM && note->name[0] == '\n'
				     ? GUESS_LENIENCY_MARK "MERGED_HSMS"
				     : GUESS_LENIENCY_MARK "MERGED_BACKUP";
	char **lines = &report->other_guesses;

	for (size_t i = 0; note->entry != 0 && i < report->n_commands; i++) {
		if (rows[i].entry == note->entry) {
			lines = &report->commands[i].guesses;
			break;
		}
	}
	return strstr(*lines, merge_line) ? 0 : add_lines(lines, merge_line, err);
}

static int add_merges(struct estate *estate, const struct journal_row *rows,
    struct journal_report *report, struct error *err)
{
	struct note_row *notes = NULL;
	size_t count = 0;
	int rc = store_note_list(estate->store, &notes, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (notes[i].kind == NOTE_MERGE)
			rc = add_merge(report, rows, &notes[i], err);
	}
	note_rows_free(notes, count);
	return rc;
}

static int fill(struct estate *estate, const struct initial_state *initial_state,
    int64_t call_duration, const struct journal_row *rows, struct journal_report *report,
    struct error *err)
{
	const int64_t hsms = (int64_t)census_count_hsms(&initial_state->census);
	struct journal_meter meter = {
	    .call_duration = call_duration, .initial_hsms = hsms, .hsms = hsms};
	struct journal_events events = {NULL, 0};
	int rc = journal_events_read(estate, initial_state->audit, &events, err);

	if (rc == 0)
		rc = assign_changes(report, rows, &events, &meter, err);
	journal_events_done(&events);
	return rc;
}

static int read_all(struct estate *estate, struct initial_state *initial_state,
    int64_t call_duration, struct journal_report *report, struct error *err)
{
	struct census after = {NULL, 0};
	struct journal_row *rows = NULL;
	size_t count = 0, n_commands;
	int rc = read_initial_state(estate, initial_state, err);

	report->began = initial_state->at;
	if (rc == 0)
		rc = estate_setting_flag(estate, journal_setting, &report->is_on, err);
	if (rc == 0)
		rc = store_journal_list(estate->store, &rows, &count, err);
	n_commands = count;
	if (rc == 0)
		rc = remove_guess_only_rows(report, rows, &n_commands, err);
	if (rc == 0)
		rc = move_commands(report, rows, n_commands, err);
	if (rc == 0)
		rc = fill(estate, initial_state, call_duration, rows, report, err);
	if (rc == 0)
		rc = add_merges(estate, rows, report, err);
	if (rc == 0)
		rc = census_take(estate, &after, err);
	if (rc == 0)
		rc = census_compare(&initial_state->census, &after, report, err);
	census_done(&after);
	journal_rows_free(rows, count);
	return rc;
}

int estate_journal_read(
    struct estate *estate, int64_t call_duration, struct journal_report *report, struct error *err)
{
	struct initial_state initial_state = {.at = 0};
	int rc = store_begin_read(estate->store, err);

	*report = (struct journal_report)JOURNAL_REPORT_INIT;
	if (rc != 0)
		return rc;
	rc = read_all(estate, &initial_state, call_duration, report, err);
	store_end_read(estate->store);
	census_done(&initial_state.census);
	if (rc != 0)
		journal_report_done(report);
	return rc;
}
