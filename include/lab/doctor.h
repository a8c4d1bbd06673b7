/*
 * Diagnoses problems with a host's CloudHSM client setup. The checks use the setup in the same way
 * as the CloudHSM programs and libraries do, and never change it.
 */
#ifndef LOCALHSM_LAB_DOCTOR_H
#define LOCALHSM_LAB_DOCTOR_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/pool.h"
#include "lab/aws-profile.h"
#include "lab/document.h"
#include "localhsm/host.h"
#include "localhsm/user.h"

#include <limits.h>
#include <stddef.h>

#define DOCTOR_SDK_DIRECTORY "/opt/cloudhsm"

/* The credentials that cloudhsm-cli would read from a pair of environment variables. */
struct doctor_login {
	const char *role_variable, *pin_variable;
	bool has_pin, names_admin;
	struct error error;
	/*
	 * The role to log in with, or ROLE_NONE if the environment variables are unset or invalid.
	 */
	enum user_role role;
	const char *username, *password;
};

/*
 * Information about this host, and the callbacks that doctor_examine() uses to learn more. The
 * caller retains ownership of all pointers.
 */
struct doctor_host {
	struct home home;
	struct error home_error; /* Set if the directories in 'home' couldn't be determined. */
	/* True if the client configuration is stored with the estate. */
	bool is_own_client;
	bool is_aws_client; /* True if the client configuration belongs to AWS's real Client SDK. */
	bool has_aws_sdk; /* True if AWS's real Client SDK is installed in DOCTOR_SDK_DIRECTORY. */
	char programs[PATH_MAX]; /* The directory that contains this program, or "" if unknown. */
	struct doctor_login logins[2];
	struct error profile_error; /* Set if the selected AWS profile couldn't be read. */
	struct error server_error;  /* Set if the HTTP server's library couldn't be loaded. */

	const struct ports *ports;
	char *(*variable)(const char *name);
	aws_each_line_fn *each_profile_line;
	int (*complete)(const struct home *home, struct config *config, struct error *err);
	/* Opens the estate without creating it. The caller of doctor_examine() must close it. */
	int (*open_estate)(void *context, struct estate **estate, struct error *err);
	void *context;
};

enum doctor_result { DOCTOR_OK, DOCTOR_SKIPPED, DOCTOR_WARNING, DOCTOR_BROKEN, DOCTOR_RESULTS };
const char *doctor_result_name(enum doctor_result result); /* Returns a name such as "broken". */

struct doctor_finding {
	const char *check; /* The name of the check, as a string constant. */
	enum doctor_result result;
	const char *message;
	const char *command; /* A shell command that repairs the problem, or "" if there is none. */
	/*
	 * If the finding repeats what 'localhsm check' says about a cluster, and has nothing to do
	 * with this host's setup, this is the cluster's ID. Otherwise it is NULL.
	 */
	const char *cluster_id;
	bool is_summary; /* True if the finding stands for several findings of 'localhsm check'. */
};

struct diagnosis {
	struct pool pool;
	struct doctor_finding *findings; /* The results, in the order in which the checks ran. */
	size_t n_findings;
	size_t counts[DOCTOR_RESULTS];
	const char *estate_directory, *client_directory; /* NULL if they are unknown. */
	bool has_estate; /* True if the estate is readable and writable. */
};

/*
 * Runs all checks, and fails only if memory runs out. Free the result with diagnosis_done(), even
 * after a failure.
 */
MUST_CHECK int doctor_examine(
    const struct doctor_host *host, struct diagnosis *diagnosis, struct error *err);
void diagnosis_done(struct diagnosis *diagnosis);
/*
 * Writes a table of the findings about this host. The findings about each cluster are reduced to
 * one line that points to 'localhsm check'. If memory runs out, marks 'out' as failed.
 */
void doctor_write_text(struct bytes *out, const struct diagnosis *diagnosis, const char *verdict,
    struct page_medium medium);
/*
 * Writes JUnit XML with one test case for each finding. If memory runs out, marks 'out' as failed.
 */
void doctor_write_junit(struct bytes *out, const struct diagnosis *diagnosis, const char *verdict,
    unsigned milliseconds);

#endif
