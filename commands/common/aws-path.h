/* Paths as AWS CLI takes them: ~, ~user, $NAME and ${NAME} stand for what they do in a shell. */
#ifndef LOCALHSM_COMMANDS_COMMON_AWS_PATH_H
#define LOCALHSM_COMMANDS_COMMON_AWS_PATH_H

/*
 * In fresh memory for the caller to free; NULL when that runs out. A user or a variable that there
 * is not stays as it is written.
 */
char *aws_path_expand(const char *path);

#endif
