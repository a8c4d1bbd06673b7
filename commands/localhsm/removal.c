/*
 * Cleans up the client configuration for 'localhsm destroy' and 'localhsm leave', and prints the
 * result.
 */
#include "commands/localhsm/removal.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/reply.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/sharing.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/key-files.h"
#include "localhsm/snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct reply_node string[] = {{.name = "", .type = REPLY_STRING}};

const struct reply_node removal_answer = OBJECT_OF({
    {.name = "estate", .type = REPLY_STRING},
    SHARING_REPLY_FIELDS,
    LIST_NODE("removed-from-config", string),
    {.name = "kept-user-keys",
	.type = REPLY_ARRAY,
	.flags = REPLY_OPTIONAL,
	.children = string,
	.n_children = 1},
});

/* An array of cluster IDs. Each string is allocated separately. */
struct ids {
	char **at;
	size_t count;
};

static void ids_done(struct ids *ids)
{
	while (ids->count > 0)
		free(ids->at[--ids->count]);
	free(ids->at);
	ids->at = NULL;
}

static int add_id(struct ids *ids, const char *id, struct error *err)
{
	char *copy = strdup(id);

	if (!copy)
		return error_raise(err, ERR_MEMORY);
	ids->at[ids->count++] = copy;
	return 0;
}

/* Collects the IDs of the configured clusters that belong to this estate. */
static int list_known(
    struct app *app, const struct config *config, struct ids *ids, struct error *err)
{
	size_t count = config_cluster_count(config);
	int rc = 0;

	ids->at = calloc(count + 1, sizeof(*ids->at));
	if (!ids->at)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const char *id = config_cluster_id(config, i);
		bool known = false;

		rc = estate_knows_cluster(app->host.estate, id, &known, err);
		if (rc == 0 && known)
			rc = add_id(ids, id, err);
	}
	return rc;
}

/*
 * Collects the IDs of the clusters to remove from the client configuration. Leaves 'ids' empty on
 * any error. Returns false if there are configured clusters that couldn't be looked up in the
 * database, and true otherwise.
 */
static bool list_configured(struct app *app, struct ids *ids)
{
	struct error ignored = ERROR_INIT;
	struct config *config = NULL;
	int rc = config_load(app->host.home.client, &config, &ignored);
	const bool has_clusters = rc == 0 && advice_count_clusters(config) > 0;

	if (rc == 0)
		rc = host_open_estate(&app->host, false, &ignored);
	if (rc == 0)
		rc = list_known(app, config, ids, &ignored);
	if (rc != 0)
		ids_done(ids);
	estate_close(app->host.estate);
	app->host.estate = NULL;
	config_free(config);
	return rc == 0 || !has_clusters;
}

/* Removes the clusters from the client configuration, and saves the file. */
static int remove_from_config(struct app *app, const struct ids *ids, struct error *err)
{
	int rc = host_edit_config(&app->host, err);

	for (size_t i = 0; rc == 0 && i < ids->count; i++) {
		rc = config_remove_cluster(app->host.config, ids->at[i], err);
		/* It isn't an error if another process has already removed the cluster. */
		if (rc == ERR_CONFIG_NO_CLUSTER)
			rc = 0;
	}
	return rc == 0 ? host_save_config(&app->host, err) : rc;
}

/*
 * Removes the clusters from the client configuration. A failure causes only a warning, because the
 * main work of 'localhsm destroy' or 'localhsm leave' has already succeeded.
 */
static void clean_config(struct command_context *context, struct ids *ids)
{
	struct error error = ERROR_INIT;

	if (ids->count == 0 || remove_from_config(context->app, ids, &error) == 0)
		return;
	context_warn(context, error.text);
	ids_done(ids);
}

struct key_listing {
	struct reply *reply;
	size_t count;
};

static void show_kept_key(void *context, const char *path)
{
	struct key_listing *listing = context;

	if (listing->count++ == 0)
		reply_array(listing->reply, "kept-user-keys");
	reply_string(listing->reply, NULL, path);
}

/*
 * Lists the users' MFA and quorum signing keys that remain on disk. These keys aren't deleted,
 * because the users may still exist in a snapshot or on another host.
 */
static void show_kept_keys(struct command_context *context, const char *home, struct reply *reply)
{
	struct key_listing listing = {reply, 0};
	struct bytes warning = BYTES_INIT;

	key_files_each(home, show_kept_key, &listing);
	if (listing.count == 0)
		return;
	reply_end(reply);
	bytes_append_format(&warning,
	    "The users' unencrypted signing keys are still in %s/" KEY_FILES_DIRECTORY
	    ". You need these keys for MFA and quorum approvals if you use a copy of the estate "
	    "that lacks them. If you no longer need the keys, delete that directory",
	    home);
	if (!bytes_failed(&warning))
		context_warn_after(context, bytes_text(&warning));
	bytes_done(&warning);
}

static void show(struct command_context *context, const struct share_view *view,
    const struct ids *ids, struct reply *reply)
{
	const struct app *app = context->app;

	reply_object(reply, NULL);
	reply_string(reply, "estate", app->host.home.estate);
	sharing_reply_fill(reply, view);
	reply_array(reply, "removed-from-config");
	for (size_t i = 0; i < ids->count; i++)
		reply_string(reply, NULL, ids->at[i]);
	reply_end(reply);
	show_kept_keys(context, app->host.home.estate, reply);
	reply_end(reply);
}

void removal_explain_missing(struct error *err)
{
	if (err->code != ERR_ESTATE_MISSING)
		return;
	error_drop_advice(err);
	error_append(err, ". Nothing was removed. If the estate is stored in another directory, "
			  "set LOCALHSM_HOME to that directory");
}

int removal_run(struct command_context *context,
    int (*remove)(const struct host *host, struct error *err), const struct share_view *view,
    struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	struct ids ids = {NULL, 0};
	const bool is_listed = list_configured(app, &ids);
	int rc = remove(&app->host, err);

	if (rc != 0)
		removal_explain_missing(err);
	if (rc == 0 && !is_listed && view->is_shared)
		context_warn_after(context,
		    "The shared estate could not be opened, so its clusters weren't removed from "
		    "this host's configuration. Run 'localhsm doctor' to see how to remove them");
	if (rc == 0) {
		clean_config(context, &ids);
		show(context, view, &ids, reply);
	}
	ids_done(&ids);
	return rc;
}
