/*
 * Generates dummy versions of the user's AWS profiles, so that scripts that use --profile still
 * work.
 */
#ifndef LOCALHSM_LAB_RUN_AWS_PROFILES_H
#define LOCALHSM_LAB_RUN_AWS_PROFILES_H

struct bytes;
struct run_redirection;

/*
 * Appends the contents of an AWS config file and credentials file. Each profile keeps its name,
 * Region, and output settings, but uses dummy credentials and the endpoint 'url'. The user's
 * selected profile also becomes the default profile. Returns true if the files have a profile with
 * the selected name.
 */
bool aws_profiles_write_dummies(const struct run_redirection *request, const char *url,
    struct bytes *config, struct bytes *credentials);

#endif
