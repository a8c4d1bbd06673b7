/* The user's profiles of AWS CLI, as a program passes them to a tool. */
#ifndef LOCALHSM_LAB_AWS_PROFILE_H
#define LOCALHSM_LAB_AWS_PROFILE_H

#include <stdbool.h>

struct error;

/* The id and the secret of the access key that run gives to a command. */
#define AWS_DUMMY_KEY "test"

/* A line of a profile. */
struct aws_profile_line {
	const char *profile;
	const char *name, *value; /* NULL in the line that begins the profile */
	bool is_in_config;        /* and not in the credentials file */
	bool is_selected;         /* the profile is the one that the environment selects */
};
typedef void aws_line_fn(void *context, const struct aws_profile_line *line);
/* Passes the lines of all profiles to take. ERR_AWS_CONFIG. */
typedef int aws_each_line_fn(aws_line_fn *take, void *context, struct error *err);

#endif
