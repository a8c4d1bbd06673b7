/*
 * Clones objects between Luna partitions, and manages high-availability (HA) groups of partitions.
 * HA groups are implemented by the client, which clones each new object to every reachable member.
 *
 * These functions don't check passwords. They use the caller's transaction if one is open.
 */
#ifndef LOCALHSM_LUNA_GROUP_H
#define LOCALHSM_LUNA_GROUP_H

#include "base/attributes.h"
#include "localhsm/luna.h"

#define LUNA_GROUP_MAX 16

/*
 * Copies objects from the source partition to the target partition, skipping those that the target
 * already has. If any object can't be copied, nothing is copied.
 *
 * The caller must be logged in to both partitions. The partitions must allow cloning, and must have
 * the same cloning domain, firmware, and FIPS policy.
 */
MUST_CHECK int luna_clone(
    struct store *store, uint64_t source, uint64_t target, size_t *cloned, struct error *err);

/*
 * A high-availability group of partitions. The group appears as a PKCS #11 slot on every host that
 * can use at least one of its members.
 */
struct luna_group {
	int64_t row;
	uint64_t serial;
	char label[LUNA_NAME_MAX + 1];
	/* Serial numbers of the member partitions. Deleted partitions are omitted. */
	uint64_t members[LUNA_GROUP_MAX];
	size_t n_members;
};
/* Creates an empty group. The label doesn't have to be unique. */
MUST_CHECK int luna_group_create(
    struct store *store, const char *label, struct luna_group *group, struct error *err);
MUST_CHECK int luna_group_delete(struct store *store, uint64_t serial, struct error *err);
/* Gets a group by serial number. Returns ERR_LUNA_MISSING if the group doesn't exist. */
MUST_CHECK int luna_group_get(
    struct store *store, uint64_t serial, struct luna_group *group, struct error *err);
/* Lists all groups. The caller frees the array with free(). */
MUST_CHECK int luna_group_list(
    struct store *store, struct luna_group **groups, size_t *count, struct error *err);
/*
 * Saves a group's label and members without contacting any HSM. The members' objects are
 * synchronized when the Crypto Officer next logs in to the group.
 */
MUST_CHECK int luna_group_update(
    struct store *store, const struct luna_group *group, struct error *err);

#endif
