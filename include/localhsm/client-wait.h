/*
 * This header lets a thread that shares a client under a lock wait for slow HSMs without blocking
 * other threads.
 */
#ifndef LOCALHSM_CLIENT_WAIT_H
#define LOCALHSM_CLIENT_WAIT_H

struct client_waiter {
	/*
	 * Schedules a delay. The request continues immediately, and the thread sleeps later, after
	 * it has released its locks.
	 */
	void (*postpone)(unsigned milliseconds);
	/* Sleeps now, between two attempts. Other threads can use the client during the pause. */
	void (*pause)(unsigned milliseconds);
};

/* Sets the waiter for the calling thread. If it is NULL, the thread waits with ports_sleep(). */
void client_set_waiter(const struct client_waiter *waiter);

#endif
