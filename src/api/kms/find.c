/* Finds the KMS key that a request names, and manages the transaction in which the key is used. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "localhsm/estate.h"

int kms_find_key(struct estate *estate, const char *name, enum kms_names names, struct kms_key *key,
    struct error *err)
{
	struct store *store = estate_store(estate);
	char arn[KMS_ARN_SIZE];
	bool is_hidden = false;
	int rc = kms_key_find(store, estate_chosen_region(estate), name, names, key, err);

	if (rc != 0 || !guess_is_other(GUESS_KMS_CONSISTENCY))
		return rc;
	rc = kms_key_is_hidden(store, key, &is_hidden, err);
	if (rc == 0 && is_hidden) {
		kms_arn(key, arn);
		rc = error_raise_known(err, ERR_API_NOT_FOUND, "Key '%s' does not exist", arn);
	}
	if (rc != 0)
		kms_key_done(key);
	return rc;
}

static int check_algorithm(const struct kms_key *key, const char *algorithm, struct error *err)
{
	if (text_is_among(algorithm, kms_algorithms(key->spec, key->usage), SIZE_MAX))
		return 0;
	return error_raise_known(err, ERR_KMS_KEY_USAGE,
	    "Algorithm %s is incompatible with key spec %s.", algorithm, kms_spec_names[key->spec]);
}

static int check_use(const struct kms_key *key, const struct kms_use *use, struct error *err)
{
	int rc = kms_check_customer_key(key, err);

	if (rc == 0)
		rc = kms_check_usage(key, use->usage, use->operation, err);
	if (rc == 0)
		rc = kms_check_state(key, KMS_USE, err);
	return rc == 0 && use->algorithm ? check_algorithm(key, use->algorithm, err) : rc;
}

static int read_material(struct store *store, const struct kms_key *key, const char *id,
    struct secret *material, struct error *err)
{
	struct kms_material row;
	bool found = false;
	int rc = kms_material_get(store, key->region, id, &row, &found, err);

	if (rc != 0)
		return rc;
	if (!found)
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "the key material of a KMS key is missing");
	rc = kms_material_open(store, &row, material, err);
	kms_material_done(&row);
	return rc;
}

int kms_open_key(struct estate *estate, const char *name, const struct kms_use *use,
    struct kms_key *key, struct secret *material, struct error *err)
{
	struct store *store = estate_store(estate);
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = kms_find_key(estate, name, KMS_BY_ANY_NAME, key, err);
	if (rc == 0) {
		rc = check_use(key, use, err);
		if (rc == 0 && material && key->key_store[0] == '\0')
			rc = read_material(store, key, key->material, material, err);
		if (rc != 0)
			kms_key_done(key);
	}
	store_end_read(store);
	return rc;
}

int kms_check_dry_run(const struct json *input, struct error *err)
{
	return input_flag(input, "DryRun")
		   ? error_raise_known(err, ERR_KMS_DRY_RUN, "%s",
			 "The request would have succeeded, but the DryRun option is set.")
		   : 0;
}

int kms_begin_read(struct estate *estate, const struct json *input, enum kms_names names,
    struct kms_key *key, struct error *err)
{
	int rc = store_begin_read(estate_store(estate), err);

	if (rc != 0)
		return rc;
	rc = kms_find_key(estate, input_text(input, "KeyId"), names, key, err);
	if (rc != 0)
		store_end_read(estate_store(estate));
	return rc;
}

int kms_end_read(struct estate *estate, int rc, struct kms_key *key)
{
	kms_key_done(key);
	store_end_read(estate_store(estate));
	return rc;
}

int kms_begin(struct estate *estate, const struct json *input, enum kms_action action,
    struct kms_key *key, struct error *err)
{
	int rc = store_begin(estate_store(estate), STORE_FLUSH, err);

	*key = (struct kms_key){.number = 0};
	if (rc == 0)
		rc = kms_find_key(estate, input_text(input, "KeyId"), KMS_BY_ID, key, err);
	return rc == 0 && action != KMS_ACTIONS ? kms_check_state(key, action, err) : rc;
}

int kms_end(struct estate *estate, int rc, struct kms_key *key, struct error *err)
{
	if (key)
		kms_key_done(key);
	return store_end(estate_store(estate), rc, err);
}
