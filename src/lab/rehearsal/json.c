/* A rehearsal as JSON. */
#include "lab/rehearsal.h"

#include "base/leniency.h"
#include "base/time.h"
#include "json/writer.h"
#include "lab/rehearsal/private.h"

#define MILLION 1e6

static void put_changes(
    struct json_writer *out, const char *name, const struct journal_change *changes, size_t count)
{
	json_write_array(out, name);
	for (size_t i = 0; i < count; i++) {
		json_write_object(out, NULL);
		json_write_text(out, "what", changes[i].what);
		json_write_optional(out, "cluster-id", changes[i].cluster_id);
		json_write_optional(out, "name", changes[i].name);
		json_write_optional(out, "label", changes[i].label);
		if (changes[i].hsms > 0)
			json_write_unsigned(out, "hsms", changes[i].hsms);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_lines(
    struct json_writer *out, const char *name, const char *lines, bool of_leniencies)
{
	json_write_array(out, name);
	for (struct journal_line line; rehearsal_next_line(&lines, of_leniencies, &line);)
		json_write_string(out, NULL, line.text, line.len);
	json_write_end(out);
}

static void put_command(struct json_writer *out, const struct journal_command *command)
{
	char time[TIME_TEXT_SIZE];

	time_format(command->at, TIME_RFC3339, time);
	json_write_object(out, NULL);
	json_write_text(out, "time", time);
	json_write_text(out, "program", command->program);
	json_write_text(out, "line", command->line);
	json_write_unsigned(out, "status", (uint64_t)command->status);
	if (!rehearsal_counts(command))
		json_write_bool(out, "counted", false);
	json_write_optional(out, "refusal", command->refusal);
	put_changes(out, "changes", command->changes, command->n_changes);
	put_lines(out, "guesses", command->guesses, false);
	put_lines(out, "leniencies", command->guesses, true);
	json_write_unsigned(out, "seconds", (uint64_t)(command->lasts / USEC_PER_SEC));
	json_write_text(out, "answer", command->answer);
	json_write_end(out);
}

static void put_differences(struct json_writer *out, const struct journal_report *report)
{
	json_write_array(out, "differences");
	for (size_t i = 0; i < report->n_differences; i++) {
		const struct journal_difference *difference = &report->differences[i];

		json_write_object(out, NULL);
		json_write_text(out, "cluster-id", difference->cluster_id);
		json_write_optional(out, "username", difference->username);
		json_write_text(out, "kind", difference->kind);
		json_write_unsigned(out, "before", difference->before);
		json_write_unsigned(out, "after", difference->after);
		json_write_end(out);
	}
	json_write_end(out);
}

static void put_leniencies(struct json_writer *out, const struct met_list *leniencies)
{
	json_write_array(out, "leniencies");
	for (size_t i = 0; i < leniencies->count; i++) {
		json_write_object(out, NULL);
		json_write_text(out, "leniency", leniencies->at[i].text);
		if (leniencies->at[i].leniency)
			json_write_text(out, "on-aws", leniencies->at[i].leniency->aws);
		json_write_unsigned(out, "commands", leniencies->at[i].count);
		json_write_end(out);
	}
	json_write_end(out);
}

void rehearsal_write_json(struct json_writer *out, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->whole;
	char time[TIME_TEXT_SIZE];

	time_format(report->began, TIME_RFC3339, time);
	json_write_text(out, "journal", report->is_on ? "on" : "off");
	json_write_text(out, "began", time);
	if (rehearsal->gap.exists)
		json_write_text(out, "logs", "changes");
	if (rehearsal->gap.until != 0)
		json_write_text(
		    out, "logs-until", time_format(rehearsal->gap.until, TIME_RFC3339, time));
	json_write_unsigned(out, "refused", rehearsal->n_refused);
	json_write_unsigned(out, "seconds", (uint64_t)(report->lasts / USEC_PER_SEC));
	json_write_decimal(out, "hsm-hours", (int64_t)(report->hsm_hours * MILLION));
	if (rehearsal->options.has_price)
		json_write_decimal(out, "cost", (int64_t)(rehearsal->cost * MILLION));
	movement_write_json(out, &rehearsal->movement);
	json_write_array(out, "commands");
	for (size_t i = 0; i < report->n_commands; i++)
		put_command(out, &report->commands[i]);
	json_write_end(out);
	put_changes(out, "changes-without-command", report->others, report->n_others);
	put_differences(out, report);
	json_write_array(out, "guesses");
	for (size_t i = 0; i < rehearsal->guesses.count; i++) {
		json_write_object(out, NULL);
		json_write_text(out, rehearsal->guesses.at[i].is_refusal ? "refusal" : "guess",
		    rehearsal->guesses.at[i].text);
		json_write_unsigned(out, "commands", rehearsal->guesses.at[i].count);
		json_write_end(out);
	}
	json_write_end(out);
	put_leniencies(out, &rehearsal->leniencies);
}
