/* Starts the cloudhsm program, which simulates the CloudHSM Classic CLI tools. */
#include "commands/classic/cloudhsm/app.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct tool tool = {.store = NULL};
	int status;

	host_init(&tool.host, NULL);
	status = program_main(&cloudhsm, &tool, argc, argv);
	host_close(&tool.host);
	return status;
}
