/*
 * Describes how older and newer releases of cloudhsm_mgmt_util differ. Each variant is called a
 * dialect.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_DIALECT_H
#define LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_DIALECT_H

#include "commands/sdk3/cloudhsm_mgmt_util/app.h"

/*
 * The password prompts for the -hpswd option. 'second' is NULL if the tool doesn't ask the user to
 * retype the password.
 */
struct cmu_prompts {
	const char *first, *second;
};

struct cmu_dialect {
	const char *greeting; /* Text to print at startup, before connecting. */
	/*
	 * Message to print before exiting if an HSM is unreachable at startup. If NULL, the tool
	 * continues without that HSM.
	 */
	const char *missing_server_message;
	/* True if the startup messages say that end-to-end encryption is enabled. */
	bool enables_e2e;
	/* The password prompts of the createUser and changePswd commands. */
	struct cmu_prompts create, change;
	/* True if createUser and changePswd print a success message for each server. */
	bool prints_password_success;
	/*
	 * True if the HSMs validate the arguments of createUser and changePswd, after the user
	 * confirms the command. False if cloudhsm_mgmt_util validates the arguments itself, before
	 * it asks for confirmation.
	 */
	bool servers_check_input;
	/* True if "Creating User ..." is printed before the two-factor authentication prompt. */
	bool announces_before_2fa;
	/*
	 * Prints instructions for signing the two-factor authentication file. Returns the prompt
	 * for the signed file's path.
	 */
	const char *(*ask_to_sign)(struct reply *reply, const char *path, bool needs_key);
	/* Prints the error text that follows "<command> failed: " when an HSM rejects a command. */
	void (*print_error)(
	    struct reply *reply, const struct sdk3_code *code, const struct error *refusal);
};
const struct cmu_dialect *cmu_dialect(const struct cmu_app *app);

#endif
