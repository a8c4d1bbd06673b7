/*
 * Hints that name the key or file behind a rejection, and say how to fix it.
 *
 * The error messages imitate AWS, and many of them don't say which key or file is at fault. After a
 * command fails, this module looks at its arguments and at the keys that they select, and replaces
 * the general hint. It only reads, and only what the user could see with key list.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_ADVICE_ADVICE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_ADVICE_ADVICE_H

#include "localhsm/key.h"

struct args;
struct bytes;
struct command_context;
struct connection;
struct error;

/* The advise hook of struct program. */
void advise(const struct command_context *context, const struct args *args, struct error *err);

/*
 * For key unwrap and crypto verify, which call these while they still have the rejected data,
 * because it may have come from a pipe. They do nothing unless err is a rejection of that data.
 */
void advise_wrapped_data(struct connection *connection, const struct args *args,
    const struct bytes *data, struct error *err);
void advise_signature(struct connection *connection, const struct args *args,
    const struct bytes *signature, struct error *err);

/* The rest is shared by the files in this directory. */

/* Part of a hint, returned by value. */
struct phrase {
	char text[256];
};

/* The key that a filter option selects. */
struct named_key {
	const char *option;
	struct key_view view;
	char name[KEY_LABEL_SIZE + KEY_REFERENCE_SIZE + 8]; /* its quoted label, or its reference */
	char reference[KEY_REFERENCE_SIZE];
};

/* Returns false unless the option selects exactly one key. Free the key with key_view_done(). */
bool named_key_find(struct connection *connection, const struct args *args, const char *option,
    struct named_key *key);

/* Explains an error about one of the keys that the command's filters select. */
void advise_about_keys(struct connection *connection, const struct args *args, struct error *err);
/* Explains which option's value isn't base64. */
void advise_base64(const struct args *args, struct error *err);
/* Explains ERR_FILE_READ if base64 text was passed to --data-path or --signature-path. */
void advise_value_as_path(const struct args *args, struct error *err);

#endif
