/*
 * Connects KMS to the cluster of a custom key store. KMS logs in as kmsuser, like any other client,
 * to generate and use keys.
 */
#include "api/kms/key-store.h"

#include "api/kms/private.h"
#include "base/error.h"
#include "base/ports.h"
#include "localhsm/api-kms.h"
#include "localhsm/cipher.h"
#include "localhsm/client.h"
#include "localhsm/config.h"
#include "localhsm/key.h"
#include "store/rows/estate.h"
#include "store/rows/partition.h"
#include "topology/topology.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TAG_BITS 128
#define NEW_PASSWORD_LEN 32 /* Number of letters and digits in a generated password. */

/* A cached, logged-in connection to the cluster of one custom key store. */
struct link {
	struct link *next;
	char id[KMS_STORE_ID_LEN + 1];
	char *anchor; /* The cluster's CA certificate. */
	/*
	 * The encrypted kmsuser password that was used to log in. The ciphertext changes each time
	 * the key store is connected, so an old value shows that this login is out of date.
	 */
	struct bytes password;
	struct config *config;
	struct client *client;
	struct connection *connection;
};

static void link_free(struct link *link)
{
	struct error ignored = ERROR_INIT;

	/* Log out explicitly, because a login otherwise lasts until the process exits. */
	if (link->connection && connection_role(link->connection) != ROLE_NONE &&
	    client_logout(link->connection, &ignored) != 0)
		error_clear(&ignored);
	client_free(link->client);
	config_free(link->config);
	bytes_done(&link->password);
	free(link->anchor);
	free(link);
}

static void links_free(void *list)
{
	struct link *link = *(struct link **)list;

	while (link) {
		struct link *next = link->next;

		link_free(link);
		link = next;
	}
}

static struct link **find_link(struct estate *estate, const char *id)
{
	static const struct attachment_type links = {sizeof(struct link *), links_free};
	struct link **at = estate_attachment(estate, &links);

	while (at && *at && strcmp((*at)->id, id) != 0)
		at = &(*at)->next;
	return at;
}

void key_store_disconnect(struct estate *estate, const char *id)
{
	struct link **at = find_link(estate, id), *link = at ? *at : NULL;

	if (!link)
		return;
	*at = link->next;
	link_free(link);
}

int key_store_end_logins(struct estate *estate, const struct key_store *row, struct error *err)
{
	struct store *store = estate_store(estate);
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_begin(store, STORE_NO_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = store_hsm_list(store, row->cluster_id, &hsms, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = store_login_remove_all(store, hsms[i].partition, KMS_USER, err);
	free(hsms);
	return kms_end(estate, rc, NULL, err);
}

/* Builds a client configuration from the cluster's HSM addresses and CA certificate. */
static int configure(
    struct estate *estate, const struct key_store *row, struct link *link, struct error *err)
{
	struct store *store = estate_store(estate);
	struct cluster_row cluster;
	struct hsm_row *hsms = NULL;
	const char **addresses = NULL;
	size_t count = 0;
	bool found = false;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = store_cluster_get(store, row->cluster_id, &cluster, &found, err);
	if (rc == 0 && found) {
		found = cluster.state != CLUSTER_DELETED;
		link->anchor = cluster.trust_anchor;
		cluster.trust_anchor = NULL;
		cluster_row_done(&cluster);
		rc = store_hsm_list(store, row->cluster_id, &hsms, &count, err);
	}
	store_end_read(store);
	if (rc == 0 && !found)
		rc = error_raisef(
		    err, ERR_KMS_CLUSTER_MISSING, "Cluster %s was deleted.", row->cluster_id);
	if (rc == 0 && count == 0)
		rc = error_raise(err, ERR_KMS_CLUSTER_HSMS, "The cluster has no HSMs.");
	if (rc == 0)
		addresses = calloc(count, sizeof(*addresses));
	if (rc == 0 && !addresses)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++)
		addresses[i] = hsms[i].ip;
	if (rc == 0)
		rc = config_new("/", &link->config, err);
	if (rc == 0)
		rc = config_set_cluster(link->config, row->cluster_id, addresses, count, err);
	/*
	 * By default, the CloudHSM client uses a key only if two HSMs have it. Turn off this check,
	 * because KMS needs only one HSM.
	 */
	if (rc == 0)
		rc = config_set_option_flag(
		    link->config, 0, "disable_key_availability_check", true, err);
	free(addresses);
	free(hsms);
	return rc;
}

/*
 * Connects to the key store's cluster without logging in. The caller must free *result, even on
 * failure.
 */
static int open_link(
    struct estate *estate, const struct key_store *row, struct link **result, struct error *err)
{
	struct store *store = estate_store(estate);
	struct link *link = calloc(1, sizeof(*link));
	int rc;

	*result = link;
	if (!link)
		return error_raise(err, ERR_MEMORY);
	memcpy(link->id, row->id, sizeof(link->id));
	rc = configure(estate, row, link, err);
	if (rc == 0)
		rc = client_new(store, link->config, store_ports(store), &link->client, err);
	if (rc != 0)
		return rc;
	client_trust(link->client, link->anchor);
	return client_connect(link->client, NULL, &link->connection, err);
}

static int login(
    struct estate *estate, const struct key_store *row, struct link *link, struct error *err)
{
	struct secret password = SECRET_INIT;
	int rc = key_store_unseal(estate_store(estate), row, &password, err);

	if (rc == 0)
		rc = client_login(link->connection, KMS_USER, ROLE_CRYPTO_USER, &password, err);
	secret_done(&password);
	return rc;
}

static int cache_link(
    struct estate *estate, const struct key_store *row, struct link *link, struct error *err)
{
	struct link **at = find_link(estate, link->id);

	if (!at)
		return error_raise(err, ERR_MEMORY);
	bytes_append(&link->password, row->password.data, row->password.len);
	link->next = *at;
	*at = link;
	return 0;
}

/*
 * Sets 'error' to a KMS ConnectionErrorCode if kmsuser is missing or locked out, and otherwise to
 * "".
 */
static int check_user(struct connection *connection, char error[48], struct error *err)
{
	struct user_view *users = NULL;
	size_t count = 0;
	const char *code = "USER_NOT_FOUND";
	int rc = user_list(connection, &users, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (strcmp(users[i].username, KMS_USER) == 0 && users[i].role == ROLE_CRYPTO_USER)
			code = users[i].locked == USER_UNLOCKED ? "" : "USER_LOCKED_OUT";
	}
	free(users);
	(void)snprintf(error, 48, "%s", code);
	return rc;
}

/*
 * Sets 'error' to USER_LOGGED_IN if kmsuser is already logged in to the cluster. KMS requires
 * exclusive use of that user.
 */
static int check_logins(
    struct store *store, const struct key_store *row, char error[48], struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	bool is_logged_in = false;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = store_hsm_list(store, row->cluster_id, &hsms, &count, err);
	for (size_t i = 0; rc == 0 && i < count && !is_logged_in; i++)
		rc = store_login_alive(store, hsms[i].partition, KMS_USER, &is_logged_in, err);
	store_end_read(store);
	free(hsms);
	if (is_logged_in)
		(void)snprintf(error, 48, "USER_LOGGED_IN");
	return rc;
}

static const char *connection_error_code(int rc)
{
	if (rc == ERR_KMS_CLUSTER_MISSING)
		return "CLUSTER_NOT_FOUND";
	if (rc == ERR_KMS_CLUSTER_HSMS || rc == ERR_HSM_DISCONNECTED)
		return "INSUFFICIENT_CLOUDHSM_HSMS";
	return "INTERNAL_ERROR";
}

/* Sets *is_reliable to true if every HSM of the cluster would store a change now. */
static int check_reliable(
    struct store *store, const char *cluster_id, bool *is_reliable, struct error *err)
{
	struct topology_cluster cluster;
	bool found = false;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = topology_find(store, cluster_id, NULL, 0, &cluster, &found, err);
	store_end_read(store);
	if (rc != 0)
		return rc;
	*is_reliable = found && cluster.n_joining == 0;
	for (size_t i = 0; i < cluster.n_hsms; i++)
		*is_reliable = *is_reliable && faults_allow_changes(&cluster.hsms[i].faults);
	topology_cluster_done(&cluster);
	return 0;
}

/* Changes the kmsuser password to a random value that only KMS knows. */
static int change_password(
    struct store *store, struct link *link, struct secret *password, struct error *err)
{
	static const char characters[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789ab";
	int rc = secret_resize(password, NEW_PASSWORD_LEN) == 0 ? 0 : error_raise(err, ERR_MEMORY);

	if (rc == 0)
		rc = ports_random(store_ports(store), password->data, password->len, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < password->len; i++)
		password->data[i] = (unsigned char)characters[password->data[i] & 63U];
	return user_change_password(
	    link->connection, KMS_USER, ROLE_CRYPTO_USER, password, NULL, err);
}

/*
 * Changes the kmsuser password, unless an HSM would miss the change (the guess KMS_STORE_PASSWORD).
 * That HSM would reject KMS's later logins, and lock kmsuser out. An unchanged password is also
 * encrypted again, so that is_stale() detects the new connection.
 */
static int renew_password(
    struct store *store, struct key_store *row, struct link *link, struct error *err)
{
	struct secret password = SECRET_INIT;
	bool is_reliable = false;
	int rc = check_reliable(store, row->cluster_id, &is_reliable, err);

	if (rc == 0)
		rc = is_reliable ? change_password(store, link, &password, err)
				 : key_store_unseal(store, row, &password, err);
	if (rc == 0)
		rc = key_store_seal(store, row, &password, err);
	secret_done(&password);
	return rc;
}

int key_store_connect(
    struct estate *estate, struct key_store *row, char error[48], struct error *err)
{
	struct error reason = ERROR_INIT;
	struct link *link = NULL;
	int rc = open_link(estate, row, &link, &reason);
	bool is_connected = rc == 0;

	/* Discard the cached connection, because another process may have logged kmsuser out. */
	key_store_disconnect(estate, row->id);
	error[0] = '\0';
	if (rc == 0)
		rc = check_user(link->connection, error, &reason);
	if (rc == 0 && error[0] == '\0')
		rc = check_logins(estate_store(estate), row, error, &reason);
	if (rc == 0 && error[0] == '\0') {
		rc = login(estate, row, link, &reason);
		if (rc == ERR_CREDENTIALS)
			(void)snprintf(error, 48, "INVALID_CREDENTIALS");
		else if (rc == 0)
			rc = renew_password(estate_store(estate), row, link, &reason);
	}
	if (rc == 0 && error[0] == '\0')
		return cache_link(estate, row, link, err);
	if (error[0] == '\0')
		(void)snprintf(error, 48, "%s", connection_error_code(rc));
	if (link)
		link_free(link);
	/*
	 * A failed connection or a rejected request is already reported in 'error', so return 0 for
	 * those. Return an error code only if localhsm itself failed after connecting, for example
	 * in a database write. The caller then rolls back the kmsuser password change.
	 */
	if (rc == 0 || !is_connected || !error_is_fault((enum error_code)rc))
		return 0;
	*err = reason;
	return rc;
}

/*
 * Returns true if the error is in localhsm itself, such as a busy or corrupt database. Such errors
 * are reported as internal errors, so that AWS clients retry the request.
 */
static bool is_local_fault(enum error_code code)
{
	return error_is_fault(code) && code != ERR_HSM_DISCONNECTED && code != ERR_CERTIFICATE;
}

/*
 * Converts an error from the CloudHSM cluster into a KMSInvalidStateException, which says that the
 * key is unavailable. Errors in localhsm itself, such as a busy database, are returned unchanged.
 */
static int refuse(const struct kms_key *key, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (is_local_fault(err->code))
		return (int)err->code;
	if (err->code == ERR_KMS_CLUSTER_HSMS)
		return error_raise_known(err, ERR_KMS_STATE,
		    "This KMS key is in an AWS CloudHSM cluster that does not contain any HSMs. "
		    "The cluster must have at least one HSM. Add at least one HSM to the cluster "
		    "and try the request again.");
	kms_arn(key, arn);
	return error_raisef(err, ERR_KMS_STATE, "%s is unavailable: %s", arn, err->text);
}

/*
 * Returns true if a cached connection is out of date. This happens when another process reconnects
 * the key store, which encrypts the kmsuser password again.
 */
static bool is_stale(const struct link *link, const struct key_store *row)
{
	return link->password.len != row->password.len ||
	       memcmp(bytes_text(&link->password), bytes_text(&row->password), row->password.len) !=
		   0;
}

/*
 * Gets a logged-in connection to the key store's cluster. Reuses the cached connection if it is
 * still valid, and otherwise logs in again.
 */
static int get_connection(struct estate *estate, const struct key_store *row,
    struct connection **connection, struct error *err)
{
	struct link **at = find_link(estate, row->id), *link = NULL;
	int rc;

	if (!at)
		return error_raise(err, ERR_MEMORY);
	if (*at && is_stale(*at, row)) {
		key_store_disconnect(estate, row->id);
	} else if (*at) {
		rc = client_connect((*at)->client, NULL, &(*at)->connection, err);
		*connection = (*at)->connection;
		if (rc == 0 && connection_role(*connection) != ROLE_NONE)
			return 0;
		key_store_disconnect(estate, row->id);
		/* If no HSM responded, a new link shows whether the cluster still has any. */
		if (rc != 0 && rc != ERR_HSM_DISCONNECTED)
			return rc;
		error_clear(err);
	}
	rc = open_link(estate, row, &link, err);
	if (rc == 0)
		rc = login(estate, row, link, err);
	if (rc == 0)
		rc = cache_link(estate, row, link, err);
	if (rc == 0)
		*connection = link->connection;
	else if (link)
		link_free(link);
	return rc;
}

static int connection_if_connected(struct estate *estate, const struct key_store *row,
    const struct kms_key *key, struct connection **connection, struct error *err)
{
	if (row->state != KEY_STORE_CONNECTED)
		return error_raisef(
		    err, ERR_KMS_STORE_STATE, "The custom key store %s is not connected.", row->id);
	if (get_connection(estate, row, connection, err) == 0)
		return 0;
	if (key)
		return refuse(key, err);
	if (is_local_fault(err->code))
		return error_never_ok((int)err->code);
	error_raisef(err, ERR_KMS_STORE_STATE, "The custom key store %s is unavailable: %s",
	    row->id, err->text);
	return ERR_KMS_STORE_STATE;
}

static int check_hsms(struct store *store, const struct key_store *row, struct error *err)
{
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = key_store_check_hsms(store, row->cluster_id, err);
	store_end_read(store);
	return rc;
}

int key_store_login(
    struct estate *estate, const char *id, const struct kms_key *key, struct error *err)
{
	struct connection *connection = NULL;
	struct key_store row;
	int rc = key_store_read(estate, id, &row, err);

	if (rc == 0 && key && row.state == KEY_STORE_CONNECTED)
		rc = check_hsms(estate_store(estate), &row, err);
	if (rc == 0)
		rc = connection_if_connected(estate, &row, key, &connection, err);
	key_store_done(&row);
	return rc;
}

int key_store_make_key(
    struct estate *estate, const struct key_store *row, struct kms_key *key, struct error *err)
{
	struct attribute_value values[] = {
	    {.attribute = ATTR_EXTRACTABLE, .text = "false", .binary = BYTES_INIT, .flag = false},
	    {.attribute = ATTR_ENCRYPT, .text = "true", .binary = BYTES_INIT, .flag = true},
	    {.attribute = ATTR_DECRYPT, .text = "true", .binary = BYTES_INIT, .flag = true}};
	const struct attribute_list attributes = {values, ARRAY_LENGTH(values)};
	struct connection *connection = NULL;
	struct key_view result;
	char arn[KMS_ARN_SIZE];
	struct key_template template = {.attributes = &attributes};
	int rc = connection_if_connected(estate, row, key, &connection, err);

	if (rc != 0)
		return rc;
	kms_arn(key, arn);
	template.label = arn;
	if (key_generate(connection, SECRET_SPEC(KEY_AES, KMS_SYMMETRIC_LEN), &template, &result,
		NULL, NULL, err) != 0)
		return refuse(key, err);
	memcpy(key->key_store, row->id, sizeof(key->key_store));
	key->handle = result.reference;
	key_view_done(&result);
	return 0;
}

int key_store_crypt(struct estate *estate, const struct kms_key *key, bool encrypts,
    const struct bytes *aad, const void *data, size_t len, struct bytes *out, struct error *err)
{
	const struct cipher_parameters parameters = {
	    .tag_bits = TAG_BITS, .aad = aad->data, .aad_len = aad->len};
	struct connection *connection = NULL;
	struct key_store row;
	struct key_use *use = NULL;
	struct cipher *cipher = NULL;
	int rc = key_store_read(estate, key->key_store, &row, err);

	if (rc != 0)
		return rc;
	rc = get_connection(estate, &row, &connection, err);
	if (rc == 0)
		rc = key_use_open_cipher(connection, CIPHER_CLOUDHSM_AES_GCM,
		    encrypts ? KEY_TO_ENCRYPT : KEY_TO_DECRYPT, key->handle, &use, err);
	if (rc == 0)
		rc = cipher_begin(use, &parameters, &cipher, err);
	if (rc == 0)
		rc = cipher_whole(cipher, data, len, out, err);
	cipher_free(cipher);
	key_use_free(use);
	key_store_done(&row);
	if (rc == ERR_DECRYPTION)
		return kms_refuse_ciphertext(err);
	return rc == 0 ? 0 : refuse(key, err);
}
