/*
 * This file merges the policies of a cluster's HSMs. The highest quorum values are used, so that a
 * new HSM can't be used to bypass a quorum. Trust anchors and mutual TLS enforcement come from the
 * HSM that changed them last.
 */
#include "partition/gather/gather.h"

#include "base/error.h"
#include "partition/private.h"

#include <stdlib.h>
#include <string.h>

#define ANCHOR_CHANGES (AUDIT_BIT(AUDIT_CERT_REGISTER) | AUDIT_BIT(AUDIT_CERT_DEREGISTER))

/*
 * Raises each quorum value to the highest one, but not above the number of merged admins. The
 * admins that a higher value needs have been deleted or have no majority, so they can't be added.
 */
static int gather_values(struct gathering *gathering, struct error *err)
{
	struct partition *into = gathering->into;
	unsigned admins = 0;
	bool differ = false;
	const int rc = partition_count_admins(into, &admins, err);

	for (enum quorum_service service = 0; rc == 0 && service < QUORUM_VALUES; service++) {
		const unsigned highest = gathering_highest_value(gathering, service);
		const unsigned value = highest < admins ? highest : admins;

		if (value <= into->row.quorum[service])
			continue;
		into->row.quorum[service] = value;
		differ = true;
	}
	return differ ? store_partition_update(into->store, &into->row, err) : rc;
}

/*
 * Finds the sequence number of the last audit event with one of the given opcodes. 'partition' is
 * the ID of the HSM whose log is searched, or 0 to search the logs of all HSMs in the cluster.
 */
static int find_last_event(const struct gathering *gathering, uint64_t opcodes, int64_t partition,
    int64_t *number, struct error *err)
{
	const struct partition *first = &gathering->members[0];
	struct audit_words events = {NULL, 0};
	int rc = store_audit_words_of_users(first->store, first->row.id, opcodes, &events, err);

	*number = 0;
	for (size_t i = 0; i < events.count; i++) {
		if (events.items[i].number > *number &&
		    (!partition || events.items[i].partition == partition))
			*number = events.items[i].number;
	}
	free(events.items);
	return rc;
}

bool gathering_has_anchor(const struct anchor_row *anchors, size_t count, const char *certificate)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(anchors[i].certificate, certificate) == 0)
			return true;
	}
	return false;
}

static int add_anchor(const struct partition *into, const struct anchor_row *anchor,
    const struct anchor_row *existing, size_t count, struct error *err)
{
	struct anchor_row row = *anchor;

	if (count >= MTLS_ANCHORS_MAX)
		return 0;
	/* If another trust anchor already has this reference number, use the next number. */
	for (size_t i = 0; i < count; i++)
		row.reference += existing[i].reference == row.reference;
	return store_anchor_add(into->store, into->row.id, &row, err);
}

/*
 * Adds the trust anchors of the HSM 'from' to the merged result, unless they are already there.
 *
 * An HSM that missed a deregistration might still have the removed anchor. To avoid restoring it,
 * nothing is added if any HSM deregistered an anchor after 'from' last registered one.
 */
static int add_anchors(
    const struct gathering *gathering, const struct partition *from, struct error *err)
{
	const struct partition *into = gathering->into;
	struct anchor_row *own = NULL, *existing = NULL;
	size_t n_own = 0, n_existing = 0;
	int64_t registered = 0, deregistered = 0;
	int rc = store_anchor_list(from->store, from->row.id, &own, &n_own, err);

	for (size_t i = 0; rc == 0 && i < n_own; i++) {
		rc = store_anchor_list(into->store, into->row.id, &existing, &n_existing, err);
		if (rc == 0 && !gathering_has_anchor(existing, n_existing, own[i].certificate)) {
			rc = find_last_event(gathering, AUDIT_BIT(AUDIT_CERT_REGISTER),
			    from->row.id, &registered, err);
			if (rc == 0)
				rc = find_last_event(gathering, AUDIT_BIT(AUDIT_CERT_DEREGISTER), 0,
				    &deregistered, err);
			if (rc == 0 && registered > deregistered)
				rc = add_anchor(into, &own[i], existing, n_existing, err);
		}
		anchor_rows_free(existing, n_existing);
		existing = NULL;
		n_existing = 0;
	}
	anchor_rows_free(own, n_own);
	return rc;
}

static int replace_anchors(
    const struct partition *from, const struct partition *into, struct error *err)
{
	struct anchor_row *own = NULL, *existing = NULL;
	size_t n_own = 0, n_existing = 0;
	int rc = store_anchor_list(from->store, from->row.id, &own, &n_own, err);

	if (rc == 0)
		rc = store_anchor_list(into->store, into->row.id, &existing, &n_existing, err);
	for (size_t i = 0; rc == 0 && i < n_existing; i++)
		rc = store_anchor_remove(into->store, into->row.id, existing[i].reference, err);
	for (size_t i = 0; rc == 0 && i < n_own; i++)
		rc = store_anchor_add(into->store, into->row.id, &own[i], err);
	anchor_rows_free(existing, n_existing);
	anchor_rows_free(own, n_own);
	return rc;
}

/*
 * Finds the HSM that has the newest audit event with one of the given opcodes. Defaults to the
 * first HSM if there is no such event.
 */
static int find_last_changed(const struct gathering *gathering, uint64_t opcodes,
    const struct partition **latest, struct error *err)
{
	int64_t last = 0, number = 0;
	int rc = 0;

	*latest = &gathering->members[0];
	for (size_t i = 0; rc == 0 && i < gathering->count; i++) {
		rc =
		    find_last_event(gathering, opcodes, gathering->members[i].row.id, &number, err);
		if (number > last) {
			last = number;
			*latest = &gathering->members[i];
		}
	}
	return rc;
}

static int gather_anchors(struct gathering *gathering, struct error *err)
{
	struct partition *into = gathering->into;
	const struct partition *latest = NULL;
	int rc = find_last_changed(gathering, ANCHOR_CHANGES, &latest, err);

	if (rc == 0 && latest != &gathering->members[0])
		rc = replace_anchors(latest, into, err);
	for (size_t i = 0; rc == 0 && i < gathering->count; i++)
		rc = add_anchors(gathering, &gathering->members[i], err);
	if (rc == 0)
		rc = find_last_changed(gathering, AUDIT_BIT(AUDIT_SET_POLICY), &latest, err);
	if (rc != 0 || into->row.mtls_level == latest->row.mtls_level)
		return rc;
	into->row.mtls_level = latest->row.mtls_level;
	return store_partition_update(into->store, &into->row, err);
}

static int count_holders(
    const struct gathering *gathering, const char *certificate, size_t *holders, struct error *err)
{
	int rc = 0;

	*holders = 0;
	for (size_t i = 0; rc == 0 && i < gathering->count; i++) {
		struct anchor_row *rows = NULL;
		size_t count = 0;

		rc = store_anchor_list(
		    gathering->members[i].store, gathering->members[i].row.id, &rows, &count, err);
		*holders += gathering_has_anchor(rows, count, certificate);
		anchor_rows_free(rows, count);
	}
	return rc;
}

/*
 * Adds the trust anchor to the merged result if most HSMs have it. Removes it if most HSMs don't
 * have it.
 */
static int apply_majority_to(
    struct gathering *gathering, const struct anchor_row *anchor, struct error *err)
{
	const struct partition *into = gathering->into;
	struct anchor_row *existing = NULL;
	size_t count = 0, holders = 0;
	bool exists;
	int rc = store_anchor_list(into->store, into->row.id, &existing, &count, err);

	if (rc == 0)
		rc = count_holders(gathering, anchor->certificate, &holders, err);
	exists = gathering_has_anchor(existing, count, anchor->certificate);
	if (rc == 0 && exists && gathering->count - holders > gathering->count / 2)
		rc = store_anchor_remove(into->store, into->row.id, anchor->reference, err);
	else if (rc == 0 && !exists && holders > gathering->count / 2)
		rc = add_anchor(into, anchor, existing, count, err);
	anchor_rows_free(existing, count);
	return rc;
}

static int apply_majority(struct gathering *gathering, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < gathering->count; i++) {
		const struct partition *member = &gathering->members[i];
		struct anchor_row *own = NULL;
		size_t count = 0;

		rc = store_anchor_list(member->store, member->row.id, &own, &count, err);
		for (size_t j = 0; rc == 0 && j < count; j++)
			rc = apply_majority_to(gathering, &own[j], err);
		anchor_rows_free(own, count);
	}
	return rc;
}

static int has_same_anchors(
    const struct partition *a, const struct partition *b, bool *same, struct error *err)
{
	struct anchor_row *one = NULL, *other = NULL;
	size_t count = 0, n_other = 0;
	int rc = store_anchor_list(a->store, a->row.id, &one, &count, err);

	if (rc == 0)
		rc = store_anchor_list(b->store, b->row.id, &other, &n_other, err);
	*same = rc == 0 && count == n_other && a->row.mtls_level == b->row.mtls_level;
	for (size_t i = 0; i < count; i++)
		*same = *same && gathering_has_anchor(other, n_other, one[i].certificate);
	anchor_rows_free(one, count);
	anchor_rows_free(other, n_other);
	return rc;
}

/*
 * Merges the quorum values and mutual TLS settings of a cluster's HSMs.
 *
 * The newest mutual TLS settings normally win. If changing them requires quorum approval, the merge
 * instead uses the trust anchors that most HSMs have, and the first HSM's enforcement level. This
 * stops a single admin from bypassing the quorum by changing an HSM on which it was never enabled.
 */
int gather_policies(struct gathering *gathering, struct error *err)
{
	bool same = true;
	int rc = gather_values(gathering, err);

	for (size_t i = 1; rc == 0 && same && i < gathering->count; i++)
		rc = has_same_anchors(&gathering->members[0], &gathering->members[i], &same, err);
	if (rc != 0 || same)
		return rc;
	return gathering_needs_quorum(gathering, QUORUM_CLUSTER) ? apply_majority(gathering, err)
								 : gather_anchors(gathering, err);
}
