/* Checks a client host as its programs and libraries would use it. It changes nothing. */
#ifndef LOCALHSM_LAB_DOCTOR_H
#define LOCALHSM_LAB_DOCTOR_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/pool.h"
#include "lab/aws-profile.h"
#include "localhsm/host.h"
#include "localhsm/user.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#define DOCTOR_SDK_DIRECTORY "/opt/cloudhsm"

/* What cloudhsm-cli makes of a pair of variables with credentials. */
struct doctor_login {
	const char *role_variable, *pin_variable;
	bool has_pin, names_admin;
	struct error error;
	enum user_role role; /* ROLE_NONE: the variables are not set, or there is an error */
	const char *username, *password;
};

/* What the program has found out about its host, and the ports for the rest. All borrowed. */
struct doctor_host {
	struct home home;
	struct error home_error; /* why the home has no paths */
	bool is_own_client;      /* as home_is_own */
	bool is_aws_client;      /* as home_has_real_sdk */
	bool has_aws_sdk;        /* in DOCTOR_SDK_DIRECTORY */
	char programs[PATH_MAX]; /* the directory of this program; "" if it is not known */
	struct doctor_login logins[2];
	struct error profile_error; /* of the selected AWS profile */
	struct error server_error; /* Why the HTTP server's library can't be loaded, if it can't. */

	const struct ports *ports;
	char *(*variable)(const char *name);
	aws_each_line_fn *each_profile_line;
	int (*complete)(const struct home *home, struct config *config, struct error *err);
	/* Opens the estate if there is one. The caller of doctor_examine closes it. */
	int (*open_estate)(void *context, struct estate **estate, struct error *err);
	void *context;
};

enum doctor_result { DOCTOR_OK, DOCTOR_SKIPPED, DOCTOR_WARNING, DOCTOR_BROKEN, DOCTOR_RESULTS };

struct doctor_finding {
	const char *check; /* static */
	enum doctor_result result;
	const char *message;
	const char *command; /* for a shell; "" if there is nothing to repair */
};

struct diagnosis {
	struct pool pool;
	struct doctor_finding *findings; /* in the order of the checks */
	size_t n_findings;
	size_t counts[DOCTOR_RESULTS];
	bool has_estate; /* it can be read and written */
};

/* The caller calls diagnosis_done, also after a failure. ERR_MEMORY. */
MUST_CHECK int doctor_examine(
    const struct doctor_host *host, struct diagnosis *diagnosis, struct error *err);
void diagnosis_done(struct diagnosis *diagnosis);
/* Each check is a test. If memory runs out, out is marked as failed. */
void doctor_write_junit(struct bytes *out, const struct diagnosis *diagnosis, const char *verdict);

#endif
