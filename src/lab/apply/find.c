/* Compares the declared clusters and users with the ones that already exist. */
#include "lab/apply/find.h"

#include "base/error.h"
#include "lab/apply/kms.h"
#include "lab/apply/network.h"
#include "localhsm/client.h"
#include "localhsm/cluster-name.h"
#include "localhsm/kept-key.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* The following functions match the declared clusters with existing clusters. */

static bool is_deleted(const struct cluster_view *view)
{
	return view->state == CLUSTER_DELETED || view->state == CLUSTER_DELETE_IN_PROGRESS;
}

static int check_existing_cluster(
    const struct declared_cluster *cluster, const struct cluster_view *view, struct error *err)
{
	if (view->type != cluster->type)
		return place_refuse_member(&cluster->place, "hsm-type", err,
		    "cluster %s has HSM type %s, and this command cannot change the HSM type",
		    view->cluster_id, hsm_type_name(view->type));
	if (view->mode != cluster->mode)
		return place_refuse_member(&cluster->place, "mode", err,
		    "cluster %s is in %s mode, and a cluster's FIPS mode cannot be changed",
		    view->cluster_id, cluster_mode_name(view->mode));
	if (view->state != CLUSTER_ACTIVE)
		return place_refuse(&cluster->place, err,
		    "cluster %s is in the %s state, but must be ACTIVE", view->cluster_id,
		    cluster_state_name(view->state));
	if (view->n_hsms > cluster->hsms)
		return place_refuse_member(&cluster->place, "hsms", err,
		    "cluster %s already has %zu HSMs, which is more than the file specifies. This "
		    "command doesn't delete HSMs",
		    view->cluster_id, view->n_hsms);
	return 0;
}

/*
 * Sets *is_unused to true if the cluster was created from a backup and has never had an HSM. Adding
 * a cluster's first HSM creates a backup, so a cluster with no HSMs and no backups of its own has
 * never had one.
 */
static int find_unused_clone(
    struct estate *estate, const struct cluster_view *view, bool *is_unused, struct error *err)
{
	const char *id = view->cluster_id;
	const struct describe_backups_request request = {.cluster_ids = &id, .n_cluster_ids = 1};
	struct backup_view *backups = NULL;
	char *next_token = NULL;
	size_t count = 0;
	int rc;

	*is_unused = false;
	if (view->source_backup_id[0] == '\0' || view->n_hsms > 0)
		return 0;
	rc = estate_describe_backups(estate, &request, &backups, &count, &next_token, err);
	*is_unused = rc == 0 && count == 0;
	backup_views_free(backups, count);
	free(next_token);
	return rc;
}

/*
 * Sets *is_unfinished to true if a cluster's setup was never completed, for example because a
 * command was interrupted. Such a cluster contains no data, so it is safe to delete. A cluster in
 * the INITIALIZE_IN_PROGRESS state is excluded, because its HSM can't be deleted.
 */
static int find_unfinished(
    struct estate *estate, const struct cluster_view *view, bool *is_unfinished, struct error *err)
{
	if (view->state == CLUSTER_ACTIVE)
		return find_unused_clone(estate, view, is_unfinished, err);
	*is_unfinished = view->state == CLUSTER_CREATE_IN_PROGRESS ||
			 view->state == CLUSTER_UNINITIALIZED || view->state == CLUSTER_INITIALIZED;
	return 0;
}

static int record_cluster(struct estate *estate, struct declared_cluster *cluster,
    const struct cluster_view *view, struct error *err)
{
	bool has_unfinished = cluster->unfinished_id[0] != '\0', is_unfinished = false;
	int rc;

	if (cluster->is_there || has_unfinished)
		return place_refuse_member(&cluster->place, "name", err,
		    "clusters %s and %s both have this Name tag",
		    has_unfinished ? cluster->unfinished_id : cluster->cluster_id,
		    view->cluster_id);
	rc = find_unfinished(estate, view, &is_unfinished, err);
	if (rc != 0)
		return rc;
	if (is_unfinished) {
		cluster->hsms_there = view->n_hsms;
		memcpy(cluster->unfinished_id, view->cluster_id, sizeof(cluster->unfinished_id));
		return 0;
	}
	rc = check_existing_cluster(cluster, view, err);
	if (rc != 0)
		return rc;
	cluster->is_there = true;
	cluster->hsms_there = view->n_hsms;
	memcpy(cluster->cluster_id, view->cluster_id, sizeof(cluster->cluster_id));
	return 0;
}

struct search {
	struct estate *estate;
	struct lab_plan *plan;
};

static int match_cluster(void *context, const struct cluster_view *view, struct error *err)
{
	const struct search *search = context;
	struct lab_plan *plan = search->plan;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < plan->n_clusters && !is_deleted(view); i++) {
		if (strcmp(cluster_name_in(view->tags, view->n_tags), plan->clusters[i].name) == 0)
			rc = record_cluster(search->estate, &plan->clusters[i], view, err);
	}
	return rc;
}

/*
 * Rejects a new cluster that has the name of a cluster in another Region. If the file doesn't
 * specify a Region, its author probably means that cluster.
 */
static int check_other_regions(
    struct estate *estate, const struct lab_plan *plan, struct error *err)
{
	struct cluster_names names = {.count = 0};
	int rc = cluster_names_read(estate_store(estate), &names, err);

	for (size_t i = 0; rc == 0 && i < names.count; i++) {
		const struct named_cluster *other = &names.at[i];
		const size_t index = declared_find_cluster(plan, other->name);
		char region[REGION_MAX + 1];

		if (other->is_deleted || index == PLAN_NONE || plan->clusters[index].is_there)
			continue;
		rc = estate_region_of(estate, other->id, region, err);
		if (rc == 0 && region[0] != '\0' && strcmp(region, plan->region) != 0)
			rc = place_refuse_member(&plan->clusters[index].place, "name", err,
			    "cluster %s in Region %s already has this name, but the file's Region "
			    "defaults to %s. To use that cluster, add \"region\": \"%s\" at the "
			    "top level of the file. To create another cluster, choose another name",
			    other->id, region, plan->region, region);
	}
	cluster_names_done(&names);
	return rc;
}

/* The following functions compare the declared users with the existing users. */

static int match_user(const struct user_view *view, struct declared_user *user, struct error *err)
{
	if (strcasecmp(view->username, user->username) != 0)
		return 0;
	if (view->role != user->role)
		return place_refuse_member(&user->place, "role", err,
		    "user %s has the role %s, and a user's role cannot be changed", user->username,
		    user_role_name(view->role));
	/*
	 * Treat a user who is missing from some HSMs as new. Creating the user again repairs those
	 * HSMs.
	 */
	user->is_there = view->cluster_coverage == COVERAGE_FULL;
	user->has_other_password = view->locked != USER_UNLOCKED;
	user->is_registered = view->quorum != STRATEGY_NONE;
	user->has_mfa = view->mfa != STRATEGY_NONE;
	return 0;
}

static int find_users(
    struct connection *connection, struct declared_cluster *cluster, struct error *err)
{
	struct user_view *views = NULL;
	size_t count = 0;
	int rc = user_list(connection, &views, &count, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = match_user(&views[i], &cluster->admin, err);
		for (size_t j = 0; rc == 0 && j < cluster->n_users; j++)
			rc = match_user(&views[i], &cluster->users[j], err);
	}
	free(views);
	return rc;
}

/*
 * Tests the declared password by logging in as the user. For a user with MFA, the test also
 * requires the user's private key.
 */
static int test_password(
    const char *home, struct connection *connection, struct declared_user *user, struct error *err)
{
	int rc;

	/*
	 * If KMS manages the user's password, don't test or reset it. A failed login would count
	 * toward a lockout, and a new password would prevent KMS from logging in.
	 */
	if (user->is_left_to_kms) {
		user->is_untried = !user->is_there || user->has_other_password;
		user->is_there = true;
		user->has_other_password = false;
		return 0;
	}
	if (!user->is_there || user->has_other_password)
		return 0;
	rc = kept_key_login(connection, home, user->username, user->role, &user->password, err);
	if (rc == 0)
		return client_logout(connection, err);
	user->has_other_password = rc == ERR_CREDENTIALS;
	user->is_untried = rc == ERR_MFA_REQUIRED;
	if (rc != ERR_CREDENTIALS && rc != ERR_MFA_REQUIRED)
		return place_blame(&user->place, NULL, err);
	error_clear(err);
	return 0;
}

/*
 * Rejects two kinds of changes that 'localhsm apply' can't make:
 * - Changes that need quorum approval.
 * - New keys for a user who has MFA enabled, if localhsm doesn't have the user's MFA key.
 */
static int check_required_approvals(const struct declared_cluster *cluster, struct error *err)
{
	const struct place quorum = {.within = &cluster->place, .name = "quorum-values"};
	unsigned users = cluster->quorum_there[QUORUM_USER];
	unsigned values = cluster->quorum_there[QUORUM_QUORUM];

	for (size_t i = 0; users > QUORUM_OFF && i < cluster->n_users; i++) {
		const struct declared_user *user = &cluster->users[i];

		if (!user->is_there || user->has_other_password)
			return place_refuse(&user->place, err,
			    "creating or changing a user in cluster %s requires approval from %u "
			    "admins" APPROVAL_ADVICE,
			    cluster->cluster_id, users);
	}
	for (enum quorum_service i = 0; values > QUORUM_OFF && i < QUORUM_VALUES; i++) {
		if (cluster->quorum[i] != 0 && cluster->quorum[i] != cluster->quorum_there[i])
			return place_refuse_member(&quorum, quorum_service_name(i), err,
			    "the current quorum value is %u, and changing it requires approval "
			    "from %u admins" APPROVAL_ADVICE,
			    cluster->quorum_there[i], values);
	}
	for (size_t i = 0; cluster->source == PLAN_NONE && i < cluster->n_keys; i++) {
		const struct declared_user *owner = &cluster->users[cluster->keys[i].owner];

		if (!cluster->keys[i].halves[0].is_there && owner->has_mfa && owner->is_untried)
			return place_refuse_member(&cluster->keys[i].place, "owner", err,
			    "can't log in as user %s, because that user has MFA enabled and "
			    "localhsm doesn't have the MFA key",
			    owner->username);
	}
	return 0;
}

/* The following functions look up the users and keys in a cluster. */

static int find_as_admin(const char *home, struct connection *connection,
    struct declared_cluster *cluster, struct error *err)
{
	int rc =
	    kept_key_login(connection, home, "admin", ROLE_ADMIN, &cluster->admin.password, err);

	if (rc == ERR_CREDENTIALS)
		return place_refuse_member(&cluster->place, "admin-password", err,
		    "this password doesn't match the password of the admin user in cluster %s",
		    cluster->cluster_id);
	if (rc != 0)
		return place_blame(&cluster->place, "admin-password", err);
	rc = apply_find_keys(connection, cluster, err);
	return rc == 0 ? client_logout(connection, err) : rc;
}

int apply_find_contents(
    const char *home, struct client *client, struct declared_cluster *cluster, struct error *err)
{
	struct connection *connection = NULL;
	struct quorum_values quorum;
	int rc = client_connect(client, cluster->cluster_id, &connection, err);

	if (rc == 0)
		rc = quorum_get_values(connection, &quorum, err);
	if (rc != 0)
		return place_blame(&cluster->place, NULL, err);
	memcpy(cluster->quorum_there, quorum.values, sizeof(cluster->quorum_there));
	rc = find_users(connection, cluster, err);
	if (rc == 0)
		rc = find_as_admin(home, connection, cluster, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++)
		rc = test_password(home, connection, &cluster->users[i], err);
	return rc == 0 ? check_required_approvals(cluster, err) : rc;
}

/* Validates the declaration of a cluster that doesn't exist yet. */
static int check_new_cluster(
    const struct lab_plan *plan, const struct declared_cluster *cluster, struct error *err)
{
	const struct place quorum = {.within = &cluster->place, .name = "quorum-values"};
	const struct declared_cluster *source =
	    cluster->source == PLAN_NONE ? NULL : &plan->clusters[cluster->source];
	unsigned admins = 1;

	/*
	 * A clone gets its admin password from a backup of the source cluster. If both clusters are
	 * being created now, their declared passwords must therefore match. An existing source
	 * cluster is exempt, because its backup may contain an older password.
	 */
	if (source && !source->is_there &&
	    !secret_equal(&cluster->admin.password, &source->admin.password))
		return place_refuse_member(&cluster->place, "admin-password", err,
		    "the password must match the admin password of the source cluster, %s",
		    source->name);

	for (size_t i = 0; i < cluster->n_users; i++)
		admins += cluster->users[i].role == ROLE_ADMIN;
	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++) {
		if (cluster->quorum[i] > admins && !source)
			return place_refuse_member(&quorum, quorum_service_name(i), err,
			    "this quorum value requires %u admins, but the cluster has only %u. "
			    "Add admins to the 'users' field",
			    cluster->quorum[i], admins);
	}
	if (cluster->n_keys > 0 && cluster->hsms < 2)
		return place_refuse_member(&cluster->place, "hsms", err,
		    "a cluster with keys needs at least two HSMs to pass the client's key "
		    "availability check");
	return 0;
}

/* The following functions check the service quotas. */

/*
 * Adds a declared cluster and its new HSMs to the quota usage. If the cluster replaces one whose
 * setup was never completed, it takes over that cluster's share of the quotas.
 */
static void add_quota_usage(const struct declared_cluster *cluster, struct estate_quotas *quotas)
{
	quotas->clusters_used += !cluster->is_there && cluster->unfinished_id[0] == '\0';
	quotas->hsms_used += cluster->hsms;
	quotas->hsms_used -= cluster->hsms_there;
}

/*
 * Checks that creating a cluster and its HSMs wouldn't exceed the service quotas. 'used' is the
 * quota usage after this cluster and all earlier clusters in the input file are created. 'needed'
 * is the usage after all clusters are created. The error message suggests it as the new quota.
 */
static int check_quota(const struct declared_cluster *cluster, const char *region,
    const struct estate_quotas *used, const struct estate_quotas *needed, struct error *err)
{
	if (used->clusters_used > used->clusters && !cluster->is_there)
		return place_refuse(&cluster->place, err,
		    "creating this cluster would exceed the quota for clusters in Region %s, which "
		    "is %" PRIu64 ". Run 'localhsm set quota-clusters --number %" PRIu64 "' first",
		    region, used->clusters, needed->clusters_used);
	if (cluster->hsms <= cluster->hsms_there)
		return 0;
	if (cluster->hsms > used->hsms_per_cluster)
		return place_refuse_member(&cluster->place, "hsms", err,
		    "this number of HSMs would exceed the quota for HSMs per cluster, which is "
		    "%" PRIu64 ". Run 'localhsm set quota-hsms-per-cluster --number %" PRIu64
		    "' first",
		    used->hsms_per_cluster, cluster->hsms);
	if (used->hsms_used > used->hsms)
		return place_refuse_member(&cluster->place, "hsms", err,
		    "adding these HSMs would exceed the quota for HSMs in Region %s, which is "
		    "%" PRIu64 ". Run 'localhsm set quota-hsms --number %" PRIu64 "' first",
		    region, used->hsms, needed->hsms_used);
	return 0;
}

static int check_quotas(const struct lab *lab, const struct lab_plan *plan, struct error *err)
{
	struct estate_quotas used, needed;
	int rc = estate_quotas(lab->estate, &used, err);

	if (rc != 0)
		return rc;
	needed = used;
	for (size_t i = 0; i < plan->n_clusters; i++)
		add_quota_usage(&plan->clusters[i], &needed);
	for (size_t i = 0; rc == 0 && i < plan->n_clusters; i++) {
		add_quota_usage(&plan->clusters[i], &used);
		rc = check_quota(
		    &plan->clusters[i], estate_chosen_region(lab->estate), &used, &needed, err);
	}
	return rc;
}

/* The following functions add existing clusters to the client configuration. */

static int configure_existing_clusters(
    const struct lab *lab, struct lab_plan *plan, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < plan->n_clusters; i++) {
		struct declared_cluster *cluster = &plan->clusters[i];

		if (cluster->is_there &&
		    lab_enter_cluster(lab, cluster->cluster_id, &cluster->ca_file, err) != 0)
			rc = place_blame(&cluster->place, NULL, err);
	}
	return rc;
}

/* Deletes the new CA files after a failure. No saved configuration refers to them yet. */
static void remove_new_ca_files(const struct lab_plan *plan)
{
	for (size_t i = 0; i < plan->n_clusters; i++) {
		if (plan->clusters[i].ca_file)
			(void)unlink(plan->clusters[i].ca_file);
	}
}

int apply_find(const struct lab *lab, struct lab_plan *plan, struct error *err)
{
	struct search search = {lab->estate, plan};
	struct client *client = NULL;
	int rc = estate_each_cluster(lab->estate, match_cluster, &search, err);

	if (rc == 0 && !plan->has_region)
		rc = check_other_regions(lab->estate, plan, err);
	for (size_t i = 0; rc == 0 && i < plan->n_clusters; i++) {
		if (!plan->clusters[i].is_there)
			rc = check_new_cluster(plan, &plan->clusters[i], err);
	}
	if (rc == 0)
		rc = check_quotas(lab, plan, err);
	if (rc == 0)
		rc = apply_find_networks(lab, plan, err);
	if (rc == 0 && plan->kms)
		rc = apply_find_kms(lab, plan, err);
	if (rc == 0)
		rc = configure_existing_clusters(lab, plan, err);
	if (rc == 0)
		rc = client_new(estate_store(lab->estate), lab->config, lab->ports, &client, err);
	for (size_t i = 0; rc == 0 && i < plan->n_clusters; i++) {
		if (plan->clusters[i].is_there)
			rc = apply_find_contents(lab->home, client, &plan->clusters[i], err);
	}
	client_free(client);
	if (rc != 0)
		remove_new_ca_files(plan);
	return rc;
}
