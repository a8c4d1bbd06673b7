/* Shows cluster names next to the cluster IDs in hints, warnings, and errors. */
#include "commands/common/annotate.h"

#include "base/error.h"
#include "localhsm/cluster-name.h"
#include "localhsm/host.h"

void annotate_read_names(struct estate *estate, struct cluster_names *names)
{
	struct error ignored = ERROR_INIT;

	if (estate)
		(void)!cluster_names_read(estate_store(estate), names, &ignored);
}

void annotate_clusters(void *app, const char *text, struct bytes *out)
{
	const struct host *host = app;
	struct cluster_names names = {.count = 0};

	if (cluster_id_is_mentioned(text))
		annotate_read_names(host->estate, &names);
	cluster_names_annotate(&names, text, out);
	cluster_names_done(&names);
}
