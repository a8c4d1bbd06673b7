/* This file stores application certificates on every HSM of a cluster. */
#include "client/private.h"

#include "base/time.h"
#include "client/fault.h"
#include "localhsm/certificate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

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

/*
 * Assigns a reference number to a new certificate, or fails if the cluster can't store more
 * certificates. Checks only the first HSM, because all HSMs should have the same certificates.
 */
static int put_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct certificate *certificate = fan_out->context, *all = NULL;
	size_t count = 0;
	int rc = partition_certificate_list(&connection->links[0].partition, &all, &count, err);

	if (!rc && certificate->reference == 0 && count >= CERTIFICATES_MAX) {
		rc = error_raise(err, ERR_KEY_LIMIT);
		error_advise(err,
		    "A cluster can store at most %d certificates. Delete "
		    "certificates that you no longer need.",
		    CERTIFICATES_MAX);
	} else if (!rc && certificate->reference == 0) {
		certificate->reference = count ? all[count - 1].reference + 1 : 1;
	}
	certificates_free(all, count);
	return rc;
}

static int put_each(struct hsm_link *link, void *context, struct error *err)
{
	return partition_certificate_put(&link->partition, context, err);
}

int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err)
{
	struct fan_out fan_out = {.kind = "certificate-store",
	    .before = put_before,
	    .each = put_each,
	    .context = certificate,
	    .durability = STORE_FLUSH};

	return connection_fan_out(connection, &fan_out, err);
}

static int remove_each(struct hsm_link *link, void *context, struct error *err)
{
	const uint32_t *reference = context;

	return partition_certificate_remove(&link->partition, *reference, err);
}

int certificate_remove(struct connection *connection, uint32_t reference, struct error *err)
{
	struct fan_out fan_out = {.kind = "certificate-delete",
	    .each = remove_each,
	    .context = &reference,
	    .durability = STORE_FLUSH};

	return connection_fan_out(connection, &fan_out, err);
}
