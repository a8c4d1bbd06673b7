/* Finds the only cluster of an estate. */
#include "commands/localhsm/cluster-choice.h"

#include "base/error.h"

#include <stdio.h>

/* More would not fit in an error. */
#define LISTED_MAX 12

struct clusters {
	size_t count;
	struct bytes ids;
};

static void add(void *to, const char *id)
{
	struct clusters *clusters = to;

	if (++clusters->count <= LISTED_MAX)
		bytes_append_format(&clusters->ids, "%s%s", clusters->count > 1 ? ", " : "", id);
}

static int check_is_one(const struct clusters *clusters, const char *option, struct error *err)
{
	if (bytes_failed(&clusters->ids))
		return error_raise(err, ERR_MEMORY);
	if (clusters->count == 0)
		return error_raise(
		    err, ERR_LAB, "The estate has no cluster. Run 'localhsm up' to make one");
	if (clusters->count == 1)
		return 0;
	return error_raisef(err, ERR_USAGE, "there are %zu clusters, so %s must name one: %s%s",
	    clusters->count, option, bytes_text(&clusters->ids),
	    clusters->count > LISTED_MAX ? " and more" : "");
}

int cluster_choose(struct estate *estate, const char *option, struct cluster_choice *choice,
    const char **cluster_id, struct error *err)
{
	struct clusters clusters = {.ids = BYTES_INIT};
	int rc;

	if (*cluster_id)
		return 0;
	rc = estate_complete(estate, ESTATE_CLUSTERS, add, &clusters, err);
	if (rc == 0)
		rc = check_is_one(&clusters, option, err);
	if (rc == 0) {
		(void)snprintf(choice->id, sizeof(choice->id), "%s", bytes_text(&clusters.ids));
		*cluster_id = choice->id;
	}
	bytes_done(&clusters.ids);
	return rc;
}
