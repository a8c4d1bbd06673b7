/* configure-cli: writes the configuration of a client host. */
#include "commands/configure/app.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct app app = {.name = "configure-cli"};

	host_init(&app.host, host_program_prefix);
	return program_main(&configure_cli, &app, argc, argv);
}
