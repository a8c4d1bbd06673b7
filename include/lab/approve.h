/* Implements 'localhsm approve', which adds approvers' signatures to a cloudhsm-cli token file. */
#ifndef LOCALHSM_LAB_APPROVE_H
#define LOCALHSM_LAB_APPROVE_H

#include "base/attributes.h"
#include "localhsm/estate.h"

struct json;

struct approve {
	/* The token file, and the directory that stores the estate. */
	const char *path, *home;
	/* The values of --key and --cluster-id. Either may be NULL. */
	const char *key_path, *cluster_id;
	/* The users to sign as. If there are none, approve_file() chooses the users. */
	const char *const *names;
	size_t n_names;
	/* The remaining fields are outputs. The caller must initialize them to zero. */
	/* The name of the token's quorum service, or "mfa" for an MFA token. */
	const char *service;
	char token_cluster_id[RESOURCE_ID_MAX +
			      1]; /* The ID of the cluster that issued a quorum token. */
	/* A JSON array of the signers' names. The caller must free it, even after a failure. */
	struct json *signed_by;
	unsigned signatures, required;
	/* True if an MFA token was signed with a key that the user hasn't registered. */
	bool is_key_unregistered;
};

/*
 * Signs the token file in place. Fails, and leaves the file unchanged, if no signature can be
 * added.
 */
MUST_CHECK int approve_file(struct estate *estate, struct approve *request, struct error *err);

#endif
