/* Writes the AWS CLI's --output yaml format, which is block style with sorted keys. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_YAML_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_YAML_H

struct bytes;
struct json;

/* Implements the 'print_yaml' hook of struct program. */
void aws_print_yaml(const struct json *value, bool is_terminal, struct bytes *out);

#endif
