/* configure-jce: writes the configuration of the JCE provider on a client host. */
#include "commands/configure/app.h"
#include "commands/programs.h"
#include "localhsm/config.h"

int main(int argc, char **argv)
{
	struct app app = {.name = "configure-jce"};

	host_init(&app.host, host_program_prefix);
	app.host.program = CONFIG_JCE;
	return program_main(&configure_jce, &app, argc, argv);
}
