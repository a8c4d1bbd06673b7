/* localhsm: the world around the HSMs, as the owner of the lab runs it. */
#include "base/error.h"
#include "cli/args.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/aws/derived-group.h"
#include "commands/programs.h"

#include <string.h>

int main(int argc, char **argv)
{
	static char version[] = "--version";
	struct error err = ERROR_INIT;
	struct app app;
	int status = error_exit_status(ERR_MEMORY);

	/* As gh and docker take them. */
	if (argc == 2 && (strcmp(argv[1], "version") == 0 || strcmp(argv[1], "-v") == 0))
		argv[1] = version;
	args_take_output_variable();
	if (app_init(&app, &err) == 0)
		status = program_main_with_derived(&localhsm, &app, argc, argv);
	app_done(&app);
	return status != 0 ? status : app.exit_status;
}
