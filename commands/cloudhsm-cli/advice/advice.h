/*
 * This module generates hints that name the key or file that caused an error, and say how to fix
 * the problem.
 *
 * The error messages imitate those of AWS, which often don't say which key or file is at fault.
 * After a command fails, this module examines the command's arguments and keys, and replaces the
 * generic hint with a specific one. It never modifies a key, and reads only what the user could see
 * with 'key list'.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_ADVICE_ADVICE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_ADVICE_ADVICE_H

#include "localhsm/key.h"

struct args;
struct bytes;
struct command_context;
struct connection;
struct error;
struct key_view;

/* Replaces the general hint in 'err' with a specific one. This is cloudhsm-cli's 'advise' hook. */
void advise(const struct command_context *context, const struct args *args, struct error *err);

/*
 * These functions explain why a wrapped key or signature was rejected, and do nothing for other
 * errors. The command must call them while it still has the data, because data from a pipe can't be
 * read again.
 */
void advise_wrapped_data(struct connection *connection, const struct args *args,
    const struct bytes *data, struct error *err);
void advise_signature(struct connection *connection, const struct args *args,
    const struct bytes *signature, struct error *err);

/* The remaining declarations are used only by the files in this directory. */

/* Holds part of a hint in a struct, so that a function can return it by value. */
struct phrase {
	char text[256];
};

/* The key that a filter option selects. */
struct named_key {
	const char *option;
	struct key_view view;
	/* The key's label in quotes, or its key reference if it has no label. */
	char name[KEY_LABEL_SIZE + KEY_REFERENCE_SIZE + 8];
	char reference[KEY_REFERENCE_SIZE];
};

/*
 * Looks up the key that a filter option selects. Returns false unless exactly one key matches. On
 * success, the caller must free 'key->view' with key_view_done().
 */
bool named_key_find(struct connection *connection, const struct args *args, const char *option,
    struct named_key *key);

/* Adds a hint to 'err' if the error involves a key that was selected with a filter option. */
void advise_about_keys(struct connection *connection, const struct args *args, struct error *err);
/* Adds a hint that identifies the option whose value isn't valid base64. */
void advise_base64(const struct args *args, struct error *err);
/*
 * Adds a hint to a file read error if the user passed base64 text instead of a path to --data-path
 * or --signature-path.
 */
void advise_value_as_path(const struct args *args, struct error *err);

/*
 * Call these functions after setting a quorum value, or after creating a key. On a terminal, they
 * print a hint if too few users have registered signing keys to meet the quorum.
 */
void advise_admin_quorum(struct command_context *context, unsigned value);
void advise_key_quorum(struct command_context *context, const struct key_view *key);

#endif
