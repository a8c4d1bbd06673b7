/*
 * Compares the probe script's output from localhsm with its output from a real cluster, and builds
 * the report as a JSON tree. The other output formats are generated from that tree.
 *
 * Steps are compared in the order in which they ran, because each comparison depends on the results
 * and key references of earlier steps.
 */
#include "lab/parity/private.h"

#include "localhsm/journal.h"

#include <stdlib.h>
#include <string.h>

/*
 * Matches localhsm's journal to one record of the test script's output. '*next' is the index of the
 * next unread journal entry, and is advanced past the record's commands. If the journal has too few
 * entries, '*next' ends up greater than the number of entries.
 *
 * If 'step' isn't NULL, this function also copies two fields from the last entry into it: the error
 * code, and the guesses that the command relied on.
 */
static void consume_entries(const struct journal_report *journal, size_t *next,
    const struct json *record, struct step *step)
{
	size_t count = (size_t)json_number(json_member(record, "commands"));

	while (count > 0 && (*next)++ < journal->n_commands) {
		const struct journal_command *entry = &journal->commands[*next - 1];

		count -= strcmp(entry->program, "cloudhsm-cli") == 0;
		if (step) {
			step->guesses = entry->guesses;
			step->error = entry->error;
		}
	}
}

/*
 * Pairs each test step that ran on localhsm with the step of the same name that ran on the real
 * cluster. Also finds each step's commands in localhsm's journal, based on their order. Returns
 * false if the journal doesn't have the expected number of commands, because they may then have
 * been matched to the wrong steps.
 */
static bool list_steps(struct parity_comparison *comparison, const struct recording *local,
    const struct journal_report *journal, const struct recording *recorded)
{
	const struct json *record;
	size_t next = 0;

	consume_entries(journal, &next, local->header, NULL);
	for (record = json_first(local->steps); record; record = json_next(record)) {
		struct step *step = &comparison->steps[comparison->n_steps++];

		*step = (struct step){
		    json_name(record), {record, json_member(recorded->steps, json_name(record))}};
		consume_entries(journal, &next, record, step);
	}
	consume_entries(journal, &next, local->end, NULL);
	for (record = json_first(recorded->steps); record; record = json_next(record)) {
		if (!json_member(local->steps, json_name(record)))
			comparison->steps[comparison->n_steps++] =
			    (struct step){json_name(record), {NULL, record}};
	}
	return next == journal->n_commands;
}

PRINTF_LIKE(3, 4)
static void write_format(struct json_writer *out, const char *name, const char *format, ...)
{
	char text[ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	sentence_vprint(text, sizeof(text), format, args);
	va_end(args);
	json_write_text(out, name, text);
}

static void write_headline(
    struct json_writer *out, bool is_self_check, const size_t *counts, size_t compared)
{
	const size_t diverged = counts[LENIENT] + counts[TOO_STRICT];
	const size_t differing = counts[FIELDS] + counts[WORDING];
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text, "%s %s: ", is_self_check ? "Self-check" : "Comparison",
	    diverged > 0 ? "failed" : "passed");
	if (diverged > 0 && differing > 0)
		bytes_append_format(&text,
		    "%zu of %zu steps succeeded on one cluster but failed on the other. The output "
		    "also differed in %zu of the remaining steps",
		    diverged, compared, differing);
	else if (diverged > 0)
		bytes_append_format(&text,
		    "%zu of %zu steps succeeded on one cluster but failed on the other", diverged,
		    compared);
	else if (differing > 0)
		bytes_append_format(&text,
		    "%zu of %zu steps had the same outcome (success or failure) on both clusters. "
		    "However, the output differed in %zu of them",
		    compared, compared, differing);
	else
		bytes_append_format(&text, "%zu of %zu steps had the same outcome on both clusters",
		    compared, compared);
	if (counts[NOT_COMPARED] > 0)
		bytes_append_format(&text, " (%zu not compared)", counts[NOT_COMPARED]);
	json_write_text(out, "summary", bytes_text(&text));
	out->failed |= bytes_failed(&text);
	bytes_done(&text);
}

static void write_summary(struct json_writer *out, const struct json *header, const size_t *counts)
{
	static const char *const texts[] = {"date", "client", "probe", "hsm-type", "mode"};
	const bool is_self_check = json_bool(json_member(header, "simulated"));
	const size_t same_outcome = counts[SAME] + counts[FIELDS] + counts[WORDING];
	const size_t compared = same_outcome + counts[LENIENT] + counts[TOO_STRICT];

	json_write_bool(out, "passed", same_outcome == compared);
	write_headline(out, is_self_check, counts, compared);
	json_write_bool(out, "self-check", is_self_check);
	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++)
		parity_write_text(out, texts[i], json_text(header, texts[i]));
	json_write_unsigned(out, "level", (uint64_t)json_number(json_member(header, "level")));
	json_write_unsigned(out, "hsms", (uint64_t)json_number(json_member(header, "hsms")));
	json_write_unsigned(out, "compared", compared);
	json_write_unsigned(out, "same-outcome", same_outcome);
	json_write_unsigned(out, "same-answer", counts[SAME]);
}

static void write_notes(struct json_writer *out, const struct recording *recorded)
{
	const size_t n_left = json_count(json_member(recorded->end, "left"));

	json_write_array(out, "notes");
	if (json_bool(json_member(recorded->header, "simulated")))
		json_write_text(out, NULL,
		    "The probe script was run against localhsm, not against a real cluster. The "
		    "results therefore don't show how AWS behaves");
	if (recorded->cut_line > 0)
		write_format(out, NULL,
		    "The probe script's output file is truncated. The partial record on line %zu "
		    "was ignored",
		    recorded->cut_line);
	if (!recorded->end)
		write_format(out, NULL,
		    "The probe script's output file is missing its final record, so the script "
		    "might not have finished%s",
		    json_number(json_member(recorded->header, "level")) > 1
			? ". The probe script might have left test users and keys on the cluster. "
			  "To delete them, run the script again with --clean"
			: "");
	if (n_left > 0)
		write_format(out, NULL,
		    "The probe script couldn't delete %zu of the test users and keys that it "
		    "created. To delete them, run the script again with --clean",
		    n_left);
	if (recorded->n_skipped == 1)
		write_format(out, NULL,
		    "Line %zu of the input file was ignored, because it isn't a JSON record",
		    recorded->first_skipped);
	if (recorded->n_skipped > 1)
		write_format(out, NULL,
		    "%zu lines of the input file were ignored, because they aren't JSON records. "
		    "The first ignored line is line %zu",
		    recorded->n_skipped, recorded->first_skipped);
	json_write_end(out);
}

/*
 * Some differences between localhsm and the real cluster repeat in many test steps, so the report
 * lists each of them only once, as a finding. There is one possible finding for extra prompts or
 * log lines. There is also one for each type of response (success, error, and so on) whose exit
 * status can differ.
 */
enum { EXTRA_OUTPUT = KINDS, FINDINGS };
static const char *const findings[FINDINGS] = {
    [KIND_SUCCESS] =
	"The exit status for successful commands differs between localhsm and the real cluster",
    [KIND_ERROR] =
	"The exit status for failed commands differs between localhsm and the real cluster",
    [KIND_USAGE] = "The exit status for usage errors differs between localhsm and the real cluster",
    [KIND_STARTUP_ERROR] = "The exit status for cloudhsm-cli startup errors differs between "
			   "localhsm and the real cluster",
    [KIND_SILENT] = "When a command fails without printing a message, its exit status differs "
		    "between localhsm and the real cluster",
    [EXTRA_OUTPUT] =
	"The real cluster's output contains prompts or log lines that localhsm doesn't print",
};

static bool has_finding(const struct step *step, unsigned finding)
{
	if (finding == EXTRA_OUTPUT)
		return step->extra_output.len > 0;
	return step->has_statuses && step->responses[LOCAL].kind == finding &&
	       step->responses[LOCAL].status != step->responses[RECORDED].status;
}

/*
 * Writes a recurring difference between localhsm and the real cluster to the JSON report. The first
 * test step that shows the difference serves as the example.
 */
static void write_finding(
    struct json_writer *out, const struct parity_comparison *comparison, unsigned finding)
{
	const struct step *first = NULL;
	size_t count = 0;

	for (size_t i = 0; i < comparison->n_steps; i++) {
		if (has_finding(&comparison->steps[i], finding) && count++ == 0)
			first = &comparison->steps[i];
	}
	if (!first)
		return;
	json_write_object(out, NULL);
	json_write_text(out, "topic", finding == EXTRA_OUTPUT ? "extra-output" : "exit-status");
	json_write_text(out, "text", findings[finding]);
	json_write_unsigned(out, "steps", count);
	json_write_text(out, "step", first->name);
	if (finding == EXTRA_OUTPUT) {
		parity_write_text(out, "there", bytes_text(&first->extra_output));
	} else {
		write_format(out, "here", "%d", first->responses[LOCAL].status);
		write_format(out, "there", "%d", first->responses[RECORDED].status);
	}
	json_write_end(out);
}

static void write_step(struct json_writer *out, const struct step *step)
{
	json_write_object(out, NULL);
	parity_write_text(out, "step", step->name);
	json_write_text(out, "verdict", parity_verdicts[step->verdict].name);
	json_write_optional(out, "reason", parity_skip_reasons[step->reason].name);
	if (step->verdict == WORDING || step->verdict == TOO_STRICT)
		parity_write_text(out, "here", bytes_text(&step->responses[LOCAL].text));
	if (step->verdict == WORDING || step->verdict == LENIENT)
		parity_write_text(out, "there", bytes_text(&step->responses[RECORDED].text));
	if (step->verdict == FIELDS)
		json_write_value(out, "differences", step->differences);
	parity_write_leniencies(out, step);
	json_write_end(out);
}

/*
 * Compares the results of every test step on localhsm and on the real cluster, and returns a JSON
 * report. Returns NULL if memory runs out.
 */
static struct json *make_report(
    struct parity_comparison *comparison, const struct recording *recorded)
{
	size_t counts[VERDICTS] = {0};
	struct json_writer out;

	for (size_t i = 0; i < comparison->n_steps; i++) {
		parity_compare_step(comparison, &comparison->steps[i],
		    json_bool(json_member(recorded->header, "simulated")));
		counts[comparison->steps[i].verdict]++;
	}
	json_writer_init_tree(&out);
	json_write_object(&out, NULL);
	write_summary(&out, recorded->header, counts);
	write_notes(&out, recorded);
	json_write_array(&out, "findings");
	for (unsigned finding = 0; finding < FINDINGS; finding++)
		write_finding(&out, comparison, finding);
	json_write_end(&out);
	parity_write_guesses(&out, comparison);
	json_write_array(&out, "steps");
	for (size_t i = 0; i < comparison->n_steps; i++)
		write_step(&out, &comparison->steps[i]);
	json_write_end(&out);
	json_write_end(&out);
	out.failed |= comparison->failed;
	return json_writer_take(&out);
}

static void step_done(struct step *step)
{
	for (enum parity_side side = LOCAL; side < SIDES; side++) {
		json_free(step->responses[side].tree);
		bytes_done(&step->responses[side].text);
		bytes_done(&step->responses[side].other_output);
	}
	json_free(step->differences);
	bytes_done(&step->extra_output);
}

int parity_compare(const struct recording *local, const struct journal_report *journal,
    const struct recording *recorded, struct json **report, struct error *err)
{
	struct parity_comparison comparison = {
	    calloc(json_count(local->steps) + json_count(recorded->steps), sizeof(struct step))};
	int rc = 0;

	if (!comparison.steps)
		return error_raise(err, ERR_MEMORY);
	if (!list_steps(&comparison, local, journal, recorded))
		rc = error_raise(err, ERR_INTERNAL,
		    "Can't compare the results, because localhsm's journal doesn't match the "
		    "commands that the probe script ran. This is probably a bug in localhsm");
	else if ((*report = make_report(&comparison, recorded)) == NULL)
		rc = error_raise(err, ERR_MEMORY);
	else if (json_number(json_member(*report, "compared")) == 0)
		rc = error_raise(err, ERR_LAB,
		    "The file contains no results that can be compared. Either the recorded "
		    "commands didn't finish, or the file came from a different version of the "
		    "probe script. Create the file again, using the probe script from this version "
		    "of localhsm");
	for (size_t i = 0; i < comparison.n_steps; i++)
		step_done(&comparison.steps[i]);
	free(comparison.steps);
	return rc;
}

void parity_write_json(struct json_writer *out, const struct json *report)
{
	for (const struct json *member = json_first(report); member; member = json_next(member))
		json_write_value(out, json_name(member), member);
}
