/* What the commands about shared estates have in common: the database's address, and the answer. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_SHARING_H
#define LOCALHSM_COMMANDS_LOCALHSM_SHARING_H

#include "base/attributes.h"
#include "localhsm/share.h"

struct app;
struct args;
struct reply;

#define DATABASE_VARIABLE "LOCALHSM_DATABASE"

#define DATABASE_OPTION(help_text)                                                                 \
	{                                                                                          \
		.name = "database", .type = OPTION_SECRET, .metavar = "URL", .help = (help_text),  \
	}

/* Members that only the answer about a shared estate has. */
#define SHARING_REPLY_FIELDS                                                                       \
	{.name = "shared", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},                           \
	    {.name = "name", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},                       \
	{                                                                                          \
		.name = "database", .type = REPLY_STRING, .flags = REPLY_OPTIONAL                  \
	}
void sharing_reply_fill(struct reply *reply, const struct share_view *view);

/* ERR_USAGE if --database is empty, or an address stands in the place of the invitation. */
MUST_CHECK int sharing_check(const struct args *args, const char *invitation, struct error *err);

/* A request with the app's home, and with the value of --database if it is given. */
struct share_request sharing_request(
    const struct app *app, const struct args *args, const char *invitation);
/* Gives a request without a database that of the environment, if any, which is copied to storage.
 */
MUST_CHECK int sharing_use_environment(
    struct share_request *request, struct secret *storage, struct error *err);

#endif
