/*
 * Collects the data for 'localhsm report' from the journal: the failed commands, the guesses, the
 * migrated keys, and the cost.
 *
 * Call rehearsal_read(), then rehearsal_write_page() or rehearsal_write_json(), and finally
 * rehearsal_done(). The writers use only struct rehearsal, so they don't access the database.
 */
#include "lab/rehearsal/private.h"

#include "base/time.h"
#include "lab/rehearsal.h"

#include <string.h>

static bool is_same_entry(const struct guess_usage *usage, const struct journal_line *line)
{
	return strlen(usage->text) == line->len && memcmp(usage->text, line->text, line->len) == 0;
}

static void count_usage(struct pool *pool, struct guess_usages *list, bool is_error_message,
    const struct journal_line *line)
{
	for (size_t i = 0; i < list->count; i++) {
		if (list->at[i].is_error_message == is_error_message &&
		    is_same_entry(&list->at[i], line)) {
			list->at[i].count++;
			return;
		}
	}
	*POOL_ADD(pool, list->at, list->count) = (struct guess_usage){
	    pool_copy(pool, line->text, line->len), line->leniency, is_error_message, 1};
}

static void add_leniencies(struct pool *pool, struct guess_usages *list, const char *at)
{
	for (struct journal_line line; rehearsal_next_line(&at, true, &line);)
		count_usage(pool, list, false, &line);
}

/*
 * Adds warnings about requests that localhsm accepted but AWS may reject. These requests came from
 * background tasks and client libraries rather than from commands, so each warning's command count
 * is set to 0. 'list' must be empty when this function is called.
 */
static void add_others(struct pool *pool, struct guess_usages *list, const char *at)
{
	add_leniencies(pool, list, at);
	for (size_t i = 0; i < list->count; i++)
		list->at[i].count = 0;
}

/*
 * Adds to 'list' the guesses that affected a command. If AWS might word the command's error message
 * differently, that message is added too.
 */
static void add_guesses(
    struct pool *pool, struct guess_usages *list, const struct journal_command *command)
{
	const struct journal_line refusal = {command->refusal, strlen(command->refusal)};
	const char *at = command->guesses;
	bool is_guessed = error_is_guess(command->error);

	for (struct journal_line line; rehearsal_next_line(&at, false, &line);) {
		if (line.is_guessed_message)
			is_guessed = true;
		else
			count_usage(pool, list, false, &line);
	}
	if (is_guessed)
		count_usage(pool, list, true, &refusal);
}

static void summarize(struct rehearsal *rehearsal)
{
	struct journal_report *counted = &rehearsal->journal;

	*counted = rehearsal->full_journal;
	counted->commands = NULL;
	counted->n_commands = 0;
	add_others(&rehearsal->pool, &rehearsal->leniencies, rehearsal->journal.other_guesses);
	for (size_t i = 0; i < rehearsal->full_journal.n_commands; i++) {
		const struct journal_command *command = &rehearsal->full_journal.commands[i];

		if (rehearsal_counts(command)) {
			*POOL_ADD(&rehearsal->pool, counted->commands, counted->n_commands) =
			    *command;
			rehearsal->n_failed += command->status != 0;
			rehearsal->n_library_calls += rehearsal_is_library_call(command);
		}
		add_guesses(&rehearsal->pool, &rehearsal->guesses, command);
		add_leniencies(&rehearsal->pool, &rehearsal->leniencies, command->guesses);
	}
}

void rehearsal_done(struct rehearsal *rehearsal)
{
	pool_done(&rehearsal->pool);
	movement_done(&rehearsal->movement);
	journal_report_done(&rehearsal->full_journal);
}

int rehearsal_read(struct estate *estate, const struct rehearsal_options *options,
    struct rehearsal *rehearsal, struct error *err)
{
	int rc;

	*rehearsal = (struct rehearsal){.options = *options, .full_journal = JOURNAL_REPORT_INIT};
	rc = estate_journal_read(estate, USEC_PER_SEC / (int64_t)options->calls_per_second,
	    &rehearsal->full_journal, err);
	if (rc == 0)
		rc = movement_read(estate, &rehearsal->full_journal, &rehearsal->movement, err);
	if (rc == 0)
		rc = estate_log_gap(estate, rehearsal->full_journal.began, &rehearsal->gap, err);
	rehearsal->cost = options->price * rehearsal->full_journal.hsm_hours;
	if (rc != 0)
		return rc;
	summarize(rehearsal);
	movement_find_twin_signatures(&rehearsal->movement, &rehearsal->full_journal);
	return pool_check(&rehearsal->pool, err);
}
