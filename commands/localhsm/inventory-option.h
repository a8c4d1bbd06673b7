/* Defines the --inventory option of check, plan, and verify, and its synonym --lists. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_INVENTORY_OPTION_H
#define LOCALHSM_COMMANDS_LOCALHSM_INVENTORY_OPTION_H

#include "base/error.h"
#include "cli/args.h"
#include "cli/command.h"

/*
 * Defines two entries of an option table: --inventory at 'index', and its synonym --lists at
 * 'index' + 1. If 'group' is nonzero, the user must specify exactly one of the two. If 'group' is
 * 0, both are optional, and the command must validate them with inventory_option_check().
 */
#define INVENTORY_OPTIONS(index, group, help_text)                                                 \
	[index] = {.name = "inventory",                                                            \
	    .type = OPTION_PATH,                                                                   \
	    .metavar = "DIR",                                                                      \
	    .one_of = (group),                                                                     \
	    .help = (help_text)},                                                                  \
	[(index) + 1] = {.name = "lists",                                                          \
	    .type = OPTION_PATH,                                                                   \
	    .metavar = "DIR",                                                                      \
	    .one_of = (group),                                                                     \
	    .help = "This option is a synonym for --inventory"}

/*
 * Returns the directory that --inventory or its synonym --lists specifies, or NULL if neither is
 * used.
 */
static inline const char *inventory_option_path(const struct args *args, unsigned index)
{
	return args_text(args, args_has(args, index) ? index : index + 1);
}

/* Returns ERR_USAGE if the user specified both --inventory and its synonym --lists. */
static inline int inventory_option_check(const struct args *args, unsigned index, struct error *err)
{
	if (args_has(args, index) && args_has(args, index + 1))
		return error_raisef(err, ERR_USAGE,
		    "--lists is a synonym for --inventory, so specify only one of the two options");
	return 0;
}

#endif
