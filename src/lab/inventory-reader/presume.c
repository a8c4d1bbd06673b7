/*
 * Fills in default values for the cluster settings that are missing from the saved command output,
 * and reports each value that it assumes.
 */
#include "lab/inventory-reader/private.h"

#include "localhsm/hsm-rules.h"

static void assume_user(struct saved_inventory *saved, struct listed_cluster *cluster,
    const char *username, enum user_role role, const char *reason)
{
	char name[READER_NAME_SIZE];

	if (username[0] == '\0' || reader_find_user(cluster, username))
		return;
	reader_add_user(
	    saved, cluster, username, &(struct listed_user){.role = role, .is_presumed = true});
	reader_gap_presumed(saved, cluster, reader_user_name(username, name), "%s", reason);
}

static void assume_users(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	static const char has_keys[] = "this user has access to keys but is missing from the 'user "
				       "list' output. Only crypto users can have keys, so localhsm "
				       "assumes that role";
	bool has_admin = false;

	if (!cluster->evidence->has_users)
		reader_gap_presumed(saved, cluster, "users",
		    "the inventory doesn't have the complete 'user list' output, so some users "
		    "and their keys might be missing");
	for (size_t i = 0; i < cluster->n_users; i++)
		has_admin = has_admin || cluster->users[i].role == ROLE_ADMIN;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_view *key = &cluster->keys[i].view;

		assume_user(saved, cluster, key->owner, ROLE_CRYPTO_USER, has_keys);
		for (size_t j = 0; j < key->n_sharees; j++)
			assume_user(
			    saved, cluster, key->sharees[j].username, ROLE_CRYPTO_USER, has_keys);
	}
	if (!has_admin)
		assume_user(saved, cluster, "admin", ROLE_ADMIN,
		    "the cluster's inventory doesn't show any user with the admin role. Every "
		    "active cluster has an admin, so localhsm assumes that a user named 'admin' "
		    "exists");
}

static void assume_hardware(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	const struct reader_evidence *evidence = cluster->evidence;

	if (!evidence->is_described)
		reader_gap_presumed(saved, cluster, "cluster",
		    "the cluster is missing from the 'describe-clusters' output, so the simulated "
		    "HSMs get new IDs and IP addresses");
	if (!evidence->has_type)
		reader_gap_presumed(saved, cluster, "HSM type",
		    "the cluster's HSM type is missing or unrecognized, so localhsm assumes that "
		    "the type is %s",
		    hsm_type_name(cluster->type));
	if (!evidence->has_mode && hsm_type_has_mode(cluster->type, CLUSTER_MODE_NON_FIPS))
		reader_gap_presumed(saved, cluster, "mode",
		    "localhsm can't tell whether the cluster is in FIPS mode, so it assumes %s "
		    "mode. Add the output of 'cluster hsm-info' to the inventory",
		    cluster_mode_name(cluster->mode));
	if (cluster->n_hsms > 0) {
		if (evidence->n_serials > cluster->n_hsms)
			reader_gap(saved, cluster, "HSMs",
			    "'cluster hsm-info' shows %zu HSMs, but 'describe-clusters' shows only "
			    "%zu. Make sure that all files are current and come from the same "
			    "cluster",
			    evidence->n_serials, cluster->n_hsms);
		return;
	}
	if (evidence->n_serials == 0)
		reader_gap_presumed(saved, cluster, "HSMs",
		    "the inventory doesn't show any HSMs, so the twin gets one HSM with a new ID");
	else if (evidence->is_described)
		reader_gap_presumed(saved, cluster, "HSMs",
		    "the HSMs' IDs and IP addresses are missing from the 'describe-clusters' "
		    "output, so the simulated HSMs get new IDs and IP addresses");
	for (size_t i = 0; i == 0 || i < evidence->n_serials; i++)
		POOL_ADD(&saved->pool, cluster->hsms, cluster->n_hsms);
}

/* Derives the Region by removing the final letter from an Availability Zone name. */
static void find_region(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	const char *zone = cluster->n_subnets > 0 ? cluster->subnets[0].zone
			   : cluster->n_hsms > 0  ? cluster->hsms[0].zone
						  : "";
	size_t len = strlen(zone);

	if (len > 1 && len - 1 < sizeof(cluster->region)) {
		memcpy(cluster->region, zone, len - 1);
		cluster->shown |= SHOWN_REGION;
		return;
	}
	reader_copy_text(estate_region_at(0), cluster->region, sizeof(cluster->region));
	reader_note(saved, cluster, "region",
	    "the inventory doesn't show the cluster's Region, so localhsm assumes that the Region "
	    "is %s",
	    cluster->region);
}

static void assume_policies(struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	const unsigned needed = 1U << QUORUM_USER | 1U << QUORUM_QUORUM;
	size_t approvers = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		approvers += cluster->users[i].role == ROLE_ADMIN && cluster->users[i].quorum;
	if ((cluster->evidence->quorum_services & needed) != needed) {
		(approvers >= QUORUM_MIN ? reader_gap : reader_note)(saved, cluster,
		    "quorum values",
		    "the inventory is missing the output of 'quorum token-sign "
		    "list-quorum-values'. The equivalent Client SDK 3 commands are 'getMValue 3' "
		    "and 'getMValue 4'. If a service's quorum value is missing, localhsm assumes "
		    "that the service doesn't require quorum approval");
		reader_mark_cause(saved, GAP_PRESUMED);
	}
	if (!cluster->evidence->has_anchors && cluster->type != HSM_TYPE_HSM1_MEDIUM)
		reader_note(saved, cluster, "trust anchors",
		    "the inventory is missing the output of 'cluster mtls list-trust-anchors', so "
		    "localhsm assumes that there are no trust anchors");
}

/*
 * Adds notes for the user if the real cluster enforces mutual TLS or has a KMS key store. A twin
 * does neither, so that it works without real client certificates or KMS.
 */
static void note_mtls_and_key_stores(
    struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	if (!(cluster->shown & SHOWN_MTLS))
		reader_note(saved, cluster, "mutual TLS",
		    "the inventory is missing the output of 'cluster mtls get-enforcement', so "
		    "localhsm can't tell whether the cluster enforces mutual TLS");
	else if (cluster->mtls_level != MTLS_NONE)
		reader_note(saved, cluster, "mutual TLS", "%s",
		    cluster->mtls_level == MTLS_CLUSTER
			? "the real cluster enforces mutual TLS, but the twin doesn't require a "
			  "client certificate"
			: "some of the real cluster's HSMs enforce mutual TLS, but the twin "
			  "doesn't require a client certificate");
	for (size_t i = 0; i < cluster->n_key_stores; i++)
		reader_note(saved, cluster, cluster->key_stores[i].id,
		    "this KMS custom key store uses the real cluster, but localhsm doesn't copy "
		    "key stores to the twin");
}

static bool shows_quorum(const struct listed_cluster *cluster)
{
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		if (hsm_type_has_quorum(cluster->type, service) &&
		    !(cluster->evidence->quorum_services & 1U << service))
			return false;
	}
	return true;
}

/*
 * Records which cluster properties were found in the inventory. Call this function before filling
 * in default values.
 */
static void find_shown(struct listed_cluster *cluster)
{
	const struct reader_evidence *evidence = cluster->evidence;
	const bool is_hsm1 = evidence->has_type && cluster->type == HSM_TYPE_HSM1_MEDIUM;
	/*
	 * A cluster that enforced mutual TLS without any trust anchors would reject every client.
	 * This data was collected by a client, so if there are no trust anchors, mutual TLS isn't
	 * enforced.
	 */
	const bool lacks_anchors = evidence->has_anchors && cluster->n_anchors == 0;
	const struct {
		enum shown_fact fact;
		bool is_shown;
	} facts[] = {
	    {SHOWN_TYPE, evidence->has_type},
	    {SHOWN_MODE, evidence->has_mode || is_hsm1},
	    {SHOWN_NETWORK_TYPE, evidence->has_network_type || is_hsm1},
	    {SHOWN_HSMS, cluster->n_hsms > 0 && evidence->n_serials <= cluster->n_hsms},
	    {SHOWN_SUBNETS, cluster->n_subnets > 0},
	    {SHOWN_SECURITY_GROUP, cluster->security_group[0] != '\0'},
	    {SHOWN_RETENTION, cluster->retention_days > 0},
	    /*
	     * AWS omits an empty TagList, so a missing TagList means "no tags" only if the
	     * description is otherwise complete.
	     */
	    {SHOWN_TAGS, cluster->n_tags > 0 || (cluster->created > 0 && cluster->n_subnets > 0)},
	    {SHOWN_USERS, evidence->has_users},
	    {SHOWN_QUORUM, shows_quorum(cluster)},
	    {SHOWN_ANCHORS, evidence->has_anchors || is_hsm1},
	    {SHOWN_MTLS, cluster->has_mtls_level || is_hsm1 || lacks_anchors},
	    {SHOWN_KEY_STORES, cluster->has_key_stores},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(facts); i++)
		cluster->shown |= facts[i].is_shown ? facts[i].fact : 0;
}

void reader_assume_defaults(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	find_shown(cluster);
	assume_hardware(saved, cluster);
	find_region(saved, cluster);
	assume_users(saved, cluster);
	assume_policies(saved, cluster);
	note_mtls_and_key_stores(saved, cluster);
	if (cluster->n_backups > 0)
		reader_note_backups(saved, cluster,
		    "AWS provides no way to list the contents of backups, so localhsm assumes that "
		    "each backup contains the cluster's current users and keys");
	for (size_t i = 0; i < cluster->evidence->n_folders; i++) {
		const char *folder = cluster->evidence->folders[i];

		if (!reader_user_of_path(cluster, folder))
			reader_note(saved, cluster, folder,
			    "this directory is not named after a cluster ID. The inventory has "
			    "only one cluster, so localhsm assumes that the directory belongs to "
			    "that cluster");
	}
}
