/* Adapts error hints to a configuration file that the user specified explicitly. */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

struct hint_reader;

/*
 * Determines which configure tool edits 'file', so that hints can name that tool. Sets
 * reader->component to the tool's component, or sets reader->foreign_config if no tool edits the
 * file. Does nothing if 'client_dir' or 'file' is NULL, or if the file doesn't exist.
 */
void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader);

#endif
