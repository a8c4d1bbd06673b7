/* Defines the callbacks that give 'localhsm run' access to the user's AWS CLI profiles. */
#ifndef LOCALHSM_LAB_AWS_PROFILE_H
#define LOCALHSM_LAB_AWS_PROFILE_H

struct error;

/* 'localhsm run' uses this dummy value as both the access key ID and the secret access key. */
#define AWS_DUMMY_KEY "test"

/* Represents one line of an AWS CLI profile. */
struct aws_profile_line {
	const char *profile;
	/* The setting's name and value. Both are NULL for the profile's section header. */
	const char *name, *value;
	/* True if the line is in the config file, and false if it is in the credentials file. */
	bool is_in_config;
	bool is_selected; /* True if the environment selects this profile. */
};
typedef void aws_line_fn(void *context, const struct aws_profile_line *line);
/* Calls 'visit' for each line of each profile. Fails with ERR_AWS_CONFIG. */
typedef int aws_each_line_fn(aws_line_fn *visit, void *context, struct error *err);

#endif
