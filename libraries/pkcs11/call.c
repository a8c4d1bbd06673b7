/* The lock, and the frame of each exported function. */
#include "libraries/pkcs11/call.h"

#include <pthread.h>

/* Held for microseconds: a thread that waits had better not go to sleep at once. */
static pthread_mutex_t lock = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP;

void lock_enter(void)
{
	pthread_mutex_lock(&lock);
}

void lock_leave(void)
{
	pthread_mutex_unlock(&lock);
}

static void leave_in_child(void)
{
	module.is_parents = true;
	lock_leave();
}

static void watch_forks(void)
{
	pthread_atfork(lock_enter, lock_leave, leave_in_child);
}

void call_watch_forks(void)
{
	static pthread_once_t watching = PTHREAD_ONCE_INIT;

	pthread_once(&watching, watch_forks);
}

CK_RV call_leave(const char *name, void *before, CK_RV code)
{
	if (module.is_open && (code != CKR_OK || module.tells_all))
		log_return(name, code);
	lock_leave();
	crypto_context_leave(before);
	return code;
}

bool call_is_open(void)
{
	return module.is_open && !module.is_parents;
}

CK_RV call_enter(CK_SESSION_HANDLE handle, bool begins, struct session **session)
{
	/* That takes longer than all else that an open key needs. */
	bool is_settled = begins && call_is_open() && client_is_settled(module.host.client);

	lock_enter();
	if (!call_is_open())
		return CKR_CRYPTOKI_NOT_INITIALIZED;
	/* What has fallen due can wait until the next request. */
	module_refresh(is_settled || !begins);
	return session_find(handle, session);
}
