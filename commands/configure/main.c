/* configure-*: writes a configuration of a client host. The build sets PROGRAM to one table. */
#include "commands/configure/app.h"
#include "commands/programs.h"

#include <string.h>

int main(int argc, char **argv)
{
	struct app app = {0};

	host_init(&app.host, host_program_prefix);
	host_judge_leniencies(&app.host);
	app.host.program = PROGRAM.name + strlen("configure-");
	return program_main(&PROGRAM, &app, argc, argv);
}
