/*
 * Writes a twin into an estate. The control plane's operations choose ids and addresses themselves,
 * so these files write rows, with the estate's private functions.
 */
#ifndef LOCALHSM_TWIN_WRITE_PRIVATE_H
#define LOCALHSM_TWIN_WRITE_PRIVATE_H

#include "lab/twin.h"

/* New key material, by the number that keys and users have for it, from 1. */
struct twin_materials {
	struct twin_material {
		struct secret secret;     /* of a secret or private key */
		struct bytes public_half; /* SubjectPublicKeyInfo; empty for a secret key */
		char *refusal;            /* why it cannot be made here; NULL: it was made */
	} * items;
	size_t count;
};
#define TWIN_MATERIALS_INIT                                                                        \
	{                                                                                          \
		NULL, 0                                                                            \
	}
void twin_materials_done(struct twin_materials *materials);

/*
 * material.c: makes the material of all keys, and RSA keys for the users who have one
 * registered, which get their numbers. All processors work. ERR_INTERRUPTED.
 */
MUST_CHECK int twin_make_materials(
    struct estate *estate, struct lists *twin, struct twin_materials *materials, struct error *err);

/* Called with each thing that the HSMs refuse, and their reason. */
struct twin_refusals {
	void (*refuse)(
	    void *to, const struct listed_cluster *cluster, const char *what, const char *reason);
	void *to;
};

/*
 * cluster.c: adds the cluster with its HSMs and backups, in the estate's region. clone_of is a
 * cluster of the same lineage that was added before, or NULL. A cluster without an id gets one.
 * Keys that the HSMs refuse are left out, and reported to refusals. ERR_LAB if the cluster exists.
 */
MUST_CHECK int twin_write_cluster(struct estate *estate, struct listed_cluster *cluster,
    const struct twin_materials *materials, const char *clone_of,
    const struct twin_refusals *refusals, struct error *err);

#endif
