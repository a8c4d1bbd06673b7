/*
 * Declares callbacks that control how a thread waits for a slow HSM. When several threads share a
 * client, these callbacks keep the waiting thread from blocking the others.
 */
#ifndef LOCALHSM_CLIENT_WAIT_H
#define LOCALHSM_CLIENT_WAIT_H

struct client_waiter {
	/*
	 * Defers a simulated HSM delay. The request continues immediately, and the thread sleeps
	 * later, after it has released its locks.
	 */
	void (*postpone)(unsigned milliseconds);
	/* Sleeps before a request is retried. Other threads can use the client in the meantime. */
	void (*pause)(unsigned milliseconds);
};

/*
 * Sets the callbacks that the calling thread uses to wait for HSMs. If 'waiter' is NULL, the thread
 * simply sleeps by calling ports_sleep().
 */
void client_set_waiter(const struct client_waiter *waiter);

#endif
