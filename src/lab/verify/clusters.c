/*
 * Finds the migration's source and destination clusters in the inventory, and checks that they are
 * the clusters that the plan describes.
 */
#include "lab/verify/private.h"

#include "base/error.h"
#include "base/text.h"

#include <string.h>

enum identity { IDENTITY_UNKNOWN, IDENTITY_SAME, IDENTITY_OTHER };

/*
 * Compares the cluster's certificate with the plan. Comparing IDs is not enough, because a twin has
 * the same ID as the real cluster.
 */
static enum identity identify(const struct verify_side *side)
{
	if (!side->certificate || !side->cluster || side->cluster->certificate_sha256[0] == '\0')
		return IDENTITY_UNKNOWN;
	return strcmp(side->cluster->certificate_sha256, side->certificate) == 0 ? IDENTITY_SAME
										 : IDENTITY_OTHER;
}

static void report_other_cluster(struct verification *verification, const struct verify_side *side)
{
	verify_fail(verification, TOPIC_LISTS,
	    "The certificate of cluster %s in the inventory doesn't match the certificate in the "
	    "migration plan. The inventory therefore comes from a different cluster, such as a "
	    "twin. Run the 'collect' script against the %s cluster that the plan specifies.",
	    side->id, side->name);
}

/*
 * Returns true if any key still has the key material that the migration plan recorded. That proves
 * that the data was collected from the real cluster, because a twin has only dummy keys.
 */
static bool has_planned_material(
    const struct verification *verification, const struct verify_side *side)
{
	for (size_t i = 0; i < verification->plan.n_keys; i++) {
		const struct key_record *planned = &verification->plan.keys[i].facts;
		const struct key_record *listed =
		    FIND_REFERENCE(side->keys, side->n_keys, planned->reference);

		if (listed && key_same_material(planned, listed, NULL) == MATCH_SAME)
			return true;
	}
	return false;
}

void verify_find_source(struct verification *verification)
{
	struct verify_side *source = &verification->source;
	enum identity identity;

	verify_load_side(verification, source);
	identity = identify(source);
	verification->is_on_twin = source->is_twin && identity == IDENTITY_OTHER;
	verification->knows_material =
	    !source->is_twin || identity == IDENTITY_SAME ||
	    (identity == IDENTITY_UNKNOWN && has_planned_material(verification, source));
	if (verification->is_on_twin)
		verify_unchecked(verification,
		    "The real clusters weren't checked, because this inventory comes "
		    "from a rehearsal on a twin with dummy keys.");
	else if (identity == IDENTITY_OTHER)
		report_other_cluster(verification, source);
	else if (!verification->knows_material && source->cluster)
		verify_warn(verification, TOPIC_PLAN,
		    "The inventory might come from a twin with dummy keys. No certificate or key "
		    "in the inventory identifies the real source cluster. As a result, localhsm "
		    "didn't use the plan's public keys and key check values to verify the keys.");
}

static bool has_runbook_tag(const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_tags; i++) {
		if (strcmp(cluster->tags[i].key, RUNBOOK_MARK) == 0)
			return true;
	}
	return false;
}

/*
 * If the inventory describes exactly one cluster besides the source, returns that cluster's ID.
 * Otherwise, returns NULL. If 'needs_tag' is true, only clusters that the runbook tagged are
 * considered.
 */
static const char *find_only_other(const struct verification *verification, bool needs_tag)
{
	const char *found = NULL;

	for (size_t i = 0; i < verification->listed.n_clusters; i++) {
		const struct listed_cluster *cluster = &verification->listed.clusters[i];

		if (!verify_is_plain_word(cluster->cluster_id) ||
		    strcmp(cluster->cluster_id, verification->source.id) == 0 ||
		    !listed_cluster_has_contents(cluster) ||
		    (needs_tag && !has_runbook_tag(cluster)))
			continue;
		if (found)
			return NULL;
		found = cluster->cluster_id;
	}
	return found;
}

static void find_new_cluster(struct verification *verification, const char *saved)
{
	struct verify_side *side = &verification->destination;

	side->id = verification->request.destination_id;
	if (!side->id && saved && strcmp(saved, verification->source.id) != 0)
		side->id = saved;
	if (!side->id)
		side->id = find_only_other(verification, true);
	if (!side->id)
		side->id = find_only_other(verification, false);
	if (!side->id)
		verify_fail(verification, TOPIC_LISTS,
		    "The new cluster can't be identified in the inventory. Run the 'collect' "
		    "script to add the new cluster to the same inventory directory. Then run "
		    "'localhsm verify' again, and specify the new cluster with "
		    "--destination-cluster-id.");
}

static int check_given_id(const struct verification *verification, struct error *err)
{
	const char *given = verification->request.destination_id;
	const char *planned = verification->destination.id;

	if (!given || (planned && strcmp(given, planned) == 0))
		return 0;
	if (planned || verification->plan.kind == DESTINATION_KMS)
		return error_raisef(err, ERR_VERIFY,
		    "This plan already specifies a different destination, so omit "
		    "--destination-cluster-id");
	if (!verify_is_plain_word(given) || strcmp(given, verification->source.id) == 0)
		return error_raisef(err, ERR_VERIFY,
		    "The value of --destination-cluster-id is invalid or refers to the source "
		    "cluster. Specify the ID or name of the new cluster");
	/*
	 * If the cluster was specified by ID, a missing cluster is reported later. If it was
	 * specified by name, fail now, because an unknown name is probably a typo.
	 */
	if (starts_with(given, "cluster-"))
		return 0;
	return saved_inventory_require_cluster(&verification->listed, given, ERR_VERIFY, err);
}

static void compare_setting(struct verification *verification, enum shown_fact fact,
    const char *name, const char *planned, const char *listed)
{
	if (planned && (verification->destination.cluster->shown & fact) &&
	    strcmp(planned, listed) != 0)
		verify_fail(verification, TOPIC_CLUSTER,
		    "The destination cluster doesn't match the plan: its %s is %s instead of %s.",
		    name, verify_is_plain_word(listed) ? listed : "unrecognized", planned);
}

static void check_hsm_count(struct verification *verification)
{
	const size_t count = verification->destination.cluster->n_hsms;
	const size_t planned = (size_t)verification->plan.hsms;
	const size_t before = verify_shows(&verification->source, SHOWN_HSMS)
				  ? verification->source.cluster->n_hsms
				  : planned;

	verification->is_on_one_hsm = count == 1 && before > 1;
	if (verification->is_on_one_hsm)
		verify_fail(verification, TOPIC_CLUSTER,
		    "The destination has only one HSM. By default, clients can use a key only if "
		    "it exists on at least two HSMs. The migrated keys therefore can't pass "
		    "verification yet. Add an HSM, and then run the 'collect' script again.");
	/*
	 * Having fewer HSMs than planned is only a warning, because the user may have chosen that
	 * with 'migrate.sh --hsms'.
	 */
	else if (count < planned)
		verify_warn(verification, TOPIC_CLUSTER,
		    "The destination has %zu %s, but the plan specifies %zu.",
		    COUNTED(count, "HSM"), planned);
}

static void check_destination(struct verification *verification)
{
	const struct verify_side *side = &verification->destination;
	const struct inventory *cluster = side->cluster, *source = verification->source.cluster;

	if (!(side->is_twin && verification->is_on_twin) && identify(side) == IDENTITY_OTHER)
		report_other_cluster(verification, side);
	if (is_clone(&verification->plan) && source && source->certificate_sha256[0] != '\0' &&
	    cluster->certificate_sha256[0] != '\0' &&
	    strcmp(source->certificate_sha256, cluster->certificate_sha256) != 0)
		verify_fail(verification, TOPIC_CLUSTER,
		    "The plan requires the destination to be a clone of the source. The two "
		    "clusters have different certificates, so the destination is not a clone.");
	compare_setting(
	    verification, SHOWN_TYPE, "HSM type", side->hsm_type, hsm_type_name(cluster->type));
	compare_setting(
	    verification, SHOWN_MODE, "mode", side->mode, cluster_mode_name(cluster->mode));
	compare_setting(verification, SHOWN_REGION, "Region", side->region, cluster->region);
	if (cluster->saved.is_inactive)
		verify_fail(verification, TOPIC_CLUSTER,
		    "The destination cluster is not ACTIVE. Wait until it becomes ACTIVE, and then "
		    "run the 'collect' script again.");
	if (verify_shows(side, SHOWN_HSMS))
		check_hsm_count(verification);
}

/*
 * An in-place migration keeps the cluster ID, so the inventory's entry for the source's ID
 * describes the migrated cluster. This function moves that data to 'destination'.
 */
static void move_source_to_destination(struct verification *verification)
{
	struct verify_side *source = &verification->source,
			   *destination = &verification->destination;

	destination->cluster = source->cluster;
	destination->keys = source->keys;
	destination->is_paired = source->is_paired;
	destination->n_keys = source->n_keys;
	source->cluster = NULL;
	source->keys = NULL;
	source->n_keys = 0;
}

int verify_find_destination(
    struct verification *verification, const char *new_cluster, struct error *err)
{
	struct verify_side *side = &verification->destination;
	int rc = saved_inventory_resolve_name(&verification->listed, &verification->named,
	    &verification->request.destination_id, err);

	if (rc == 0)
		rc = check_given_id(verification, err);
	if (rc != 0 || verification->plan.kind == DESTINATION_KMS)
		return rc;
	if (verification->plan.kind == DESTINATION_IN_PLACE) {
		move_source_to_destination(verification);
	} else {
		if (!side->id)
			find_new_cluster(verification, new_cluster);
		verify_load_side(verification, side);
	}
	if (side->cluster)
		check_destination(verification);
	return 0;
}
