/*
 * Declares the internals that create twins. These files write database rows directly, because the
 * control plane operations would generate new IDs and IP addresses.
 */
#ifndef LOCALHSM_TWIN_WRITE_PRIVATE_H
#define LOCALHSM_TWIN_WRITE_PRIVATE_H

#include "lab/twin.h"

/*
 * The generated dummy key material. The 'material' field of a key or user is a 1-based index into
 * 'items'.
 */
struct twin_materials {
	struct twin_material {
		struct secret secret; /* The secret key or private key. */
		/* The public key as a SubjectPublicKeyInfo. Empty for a secret key. */
		struct bytes public_key;
		char *failure; /* Why the key couldn't be generated, or NULL on success. */
	} *items;
	size_t count;
};
void twin_materials_done(struct twin_materials *materials);

/*
 * Generates dummy key material for all keys, in parallel. Also generates an RSA signing key for
 * each user who registered one on the real cluster, and stores its index in the user's 'material'
 * field. Returns ERR_INTERRUPTED if the operation is canceled.
 */
MUST_CHECK int twin_make_materials(struct estate *estate, struct saved_inventory *twin,
    struct twin_materials *materials, struct error *err);

/*
 * Creates a cluster with its HSMs and backups in the estate's current Region. If the cluster has no
 * ID, one is generated. If the cluster is a clone of one that was already created, 'clone_of' is
 * that cluster's ID. Otherwise, it is NULL.
 *
 * Items that the HSMs reject are skipped and recorded as gaps in 'twin'. Returns ERR_LAB if the
 * cluster already exists.
 */
MUST_CHECK int twin_write_cluster(struct estate *estate, struct listed_cluster *cluster,
    const struct twin_materials *materials, const char *clone_of, struct saved_inventory *twin,
    struct error *err);

#endif
