/*
 * Manages a library's connections to its clusters, which all of the application's threads share.
 * The PKCS #11, OpenSSL, and Java libraries make each request as follows, after they have called
 * crypto_context_enter():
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
 * There are two locks. Each request holds the 'gate' read-write lock in shared mode. Opening,
 * closing, and fork() hold it exclusively. The mutex is acquired second, and serializes access to
 * the client and the log.
 *
 * Simulated HSM delays are slept in application_end(), after both locks are released. A thread that
 * waits for a key to become available releases only the mutex.
 *
 * If the simulated account is replaced, for example by loading a snapshot, the connections are
 * reopened. Logins and session keys are lost, because the clusters and users may have changed.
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

/*
 * Settings that differ between the PKCS #11, OpenSSL, and Java libraries. The callbacks may be
 * NULL.
 */
struct application_options {
	const char *program; /* selects the configuration file to read (see config.h) */
	host_prefix_fn *find_prefix;
	/* If false, the configuration file must list exactly one cluster. */
	bool uses_all_clusters;
	/* If true, LOCALHSM_HOME is read again each time the library reconnects. */
	bool follows_environment;
	/*
	 * Called when the stored data may have changed, so that the library can clear its caches.
	 */
	void (*on_refresh)(void);
	/*
	 * Called before the connections close, so that the library can release its references to
	 * them.
	 */
	void (*on_close)(void);
};

struct application_cluster {
	struct connection *connection;
	/* The error from the last connection attempt. Its code is 0 if the attempt succeeded. */
	struct error error;
	/* True while a PKCS #11 application is logged in, from the application's point of view. */
	bool expects_login;
};

/*
 * A library's connection state, shared by all threads. The struct must not be moved after it is
 * initialized.
 */
struct application {
	struct application_options options;
	pthread_rwlock_t gate;
	pthread_mutex_t mutex;
	/* True if this process opened the connections and they are still valid. */
	_Atomic bool is_usable;
	bool is_inherited;     /* true if the process forked after the connections were opened */
	_Atomic pid_t process; /* ID of the process that last opened the connections */
	struct file_id root;   /* the root directory at startup, used to detect chroot */
	struct host host;
	struct application_cluster *clusters; /* in the order of the configuration file */
	size_t n_clusters;                    /* 0 while the connections are closed */
	struct connection *connection;        /* the connection to the first cluster */
	struct revision revision;
	/*
	 * A cache of opened keys, which is cleared when the stored data changes. Callers must clear
	 * it themselves after they change a session key.
	 */
	struct use_cache keys;
	struct guess_set journaled;
	/*
	 * The file to which errors are reported for 'localhsm run'. Empty if that command didn't
	 * start this process.
	 */
	char diagnostics_path[PATH_MAX];
	uint32_t warnings[256]; /* hashes of the warnings that were already reported */
	size_t n_warnings;
};

void application_init(struct application *application, const struct application_options *options);
/*
 * Installs fork handlers that wait for active requests to finish. Each library can register only
 * one struct application, which must be static. Returns false if memory runs out.
 */
bool application_watch_forks(struct application *application);

/*
 * These functions acquire and release the 'gate' read-write lock around a request. While a thread
 * holds that lock, it may call leniency_check() with or without the mutex.
 */
void application_begin(struct application *application);
void application_begin_exclusive(struct application *application);
void application_end(struct application *application);
/*
 * application_end() calls these two functions, which release the 'gate' lock and then sleep for any
 * simulated delay. Call them separately to release another lock before sleeping.
 */
void application_leave(struct application *application);
void application_wait(void);

/*
 * To call application_open(), application_reset(), or application_close(), a thread must hold the
 * 'gate' lock exclusively, unless no other thread can access the struct.
 */

/*
 * Resets the state and connects to the configured clusters. CLOUDHSM_CONFIG_FILENAME overrides the
 * configuration file. Returns the errors of host_open_client() and client_connect(). After a
 * failure, the log is left open if possible, so that the caller can log the error.
 */
MUST_CHECK int application_open(struct application *application, struct error *err);
/*
 * These functions end all logins, and then call host_reset() or host_close(). They don't write to
 * the database.
 */
void application_reset(struct application *application);
void application_close(struct application *application);

/*
 * Checkpoints the database when a library's destructor runs. The caller must not hold the 'gate'
 * lock. The connections stay usable, because other threads and destructors may still run. This
 * function doesn't use OpenSSL, which may already be shut down.
 */
void application_exit(struct application *application);

/*
 * Locks the mutex, even on failure, and updates the connections to match the current HSMs. It
 * reopens the connections if necessary, which invalidates earlier pointers to them.
 *
 * Returns the errors of application_open(). If the connections are already open, it fails only if
 * no cluster responds.
 */
MUST_CHECK int application_enter(struct application *application, struct error *err);
/*
 * A faster version of application_enter() for later steps of a multipart operation. It detects only
 * changes that were committed to the database.
 */
MUST_CHECK int application_resume(struct application *application, struct error *err);
void application_lock(struct application *application);
void application_unlock(struct application *application);
/* Opens the client log if it isn't open yet. The caller must hold the 'gate' lock exclusively. */
void application_ensure_log(struct application *application);
/* Adapts an error's hint to this library and its configuration file, by calling hint_fit(). */
void application_fit_hint(const struct application *application, struct error *err);
/*
 * If 'rc' means that the database was replaced or disconnected, makes the next request reconnect,
 * and returns true.
 */
bool application_note_result(struct application *application, int rc);

/*
 * Logs in a crypto user with a PIN of the form "username:password". Returns the errors of
 * client_login().
 */
MUST_CHECK int application_login(struct connection *connection, const char *pin, struct error *err);
/*
 * Opens a key under the mutex and then unlocks it, so that the caller can use the key in parallel
 * with other threads. Release '*use' with key_use_free().
 */
MUST_CHECK int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err);

#endif
