/*
 * Parses Client SDK 3 commands for 'localhsm translate' by calling the parsers of key_mgmt_util and
 * cloudhsm_mgmt_util.
 */
#include "commands/localhsm/old-grammar.h"

#include "cli/args.h"
#include "cli/lines.h"
#include "commands/programs.h"

struct handler {
	old_command_fn *handle;
	void *to;
};

static const struct program *program_of(enum old_tool tool)
{
	return tool == OLD_KMU ? &key_mgmt_util : &cloudhsm_mgmt_util;
}

static const char *name_of(enum old_tool tool)
{
	return program_of(tool)->name;
}

static const char *prompt_of(enum old_tool tool)
{
	return program_of(tool)->repl_prompt;
}

static const char *command_at(enum old_tool tool, size_t index)
{
	const struct program *program = program_of(tool);

	return index < program->n_commands ? program->commands[index]->path : NULL;
}

static int visit(
    void *to, const struct command *command, const struct args *args, struct error *err)
{
	const struct handler *handler = to;
	struct old_command parsed = {command->path, (command->flags & COMMAND_LEADS) != 0};

	for (unsigned i = 0; i < command->n_options && i < ARRAY_LENGTH(parsed.options); i++)
		parsed.options[parsed.n_options++] = (struct old_option){command->options[i].name,
		    args_typed(args, i), args_text(args, i), args_number(args, i, 0)};
	return handler->handle(handler->to, &parsed, err);
}

static int parse(enum old_tool tool, const struct old_words *words, old_command_fn *handle,
    void *to, struct error *err)
{
	const struct lines_words typed = {
	    words->at, words->count, words->is_single, words->expands};

	return lines_visit(program_of(tool), &typed, visit, &(struct handler){handle, to}, err);
}

const struct old_grammar old_grammar = {name_of, prompt_of, command_at, parse};
