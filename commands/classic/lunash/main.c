/* Starts lunash, the administration shell of a Luna SA appliance. */
#include "commands/classic/lunash/app.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct lunash_app app = {0};
	int status;

	host_init(&app.host, host_program_prefix);
	status = program_main(&lunash, &app, argc, argv);
	host_close(&app.host);
	return status;
}
