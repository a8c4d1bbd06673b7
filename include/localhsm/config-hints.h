/* Adapts the advice in error messages when the user has specified a configuration file. */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

struct hint_reader;

/*
 * Finds the tool, such as configure-pkcs11, that manages the configuration file 'file', so that
 * error messages can recommend that tool. If there is such a tool, sets reader->component.
 * Otherwise, sets reader->foreign_config to 'file'.
 *
 * Does nothing if 'client_dir' or 'file' is NULL, or if the file doesn't exist.
 */
void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader);

#endif
