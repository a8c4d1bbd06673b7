/*
 * Describes how older and newer releases of key_mgmt_util differ. Each variant is called a dialect.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_DIALECT_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_DIALECT_H

#include "commands/sdk3/key.h"
#include "commands/sdk3/key_mgmt_util/app.h"

struct kmu_dialect {
	const char *nodes_heading; /* Heading above the HSM status lines. */
	const char *node_state;    /* Text between an HSM's node ID and its return code. */
	/* The output formatting flags (enum kmu_layout) that this key_mgmt_util release ignores. */
	unsigned ignored_layout;
	const char
	    *missing_key_call; /* API function named in deleteKey's error for a missing key. */
	const char *verified_message; /* First line of output after a signature is verified. */
	/* Prints the result of findKey. 'handles' is a list that is already formatted. */
	void (*print_found)(struct reply *reply, size_t count, const char *handles);
	/*
	 * Prints the result of getAttribute. 'total' is NULL if only one attribute was requested.
	 */
	void (*print_attributes)(
	    struct reply *reply, const struct sdk3_attribute_total *total, const char *path);
	void (*print_signed)(struct kmu_app *app, struct reply *reply, const char *path);
};
const struct kmu_dialect *kmu_dialect(const struct kmu_app *app);

/*
 * Given a message that older key_mgmt_util releases print ('early'), returns the equivalent message
 * in the release that we are simulating. Returns 'early' if the message hasn't changed.
 */
const char *kmu_dialect_text(const struct kmu_app *app, const char *early);
/* Prints "<function> returned: <number>" for app->call, in the format of the simulated release. */
void kmu_print_returned(const struct kmu_app *app, struct reply *reply, unsigned number);

#endif
