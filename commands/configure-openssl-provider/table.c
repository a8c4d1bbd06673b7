/* configure-openssl-provider: its commands, in the order of its help. */
#include "commands/programs.h"

#include "commands/configure/library.h"

static const struct command *const commands[] = {&command_configure_openssl_provider};

static const struct manual_section sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_OPENSSL_PROVIDER)},
    {"NOTES", "On Debian 12, a configuration of OpenSSL that includes the system's openssl.cnf "
	      "loads no provider until you add 'providers = provider_sect' under [openssl_init]. "
	      "Check it with 'openssl list -providers'."},
};

const struct program configure_openssl_provider = {
    LIBRARY_PROGRAM("the OpenSSL provider", CONFIG_OPENSSL_PROVIDER, commands, sections)};
