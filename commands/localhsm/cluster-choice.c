/* Finds the cluster that an option specifies, or defaults to the only cluster. */
#include "commands/localhsm/cluster-choice.h"

#include "base/error.h"
#include "base/quoted.h"
#include "cli/args.h"
#include "commands/localhsm/app.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static int check_is_one(
    const struct cluster_search *clusters, const char *option, struct error *err)
{
	if (bytes_failed(&clusters->ids))
		return error_raise(err, ERR_MEMORY);
	if (clusters->count == 0)
		return error_raise(
		    err, ERR_LAB, "There are no clusters. Run 'localhsm up' to create one");
	if (clusters->count == 1)
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "there are %zu clusters, so you must choose one with the %s option. The cluster IDs "
	    "are %s",
	    clusters->count, option, bytes_text(&clusters->ids));
}

int cluster_choose(struct estate *estate, const char *option, struct cluster_choice *choice,
    const char **cluster_id, struct error *err)
{
	struct cluster_search clusters = {.ids = BYTES_INIT};
	int rc;

	if (*cluster_id)
		return estate_resolve_name(estate, choice, cluster_id, err);
	rc = estate_complete(estate, ESTATE_CLUSTERS, cluster_search_add, &clusters, err);
	if (rc == 0)
		rc = check_is_one(&clusters, option, err);
	if (rc == 0) {
		(void)snprintf(choice->id, sizeof(choice->id), "%s", bytes_text(&clusters.ids));
		*cluster_id = choice->id;
	}
	bytes_done(&clusters.ids);
	return rc;
}

const char *cluster_argument(const struct cluster_names *names, const char *cluster_id)
{
	const char *name = cluster_names_find(names, cluster_id);
	size_t matches = 0;

	for (size_t i = 0; i < names->count; i++) {
		const struct named_cluster *cluster = &names->at[i];

		matches += strcmp(cluster->id, name) == 0 ||
			   (!cluster->is_deleted && strcmp(cluster->name, name) == 0);
	}
	return matches == 1 && cluster_name_is_plain(name) && *name != '-' ? name : cluster_id;
}

static void advise_inventory(struct estate *estate, const char *word, struct error *err)
{
	struct bytes quoted = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	struct cluster_choice choice;
	const char *cluster_id = word;
	struct stat status;

	if (stat(word, &status) != 0 || !S_ISDIR(status.st_mode) ||
	    (estate && estate_resolve_name(estate, &choice, &cluster_id, &ignored) == 0))
		return;
	quoted_append_inner(&quoted, word);
	error_advise(err, "To read an inventory from that directory, specify '--inventory %s'.",
	    bytes_text(&quoted));
	bytes_done(&quoted);
}

void advise_about_cluster(
    const struct command_context *context, const struct args *args, struct error *err)
{
	const struct app *app = context->app;
	const char *word = args_text_by_name(args, "cluster-id");

	if (!word)
		word = args_text_by_name(args, "source-cluster-id");
	if (!word)
		return;
	if (error_class_of(err->code) == CLASS_API && app->host.estate)
		(void)cluster_advise_id(estate_store(app->host.estate), word, err);
	else if (args_option(args, "inventory") != UINT_MAX && !args_has_by_name(args, "inventory"))
		advise_inventory(app->host.estate, word, err);
}
