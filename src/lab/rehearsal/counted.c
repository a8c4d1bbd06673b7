/*
 * Decides which commands from the journal are counted by 'localhsm report'. Read-only localhsm
 * commands are omitted, because they have no equivalent on AWS.
 */
#include "lab/rehearsal/private.h"

#include "base/text.h"

#include <string.h>

/* The localhsm subcommands that emulate the AWS CLI. */
static const char *const services[] = {"cloudhsmv2", "cloudhsm", "kms"};
/*
 * The report always includes these localhsm commands. They modify the simulation, even if the
 * journal shows no changes for them.
 */
static const char *const actions[] = {"up", "down", "twin", "fault set", "fault clear", "clock set",
    "clock advance", "clock reset", "snapshot load", "share", "join", "leave", "upgrade"};

static bool begins_with_one(const char *line, const char *const *commands, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (starts_with(line, commands[i]) && strchr(" ", line[strlen(commands[i])]))
			return true;
	}
	return false;
}

/* Returns true for an emulated AWS CLI command. Global options may precede the service name. */
static bool calls_service(const char *line)
{
	const bool has_options_first = line[0] == '-';

	for (const char *word = line; word; word = has_options_first ? strchr(word, ' ') : NULL) {
		word += *word == ' ';
		if (begins_with_one(word, services, ARRAY_LENGTH(services)))
			return true;
	}
	return false;
}

/* Returns true for 'set NAME VALUE'. Without a value, the command only displays the setting. */
static bool sets_value(const char *line)
{
	const char *value = starts_with(line, "set ") ? strchr(line + strlen("set "), ' ') : NULL;

	return value && !starts_with(value, " --output");
}

bool rehearsal_is_library_call(const struct journal_command *command)
{
	return strcmp(command->program, JOURNAL_LIBRARY) == 0 && command->status != 0;
}

bool rehearsal_counts(const struct journal_command *command)
{
	if (strcmp(command->program, "localhsm") != 0 || command->n_changes > 0 ||
	    calls_service(command->line))
		return true;
	return command->status == 0 &&
	       (sets_value(command->line) ||
		   begins_with_one(command->line, actions, ARRAY_LENGTH(actions)));
}
