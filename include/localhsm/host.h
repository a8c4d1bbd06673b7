/*
 * Finds localhsm's directories on this machine, and opens the resources that a program or library
 * needs: the configuration, the log, the estate, and the client. To connect to the configured
 * cluster:
 *
 * 	host_init(&host, NULL);
 * 	rc = host_open_client(&host, NULL, &warning, &err);
 * 	if (rc == 0)
 * 		rc = client_connect(host.client, NULL, &connection, &err);
 * 	…
 * 	host_close(&host);
 *
 * These functions don't install signal handlers or print anything. They are thread-safe as long as
 * each thread uses its own struct host and no thread changes the environment.
 */
#ifndef LOCALHSM_HOST_H
#define LOCALHSM_HOST_H

#include "base/attributes.h"
#include "base/files.h"
#include "base/ports.h"

#include <limits.h>

struct client;
struct client_log;
struct config;
struct error;
struct journal_entry;
struct estate;

/*
 * What a program intends to do with the client configuration. This determines whether the
 * system-wide or the per-user configuration is selected.
 */
enum home_use {
	HOME_READ, /* Read the configuration. */
	HOME_EDIT, /* Change the existing configuration. */
	/*
	 * Add a cluster to the configuration. If the system-wide configuration is read-only, the
	 * per-user configuration is used instead.
	 */
	HOME_ADD,
	/*
	 * Add a newly created cluster to the client configuration. If LOCALHSM_HOME is set, the
	 * configuration in that directory is used instead of the system-wide one. Otherwise,
	 * several estates on one machine would overwrite each other's configuration.
	 */
	HOME_MAKE,
};

/* The directories that localhsm uses. All paths are absolute. */
struct home {
	/*
	 * The estate's directory. It is $LOCALHSM_HOME if that is set, or else
	 * $XDG_STATE_HOME/localhsm, or else ~/.local/state/localhsm.
	 */
	char *estate;
	/*
	 * The directory that contains the active client configuration. It is usually the first of
	 * these that applies:
	 * 1. $LOCALHSM_CLIENT, if that variable is set
	 * 2. The per-user directory, if a cluster is configured there
	 * 3. The system-wide directory, if a cluster is configured there or the directory is
	 *    writable
	 * 4. The per-user directory
	 */
	char *client;
	/*
	 * The per-user directory for the client configuration. It is the "client" subdirectory of
	 * the estate's directory.
	 */
	char *own;
	/* The system-wide directory for the client configuration, or NULL if there is none. */
	char *prefix;
	/*
	 * True if the program is running under sudo, and localhsm's state directory belongs to the
	 * user who ran sudo. New files are then assigned to that user, who is stored in 'owner'.
	 */
	bool has_owner;
	struct file_owner owner;
	/*
	 * The owner of new files in the system-wide configuration directory. These files are
	 * world-readable.
	 */
	struct file_owner shared_owner;
};

/*
 * Returns the user who should own new files in the estate's directory. Returns NULL if they should
 * belong to the current user.
 */
const struct file_owner *home_owner(const struct home *home);
/* Returns true if the system-wide client configuration is in use. */
bool home_is_shared(const struct home *home);
/* Returns true if the per-user client configuration is in use. */
bool home_is_own(const struct home *home);
/*
 * Returns true if the client configuration directory belongs to an installation of the real AWS
 * CloudHSM Client SDK.
 */
bool home_has_real_sdk(const struct home *home);
/*
 * Returns the user who should own new files in the client configuration directory. For log files,
 * use home_owner() instead.
 */
const struct file_owner *home_client_owner(const struct home *home);
/*
 * Sets fallback locations for the CA certificate and the log. If a per-user client configuration
 * has no CA file, the system-wide CA file is used. If the system-wide log isn't writable, the log
 * is written to the user's own directory. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int home_complete(const struct home *home, struct config *config, struct error *err);

/*
 * A callback that returns the installation prefix of a program or library, or NULL if the prefix is
 * unknown. The caller must free the result. A client configuration under this prefix is shared by
 * all users of the machine.
 */
typedef char *host_prefix_fn(void);
/* Returns the installation prefix of the running executable. The caller must free the result. */
host_prefix_fn host_program_prefix;
/*
 * Returns the installation prefix of the shared library that contains the memory address 'within'.
 * Returns NULL if the prefix can't be determined. The caller must free the result.
 */
char *host_library_prefix(const void *within);
/* Gets the directory of the running executable, with symbolic links resolved. */
bool host_program_directory(char directory[PATH_MAX]);

/*
 * The resources that a program or library has opened. Each pointer is NULL until its resource is
 * opened. The struct must not be moved while anything is open.
 */
struct host {
	/*
	 * Callbacks for the clock, random numbers, and logging. The caller may replace any of them.
	 */
	struct ports ports;
	host_prefix_fn *find_prefix;
	/*
	 * Name of the program whose configuration file should be read (see config.h). NULL means
	 * cloudhsm-cli.
	 */
	const char *program;
	/* localhsm's directories. The paths are NULL until they are first needed. */
	struct home home;
	struct config *config;
	bool is_config_adopted;
	struct client_log *log;
	struct estate *estate;
	struct client *client;
	/* ID of the current command's entry in the journal, or 0 if it has none. */
	int64_t entry;
	/*
	 * localhsm logs a warning when it allows something that AWS might reject. This array
	 * records which of those warnings were already logged. It is indexed by enum leniency_id.
	 */
	bool logged_leniencies[128];
	/* If true, every leniency is rejected, whatever the estate's 'strict' setting is. */
	bool is_always_strict;
};

/*
 * Initializes the struct without opening any resources. If 'find_prefix' is NULL, the system-wide
 * client configuration is never used.
 */
void host_init(struct host *host, host_prefix_fn *find_prefix);
/*
 * Closes all resources in 'host'. The struct can be reused afterward. The log callback in
 * host->ports is reset, and the other callbacks are kept.
 */
void host_close(struct host *host);
/*
 * Like host_close(), but remembers the directory paths, so that the same directories are opened
 * again later. A configuration that was passed to host_adopt_config() stays open, and so does its
 * log. Call this function after fork() or after an ERR_ESTATE_REPLACED error.
 */
void host_reset(struct host *host);

/*
 * Applies the estate's 'strict' setting to the calling thread. In strict mode, localhsm rejects
 * requests that might fail on AWS (see base/leniency.h). Pass NULL to make the thread ignore the
 * setting.
 *
 * Libraries don't need to call this function, because application_begin() has the same effect.
 */
void host_judge_leniencies(struct host *host);

/*
 * Determines localhsm's directories from the environment and the installation prefix, and stores
 * them in host->home. Does nothing if they are already known. Most functions that open resources
 * call this function with HOME_READ. Under sudo, the default directory is in the invoking user's
 * home directory.
 *
 * Returns ERR_HOME_UNKNOWN if the user has no home directory. Returns ERR_SUDO_DROPPED if the user
 * selected a directory with an environment variable, but sudo removed that variable.
 */
MUST_CHECK int host_find(struct host *host, enum home_use use, struct error *err);
/*
 * Selects 'directory' as the location of both the estate and the client configuration. Call this
 * function instead of host_find(). Returns ERR_HOME_UNUSABLE if the path can't be resolved.
 */
MUST_CHECK int host_choose(struct host *host, const char *directory, struct error *err);
/*
 * Uses the in-memory client configuration 'config' instead of a configuration file, and opens the
 * log file that it specifies. 'host' takes ownership of 'config'. Call this function before
 * host_open_client().
 */
void host_adopt_config(struct host *host, struct config *config);
/*
 * Opens the estate, unless it is already open. If 'create' is true, a missing estate is created.
 * Returns the errors of estate_open().
 */
MUST_CHECK int host_open_estate(struct host *host, bool create, struct error *err);
/*
 * Opens the configuration, the log, the estate, and the client, skipping any that are already open.
 * If 'config_file' is NULL or empty, the default file is used. The log becomes the context argument
 * of the callbacks in host->ports.
 *
 * If the log can't be written, *warning is set to a static message. Otherwise, it is set to NULL.
 *
 * Returns ERR_CONFIG_HOSTNAME if no cluster is configured. Other errors come from config_load(),
 * estate_open(), and client_new().
 */
MUST_CHECK int host_open_client(
    struct host *host, const char *config_file, const char **warning, struct error *err);
/*
 * Like host_open_client(), but for the Client SDK 3 tools. The configuration file is loaded with
 * config_load_sdk3().
 */
MUST_CHECK int host_open_sdk3(struct host *host, const char *file, struct error *err);

/*
 * Opens the configuration for editing. Call host_find() first, because its 'use' argument
 * determines which configuration is edited.
 */
MUST_CHECK int host_edit_config(struct host *host, struct error *err);
/* Saves the edited configuration. Returns the errors of config_save(). */
MUST_CHECK int host_save_config(const struct host *host, struct error *err);
/*
 * Returns true if there is no estate, or if it has no initialized cluster with an HSM. Returns
 * false if the estate can't be read. Call host_find() first.
 */
bool host_lacks_cluster(const struct host *host);
/*
 * Checks that the configuration can be loaded and that the estate exists. Returns the error code
 * that host_open_client() would return for such a problem, or 0. This function doesn't use OpenSSL.
 */
MUST_CHECK int host_check_files(const struct host *host, const char *config_file);
/*
 * Looks for a cluster's CA certificate file in the client configuration directory. Returns the
 * file's path, which the caller must free, or NULL if there is no such file.
 */
char *host_find_ca_file(const struct host *host, const char *cluster_id);

/*
 * Gives a Unix group access to the files of the estate and the client configuration, including
 * files that are created later. 'name' is a group name or ID, or NULL to restrict access to the
 * owner. Call host_find() first.
 *
 * Returns ERR_LAB if the group is unknown, or ERR_ACCESS if the permissions can't be changed.
 */
MUST_CHECK int host_set_group(const struct host *host, const char *name, struct error *err);

/*
 * Starts a new entry in the journal. The entry collects all changes that are made until
 * host_add_entry() is called.
 */
void host_begin_entry(struct host *host);
/*
 * Saves the current command in the journal. Does nothing if the journal is turned off or the estate
 * can't be opened. Returns any error from estate_journal_add().
 */
MUST_CHECK int host_add_entry(
    struct host *host, const struct journal_entry *entry, struct error *err);

/*
 * Fills 'ports' with callbacks for the real clock, uptime, sleep, and OpenSSL's random numbers. Log
 * messages are discarded until the caller sets the 'log' callback.
 */
void machine_ports(struct ports *ports);

#endif
