/*
 * Reads the log of requests that the tested command sent. The command line that caused each request
 * is looked up in the estate's journal.
 */
#include "lab/drill/private.h"

#include "base/files.h"
#include "base/guess.h"
#include "localhsm/estate.h"
#include "localhsm/journal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CHANGES_MAX ((size_t)256 << 20)

/* The tab-separated columns of each line in the request log, TRIAL_CHANGES. */
enum change_column {
	KIND,
	IS_CALL,
	IS_READ,
	IS_OPERATION,
	IS_MADE,
	HAS_FAULT,
	ENTRY,
	PROGRAM,
	SUBJECT,
	COLUMNS
};

struct request_log {
	struct bytes text;
	char *rest;
	struct journal_report journal;
	size_t next; /* The index at which the next search of the journal starts. */
};

static int request_log_open(
    const struct setup *setup, size_t number, struct request_log *request_log, struct error *err)
{
	char path[PATH_MAX];
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = file_read(trial_path(setup, number, TRIAL_CHANGES, path), CHANGES_MAX,
		    &request_log->text, err);
	request_log->rest = (char *)request_log->text.data;
	/*
	 * The journal can be unavailable if the tested command replaced the estate. The report then
	 * can't show which command line sent each request.
	 */
	if (rc == 0 && estate_journal_is_on(estate))
		rc = estate_journal_read(estate, 0, &request_log->journal, err);
	estate_close(estate);
	return rc;
}

static void request_log_done(struct request_log *request_log)
{
	bytes_done(&request_log->text);
	journal_report_done(&request_log->journal);
}

static bool next_line(struct request_log *request_log, char *columns[COLUMNS])
{
	while (request_log->rest) {
		char *line = strsep(&request_log->rest, "\n");

		for (enum change_column column = KIND; column < COLUMNS; column++)
			columns[column] = strsep(&line, "\t");
		if (columns[SUBJECT])
			return true;
	}
	return false;
}

/*
 * Returns the journal entry for the command that sent a request. 'entry' is the entry's number, as
 * a string. Returns NULL if there is no entry, which happens if a library sent the request or the
 * process was killed. Entries are usually looked up in order, so the search resumes at the previous
 * match.
 */
static const struct journal_command *find_command(
    struct request_log *request_log, const char *entry)
{
	const struct journal_report *journal = &request_log->journal;
	const int64_t number = strtoll(entry, NULL, 10);

	for (size_t i = 0; number != 0 && i < journal->n_commands; i++) {
		const size_t at = (request_log->next + i) % journal->n_commands;

		if (journal->commands[at].entry == number) {
			request_log->next = at;
			return &journal->commands[at];
		}
	}
	return NULL;
}

static uint64_t deleted_key(char *const columns[COLUMNS])
{
	return strtoull(columns[ENTRY] + strcspn(columns[ENTRY], " "), NULL, 10);
}

static const char *describe(
    struct pool *pool, const struct journal_command *command, char *const columns[COLUMNS])
{
	if (command && strcmp(command->program, JOURNAL_ENDPOINT) == 0)
		return pool_text(pool, command->line);
	if (command)
		return pool_format(pool, "%s %s", command->program, command->line);
	if (columns[SUBJECT][0] == '\0' && deleted_key(columns) != 0)
		return pool_format(pool, "%s: %s 0x%016" PRIx64, columns[PROGRAM], columns[KIND],
		    deleted_key(columns));
	return pool_format(pool, "%s: %s%s%s", columns[PROGRAM], columns[KIND],
	    columns[SUBJECT][0] != '\0' ? " " : "", columns[SUBJECT]);
}

static bool is_login(char *const columns[COLUMNS])
{
	return strcmp(columns[KIND], "login") == 0;
}

static bool is_query(char *const columns[COLUMNS])
{
	return columns[IS_READ][0] == '1' && columns[IS_OPERATION][0] != '1' && !is_login(columns);
}

static void add_change(struct drill *drill, struct request_log *request_log,
    char *const columns[COLUMNS], unsigned ordinal)
{
	struct pool *pool = &drill->pool;
	const struct journal_command *command = find_command(request_log, columns[ENTRY]);
	const struct drill_change change = {.kind = pool_text(pool, columns[KIND]),
	    .ordinal = ordinal,
	    .is_call = columns[IS_CALL][0] == '1',
	    .subject = pool_text(pool, columns[SUBJECT]),
	    .command = describe(pool, command, columns),
	    .is_read = columns[IS_READ][0] == '1',
	    .is_operation = columns[IS_OPERATION][0] == '1',
	    .is_query = is_query(columns),
	    .is_from_library = !command};

	if (change.is_read)
		*POOL_ADD(pool, drill->reads, drill->n_reads) = change;
	else
		*POOL_ADD(pool, drill->changes, drill->n_changes) = change;
}

static bool is_applied_change(char *const columns[COLUMNS])
{
	return columns[IS_MADE][0] == '1' && columns[IS_READ][0] != '1';
}

static void add_guesses(const char *lines, struct guess_set *guesses)
{
	while (lines && *lines != '\0') {
		const size_t len = strcspn(lines, "\n");
		const int id = guess_find_line(lines, len);

		if (id >= 0)
			guesses->has[id] = true;
		lines += len + (lines[len] != '\0');
	}
}

static void count_kinds(struct pool *pool, struct drill_change *all, size_t n_all)
{
	struct tallies kinds = {.total = 0};

	for (size_t i = 0; i < n_all; i++)
		all[i].index_in_kind = tallies_add(pool, &kinds, all[i].kind) - 1;
	for (size_t i = 0; i < n_all; i++)
		all[i].n_of_kind = tallies_get(&kinds, all[i].kind);
}

static bool is_wrap(char *const columns[COLUMNS])
{
	return strcmp(columns[KIND], DRILL_WRAP) == 0 && columns[HAS_FAULT][0] != '1';
}

static bool is_copy(char *const columns[COLUMNS])
{
	return is_wrap(columns) ||
	       (is_applied_change(columns) && columns[HAS_FAULT][0] != '1' &&
		   strstr("key-unwrap key-replicate ImportKeyMaterial", columns[KIND]));
}

static void read_guesses(
    const struct setup *setup, const struct request_log *request_log, struct guess_set *guesses)
{
	for (size_t i = 0; i < request_log->journal.n_commands; i++)
		add_guesses(request_log->journal.commands[i].guesses, guesses);
	add_guesses(request_log->journal.other_guesses, guesses);
	if (setup->request->ignores_lag)
		guesses->has[GUESS_KMS_CONSISTENCY] = false;
}

int changes_read(struct setup *setup, struct drill *drill, struct error *err)
{
	struct request_log request_log = {.text = BYTES_INIT, .journal = JOURNAL_REPORT_INIT};
	struct tallies kinds = {.total = 0};
	char *columns[COLUMNS];
	const char *login_entry = NULL; /* The previous request's entry, if it was a login. */
	int rc = request_log_open(setup, 0, &request_log, err);

	while (rc == 0 && next_line(&request_log, columns)) {
		/* Rejected requests are numbered too, because the fault injector counts them. */
		const unsigned ordinal = tallies_add(setup->pool, &kinds, columns[KIND]);
		const bool is_elsewhere = strcmp(columns[KIND], TRIAL_ELSEWHERE) == 0;
		const bool is_read = columns[IS_READ][0] == '1';

		/* A login belongs to the next request, unless it is a command of its own. */
		if (login_entry && strcmp(login_entry, columns[ENTRY]) == 0 && is_query(columns))
			drill->reads[drill->n_reads - 1].is_query = true;
		login_entry = is_login(columns) ? columns[ENTRY] : NULL;
		setup->n_copies += is_copy(columns);
		if (is_applied_change(columns))
			tallies_add(setup->pool, &setup->changes, columns[KIND]);
		if (is_elsewhere && !is_read)
			rc = error_raise(err, ERR_RUN,
			    "The drill can't test this command, because the command doesn't use "
			    "the estate that the drill provides. Change the command to use the "
			    "estate in the directory that LOCALHSM_HOME points to");
		else if (!is_elsewhere && (is_read || is_applied_change(columns)))
			add_change(drill, &request_log, columns, ordinal);
		rc = rc == 0 ? pool_check(setup->pool, err) : rc;
	}
	count_kinds(setup->pool, drill->changes, drill->n_changes);
	count_kinds(setup->pool, drill->reads, drill->n_reads);
	read_guesses(setup, &request_log, &setup->guesses);
	request_log_done(&request_log);
	return rc;
}

static void add_step(const struct setup *setup, struct request_log *request_log,
    char *const columns[COLUMNS], unsigned run, struct drill_trial *trial)
{
	const struct journal_command *command = find_command(request_log, columns[ENTRY]);
	struct drill_step step = {.run = run,
	    .has_fault = !trial->was_injected && columns[HAS_FAULT][0] == '1',
	    .is_made = is_applied_change(columns),
	    .deleted_key = deleted_key(columns),
	    .entry = strtoll(columns[ENTRY], NULL, 10)};

	/* A request that succeeded without a lasting change concerned a session key. */
	step.is_rejected = !step.is_made && !step.has_fault && columns[IS_READ][0] != '1' &&
			   (columns[IS_CALL][0] == '1' || (command && command->error != ERR_OK));
	if (!step.has_fault && !step.is_made && !step.is_rejected && !is_wrap(columns))
		return;
	/* A killed process writes no journal entry, so show its command line from the baseline. */
	step.command = step.has_fault && !command && !trial->change->is_from_library
			   ? trial->change->command
			   : describe(setup->pool, command, columns);
	step.kind = pool_text(setup->pool, columns[KIND]);
	step.subject = pool_text(setup->pool, columns[SUBJECT]);
	if (step.has_fault)
		trial->command = step.command;
	trial->continued_after_fault |= trial->was_injected && step.is_made && run == 1;
	trial->was_injected |= step.has_fault;
	*POOL_ADD(setup->pool, trial->steps, trial->n_steps) = step;
}

/* Marks the latest wrap of the command that has this journal entry as failed. */
static void reject_wrap(struct drill_trial *trial, int64_t entry)
{
	for (size_t i = trial->n_steps; i-- > 0;) {
		struct drill_step *step = &trial->steps[i];

		if (step->entry == entry && strcmp(step->kind, DRILL_WRAP) == 0) {
			step->is_rejected = !step->has_fault;
			return;
		}
	}
}

/* Compares the trial's steps, which must not be shortened yet, with the baseline's changes. */
static void compare_work(const struct setup *setup, struct drill_trial *trial)
{
	struct drill_work *work = &trial->work;
	struct tallies made = {.total = 0};
	unsigned n_expected = 0; /* The changes that the baseline also makes. */

	for (size_t i = 0; i < trial->n_steps; i++) {
		const struct drill_step *step = &trial->steps[i];

		work->was_target_applied |= step->has_fault && step->is_made;
		work->has_rejection |= step->is_rejected && step->run == trial->n_runs &&
				       strcmp(step->kind, DRILL_WRAP) != 0;
		if (step->is_made && tallies_add(setup->pool, &made, step->kind) <=
					 tallies_get(&setup->changes, step->kind))
			n_expected++;
	}
	for (size_t i = 0; i < setup->changes.count; i++) {
		const struct tally *expected = &setup->changes.items[i];

		if (tallies_get(&made, expected->text) < expected->count)
			drill_names_add(setup->pool, &work->missing, expected->text);
	}
	work->has_extra_change = n_expected < made.total;
}

int changes_read_trial(const struct setup *setup, size_t number, const size_t *run_starts,
    struct drill_trial *trial, struct error *err)
{
	struct request_log request_log = {.text = BYTES_INIT, .journal = JOURNAL_REPORT_INIT};
	char *columns[COLUMNS];
	size_t n_copies = 0;
	unsigned run = 0;
	int rc = request_log_open(setup, number, &request_log, err);

	trial->was_injected = !trial->change;
	trial->command = trial->change ? trial->change->command : NULL;
	while (rc == 0 && next_line(&request_log, columns)) {
		while (run < trial->n_runs &&
		       columns[KIND] >= (char *)request_log.text.data + run_starts[run])
			run++;
		if (strcmp(columns[KIND], TRIAL_FAILED_WRAP) == 0)
			reject_wrap(trial, strtoll(columns[ENTRY], NULL, 10));
		else
			add_step(setup, &request_log, columns, run, trial);
		n_copies += is_copy(columns);
	}
	compare_work(setup, trial);
	trial->work.lacks_copy = n_copies < setup->n_copies;
	read_guesses(setup, &request_log, &trial->guesses);
	request_log_done(&request_log);
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}
