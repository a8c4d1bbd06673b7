/* configure-openssl-provider: writes the configuration of the OpenSSL provider on a client host. */
#include "commands/configure/app.h"
#include "commands/programs.h"
#include "localhsm/config.h"

int main(int argc, char **argv)
{
	struct app app = {.name = "configure-openssl-provider"};

	host_init(&app.host, host_program_prefix);
	app.host.program = CONFIG_OPENSSL_PROVIDER;
	return program_main(&configure_openssl_provider, &app, argc, argv);
}
