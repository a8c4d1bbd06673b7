/* Expands ~, ~user, $NAME, and ${NAME} in a path, as the AWS CLI does. */
#ifndef LOCALHSM_COMMANDS_COMMON_AWS_PATH_H
#define LOCALHSM_COMMANDS_COMMON_AWS_PATH_H

/*
 * Returns the expanded path, which the caller must free, or NULL if memory runs out. An unknown
 * user name or an unset variable is left unchanged.
 */
char *aws_path_expand(const char *path);

#endif
