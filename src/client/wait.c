/* Waiting, outside of transactions: for HSMs that answer late, and until there are enough of them.
 */
#include "client/private.h"

#include "localhsm/client-wait.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Milliseconds. */
#define LATENESS 1000 /* of a slow HSM whose fault has no delay */
#define RETRY_EVERY 1000
#define RETRY_FOR 87200 /* how long the modelled tool was seen to go on */

static _Thread_local const struct client_waiter *thread_waiter;

void client_set_waiter(const struct client_waiter *waiter)
{
	thread_waiter = waiter;
}

/* False after an interrupt. */
static bool wait_for(const struct connection *connection, unsigned milliseconds, bool is_pause)
{
	if (!thread_waiter)
		return ports_sleep(connection->client->ports, milliseconds);
	(is_pause ? thread_waiter->pause : thread_waiter->postpone)(milliseconds);
	return true;
}

int connection_delay(const struct connection *connection, unsigned milliseconds, struct error *err)
{
	return milliseconds == 0 || wait_for(connection, milliseconds, false)
		   ? 0
		   : error_raise(err, ERR_INTERRUPTED);
}

static unsigned lateness_of(const struct hsm_faults *faults)
{
	if (!faults || !faults->has[FAULT_SLOW])
		return 0;
	return faults->amount[FAULT_SLOW] > 0 ? faults->amount[FAULT_SLOW] : LATENESS;
}

/* NULL if no HSM is slow. */
static const struct hsm_faults *find_slowest(const struct connection *connection)
{
	const struct hsm_faults *slowest = NULL;

	for (size_t i = 0; i < connection->n_links; i++) {
		if (lateness_of(&connection->links[i].hsm.faults) > lateness_of(slowest))
			slowest = &connection->links[i].hsm.faults;
	}
	return slowest;
}

bool connection_is_slow(const struct connection *connection)
{
	const struct hsm_faults *slowest = find_slowest(connection);

	return slowest && slowest->amount[FAULT_SLOW] == 0;
}

unsigned connection_chosen_delay(const struct connection *connection)
{
	const struct hsm_faults *slowest = find_slowest(connection);

	return slowest ? slowest->amount[FAULT_SLOW] : 0;
}

void connection_wait_for_slow(struct connection *connection)
{
	const struct hsm_faults *slowest = find_slowest(connection);

	if (slowest)
		wait_for(connection, lateness_of(slowest), false);
}

void connection_answered(struct connection *connection)
{
	if (!connection->has_answered && connection_is_slow(connection))
		connection_wait_for_slow(connection);
	connection->has_answered = true;
}

bool connection_has_lag(const struct connection *connection)
{
	struct store *store = connection->client->store;
	struct error ignored = ERROR_INIT;
	char *value = NULL;
	bool is_realistic = false;
	int rc = store_begin_read(store, &ignored);

	if (!rc) {
		rc = store_setting_get(store, "lag", &value, &ignored);
		store_end_read(store);
	}
	is_realistic = !rc && value && strcmp(value, "realistic") == 0;
	free(value);
	return is_realistic;
}

/* Those that came meanwhile count only when they know the login. What fails, the next try meets. */
static void join(struct connection *connection)
{
	struct error ignored = ERROR_INIT;

	if (connection_begin_read(connection, &ignored) == 0)
		connection_end_read(connection);
}

bool connection_try_again(
    struct connection *connection, int rc, unsigned *waited, struct error *err)
{
	unsigned left = RETRY_FOR - *waited;
	unsigned pause = left < RETRY_EVERY ? left : RETRY_EVERY;

	/* In a bundle everybody else would wait, too. */
	if (rc != ERR_KEY_AVAILABILITY || !left || store_is_bundling(connection->client->store) ||
	    !connection_has_lag(connection) || !wait_for(connection, pause, true))
		return false;
	*waited += pause;
	join(connection);
	error_clear(err);
	return true;
}

static int check_logins(const struct connection *connection, uint64_t count, struct error *err)
{
	char wanted[24], reached[24];
	size_t logins = 0;

	for (size_t i = 0; i < connection->n_links; i++)
		logins += connection->links[i].session.role != ROLE_NONE;
	if (logins >= count)
		return 0;
	(void)snprintf(wanted, sizeof(wanted), "%" PRIu64, count);
	(void)snprintf(reached, sizeof(reached), "%zu", logins);
	return error_raise(err, ERR_TOO_FEW_HSMS, wanted, reached);
}

int key_await_hsms(
    struct connection *connection, uint64_t count, uint64_t seconds, struct error *err)
{
	uint64_t left = seconds == 0 && connection_has_lag(connection) ? UINT64_MAX : seconds;

	connection->minimum_hsms = count;
	for (; left > 0 && check_logins(connection, count, NULL) != 0; left--) {
		if (!ports_sleep(connection->client->ports, RETRY_EVERY))
			return error_raise(err, ERR_INTERRUPTED);
		join(connection);
	}
	return check_logins(connection, count, err);
}
