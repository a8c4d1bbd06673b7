/* Starts cloudhsm_mgmt_util, the Client SDK 3 tool for managing users. */
#include "commands/programs.h"
#include "commands/sdk3/cloudhsm_mgmt_util/app.h"

int main(int argc, char **argv)
{
	struct cmu_app app = {0};
	int status;

	sdk3_init(&app.base, cloudhsm_mgmt_util.name);
	status = program_main(&cloudhsm_mgmt_util, &app, argc, argv);
	cmu_done(&app);
	return status;
}
