/*
 * The connection of an application to its clusters, shared by all its threads. The libraries for
 * PKCS #11, OpenSSL and Java make each request like this, inside the context of crypto-context.h:
 *
 *	application_begin(&application);
 *	rc = application_enter(&application, &err);
 *	if (rc == 0)
 *		rc = use_cache_open(&application.keys, application.connection, …);
 *	application_unlock(&application);
 *	… use the key, in parallel with other threads …
 *	application_note_result(&application, rc);
 *	application_end(&application);
 *
 * There are two locks. Requests share the gate from begin to end; opening, closing and fork() take
 * it exclusively. Inside the gate, the mutex lets one thread at a time use the client and the log.
 * A thread waits for a slow or throttled HSM in application_end, when it holds neither. While it
 * waits for a key to become available, inside a call of the client, others get the mutex.
 *
 * A replaced estate, as after a snapshot is loaded, is opened again. Logins and session keys do not
 * carry over: the new estate may have other clusters, users and passwords.
 */
#ifndef LOCALHSM_APPLICATION_H
#define LOCALHSM_APPLICATION_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/guess-set.h"
#include "base/revision.h"
#include "localhsm/client.h"
#include "localhsm/host.h"
#include "localhsm/use-cache.h"

#include <pthread.h>
#include <sys/types.h>

/* What differs between the libraries. The callbacks may be NULL. */
struct application_options {
	const char *program; /* whose configuration it reads; see config.h */
	host_prefix_fn *find_prefix;
	bool uses_all_clusters;   /* otherwise the configuration must have only one */
	bool follows_environment; /* each opening reads LOCALHSM_HOME again, if it is set */
	void (*on_refresh)(void); /* the estate may have changed: drop what was read */
	void (*on_close)(void);   /* drop what refers to the connections */
};

struct application_cluster {
	struct connection *connection;
	struct error error; /* of the last attempt to connect; its code is 0 after a success */
	bool expects_login; /* PKCS #11: the application has logged in, and not out */
};

/* Must stay where it is. */
struct application {
	struct application_options options;
	pthread_rwlock_t gate;
	pthread_mutex_t mutex;
	_Atomic bool is_usable; /* it is open, in this process, and the estate was not replaced */
	bool is_inherited;      /* the process has forked since it was opened */
	_Atomic pid_t process;  /* that opened it last */
	struct file_id root;    /* the process's root directory at the start */
	struct host host;
	struct application_cluster *clusters; /* in the order of the configuration */
	size_t n_clusters;                    /* 0 unless it is open */
	struct connection *connection;        /* that of the first cluster */
	struct revision revision;
	/* Cleared when the estate changes. After a change to a session key the caller clears it. */
	struct use_cache keys;
	struct guess_set journaled;
	/* For application-report.h. The path is empty unless the process is under localhsm run. */
	char diagnostics_path[PATH_MAX];
	uint32_t warnings[256]; /* hashes of the warnings that were reported */
	size_t n_warnings;
};

void application_init(struct application *application, const struct application_options *options);
/* Makes fork() wait for requests. For one static application in a library. False without memory. */
bool application_watch_forks(struct application *application);

/* Take and release the gate. Between them the thread may call leniency_check, locked or not. */
void application_begin(struct application *application);
void application_begin_exclusive(struct application *application);
void application_end(struct application *application);
/* The halves of application_end, for a caller that has a lock of its own to release in between. */
void application_leave(struct application *application);
void application_wait(void);

/* The next three need the gate exclusively, unless no other thread knows the application. */

/*
 * Resets the application and connects. CLOUDHSM_CONFIG_FILENAME can name the configuration. Errors
 * as host_open_client and client_connect; a log is open for them if one can be written.
 */
MUST_CHECK int application_open(struct application *application, struct error *err);
/* End the logins, and then do as host_reset and host_close. They write nothing to the estate. */
void application_reset(struct application *application);
void application_close(struct application *application);

/*
 * For a library's destructor, outside the gate: leaves the estate's files as closing would. The
 * application stays usable, because other threads and destructors may still run. It needs no
 * OpenSSL.
 */
void application_exit(struct application *application);

/*
 * Takes the mutex, also when it fails, and connects to the HSMs that there are now. It opens the
 * application if necessary, so earlier pointers into it are invalid. Errors as application_open;
 * an open application fails only if none of its clusters answers.
 */
MUST_CHECK int application_enter(struct application *application, struct error *err);
/* The same, but faster, for a later part of an operation: it notices only commits. */
MUST_CHECK int application_resume(struct application *application, struct error *err);
void application_lock(struct application *application);
void application_unlock(struct application *application);
/* Opens the log if it is not open, as host_ensure_log does. It needs the gate exclusively. */
void application_ensure_log(struct application *application);
/* hint_fit for the library, and for the configuration file that it uses. */
void application_fit_hint(const struct application *application, struct error *err);
/* If rc says that the estate is lost, the next request opens it again. Returns whether it does. */
bool application_note_result(struct application *application, int rc);

/* Logs a crypto user in with "username:password". Errors as client_login. */
MUST_CHECK int application_login(struct connection *connection, const char *pin, struct error *err);
/* Enters, opens the key, and unlocks: the caller uses it without the mutex. For key_use_free. */
MUST_CHECK int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err);

#endif
