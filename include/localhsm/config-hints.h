/*
 * Adjusts the commands that error messages suggest, so that they apply to the configuration file
 * that the user specified.
 */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

struct hint_reader;

/*
 * Determines which tool, such as configure-pkcs11, manages the configuration file 'file', so that
 * error messages can recommend that tool. The tool is stored in reader->component. If no tool
 * manages the file, its path is stored in reader->foreign_config instead.
 *
 * Does nothing if 'client_dir' or 'file' is NULL, or if the file doesn't exist.
 */
void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader);

#endif
