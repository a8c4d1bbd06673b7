/* Passes a trial's result from one process to another, through a file. */
#include "lab/drill/private.h"

#include "base/files.h"
#include "lab/drill/service.h"

#include <stdio.h>

#define RESULT_MAX ((size_t)256 << 20)

static void write_lapse(const struct drill_lapse *lapse, struct bytes *out)
{
	bytes_append_u32(out, lapse->reason);
	bytes_append_text_blob(out, lapse->program ? lapse->program : "");
	bytes_append_text_blob(out, lapse->errors ? lapse->errors : "");
	bytes_append_u32(out, lapse->is_recovery_untested);
	bytes_append_u32(out, lapse->n_failed);
	bytes_append_u32(out, lapse->lacks_login);
	bytes_append_text_blob(out, lapse->skipped ? lapse->skipped : "");
	bytes_append_u32(out, lapse->n_completed);
	bytes_append_u32(out, lapse->n_expected);
}

static void write_steps(const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_u32(out, trial->lacks_copy);
	bytes_append_u32(out, (uint32_t)trial->n_steps);
	for (size_t i = 0; i < trial->n_steps; i++) {
		bytes_append_text_blob(out, trial->steps[i].command);
		bytes_append_u32(out, trial->steps[i].run);
		bytes_append_u32(out, trial->steps[i].has_fault);
		bytes_append_u32(out, trial->steps[i].is_rejected);
		bytes_append_u32(out, trial->steps[i].blame);
		bytes_append_u32(out, trial->steps[i].n_omitted);
	}
}

static void write_result(const struct drill_trial *trial, struct bytes *out)
{
	bytes_append_u32(out, trial->verdict);
	bytes_append_u32(out, trial->was_injected);
	bytes_append_u32(out, trial->continued_after_fault);
	bytes_append_u32(out, trial->had_pending_work);
	write_lapse(&trial->lapse, out);
	bytes_append_u32(out, trial->library);
	write_steps(trial, out);
	scenario_write(&trial->scenario, out);
	bytes_append_blob(out, &trial->guesses, sizeof(trial->guesses));
	bytes_append_text_blob(out, trial->command ? trial->command : "");
	bytes_append_u32(out, (uint32_t)trial->n_runs);
	for (size_t i = 0; i < trial->n_runs; i++) {
		bytes_append_u32(out, (uint32_t)trial->runs[i].status);
		bytes_append_u32(out, trial->runs[i].timed_out);
		bytes_append_u32(out, trial->runs[i].advanced_clock);
		bytes_append_text_blob(out, trial->runs[i].output);
	}
	bytes_append_u32(out, (uint32_t)trial->differences.count);
	for (size_t i = 0; i < trial->differences.count; i++) {
		bytes_append_u32(out, trial->differences.items[i].kind);
		bytes_append_text_blob(out, trial->differences.items[i].subject);
		bytes_append_text_blob(out, trial->differences.items[i].detail);
		bytes_append_u32(out, trial->differences.items[i].resource);
		bytes_append_u32(out, trial->differences.items[i].damage);
		bytes_append_u32(out, trial->differences.items[i].holders);
		bytes_append_u32(out, trial->differences.items[i].hsms);
	}
}

const char *trial_read_text(struct pool *pool, struct bytes_reader *reader)
{
	size_t len = 0;
	const unsigned char *text = bytes_read_blob(reader, &len);

	return pool_copy(pool, text, len);
}

static void read_lapse(struct pool *pool, struct bytes_reader *reader, struct drill_lapse *lapse)
{
	lapse->reason = (enum drill_reason)(bytes_read_u32(reader) % REASONS);
	lapse->program = trial_read_text(pool, reader);
	lapse->errors = trial_read_text(pool, reader);
	lapse->is_recovery_untested = bytes_read_u32(reader) != 0;
	lapse->n_failed = bytes_read_u32(reader);
	lapse->lacks_login = bytes_read_u32(reader) != 0;
	lapse->skipped = trial_read_text(pool, reader);
	lapse->n_completed = bytes_read_u32(reader);
	lapse->n_expected = bytes_read_u32(reader);
}

static void read_steps(struct pool *pool, struct bytes_reader *reader, struct drill_trial *trial)
{
	trial->lacks_copy = bytes_read_u32(reader) != 0;
	for (size_t left = bytes_read_u32(reader); left > 0 && !reader->failed; left--) {
		struct drill_step *step = POOL_ADD(pool, trial->steps, trial->n_steps);

		step->command = trial_read_text(pool, reader);
		step->run = bytes_read_u32(reader);
		step->has_fault = bytes_read_u32(reader) != 0;
		step->is_rejected = bytes_read_u32(reader) != 0;
		step->blame = (enum drill_blame)(bytes_read_u32(reader) % BLAMES);
		step->n_omitted = bytes_read_u32(reader);
	}
}

static bool read_result(struct pool *pool, struct bytes_reader *reader, struct drill_trial *trial)
{
	struct drill_differences *differences = &trial->differences;
	size_t count;

	trial->verdict = (enum drill_verdict)(bytes_read_u32(reader) % DRILL_VERDICTS);
	trial->was_injected = bytes_read_u32(reader) != 0;
	trial->continued_after_fault = bytes_read_u32(reader) != 0;
	trial->had_pending_work = bytes_read_u32(reader) != 0;
	read_lapse(pool, reader, &trial->lapse);
	trial->library = (enum trial_library)(bytes_read_u32(reader) % TRIAL_LIBRARIES);
	read_steps(pool, reader, trial);
	scenario_read(pool, reader, &trial->scenario);
	bytes_read_exactly(reader, &trial->guesses, sizeof(trial->guesses));
	trial->command = trial_read_text(pool, reader);
	if (!trial->change)
		trial->command = NULL;
	trial->n_runs = bytes_read_u32(reader) % (DRILL_RUNS_MAX + 1);
	for (size_t i = 0; i < trial->n_runs; i++) {
		trial->runs[i].status = (int)bytes_read_u32(reader);
		trial->runs[i].timed_out = bytes_read_u32(reader) != 0;
		trial->runs[i].advanced_clock = bytes_read_u32(reader) != 0;
		trial->runs[i].output = trial_read_text(pool, reader);
	}
	count = bytes_read_u32(reader);
	for (size_t i = 0; i < count && !reader->failed; i++) {
		struct drill_difference *item =
		    POOL_ADD(pool, differences->items, differences->count);

		item->kind = (enum drill_difference_kind)(bytes_read_u32(reader) % DIFF_KINDS);
		item->subject = trial_read_text(pool, reader);
		item->detail = trial_read_text(pool, reader);
		item->resource = (enum drill_resource)bytes_read_u32(reader);
		item->damage = (enum drill_damage)bytes_read_u32(reader);
		item->holders = bytes_read_u32(reader);
		item->hsms = bytes_read_u32(reader);
	}
	return !pool->failed && bytes_reader_at_end(reader);
}

void trial_save(const char *path, const struct error *failure, const struct drill_trial *trial)
{
	struct error ignored = ERROR_INIT;
	struct bytes out = BYTES_INIT;

	bytes_append_text_blob(&out, failure ? failure->text : "");
	if (!failure)
		write_result(trial, &out);
	if (!bytes_failed(&out))
		(void)!file_write(path, out.data, out.len, 0600, NULL, &ignored);
	bytes_done(&out);
}

bool trial_restore(
    struct pool *pool, const char *path, struct drill_trial *trial, const char **failure)
{
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	struct bytes_reader reader;
	bool is_read = file_read(path, RESULT_MAX, &text, &ignored) == 0;

	/* Delete the file, so that it can't be mistaken for the result of a later trial. */
	(void)remove(path);
	bytes_reader_init(&reader, text.data, text.len);
	*failure = trial_read_text(pool, &reader);
	is_read = is_read && (**failure != '\0' || read_result(pool, &reader, trial));
	bytes_done(&text);
	return is_read;
}
