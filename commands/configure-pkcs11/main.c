/* configure-pkcs11: writes the configuration of the PKCS #11 library on a client host. */
#include "commands/configure/app.h"
#include "commands/programs.h"
#include "localhsm/config.h"

int main(int argc, char **argv)
{
	struct app app = {.name = "configure-pkcs11"};

	host_init(&app.host, host_program_prefix);
	app.host.program = CONFIG_PKCS11;
	return program_main(&configure_pkcs11, &app, argc, argv);
}
