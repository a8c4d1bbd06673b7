/* Creates or updates the KMS key stores and keys that a 'localhsm apply' file declares. */
#include "lab/apply/kms.h"

#include "base/error.h"
#include "base/ports.h"
#include "lab/apply/inspect.h"

#include <string.h>

/*
 * The following functions detect errors by making the KMS calls in a transaction that is then
 * rolled back (a dry run). Each KMS key uses a separate transaction, so that other processes aren't
 * blocked for long.
 */

/*
 * Fails if two declarations refer to the same KMS key. Compares ARNs instead of IDs, because a
 * multi-Region replica has the same ID as its primary key. Call this after the dry run of both
 * keys, which sets their ARNs.
 */
static int check_distinct(
    const struct declared_kms_key *key, const struct declared_kms_key *other, struct error *err)
{
	if (strcmp(other->arn, key->arn) != 0)
		return 0;
	return place_refuse(key->aliases ? &key->aliases_place : &key->place, err,
	    "this entry refers to the same key as keys[%zu]. Combine the two entries, or delete "
	    "the alias that points to the wrong key",
	    other->place.index);
}

/*
 * Creates the primary key of a multi-Region replica key, so that the replica can be tested in a dry
 * run. The primary key had its own dry run earlier, but that transaction was rolled back. If
 * several keys in the input file have the same ID, the first is the primary key.
 */
static int dry_run_primary(const struct lab *lab, const struct declared_kms *kms,
    const struct declared_kms_key *key, struct error *err)
{
	for (const struct declared_kms_key *at = kms->keys; at < key; at++) {
		if (strcmp(at->id, key->declared_id) == 0) {
			struct declared_kms_key copy = *at;

			return apply_ensure_kms_key(lab->estate, &copy, true, err);
		}
	}
	return 0;
}

static int dry_run_key(const struct lab *lab, const struct declared_kms *kms,
    struct declared_kms_key *key, struct error *err)
{
	int rc = estate_bundle_begin(lab->estate, err);

	if (rc != 0)
		return rc;
	if (key->declared_id)
		rc = dry_run_primary(lab, kms, key, err);
	if (rc == 0)
		rc = apply_ensure_kms_key(lab->estate, key, true, err);
	estate_bundle_undo(lab->estate);
	for (const struct declared_kms_key *other = kms->keys; rc == 0 && other < key; other++)
		rc = check_distinct(key, other, err);
	return rc == 0 ? ports_check_interrupt(lab->ports, err) : rc;
}

int apply_find_kms(const struct lab *lab, struct lab_plan *plan, struct error *err)
{
	struct declared_kms *kms = plan->kms;
	/* These calls are read-only, but roll them back anyway to keep them out of the API log. */
	int rc = estate_bundle_begin(lab->estate, err);

	if (rc != 0)
		return rc;
	rc = apply_find_stores(lab->estate, kms, err);
	estate_bundle_undo(lab->estate);
	for (size_t i = 0; rc == 0 && i < kms->n_keys; i++)
		rc = dry_run_key(lab, kms, &kms->keys[i], err);
	if (rc == 0)
		rc = estate_bundle_begin(lab->estate, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < kms->n_stores; i++) {
		if (kms->stores[i].id[0] == '\0')
			rc = apply_dry_run_store(lab->estate, plan, &kms->stores[i], err);
	}
	estate_bundle_undo(lab->estate);
	return rc;
}

/* The following functions create or update the key stores and KMS keys. */

static int open_store(const struct apply_job *job, struct declared_store *store, struct error *err)
{
	struct estate *estate = job->lab->estate;
	struct lab_report *report = job->report;
	int rc = estate_bundle_begin(estate, err);

	if (rc == 0)
		rc = estate_bundle_end(estate, apply_open_store(estate, store, err), err);
	if (rc != 0)
		return rc;
	report->key_stores[report->n_key_stores++] = (struct lab_key_store){store->name, store->id};
	return apply_report_item(
	    job, store->cluster, LAB_KEY_STORE, store->name, store->action, err);
}

/* Warns about a key in a key store if its key material is no longer in the cluster. */
static int check_backing_key(
    const struct apply_job *job, const struct declared_kms_key *key, struct error *err)
{
	bool found = false;
	const int rc = inspect_backing_key(job->lab, key->store->cluster, key->id, &found, err);

	if (rc == 0 && !found)
		apply_warn(job, &key->place,
		    "the KMS key %s can't be used, because cluster %s no longer has its key "
		    "material. Only a backup or a clone of the cluster might still have that "
		    "material",
		    key->id, key->store->cluster->name);
	return rc;
}

static int ensure_key(const struct apply_job *job, struct declared_kms_key *key, struct error *err)
{
	const char *alias = key->aliases ? json_string(json_first(key->aliases)) : NULL;
	struct estate *estate = job->lab->estate;
	struct lab_report *report = job->report;

	if (key->action != LAB_UNCHANGED) {
		int rc = estate_bundle_begin(estate, err);

		if (rc == 0)
			rc = estate_bundle_end(
			    estate, apply_ensure_kms_key(estate, key, false, err), err);
		if (rc != 0)
			return rc;
	}
	if (key->store && key->action != LAB_CREATED && check_backing_key(job, key, err) != 0)
		return (int)err->code;
	report->kms_keys[report->n_kms_keys++] = (struct lab_kms_key){alias, key->id, key->arn};
	return apply_report_item(job, key->store ? key->store->cluster : NULL, LAB_KMS_KEY,
	    alias ? alias : key->id, key->action, err);
}

/*
 * Disconnects the custom key stores that have "connected": false in the input file. Key stores that
 * haven't been set up yet are skipped. This function runs even if an earlier step failed. In that
 * case, 'rc' is that step's error code, and is returned unchanged.
 */
static int close_stores(const struct apply_job *job, int rc, struct error *err)
{
	for (size_t i = 0; i < job->report->n_key_stores; i++) {
		struct declared_store *store = &job->plan->kms->stores[i];
		struct error reason = ERROR_INIT;

		if (store->connected || (!store->is_connected && !store->needs_reset))
			continue;
		if (apply_disconnect_store(job->lab->estate, store, &reason) != 0 && rc == 0) {
			*err = reason;
			rc = (int)reason.code;
		}
	}
	return rc;
}

int apply_make_kms(const struct apply_job *job, struct error *err)
{
	struct declared_kms *kms = job->plan->kms;
	struct lab_report *report = job->report;
	int rc = 0;

	report->key_stores = pool_array(&report->pool, kms->n_stores, sizeof(*report->key_stores));
	report->kms_keys = pool_array(&report->pool, kms->n_keys, sizeof(*report->kms_keys));
	if (!report->key_stores || !report->kms_keys)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < kms->n_stores; i++)
		rc = open_store(job, &kms->stores[i], err);
	for (size_t i = 0; rc == 0 && i < kms->n_keys; i++)
		rc = ensure_key(job, &kms->keys[i], err);
	return close_stores(job, rc, err);
}
