/* What hints must say about a configuration file that the user has named. */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

struct hint_reader;

/*
 * Sets the reader's component to the one whose configure tool edits file, or its foreign_config if
 * no tool does. Does nothing if client_dir or file is NULL, or the file is missing.
 */
void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader);

#endif
