/* Finds, creates, and connects the declared KMS custom key stores. */
#include "lab/apply/kms.h"

#include "base/bytes.h"
#include "base/error.h"
#include "lab/apply/inspect.h"

/* The following functions look up existing key stores. */

static int record_store(struct declared_store *store, const struct json *found, struct error *err)
{
	if (!apply_field_equals(found, "CloudHsmClusterId", store->cluster->cluster_id))
		return place_refuse_member(&store->place, "cluster", err,
		    "the key store %s already exists and uses a different cluster, %s. This "
		    "command can't move a key store to another cluster. To move it to a restored "
		    "cluster that has two HSMs, disconnect it, and use 'localhsm kms "
		    "update-custom-key-store'",
		    store->name, json_text(found, "CloudHsmClusterId"));
	apply_copy_field(found, "CustomKeyStoreId", store->id);
	store->is_connected = apply_field_equals(found, "ConnectionState", "CONNECTED");
	store->needs_reset = apply_field_equals(found, "ConnectionState", "FAILED") ||
			     apply_field_equals(found, "ConnectionState", "CONNECTING");
	return 0;
}

/*
 * Looks up a custom key store by name in 'all', the list of existing key stores. If the key store
 * doesn't exist, checks that it can be created: the Region's quota must allow it, and its cluster
 * must have enough HSMs. *count is incremented for each new key store.
 */
static int find_store(
    struct declared_store *store, const struct json *all, size_t *count, struct error *err)
{
	for (const struct json *at = json_first(all); at; at = json_next(at)) {
		if (apply_field_equals(at, "CustomKeyStoreName", store->name))
			return record_store(store, at, err);
	}
	if (++*count > KMS_STORES_MAX)
		return place_refuse(&store->place, err,
		    "a Region can have at most %d key stores. Delete one first", KMS_STORES_MAX);
	if (store->cluster->hsms < KMS_STORE_HSMS_MIN)
		return place_refuse_member(&store->cluster->place, "hsms", err,
		    "a cluster with a key store needs at least %d HSMs", KMS_STORE_HSMS_MIN);
	return 0;
}

int apply_find_stores(struct estate *estate, struct declared_kms *kms, struct error *err)
{
	const struct kms_request call = {"DescribeCustomKeyStores", .place = &kms->stores_place};
	struct json *response = NULL;
	int rc = apply_call_kms(estate, &call, &response, err);
	const struct json *all = json_member(response, "CustomKeyStores");
	size_t count = json_count(all);

	for (size_t i = 0; rc == 0 && i < kms->n_stores; i++)
		rc = find_store(&kms->stores[i], all, &count, err);
	json_free(response);
	return rc;
}

/* The following functions wrap the KMS operations on key stores. */

static int call_store(struct estate *estate, const struct declared_store *store,
    const char *operation, struct json **response, struct error *err)
{
	const struct kms_request call = {
	    operation, &store->place, "connected", .texts = {{"CustomKeyStoreId", store->id}}};

	estate_skip_lag(estate);
	return apply_call_kms(estate, &call, response, err);
}

int apply_disconnect_store(struct estate *estate, struct declared_store *store, struct error *err)
{
	const int rc = call_store(estate, store, "DisconnectCustomKeyStore", NULL, err);

	/* KMS rejects a request to disconnect a key store that is already disconnected. */
	if (rc == 0)
		store->is_connected = store->needs_reset = false;
	return rc;
}

static int create(struct estate *estate, const struct declared_store *store, const char *cluster_id,
    int ignored_error, struct json **response, struct error *err)
{
	struct bytes anchor = BYTES_INIT;
	int rc = estate_trust_anchor(estate, cluster_id, &anchor, err);
	const struct kms_request call = {"CreateCustomKeyStore", &store->place, "cluster",
	    {{"CustomKeyStoreName", store->name}, {"CloudHsmClusterId", cluster_id},
		{"TrustAnchorCertificate", bytes_text(&anchor)},
		{"KeyStorePassword", secret_text(&store->user->password)}},
	    .ignored_error = ignored_error};

	if (rc == 0)
		rc = apply_call_kms(estate, &call, response, err);
	bytes_done(&anchor);
	return rc;
}

/*
 * Tries to connect the key store. If 'password' isn't NULL, updates the key store's password first.
 * Sets 'failure' to the ConnectionErrorCode, or to an empty string if the connection succeeded.
 */
static int try_connect(struct estate *estate, struct declared_store *store, const char *password,
    char failure[PLAN_KMS_NAME_SIZE], struct error *err)
{
	const struct kms_request update = {"UpdateCustomKeyStore", &store->place, "password",
	    .texts = {{"CustomKeyStoreId", store->id}, {"KeyStorePassword", password}}};
	struct json *response = NULL;
	int rc = store->needs_reset ? apply_disconnect_store(estate, store, err) : 0;

	if (rc == 0 && password)
		rc = apply_call_kms(estate, &update, NULL, err);
	if (rc == 0)
		rc = call_store(estate, store, "ConnectCustomKeyStore", NULL, err);
	if (rc == 0)
		rc = call_store(estate, store, "DescribeCustomKeyStores", &response, err);
	apply_copy_field(
	    json_first(json_member(response, "CustomKeyStores")), "ConnectionErrorCode", failure);
	json_free(response);
	return rc;
}

bool apply_must_connect(const struct declared_store *store)
{
	return !store->is_connected && (store->connected || store->has_new_keys);
}

/* The following functions detect problems before anything is changed. */

int apply_dry_run_store(struct estate *estate, const struct lab_plan *plan,
    const struct declared_store *store, struct error *err)
{
	const struct kms_request check_name = {"DescribeCustomKeyStores", &store->place, "name",
	    {{"CustomKeyStoreName", store->name}}, .ignored_error = ERR_KMS_STORE_MISSING};
	const struct declared_cluster *cluster = store->cluster;
	bool needs_more_hsms = !cluster->is_there || cluster->hsms_there < cluster->hsms;
	int rc = apply_call_kms(estate, &check_name, NULL, err);

	/*
	 * The key store's cluster may be a clone that doesn't exist yet. In that case, test the
	 * CreateCustomKeyStore call against the cluster from which it will be cloned.
	 */
	while (!cluster->is_there && cluster->source != PLAN_NONE)
		cluster = &plan->clusters[cluster->source];
	if (rc != 0 || !cluster->is_there || cluster->topology.state != CLUSTER_ACTIVE)
		return rc;
	return create(estate, store, cluster->cluster_id,
	    needs_more_hsms ? ERR_KMS_CLUSTER_HSMS : 0, NULL, err);
}

int apply_find_kms_user(const struct lab *lab, struct declared_store *store, struct error *err)
{
	const uint32_t reachable = inspect_reachable(&store->cluster->topology);
	struct declared_user *user = store->user;
	struct secret password = SECRET_INIT;
	struct user_facts facts;
	bool can_log_in;
	int rc;

	if (store->id[0] == '\0')
		return 0;
	rc = inspect_kms_password(lab, store->id, &password, err);
	if (rc == 0)
		rc = inspect_user(lab, store->cluster, user, &password, &facts, err);
	secret_done(&password);
	if (rc != 0)
		return rc;
	can_log_in = ((facts.missing | facts.locked | facts.other_password) & reachable) == 0;
	if (can_log_in || (!store->connected && !store->has_new_keys)) {
		user->is_left_to_kms = true;
		user->is_untried = (facts.missing | facts.locked) != 0;
	} else if (store->is_connected) {
		store->is_connected = false;
		store->needs_reset = true;
		user->is_repair_optional = !store->has_new_keys;
	}
	return 0;
}

/* The following functions create and connect a key store. */

static int connect_store(struct estate *estate, struct declared_store *store, struct error *err)
{
	bool knows_password = store->action == LAB_CREATED || store->user->is_left_to_kms;
	char failure[PLAN_KMS_NAME_SIZE];
	int rc = try_connect(estate, store,
	    knows_password ? NULL : secret_text(&store->user->password), failure, err);

	if (rc == 0 && failure[0] != '\0')
		return place_refuse_member(&store->place, "connected", err,
		    "KMS cannot connect to cluster %s: %s", store->cluster->cluster_id, failure);
	store->is_connected = rc == 0;
	return rc;
}

int apply_open_store(struct estate *estate, struct declared_store *store, struct error *err)
{
	int rc = 0;

	if (store->id[0] == '\0') {
		struct json *response = NULL;

		rc = create(estate, store, store->cluster->cluster_id, 0, &response, err);
		apply_copy_field(response, "CustomKeyStoreId", store->id);
		json_free(response);
		store->action = LAB_CREATED;
	} else if (store->needs_reset || store->is_connected != store->connected) {
		store->action = LAB_CHANGED;
	}
	return rc == 0 && apply_must_connect(store) ? connect_store(estate, store, err) : rc;
}
