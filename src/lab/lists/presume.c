/* Adds what a cluster needs and its lists do not show, each with a note. */
#include "lab/lists/private.h"

#include "localhsm/hsm-rules.h"

static void presume_user(struct twin *twin, struct twin_cluster *cluster, const char *username,
    enum user_role role, const char *reason)
{
	char name[TWIN_NAME_SIZE];

	if (username[0] == '\0' || twin_find_user(cluster, username))
		return;
	twin_add_user(
	    twin, cluster, username, &(struct twin_user){.role = role, .is_presumed = true});
	twin_gap(twin, cluster, twin_user_name(username, name), "%s", reason);
}

static void presume_users(struct twin *twin, struct twin_cluster *cluster)
{
	static const char has_keys[] =
	    "no list shows this user, who has keys here; it was made as a crypto user";
	bool has_admin = false;

	if (!cluster->evidence->has_users)
		twin_gap(twin, cluster, "users",
		    "no file has the whole answer of 'user list', so users and their keys may be "
		    "missing");
	for (size_t i = 0; i < cluster->n_users; i++)
		has_admin = has_admin || cluster->users[i].role == ROLE_ADMIN;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_view *key = &cluster->keys[i].view;

		presume_user(twin, cluster, key->owner, ROLE_CRYPTO_USER, has_keys);
		for (size_t j = 0; j < key->n_sharees; j++)
			presume_user(
			    twin, cluster, key->sharees[j].username, ROLE_CRYPTO_USER, has_keys);
	}
	if (!has_admin)
		presume_user(twin, cluster, "admin", ROLE_ADMIN,
		    "no list shows an admin; this one was made");
}

static void presume_hardware(struct twin *twin, struct twin_cluster *cluster)
{
	const struct twin_evidence *evidence = cluster->evidence;

	if (!evidence->is_described)
		twin_gap(twin, cluster, "cluster",
		    "no answer of 'describe-clusters' shows it; its HSMs get new ids and "
		    "addresses");
	if (!evidence->has_type)
		twin_gap(twin, cluster, "HSM type",
		    "no list shows one that this version knows; %s is presumed",
		    hsm_type_name(cluster->type));
	if (!evidence->has_mode && hsm_type_has_mode(cluster->type, CLUSTER_MODE_NON_FIPS))
		twin_gap(twin, cluster, "mode",
		    "no list shows one that this version knows; %s is presumed. Save the answer of "
		    "'cluster hsm-info'",
		    cluster_mode_name(cluster->mode));
	if (cluster->n_hsms > 0) {
		if (evidence->n_serials > cluster->n_hsms)
			twin_gap(twin, cluster, "HSMs",
			    "'cluster hsm-info' shows %zu, and 'describe-clusters' only %zu. "
			    "Remove old lists, and those of other clusters",
			    evidence->n_serials, cluster->n_hsms);
		return;
	}
	if (evidence->n_serials == 0)
		twin_gap(twin, cluster, "HSMs", "the lists show none; one was made");
	else if (evidence->is_described)
		twin_gap(twin, cluster, "HSMs",
		    "only 'cluster hsm-info' shows them; they get new ids and addresses");
	for (size_t i = 0; i == 0 || i < evidence->n_serials; i++)
		TWIN_ADD(twin, cluster->hsms, cluster->n_hsms);
}

/* The region is that of a zone, without its letter. */
static void find_region(struct twin *twin, struct twin_cluster *cluster)
{
	const char *zone = cluster->n_subnets > 0 ? cluster->subnets[0].zone
			   : cluster->n_hsms > 0  ? cluster->hsms[0].zone
						  : "";
	size_t len = strlen(zone);

	if (len > 1 && len - 1 < sizeof(cluster->region)) {
		memcpy(cluster->region, zone, len - 1);
		cluster->shown |= TWIN_SHOWN_REGION;
		return;
	}
	twin_copy(estate_region_at(0), cluster->region, sizeof(cluster->region));
	twin_note(twin, cluster, "region", "no list shows it; %s is presumed", cluster->region);
}

static void presume_policies(struct twin *twin, const struct twin_cluster *cluster)
{
	const unsigned needed = 1U << QUORUM_USER | 1U << QUORUM_QUORUM;
	size_t approvers = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		approvers += cluster->users[i].role == ROLE_ADMIN && cluster->users[i].quorum;
	if ((cluster->evidence->quorum_services & needed) != needed)
		(approvers >= QUORUM_MIN ? twin_gap : twin_note)(twin, cluster, "quorum values",
		    "no file has the answer of 'quorum token-sign list-quorum-values', or of "
		    "getMValue 3 and 4; a missing quorum is presumed to be off");
	if (!cluster->evidence->has_anchors && cluster->type != HSM_TYPE_HSM1_MEDIUM)
		twin_note(twin, cluster, "trust anchors",
		    "no file has the answer of 'cluster mtls list-trust-anchors'; none are "
		    "presumed");
}

/* The twin leaves these out, so that a rehearsal needs no real certificate and no key store. */
static void note_bindings(struct twin *twin, const struct twin_cluster *cluster)
{
	if (!(cluster->shown & TWIN_SHOWN_MTLS))
		twin_note(twin, cluster, "mutual TLS",
		    "no file has the answer of 'cluster mtls get-enforcement', so it is unknown "
		    "whether the cluster enforces it");
	else if (cluster->mtls_level != MTLS_NONE)
		twin_note(twin, cluster, "mutual TLS",
		    "%s it; the twin takes clients without a certificate",
		    cluster->mtls_level == MTLS_CLUSTER ? "the cluster enforces"
							: "some HSMs enforce");
	for (size_t i = 0; i < cluster->n_key_stores; i++)
		twin_note(twin, cluster, cluster->key_stores[i].id,
		    "this key store of KMS is bound to the cluster; the twin has no key stores");
}

static bool shows_quorum(const struct twin_cluster *cluster)
{
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		if (hsm_type_has_quorum(cluster->type, service) &&
		    !(cluster->evidence->quorum_services & 1U << service))
			return false;
	}
	return true;
}

/* Before anything is presumed. */
static void find_shown(struct twin_cluster *cluster)
{
	const struct twin_evidence *evidence = cluster->evidence;
	const bool is_hsm1 = evidence->has_type && cluster->type == HSM_TYPE_HSM1_MEDIUM;
	/* No client could have listed a cluster that enforces mutual TLS and trusts none. */
	const bool lacks_anchors = evidence->has_anchors && cluster->n_anchors == 0;
	const struct {
		enum twin_shown fact;
		bool is_shown;
	} facts[] = {
	    {TWIN_SHOWN_TYPE, evidence->has_type},
	    {TWIN_SHOWN_MODE, evidence->has_mode || is_hsm1},
	    {TWIN_SHOWN_HSMS, cluster->n_hsms > 0 && evidence->n_serials <= cluster->n_hsms},
	    {TWIN_SHOWN_SUBNETS, cluster->n_subnets > 0},
	    {TWIN_SHOWN_SECURITY_GROUP, cluster->security_group[0] != '\0'},
	    {TWIN_SHOWN_RETENTION, cluster->retention_days > 0},
	    /* AWS leaves TagList out if it is empty, so only a whole description shows that. */
	    {TWIN_SHOWN_TAGS,
		cluster->n_tags > 0 || (cluster->created > 0 && cluster->n_subnets > 0)},
	    {TWIN_SHOWN_USERS, evidence->has_users},
	    {TWIN_SHOWN_QUORUM, shows_quorum(cluster)},
	    {TWIN_SHOWN_ANCHORS, evidence->has_anchors || is_hsm1},
	    {TWIN_SHOWN_MTLS, cluster->has_mtls_level || is_hsm1 || lacks_anchors},
	    {TWIN_SHOWN_KEY_STORES, cluster->has_key_stores},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(facts); i++)
		cluster->shown |= facts[i].is_shown ? facts[i].fact : 0;
}

void twin_presume(struct twin *twin, struct twin_cluster *cluster)
{
	find_shown(cluster);
	presume_hardware(twin, cluster);
	find_region(twin, cluster);
	presume_users(twin, cluster);
	presume_policies(twin, cluster);
	note_bindings(twin, cluster);
	if (cluster->n_backups > 0)
		twin_note_backups(twin, cluster,
		    "no list shows what a backup holds; each is presumed to hold the users and "
		    "keys that the cluster has now");
	for (size_t i = 0; i < cluster->evidence->n_folders; i++) {
		const char *folder = cluster->evidence->folders[i];

		if (!twin_user_of_path(cluster, folder))
			twin_note(twin, cluster, folder,
			    "this directory is not named after a cluster; its lists are presumed "
			    "to be of the only one");
	}
}
