/* cmu: the certificate management utility of the Luna client. */
#include "app.h"
#include "table.h"

int main(int argc, char **argv)
{
	struct cmu_call call = {.session = NULL};
	int status;

	host_init(&call.host, NULL);
	status = program_main(&cmu, &call, argc, argv);
	host_close(&call.host);
	return status;
}
