/*
 * Parses each line of standard input with the command table of the program TABLE. For each line, it
 * prints the command and the options that were set, separated by tabs.
 *
 * With the argument --errors, it instead prints "ok", "incomplete: MESSAGE" if a required argument
 * or subcommand is missing, or "invalid: MESSAGE" for any other usage error.
 */
#include "commands/programs.h"

#include "cli/parse.h"
#include "cli/tokenise.h"
#include "cli/usage.h"
#include "commands/localhsm/aws/derived-group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void print_value(const struct option_spec *option, const struct value *value)
{
	if (option->name)
		printf("\t%s=", option->name);
	else if (option->short_name != '\0')
		printf("\t%c=", option->short_name);
	else
		printf("\t%s=", option->metavar);
	printf("%zu", option->type == OPTION_LIST ? value->n_list : 1);
}

/*
 * Returns true if parsing failed because of argument order. Conflicting or missing options are
 * ignored, because they don't depend on the order.
 */
static bool is_misread(const struct parsed *parsed)
{
	const enum usage_fault fault = parsed->usage.fault;

	return parsed->outcome == PARSE_USAGE && fault != USAGE_CONFLICT &&
	       fault != USAGE_REQUIRED_MISSING && fault != USAGE_TEXT;
}

static void print_parsed(const struct program *program, const struct words *words)
{
	struct error error = ERROR_INIT;
	struct parsed parsed;

	if (parse(program, words, &parsed, &error) != 0)
		printf("%s: ", error.text);
	else if (is_misread(&parsed))
		printf("usage fault %d at word %zu: ", (int)parsed.usage.fault, parsed.usage.at);
	printf("%s", parsed.path);
	for (size_t i = 0; i < parsed.args.n_values; i++) {
		if (parsed.args.values[i].given)
			print_value(table_option(parsed.args.command, i), &parsed.args.values[i]);
	}
	printf("\n");
	parsed_done(&parsed);
}

static void print_error(const struct program *program, const struct words *words)
{
	struct error error = ERROR_INIT;
	struct bytes message = BYTES_INIT;
	struct parsed parsed;
	size_t start;

	if (parse(program, words, &parsed, &error) != 0) {
		printf("invalid: %s\n", error.text);
	} else if (parsed.outcome == PARSE_USAGE) {
		const enum usage_fault fault = parsed.usage.fault;
		const bool is_incomplete =
		    fault == USAGE_REQUIRED_MISSING || fault == USAGE_NO_COMMAND;
		const char *text;

		(void)usage_print(program, words, &parsed, false, &message, &start);
		text = bytes_text(&message) + start;
		printf("%s: %.*s\n", is_incomplete ? "incomplete" : "invalid",
		    (int)strcspn(text, "\n"), text);
	} else {
		printf("ok\n");
	}
	bytes_done(&message);
	parsed_done(&parsed);
}

int main(int argc, char **argv)
{
	const bool prints_errors = argc > 1 && strcmp(argv[1], "--errors") == 0;
	const struct program *program = TABLE;
	char *line = NULL;
	size_t size = 0;
	int rc = program ? 0 : 1;

	while (rc == 0 && getline(&line, &size, stdin) > 0) {
		struct words words = WORDS_INIT;

		rc = tokenise(line, strcspn(line, "\n"), &words, NULL);
		if (rc == 0 && prints_errors)
			print_error(program, &words);
		else if (rc == 0)
			print_parsed(program, &words);
		words_done(&words);
	}
	free(line);
	return rc == 0 ? 0 : 1;
}
