/* Declares the client's retry schedule, which applies to injected faults and to rate limits. */
#ifndef LOCALHSM_CLIENT_FAULT_H
#define LOCALHSM_CLIENT_FAULT_H

struct connection;

/*
 * Returns the delay in milliseconds before the next attempt at a throttled request that has been
 * retried 'retries' times. Returns 0 if no retries remain.
 */
unsigned connection_retry_delay(const struct connection *connection, unsigned retries);

#endif
