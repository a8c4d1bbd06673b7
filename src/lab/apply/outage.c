/*
 * Rejects the changes that would leave a cluster inconsistent, because one of its HSMs would miss
 * them. A new key isn't such a change, because the cluster copies keys to an HSM that returns.
 * An inconsistency that already exists, and that can't be repaired now, gets only a warning.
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

/* Returns the mask of the HSMs on which a user must be created or changed. */
static uint32_t hsms_to_change(const struct declared_user *user)
{
	/* KMS changes the password of kmsuser whenever it connects a key store. */
	const bool is_changed = user->has_other_password || user->needs_signing_key ||
				(user->store && apply_must_connect(user->store));

	return is_changed ? EVERY_HSM : user->missing_on;
}

static int check_user(
    const struct declared_cluster *cluster, const struct declared_user *user, struct error *err)
{
	return check_change(cluster, &user->place, hsms_to_change(user), err);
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

/* Returns sentences that say what prevents a repair on the HSMs in the mask 'hsms', or NULL. */
static const char *find_obstacle(const struct apply_job *job,
    const struct declared_cluster *cluster, uint32_t hsms, unsigned approvals)
{
	struct error ignored = ERROR_INIT;

	if (hsms == 0)
		return NULL;
	if (cluster->topology.n_joining > 0)
		return "An HSM that is still being created would miss the repair. Wait until the "
		       "HSM is ACTIVE";
	if (check_faults(cluster, &cluster->place, hsms, &ignored) != 0)
		return pool_format(&job->report->pool,
		    "An injected fault prevents the repair" FAULT_ADVICE, cluster->cluster_id);
	if (approvals > QUORUM_OFF)
		return pool_format(&job->report->pool,
		    "The repair requires approval from %u admins" APPROVAL_ADVICE, approvals);
	return NULL;
}

static void skip_user_repair(
    const struct apply_job *job, const struct declared_cluster *cluster, struct declared_user *user)
{
	const bool needs_admin = user->missing_on != 0 || user->has_other_password;
	const char *obstacle = find_obstacle(job, cluster, hsms_to_change(user),
	    needs_admin ? cluster->quorum_there[QUORUM_USER] : QUORUM_OFF);

	if (!obstacle || !user->is_repair_optional)
		return;
	user->is_unrepaired = true;
	user->missing_on = 0;
	user->has_other_password = user->needs_signing_key = false;
	if (user->store) {
		user->store->is_connected = true;
		user->store->needs_reset = false;
		apply_warn(job, &user->place,
		    "at least one HSM would reject KMS's login as " KMS_USER ". %s", obstacle);
	} else {
		apply_warn(job, &user->place, "user %s differs between the HSMs. %s",
		    user->username, obstacle);
	}
}

static void skip_quorum_repair(
    const struct apply_job *job, struct declared_cluster *cluster, enum quorum_service service)
{
	const uint32_t hsms = cluster->other_quorum_on[service];
	const char *obstacle =
	    find_obstacle(job, cluster, hsms, cluster->quorum_there[QUORUM_QUORUM]);

	/* Clients see the highest value of the reachable HSMs. */
	if (!obstacle || (cluster->quorum[service] != cluster->quorum_there[service] &&
			     (hsms & inspect_reachable(&cluster->topology)) != 0))
		return;
	cluster->other_quorum_on[service] = 0;
	apply_warn(job, &cluster->place,
	    "HSM %s has a different quorum value for the '%s' service. %s",
	    inspect_first_hsm(&cluster->topology, hsms), quorum_service_name(service), obstacle);
}

void apply_skip_blocked_repairs(const struct apply_job *job, struct declared_cluster *cluster)
{
	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++)
		skip_quorum_repair(job, cluster, i);
	skip_user_repair(job, cluster, &cluster->admin);
	for (size_t i = 0; i < cluster->n_users; i++) {
		/* Only the HSMs that accept the owner's login would receive a change to a key. */
		if (!declared_owner_has_work(cluster, i))
			skip_user_repair(job, cluster, &cluster->users[i]);
	}
}
