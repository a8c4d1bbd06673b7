/* The connection of an application to one cluster, shared by all its threads. */
#include "localhsm/application.h"

#include <stdlib.h>

void application_init(
    struct application *application, host_prefix_fn *find_prefix, const char *program)
{
	/* The lock is held for microseconds: a thread that waits should not sleep at once. */
	*application = (struct application){.lock = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP};
	host_init(&application->host, find_prefix);
	application->host.program = program;
}

int application_open(struct application *application, struct error *err)
{
	const char *warning = NULL;
	int rc;

	if (application->connection)
		return 0;
	rc =
	    host_open_client(&application->host, getenv("CLOUDHSM_CONFIG_FILENAME"), &warning, err);
	return rc == 0
		   ? client_connect(application->host.client, NULL, &application->connection, err)
		   : rc;
}

void application_close(struct application *application)
{
	use_cache_clear(&application->keys);
	application->connection = NULL;
	application->revision.is_known = false;
	host_close(&application->host);
}

int application_enter(struct application *application, struct error *err)
{
	struct client *client = application->host.client;
	/* This takes longer than all the rest, and needs no lock. */
	bool is_settled = client_is_settled(client);
	struct connection *same = NULL;
	int rc;

	pthread_mutex_lock(&application->lock);
	if (is_settled && client_is_current(client, &application->revision))
		return 0;
	use_cache_clear(&application->keys);
	client_revision(client, &application->revision);
	rc = client_connect(client, NULL, &same, err);
	if (rc != 0)
		application->revision.is_known = false;
	return rc;
}

void application_leave(struct application *application)
{
	pthread_mutex_unlock(&application->lock);
}

int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err)
{
	int rc = application_enter(application, err);

	if (rc == 0)
		rc = use_cache_open(&application->keys, application->connection, wanted, use, err);
	application_leave(application);
	return rc;
}
