/*
 * Reads the user's AWS CLI settings, such as the Region and the output format. No other code in
 * these programs reads the AWS CLI's files, and the credentials in those files are never used.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_AWS_SETTINGS_H
#define LOCALHSM_COMMANDS_COMMON_AWS_SETTINGS_H

#include "base/attributes.h"
#include "lab/aws-profile.h"

struct error;

#define AWS_REGION_DEFAULT "us-east-1"
#define AWS_RAW_BLOBS "raw-in-base64-out"

struct aws_settings {
	/*
	 * The Region from AWS_REGION, AWS_DEFAULT_REGION, or the profile, in order of precedence.
	 * It defaults to us-east-1.
	 */
	char *region;
	/* The output format from AWS_DEFAULT_OUTPUT or the profile, or NULL if neither sets it. */
	char *output;
	bool has_raw_blobs; /* True if the profile sets cli_binary_format to raw-in-base64-out. */
};

/*
 * Reads the settings for 'profile'. If 'profile' is NULL, uses AWS_PROFILE, AWS_DEFAULT_PROFILE, or
 * "default". Free the result with aws_settings_done().
 *
 * Profiles are read from AWS_CONFIG_FILE (~/.aws/config) and from AWS_SHARED_CREDENTIALS_FILE
 * (~/.aws/credentials), which takes precedence. Returns ERR_AWS_PROFILE if a profile other than
 * "default" doesn't exist, and ERR_AWS_CONFIG if a file can't be parsed.
 */
MUST_CHECK int aws_settings_read(
    const char *profile, struct aws_settings *settings, struct error *err);
/* Overrides the configured Region with the value of --region. Returns 0 or ERR_MEMORY. */
MUST_CHECK int aws_settings_set_region(
    struct aws_settings *settings, const char *region, struct error *err);
void aws_settings_done(struct aws_settings *settings);

/*
 * Calls 'visit' for each section header and setting of every profile in the AWS config and
 * credentials files. Returns ERR_AWS_CONFIG if a file can't be parsed.
 */
MUST_CHECK int aws_settings_each_line(aws_line_fn *visit, void *context, struct error *err);

/* Returns the profile name from AWS_PROFILE or AWS_DEFAULT_PROFILE, or "default". */
const char *aws_profile_of_environment(void);
/*
 * Returns the Region from AWS_REGION or AWS_DEFAULT_REGION, or the default Region if neither is
 * set.
 */
const char *aws_region_of_environment(void);
/*
 * Determines the Region for a command that has no --profile option. 'given' is the value of
 * --region, or NULL to use the AWS CLI settings. The caller must free '*region'.
 */
MUST_CHECK int aws_region(const char *given, char **region, struct error *err);

#endif
