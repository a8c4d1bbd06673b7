/*
 * Defines the JSON output of the user commands. Most of them print only the user's name and role.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_USER_REPLY_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_USER_REPLY_H

#include "cli/command.h"
#include "localhsm/user.h"

extern const struct reply_node user_reply;

void user_reply_fill(struct reply *reply, const char *username, enum user_role role);

/* The JSON schema for one user in the output of 'user list', and the function that writes it. */
#define USER_VIEW_FIELDS 6
extern const struct reply_node user_view_fields[USER_VIEW_FIELDS];
void user_view_reply(struct reply *reply, const char *name, const struct user_view *user);

#endif
