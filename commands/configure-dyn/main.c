/* configure-dyn: writes the configuration of the OpenSSL engine on a client host. */
#include "commands/configure/app.h"
#include "commands/programs.h"
#include "localhsm/config.h"

int main(int argc, char **argv)
{
	struct app app = {.name = "configure-dyn"};

	host_init(&app.host, host_program_prefix);
	app.host.program = CONFIG_DYN;
	return program_main(&configure_dyn, &app, argc, argv);
}
