/*
 * Adjusts the commands that error messages suggest, so that they apply to the configuration file
 * that the user specified.
 */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

#include <stdbool.h>

struct config;
struct hint_reader;

/*
 * Determines which tool, such as configure-pkcs11, manages the configuration file 'file', so that
 * error messages can recommend that tool. The tool is stored in reader->component. If no tool
 * manages the file, its path is stored in reader->foreign_config instead.
 *
 * Does nothing if 'client_dir' or 'file' is NULL, or if the file doesn't exist.
 */
void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader);

/*
 * Records that a Java application supplied this configuration in a CloudHsmProviderConfig. No file
 * was read, so hints must not mention a file or a configure tool.
 */
void config_mark_from_code(struct config *config);
bool config_is_from_code(const struct config *config);

#endif
