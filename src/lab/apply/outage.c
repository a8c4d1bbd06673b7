/*
 * Rejects the changes that would leave a cluster inconsistent, because one of its HSMs would miss
 * them. A new key isn't such a change, because the cluster copies keys to an HSM that returns.
 */
#include "lab/apply/find.h"

#include "base/error.h"
#include "lab/apply/inspect.h"
#include "lab/apply/kms.h"

#define EVERY_HSM UINT32_MAX

/* Rejects a change that the HSMs in the mask 'hsms' need, if one of them would miss it. */
static int check_faults(const struct declared_cluster *cluster, const struct place *place,
    uint32_t hsms, struct error *err)
{
	for (size_t i = 0; i < cluster->topology.n_hsms; i++) {
		const struct topology_hsm *hsm = &cluster->topology.hsms[i];

		if (((hsms >> i) & 1U) && !faults_allow_changes(&hsm->faults))
			return place_refuse(place, err,
			    "HSM %s would miss this change because of an injected fault, which "
			    "would leave cluster %s inconsistent" FAULT_ADVICE,
			    hsm->hsm_id, cluster->name, cluster->cluster_id);
	}
	return 0;
}

static int check_change(const struct declared_cluster *cluster, const struct place *place,
    uint32_t hsms, struct error *err)
{
	if (hsms != 0 && cluster->topology.n_joining > 0)
		return place_refuse(place, err,
		    "HSM %s would miss this change because it is still being created, which would "
		    "leave cluster %s inconsistent. Wait until the HSM is ACTIVE",
		    cluster->topology.joining[0].hsm_id, cluster->name);
	return check_faults(cluster, place, hsms, err);
}

static int check_user(
    const struct declared_cluster *cluster, const struct declared_user *user, struct error *err)
{
	/* KMS changes the password of kmsuser whenever it connects a key store. */
	const bool is_changed = user->has_other_password || user->needs_signing_key ||
				(user->store && apply_must_connect(user->store));

	return check_change(cluster, &user->place, is_changed ? EVERY_HSM : user->missing_on, err);
}

static int check_key(const struct lab *lab, const struct declared_cluster *cluster,
    const struct declared_key *key, struct error *err)
{
	const uint32_t reachable = inspect_reachable(&cluster->topology);
	const size_t unreachable = cluster->topology.n_hsms - inspect_count(reachable);
	const char *holder = NULL;

	if (key->halves[0].is_there)
		return check_change(
		    cluster, &key->place, declared_key_needs_update(key) ? EVERY_HSM : 0, err);
	if (unreachable > 0 && inspect_hidden_key(lab, cluster, key, &holder, err) != 0)
		return (int)err->code;
	if (holder)
		return place_refuse(&key->place, err,
		    "no reachable HSM has this key, but the unreachable HSM %s does, so a new key "
		    "would be a duplicate" FAULT_ADVICE,
		    holder, cluster->cluster_id);
	if (cluster->hsms < cluster->hsms_for_keys + unreachable)
		return place_refuse(&key->place, err,
		    "the client's key availability check requires two HSMs to create this key, but "
		    "only one HSM of cluster %s is reachable" FAULT_ADVICE,
		    cluster->name, cluster->cluster_id);
	if (cluster->hsms < cluster->hsms_for_keys + unreachable + cluster->hsms_pending)
		return place_refuse(&key->place, err,
		    "the client's key availability check requires two HSMs to create this key, but "
		    "an HSM of cluster %s is still being created. Wait until the HSM is ACTIVE",
		    cluster->name);
	return check_faults(cluster, &key->place, reachable, err);
}

int apply_check_outage(
    const struct lab *lab, const struct declared_cluster *cluster, struct error *err)
{
	const struct place quorum = {.within = &cluster->place, .name = "quorum-values"};
	int rc = 0;

	for (enum quorum_service i = 0; rc == 0 && i < QUORUM_VALUES; i++)
		rc = check_change(cluster, &quorum, cluster->other_quorum_on[i], err);
	if (rc == 0)
		rc = check_user(cluster, &cluster->admin, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++)
		rc = check_user(cluster, &cluster->users[i], err);
	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++)
		rc = check_key(lab, cluster, &cluster->keys[i], err);
	return rc;
}

bool apply_has_outage(const struct declared_cluster *cluster)
{
	return inspect_count(inspect_reachable(&cluster->topology)) < cluster->topology.n_hsms;
}
