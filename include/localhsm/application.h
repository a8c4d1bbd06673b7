/*
 * The connection of an application to one cluster, shared by all its threads: what the libraries
 *for Java and OpenSSL have in common. Calls are made between crypto_context_enter and
 *crypto_context_leave.
 *
 *	application_init(&application, find_prefix, CONFIG_JCE);
 *	rc = application_open(&application, &err);
 *	…
 *	rc = application_enter(&application, &err);
 *	if (rc == 0)
 *		rc = key_find(application.connection, …);
 *	application_leave(&application);
 */
#ifndef LOCALHSM_APPLICATION_H
#define LOCALHSM_APPLICATION_H

#include "base/attributes.h"
#include "base/revision.h"
#include "localhsm/client.h"
#include "localhsm/host.h"
#include "localhsm/use-cache.h"

#include <pthread.h>

/* Must stay where it is. */
struct application {
	pthread_mutex_t lock;
	struct host host;
	struct connection *connection; /* NULL: not open */
	struct revision revision;
	/* Cleared when the estate changes. After a change to a session key the caller clears it. */
	struct use_cache keys;
};

/* program: whose configuration it reads; see config.h. */
void application_init(
    struct application *application, host_prefix_fn *find_prefix, const char *program);
/*
 * Connects, unless it is connected. CLOUDHSM_CONFIG_FILENAME can name the configuration. Errors as
 * host_open_client and client_connect; the log stays open for them.
 */
MUST_CHECK int application_open(struct application *application, struct error *err);
/* Ends the login. It can be opened again. No other thread may be using it. */
void application_close(struct application *application);

/*
 * Takes the lock of an open application, also when it fails, and connects to the HSMs that there
 * are now. Errors as client_connect.
 */
MUST_CHECK int application_enter(struct application *application, struct error *err);
void application_leave(struct application *application);

/* Enters, opens the key, and leaves: the caller uses it without the lock. For key_use_free. */
MUST_CHECK int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err);

#endif
