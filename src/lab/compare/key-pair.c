/*
 * Compares one token key across two clusters, and suggests a command to fix any difference.
 * Decrypting a stored key is slow, so keys that have the same version on every HSM are skipped.
 */
#include "base/error.h"
#include "base/secret.h"
#include "lab/check.h"
#include "lab/compare/private.h"

#include <string.h>

static bool is_full(const struct merged_pair *pair, enum side side)
{
	const struct merged_key *merged = pair->merged[side];

	return merged && merged->holders == pair->compare->sides[side].cluster.n_partitions &&
	       !merged->differs;
}

static int open_key(
    const struct merged_pair *pair, enum side side, struct key_object *key, struct error *err)
{
	const struct merged_key *merged = pair->merged[side];

	return partition_inspect_key(&pair->compare->sides[side].cluster.partitions[merged->first],
	    merged->handle, key, err);
}

/*
 * Sets 'refusal' if the key is inconsistent across a cluster's HSMs or, for a twin, across the real
 * cluster's HSMs. Only the user can decide which version of the key is correct.
 */
static void check_consistent(const struct merged_pair *pair, enum side side, struct error *refusal)
{
	const struct key_record *key =
	    pair->compare->by_lists ? compare_record_of(pair, side) : NULL;
	const char *cluster = side == SIDE_SOURCE ? "source" : "destination";

	if (!is_full(pair, side) || (key && key->is_inconsistent))
		error_raisef(refusal, ERR_LAB,
		    "The key is inconsistent across the %s's HSMs. Repair the %s first", cluster,
		    cluster);
	else if (key && compare_doubt_label(key))
		error_raisef(refusal, ERR_LAB, "%s", compare_doubt_label(key));
}

/* Returns true and sets 'refusal' if a KMS key might depend on this key of the destination. */
static bool reject_kms_key(
    const struct compare *compare, const struct key_object *key, struct error *refusal)
{
	const struct inventory *cluster = &compare->sides[SIDE_DESTINATION].cluster;

	if (!check_may_be_kms_user(cluster, key->view.owner))
		return false;
	error_raisef(refusal, ERR_LAB,
	    "The key belongs to kmsuser, and the destination %s a KMS key store. Changing or "
	    "deleting the key could make a KMS key unusable",
	    cluster->n_key_stores > 0 ? "has" : "might have");
	return true;
}

bool compare_has_same_material(const struct key_object *a, const struct key_object *b)
{
	const struct bytes *x = &a->public_material, *y = &b->public_material;

	return secret_equal(&a->material, &b->material) && x->len == y->len &&
	       (x->len == 0 || memcmp(x->data, y->data, x->len) == 0);
}

static void reject_deleting_copy(uint64_t reference, struct error *refusal)
{
	char name[KEY_REFERENCE_SIZE];

	key_reference_text(reference, name);
	error_raisef(refusal, ERR_LAB,
	    "This key has the same key material as key %s on the source, but a different key "
	    "reference. Don't delete the destination's key, because applications might use it",
	    name);
}

/*
 * Checks whether it is safe to delete a key from one HSM of the destination cluster. If not, stores
 * the reason in 'refusal'. 'source' is the key that would replace the deleted key, or NULL.
 *
 * For example, deletion is unsafe if the source cluster has the same key material under a different
 * key reference. Someone copied that key deliberately, so applications may depend on it.
 */
static int check_hsm_deletion(struct compare *compare, const struct key_object *key,
    const struct key_object *source, struct error *refusal, struct error *err)
{
	const struct key_record *original = NULL;
	struct key_record record;
	int rc = 0;

	if (reject_kms_key(compare, key, refusal) || partition_check_deletable(key, refusal) != 0 ||
	    (source && compare_has_same_material(source, key)))
		return 0;
	if (compare->by_lists || !compare->is_apart)
		rc = compare_find_in_source(compare, key, &record, &original, err);
	if (rc == 0 && compare->by_lists && !original)
		compare_check_twin_deletion(compare, &record, refusal);
	if (original) {
		reject_deleting_copy(original->reference, refusal);
	} else if (!refusal->code && !compare->deletes_last_copies) {
		error_raisef(refusal, ERR_LAB,
		    "Deleting this key would destroy the last copy of its key material, which "
		    "exists only on the destination. To keep the key, copy it to the source. If "
		    "nobody needs the key, compare the clusters again with --delete");
	}
	return rc;
}

/*
 * Checks whether a key can be safely deleted from the destination cluster. Sets 'refusal' if 'key
 * delete' would fail or would destroy the last copy of the key material.
 */
static int check_deletion(const struct merged_pair *pair, const struct key_object *source,
    struct error *refusal, struct error *err)
{
	const struct merged_key *merged = pair->merged[SIDE_DESTINATION];
	const struct compared_cluster *side = &pair->compare->sides[SIDE_DESTINATION];
	int rc = 0;

	if (merged->holders < 2 && !side->takes_one_hsm)
		error_raise(refusal, ERR_KEY_AVAILABILITY);
	/* If every HSM has the same version of the key, checking one HSM is enough. */
	for (size_t i = merged->first; rc == 0 && !refusal->code && i < side->cluster.n_partitions;
	    i++) {
		struct key_object key;

		rc = partition_inspect_key(&side->cluster.partitions[i], merged->handle, &key, err);
		if (rc == ERR_KEY_NOT_SINGLE) {
			error_clear(err);
			rc = 0;
			continue;
		}
		if (rc == 0) {
			rc = check_hsm_deletion(pair->compare, &key, source, refusal, err);
			key_object_done(&key);
		}
		if (!merged->differs)
			break;
	}
	return rc;
}

/*
 * Records that 'owner' has a key that will remain on the destination cluster. The comparison must
 * not suggest deleting that user, because a user who owns keys can't be deleted.
 */
static void record_remaining_owner(struct compare *compare, const char *owner)
{
	struct pool *pool = &compare->found->pool;
	const size_t n = compare->n_keepers;

	if (n == 0 || strcmp(compare->keepers[n - 1], owner) != 0)
		*POOL_ADD(pool, compare->keepers, compare->n_keepers) = pool_text(pool, owner);
}

static void count_key(struct key_counts *counts, const struct key_view *key)
{
	counts->total++;
	counts->asymmetric += key->class != KEY_CLASS_SECRET;
}

static void report(const struct merged_pair *pair, const struct difference *difference,
    enum fix fix, const struct error *refusal)
{
	const struct merged_key *destination = pair->merged[SIDE_DESTINATION];
	struct difference complete = *difference;
	char reference[KEY_REFERENCE_SIZE];

	if (pair->compare->by_material && pair->merged[SIDE_SOURCE] && destination) {
		key_reference_text(destination->handle, reference);
		complete.destination_reference = reference;
	}
	complete.fix = refusal->code ? FIX_NONE : fix;
	complete.reason = refusal->code ? compare_reason(refusal) : NULL;
	compare_add(pair->compare, &complete);
}

/*
 * Reports a key that was found on only one cluster, when the data about the other cluster is too
 * incomplete to prove that the key is missing there.
 */
static void report_unknown(const struct merged_pair *pair, const char *name,
    const struct key_object *key, const struct error *reason)
{
	const struct difference difference = {
	    .kind = DIFFERENCE_UNKNOWN,
	    .name = name,
	    .label = key->view.label,
	    .member = difference_kind_name(DIFFERENCE_KEY),
	    .source = pair->merged[SIDE_SOURCE] ? "present" : "unknown",
	    .destination = pair->merged[SIDE_SOURCE] ? "unknown" : "present",
	};

	if (!pair->merged[SIDE_SOURCE])
		record_remaining_owner(pair->compare, key->view.owner);
	report(pair, &difference, FIX_NONE, reason);
}

static bool are_users_ready_later(const struct compare *compare, const struct key_view *key)
{
	bool are_ready = compare_is_ready_later(compare, key->owner);

	for (size_t i = 0; i < key->n_sharees; i++)
		are_ready &= compare_is_ready_later(compare, key->sharees[i].username);
	return are_ready;
}

static int report_absence(const struct merged_pair *pair, const char *name,
    const struct key_object *key, struct error *err)
{
	static const struct later_fix replication = {.fix = FIX_KEY_REPLICATE};
	struct error refusal = ERROR_INIT;
	struct difference difference = {
	    .later = &replication,
	    .kind = DIFFERENCE_KEY,
	    .name = name,
	    .label = key->view.label,
	    .source = "present",
	    .destination = "absent",
	};
	int rc = 0;

	check_consistent(pair, SIDE_SOURCE, &refusal);
	if (!refusal.code && pair->compare->by_material)
		error_raisef(&refusal, ERR_LAB,
		    "The key can't be replicated, because the clusters are not clones. To see "
		    "whether it can be migrated, run 'localhsm plan --source-cluster-id %s "
		    "--destination-cluster-id %s'",
		    pair->compare->sides[SIDE_SOURCE].cluster.cluster_id,
		    pair->compare->sides[SIDE_DESTINATION].cluster.cluster_id);
	if (!refusal.code && !pair->compare->is_apart)
		rc = compare_check_replication(
		    pair->compare, SIDE_DESTINATION, key, false, &refusal, err);
	if (refusal.cause == CAUSE_USER_ABSENT && are_users_ready_later(pair->compare, &key->view))
		difference.n_later = 1;
	if (rc == 0 && (!refusal.code || difference.n_later > 0))
		count_key(&pair->compare->sides[SIDE_DESTINATION].new_keys, &key->view);
	report(pair, &difference, FIX_KEY_REPLICATE, &refusal);
	return rc;
}

static const char *coverage_text(const struct merged_pair *pair, enum side side)
{
	if (!pair->merged[side])
		return "absent";
	return coverage_name(is_full(pair, side) ? COVERAGE_FULL : COVERAGE_INCONSISTENT);
}

static struct difference coverage_difference(const struct merged_pair *pair, const char *name,
    const struct key_object *key, enum side changed)
{
	return (struct difference){
	    .kind = DIFFERENCE_KEY_COVERAGE,
	    .name = name,
	    .label = key->view.label,
	    .source = coverage_text(pair, SIDE_SOURCE),
	    .destination = coverage_text(pair, SIDE_DESTINATION),
	    .changes_source = changed == SIDE_SOURCE,
	    .owner = key->view.owner,
	};
}

static int report_surplus(const struct merged_pair *pair, const char *name,
    const struct key_object *key, struct error *err)
{
	struct error refusal = ERROR_INIT;
	struct difference coverage = coverage_difference(pair, name, key, SIDE_DESTINATION),
			  difference = coverage;
	int rc = check_deletion(pair, NULL, &refusal, err);

	difference.kind = DIFFERENCE_KEY;
	difference.source = "absent";
	difference.destination = "present";
	if (refusal.code)
		record_remaining_owner(pair->compare, key->view.owner);
	report(pair, &difference, FIX_KEY_DELETE, &refusal);
	if (!is_full(pair, SIDE_DESTINATION))
		report(pair, &coverage, FIX_KEY_DELETE, &refusal);
	return rc;
}

/*
 * Reports a key that is missing from some of a cluster's HSMs, or that differs between them. For a
 * missing key, suggests replicating it from the other cluster, provided that all of that cluster's
 * HSMs have identical copies.
 */
static int report_coverage(const struct merged_pair *pair, const char *name, enum side side,
    const struct key_object *other, struct error *err)
{
	struct error refusal = ERROR_INIT;
	struct difference difference = coverage_difference(pair, name, other, side);
	const char *deletion = compare_find_key_deletion(pair);
	int rc = 0;

	if (deletion)
		error_raisef(&refusal, ERR_LAB, "%s", deletion);
	else if (pair->merged[side]->differs)
		error_raisef(&refusal, ERR_LAB,
		    "The %s cluster's HSMs have different attributes or sharing settings for this "
		    "key. While every HSM is available, repeat the 'key set-attribute', 'key "
		    "share', or 'key unshare' command that caused the difference",
		    side == SIDE_SOURCE ? "source" : "destination");
	else if (pair->compare->by_material)
		error_raisef(&refusal, ERR_LAB,
		    "The key is missing from some HSMs. The cluster will copy the key "
		    "automatically after the key's owner and all shared users exist on those HSMs");
	else if (!pair->merged[1 - side] || !is_full(pair, 1 - side))
		error_raisef(&refusal, ERR_LAB,
		    "The key can't be replicated, because it is missing from at least one HSM in "
		    "each cluster");
	else
		check_consistent(pair, 1 - side, &refusal);
	if (!refusal.code)
		rc = compare_check_replication(pair->compare, side, other, false, &refusal, err);
	if (refusal.code == ERR_KEY_EXISTS)
		error_raisef(&refusal, ERR_LAB,
		    "The key can't be replicated while the two clusters have different versions of "
		    "it. First fix the other differences that are listed for this key");
	if (rc == 0 && !refusal.code)
		count_key(&pair->compare->sides[side].new_keys, &other->view);
	report(pair, &difference, FIX_KEY_REPLICATE, &refusal);
	return rc;
}

/*
 * Stores the reason that the destination's key can't be replaced with the source's key. This
 * function is for clusters that aren't clones. Keys can't be replicated between such clusters, so a
 * difference can be fixed only by modifying the destination's key.
 */
static void explain_no_replacement(const struct merged_pair *pair, struct key_exchange *exchange)
{
	const struct compared_cluster *side = &pair->compare->sides[SIDE_DESTINATION];
	struct error *refusal = &exchange->refusal;

	if (pair->merged[SIDE_SOURCE]->differs)
		check_consistent(pair, SIDE_SOURCE, refusal);
	else if (!is_full(pair, SIDE_DESTINATION))
		check_consistent(pair, SIDE_DESTINATION, refusal);
	else if (side->cluster.n_partitions < 2 && !side->takes_one_hsm)
		error_raise(refusal, ERR_KEY_AVAILABILITY);
	exchange->is_held = refusal->code != ERR_OK;
	if (!exchange->is_held)
		error_raisef(refusal, ERR_LAB,
		    "This property can't be changed on an existing key. If the source key is still "
		    "extractable, migrate it again with the correct owner, attributes, and quorum "
		    "values. Don't delete the existing copy on the destination until you have a "
		    "working replacement");
}

/* Returns true and sets 'exchange->refusal' if no command may change the destination's key. */
static bool reject_changes(const struct merged_pair *pair, const struct key_object *source,
    const struct key_object *destination, struct key_exchange *exchange)
{
	const char *deletion = compare_find_key_deletion(pair);
	struct error *refusal = &exchange->refusal;

	if (reject_kms_key(pair->compare, destination, refusal))
		return true;
	if (deletion)
		error_raisef(refusal, ERR_LAB, "%s", deletion);
	else if (exchange->doubt.reason || exchange->doubt.is_partial)
		error_raisef(refusal, ERR_LAB,
		    "The inventory is missing data about this key, so it isn't safe to change or "
		    "delete the key");
	else if (pair->compare->sides[SIDE_DESTINATION].cluster.is_twin &&
		 (compare_looks_masked(&source->view) || compare_looks_masked(&destination->view)))
		error_raisef(refusal, ERR_LAB,
		    "The key's label or ID looks like a placeholder, so it isn't safe to change "
		    "the real key. If you ran 'collect' with --mask, collect a new inventory "
		    "without that option, and create the twins again in an empty estate");
	return refusal->code != ERR_OK;
}

/*
 * Determines whether the destination's key can be deleted and then replicated again from the
 * source.
 */
static int check_replacement(const struct merged_pair *pair, const struct key_object *source,
    const struct key_object *destination, struct key_exchange *exchange, struct error *err)
{
	int rc = 0;

	exchange->is_due = pair->merged[SIDE_DESTINATION]->differs;
	exchange->is_held = exchange->is_due || pair->merged[SIDE_SOURCE]->differs;
	if (pair->compare->is_apart)
		return 0;
	if (reject_changes(pair, source, destination, exchange)) {
		exchange->is_held = true;
		return 0;
	}
	if (pair->compare->by_material) {
		explain_no_replacement(pair, exchange);
		return 0;
	}
	check_consistent(pair, SIDE_SOURCE, &exchange->refusal);
	if (!exchange->refusal.code)
		rc = compare_check_replication(
		    pair->compare, SIDE_DESTINATION, source, true, &exchange->refusal, err);
	if (rc == 0 && !exchange->refusal.code)
		rc = check_deletion(pair, source, &exchange->refusal, err);
	if (exchange->refusal.code && is_full(pair, SIDE_SOURCE))
		(void)error_raisef(&exchange->refusal, ERR_LAB,
		    "This difference can't be fixed by modifying the key. It also isn't safe to "
		    "delete the key and copy it from the source again. %s",
		    compare_reason(&exchange->refusal));
	return rc;
}

/* Compares a key that exists on both clusters, and reports any differences. */
static int compare_both(const struct merged_pair *pair, const char *name,
    const struct key_object *source, const struct key_object *destination, struct error *err)
{
	const struct compared_cluster *side = &pair->compare->sides[SIDE_DESTINATION];
	struct key_exchange exchange = {.refusal = ERROR_INIT};
	struct difference difference = coverage_difference(pair, name, source, SIDE_DESTINATION);
	bool is_replaced = false;
	int rc;

	if (pair->compare->by_lists) {
		exchange.doubt = compare_find_unknown_properties(
		    pair, (const struct key_object *[]){source, destination});
		compare_report_unknown_key(pair, &exchange.doubt, source->view.label);
	}
	rc = check_replacement(pair, source, destination, &exchange, err);
	if (rc == 0)
		rc = compare_key_objects(pair->compare,
		    &side->cluster.partitions[pair->merged[SIDE_DESTINATION]->first], source,
		    destination, &exchange, &is_replaced, err);
	if (rc == 0 && !is_replaced)
		record_remaining_owner(pair->compare, destination->view.owner);
	if (rc != 0 || (is_full(pair, SIDE_SOURCE) && is_full(pair, SIDE_DESTINATION)))
		return rc;
	if (!is_full(pair, SIDE_SOURCE))
		return report_coverage(pair, name, SIDE_SOURCE,
		    pair->compare->by_material ? source : destination, err);
	difference.owner = destination->view.owner;
	if (!is_replaced && !exchange.is_due)
		return report_coverage(pair, name, SIDE_DESTINATION, source, err);
	if (!exchange.refusal.code)
		compare_complete_replacement(&difference);
	report(pair, &difference, FIX_KEY_DELETE, &exchange.refusal);
	return 0;
}

/*
 * Returns true if the key is known to be identical on every HSM of both clusters. This quick check
 * doesn't decrypt the key, so it may return false for identical keys.
 */
static bool is_equal(const struct merged_pair *pair)
{
	const struct compare *compare = pair->compare;

	if (compare->by_lists || !is_full(pair, SIDE_SOURCE) || !is_full(pair, SIDE_DESTINATION))
		return false;
	if (compare->by_material)
		return key_order(compare_record_of(pair, SIDE_SOURCE),
			   compare_record_of(pair, SIDE_DESTINATION),
			   ALL_FACTS & ~ORIGIN_FACTS) == 0;
	return !compare->is_apart &&
	       pair->merged[SIDE_SOURCE]->version == pair->merged[SIDE_DESTINATION]->version;
}

int compare_merged_pair(const struct merged_pair *pair, struct error *err)
{
	const struct merged_key *a = pair->merged[SIDE_SOURCE], *b = pair->merged[SIDE_DESTINATION];
	char name[KEY_REFERENCE_SIZE];
	struct error doubt = ERROR_INIT;
	struct key_object key, other;
	int rc;

	if (is_equal(pair))
		return 0;
	rc = open_key(pair, a ? SIDE_SOURCE : SIDE_DESTINATION, &key, err);
	if (rc != 0)
		return rc;
	key_reference_text(key.view.reference, name);
	if ((!a || !b) && pair->compare->by_lists && compare_may_exist_on_both(pair, &doubt)) {
		report_unknown(pair, name, &key, &doubt);
	} else if (!a) {
		rc = report_surplus(pair, name, &key, err);
	} else if (!b) {
		rc = report_absence(pair, name, &key, err);
		if (rc == 0 && !is_full(pair, SIDE_SOURCE))
			rc = report_coverage(pair, name, SIDE_SOURCE, &key, err);
	} else {
		rc = open_key(pair, SIDE_DESTINATION, &other, err);
		if (rc == 0) {
			rc = compare_both(pair, name, &key, &other, err);
			key_object_done(&other);
		}
	}
	key_object_done(&key);
	return rc;
}

int compare_count_missing(const struct merged_pair *pair, struct error *err)
{
	struct compare *compare = pair->compare;
	struct error refusal = ERROR_INIT;
	struct key_object key;
	int rc;

	if (pair->merged[SIDE_DESTINATION])
		return 0;
	rc = open_key(pair, SIDE_SOURCE, &key, err);
	if (rc != 0)
		return rc;
	rc = compare_check_replication(compare, SIDE_DESTINATION, &key, true, &refusal, err);
	if (rc == 0 &&
	    (!refusal.code || refusal.code == ERR_KEY_LIMIT || refusal.cause == CAUSE_USER_ABSENT))
		count_key(&compare->missing_keys, &key.view);
	key_object_done(&key);
	return rc;
}
