/* Starts the 'configure' program, which sets up the Client SDK 3 tools on a client host. */
#include "cli/command.h"
#include "commands/programs.h"
#include "localhsm/host.h"

int main(int argc, char **argv)
{
	struct host host;
	int status;

	host_init(&host, host_program_prefix);
	host_judge_leniencies(&host);
	status = program_main(&configure, &host, argc, argv);
	host_close(&host);
	return status;
}
