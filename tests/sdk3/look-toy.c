/*
 * This test program exercises the line-oriented shell features that the Client SDK 3 tools don't
 * use, such as case-insensitive commands and the -name=value option syntax.
 */
#include "cli/args.h"
#include "cli/lines.h"

static int run(struct command_context *context UNUSED, const struct args *args, struct reply *reply,
    struct error *err)
{
	static const struct question question = {
	    "Sure?\n> ", "proceed quit", "Type proceed or quit\n"};
	size_t choice = 0;
	int rc = reply_choose(reply, &question, &choice, err);

	if (rc == 0)
		reply_print(reply, "\t%zu\t%s\n", choice, args_text(args, 0));
	return rc;
}

static void trailer(struct command_context *context UNUSED, const struct command *command UNUSED,
    struct reply *reply, const struct error *err)
{
	reply_print(reply, "Result: %s\n", err ? error_name(err->code) : "OK");
	reply_refused(reply);
}

int main(int argc, char **argv)
{
	static const struct option_spec label = {.name = "newLabel",
	    .type = OPTION_STRING,
	    .help = "names it",
	    .flags = OPTION_REQUIRED};
	static const struct command init = {.path = "box init",
	    .summary = "Names the box",
	    .options = &label,
	    .n_options = 1,
	    .style = ANSWER_LINES,
	    .run = run};
	static const struct command *const commands[] = {&init};
	static const struct line_style line_style = {
	    .grammar = LINES_ANY_CASE | LINES_EQUALS | LINES_PREFIXES,
	    .single = "",
	    .trailer = trailer};
	static const struct program toy = {.name = "toy",
	    .about = "A toy",
	    .commands = commands,
	    .n_commands = 1,
	    .line_style = &line_style};

	return program_main(&toy, NULL, argc, argv);
}
