/*
 * Writes the last part of the report: the failed commands, the changed resources, and the command
 * log.
 */
#include "lab/rehearsal/private.h"

#include "base/text.h"
#include "localhsm/audit.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A run of similar commands is collapsed into one log entry if it is longer than this. */
#define ALIKE_MAX 3
/* If a command made more changes than this, the log shows only their counts. */
#define CHANGES_MAX 5
/* Lists of commands or failures that exceed these limits are grouped by command name. */
#define COMMANDS_MAX 100
#define FAILURES_MAX 20
#define NAME_WORDS_MAX 3

/* Returns the length of a command line up to its first option. */
static size_t path_length(const char *line)
{
	const char *option = strstr(line, " -");

	return option ? (size_t)(option - line) : strlen(line);
}

static bool is_alike(const struct journal_command *a, const struct journal_command *b)
{
	size_t len = path_length(a->line);

	return a->status == 0 && b->status == 0 && strcmp(a->program, b->program) == 0 &&
	       len == path_length(b->line) && memcmp(a->line, b->line, len) == 0;
}

static size_t count_alike(const struct journal_report *report, size_t from)
{
	size_t to = from + 1;

	while (to < report->n_commands && is_alike(&report->commands[from], &report->commands[to]))
		to++;
	return to - from;
}

static void put_line(struct page *page, const struct journal_command *command)
{
	struct bytes line = BYTES_INIT;

	if (rehearsal_is_library_call(command)) {
		page_say(page, "Library call: ");
		page_quote(page, command->line);
		return;
	}
	bytes_append_format(
	    &line, "%s%s%s", command->program, command->line[0] ? " " : "", command->line);
	page_quote_command(page, bytes_text(&line));
	page->block.failed = page->block.failed || bytes_failed(&line);
	bytes_done(&line);
}

static void put_change(
    struct page *page, const struct journal_change *change, enum page_block block)
{
	page_say(page, "%s", audit_describe_change(change->what));
	if (change->name[0] != '\0') {
		page_say(page, ": ");
		page_quote_cluster(page, change->name);
	}
	if (change->label[0] != '\0') {
		page_say(page, " ");
		page_quote(page, change->label);
	}
	if (change->cluster_id[0] != '\0' && strcmp(change->cluster_id, change->name) != 0)
		page_say(page, " in %s", change->cluster_id);
	if (change->hsms == 1)
		page_say(page, " (only one HSM was changed)");
	page_end_block(page, block);
}

/* Writes the number of changes of each type, in order of first occurrence. */
static void put_change_counts(
    struct page *page, const struct journal_command *commands, size_t count, enum page_block block)
{
	const char *listed[32];
	size_t n_listed = 0;

	for (size_t i = 0; i < count; i++) {
		for (size_t j = 0; j < commands[i].n_changes; j++) {
			const char *what = commands[i].changes[j].what;
			size_t sum = 0, at = 0;

			while (at < n_listed && strcmp(listed[at], what) != 0)
				at++;
			if (at < n_listed || n_listed == ARRAY_LENGTH(listed))
				continue;
			listed[n_listed++] = what;
			for (size_t k = i; k < count; k++) {
				for (size_t l = 0; l < commands[k].n_changes; l++)
					sum += strcmp(commands[k].changes[l].what, what) == 0;
			}
			page_say(
			    page, "%s: %zu %s", audit_describe_change(what), COUNTED(sum, "time"));
			page_end_block(page, block);
		}
	}
}

static void put_command(
    struct page *page, const struct rehearsal *rehearsal, const struct journal_command *command)
{
	put_line(page, command);
	page_end_block(page, PAGE_ITEM);
	if (command->status != 0) {
		page_say(page, "failed");
		page_end_block(page, PAGE_DETAIL);
	}
	if (command->n_changes > CHANGES_MAX && !rehearsal->options.shows_all) {
		put_change_counts(page, command, 1, PAGE_DETAIL);
		return;
	}
	for (size_t i = 0; i < command->n_changes; i++)
		put_change(page, &command->changes[i], PAGE_DETAIL);
}

/* Collapses a run of similar commands, and shows only the first and last of them. */
static void put_alike(struct page *page, const struct journal_command *commands, size_t count)
{
	put_line(page, commands);
	page_end_block(page, PAGE_ITEM);
	page_say(
	    page, "This command was followed by %zu similar commands. Last command: ", count - 1);
	put_line(page, &commands[count - 1]);
	page_end_block(page, PAGE_DETAIL);
	put_change_counts(page, commands, count, PAGE_DETAIL);
}

/* Returns the number of commands, starting at 'index', that are shown as one log entry. */
static size_t step_at(const struct rehearsal *rehearsal, size_t index)
{
	size_t alike = rehearsal->options.shows_all ? 1 : count_alike(&rehearsal->journal, index);

	return alike > ALIKE_MAX ? alike : 1;
}

static void put_in_order(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;

	for (size_t i = 0, step; i < report->n_commands; i += step) {
		step = step_at(rehearsal, i);
		if (step > 1)
			put_alike(page, &report->commands[i], step);
		else
			put_command(page, rehearsal, &report->commands[i]);
	}
}

static bool is_long(const struct rehearsal *rehearsal)
{
	size_t shown = 0;

	for (size_t i = 0; i < rehearsal->journal.n_commands && shown <= COMMANDS_MAX; shown++)
		i += step_at(rehearsal, i);
	return shown > COMMANDS_MAX;
}

/* A group of commands that have the same name or the same error. */
struct alike_commands {
	const struct journal_command *first;
	size_t count, n_failed, n_changes;
};

typedef bool same_fn(const struct journal_command *a, const struct journal_command *b);

/* Returns the command line without leading global options, such as --endpoint-url URL. */
static const char *skip_global_options(const struct journal_command *command)
{
	const char *line = command->line;

	while (strncmp(line, "--", 2) == 0 && strchr(line, ' ')) {
		const char *value = strchr(line, ' ') + 1, *next = strchr(value, ' ');

		if (*value == '-' || memchr(line, '=', (size_t)(value - line)))
			line = value;
		else if (next)
			line = next + 1;
		else
			break;
	}
	return line;
}

/*
 * Returns the length of the command name, which ends before the first option or non-alphabetic
 * argument.
 */
static int command_name_length(const char *line)
{
	size_t len = 0, end = path_length(line);

	for (unsigned words = 0; len < end && words < NAME_WORDS_MAX; words++) {
		size_t blank = words > 0, word = strcspn(line + len + blank, " ");

		if (words > 0 && !isalpha((unsigned char)line[len + blank]))
			break;
		len += blank + word;
	}
	return (int)len;
}

static bool has_same_name(const struct journal_command *a, const struct journal_command *b)
{
	int len = command_name_length(skip_global_options(a));

	return strcmp(a->program, b->program) == 0 &&
	       strncmp(skip_global_options(a), skip_global_options(b), (size_t)len) == 0 &&
	       len == command_name_length(skip_global_options(b));
}

static bool is_same_failure(const struct journal_command *a, const struct journal_command *b)
{
	return (a->status != 0) == (b->status != 0) && strcmp(a->refusal, b->refusal) == 0 &&
	       (a->status == 0 || has_same_name(a, b));
}

/*
 * Groups the commands in order of first occurrence. Returns an array that the caller must free, or
 * NULL if memory runs out.
 */
static struct alike_commands *make_groups(
    const struct journal_report *report, same_fn *is_same, size_t *count)
{
	struct alike_commands *groups = calloc(report->n_commands + 1, sizeof(*groups));

	*count = 0;
	for (size_t i = 0; groups && i < report->n_commands; i++) {
		const struct journal_command *command = &report->commands[i];
		size_t at = 0;

		while (at < *count && !is_same(groups[at].first, command))
			at++;
		if (at == *count)
			groups[(*count)++].first = command;
		groups[at].count++;
		groups[at].n_failed += command->status != 0;
		groups[at].n_changes += command->n_changes;
	}
	return groups;
}

static void put_kind(struct page *page, const struct alike_commands *group)
{
	struct bytes kind = BYTES_INIT;

	bytes_append_format(&kind, "%s %.*s", group->first->program,
	    command_name_length(skip_global_options(group->first)),
	    skip_global_options(group->first));
	page_quote(page, bytes_text(&kind));
	page->block.failed = page->block.failed || bytes_failed(&kind);
	bytes_done(&kind);
	page_end_block(page, PAGE_CELL);
	page_put(page, PAGE_CELL, "%zu", group->count);
	page_put(page, PAGE_CELL, "%zu", group->n_failed);
	page_put(page, PAGE_CELL, "%zu", group->n_changes);
}

static void put_by_kind(struct page *page, const struct journal_report *report)
{
	static const char *const heads[] = {"Command", "Runs", "Failed", "Changes"};
	size_t count = 0;
	struct alike_commands *groups = make_groups(report, has_same_name, &count);

	page->block.failed = page->block.failed || !groups;
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; groups && i < count; i++)
		put_kind(page, &groups[i]);
	page_end_table(page);
	free(groups);
}

static bool has_luna_commands(const struct journal_report *report)
{
	static const char *const programs[] = {"lunash", "ckdemo", "cmu", "cloudhsm"};

	for (size_t i = 0; i < report->n_commands; i++) {
		if (text_is_among(report->commands[i].program, programs, ARRAY_LENGTH(programs)))
			return true;
	}
	return false;
}

static void put_commands(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;
	bool is_summed = is_long(rehearsal);

	page_put(page, PAGE_HEADING, "Commands");
	if (report->n_commands == 0) {
		page_put(page, PAGE_PARAGRAPH, "No commands have been recorded yet.");
		return;
	}
	if (has_luna_commands(report))
		page_put(page, PAGE_NOTE,
		    "This report doesn't track changes to CloudHSM Classic (Luna) appliances.");
	if (movement_has_twins(&rehearsal->movement))
		page_put(page, PAGE_NOTE,
		    "These commands ran on a twin that has dummy keys. The key check values and "
		    "public keys in the commands therefore differ from those on the real cluster.");
	if (is_summed)
		put_by_kind(page, report);
	if (page->form == PAGE_HTML) {
		page_say(page, "Full log (%zu %s)", report->n_commands,
		    plural(report->n_commands, "command", "commands"));
		page_fold(page);
		put_in_order(page, rehearsal);
		page_end_fold(page);
	} else if (is_summed && !rehearsal->options.shows_all) {
		page_put(page, PAGE_NOTE,
		    "To list all %zu commands in order, run the report with --all.",
		    report->n_commands);
	} else {
		put_in_order(page, rehearsal);
	}
}

/*
 * Writes the return code and suggested fix of a failed library call. 'output' is empty if an older
 * version recorded the call.
 */
static void put_library_output(struct page *page, const char *output)
{
	struct bytes line = BYTES_INIT;

	while (*output != '\0') {
		const size_t len = strcspn(output, "\n");

		bytes_clear(&line);
		bytes_append(&line, output, len);
		page_say_visible(page, bytes_text(&line));
		page->block.failed = page->block.failed || bytes_failed(&line);
		page_end_block(page, PAGE_DETAIL);
		output += len + (output[len] == '\n');
	}
	bytes_done(&line);
}

static void put_failure(struct page *page, const struct journal_command *command, size_t count)
{
	put_line(page, command);
	page_end_block(page, PAGE_ITEM);
	page_quote(page, command->refusal);
	page_end_block(page, PAGE_DETAIL);
	if (rehearsal_is_library_call(command))
		put_library_output(page, command->answer);
	if (count > 1)
		page_put(page, PAGE_DETAIL, "This error occurred %zu times.", count);
}

static void put_grouped_failures(struct page *page, const struct rehearsal *rehearsal)
{
	size_t count = 0, shown = 0, rest = rehearsal->n_failed;
	struct alike_commands *groups = make_groups(&rehearsal->journal, is_same_failure, &count);

	page->block.failed = page->block.failed || !groups;
	for (size_t i = 0; groups && i < count && shown < FAILURES_MAX; i++) {
		if (groups[i].n_failed == 0)
			continue;
		put_failure(page, groups[i].first, groups[i].count);
		rest -= groups[i].count;
		shown++;
	}
	if (rest > 0)
		page_put(page, PAGE_NOTE,
		    "This list omits %zu failed %s. To see every failed command, run the report "
		    "with --all.",
		    COUNTED(rest, "command"));
	free(groups);
}

static void put_failures(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;

	if (rehearsal->n_failed == 0)
		return;
	page_put(page, PAGE_HEADING, "%s",
	    rehearsal->n_library_calls > 0 ? "Failed commands and library calls"
					   : "Failed commands");
	if (rehearsal->n_failed > FAILURES_MAX && !rehearsal->options.shows_all) {
		put_grouped_failures(page, rehearsal);
		return;
	}
	for (size_t i = 0; i < report->n_commands; i++) {
		if (report->commands[i].status != 0)
			put_failure(page, &report->commands[i], 1);
	}
}

static void put_others(struct page *page, const struct rehearsal *rehearsal)
{
	const struct journal_report *report = &rehearsal->journal;
	const struct journal_command all = {
	    .changes = report->others, .n_changes = report->n_others};

	if (report->n_others == 0)
		return;
	page_say(page, "Other changes");
	page_end_block(page, PAGE_HEADING);
	page_say(page, "The following changes don't belong to any command in the journal. These "
		       "changes were made by client libraries, by interrupted programs, or by the "
		       "CloudHSM service itself.");
	page_end_block(page, PAGE_PARAGRAPH);
	if (report->n_others > CHANGES_MAX && !rehearsal->options.shows_all) {
		put_change_counts(page, &all, 1, PAGE_ITEM);
		return;
	}
	for (size_t i = 0; i < report->n_others; i++)
		put_change(page, &report->others[i], PAGE_ITEM);
}

static void put_difference(struct page *page, const struct journal_difference *difference)
{
	page_say(page, "%s", difference->cluster_id);
	page_end_block(page, PAGE_CELL);
	if (difference->username[0] != '\0')
		page_quote(page, difference->username);
	else
		page_say(page, "-");
	page_end_block(page, PAGE_CELL);
	page_say(page, "%s", difference->kind);
	page_end_block(page, PAGE_CELL);
	page_say(page, "%" PRIu64, difference->before);
	page_end_block(page, PAGE_CELL);
	page_say(page, "%" PRIu64 "%s", difference->after,
	    difference->after == difference->before ? " (some were replaced)" : "");
	page_end_block(page, PAGE_CELL);
}

static void put_differences(struct page *page, const struct journal_report *report)
{
	static const char *const heads[] = {"Cluster", "User", "Resource", "Before", "After"};

	page_say(page, "Resources before and after the rehearsal");
	page_end_block(page, PAGE_HEADING);
	if (report->n_differences == 0) {
		page_say(page, "The clusters have the same resources as before the rehearsal.");
		page_end_block(page, PAGE_PARAGRAPH);
		return;
	}
	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < report->n_differences; i++)
		put_difference(page, &report->differences[i]);
	page_end_table(page);
}

void rehearsal_put_log(struct page *page, const struct rehearsal *rehearsal)
{
	put_failures(page, rehearsal);
	put_differences(page, &rehearsal->journal);
	put_others(page, rehearsal);
	put_commands(page, rehearsal);
}
