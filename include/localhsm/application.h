/*
 * Manages the cluster connections of the PKCS #11, OpenSSL, and Java libraries. All threads of an
 * application share these connections. For each request, a library calls crypto_context_enter() and
 * then does the following:
 *
 * 	application_begin(&application);
 * 	rc = application_enter(&application, &err);
 * 	if (rc == 0)
 * 		rc = use_cache_open(&application.keys, application.connection, …);
 * 	application_unlock(&application);
 * 	… use the key, in parallel with other threads …
 * 	application_note_result(&application, rc);
 * 	application_end(&application);
 *
 * There are two locks, which are acquired in this order:
 * 1. A read-write lock named 'gate'. Each request holds it in shared mode. It is held exclusively
 *    while the connections are opened or closed, and during fork().
 * 2. A mutex, which serializes access to the client and the log.
 *
 * To simulate a slow HSM, application_end() sleeps after both locks have been released. A thread
 * that waits for a key to become available releases only the mutex.
 *
 * If the estate is replaced, for example by loading a snapshot, the connections are reopened.
 * Logins and session keys are then lost, because the clusters and users may have changed.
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
	/* Name of the library, which determines the configuration file to read (see config.h). */
	const char *program;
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
	/* True if a PKCS #11 application has logged in to this cluster and hasn't logged out. */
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
	bool is_inherited;     /* True if the process forked after the connections were opened. */
	_Atomic pid_t process; /* ID of the process that last opened the connections. */
	/* The root directory at startup, which is used to detect a later chroot(). */
	struct file_id root;
	/*
	 * The last seen values of LOCALHSM_HOME, LOCALHSM_CLIENT, and CLOUDHSM_CONFIG_FILENAME. A
	 * relative path isn't resolved again while its variable is unchanged and its target exists,
	 * because a daemon may have changed its working directory.
	 */
	char home_text[PATH_MAX], client_text[PATH_MAX], config_text[PATH_MAX];
	char config_path[PATH_MAX]; /* The absolute form of 'config_text'. */
	struct host host;
	/* The clusters, in the order in which the configuration file lists them. */
	struct application_cluster *clusters;
	size_t n_clusters; /* Number of clusters, or 0 while the connections are closed. */
	struct connection *connection; /* The connection to the first cluster. */
	struct revision revision;
	/*
	 * A cache of recently used keys. It is cleared automatically when the database changes.
	 * After changing a session key, the caller must clear the cache.
	 */
	struct use_cache keys;
	struct guess_set journaled;
	/*
	 * Path of the file in which the library records errors for 'localhsm run' to display. Empty
	 * if this process wasn't started by 'localhsm run'.
	 */
	char diagnostics_path[PATH_MAX];
	uint32_t warnings[256]; /* Hashes of the warnings that were already reported. */
	size_t n_warnings;
};

void application_init(struct application *application, const struct application_options *options);
/*
 * Installs fork handlers that wait for active requests to finish. Each library can register only
 * one struct application, which must be static. Returns false if memory runs out.
 */
bool application_watch_forks(struct application *application);

/*
 * Call application_begin() or application_begin_exclusive() before each request to acquire the
 * read-write lock. Call application_end() afterward to release the lock.
 *
 * A thread that holds this lock can call leniency_check() and similar functions without also
 * locking the mutex. Those functions decide whether to allow a request that AWS might reject.
 */
void application_begin(struct application *application);
void application_begin_exclusive(struct application *application);
void application_end(struct application *application);
/*
 * These functions are the two steps of application_end(). application_leave() releases the
 * read-write lock, and application_wait() sleeps for any simulated HSM delay. Call them separately
 * if you need to release another lock before sleeping.
 */
void application_leave(struct application *application);
void application_wait(void);

/*
 * Before calling application_open(), application_reset(), or application_close(), acquire the
 * read-write lock with application_begin_exclusive(). You can skip this step if no other thread can
 * access 'application'.
 */

/*
 * Resets the state and connects to the configured clusters. If the CLOUDHSM_CONFIG_FILENAME
 * environment variable is set, it names the configuration file. Returns any error from
 * host_open_client() or client_connect(). After a failure, the log is left open if possible, so
 * that the caller can log the error.
 */
MUST_CHECK int application_open(struct application *application, struct error *err);
/* Calls host_check_files() with the application's configuration file. */
MUST_CHECK int application_check_files(const struct application *application);
/*
 * These functions close the cluster connections and end all logins, without writing to the
 * database. application_reset() remembers localhsm's directories for the next connection, and
 * application_close() forgets them.
 */
void application_reset(struct application *application);
void application_close(struct application *application);

/*
 * Checkpoints the database. Call this function from the library's destructor, without holding the
 * read-write lock.
 *
 * The connections remain usable, because other threads and destructors may still be running. This
 * function doesn't use OpenSSL, which may already be shut down.
 */
void application_exit(struct application *application);

/*
 * Locks the mutex, and updates the cluster connections to reflect any added or removed HSMs. The
 * mutex stays locked even if this function fails. The connections may be reopened, which
 * invalidates existing pointers to them.
 *
 * If the connections were closed, this function opens them and returns any error from
 * application_open(). If they were already open, it fails only if no cluster responds.
 */
MUST_CHECK int application_enter(struct application *application, struct error *err);
/*
 * A faster version of application_enter() for continuing a multipart operation. It skips the check
 * for background tasks that have become due.
 */
MUST_CHECK int application_resume(struct application *application, struct error *err);
void application_lock(struct application *application);
void application_unlock(struct application *application);
/*
 * Opens the client log if it isn't open yet. The caller must hold the read-write lock exclusively.
 */
void application_ensure_log(struct application *application);
/*
 * Rewrites an error's suggested fix so that it refers to this library and its configuration file.
 * See hint_fit().
 */
void application_fit_hint(const struct application *application, struct error *err);
/*
 * Checks whether a request's result code 'rc' means that the database was replaced or disconnected.
 * If so, returns true and makes the next request reconnect.
 */
bool application_note_result(struct application *application, int rc);

/*
 * Logs in a crypto user with a PIN of the form "username:password". Returns the errors of
 * client_login().
 */
MUST_CHECK int application_login(struct connection *connection, const char *pin, struct error *err);
/*
 * Looks up a key and prepares it for use. The mutex is held only during this call, so the caller
 * can use the key in parallel with other threads. Release *use with key_use_free().
 */
MUST_CHECK int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err);

#endif
