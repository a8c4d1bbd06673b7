/* Runs a cloudhsm command: reads its options, asks for confirmation, and prints its JSON output. */
#include "commands/classic/cloudhsm/app.h"

#include "base/bytes.h"
#include "base/sentence.h"

#include <stdarg.h>
#include <string.h>
#include <strings.h>

#define RULE(part) part part part part part part part part "\n"

int tool_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err)
{
	struct tool *tool = context->app;

	host_begin_entry(&tool->host);
	tool->context = context;
	tool->command = command;
	tool->err = err;
	tool->settings = json_new_object();
	tool->responses = json_new_array();
	if (!tool->settings || !tool->responses)
		return error_raise(err, ERR_MEMORY);
	return tool_read_settings(tool, args);
}

int tool_confirm(struct tool *tool, const char *warning, const char *question, const char *expected)
{
	struct secret answer = SECRET_INIT;
	int rc;

	reply_print(tool->reply, "\n" RULE("##########") "%56s\n" RULE("----------"),
	    "CloudHSM CLI Tools WARNING");
	reply_print_lines(tool->reply, warning);
	reply_print_lines(tool->reply, "\n" RULE("----------"));
	rc = reply_ask(tool->reply, question, false, &answer, tool->err);
	if (rc == 0 && strcasecmp(secret_text(&answer), expected) != 0)
		rc = TOOL_REFUSE(tool, "Canceled at warning prompt");
	secret_done(&answer);
	return rc;
}

int tool_run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	struct tool *tool = context->app;
	const struct tool_action *action = tool->command->data;
	int rc = 0;

	tool->reply = reply;
	if (action->warning && !tool_option(tool, "force"))
		rc = tool_confirm(
		    tool, action->warning, "Enter y to continue, anything else to cancel:", "y");
	if (rc == 0)
		rc = host_open_estate(&tool->host, action->operation != NULL, err);
	if (rc != 0)
		return rc;
	tool->store = estate_store(tool->host.estate);
	return action->run(tool);
}

void tool_finish(struct command_context *context, const struct command *command UNUSED)
{
	struct tool *tool = context->app;

	json_free(tool->settings);
	json_free(tool->responses);
	secret_done(&tool->so_password);
	secret_done(&tool->password);
	secret_done(&tool->domain);
}

static const struct json *next_field(const struct json *object, const char *name)
{
	const struct json *least = NULL;

	for (const struct json *at = json_first(object); at; at = json_next(at)) {
		if (strcmp(json_name(at), name) > 0 &&
		    (!least || strcmp(json_name(at), json_name(least)) < 0))
			least = at;
	}
	return least;
}

int tool_print(struct tool *tool, const struct json *object)
{
	struct json *sorted = json_new_object();
	struct bytes text = BYTES_INIT;
	int rc = 0;

	for (const struct json *at = next_field(object, ""); at;
	    at = next_field(object, json_name(at)))
		sorted = tool_json_add(sorted, json_name(at), json_copy(at));
	if (sorted)
		json_print(sorted, 4, &text);
	if (sorted && !bytes_failed(&text))
		reply_print_lines(tool->reply, bytes_text(&text));
	else
		rc = error_raise(tool->err, ERR_MEMORY);
	json_free(sorted);
	bytes_done(&text);
	return rc;
}

int tool_status(struct tool *tool, int rc, const char *format, ...)
{
	struct json *answer;
	char text[320];
	va_list list;

	if (rc != 0)
		return rc;
	va_start(list, format);
	sentence_vprint(text, sizeof(text), format, list);
	va_end(list);
	answer = tool_json_object("Status", text);
	rc = answer ? tool_print(tool, answer) : error_raise(tool->err, ERR_MEMORY);
	json_free(answer);
	return rc;
}
