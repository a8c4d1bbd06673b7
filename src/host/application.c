/*
 * Manages a library's connections to its clusters, which all of the application's threads share.
 * application.h describes the call order and the locks.
 */
#include "localhsm/application.h"

#include "base/bytes.h"
#include "base/diagnostic.h"
#include "base/guess.h"
#include "base/hints.h"
#include "base/leniency.h"
#include "base/sandbox.h"
#include "base/secret.h"
#include "base/visible.h"
#include "host/home-private.h"
#include "localhsm/application-report.h"
#include "localhsm/client-wait.h"
#include "localhsm/config-hints.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/journal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

/*
 * The application that the fork handlers act on. It is global because the handlers can't take an
 * argument. Each library has its own copy of this variable.
 */
static struct application *fork_application;
/*
 * Simulated HSM latency that this thread has accumulated. The thread sleeps for this long when its
 * current request ends.
 */
static thread_local unsigned pending_delay_ms;

#define CONFIG_VARIABLE "CLOUDHSM_CONFIG_FILENAME"

/* The application whose mutex is held by this thread, or NULL. */
static thread_local struct application *locked_application;
/* True if this thread is running exit handlers, and the library's destructor has already run. */
static thread_local bool is_exiting;

/* How long an exiting process waits for another thread's request to finish. */
#define EXIT_WAIT_SECONDS 5

/* Copies an environment variable's value to 'text', and returns true if the value has changed. */
static bool reread_variable(const char *name, char text[PATH_MAX])
{
	const char *value = getenv(name);
	const bool has_changed = strcmp(text, value ? value : "") != 0;

	(void)snprintf(text, PATH_MAX, "%s", value ? value : "");
	return has_changed;
}

static bool is_relative(const char *path)
{
	return path[0] != '\0' && path[0] != '/';
}

/* Returns true if a directory is missing where 'text' first led, but exists where it leads now. */
static bool is_found_elsewhere(const char *resolved, const char *text)
{
	return resolved && !file_exists(resolved) && file_exists(text);
}

/* Reads the variables that name paths. Returns true if the directories can be looked up again. */
static bool reread_environment(struct application *application)
{
	const bool has_new_home = reread_variable(HOME_VARIABLE, application->home_text);
	const bool has_new_client = reread_variable(CLIENT_VARIABLE, application->client_text);

	if (reread_variable(CONFIG_VARIABLE, application->config_text)) {
		char *path = path_absolute(application->config_text);

		(void)snprintf(application->config_path, PATH_MAX, "%s", path ? path : "");
		free(path);
	}
	return has_new_home || has_new_client ||
	       (!is_relative(application->home_text) && !is_relative(application->client_text)) ||
	       is_found_elsewhere(application->host.home.estate, application->home_text) ||
	       is_found_elsewhere(application->host.home.client, application->client_text);
}

/*
 * Returns the configuration file that the environment names, or NULL. Messages quote the result, so
 * it keeps the user's spelling unless that path no longer leads to the file.
 */
static const char *config_file(const struct application *application)
{
	const char *name = getenv(CONFIG_VARIABLE);

	if (name && is_relative(name) && strcmp(name, application->config_text) == 0 &&
	    !file_exists(name) && file_exists(application->config_path))
		return application->config_path;
	return name;
}

void application_init(struct application *application, const struct application_options *options)
{
	/*
	 * Read the environment variable at startup, because servers often clear the environment of
	 * their worker processes.
	 */
	const char *diagnostics = diagnostic_path();

	/*
	 * The mutex is adaptive, because it is held so briefly that spinning is faster than
	 * sleeping.
	 */
	*application = (struct application){.options = *options,
	    .gate = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP,
	    .mutex = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP};
	host_init(&application->host, options->find_prefix);
	application->host.program = options->program;
	(void)file_id_read(AT_FDCWD, "/", &application->root);
	(void)snprintf(application->diagnostics_path, sizeof(application->diagnostics_path), "%s",
	    diagnostics ? diagnostics : "");
	(void)reread_environment(application);
	application_report_version(application);
}

/*
 * Checks the strict mode setting to decide whether to accept a request that AWS might reject. Locks
 * the application's mutex, unless this thread already holds it.
 */
static bool allows_leniency(void *context, enum leniency_id id)
{
	struct application *application = context;
	bool is_allowed;

	if (locked_application)
		return host_allows_leniency(&application->host, id);
	pthread_mutex_lock(&application->mutex);
	is_allowed = host_allows_leniency(&application->host, id);
	pthread_mutex_unlock(&application->mutex);
	return is_allowed;
}

static struct leniency_judge install_judge(struct application *application)
{
	return leniency_set_judge((struct leniency_judge){allows_leniency, application});
}

void application_begin(struct application *application)
{
	pthread_rwlock_rdlock(&application->gate);
	install_judge(application);
}

void application_begin_exclusive(struct application *application)
{
	pthread_rwlock_wrlock(&application->gate);
	install_judge(application);
}

void application_leave(struct application *application)
{
	/*
	 * If this thread relied on any guesses, they must be saved in the journal.
	 * application_unlock() does that, so lock and unlock the mutex once more.
	 */
	if (guess_any_recorded() && application->is_usable && !locked_application) {
		application_lock(application);
		application_unlock(application);
	}
	leniency_set_judge(LENIENCY_NO_JUDGE);
	pthread_rwlock_unlock(&application->gate);
}

static void sleep_for(unsigned milliseconds)
{
	struct ports machine;

	machine_ports(&machine);
	ports_sleep(&machine, milliseconds);
}

void application_wait(void)
{
	if (pending_delay_ms > 0)
		sleep_for(pending_delay_ms);
	pending_delay_ms = 0;
}

void application_end(struct application *application)
{
	application_leave(application);
	application_wait();
}

static void postpone(unsigned milliseconds)
{
	pending_delay_ms += milliseconds;
}

/*
 * Releases the mutex, sleeps, and locks the mutex again. The thread keeps holding the read-write
 * lock, so that no other thread can close the client in the meantime.
 */
static void pause_unlocked(unsigned milliseconds)
{
	pthread_mutex_unlock(&locked_application->mutex);
	sleep_for(milliseconds);
	pthread_mutex_lock(&locked_application->mutex);
}

void application_lock(struct application *application)
{
	static const struct client_waiter waiter = {postpone, pause_unlocked};

	pthread_mutex_lock(&application->mutex);
	locked_application = application;
	client_set_waiter(&waiter);
}

/*
 * Adds a journal entry that lists the guesses that this thread relied on. A CLI command saves its
 * guesses in its own entry, but a library call doesn't have one.
 */
static void journal_guesses(struct application *application)
{
	const struct journal_entry entry = {.program = JOURNAL_LIBRARY,
	    .line = application->host.program,
	    .refusal = "",
	    .answer = ""};
	struct estate *estate = application->host.estate;
	struct error failure = ERROR_INIT;

	if (application->is_usable && estate_journal_is_on(estate) &&
	    guess_add_recorded(&application->journaled) &&
	    estate_journal_add(estate, &entry, &failure) != 0)
		ports_log(&application->host.ports, LOG_LEVEL_WARN, "journal",
		    "A guess about AWS's behavior could not be recorded in the journal: %s",
		    failure.text);
	guess_clear_recorded();
}

void application_unlock(struct application *application)
{
	if (guess_any_recorded())
		journal_guesses(application);
	if (is_exiting && application->host.estate)
		estate_checkpoint(application->host.estate);
	client_set_waiter(NULL);
	locked_application = NULL;
	pthread_mutex_unlock(&application->mutex);
}

static void before_fork(void)
{
	application_begin_exclusive(fork_application);
}

static void after_fork_in_parent(void)
{
	application_end(fork_application);
}

/*
 * Releases the read-write lock in a forked child by reinitializing it. Unlocking wouldn't work,
 * because the lock identifies its writer by thread ID, and the child's thread has a different ID.
 */
static void after_fork_in_child(void)
{
#ifdef __SANITIZE_THREAD__
	/* Tell ThreadSanitizer that reinitializing the lock releases it. */
	__tsan_mutex_pre_unlock(&fork_application->gate, 0);
	__tsan_mutex_post_unlock(&fork_application->gate, 0);
#endif
	fork_application->gate =
	    (pthread_rwlock_t)PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
	fork_application->is_usable = false;
	fork_application->is_inherited = true;
	leniency_set_judge(LENIENCY_NO_JUDGE);
}

bool application_watch_forks(struct application *application)
{
	fork_application = application;
	return pthread_atfork(before_fork, after_fork_in_parent, after_fork_in_child) == 0;
}

void application_reset(struct application *application)
{
	if (application->n_clusters > 0 && application->options.on_close)
		application->options.on_close();
	use_cache_clear(&application->keys);
	free(application->clusters);
	application->clusters = NULL;
	application->n_clusters = 0;
	application->connection = NULL;
	application->revision.is_known = false;
	application->is_usable = false;
	application->is_inherited = false;
	host_reset(&application->host);
}

void application_close(struct application *application)
{
	application_reset(application);
	host_close(&application->host);
	application->config_text[0] = '\0';
}

void application_exit(struct application *application)
{
	struct timespec limit = {0};

	/*
	 * Do nothing in a forked child, because the database connection belongs to the parent. Also
	 * do nothing if this thread already holds the mutex, because locking it would deadlock.
	 * That happens if a signal handler calls exit() during a request.
	 */
	if (application->process != getpid() || locked_application)
		return;
	is_exiting = true;
	clock_gettime(CLOCK_REALTIME, &limit);
	limit.tv_sec += EXIT_WAIT_SECONDS;
	if (pthread_rwlock_timedrdlock(&application->gate, &limit) != 0)
		return;
	if (pthread_mutex_timedlock(&application->mutex, &limit) == 0) {
		if (application->host.estate)
			estate_checkpoint(application->host.estate);
		pthread_mutex_unlock(&application->mutex);
	}
	pthread_rwlock_unlock(&application->gate);
}

static int connect_cluster(struct application *application, size_t index, struct error *err)
{
	const struct host *host = &application->host;
	bool needs_id =
	    application->options.uses_all_clusters && config_cluster_count(host->config) > 1;

	return client_connect(host->client,
	    needs_id ? config_cluster_id(host->config, index) : NULL,
	    &application->clusters[index].connection, err);
}

static enum client_library library_of(const char *program)
{
	if (program && strcmp(program, CONFIG_PKCS11) == 0)
		return LIBRARY_PKCS11;
	return program && strcmp(program, CONFIG_JCE) == 0 ? LIBRARY_JCE : LIBRARY_OPENSSL;
}

static int open_clusters(struct application *application, const char **warning, struct error *err)
{
	struct host *host = &application->host;
	size_t count;
	int rc;

	application_reset(application);
	application->process = getpid();
	if (reread_environment(application) && application->options.follows_environment &&
	    getenv(HOME_VARIABLE))
		host_close(host);
	rc = host_open_client(host, config_file(application), warning, err);
	if (rc != 0)
		return rc;
	client_set_library(host->client, library_of(host->program));
	count = application->options.uses_all_clusters ? config_cluster_count(host->config) : 1;
	application->clusters = calloc(count > 0 ? count : 1, sizeof(*application->clusters));
	if (!application->clusters)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++) {
		rc = connect_cluster(application, i, err);
		if (rc == ERR_MANY_CLUSTERS)
			error_advise(err, "Run '{configure} --cluster-id <CLUSTER ID>'.");
		if (rc != 0)
			return rc;
	}
	application->n_clusters = count;
	application->connection = application->clusters[0].connection;
	application->is_usable = true;
	return 0;
}

int application_check_files(const struct application *application)
{
	return host_check_files(&application->host, config_file(application));
}

void application_fit_hint(const struct application *application, struct error *err)
{
	const struct config *config = application->host.config;
	struct hint_reader reader = {.component = application->host.program};

	if (config && config_cluster_count(config) > 1 && !config_has_copied_clusters(config))
		reader.situation = HINT_SEVERAL_CLUSTERS;
	config_describe_file(application->host.home.client, config_file(application), &reader);
	hint_fit(err, &reader);
}

void application_ensure_log(struct application *application)
{
	host_ensure_log(&application->host, config_file(application));
}

/*
 * Prints the error to stderr. The user might not see it otherwise, because applications often show
 * only a return code, and CI jobs discard log files.
 */
static void print_detail(const struct application *application, const struct error *err)
{
	struct error fitted = *err;
	struct bytes lines = BYTES_INIT;

	application_fit_hint(application, &fitted);
	bytes_append_text(&lines, "Error: ");
	visible_append_line(&lines, fitted.text);
	bytes_append_char(&lines, '\n');
	hint_append_detail(&lines, &fitted);
	(void)fputs(bytes_text(&lines), stderr);
	bytes_done(&lines);
}

/*
 * Replaces a missing-file error with a clearer one if the application called chroot() after it
 * loaded the library.
 */
static int explain_chroot(const struct application *application, int rc, struct error *err)
{
	const struct home *home = &application->host.home;

	if (application->root.inode == 0 || file_id_matches(&application->root, AT_FDCWD, "/") ||
	    !home->estate || (file_exists(home->estate) && file_exists(home->client)))
		return rc;
	return error_raisef(err, ERR_LAB,
	    "This process can't access %s, because it has changed its root directory (chroot). "
	    "Turn off chroot in the application's configuration, or mount that directory at the "
	    "same path in the new root",
	    file_exists(home->estate) ? home->client : home->estate);
}

int application_open(struct application *application, struct error *err)
{
	/*
	 * Opening the connections may need the callback that checks whether strict mode is on.
	 * application_begin() normally installs that callback, but the caller may not have called
	 * it.
	 */
	const struct leniency_judge outer = install_judge(application);
	const char *warning = NULL;
	int rc = open_clusters(application, &warning, err);

	host_note_library(&application->host, library_of(application->host.program));
	if (rc != 0)
		rc = explain_chroot(application, rc, err);
	if (rc != 0 && warning)
		host_close_log(&application->host);
	else if (rc != 0)
		application_ensure_log(application);
	if (rc != 0 && err && hint_wants_detail(getenv(HINT_DETAIL_VARIABLE)))
		print_detail(application, err);
	leniency_set_judge(outer);
	return rc;
}

/*
 * Opens the cluster connections if necessary. The caller must hold the application's read-write
 * lock for reading. This function may temporarily release the lock to acquire it for writing.
 */
static int ensure_open(struct application *application, struct error *err)
{
	int rc = 0;

	while (rc == 0 && !application->is_usable) {
		application_end(application);
		application_begin_exclusive(application);
		if (!application->is_usable)
			rc = application_open(application, err);
		application_end(application);
		application_begin(application);
	}
	return rc;
}

bool application_note_result(struct application *application, int rc)
{
	if (rc != ERR_ESTATE_REPLACED && rc != ERR_ESTATE_CLOSED && rc != ERR_DATABASE_LOST)
		return false;
	application->is_usable = false;
	return true;
}

static int refresh(struct application *application, struct error *err)
{
	size_t failures = 0;

	use_cache_clear(&application->keys);
	client_revision(application->host.client, &application->revision);
	for (size_t i = 0; i < application->n_clusters; i++) {
		struct error *error = &application->clusters[i].error;

		if (connect_cluster(application, i, error) == 0)
			error_clear(error);
		else
			failures++;
	}
	if (application->options.on_refresh)
		application->options.on_refresh();
	if (failures == 0 || failures < application->n_clusters)
		return 0;
	/*
	 * No cluster could be reached. Mark the cached state as stale, so that the next request
	 * tries to connect again. Otherwise, the library would reconnect only after a database
	 * change, and wouldn't notice that the user had restored a missing CA file, for example.
	 */
	application->revision.is_known = false;
	*err = application->clusters[0].error;
	return (int)err->code;
}

static int enter_once(struct application *application, bool resumes, struct error *err)
{
	int rc = ensure_open(application, err);
	struct client *client = application->host.client;
	/* Checking for pending background tasks is slow, so do it before locking the mutex. */
	bool is_settled = rc == 0 && (resumes || client_is_settled(client));

	application_lock(application);
	if (rc != 0 || (is_settled && client_is_current(client, resumes, &application->revision)))
		return rc;
	return refresh(application, err);
}

static int enter(struct application *application, bool resumes, struct error *err)
{
	int rc = enter_once(application, resumes, err);

	if (!application_note_result(application, rc))
		return rc;
	application_unlock(application);
	error_clear(err);
	return enter_once(application, resumes, err);
}

int application_enter(struct application *application, struct error *err)
{
	return enter(application, false, err);
}

int application_resume(struct application *application, struct error *err)
{
	return enter(application, true, err);
}

int application_login(struct connection *connection, const char *pin, struct error *err)
{
	struct secret password = SECRET_INIT;
	char *username = NULL;
	int rc = user_pin_split(pin, &username, &password, err);

	if (rc == 0)
		rc = client_login(connection, username, ROLE_CRYPTO_USER, &password, err);
	free(username);
	secret_done(&password);
	return rc;
}

int application_use(struct application *application, const struct key_wanted *wanted,
    struct key_use **use, struct error *err)
{
	int rc = application_enter(application, err);

	if (rc == 0)
		rc = use_cache_open(&application->keys, application->connection, wanted, use, err);
	application_unlock(application);
	return rc;
}
