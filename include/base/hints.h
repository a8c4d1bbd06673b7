/*
 * Adapts an error's hint to the program, role, and command that the user is running.
 *
 * The code that raises an error doesn't know which program will print it, so hints contain
 * placeholders (see placeholders.def). By default, the placeholders expand to text for an
 * interactive cloudhsm-cli session. Each program calls hint_fit() once, just before it prints the
 * error.
 */
#ifndef LOCALHSM_BASE_HINTS_H
#define LOCALHSM_BASE_HINTS_H

struct bytes;
struct error;

enum hint_situation {
	HINT_SESSION = 1U << 0, /* the user is in an interactive cloudhsm-cli session */
	HINT_LOGGED_IN = 1U << 1,
	/*
	 * The command replicates from one cluster to another, and the user isn't logged in to the
	 * destination cluster with the required role.
	 */
	HINT_DESTINATION = 1U << 2,
	HINT_SEVERAL_CLUSTERS = 1U << 3, /* the configuration file lists several clusters */
};

struct hint_reader {
	const char *program; /* program name, or NULL in a library */
	/*
	 * The suffix of the configure tool to suggest, such as "pkcs11" for configure-pkcs11. If
	 * NULL, configure-cli is suggested.
	 */
	const char *component;
	/* The --cluster-id value to add to suggested cloudhsm-cli commands, or NULL. */
	const char *cluster_id;
	/* The path of a custom configuration file that the configure tools can't edit, or NULL. */
	const char *foreign_config;
	unsigned situation;
};

/*
 * Adapts an error's suggested fix to the program and command that the user is running, as described
 * by 'reader'. For example, fills in the name of the right configure tool.
 */
void hint_fit(struct error *err, const struct hint_reader *reader);
/* Returns true if the error's message or hint tells the user to run a configure tool. */
bool hint_names_tool(const struct error *err);

#define HINT_DETAIL_VARIABLE "LOCALHSM_ERROR_DETAIL"
/* Returns true if this value of LOCALHSM_ERROR_DETAIL turns on detailed errors. Accepts NULL. */
bool hint_wants_detail(const char *value);
/* Appends a "Detail:" line with the error's code and name, and a "Hint:" line if it has a hint. */
void hint_append_detail(struct bytes *out, const struct error *err);

#endif
