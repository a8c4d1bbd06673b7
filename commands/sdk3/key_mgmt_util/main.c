/* Starts key_mgmt_util, the Client SDK 3 tool for managing keys. */
#include "commands/programs.h"
#include "commands/sdk3/key_mgmt_util/app.h"

int main(int argc, char **argv)
{
	struct kmu_app app = {0};
	int status;

	sdk3_init(&app.base, key_mgmt_util.name);
	status = program_main(&key_mgmt_util, &app, argc, argv);
	sdk3_done(&app.base);
	return status;
}
