/* Stand-ins for the user's AWS profiles, so that a script that names a profile can be rehearsed. */
#ifndef LOCALHSM_LAB_RUN_AWS_PROFILES_H
#define LOCALHSM_LAB_RUN_AWS_PROFILES_H

struct bytes;
struct run_redirection;

/*
 * Appends the text of a config file and of a credentials file. Each profile keeps its name, region
 * and output settings, and gets the dummy key and the endpoint's url. The profile that the user has
 * selected becomes the default one.
 */
void aws_profiles_imitate(const struct run_redirection *request, const char *url,
    struct bytes *config, struct bytes *credentials);

#endif
