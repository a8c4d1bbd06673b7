/*
 * Declares the options and output fields for commands that work with a shared PostgreSQL database.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_SHARING_H
#define LOCALHSM_COMMANDS_LOCALHSM_SHARING_H

#include "base/attributes.h"
#include "localhsm/share.h"

struct app;
struct args;
struct bytes;
struct reply;

#define DATABASE_VARIABLE "LOCALHSM_DATABASE"

#define DATABASE_OPTION(help_text)                                                                 \
	{                                                                                          \
	    .name = "database",                                                                    \
	    .type = OPTION_SECRET,                                                                 \
	    .metavar = "URL",                                                                      \
	    .help = (help_text),                                                                   \
	}

/* These output fields appear only if the estate is shared. */
#define SHARING_REPLY_FIELDS                                                                       \
	{.name = "shared", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},                           \
	    {.name = "name", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},                       \
	{                                                                                          \
		.name = "database", .type = REPLY_STRING, .flags = REPLY_OPTIONAL                  \
	}
void sharing_reply_fill(struct reply *reply, const struct share_view *view);

/*
 * Returns ERR_USAGE if the value of --database is empty, or if a database connection string was
 * passed in another argument by mistake.
 */
MUST_CHECK int sharing_check(const struct args *args, const char *invitation, struct error *err);

/*
 * Collects the parameters for 'localhsm share' or 'localhsm join', including the estate's directory
 * and the value of --database.
 */
struct share_request sharing_request(
    const struct app *app, const struct args *args, const char *invitation);
/*
 * Reads the database connection string from LOCALHSM_DATABASE, unless 'request' already has one or
 * the variable is unset. The string is copied to 'storage', which must outlive 'request'.
 */
MUST_CHECK int sharing_use_environment(
    struct share_request *request, struct secret *storage, struct error *err);

/*
 * The signing keys stay on the host that generated them. These functions append the two commands
 * that copy them, one for each host. 'home' is NULL if the sending host's directory is unknown.
 */
void sharing_append_pack_command(struct bytes *command, const char *home);
void sharing_append_unpack_command(struct bytes *command, const char *home);

#endif
