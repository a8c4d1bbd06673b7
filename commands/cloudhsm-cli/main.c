/* cloudhsm-cli: operates the users and keys of the clusters that its client host is configured for.
 */
#include "cli/command.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct app app;
	int status;

	app_init(&app);
	status = program_main(&cloudhsm_cli, &app, argc, argv);
	app_done(&app);
	return status;
}
