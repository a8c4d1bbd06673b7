/* What a journal says: its commands with what each changed, and what that comes to. */
#include "estate/journal/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/time.h"
#include "store/rows/journal.h"

#include <stdlib.h>
#include <string.h>

#define STATUS_USAGE 2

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
	*report = (struct journal_report)JOURNAL_REPORT_INIT;
}

/* When the journal began */

struct beginning {
	int64_t at, audit;
	struct census census;
};

static int read_beginning(struct estate *estate, struct beginning *beginning, struct error *err)
{
	char *text = NULL, *rest;
	int rc = store_setting_get(estate->store, journal_before_setting, &text, err);

	if (rc != 0)
		return rc;
	if (!text)
		return error_raisef(err, ERR_LAB,
		    "There is no journal: run 'localhsm set journal on' before the rehearsal");
	beginning->at = strtoll(text, &rest, 10);
	beginning->audit = strtoll(rest, &rest, 10);
	rc = census_parse(rest + (*rest == '\n'), &beginning->census, err);
	free(text);
	return rc;
}

/* Commands and their changes */

/* A command that was not understood never reached an HSM. */
static bool reaches_hsms(const struct journal_row *row)
{
	return strcmp(row->program, "cloudhsm-cli") == 0 && row->status != STATUS_USAGE;
}

static int take_commands(struct journal_report *report, struct journal_row *rows, size_t count,
    int64_t call_lasts, struct error *err)
{
	report->commands = calloc(count + 1, sizeof(*report->commands));
	if (!report->commands)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		struct journal_row *row = &rows[i];

		report->commands[report->n_commands++] = (struct journal_command){
		    .at = row->at,
		    .program = row->program,
		    .line = row->line,
		    .refusal = row->refusal,
		    .answer = row->answer,
		    .guesses = row->guesses,
		    .status = row->status,
		    .error = (enum error_code)row->error,
		    .lasts = reaches_hsms(row) ? call_lasts : 0,
		};
		row->program = row->line = row->refusal = row->answer = row->guesses = NULL;
	}
	return 0;
}

/* An entry, and which command it is. */
struct place {
	int64_t entry;
	size_t index;
};

static int by_entry(const void *a, const void *b)
{
	const struct place *x = a, *y = b;

	return (x->entry > y->entry) - (x->entry < y->entry);
}

static int take_changes(struct journal_event *events, size_t count, struct journal_change **changes,
    size_t *n_changes, struct error *err)
{
	struct journal_change *grown =
	    reallocarray(*changes, *n_changes + count + 1, sizeof(*grown));

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	*changes = grown;
	for (size_t i = 0; i < count; i++) {
		grown[(*n_changes)++] = events[i].change;
		events[i].change.name = events[i].change.label = NULL;
	}
	return 0;
}

static int give_changes(struct journal_report *report, const struct place *places,
    struct journal_events *events, struct error *err)
{
	int rc = 0;

	for (size_t from = 0, to; rc == 0 && from < events->count; from = to) {
		const struct place wanted = {.entry = events->items[from].entry};
		const struct place *place =
		    bsearch(&wanted, places, report->n_commands, sizeof(*places), by_entry);
		struct journal_command *command = place ? &report->commands[place->index] : NULL;

		for (to = from; to < events->count && events->items[to].entry == wanted.entry;
		     to++) {
			if (!command)
				continue;
			command->lasts += events->items[to].lasts;
			command->hsms += events->items[to].hsms;
		}
		rc = take_changes(&events->items[from], to - from,
		    command ? &command->changes : &report->others,
		    command ? &command->n_changes : &report->n_others, err);
	}
	return rc;
}

static void add_up(struct journal_report *report, uint64_t hsms)
{
	int64_t present = (int64_t)hsms;

	for (size_t i = 0; i < report->n_commands; i++) {
		const struct journal_command *command = &report->commands[i];

		present += command->hsms;
		report->lasts += command->lasts;
		report->hsm_hours +=
		    (double)present * (double)command->lasts / (double)USEC_PER_HOUR;
	}
}

static int fill(struct estate *estate, const struct beginning *beginning,
    const struct journal_row *rows, struct journal_report *report, struct error *err)
{
	size_t count = report->n_commands;
	struct place *places = calloc(count + 1, sizeof(*places));
	struct journal_events events = {NULL, 0};
	int rc;

	if (!places)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++)
		places[i] = (struct place){rows[i].entry, i};
	qsort(places, count, sizeof(*places), by_entry);
	rc = journal_events_read(estate, beginning->audit, &events, err);
	if (rc == 0)
		rc = give_changes(report, places, &events, err);
	journal_events_done(&events);
	free(places);
	return rc;
}

static int read_all(struct estate *estate, struct beginning *beginning, int64_t call_lasts,
    struct journal_report *report, struct error *err)
{
	struct census after = {NULL, 0};
	struct journal_row *rows = NULL;
	size_t count = 0;
	int rc = read_beginning(estate, beginning, err);

	report->began = beginning->at;
	if (rc == 0)
		rc = estate_setting_flag(estate, journal_setting, false, &report->is_on, err);
	if (rc == 0)
		rc = store_journal_list(estate->store, &rows, &count, err);
	if (rc == 0)
		rc = take_commands(report, rows, count, call_lasts, err);
	if (rc == 0)
		rc = fill(estate, beginning, rows, report, err);
	if (rc == 0)
		add_up(report, census_count_hsms(&beginning->census));
	if (rc == 0)
		rc = census_take(estate, &after, err);
	if (rc == 0)
		rc = census_compare(&beginning->census, &after, report, err);
	census_done(&after);
	journal_rows_free(rows, count);
	return rc;
}

int estate_journal_read(
    struct estate *estate, int64_t call_lasts, struct journal_report *report, struct error *err)
{
	struct beginning beginning = {.at = 0};
	int rc = store_begin_read(estate->store, err);

	*report = (struct journal_report)JOURNAL_REPORT_INIT;
	if (rc != 0)
		return rc;
	rc = read_all(estate, &beginning, call_lasts, report, err);
	store_end_read(estate->store);
	census_done(&beginning.census);
	if (rc != 0)
		journal_report_done(report);
	return rc;
}
