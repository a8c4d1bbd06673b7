/*
 * Adjusts the commands that error messages suggest, so that they apply to the configuration file
 * that the user specified.
 */
#ifndef LOCALHSM_CONFIG_HINTS_H
#define LOCALHSM_CONFIG_HINTS_H

struct config;
struct hint_reader;

/*
 * Follows the advice to remove or replace a configured cluster that the estate has no record of.
 * That advice would break the configuration for the estate that does have the cluster.
 */
#define CONFIG_OTHER_ESTATE_HINT                                                                   \
	"If this configuration belongs to another estate, leave it unchanged, and correct "        \
	"LOCALHSM_CLIENT or LOCALHSM_HOME instead"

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
