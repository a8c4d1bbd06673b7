/* cloudhsm_mgmt_util: the tool of Client SDK 3 for users. */
#include "sdk3.h"
#include "table.h"

int main(int argc, char **argv)
{
	struct sdk3_app app;
	int status;

	sdk3_init(&app, cloudhsm_mgmt_util.name);
	status = program_main(&cloudhsm_mgmt_util, &app, argc, argv);
	sdk3_done(&app);
	return status;
}
