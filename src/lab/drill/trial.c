/* One trial, in a worker process: its runs, its verdict, and how the result gets to the drill. */
#include "lab/drill/private.h"

#include "base/files.h"
#include "base/guess.h"
#include "base/scratch.h"
#include "base/time.h"
#include "localhsm/estate.h"

#include <stdio.h>

/* Joins, replacements, copies of keys and a migration of a few HSMs end within this time. */
#define CATCH_UP_MINUTES (6 * 60)
#define RESULT_MAX ((size_t)256 << 20)

int trial_open_estate(
    const struct setup *setup, size_t number, struct estate **estate, struct error *err)
{
	char home[PATH_MAX];

	/* The command may have destroyed it. */
	return estate_open(trial_path(setup, number, TRIAL_ESTATE, home), true, NULL,
	    setup->request->ports, estate, err);
}

int trial_catch_up(const struct setup *setup, size_t number, unsigned minutes, struct error *err)
{
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_clock_advance(estate, (int64_t)minutes * 60 * USEC_PER_SEC, err);
	if (rc == 0)
		rc = estate_settle(estate, err);
	estate_close(estate);
	return rc;
}

/* The fault is in the first run only. The other answer to a guess holds in both. */
static int run_once(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	const char *target = trial->change && trial->n_runs == 0 ? trial->name : NULL;
	const char *guess = trial->guess >= 0 ? guess_name((enum guess_id)trial->guess) : NULL;
	int rc = process_run(setup, number, target, guess, &trial->runs[trial->n_runs++], err);

	return rc == 0 ? trial_catch_up(setup, number, CATCH_UP_MINUTES, err) : rc;
}

static enum drill_verdict verdict_of(const struct drill_trial *trial)
{
	const struct drill_differences *differences = &trial->differences;

	if (differences->count > 0 && differences->items[0].kind == END_LOST)
		return DRILL_LOST;
	if (trial->runs[trial->n_runs - 1].status != 0)
		return DRILL_STUCK;
	if (differences->count > 0)
		return DRILL_SILENT;
	return trial->n_runs == 1 ? DRILL_SAME : DRILL_RECOVERED;
}

static int judge(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	struct drill_end *end = NULL;
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	trial->is_met = true;
	if (rc == 0 && trial->change)
		rc = changes_find_fault(setup, number, estate, trial, err);
	if (rc == 0)
		rc = drill_end_read(estate, setup->start, &end, err);
	if (rc == 0)
		rc = drill_end_compare(setup->pool, setup->clean, end, &trial->differences, err);
	trial->verdict = verdict_of(trial);
	drill_end_free(end);
	estate_close(estate);
	return rc;
}

static int carry_out(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	int rc = copy_for_trial(setup, number, err);

	if (rc == 0)
		rc = run_once(setup, number, trial, err);
	/* All ends have the same time, or what expires in between would be blamed on the command.
	 */
	if (rc == 0 && trial->name && trial->runs[0].status != 0)
		rc = run_once(setup, number, trial, err);
	else if (rc == 0)
		rc = trial_catch_up(setup, number, CATCH_UP_MINUTES, err);
	return rc == 0 && trial->name ? judge(setup, number, trial, err) : rc;
}

/* The result */

static void write_result(const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_u32(out, trial->verdict);
	bytes_append_u32(out, trial->is_met);
	bytes_append_text_blob(out, trial->command ? trial->command : "");
	bytes_append_u32(out, (uint32_t)trial->n_runs);
	for (size_t i = 0; i < trial->n_runs; i++) {
		bytes_append_u32(out, (uint32_t)trial->runs[i].status);
		bytes_append_u32(out, trial->runs[i].timed_out);
		bytes_append_u32(out, trial->runs[i].has_waited);
		bytes_append_text_blob(out, trial->runs[i].output);
	}
	bytes_append_u32(out, (uint32_t)trial->differences.count);
	for (size_t i = 0; i < trial->differences.count; i++) {
		bytes_append_u32(out, trial->differences.items[i].kind);
		bytes_append_text_blob(out, trial->differences.items[i].subject);
		bytes_append_text_blob(out, trial->differences.items[i].detail);
	}
}

static const char *result_path(const struct setup *setup, size_t number, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/result-%zu", setup->request->workspace, number);
	return path;
}

void trial_work(const struct setup *setup, size_t number, struct drill_trial *trial)
{
	struct error err = ERROR_INIT;
	struct bytes out = BYTES_INIT;
	char path[PATH_MAX];
	const int rc = carry_out(setup, number, trial, &err);

	/* The drill itself reads the estates of the clean runs. */
	(void)trial_path(setup, number, "", path);
	if (trial->name)
		(void)scratch_remove(&(struct scratch){.path = path});
	bytes_append_text_blob(&out, rc == 0 ? "" : err.text);
	if (rc == 0)
		write_result(trial, &out);
	if (!bytes_failed(&out) &&
	    file_write(result_path(setup, number, path), out.data, out.len, 0600, NULL, &err) != 0)
		error_clear(&err);
	bytes_done(&out);
}

static const char *read_text(struct pool *pool, struct bytes_reader *reader)
{
	size_t len = 0;
	const unsigned char *text = bytes_read_blob(reader, &len);

	return pool_copy(pool, text, len);
}

static bool read_result(struct pool *pool, struct bytes_reader *reader, struct drill_trial *trial)
{
	struct drill_differences *differences = &trial->differences;
	size_t count;

	trial->verdict = (enum drill_verdict)(bytes_read_u32(reader) % DRILL_VERDICTS);
	trial->is_met = bytes_read_u32(reader) != 0;
	trial->command = read_text(pool, reader);
	if (!trial->change)
		trial->command = NULL;
	trial->n_runs = bytes_read_u32(reader) == 1 ? 1 : 2;
	for (size_t i = 0; i < trial->n_runs; i++) {
		trial->runs[i].status = (int)bytes_read_u32(reader);
		trial->runs[i].timed_out = bytes_read_u32(reader) != 0;
		trial->runs[i].has_waited = bytes_read_u32(reader) != 0;
		trial->runs[i].output = read_text(pool, reader);
	}
	count = bytes_read_u32(reader);
	for (size_t i = 0; i < count && !reader->failed; i++) {
		struct drill_difference *item =
		    POOL_ADD(pool, differences->items, differences->count);

		item->kind = (enum drill_difference_kind)(bytes_read_u32(reader) % END_KINDS);
		item->subject = read_text(pool, reader);
		item->detail = read_text(pool, reader);
	}
	return !pool->failed && bytes_reader_at_end(reader);
}

int trial_load(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	const char *name = trial->name ? trial->name : "without a fault";
	struct bytes text = BYTES_INIT;
	struct bytes_reader reader;
	const char *failure;
	char path[PATH_MAX];
	int rc = file_read(result_path(setup, number, path), RESULT_MAX, &text, err);

	bytes_reader_init(&reader, text.data, text.len);
	failure = read_text(setup->pool, &reader);
	if (rc == 0 && failure[0] != '\0')
		rc = error_raisef(err, ERR_RUN, "The trial %s could not be run: %s", name, failure);
	else if (rc != 0 || !read_result(setup->pool, &reader, trial))
		rc = error_raisef(err, ERR_RUN,
		    "The trial %s left no result. Check the free memory, and the free space of %s",
		    name, setup->request->workspace);
	bytes_done(&text);
	return rc;
}
