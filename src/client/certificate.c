/*
 * This file stores application certificates. A cluster has one set of certificates (see the guess
 * CERTIFICATE_STORAGE). Each HSM's partition has a copy of the set, so that backups and new HSMs
 * include it. A write changes all copies in one transaction, even on HSMs that are unreachable or
 * still joining, so a read can use any HSM.
 *
 * In an estate from version 0.11.0 or earlier, HSMs can have different certificates under one
 * reference. A write therefore affects only exact copies of the certificate that the caller read.
 */
#include "client/private.h"

#include "base/time.h"
#include "client/fault.h"
#include "localhsm/certificate.h"
#include "store/rows/estate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Earlier releases add 1 to the highest reference, and the result must not exceed INT_MAX. */
#define REFERENCE_MAX (UINT32_C(1) << 30)

static const struct {
	const char *setting;
	int64_t calls; /* Maximum calls per second for each HSM. */
} rates[] = {
    [CERTIFICATE_READ] = {"certificate-reads", 10},
    [CERTIFICATE_WRITE] = {"certificate-writes", 1},
};

/*
 * Enforces the rate limit. A per-cluster setting stores when the current one-second window began,
 * and the number of calls in that window.
 *
 * A throttled call is retried, and succeeds if a retry falls into the next window. A library can't
 * sleep while it holds its lock, so the retries are only calculated here. Their delays are added to
 * *waited_ms, and the caller then waits for that long.
 */
static int count_call(struct connection *connection, enum certificate_call call,
    unsigned *waited_ms, struct error *err)
{
	const int64_t limit = rates[call].calls * (int64_t)connection->n_links;
	struct store *store = connection->client->store;
	int64_t now = store_monotonic_now(store), first = 0, calls = 0;
	char name[32 + RESOURCE_ID_MAX], counted[48], *value = NULL, *end;
	int rc;

	(void)snprintf(name, sizeof(name), "%s %s", rates[call].setting, connection->cluster_id);
	rc = store_setting_get(store, name, &value, err);
	if (rc != 0)
		return rc;
	if (value) {
		first = strtoll(value, &end, 10);
		calls = strtoll(end, NULL, 10);
		free(value);
	}
	for (unsigned retries = 0; calls >= limit && now - first < USEC_PER_SEC; retries++) {
		const unsigned delay = connection_retry_delay(connection, retries);

		if (delay == 0)
			return error_raise(err, ERR_CERTIFICATE_RATE);
		*waited_ms += delay;
		now += (int64_t)delay * USEC_PER_SEC / 1000;
	}
	if (now - first >= USEC_PER_SEC) {
		first = now;
		calls = 0;
	}
	(void)snprintf(counted, sizeof(counted), "%" PRId64 " %" PRId64, first, calls + 1);
	return store_setting_set(store, name, counted, err);
}

int certificate_count_call(
    struct connection *connection, enum certificate_call call, struct error *err)
{
	struct store *store = connection->client->store;
	unsigned waited_ms = 0;
	int rc;

	if (!connection_has_lag(connection))
		return 0;
	rc = store_begin(store, STORE_NO_FLUSH, err);
	if (rc == 0)
		rc = connection_refresh(connection, err);
	if (rc == 0)
		rc = count_call(connection, call, &waited_ms, err);
	rc = store_end(store, rc, err);
	return connection_delay(connection, waited_ms, err) != 0 ? ERR_INTERRUPTED : rc;
}

int certificate_list(struct connection *connection, struct certificate **certificates,
    size_t *count, struct error *err)
{
	int rc = connection_begin_list(connection, "certificate-list", err);

	if (rc)
		return rc;
	rc = partition_certificate_list(&connection->links[0].partition, certificates, count, err);
	connection_end_read(connection);
	return rc;
}

/* An addition, a change, or a deletion of one certificate. */
struct certificate_write {
	const struct certificate *old;  /* NULL for an addition. */
	const struct bytes *attributes; /* NULL for a deletion. */
	uint32_t reference;             /* Output: the reference of the added certificate. */
	struct partition *partitions;
	size_t n_partitions;
};

/* Opens the partitions of all HSMs that have the cluster's data. The caller frees the array. */
static int open_partitions(
    const struct connection *connection, struct certificate_write *write, struct error *err)
{
	struct store *store = connection->client->store;
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(store, connection->cluster_id, &hsms, &count, err);

	write->n_partitions = 0;
	write->partitions = calloc(count + 1, sizeof(*write->partitions));
	if (rc == 0 && !write->partitions)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (hsms[i].partition != 0 && hsms[i].state != HSM_DEGRADED)
			rc = partition_open(store, hsms[i].partition,
			    &write->partitions[write->n_partitions++], err);
	}
	free(hsms);
	return rc;
}

/*
 * References are random, so that a deleted certificate's handle doesn't name a later certificate. A
 * stored counter would repeat its values after a snapshot is loaded.
 */
static int choose_reference(
    const struct ports *ports, struct certificate_write *write, struct error *err)
{
	bool is_taken;
	int rc;

	do {
		uint32_t random = 0;

		rc = ports_random(ports, &random, sizeof(random), err);
		write->reference = random % REFERENCE_MAX + 1;
		is_taken = false;
		for (size_t i = 0; rc == 0 && !is_taken && i < write->n_partitions; i++)
			rc = partition_certificate_exists(
			    &write->partitions[i], write->reference, NULL, &is_taken, err);
	} while (rc == 0 && is_taken);
	return rc;
}

static int add_copies(const struct ports *ports, struct certificate_write *write, struct error *err)
{
	int rc = choose_reference(ports, write, err);

	for (size_t i = 0; rc == 0 && i < write->n_partitions; i++)
		rc = partition_certificate_put(&write->partitions[i],
		    &(struct certificate){write->reference, *write->attributes}, err);
	return rc;
}

static int replace_copies(const struct certificate_write *write, struct error *err)
{
	const struct certificate *old = write->old;
	size_t n_copies = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < write->n_partitions; i++) {
		struct partition *partition = &write->partitions[i];
		bool has_copy = false;

		rc = partition_certificate_exists(
		    partition, old->reference, &old->attributes, &has_copy, err);
		if (rc != 0 || !has_copy)
			continue;
		n_copies++;
		if (write->attributes)
			rc = partition_certificate_put(partition,
			    &(struct certificate){old->reference, *write->attributes}, err);
		else
			rc = partition_certificate_remove(partition, old->reference, err);
	}
	return rc == 0 && n_copies == 0 ? error_raise(err, ERR_KEY_NOT_SINGLE, "0") : rc;
}

static int write_copies(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct certificate_write *write = fan_out->context;
	int rc =
	    partition_certificate_check_write(&connection->links[0].partition, !write->old, err);

	if (rc != 0)
		return rc;
	rc = open_partitions(connection, write, err);
	if (rc == 0)
		rc = write->old ? replace_copies(write, err)
				: add_copies(connection->client->ports, write, err);
	free(write->partitions);
	return rc;
}

static int acknowledge(struct hsm_link *link UNUSED, void *context UNUSED, struct error *err UNUSED)
{
	return 0;
}

/* The write is sent as a fan-out, so that injected faults and drills can make it fail. */
static int send_write(
    struct connection *connection, struct certificate_write *write, struct error *err)
{
	struct fan_out fan_out = {
	    .kind = write->attributes ? "certificate-store" : "certificate-delete",
	    .before = write_copies,
	    .each = acknowledge,
	    .context = write,
	    .all_or_none = true,
	    .durability = STORE_FLUSH,
	    .remedy = REMEDY_NONE};

	return connection_fan_out(connection, &fan_out, err);
}

int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err)
{
	struct certificate_write write = {.attributes = &certificate->attributes};
	const int rc = send_write(connection, &write, err);

	if (rc == 0)
		certificate->reference = write.reference;
	return rc;
}

int certificate_replace(struct connection *connection, const struct certificate *old,
    const struct bytes *attributes, struct error *err)
{
	return send_write(
	    connection, &(struct certificate_write){.old = old, .attributes = attributes}, err);
}
