/* Names the scenarios, and transfers their results between processes. */
#include "lab/drill/service/private.h"

#include <string.h>

const char *scenario_name(enum scenario_kind kind)
{
	static const char *const names[SCENARIO_KINDS] = {"", "load", "throttle", "outage",
	    "idle-outage", "start-in-outage", "replace", "password"};

	return names[kind];
}

enum scenario_kind scenario_find(const char *name)
{
	for (enum scenario_kind kind = SCENARIO_LOAD; kind < SCENARIO_KINDS; kind++) {
		if (strcmp(name, scenario_name(kind)) == 0)
			return kind;
	}
	return SCENARIO_NONE;
}

bool mark_is_request(const struct scenario_mark *mark)
{
	return mark->kind == MARK_SUCCEEDED || mark->kind == MARK_FAILED ||
	       mark->kind == MARK_TIMED_OUT;
}

size_t scenario_count(const struct drill_scenario *scenario, enum mark_kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < scenario->n_marks; i++)
		count += scenario->marks[i].kind == kind;
	return count;
}

void scenario_write(const struct drill_scenario *scenario, struct bytes *out)
{
	bytes_append_blob(out, &scenario->facts, sizeof(scenario->facts));
	bytes_append_text_blob(out, scenario->locked_user ? scenario->locked_user : "");
	bytes_append_text_blob(out, scenario->request_output ? scenario->request_output : "");
	bytes_append_u32(out, (uint32_t)scenario->n_marks);
	for (size_t i = 0; i < scenario->n_marks; i++)
		bytes_append_blob(out, &scenario->marks[i], sizeof(scenario->marks[i]));
}

void scenario_read(struct pool *pool, struct bytes_reader *reader, struct drill_scenario *scenario)
{
	size_t count;

	bytes_read_exactly(reader, &scenario->facts, sizeof(scenario->facts));
	scenario->locked_user = trial_read_text(pool, reader);
	scenario->request_output = trial_read_text(pool, reader);
	count = bytes_read_u32(reader);
	for (size_t i = 0; i < count && !reader->failed; i++)
		bytes_read_exactly(reader, POOL_ADD(pool, scenario->marks, scenario->n_marks),
		    sizeof(*scenario->marks));
}
