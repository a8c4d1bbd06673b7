/* Implements 'localhsm env', which prints shell commands that export library paths and cluster IDs.
 */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "lab/run.h"
#include "localhsm/cluster-name.h"

#include <string.h>
#include <unistd.h>

#define CLUSTER_PREFIX "LOCALHSM_CLUSTER_"
#define VARIABLE_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct variable {
	char name[sizeof(CLUSTER_PREFIX) + (size_t)4 * TAG_VALUE_MAX];
};

/* Returns the variable for a cluster. Its name is empty if the cluster is deleted or has no name.
 */
static struct variable variable_of(const struct named_cluster *cluster)
{
	struct variable variable = {""};
	size_t len = strlen(CLUSTER_PREFIX);

	if (cluster->is_deleted || cluster->name[0] == '\0')
		return variable;
	memcpy(variable.name, CLUSTER_PREFIX, len);
	for (const char *at = cluster->name; *at != '\0' && len + 1 < sizeof(variable.name); at++) {
		const int upper = *at >= 'a' && *at <= 'z' ? *at - 'a' + 'A' : *at;

		variable.name[len++] = (char)(strchr(VARIABLE_CHARACTERS, upper) ? upper : '_');
	}
	return variable;
}

/* Appends an export command. Unlike $'...', single quotes work in every POSIX shell. */
static int export(void *script, const char *variable, const char *value, struct error *err UNUSED)
{
	bytes_append_format(script, "export %s='", variable);
	for (; *value != '\0'; value++) {
		if (*value == '\'')
			bytes_append_text(script, "'\\''");
		else
			bytes_append_char(script, *value);
	}
	bytes_append_text(script, "'\n");
	return 0;
}

/*
 * Counts the clusters whose names map to the variable, and appends their IDs to 'ids'. Sets *first
 * to the index of the first such cluster.
 */
static size_t find_users_of(
    const struct cluster_names *clusters, const char *variable, size_t *first, struct bytes *ids)
{
	size_t count = 0;

	for (size_t i = 0; i < clusters->count; i++) {
		if (strcmp(variable_of(&clusters->at[i]).name, variable) != 0)
			continue;
		if (count++ == 0)
			*first = i;
		bytes_append_format(ids, "%s%s", count > 1 ? ", " : "", clusters->at[i].id);
	}
	return count;
}

static void warn_of_collision(
    struct command_context *context, const char *variable, const char *ids)
{
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text,
	    "%s is not set, because the names of these clusters all map to that variable: %s. To "
	    "rename a cluster, run 'localhsm cloudhsmv2 tag-resource --resource-id <CLUSTER ID> "
	    "--region <REGION> --tag-list Key=Name,Value=<NAME>'",
	    variable, ids);
	context_warn_after(context, bytes_text(&text));
	bytes_done(&text);
}

static void warn_of_unnamed(struct command_context *context, const char *cluster_id)
{
	const struct app *app = context->app;
	struct bytes text = BYTES_INIT, command = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	char region[REGION_MAX + 1] = "<REGION>";

	(void)!estate_region_of(app->host.estate, cluster_id, region, &ignored);
	bytes_append_format(&text,
	    "No variable is set for %s, because it has no name. To name the cluster, run:",
	    cluster_id);
	bytes_append_format(&command,
	    "\n  localhsm cloudhsmv2 tag-resource --resource-id %s --region %s --tag-list "
	    "Key=Name,Value=<NAME>",
	    cluster_id, region);
	context_warn_lines_after(context, bytes_text(&text), bytes_text(&command));
	bytes_done(&text);
	bytes_done(&command);
}

static int export_clusters(struct command_context *context, const struct cluster_names *clusters,
    struct bytes *script, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < clusters->count; i++) {
		const struct variable variable = variable_of(&clusters->at[i]);
		struct bytes ids = BYTES_INIT;
		size_t first = 0;

		if (variable.name[0] == '\0' && !clusters->at[i].is_deleted)
			warn_of_unnamed(context, clusters->at[i].id);
		if (variable.name[0] == '\0')
			continue;
		if (find_users_of(clusters, variable.name, &first, &ids) == 1)
			rc = export(script, variable.name, clusters->at[i].id, err);
		else if (first == i)
			warn_of_collision(context, variable.name, bytes_text(&ids));
		bytes_done(&ids);
	}
	return rc;
}

/* Unsets the variables from an earlier run, which might refer to clusters that no longer exist. */
static void unset_old_variables(struct bytes *script)
{
	for (char **entry = environ; entry && *entry; entry++) {
		const size_t len = strspn(*entry, VARIABLE_CHARACTERS);

		if (starts_with(*entry, CLUSTER_PREFIX) && starts_with(*entry + len, "=cluster-"))
			bytes_append_format(script, "unset %.*s\n", (int)len, *entry);
	}
}

static int read_clusters(struct host *host, struct cluster_names *clusters, struct error *err)
{
	const int rc = host_open_estate(host, false, err);

	if (rc != ERR_ESTATE_MISSING)
		return rc == 0 ? cluster_names_read(estate_store(host->estate), clusters, err) : rc;
	error_clear(err);
	return 0;
}

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct cluster_names clusters = {.count = 0};
	struct bytes script = BYTES_INIT;
	char programs[PATH_MAX];
	int rc = read_clusters(&app->host, &clusters, err);

	unset_old_variables(&script);
	if (rc == 0 && host_program_directory(programs))
		rc = run_each_library(programs, export, &script, err);
	if (rc == 0)
		rc = export_clusters(context, &clusters, &script, err);
	if (rc == 0 && output_is_terminal())
		context_hint_lines_after(context,
		    "To set these variables in your shell, run:", "\n  eval \"$(localhsm env)\"");
	if (rc == 0)
		reply_document(reply, &script);
	bytes_done(&script);
	cluster_names_done(&clusters);
	return rc;
}

const struct command command_env = {
    .path = "env",
    .summary = "Print shell variables for cluster IDs and library paths",
    .description =
	"Prints commands that set variables in a POSIX shell, such as bash or zsh. The output "
	"contains no secrets. To set the variables, run:\n\n"
	"  eval \"$(localhsm env)\"\n\n"
	"Each named cluster gets a variable that contains its ID, because cloudhsm-cli and the AWS "
	"CLI don't accept names. For example, the variable for the name 'blue' is "
	"LOCALHSM_CLUSTER_BLUE. Letters are converted to uppercase, and anything other than a "
	"letter or digit becomes an underscore. If several names map to one variable, the command "
	"prints a warning and leaves that variable unset. If a cluster has no name, a warning "
	"shows the command that sets its Name tag. Run the command again after you create "
	"or delete a cluster.\n\n"
	"The command also exports the path of each installed library, as 'localhsm run' does: "
	"LOCALHSM_PKCS11_MODULE, LOCALHSM_JCE_JAR, LOCALHSM_OPENSSL_ENGINE, and "
	"LOCALHSM_OPENSSL_PROVIDER.",
    EXAMPLES({{"Print the commands that export the variables", "env"}}),
    .style = ANSWER_TEXT,
    .run = run,
};
