/* Writes JUnit XML. Each suite is buffered, because its opening tag contains the test counts. */
#include "lab/document/junit.h"

#include "base/names.h"
#include "base/text.h"
#include "base/visible.h"

#include <string.h>

struct used_name {
	struct hash_link link;
	const char *text;
	size_t count;
};

static void append_escaped(struct bytes *out, enum visible_form form, const struct bytes *text)
{
	/* XML can't represent U+FFFE or U+FFFF, so they are written as backslash escapes. */
	static const char *const escapes[][2] = {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"},
	    {"\"", "&quot;"}, {"\xef\xbf\xbe", "\\u{fffe}"}, {"\xef\xbf\xbf", "\\u{ffff}"}};
	struct bytes visible = BYTES_INIT;

	visible_append(&visible, form, bytes_text(text), text->len);
	for (const char *at = bytes_text(&visible); *at != '\0';) {
		size_t len = strcspn(at, "&<>\"\xef"), i = 0;

		while (len == 0 && i < ARRAY_LENGTH(escapes) && !starts_with(at, escapes[i][0]))
			i++;
		if (len == 0 && i < ARRAY_LENGTH(escapes)) {
			bytes_append_text(out, escapes[i][1]);
			len = strlen(escapes[i][0]);
		} else {
			len = len > 0 ? len : 1;
			bytes_append(out, at, len);
		}
		at += len;
	}
	out->failed = out->failed || text->failed || visible.failed;
	bytes_done(&visible);
}

static void append_attribute(struct bytes *out, const char *name, const struct bytes *value)
{
	bytes_append_format(out, " %s=\"", name);
	append_escaped(out, VISIBLE_LINE, value);
	bytes_append_char(out, '"');
}

static size_t count_tests(const size_t counts[JUNIT_RESULTS])
{
	return counts[JUNIT_PASSED] + counts[JUNIT_SKIPPED] + counts[JUNIT_FAILED];
}

static void move_text(struct bytes *to, struct bytes *from)
{
	bytes_append(to, bytes_text(from), from->len);
	to->failed = to->failed || from->failed;
	bytes_done(from);
}

static void end_suite(struct junit *junit)
{
	struct bytes *out = &junit->suites;

	if (count_tests(junit->in_suite) > 0) {
		bytes_append_text(out, "  <testsuite");
		append_attribute(out, "name", &junit->suite);
		bytes_append_format(out,
		    " tests=\"%zu\" failures=\"%zu\" errors=\"0\" skipped=\"%zu\" time=\"%.3f\">\n",
		    count_tests(junit->in_suite), junit->in_suite[JUNIT_FAILED],
		    junit->in_suite[JUNIT_SKIPPED], junit->suite_milliseconds / 1000.0);
		move_text(out, &junit->tests);
		bytes_append_text(out, "  </testsuite>\n");
	}
	memset(junit->in_suite, 0, sizeof(junit->in_suite));
	junit->suite_milliseconds = 0;
	bytes_done(&junit->suite);
	hash_table_done(&junit->names);
	pool_done(&junit->pool);
}

void junit_begin(struct junit *junit, const char *tool, unsigned milliseconds)
{
	*junit = (struct junit){.tool = tool, .total_milliseconds = milliseconds};
}

void junit_suite(struct junit *junit, const char *name)
{
	end_suite(junit);
	bytes_append_format(&junit->suite, "localhsm.%s.%s", junit->tool, name);
}

/*
 * Writes the test's result element. The message is repeated in the element's text, because GitLab
 * doesn't display the 'message' attribute.
 */
static void append_outcome(struct junit *junit, enum junit_result result)
{
	static const char *const elements[JUNIT_RESULTS] = {
	    [JUNIT_PASSED] = "system-out", [JUNIT_SKIPPED] = "skipped", [JUNIT_FAILED] = "failure"};
	struct bytes *out = &junit->tests;

	bytes_append_format(out, "      <%s", elements[result]);
	if (result != JUNIT_PASSED)
		append_attribute(out, "message", &junit->message);
	bytes_append_char(out, '>');
	append_escaped(out, VISIBLE_LINE, &junit->message);
	bytes_append_text(out, junit->message.len > 0 && junit->detail.len > 0 ? "\n" : "");
	append_escaped(out, VISIBLE_LINES, &junit->detail);
	bytes_append_format(out, "</%s>\n", elements[result]);
}

static void number_repeated_name(struct junit *junit)
{
	const char *text = bytes_text(&junit->name);
	const uint64_t hash = names_hash(text, junit->name.len);
	struct used_name *used;

	for (struct hash_link *link = hash_table_find(&junit->names, hash); link;
	    link = hash_table_find_next(link)) {
		used = HASH_ITEM(link, struct used_name, link);
		if (strcmp(used->text, text) == 0) {
			bytes_append_format(&junit->name, " (%zu)", ++used->count);
			return;
		}
	}
	used = pool_array(&junit->pool, 1, sizeof(*used));
	if (!used || !hash_table_reserve(&junit->names)) {
		junit->name.failed = true;
		return;
	}
	*used = (struct used_name){.text = pool_text(&junit->pool, text), .count = 1};
	hash_table_add(&junit->names, &used->link, hash);
}

void junit_add(struct junit *junit, enum junit_result result)
{
	struct bytes *out = &junit->tests;

	number_repeated_name(junit);
	bytes_append_text(out, "    <testcase");
	append_attribute(out, "classname", &junit->suite);
	append_attribute(out, "name", &junit->name);
	bytes_append_format(out, " time=\"%.3f\"", junit->milliseconds / 1000.0);
	if (result == JUNIT_PASSED && junit->message.len + junit->detail.len == 0) {
		bytes_append_text(out, "/>\n");
	} else {
		bytes_append_text(out, ">\n");
		append_outcome(junit, result);
		bytes_append_text(out, "    </testcase>\n");
	}
	junit->in_suite[result]++;
	junit->all[result]++;
	junit->suite_milliseconds += junit->milliseconds;
	junit->milliseconds = 0;
	bytes_done(&junit->name);
	bytes_done(&junit->message);
	bytes_done(&junit->detail);
}

void junit_add_alone(
    struct junit *junit, const char *name, const char *message, enum junit_result result)
{
	junit_suite(junit, name);
	bytes_append_text(&junit->name, name);
	bytes_append_text(&junit->message, message);
	junit_add(junit, result);
}

void junit_end(struct junit *junit, bool has_passed, const char *summary, struct bytes *out)
{
	if (has_passed ? count_tests(junit->all) == 0 : junit->all[JUNIT_FAILED] == 0)
		junit_add_alone(
		    junit, "verdict", summary, has_passed ? JUNIT_SKIPPED : JUNIT_FAILED);
	end_suite(junit);
	bytes_append_format(out,
	    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
	    "<testsuites name=\"localhsm %s\" tests=\"%zu\" failures=\"%zu\" errors=\"0\" "
	    "time=\"%.3f\">\n",
	    junit->tool, count_tests(junit->all), junit->all[JUNIT_FAILED],
	    junit->total_milliseconds / 1000.0);
	move_text(out, &junit->suites);
	bytes_append_text(out, "</testsuites>\n");
}
