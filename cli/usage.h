/*
 * Formats usage errors for standard error. Each message says what is wrong, and may add a tip and
 * the correct syntax. A message never contains the value of a secret option.
 */
#ifndef LOCALHSM_CLI_USAGE_H
#define LOCALHSM_CLI_USAGE_H

#include "cli/parse.h"

struct bytes;
struct words;

#define USAGE_EXIT 2

/*
 * Appends the usage error in 'parsed' to 'out', and returns the exit status. Sets '*start' to the
 * offset of the message in 'out', after any prefix such as "error: ".
 */
int usage_print(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive, struct bytes *out, size_t *start);

/*
 * Appends the rejected argument in quotes, with control characters escaped and any password
 * redacted.
 */
void usage_append_word(const struct usage *usage, struct bytes *out);

/*
 * Callbacks that format each type of usage error in the wording of the real tool. They don't append
 * a final newline.
 */
struct usage_wording {
	void (*no_command)(
	    const struct program *program, const struct parsed *parsed, struct bytes *out);
	void (*unknown_command)(const struct parsed *parsed, struct bytes *out);
	/* Reports an unknown option or an unexpected argument. */
	void (*unexpected)(const struct parsed *parsed, struct bytes *out);
	/*
	 * Reports an option that is repeated, conflicts with another option, is missing its value,
	 * or has an unexpected value.
	 */
	void (*wrong_option)(const struct parsed *parsed, struct bytes *out);
	void (*invalid)(const struct parsed *parsed, struct bytes *out);
	void (*missing)(const struct parsed *parsed, struct bytes *out);
};

/*
 * Appends the description of a usage error, using 'wording' for the messages that differ between
 * tools.
 */
void usage_append_fault(const struct usage_wording *wording, const struct program *program,
    const struct parsed *parsed, struct bytes *out);

/*
 * Returns a suggested correction for a usage error, or NULL if there is none. The program's table
 * of common mistakes is checked first, and a match sets '*is_mistake' to true. Otherwise, the
 * function suggests the valid name that is closest to the rejected argument. The result may point
 * into 'buffer'.
 */
const char *usage_nearest(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool *is_mistake, char *buffer, size_t size);
/*
 * Appends the suggested fix for a common mistake. 'instead' lists alternatives that are separated
 * by commas, and may end with a semicolon and a note. The alternatives are printed in quotes, and
 * joined with "or".
 */
void usage_append_instead(const char *instead, struct bytes *out);
/*
 * If an option was rejected because it precedes the subcommand that accepts it, returns that
 * subcommand. Otherwise returns NULL.
 */
const struct command *usage_later_command(
    const struct program *program, const struct words *words, const struct parsed *parsed);

#endif
