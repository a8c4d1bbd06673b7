/* Parses the log of events, and counts their texts. */
#include "lab/drill/events.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/plural.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ERRORS_SHOWN 2

enum event_column { TYPE, PROCESS, THREAD, PROGRAM, TEXT, COLUMNS };

static int visit_line(char *line, event_fn *visit, void *context, struct error *err)
{
	char *columns[COLUMNS], *session;
	struct event event;

	for (enum event_column column = TYPE; column < COLUMNS; column++)
		columns[column] = strsep(&line, "\t\n");
	if (!columns[TEXT])
		return 0;
	event = (struct event){.type = (enum trial_event)columns[TYPE][0],
	    .process = strtol(columns[PROCESS], NULL, 10),
	    .thread = strtol(columns[THREAD], &session, 10),
	    .program = columns[PROGRAM],
	    .text = columns[TEXT]};
	/* A library that omits the session doesn't report its version either. */
	if (*session == '\0')
		return error_raise(err, ERR_RUN,
		    "The drill stopped, because a process loaded a CloudHSM library from another "
		    "version of localhsm. Use the libraries that 'localhsm env' shows. To find an "
		    "old JAR file in Maven's cache, run 'localhsm doctor'");
	event.session = strtol(session, NULL, 10);
	visit(context, &event);
	return 0;
}

int events_read(const char *path, long *offset, event_fn *visit, void *context, struct error *err)
{
	FILE *file = fopen(path, "re");
	bool is_read = file && fseek(file, *offset, SEEK_SET) == 0;
	char *line = NULL;
	size_t size = 0;
	int rc = 0;

	while (rc == 0 && is_read) {
		const ssize_t len = getline(&line, &size, file);

		/* A running process may have written only the beginning of the last line. */
		if (len <= 0 || line[len - 1] != '\n') {
			is_read = feof(file);
			break;
		}
		*offset += len;
		rc = visit_line(line, visit, context, err);
	}
	if (!is_read)
		rc = error_raisef(err, ERR_RUN, "Cannot read %s: %s", path, strerror(errno));
	free(line);
	if (file)
		(void)fclose(file);
	return rc;
}

enum trial_library event_library(const struct event *event)
{
	return (enum trial_library)(strtoul(event->text, NULL, 10) % TRIAL_LIBRARIES);
}

static struct tally *find_tally(const struct tallies *tallies, const char *text)
{
	for (size_t i = 0; i < tallies->count; i++) {
		if (strcmp(tallies->items[i].text, text) == 0)
			return &tallies->items[i];
	}
	return NULL;
}

unsigned tallies_add(struct pool *pool, struct tallies *tallies, const char *text)
{
	struct tally *tally = find_tally(tallies, text);

	if (!tally) {
		tally = POOL_ADD(pool, tallies->items, tallies->count);
		*tally = (struct tally){pool_text(pool, text), 0};
	}
	tallies->total++;
	return ++tally->count;
}

unsigned tallies_get(const struct tallies *tallies, const char *text)
{
	const struct tally *tally = find_tally(tallies, text);

	return tally ? tally->count : 0;
}

static int by_falling_count(const void *left, const void *right)
{
	const struct tally *a = left, *b = right;

	return a->count != b->count ? COMPARE(b->count, a->count) : strcmp(a->text, b->text);
}

const char *tallies_describe_errors(struct pool *pool, struct tallies *errors)
{
	struct bytes text = BYTES_INIT;

	array_sort(errors->items, errors->count, sizeof(*errors->items), by_falling_count);
	for (size_t i = 0; i < errors->count && i < ERRORS_SHOWN; i++)
		bytes_append_format(&text, "%s%s (%zu %s)", i > 0 ? "; " : "",
		    errors->items[i].text, COUNTED((size_t)errors->items[i].count, "call"));
	return pool_take(pool, &text);
}
