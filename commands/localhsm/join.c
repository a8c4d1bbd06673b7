/*
 * Implements 'localhsm join', which configures this host to use existing clusters. The clusters can
 * be stored locally or in a shared database.
 */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/plural.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/naming.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/client-host.h"
#include "commands/localhsm/sharing.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum option { OPT_INVITATION, OPT_DATABASE, OPT_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_INVITATION] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.flags = OPTION_POSITIONAL | OPTION_IN_USAGE,
	.help = "The invitation that 'localhsm share' wrote, or - for standard input"},
    [OPT_DATABASE] = DATABASE_OPTION(
	"The connection string that this host uses for the database. The default is the value "
	"of " DATABASE_VARIABLE ", or the connection string in the invitation file"),
    [OPT_CLUSTER_ID] = {.name = "cluster-id",
	.complete = complete_cluster_names,
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "all clusters",
	.help = "The ID or name of the cluster to configure, in any Region"},
};

static const struct reply_node cluster_node = OBJECT_OF({
    {.name = "cluster-id", .type = REPLY_STRING},
    {.name = "ca-file", .type = REPLY_STRING},
});

static const struct reply_node answer = OBJECT_OF({
    {.name = "estate", .type = REPLY_STRING},
    SHARING_REPLY_FIELDS,
    {.name = "config", .type = REPLY_STRING},
    {.name = "changed", .type = REPLY_BOOL},
    LIST_NODE("clusters", &cluster_node),
});

struct join_job {
	struct command_context *context;
	struct app *app;
	const char *cluster_id; /* The cluster to configure, or NULL for all clusters. */
	const char *invitation; /* Path of the invitation from 'localhsm share', or NULL. */
	enum share_change share_change;
	struct share_view view;
	size_t n_usable;
	/* Number of clusters in the client configuration before this command adds any. */
	size_t n_before;
	bool is_changed;       /* True if the client configuration was modified. */
	struct bytes skipped;  /* IDs of the clusters that clients can't connect to. */
	struct bytes ca_files; /* Paths of the new CA files, which are deleted on failure. */
};

static bool is_wanted(const struct join_job *job, const struct cluster_view *cluster)
{
	return cluster->state != CLUSTER_DELETED &&
	       (!job->cluster_id || strcmp(job->cluster_id, cluster->cluster_id) == 0);
}

/*
 * The following functions check the clusters and the client configuration before any file is
 * written.
 */

static int count_cluster(void *arg, const struct lab *lab UNUSED,
    const struct cluster_view *cluster, struct error *err UNUSED)
{
	struct join_job *job = arg;

	if (!is_wanted(job, cluster))
		return 0;
	if (lab_cluster_accepts_clients(cluster))
		job->n_usable++;
	else
		bytes_append_format(
		    &job->skipped, "%s%s", job->skipped.len > 0 ? ", " : "", cluster->cluster_id);
	return 0;
}

static int check_estate(struct join_job *job, struct error *err)
{
	const char *estate = job->app->host.home.estate;
	int rc = client_host_each_cluster(job->app, count_cluster, job, err);

	if (rc != 0 || job->n_usable > 0)
		return rc;
	/*
	 * It isn't an error to join a shared database that has no clusters yet, because this host
	 * can create the first cluster.
	 */
	if (job->invitation && !job->cluster_id)
		return 0;
	if (job->skipped.len > 0)
		return error_raisef(err, ERR_JOIN,
		    "Clients cannot use these clusters yet: %s. A cluster must have an HSM and be "
		    "initialized. If the cluster has no HSM, add one. When the HSM is ACTIVE, "
		    "initialize the cluster",
		    bytes_text(&job->skipped));
	if (job->cluster_id)
		return cluster_refuse_unknown(job->cluster_id, err);
	return error_raisef(err, ERR_JOIN,
	    "The estate at %s has no clusters. Run 'localhsm up' to create one", estate);
}

static int check_host(const struct home *home, struct error *err)
{
	if (!home_has_real_sdk(home))
		return 0;
	return error_raisef(err, ERR_JOIN,
	    "The directory %s contains a real AWS Client SDK installation, which localhsm won't "
	    "modify. Set LOCALHSM_CLIENT to another directory",
	    home->client);
}

static int reject_unknown_cluster(
    const struct config *config, const char *cluster, struct error *err)
{
	return error_raisef(err, ERR_JOIN,
	    "The configuration file %s refers to a cluster (%s) that is not in this estate. Move "
	    "the file, or set LOCALHSM_CLIENT to another directory{unchanged}",
	    config_path(config), cluster[0] != '\0' ? cluster : "no ID or address");
}

/*
 * Checks that every cluster in the client configuration belongs to this estate. An unknown cluster
 * is an error, because it may be a real cluster or belong to another estate. Also fills in any
 * missing cluster ID.
 */
static int check_config(const struct host *host, struct error *err)
{
	enum naming naming;
	int rc = naming_carry_out(host->config, host->estate, &naming, err);

	if (rc == 0 && naming == NAMING_UNKNOWN)
		return reject_unknown_cluster(host->config, config_server(host->config, 0, 0), err);
	for (size_t i = 0; rc == 0 && i < advice_count_clusters(host->config); i++) {
		const char *id = config_cluster_id(host->config, i);
		bool is_known = false;

		rc = estate_knows_cluster(host->estate, id, &is_known, err);
		if (rc == 0 && !is_known)
			rc = reject_unknown_cluster(host->config, id, err);
	}
	return rc;
}

/* The following functions update the client configuration. */

/*
 * Opens the client configuration, and drops the entries that localhsm wrote for clusters that no
 * longer exist. For example, re-creating a container volume can leave such entries behind.
 */
static int open_config(struct join_job *job, struct error *err)
{
	struct app *app = job->app;
	int rc = host_edit_config(&app->host, err);
	const struct lab lab = app_lab(app);
	size_t before;

	if (rc != 0)
		return rc;
	before = advice_count_clusters(lab.config);
	app->renewal.is_own_host = config_is_shared(lab.config);
	rc = renewal_begin(&lab, &app->renewal, err);
	job->n_before = advice_count_clusters(lab.config);
	job->is_changed = job->n_before < before;
	if (rc == 0 && job->is_changed)
		context_warn_after(job->context, "The client configuration was replaced because it "
						 "belonged to a different estate");
	return rc == 0 ? check_config(&app->host, err) : rc;
}

static int join_cluster(
    void *arg, const struct lab *lab, const struct cluster_view *cluster, struct error *err)
{
	struct join_job *job = arg;
	char *ca_file = NULL;
	int rc;

	if (!is_wanted(job, cluster) || !lab_cluster_accepts_clients(cluster))
		return 0;
	rc = lab_join_cluster(lab, cluster, &job->is_changed, &ca_file, err);
	if (ca_file)
		bytes_append(&job->ca_files, ca_file, strlen(ca_file) + 1);
	free(ca_file);
	return rc;
}

/* Extends a configuration that the user wrote for cloudhsm-cli to the other programs. */
static int include_libraries(struct join_job *job, struct error *err)
{
	const struct lab lab = app_lab(job->app);

	job->is_changed |= renewal_add_unconfigured(&lab, &job->app->renewal);
	job->is_changed |= !config_is_shared(lab.config);
	return config_share(lab.config, err);
}

static int configure(struct join_job *job, struct error *err)
{
	int rc = open_config(job, err);

	if (rc == 0)
		rc = client_host_each_cluster(job->app, join_cluster, job, err);
	if (rc == 0 && job->n_usable > 0)
		rc = include_libraries(job, err);
	if (rc == 0 && job->is_changed)
		rc = host_save_config(&job->app->host, err);
	if (rc != 0)
		client_host_remove_ca_files(&job->ca_files);
	return rc;
}

/* The following functions connect this host to a shared database. */

static int accept_invitation(struct join_job *job, const struct args *args, struct error *err)
{
	struct share_request request = sharing_request(job->app, args, job->invitation);
	struct secret database = SECRET_INIT;
	enum share_change change = SHARE_UNCHANGED;
	int rc = sharing_use_environment(&request, &database, err);

	if (rc == 0)
		rc = share_join(&request, &job->view, &change, err);
	if (rc == 0)
		job->share_change = change;
	secret_done(&database);
	return rc;
}

/*
 * Disconnects this host from the shared database after 'localhsm join' fails. A host that was
 * connected before the command ran stays connected. It also keeps its new connection string, which
 * is known to work.
 */
static void undo_join(const struct join_job *job, struct error *err)
{
	struct host *host = &job->app->host;
	struct error ignored = ERROR_INIT;

	if (job->share_change == SHARE_UNCHANGED)
		return;
	if (job->share_change == SHARE_JOINED && share_leave(host->home.estate, &ignored) == 0) {
		job->app->renewal = (struct renewal){.stale = 0};
		host_reset(host);
		return;
	}
	error_after_change(err);
	error_prefix(err, "The database connection string was saved, but the client configuration "
			  "wasn't updated. Fix the following problem, and run 'localhsm join' "
			  "again");
}

/* The following functions print the result and any warnings. */

static bool is_world_readable(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
	       (status.st_mode & S_IROTH) != 0;
}

static void warn_of_missing_keys(struct command_context *context, const struct host *host)
{
	struct bytes lines = BYTES_INIT;
	struct error ignored = ERROR_INIT;

	if (snapshot_list_missing_keys(host->estate, true, &lines, &ignored) == 0 &&
	    lines.len > 0) {
		context_warn_lines_after(context,
		    "Signing keys aren't stored in the shared database, and this host lacks the "
		    "keys "
		    "of the following users:",
		    bytes_text(&lines));
		bytes_clear(&lines);
		bytes_append_text(&lines, "\n  ");
		sharing_append_pack_command(&lines, NULL);
		bytes_append_text(&lines, "\n  ");
		sharing_append_unpack_command(&lines, host->home.estate);
		context_warn_lines_after(context,
		    "If localhsm generated those keys on another host, run the first command "
		    "there, "
		    "unless you already have user-keys.tar. Copy that file here, and run the "
		    "second "
		    "command:",
		    bytes_text(&lines));
	}
	bytes_done(&lines);
}

static void warn(const struct join_job *job)
{
	const struct host *host = &job->app->host;
	struct bytes text = BYTES_INIT;

	if (job->skipped.len > 0) {
		bytes_append_format(&text,
		    "Skipped these clusters because they aren't initialized or have no HSMs: %s",
		    bytes_text(&job->skipped));
		context_warn_after(job->context, bytes_text(&text));
	}
	if (job->n_usable == 0)
		context_warn_after(job->context,
		    "The estate has no usable cluster yet. Run 'localhsm up' to create one, or run "
		    "'localhsm join' again after another host creates one");
	if (job->invitation && is_world_readable(job->invitation))
		context_warn_after(job->context,
		    "Other users can read the invitation file, which contains the estate's "
		    "encryption key. Change the file's mode to 0600, or delete it");
	if (job->view.is_shared)
		warn_of_missing_keys(job->context, host);
	bytes_done(&text);
	advise_several(job->context, host->estate, host->config, job->n_before);
}

static void summarize(const struct join_job *job)
{
	if (job->share_change == SHARE_JOINED)
		context_summarize(job->context,
		    "Joined the shared estate '%s', and configured this host for %zu %s.",
		    job->view.name, COUNTED(job->n_usable, "cluster"));
	else if (job->share_change != SHARE_UNCHANGED)
		context_summarize(job->context,
		    "Updated this host's connection to the shared estate '%s'.", job->view.name);
	else if (job->is_changed)
		context_summarize(job->context, "Configured this host for %zu %s.",
		    COUNTED(job->n_usable, "cluster"));
	else
		context_summarize(
		    job->context, "This host is already configured, so nothing was changed.");
}

static void show(const struct join_job *job, struct reply *reply)
{
	const struct host *host = &job->app->host;

	reply_object(reply, NULL);
	reply_string(reply, "estate", host->home.estate);
	sharing_reply_fill(reply, &job->view);
	reply_string(reply, "config", config_path(host->config));
	reply_bool(reply, "changed", job->is_changed || job->share_change != SHARE_UNCHANGED);
	reply_array(reply, "clusters");
	for (size_t i = 0; i < advice_count_clusters(host->config); i++) {
		reply_object(reply, NULL);
		reply_string(reply, "cluster-id", config_cluster_id(host->config, i));
		reply_string(reply, "ca-file", config_ca_file(host->config, i));
		reply_end(reply);
	}
	reply_end(reply);
	reply_end(reply);
}

static int open_estate(struct host *host, struct error *err)
{
	int rc = host_open_estate(host, false, err);

	if (rc == ERR_ESTATE_MISSING)
		return error_raisef(err, ERR_JOIN,
		    "There is no estate at %s. Set LOCALHSM_HOME to the directory of the estate "
		    "that you want to join, or specify the invitation file that 'localhsm share' "
		    "wrote",
		    host->home.estate);
	return rc;
}

static int check(const struct args *args, struct error *err)
{
	if (args_has(args, OPT_DATABASE) && !args_has(args, OPT_INVITATION))
		return error_raise(err, ERR_USAGE,
		    "'--database <URL>' also requires an invitation file, which contains the "
		    "estate's encryption key: localhsm join <FILE> --database <URL>");
	return sharing_check(args, args_text(args, OPT_INVITATION), err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct join_job job = {.context = context,
	    .app = app,
	    .cluster_id = args_text(args, OPT_CLUSTER_ID),
	    .invitation = args_text(args, OPT_INVITATION),
	    .skipped = BYTES_INIT,
	    .ca_files = BYTES_INIT};
	struct cluster_choice choice;
	int rc = check_host(&app->host.home, err);

	if (rc == 0)
		rc = job.invitation ? accept_invitation(&job, args, err)
				    : share_describe(app->host.home.estate, &job.view, err);
	if (rc == 0)
		rc = open_estate(&app->host, err);
	if (rc == 0)
		rc = estate_resolve_name(app->host.estate, &choice, &job.cluster_id, err);
	if (rc == 0)
		rc = check_estate(&job, err);
	interrupt_hold(&app->host.ports);
	if (rc == 0)
		rc = configure(&job, err);
	if (rc == 0) {
		show(&job, reply);
		summarize(&job);
		warn(&job);
	} else {
		undo_join(&job, err);
	}
	bytes_done(&job.skipped);
	bytes_done(&job.ca_files);
	return rc;
}

const struct command command_join = {
    .path = "join",
    .summary = "Configure this host to use an existing estate",
    .description =
	"Writes this host's client configuration and CA certificate files for the clusters in the "
	"estate that LOCALHSM_HOME points to. Afterward, cloudhsm-cli and the libraries can use "
	"those clusters without any further configuration. Use this command in a container or on "
	"an additional host that shares the estate. Clusters that aren't initialized or have no "
	"HSMs are skipped.\n\n"
	"If you specify an invitation file, the command first connects the LOCALHSM_HOME "
	"directory to the shared estate in PostgreSQL. The directory must not contain a different "
	"estate. The host saves the estate's encryption key and connection string, so it doesn't "
	"need the invitation file again. You can join an estate that has no clusters yet. After "
	"another host creates a cluster, run this command again, with or without the invitation "
	"file. To change the database address or password, run the command again with the "
	"invitation file.",
    .details =
	"If the host is already configured, the command adds any missing clusters, and lets "
	"each library that isn't configured use cloudhsm-cli's clusters. It also "
	"updates outdated IP addresses and restores missing CA certificate files. If a CA "
	"certificate file has its default name but contains the wrong certificate, the command "
	"replaces it. Other settings are kept. If nothing needs to change, no files are written "
	"and the 'changed' output field is false. If the command fails, the configuration is "
	"unchanged and the host doesn't join the estate.\n\n"
	"If 'localhsm up' or 'localhsm join' wrote the existing configuration for a different "
	"estate, this command replaces it. If the configuration was created in another way and "
	"refers to an unknown cluster, the command fails instead of overwriting it. The command "
	"never writes to the directory of a real AWS Client SDK installation.",
    OPTIONS(options),
    EXAMPLES({
	{"Configure this host for all of the simulated clusters", "join"},
	{"Use an estate that another host has shared", "join team.json"},
    }),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .check = check,
    .run = run,
};
