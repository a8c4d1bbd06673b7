/* Sets up the environment in which a command finds the simulation in place of AWS. */
#ifndef LOCALHSM_LAB_RUN_H
#define LOCALHSM_LAB_RUN_H

#include "base/attributes.h"
#include "lab/aws-profile.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct scratch;

#define SDK_CLIENT "/opt/cloudhsm/bin/cloudhsm-cli"

/* The port to the variables that the command will inherit. ERR_MEMORY. */
struct run_variables {
	char *(*get)(const char *name);
	int (*set)(const char *name, const char *value, struct error *err);
	/* Removes those whose names match one of the shell patterns. */
	int (*remove)(const char *const *patterns, size_t count, struct error *err);
};

/*
 * Makes a directory in the workspace, with links to our programs in `programs`, and puts it first
 * on PATH. Also sets LOCALHSM_PKCS11_MODULE to the PKCS #11 library that was installed with those
 * programs. ERR_RUN, ERR_MEMORY.
 */
MUST_CHECK int run_put_programs_first(const struct run_variables *variables,
    const struct scratch *scratch, const char *programs, struct error *err);
/* Whether SDK_CLIENT exists and is not localhsm's. */
bool run_has_real_sdk(void);

struct run_redirection {
	uint16_t port; /* of the endpoint */
	/* The user's AWS_ENDPOINT_URL then stays, for the services that are not simulated. */
	bool has_network;
	const char *region, *output; /* of the selected profile; output may be NULL */
	aws_each_line_fn *each_profile_line;
};

/* AWS_ENDPOINT_URL; NULL if there is none, or if an outer run or serve --print-env has set it. */
const char *run_users_endpoint(const struct run_variables *variables);

/*
 * Points AWS CLI and the SDKs at the endpoint, and hides the user's credentials from them. It
 * writes the files that the variables name. run_put_programs_first comes first. ERR_RUN,
 * ERR_MEMORY.
 */
MUST_CHECK int run_redirect_aws(const struct run_variables *variables,
    const struct scratch *scratch, const struct run_redirection *request, struct error *err);

/*
 * After network_guard, with one thread: keeps the descendants of this process away from the user's
 * places (base/sandbox.h), with mounts where it may make them. places is NULL if the run has no
 * temporary estate: a sandbox in which it runs then goes on. ERR_RUN, ERR_MEMORY.
 */
MUST_CHECK int run_hide_places(
    const struct scratch *scratch, const struct bytes *places, struct error *err);

#endif
