/* Warns the user about options that have no effect in localhsm. */
#include "commands/common/no-effect.h"

#include "base/bytes.h"
#include "cli/args.h"

#include <string.h>

void warn_of_no_effect(
    struct command_context *context, const struct command *command, const struct args *args)
{
	unsigned warned_group = 0;

	for (unsigned i = 0; i < command->n_options; i++) {
		const struct option_spec *option = &command->options[i];
		const char *mark = args_has(args, i) ? strstr(option->help, NO_EFFECT) : NULL;
		struct bytes text = BYTES_INIT;

		if (!mark || (option->together != 0 && option->together == warned_group))
			continue;
		warned_group = option->together;
		bytes_append_format(&text, "--%s has no effect in localhsm, because %s",
		    option->name, mark + strlen(NO_EFFECT));
		if (!bytes_failed(&text))
			context_warn(context, bytes_text(&text));
		bytes_done(&text);
	}
}
