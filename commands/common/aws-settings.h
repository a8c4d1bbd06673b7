/*
 * What the user has set for AWS CLI: the region and the form of answers. The only code of the
 * programs that reads the files of AWS CLI. No credential in them is used.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_AWS_SETTINGS_H
#define LOCALHSM_COMMANDS_COMMON_AWS_SETTINGS_H

#include "base/attributes.h"
#include "lab/aws-profile.h"

#include <stdbool.h>

struct error;

#define AWS_REGION_DEFAULT "us-east-1"
#define AWS_RAW_BLOBS "raw-in-base64-out"

struct aws_settings {
	char *region; /* AWS_REGION, AWS_DEFAULT_REGION, the profile's, else AWS_REGION_DEFAULT */
	char *output; /* AWS_DEFAULT_OUTPUT, the profile's, else NULL */
	bool has_raw_blobs; /* the profile's cli_binary_format is AWS_RAW_BLOBS */
};

/*
 * profile is what --profile says, or NULL: then AWS_PROFILE, AWS_DEFAULT_PROFILE or "default".
 * Profiles are those of AWS_CONFIG_FILE (~/.aws/config) and AWS_SHARED_CREDENTIALS_FILE
 * (~/.aws/credentials), which goes first. ERR_AWS_PROFILE for one that is named and not there,
 * except "default"; ERR_AWS_CONFIG.
 */
MUST_CHECK int aws_settings_read(
    const char *profile, struct aws_settings *settings, struct error *err);
/* The region that --region says, which goes before all of these. ERR_MEMORY. */
MUST_CHECK int aws_settings_set_region(
    struct aws_settings *settings, const char *region, struct error *err);
void aws_settings_done(struct aws_settings *settings);

/* Passes the lines of all profiles of both files to take. ERR_AWS_CONFIG. */
MUST_CHECK int aws_settings_each_line(aws_line_fn *take, void *context, struct error *err);

/* AWS_REGION, AWS_DEFAULT_REGION, else AWS_REGION_DEFAULT. */
const char *aws_region_of_environment(void);
/*
 * The region for a command that has no profile of its own to name: given, what --region says,
 * unless it is NULL; else as above. For the caller to free.
 */
MUST_CHECK int aws_region(const char *given, char **region, struct error *err);

#endif
