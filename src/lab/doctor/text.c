/*
 * Writes a diagnosis as a table of results, checks, and messages. On a terminal, the most severe
 * results come last, where they remain visible.
 */
#include "lab/doctor.h"

#include "base/bytes.h"
#include "base/visible.h"
#include "lab/check-output.h"
#include "localhsm/cluster-name.h"

#include <string.h>

#define RESULT_WIDTH 9
#define CHECK_WIDTH 18

struct table {
	struct bytes *out;
	const struct diagnosis *diagnosis;
	const struct cluster_names *names;
	size_t columns; /* The width of the terminal, or 0 if the output isn't a terminal. */
};

static const enum page_tone tones[] = {PAGE_GOOD, PAGE_NEUTRAL, PAGE_WARNING, PAGE_BAD};

/* Returns the formatting code 'code' if the output is a terminal, and an empty string otherwise. */
static const char *mark(const struct table *table, const char *code)
{
	return table->columns > 0 ? code : "";
}

/* Keeps a terminal from wrapping the message at a space inside the name of 'directory'. */
static void join_directory(struct bytes *message, const char *directory)
{
	const size_t len = directory ? strlen(directory) : 0;

	for (size_t at = 0; len > 0 && at + len <= message->len; at++) {
		if (memcmp(message->data + at, directory, len) != 0)
			continue;
		for (size_t i = at; i < at + len; i++)
			message->data[i] =
			    message->data[i] == ' ' ? SCREEN_SPACE : message->data[i];
	}
}

/* Appends 'text', and reduces each path that is wider than the last column to its file name. */
static void put_abbreviated(const struct table *table, const char *text)
{
	while (*text != '\0') {
		const size_t len = strcspn(text, " ");
		const char *next = text + len + strspn(text + len, " ");

		if (*text == '/' && RESULT_WIDTH + CHECK_WIDTH + len > table->columns) {
			bytes_append_text(table->out, "...");
			text = memrchr(text, '/', len);
		}
		bytes_append(table->out, text, (size_t)(next - text));
		text = next;
	}
}

static void put_message(const struct table *table, const struct doctor_finding *finding)
{
	struct bytes named = BYTES_INIT, visible = BYTES_INIT;

	cluster_names_annotate(table->names, finding->message, &named);
	visible_append_line(&visible, bytes_text(&named));
	if (table->columns > 0) {
		join_directory(&visible, table->diagnosis->client_directory);
		join_directory(&visible, table->diagnosis->estate_directory);
	}
	if (table->columns > 0 && finding->result == DOCTOR_OK)
		put_abbreviated(table, bytes_text(&visible));
	else
		bytes_append_text(table->out, bytes_text(&visible));
	table->out->failed = table->out->failed || named.failed || visible.failed;
	bytes_done(&visible);
	bytes_done(&named);
}

static void put_row(const struct table *table, const struct doctor_finding *finding)
{
	const char *result = doctor_result_name(finding->result);

	bytes_append_format(table->out, "%s%s%s%*s%-*s",
	    mark(table, screen_colour(tones[finding->result])), result, mark(table, SCREEN_PLAIN),
	    RESULT_WIDTH - (int)strlen(result), "", CHECK_WIDTH, finding->check);
	put_message(table, finding);
	if (finding->command[0] != '\0')
		bytes_append_format(table->out, "\n%*s%s%s", RESULT_WIDTH, "",
		    mark(table, SCREEN_UNBROKEN), finding->command);
	bytes_append_char(table->out, '\n');
}

/*
 * Combines the consecutive findings about one cluster, starting at 'first', into one row. Stores
 * the row's message in 'message', and returns the number of findings.
 */
static size_t combine(const struct diagnosis *diagnosis, size_t first, struct doctor_finding *row,
    struct bytes *message)
{
	const char *id = diagnosis->findings[first].cluster_id;
	size_t counts[SEVERITIES] = {0}, end = first;

	*row = (struct doctor_finding){.check = "cluster", .result = DOCTOR_OK, .command = ""};
	for (; end < diagnosis->n_findings; end++) {
		const struct doctor_finding *finding = &diagnosis->findings[end];

		if (!finding->cluster_id || strcmp(finding->cluster_id, id) != 0)
			break;
		counts[SEVERITY_CRITICAL] += finding->result == DOCTOR_BROKEN;
		counts[SEVERITY_WARNING] += finding->result == DOCTOR_WARNING;
		row->result = finding->result > row->result ? finding->result : row->result;
		row->is_summary |= finding->is_summary;
	}
	if (row->result == DOCTOR_SKIPPED) {
		bytes_append_format(message, "Cluster %s isn't available", id);
	} else if (row->result == DOCTOR_OK) {
		bytes_append_format(message, "Cluster %s has no other problems", id);
	} else {
		bytes_append_format(
		    message, "Cluster %s has %s", id, row->is_summary ? "at least " : "");
		check_append_counts(message, counts);
	}
	bytes_append_text(message, " (see 'localhsm check')");
	row->message = bytes_text(message);
	return end - first;
}

/* Writes the rows whose result is between 'lowest' and 'highest'. */
static void put_rows(
    const struct table *table, enum doctor_result lowest, enum doctor_result highest)
{
	const struct diagnosis *diagnosis = table->diagnosis;

	for (size_t i = 0; i < diagnosis->n_findings;) {
		struct doctor_finding row = diagnosis->findings[i];
		struct bytes message = BYTES_INIT;

		i += row.cluster_id ? combine(diagnosis, i, &row, &message) : 1;
		if (row.result >= lowest && row.result <= highest)
			put_row(table, &row);
		table->out->failed = table->out->failed || message.failed;
		bytes_done(&message);
	}
}

void doctor_write_text(struct bytes *out, const struct diagnosis *diagnosis, const char *verdict,
    struct page_medium medium)
{
	const struct table table = {out, diagnosis, medium.names, medium.columns};
	enum page_tone tone = PAGE_GOOD;

	if (medium.columns == 0) {
		put_rows(&table, DOCTOR_OK, DOCTOR_BROKEN);
		bytes_append_format(out, "\n%s", verdict);
		return;
	}
	for (enum doctor_result result = DOCTOR_OK; result <= DOCTOR_BROKEN; result++) {
		put_rows(&table, result, result);
		if (result >= DOCTOR_WARNING && diagnosis->counts[result] > 0)
			tone = tones[result];
	}
	bytes_append_format(out, "\n%s%s" SCREEN_PLAIN, screen_colour(tone), verdict);
}
