/* Fills a command's answer with what the API has answered. */
#include "commands/localhsm/aws/answer.h"

#include "base/bytes.h"
#include "base/time.h"
#include "cli/reply.h"
#include "json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIME_MAX 64

/*
 * ISO 8601 as Python's isoformat writes it: the service counts milliseconds, Python prints
 * microseconds, and none if there are none.
 */
static const char *time_text(const char *number, char shown[TIME_MAX])
{
	char *end, *rest, text[TIME_TEXT_SIZE];
	int64_t seconds = strtoll(number, &end, 10);
	long thousandths = *end == '.' ? strtol(end + 1, &rest, 10) : 0;

	time_format(seconds * USEC_PER_SEC, "%FT%T", text);
	if (thousandths > 0)
		(void)snprintf(shown, TIME_MAX, "%s.%03ld000+00:00", text, thousandths);
	else
		(void)snprintf(shown, TIME_MAX, "%s+00:00", text);
	return shown;
}

const struct reply_node aws_any_answer = {.name = "", .type = REPLY_JSON};

static bool convert_time(struct json *object, const struct json *member)
{
	struct bytes number = BYTES_INIT;
	char shown[TIME_MAX];
	bool good;

	json_print(member, 0, &number);
	good = !bytes_failed(&number);
	if (good && strchr(bytes_text(&number), '.'))
		good = json_set_text(object, json_name(member),
		    time_text(bytes_text(&number), shown));
	bytes_done(&number);
	return good;
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than the answer */
bool aws_answer_convert_times(struct json *answer)
{
	bool good = true;

	for (struct json *part = json_at_mutable(answer, 0), *next; part && good; part = next) {
		next = json_next_mutable(part); /* a time is replaced */
		if (json_type_of(part) == JSON_NUMBER && json_name(part))
			good = convert_time(answer, part);
		else
			good = aws_answer_convert_times(part);
	}
	return good;
}

static void fill_plain(
    struct reply *reply, const struct reply_node *node, const char *name, const struct json *value)
{
	struct bytes text = BYTES_INIT;
	char shown[TIME_MAX];

	if (node->type == REPLY_STRING && json_type_of(value) == JSON_STRING) {
		reply_string(reply, name, json_string(value));
		return;
	}
	json_print(value, 0, &text);
	if (node->type == REPLY_STRING)
		reply_string(reply, name, time_text(bytes_text(&text), shown));
	else if (node->type == REPLY_BOOL)
		reply_bool(reply, name, strcmp(bytes_text(&text), "true") == 0);
	else
		reply_number(reply, name, strtoull(bytes_text(&text), NULL, 10));
	bytes_done(&text);
}

static void fill_members(
    struct reply *reply, const struct reply_node *node, const struct json *object)
{
	for (size_t i = 0; i < node->n_children; i++) {
		const struct reply_node *child = &node->children[i];
		const struct json *member = json_member(object, child->name);

		if (member)
			aws_answer_fill(reply, child, child->name, member);
	}
}

static void fill_elements(
    struct reply *reply, const struct reply_node *node, const struct json *container)
{
	for (const struct json *at = json_first(container); at; at = json_next(at))
		aws_answer_fill(
		    reply, node->children, node->type == REPLY_MAP ? json_name(at) : NULL, at);
}

void aws_answer_fill(
    struct reply *reply, const struct reply_node *node, const char *name, const struct json *value)
{
	switch (node->type) {
	case REPLY_OBJECT:
		reply_object(reply, name);
		fill_members(reply, node, value);
		reply_end(reply);
		return;
	case REPLY_MAP:
		reply_object(reply, name);
		fill_elements(reply, node, value);
		reply_end(reply);
		return;
	case REPLY_ARRAY:
		reply_array(reply, name);
		fill_elements(reply, node, value);
		reply_end(reply);
		return;
	case REPLY_JSON:
		reply_json(reply, name, value);
		return;
	case REPLY_STRING:
	case REPLY_NUMBER:
	case REPLY_BOOL:
		break;
	}
	fill_plain(reply, node, name, value);
}
