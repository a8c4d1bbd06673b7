/*
 * Determines which cluster and user a piece of saved output belongs to. The output itself
 * identifies neither, so this file examines the saved command lines and the file paths.
 */
#include "lab/inventory-reader/private.h"

#include <ctype.h>

#define ID_CHARACTERS_MIN 11 /* Minimum length of a cluster ID after its "cluster-" prefix. */

static const char cluster_prefix[] = "cluster-";

/*
 * Copies the word that follows 'option' in a command line. The result is empty if that word is a
 * shell variable. Returns false if the line doesn't contain 'option'.
 */
static bool copy_argument(const char *line, const char *option, char *to, size_t size)
{
	const char *at = strstr(line, option);
	size_t len = 0;

	if (!at)
		return false;
	at += strlen(option);
	at += strspn(at, " ='\"");
	for (;
	    len + 1 < size && (isalnum((unsigned char)at[len]) || at[len] == '_' || at[len] == '-');
	    len++)
		to[len] = at[len];
	to[len] = '\0';
	return true;
}

bool reader_is_cluster_id(const char *text, size_t len)
{
	const size_t start = strlen(cluster_prefix);

	return starts_with(text, cluster_prefix) && len >= start + ID_CHARACTERS_MIN &&
	       len <= RESOURCE_ID_MAX &&
	       start + strspn(text + start, "abcdefghijklmnopqrstuvwxyz" READER_DIGITS) == len;
}

/*
 * Tracks whether the current 'key list' or findKey command has a filter. A --filter option may be
 * on a continuation line.
 */
static void read_filter(struct reader_source *source, const char *line)
{
	const char *options = source->command_continues ? line : strstr(line, "key list");
	const char *find_key = strstr(line, "findKey");

	if ((options && !source->command_continues) || find_key) {
		source->is_filtered = false;
		source->list_commands++;
	}
	if ((options && strstr(options, "--filter")) ||
	    (find_key && *reader_skip_blanks(find_key + strlen("findKey")) == '-'))
		source->is_filtered = true;
	source->command_continues = options && line[0] != '\0' && line[strlen(line) - 1] == '\\';
}

void reader_read_command(struct reader_source *source, const char *line)
{
	char *id = source->cluster_id;

	copy_argument(line, "CLOUDHSM_PIN", source->login, sizeof(source->login));
	if (strstr(line, "loginHSM"))
		copy_argument(line, " -s ", source->login, sizeof(source->login));
	if (strstr(line, "cloudhsm-cli "))
		source->session_cluster_id[0] = '\0';
	if (strstr(line, "cloudhsm-cli ") || strstr(line, "aws-cloudhsm")) {
		memcpy(id, source->session_cluster_id, sizeof(source->cluster_id));
		/* A prompt can come between a filtered command and its output. */
		source->may_be_filtered |= source->is_filtered && source->list_commands > 0;
		source->is_filtered = false;
	}
	if (copy_argument(line, "--cluster-id", id, sizeof(source->cluster_id)) &&
	    !reader_is_cluster_id(id, strlen(id)))
		id[0] = '\0';
	if (strstr(line, " interactive"))
		memcpy(source->session_cluster_id, id, sizeof(source->cluster_id));
	read_filter(source, line);
}

bool reader_has_word(const char *path, const char *name)
{
	const size_t len = strlen(name);

	for (const char *at = path; len > 0 && (at = strcasestr(at, name)); at++) {
		if ((at == path || !isalnum((unsigned char)at[-1])) &&
		    !isalnum((unsigned char)at[len]))
			return true;
	}
	return false;
}

const struct listed_user *reader_user_of_path(
    const struct listed_cluster *cluster, const char *path)
{
	const struct listed_user *found = NULL;

	/*
	 * Search the path for each username. If one matching name contains another, prefer the
	 * longer one, such as "app_2" over "app". If two unrelated names match, return NULL.
	 */
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct listed_user *user = &cluster->users[i];

		if (!reader_has_word(path, user->name) ||
		    (found && strstr(found->name, user->name)))
			continue;
		if (found && !strstr(user->name, found->name))
			return NULL;
		found = user;
	}
	return found;
}

/*
 * Finds a cluster ID in a file path. It prefers the ID of a known cluster, and otherwise uses a
 * directory name that has the form of a cluster ID.
 */
static void find_id(
    const struct saved_inventory *saved, const char *path, char id[RESOURCE_ID_MAX + 1])
{
	for (size_t i = 0; i < saved->n_clusters; i++) {
		if (reader_has_word(path, saved->clusters[i].cluster_id)) {
			memcpy(id, saved->clusters[i].cluster_id, RESOURCE_ID_MAX + 1);
			return;
		}
	}
	for (const char *end; (end = strchr(path, '/')); path = end + 1) {
		size_t len = (size_t)(end - path);

		if (reader_is_cluster_id(path, len)) {
			memcpy(id, path, len);
			id[len] = '\0';
		}
	}
}

static void record_assumed_folder(
    struct saved_inventory *saved, struct reader_evidence *evidence, const char *path)
{
	const char *folder = pool_copy(&saved->pool, path, strcspn(path, "/"));

	if (strcmp(folder, path) != 0 && strcmp(folder, "cluster") != 0 &&
	    !reader_is_in_unnamed_folder(path))
		reader_add_text(saved, &evidence->folders, &evidence->n_folders, folder);
}

struct listed_cluster *reader_source_cluster(struct reader_source *source)
{
	struct saved_inventory *saved = source->saved;
	struct listed_cluster *cluster;
	char id[RESOURCE_ID_MAX + 1];

	source->has_list = true;
	memcpy(id, source->cluster_id, sizeof(id));
	cluster = id[0] == '\0' ? reader_cluster_of_folder(source->reader, source->path) : NULL;
	if (cluster)
		return cluster;
	if (id[0] == '\0')
		find_id(saved, source->path, id);
	cluster = id[0] == '\0' && saved->n_clusters == 1 ? saved->clusters
							  : saved_inventory_find_cluster(saved, id);
	/*
	 * Clusters normally come from the saved describe-clusters output. If that output is
	 * missing, add a cluster when the first file that belongs to it is read.
	 */
	if (!cluster &&
	    (!saved->clusters || (id[0] != '\0' && !saved->clusters->evidence->is_described)))
		cluster = reader_add_cluster(saved, id);
	if (!cluster)
		reader_report(source, FINDING_NO_CLUSTER, 0);
	else if (id[0] == '\0')
		record_assumed_folder(saved, cluster->evidence, source->path);
	return cluster;
}
