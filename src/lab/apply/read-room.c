/* Checks that a cluster's declared users and keys don't exceed the capacity of an HSM. */
#include "lab/apply/plan.h"

#include "localhsm/hsm-rules.h"

#include <inttypes.h>

/* Every HSM has two built-in users, admin and app_user. */
#define BUILT_IN_USERS 2

int apply_check_users(const struct declared_cluster *cluster, struct error *err)
{
	uint64_t limit = hsm_limits(cluster->type)->users;
	size_t count = cluster->n_users + BUILT_IN_USERS;

	if (count <= limit)
		return 0;
	return place_refuse(&cluster->users_place, err,
	    "the cluster would have %zu users, including admin and app_user, but the limit for HSM "
	    "type %s is %" PRIu64,
	    count, hsm_type_name(cluster->type), limit);
}

int apply_check_keys(const struct declared_cluster *cluster, struct error *err)
{
	const struct hsm_limits *limits = hsm_limits(cluster->type);
	const char *type = hsm_type_name(cluster->type);
	size_t keys = 0, asymmetric_keys = 0; /* A key pair counts as two keys. */

	for (size_t i = 0; i < cluster->n_keys; i++) {
		keys += cluster->keys[i].n_halves;
		asymmetric_keys += cluster->keys[i].n_halves == 2 ? 2 : 0;
	}
	if (keys > limits->keys)
		return place_refuse(&cluster->keys_place, err,
		    "the cluster would have %zu keys, but the limit for HSM type %s is %" PRIu64
		    ". A key pair counts as two keys",
		    keys, type, limits->keys);
	if (asymmetric_keys > limits->asymmetric_keys)
		return place_refuse(&cluster->keys_place, err,
		    "the cluster would have %zu public and private keys, but the limit for HSM "
		    "type %s is %" PRIu64,
		    asymmetric_keys, type, limits->asymmetric_keys);
	return 0;
}
