/*
 * Finds localhsm's directories on this machine, and opens the configuration, log, simulated
 * account, and client for a program or library. To connect to the configured cluster:
 *
 *	host_init(&host, NULL);
 *	rc = host_open_client(&host, NULL, &warning, &err);
 *	if (rc == 0)
 *		rc = client_connect(host.client, NULL, &connection, &err);
 *	…
 *	host_close(&host);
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
#include <stdbool.h>

struct client;
struct client_log;
struct config;
struct error;
struct journal_entry;
struct estate;

/* How a program will use the client configuration. This affects which configuration is selected. */
enum home_use {
	HOME_READ, /* read the configuration */
	HOME_EDIT, /* change the existing configuration */
	/* Add a cluster. If the system-wide configuration is read-only, use the user's own. */
	HOME_ADD,
	/*
	 * Add a newly created cluster. If LOCALHSM_HOME is set, use the configuration in that
	 * directory, so that several simulated accounts on one machine don't interfere with each
	 * other.
	 */
	HOME_MAKE,
};

/* The directories that localhsm uses. All paths are absolute. */
struct home {
	/*
	 * The directory of the simulated account. It is $LOCALHSM_HOME if that is set, or else
	 * $XDG_STATE_HOME/localhsm, or else ~/.local/state/localhsm.
	 */
	char *estate;
	/*
	 * The directory with the client configuration in use. It is $LOCALHSM_CLIENT if that is
	 * set, or else the first of 'own' and 'prefix' that is configured. If neither is
	 * configured, 'prefix' is preferred if the user can write to it.
	 */
	char *client;
	/* The user's private client directory, which is the subdirectory "client" of 'estate'. */
	char *own;
	/* The system-wide client directory that all users share, or NULL if there is none. */
	char *prefix;
	/*
	 * True under sudo if the directories belong to the user who ran sudo. New files are then
	 * given to that user, who is stored in 'owner'.
	 */
	bool has_owner;
	struct file_owner owner;
	/*
	 * The owner of new files in the system-wide directory 'prefix'. These files are
	 * world-readable.
	 */
	struct file_owner shared_owner;
};

/*
 * Returns the owner for new files in the simulated account's directory, or NULL for the process's
 * own user.
 */
const struct file_owner *home_owner(const struct home *home);
/* Returns true if the system-wide client configuration is in use. */
bool home_is_shared(const struct home *home);
/* Returns true if the user's private client configuration is in use. */
bool home_is_own(const struct home *home);
/* Returns true if AWS's real Client SDK is installed in the client directory. */
bool home_has_real_sdk(const struct home *home);
/*
 * Returns the owner for new files in the client directory. For log files, use home_owner() instead.
 */
const struct file_owner *home_client_owner(const struct home *home);
/*
 * Adds fallback paths to a configuration. A private configuration can fall back to the system-wide
 * CA file, and the system-wide configuration can fall back to the user's log directory. Returns 0
 * or ERR_MEMORY.
 */
MUST_CHECK int home_complete(const struct home *home, struct config *config, struct error *err);

/*
 * Returns the installation prefix of a program or library, or NULL. The caller must free the
 * result. If the prefix contains a client configuration, all users of the machine share it.
 */
typedef char *host_prefix_fn(void);
/* Returns the installation prefix of the running executable. The caller must free the result. */
host_prefix_fn host_program_prefix;
/*
 * Returns the installation prefix of the shared library that contains the address 'within', or
 * NULL. The caller must free the result.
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
	 * Selects the configuration file to read (see config.h). NULL selects the file of
	 * cloudhsm-cli.
	 */
	const char *program;
	struct home home; /* the paths are NULL until they are first needed */
	struct config *config;
	bool is_config_adopted;
	struct client_log *log;
	struct estate *estate;
	struct client *client;
	int64_t entry; /* ID of the current command's history entry, or 0 */
	/* For each enum leniency_id, true if its warning was already written to the log. */
	bool logged_leniencies[128];
};

/*
 * Initializes a host without opening anything. If 'find_prefix' is NULL, the system-wide client
 * configuration is never used.
 */
void host_init(struct host *host, host_prefix_fn *find_prefix);
/*
 * Closes everything that the host has opened. The host can be used again, and keeps all callbacks
 * in 'ports' except the log callback.
 */
void host_close(struct host *host);
/*
 * Like host_close(), but keeps the directory paths, and keeps a configuration from
 * host_adopt_config() along with its log. Call it after a fork or ERR_ESTATE_REPLACED, to reopen
 * the same directories.
 */
void host_reset(struct host *host);

/*
 * Makes this thread obey the strict mode setting of the given host (see base/leniency.h). If 'host'
 * is NULL, the thread ignores strict mode. Libraries don't need this function, because
 * application_begin() has the same effect.
 */
void host_judge_leniencies(struct host *host);

/*
 * Sets 'host->home' from the environment and the installation prefix, unless it is already set.
 * Most functions that open resources call it with HOME_READ. Under sudo, the default directory is
 * in the home of the user who ran sudo.
 *
 * Returns ERR_HOME_UNKNOWN if there is no home directory, or ERR_SUDO_DROPPED if sudo removed a
 * variable that selected another directory.
 */
MUST_CHECK int host_find(struct host *host, enum home_use use, struct error *err);
/*
 * An alternative to host_find() that uses the simulated account and the client configuration in
 * 'directory'. Returns ERR_HOME_UNUSABLE if the path can't be resolved.
 */
MUST_CHECK int host_choose(struct host *host, const char *directory, struct error *err);
/*
 * Takes ownership of an in-memory configuration, and opens its log. Call this function before
 * host_open_client().
 */
void host_adopt_config(struct host *host, struct config *config);
/*
 * Opens the simulated account, unless it is already open. If 'create' is true, a missing account is
 * created. Returns the errors of estate_open().
 */
MUST_CHECK int host_open_estate(struct host *host, bool create, struct error *err);
/*
 * Opens the configuration, the log, the simulated account, and the client, skipping any that are
 * already open. If 'config_file' is NULL or empty, the default file is used. The log becomes the
 * context of all callbacks in 'host->ports'.
 *
 * Always sets '*warning', to a static message if the log can't be written and otherwise to NULL.
 * Returns ERR_CONFIG_HOSTNAME if no cluster is configured, or the errors of config_load(),
 * estate_open(), and client_new().
 */
MUST_CHECK int host_open_client(
    struct host *host, const char *config_file, const char **warning, struct error *err);
/* Like host_open_client(), for the Client SDK 3 tools. 'file' is loaded with config_load_sdk3(). */
MUST_CHECK int host_open_sdk3(struct host *host, const char *file, struct error *err);

/*
 * Opens the configuration for editing. Call host_find() first, because its 'use' argument
 * determines which configuration is edited.
 */
MUST_CHECK int host_edit_config(struct host *host, struct error *err);
/* Saves the edited configuration. Returns the errors of config_save(). */
MUST_CHECK int host_save_config(const struct host *host, struct error *err);
/*
 * Returns true if the user's private configuration names a cluster, but the simulated account no
 * longer exists. Call host_find() first.
 */
bool host_is_orphaned(struct host *host);
/*
 * Returns the path of the CA file for a cluster in the client directory, or NULL if there is none.
 * The caller must free the result.
 */
char *host_find_ca_file(const struct host *host, const char *cluster_id);

/*
 * Gives a Unix group access to the simulated account and the client directory, including files that
 * are created later. 'name' is a group name or ID, or NULL to restrict access to the owner. Call
 * host_find() first.
 *
 * Returns ERR_LAB if the group is unknown, or ERR_ACCESS if the permissions can't be changed.
 */
MUST_CHECK int host_set_group(const struct host *host, const char *name, struct error *err);

/*
 * Starts a new entry in the command history. All changes until host_add_entry() are attributed to
 * one command.
 */
void host_begin_entry(struct host *host);
/*
 * Saves the command's history entry. Does nothing if the simulated account can't be opened or its
 * history is turned off. Returns the errors of estate_journal_add().
 */
MUST_CHECK int host_add_entry(
    struct host *host, const struct journal_entry *entry, struct error *err);

/*
 * Fills 'ports' with callbacks for the real clock, uptime, sleep, and OpenSSL's random numbers. Log
 * messages are discarded until the caller sets the 'log' callback.
 */
void machine_ports(struct ports *ports);

#endif
