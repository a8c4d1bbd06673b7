/* localhsm: what its commands share. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APP_H
#define LOCALHSM_COMMANDS_LOCALHSM_APP_H

#include "base/attributes.h"
#include "base/secret.h"
#include "cli/command.h"
#include "commands/common/aws-settings.h"
#include "commands/common/journal-entry.h"
#include "lab/child.h"
#include "lab/renewal.h"
#include "lab/up.h"
#include "localhsm/host.h"

#include <stdbool.h>

struct error;

struct app {
	struct host host;   /* closed after each command */
	bool is_unrecorded; /* the command gets no entry in the journal */
	struct renewal renewal;
	/* LOCALHSM_ADMIN_PASSWORD; empty when it is not set. */
	struct secret admin_password;
	struct aws_settings
	    aws; /* of commands that answer as AWS CLI; its region is --region's, if given */
	struct inheritance inheritance; /* for the command that run starts */
	int exit_status;                /* of that command */
};
ASSERT_HOST_FIRST(struct app);

/* Takes the password out of the environment, where others could read it. ERR_MEMORY. */
MUST_CHECK int app_init(struct app *app, struct error *err);
void app_done(struct app *app);
/* Sets the variable again, for getenv and for child processes. ERR_MEMORY. */
MUST_CHECK int app_export_password(const struct app *app, struct error *err);

/*
 * Opens the configuration to add clusters. They replace those that are gone: in the configurations
 * of libraries and old tools too, when the command finishes.
 */
MUST_CHECK int app_edit_config(struct app *app, struct error *err);

/* For the functions of the lab: the estate is open, and the configuration is being edited. */
struct lab app_lab(const struct app *app);

/* The hooks of struct program. */
int app_settings(struct command_context *context, const struct args *args, const char **output,
    struct error *err);
int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void app_finish(struct command_context *context, const struct command *command);
void app_record(struct command_context *context, const struct command_result *result);
/* Ports whose context is the command's. */
void app_warn(void *context, const char *text);
void app_show_progress(void *context, const char *what, size_t done, size_t total);

#endif
