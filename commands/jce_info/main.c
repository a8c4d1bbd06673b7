/*
 * The jce_info program saves the JCE provider's configuration and logs in one file, for support
 * requests.
 *
 * The program has one command, in table.c. That command calls jce_info_collect() to build the
 * report in memory, and then saves the report. An unreadable input file is noted in the report, and
 * isn't an error.
 */
#include "cli/command.h"
#include "commands/programs.h"
#include "localhsm/config.h"
#include "localhsm/host.h"

int main(int argc, char **argv)
{
	struct host host;
	int status;

	host_init(&host, host_program_prefix);
	host.program = CONFIG_JCE;
	status = program_main(&jce_info, &host, argc, argv);
	host_close(&host);
	return status;
}
