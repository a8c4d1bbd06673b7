/*
 * Creates the resources in the "kms" field of a 'localhsm apply' file. It calls the simulated KMS
 * API, as a client would.
 *
 * To detect errors before anything is changed, the calls are first made as a dry run, in
 * transactions that are rolled back.
 */
#ifndef LOCALHSM_LAB_APPLY_KMS_H
#define LOCALHSM_LAB_APPLY_KMS_H

#include "lab/apply/make.h"
#include "localhsm/api-kms.h"

#define PLAN_KMS_NAME_SIZE 160 /* Buffer size for a KMS ID or ARN. */

struct declared_store {
	struct place place;
	const char *name;
	struct declared_cluster *cluster;
	struct declared_user *user; /* The kmsuser crypto user of the key store's cluster. */
	bool connected;
	/* The remaining fields are set when the key store is found or created. */
	char id[PLAN_KMS_NAME_SIZE]; /* Empty if the key store doesn't exist yet. */
	bool is_connected;
	bool needs_reset; /* True if a connection failed or is pending, and must be ended first. */
	/* True if keys will be created in the key store, which requires a connection. */
	bool has_new_keys;
	enum lab_action action;
};

/*
 * A KMS key that is declared in a 'localhsm apply' file. The strings and JSON values belong to the
 * parsed file. Fields that the file omits are NULL or 0, except for 'region' and 'spec', which have
 * defaults.
 */
struct declared_kms_key {
	struct place place, aliases_place;
	const struct json *aliases, *tags;
	const char *declared_id, *region, *spec, *usage, *description;
	bool has_region; /* False if 'region' comes from the top level of the file. */
	enum declared_flag enabled, rotation, multi_region;
	uint64_t rotation_days;
	struct declared_store *store;
	/* The field that supplied the key material, such as "material-file". */
	const char *material_member;
	struct secret material;
	/* The remaining fields are set when the key is found or created. */
	char id[PLAN_KMS_NAME_SIZE], arn[PLAN_KMS_NAME_SIZE];
	enum lab_action action;
};

struct declared_kms {
	struct place place, stores_place, keys_place;
	struct declared_store stores[KMS_STORES_MAX];
	size_t n_stores;
	struct declared_kms_key *keys;
	size_t n_keys;
};

/*
 * Parses the "kms" field into plan->kms, which lab_plan_free() releases even after a failure. The
 * clusters must already have been parsed.
 */
MUST_CHECK int apply_read_kms(struct lab_plan *plan, const struct json *object, struct error *err);
void declared_kms_free(struct declared_kms *kms); /* Does nothing if 'kms' is NULL. */

/* kms.c */
/*
 * Looks up the existing KMS keys and key stores, and validates the declared ones with a dry run.
 * The declared clusters must already have been matched with the existing clusters.
 */
MUST_CHECK int apply_find_kms(const struct lab *lab, struct lab_plan *plan, struct error *err);
/* Creates or updates the key stores and KMS keys. The clusters and users must already exist. */
MUST_CHECK int apply_make_kms(const struct apply_job *job, struct error *err);

/* kms-store.c */
/* Records the IDs and connection states of the declared key stores that already exist. */
MUST_CHECK int apply_find_stores(
    struct estate *estate, struct declared_kms *kms, struct error *err);
/*
 * Returns true if the key store must be connected. Check the declared KMS keys first, because that
 * step sets store->has_new_keys.
 */
bool apply_must_connect(const struct declared_store *store);
/*
 * Decides whether kmsuser is left to KMS. If KMS needs that user but couldn't log in, the user is
 * repaired like any other, and the key store is connected again.
 */
MUST_CHECK int apply_find_kms_user(
    const struct lab *lab, struct declared_store *store, struct error *err);
/*
 * Checks that a missing key store can be created. Call this in a transaction that will be rolled
 * back.
 */
MUST_CHECK int apply_dry_run_store(struct estate *estate, const struct lab_plan *plan,
    const struct declared_store *store, struct error *err);
/*
 * Creates the custom key store if it doesn't exist. Then connects it, if its declaration says
 * "connected" or if a KMS key must be created in it.
 */
MUST_CHECK int apply_open_store(
    struct estate *estate, struct declared_store *store, struct error *err);
MUST_CHECK int apply_disconnect_store(
    struct estate *estate, struct declared_store *store, struct error *err);

/*
 * Creates or updates a KMS key to match its declaration, and sets key->id, key->arn, and
 * key->action. The caller must have started a transaction.
 */
MUST_CHECK int apply_ensure_kms_key(
    struct estate *estate, struct declared_kms_key *key, bool is_dry_run, struct error *err);

/* kms-call.c */

/* Describes one KMS API request. */
struct kms_request {
	const char *operation;
	/* The location in the 'localhsm apply' file to report if the request fails. */
	const struct place *place;
	const char *member; /* The field of the input file to name in an error message, or NULL. */
	struct {
		/* A string parameter, which is omitted if its value is NULL. */
		const char *name, *value;
	} texts[4];
	/* The name of an additional request parameter whose value isn't a string, or NULL. */
	const char *extra_name;
	/* The value of the parameter named by 'extra_name'. apply_call_kms() frees it. */
	struct json *extra;
	/*
	 * If KMS returns this error code, the call succeeds with no response. Use 0 to report all
	 * errors.
	 */
	int ignored_error;
};
/*
 * Calls KMS, and returns ERR_LAB if KMS rejects the request. If 'response' is not NULL, the caller
 * must free *response.
 */
MUST_CHECK int apply_call_kms(struct estate *estate, const struct kms_request *call,
    struct json **response, struct error *err);
bool apply_field_equals(const struct json *object, const char *member, const char *text);
void apply_copy_field(const struct json *object, const char *member, char to[PLAN_KMS_NAME_SIZE]);

#endif
