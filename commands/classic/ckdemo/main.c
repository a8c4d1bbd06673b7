/* Starts ckdemo, which provides the PKCS #11 functions of a Luna HSM through a menu. */
#include "commands/classic/ckdemo/demo.h"
#include "commands/programs.h"

int main(int argc, char **argv)
{
	struct demo demo = {0};
	int status;

	host_init(&demo.host, host_program_prefix);
	status = program_main(&ckdemo, &demo, argc, argv);
	host_close(&demo.host);
	return status;
}
