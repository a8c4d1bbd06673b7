/* Starts cmu, the Certificate Management Utility of the Luna client. */
#include "commands/classic/cmu/app.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct cmu_call call = {.session = NULL};
	int status;

	host_init(&call.host, NULL);
	status = program_main(&cmu, &call, argc, argv);
	host_close(&call.host);
	return status;
}
