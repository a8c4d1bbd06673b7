/*
 * Creates a twin of one real cluster in the database. The twin gets the IDs, IP addresses, users,
 * keys, and backups that were collected from the real cluster.
 */
#include "lab/twin/write/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "estate/private.h"
#include "localhsm/network.h"
#include "partition/key/trace.h"
#include "partition/partition.h"
#include "partition/rules/policy.h"
#include "store/rows/audit.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct cluster_builder {
	struct estate *estate;
	struct listed_cluster *listed;
	const struct twin_materials *materials;
	struct saved_inventory *twin;
	struct cluster_row row;
	/* The first HSM's users and keys, which are then copied to the other HSMs. */
	struct partition partition;
	/* Default subnets, which are used if the real cluster's subnets are unknown. */
	struct subnet_choice chosen;
};

static bool has_subnet(const struct subnet_row *rows, size_t count, const char *subnet_id)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(rows[i].subnet_id, subnet_id) == 0)
			return true;
	}
	return false;
}

/*
 * Chooses a /24 CIDR block that contains the address of an HSM in the Availability Zone, because
 * the real subnet's range is unknown.
 */
static void choose_cidr_block(const struct listed_cluster *listed, const char *zone, char cidr[20])
{
	const char *ip = "10.0.0.0", *end;

	for (size_t i = 0; i < listed->n_hsms; i++) {
		if (strcmp(listed->hsms[i].zone, zone) == 0 && listed->hsms[i].ip[0] != '\0')
			ip = listed->hsms[i].ip;
	}
	end = strrchr(ip, '.');
	(void)snprintf(cidr, 20, "%.*s.0/24", end ? (int)(end - ip) : 0, ip);
}

static int add_subnets(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	struct store *store = builder->estate->store;
	struct subnet_row *rows = NULL;
	size_t count = 0;
	char cidr[20];
	int rc = store_subnet_list(store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < listed->n_subnets; i++) {
		const struct subnet_view *subnet = &listed->subnets[i];

		choose_cidr_block(listed, subnet->zone, cidr);
		if (!has_subnet(rows, count, subnet->subnet_id))
			rc = store_subnet_put(store, subnet->subnet_id, subnet->zone, cidr, err);
		if (rc == 0)
			rc = store_cluster_subnet_put(
			    store, listed->cluster_id, subnet->subnet_id, err);
	}
	free(rows);
	return rc;
}

/*
 * Returns the subnet in the given Availability Zone, or uses 'index' to pick another subnet if the
 * zone has none. 'count' must not be 0.
 */
static const struct subnet_row *choose_subnet(
    const struct subnet_row *rows, size_t count, const char *zone, size_t index)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(rows[i].zone, zone) == 0)
			return &rows[i];
	}
	return &rows[index % count];
}

static int hash_password(struct cluster_builder *builder, const struct secret *password,
    struct user_row *row, struct error *err)
{
	int rc = partition_password_cost(builder->estate->store, &row->verifier.cost, err);

	if (rc == 0)
		rc = estate_random(
		    builder->estate, row->verifier.salt, sizeof(row->verifier.salt), err);
	return rc == 0 ? crypto_password_verifier(password, row->verifier.salt, row->verifier.cost,
			     row->verifier.hash, err)
		       : rc;
}

static int make_user(struct cluster_builder *builder, const struct listed_user *user,
    const struct user_row *before, const struct secret *password_before, struct user_row *row,
    struct error *err)
{
	int rc = 0;

	assert(user->password);
	*row = (struct user_row){.role = user->role,
	    .mfa = user->mfa,
	    .quorum = user->quorum,
	    .failures = user->failures,
	    .id = user->id};
	memcpy(row->name, user->name, sizeof(row->name));
	if (user->material > 0) {
		const struct bytes *key = &builder->materials->items[user->material - 1].public_key;

		if (key->len > sizeof(row->public_key))
			return error_raise(err, ERR_INTERNAL, "a user's public key is too long");
		memcpy(row->public_key, key->data, key->len);
		row->public_key_len = key->len;
	}
	/*
	 * Password hashing is deliberately slow, so reuse the previous user's hash if the password
	 * is the same.
	 */
	if (before && password_before == user->password)
		row->verifier = before->verifier;
	else
		rc = hash_password(builder, user->password, row, err);
	while (user->is_locked && !partition_user_is_locked(row))
		row->failures++;
	return rc;
}

static int fill_users(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	struct user_row *rows = calloc(listed->n_users + 1, sizeof(*rows));
	int rc = 0;

	if (!rows)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < listed->n_users; i++)
		rc = make_user(builder, &listed->users[i], i > 0 ? &rows[i - 1] : NULL,
		    i > 0 ? listed->users[i - 1].password : NULL, &rows[i], err);
	if (rc == 0)
		rc = partition_fill_users(&builder->partition, rows, listed->n_users, err);
	free(rows);
	return rc;
}

/* Builds a key object that has the real key's attributes and dummy key material. */

static int make_key(struct cluster_builder *builder, const struct listed_key *from,
    struct key_object *key, struct error *err)
{
	const struct twin_material *material = &builder->materials->items[from->material - 1];
	struct secret secret = SECRET_INIT;
	struct bytes public_key = BYTES_INIT;
	int rc = key_view_copy(&key->view, &from->view, err);

	key->view.inconsistent = 0;
	/*
	 * Discard the real key's public values. The simulated key gets new ones, which are computed
	 * from its dummy key material.
	 */
	bytes_done(&key->view.ec_point);
	bytes_done(&key->view.modulus);
	bytes_done(&key->view.public_exponent);
	if (rc == 0 && key->view.class != KEY_CLASS_PUBLIC &&
	    secret_copy(&secret, &material->secret) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_append(&public_key, material->public_key.data, material->public_key.len);
	if (rc == 0 && bytes_failed(&public_key))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = key_object_set_material(
		    key, &secret, key->view.class == KEY_CLASS_SECRET ? NULL : &public_key, err);
	secret_done(&secret);
	bytes_done(&public_key);
	return rc;
}

/*
 * Returns the error's hint if it has one, because the hint is more specific than the error message.
 */
static const char *reason_of(const struct error *failure)
{
	return failure->hint[0] != '\0' ? failure->hint : failure->text;
}

static void skip_key(struct cluster_builder *builder, struct listed_key *key, const char *reason)
{
	char name[sizeof("key 0x") + 16];

	key->is_omitted = true;
	builder->listed->n_refused++;
	(void)snprintf(name, sizeof(name), "key 0x%016" PRIx64, key->view.reference);
	reader_gap(builder->twin, builder->listed, name, "%s", reason);
}

/*
 * Checks a key's size before its dummy material is used. With an invalid size, generating the key
 * or computing its check value fails with an error that doesn't name the cause.
 */
static int check_size(enum hsm_type type, const struct key_view *view, struct error *err)
{
	const struct key_spec spec = key_view_spec(view);

	if (spec.type == KEY_AES || spec.type == KEY_DES3)
		return policy_check_length(type, spec.type, spec.size, err);
	return spec.type == KEY_RSA ? policy_check_rsa(type, spec.size, err) : 0;
}

/* Stores one dummy key. If the HSM rejects the key, the key is skipped and reported. */
static int fill_key(struct cluster_builder *builder, struct listed_key *from, struct error *err)
{
	const char *failure = builder->materials->items[from->material - 1].failure;
	struct error reason = ERROR_INIT;
	struct key_object key;
	int rc;

	if (check_size(builder->partition.row.type, &from->view, &reason) != 0)
		failure = reason_of(&reason);
	if (failure) {
		skip_key(builder, from, failure);
		return 0;
	}
	key_object_init(&key);
	rc = make_key(builder, from, &key, &reason);
	if (rc == 0)
		rc = partition_fill_key(&builder->partition, &key, &reason);
	if (rc == 0)
		rc = key_fingerprint(builder->estate->store, &key, from->fingerprint, &reason);
	key_object_done(&key);
	if (rc != 0 && !error_is_fault((enum error_code)rc)) {
		skip_key(builder, from, reason_of(&reason));
		return 0;
	}
	if (rc != 0)
		*err = reason;
	return rc;
}

static int fill_anchors(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < listed->n_anchors; i++) {
		struct error reason = ERROR_INIT;

		rc = partition_fill_anchor(&builder->partition, listed->anchors[i].reference,
		    listed->anchors[i].certificate, &reason);
		if (rc != 0 && !error_is_fault((enum error_code)rc)) {
			reader_gap(
			    builder->twin, listed, "a trust anchor", "%s", reason_of(&reason));
			rc = 0;
		} else if (rc != 0) {
			*err = reason;
		}
	}
	return rc;
}

static int fill(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	int rc = partition_create(builder->estate->store, builder->row.type, builder->row.mode,
	    builder->row.lineage, &builder->partition, err);

	if (rc == 0)
		rc = fill_users(builder, err);
	if (rc == 0)
		rc = partition_fill_quorum(&builder->partition, listed->quorum, err);
	if (rc == 0)
		rc = fill_anchors(builder, err);
	for (size_t i = 0; rc == 0 && i < listed->n_keys; i++) {
		ports_progress(
		    store_ports(builder->estate->store), "Writing keys", i, listed->n_keys);
		rc = fill_key(builder, &listed->keys[i], err);
	}
	return rc;
}

/*
 * Gives the simulated HSM the real HSM's IP address, unless another simulated HSM already uses that
 * address.
 */
static int keep_address(
    struct cluster_builder *builder, const char *ip, struct hsm_row *row, struct error *err)
{
	struct hsm_row other;
	bool taken = false;
	int rc =
	    ip[0] == '\0' ? 0 : store_hsm_by_ip(builder->estate->store, ip, &other, &taken, err);

	if (rc == 0 && taken)
		reader_gap(builder->twin, builder->listed, ip,
		    "another simulated HSM already uses this IP address, so the new HSM was "
		    "assigned a different address");
	else if (rc == 0)
		memcpy(row->ip, ip, sizeof(row->ip));
	return rc;
}

static int name_hsm(struct cluster_builder *builder, const struct listed_hsm *listed,
    struct hsm_row *row, const struct subnet_row *subnet, struct error *err)
{
	struct estate *estate = builder->estate;
	int rc = keep_address(builder, listed->ip, row, err);

	memcpy(row->hsm_id, listed->hsm_id, sizeof(row->hsm_id));
	memcpy(row->eni_id, listed->eni_id, sizeof(row->eni_id));
	if (rc == 0 && row->hsm_id[0] == '\0')
		rc = estate_new_id(estate, "hsm-", row->hsm_id, err);
	if (rc == 0 && row->eni_id[0] == '\0')
		rc = estate_new_ec2_id(estate, "eni-", row->eni_id, err);
	if (rc == 0 && row->ip[0] == '\0')
		rc = estate_pick_address(estate, subnet, NULL, false, row->ip, err);
	return rc;
}

static int add_hsm(struct cluster_builder *builder, size_t index, const struct subnet_row *subnet,
    struct error *err)
{
	struct store *store = builder->estate->store;
	struct hsm_row row = {.state = HSM_ACTIVE, .created = builder->row.created};
	struct partition copy = builder->partition;
	int rc = name_hsm(builder, &builder->listed->hsms[index], &row, subnet, err);

	memcpy(row.cluster_id, builder->row.cluster_id, sizeof(row.cluster_id));
	memcpy(row.zone, subnet->zone, sizeof(row.zone));
	memcpy(row.subnet_id, subnet->subnet_id, sizeof(row.subnet_id));
	if (rc == 0 && index > 0)
		rc =
		    partition_copy(store, builder->partition.row.id, builder->row.type, &copy, err);
	row.partition = copy.row.id;
	if (rc == 0)
		rc = store_hsm_put(store, &row, err);
	return rc == 0
		   ? store_audit_stream_put(store, row.partition, row.cluster_id, row.hsm_id, err)
		   : rc;
}

static int add_hsms(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	struct subnet_row *subnets = NULL;
	size_t count = 0;
	int rc = store_cluster_subnet_list(
	    builder->estate->store, builder->row.cluster_id, &subnets, &count, err);

	if (rc == 0 && count == 0)
		rc = error_raise(err, ERR_INTERNAL, "the cluster has no subnets");
	for (size_t i = 0; rc == 0 && i < listed->n_hsms; i++)
		rc = add_hsm(
		    builder, i, choose_subnet(subnets, count, listed->hsms[i].zone, i), err);
	free(subnets);
	return rc;
}

/*
 * Converts a wall-clock time to the monotonic time that the database stores. A time of 0 means now.
 */
static int to_stored_time(struct store *store, int64_t shown, int64_t *monotonic, struct error *err)
{
	return store_stamp(store, shown > 0 ? shown - store_now(store) : 0, monotonic, err);
}

/*
 * Marks a backup as a copy, and puts it in its own Region. Only the backup's ARN shows that Region,
 * and older versions of the AWS CLI omit the ARN.
 */
static int place_copy(struct cluster_builder *builder, const struct listed_backup *copy,
    struct backup_row *row, struct error *err)
{
	memcpy(row->source_backup, copy->source_backup, sizeof(row->source_backup));
	memcpy(row->source_cluster, row->cluster_id, sizeof(row->source_cluster));
	memcpy(row->source_region, copy->source_region, sizeof(row->source_region));
	if (estate_is_region(copy->region))
		memcpy(row->region, copy->region, sizeof(row->region));
	else
		reader_note(builder->twin, builder->listed, copy->backup_id,
		    "the Region that this backup was copied to is missing or unrecognized, so the "
		    "simulated backup is in the cluster's Region");
	return to_stored_time(builder->estate->store, copy->copied, &row->copied, err);
}

/*
 * Creates the cluster's backups. The contents of the real backups are unknown, so each backup gets
 * the cluster's current users and keys.
 */
static int add_backups(struct cluster_builder *builder, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	struct estate *estate = builder->estate;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < listed->n_backups; i++) {
		const struct listed_backup *backup = &listed->backups[i];
		struct backup_row row = {.state = BACKUP_READY,
		    .type = builder->row.type,
		    .mode = builder->row.mode,
		    .never_expires = backup->never_expires};

		memcpy(row.backup_id, backup->backup_id, sizeof(row.backup_id));
		memcpy(row.cluster_id, builder->row.cluster_id, sizeof(row.cluster_id));
		memcpy(row.region, builder->row.region, sizeof(row.region));
		rc = estate_freeze(estate, &builder->row, builder->partition.row.id,
		    BACKUP_OF_CLUSTER, &row.partition, err);
		if (rc == 0)
			rc = to_stored_time(estate->store, backup->created, &row.created, err);
		if (rc == 0 && backup->is_copy)
			rc = place_copy(builder, backup, &row, err);
		if (rc == 0)
			rc = store_backup_put(estate->store, &row, err);
		if (rc == 0)
			rc = estate_put_tags(
			    estate, row.backup_id, backup->tags, backup->n_tags, err);
		if (rc == 0)
			rc = estate_presume_backup(estate, row.backup_id, err);
	}
	return rc;
}

/* Issues the cluster certificate, as a customer's CA does when a cluster is initialized. */
static int issue_certificate(struct estate *estate, struct hsm_identity *identity,
    struct cluster_row *row, struct error *err)
{
	struct bytes anchor = BYTES_INIT, certificate = BYTES_INIT;
	int rc = estate_sign_csr(estate, bytes_text(&identity->csr), &anchor, &certificate, err);

	if (rc == 0)
		rc = hsm_identity_give(estate, identity, row, err);
	if (rc == 0) {
		row->trust_anchor = bytes_detach(&anchor, NULL);
		row->cluster_certificate = bytes_detach(&certificate, NULL);
		if (!row->trust_anchor || !row->cluster_certificate)
			rc = error_raise(err, ERR_MEMORY);
	}
	bytes_done(&anchor);
	bytes_done(&certificate);
	return rc;
}

static int inherit(
    struct estate *estate, const char *clone_of, struct cluster_row *row, struct error *err)
{
	struct cluster_row source;
	bool found = false;
	int rc = store_cluster_get(estate->store, clone_of, &source, &found, err);

	if (rc != 0)
		return rc;
	if (!found)
		return error_raise(err, ERR_INTERNAL,
		    "a cluster that was just created is missing from the database");
	rc = estate_inherit(&source, row, err);
	cluster_row_done(&source);
	return rc;
}

static int make_row(struct cluster_builder *builder, const char *clone_of,
    struct hsm_identity *identity, struct error *err)
{
	const struct listed_cluster *listed = builder->listed;
	struct estate *estate = builder->estate;
	struct cluster_row *row = &builder->row;
	int rc = clone_of ? inherit(estate, clone_of, row, err)
			  : estate_random(estate, row->lineage, sizeof(row->lineage), err);

	if (rc == 0 && !clone_of)
		rc = issue_certificate(estate, identity, row, err);
	memcpy(row->cluster_id, listed->cluster_id, sizeof(row->cluster_id));
	memcpy(row->source_backup_id, listed->source_backup_id, sizeof(row->source_backup_id));
	memcpy(row->security_group, listed->security_group, sizeof(row->security_group));
	memcpy(row->vpc_id, listed->vpc_id, sizeof(row->vpc_id));
	memcpy(row->region, estate->region, sizeof(row->region));
	row->type = listed->type;
	row->mode = listed->mode;
	row->dual_stack = listed->is_dual_stack;
	row->state = CLUSTER_ACTIVE;
	if (rc == 0)
		rc = to_stored_time(estate->store, listed->created, &row->created, err);
	row->retention_days =
	    listed->retention_days ? listed->retention_days : RETENTION_DAYS_DEFAULT;
	if (rc == 0 && row->cluster_id[0] == '\0') {
		rc = estate_new_id(estate, "cluster-", row->cluster_id, err);
		memcpy(builder->listed->cluster_id, row->cluster_id, sizeof(row->cluster_id));
	}
	if (rc == 0)
		rc = network_choose_subnets(estate, listed->vpc_id, &builder->chosen, err);
	if (rc != 0)
		return rc;
	return estate_complete_network(estate,
	    listed->n_subnets > 0 ? listed->subnets[0].subnet_id : builder->chosen.ids[0], row,
	    err);
}

/*
 * Attaches the real cluster's subnets to the simulated cluster. If they are unknown, uses the
 * Region's default subnets.
 */
static int add_network(struct cluster_builder *builder, struct error *err)
{
	int rc;

	if (builder->listed->n_subnets > 0)
		return add_subnets(builder, err);
	rc = estate_network_make(builder->estate, err);
	for (size_t i = 0; rc == 0 && i < builder->chosen.count; i++)
		rc = store_cluster_subnet_put(
		    builder->estate->store, builder->row.cluster_id, builder->chosen.ids[i], err);
	return rc;
}

static int add(struct cluster_builder *builder, const char *clone_of, struct hsm_identity *identity,
    struct error *err)
{
	struct estate *estate = builder->estate;
	struct cluster_row existing;
	bool found = false;
	int rc =
	    store_cluster_get(estate->store, builder->listed->cluster_id, &existing, &found, err);

	if (rc == 0 && found) {
		cluster_row_done(&existing);
		return error_raisef(err, ERR_LAB,
		    "Cluster %s already exists in this estate. To create the twin in a separate "
		    "estate, set LOCALHSM_HOME and LOCALHSM_CLIENT to new directories",
		    builder->listed->cluster_id);
	}
	if (rc == 0)
		rc = make_row(builder, clone_of, identity, err);
	if (rc == 0)
		rc = store_cluster_put(estate->store, &builder->row, err);
	if (rc == 0)
		rc = add_network(builder, err);
	if (rc == 0)
		rc = estate_put_tags(estate, builder->row.cluster_id, builder->listed->tags,
		    builder->listed->n_tags, err);
	if (rc == 0)
		rc = fill(builder, err);
	if (rc == 0)
		rc = add_hsms(builder, err);
	if (rc == 0 && !builder->listed->skips_backups)
		rc = add_backups(builder, err);
	/*
	 * Mark the twin as having had a client connection. The real cluster must have had one,
	 * because its users and keys were listed.
	 */
	if (rc == 0)
		rc = estate_record_client(estate, &builder->row, err);
	if (rc == 0)
		rc = estate_note_change(estate,
		    &(struct change_note){CHANGE_TWIN, builder->row.cluster_id,
			builder->row.cluster_id, builder->listed->n_hsms},
		    err);
	return rc == 0 ? estate_begin_routine(estate, builder->row.cluster_id, err) : rc;
}

int twin_write_cluster(struct estate *estate, struct listed_cluster *cluster,
    const struct twin_materials *materials, const char *clone_of, struct saved_inventory *twin,
    struct error *err)
{
	struct cluster_builder builder = {
	    .estate = estate, .listed = cluster, .materials = materials, .twin = twin};
	struct hsm_identity identity = HSM_IDENTITY_INIT;
	int rc =
	    clone_of ? 0 : hsm_identity_make(estate, cluster->type, cluster->mode, &identity, err);

	if (rc == 0)
		rc = store_begin(estate->store, STORE_FLUSH, err);
	if (rc == 0)
		rc = estate_finish(estate, add(&builder, clone_of, &identity, err), err);
	cluster_row_done(&builder.row);
	hsm_identity_done(&identity);
	return rc;
}
