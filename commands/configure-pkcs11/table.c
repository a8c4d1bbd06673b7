/* configure-pkcs11: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/configure/library.h"

static const struct command *const commands[] = {
    &command_configure_pkcs11, &command_add_cluster_pkcs11, &command_remove_cluster};

static const struct manual_section sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(
		  CONFIG_PKCS11) " A function that fails writes why, and then what it returns."},
};

const struct program configure_pkcs11 = {
    LIBRARY_PROGRAM("the PKCS #11 library", CONFIG_PKCS11, commands, sections)};
