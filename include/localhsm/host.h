/*
 * The machine that a front end (a program, a library or a server) runs on, and what the front end
 * has open there. To use the clusters that the client host is configured for:
 *
 *	host_init(&host, NULL);
 *	rc = host_open_client(&host, NULL, &warning, &err);
 *	if (rc == 0)
 *		rc = client_connect(host.client, NULL, &connection, &err);
 *	…
 *	host_close(&host);
 *
 * These functions install no signal handler and print nothing. Threads may call them at the same
 * time, each with a host of its own, as long as none of them changes the environment.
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

/* What the front end is going to do with the configuration of the client host. */
enum home_use {
	HOME_READ, /* read it */
	HOME_EDIT, /* change what is there */
	HOME_ADD,  /* add a cluster: if need be, in a client host of the user's own */
	/*
	 * Add a cluster that is being made. An estate that LOCALHSM_HOME names has a client host of
	 * its own, so that several estates on one machine do not disturb each other.
	 */
	HOME_MAKE,
};

/* Where files are. All paths are absolute. */
struct home {
	/* $LOCALHSM_HOME, else $XDG_STATE_HOME/localhsm, else ~/.local/state/localhsm */
	char *estate;
	/*
	 * The client host: $LOCALHSM_CLIENT; else own or prefix, whichever is configured, own
	 * first. If neither is configured: the prefix, if this user may write there.
	 */
	char *client;
	char *own;    /* <estate>/client: the user's own client host */
	char *prefix; /* the client host that all users share; NULL: none */
	/* Under sudo: the user who called it, in directories of that user. */
	bool has_owner;
	struct file_owner owner;
	/* Owner of the files in prefix, which all users may read. */
	struct file_owner shared_owner;
};

/* Who owns files that are created in the estate; NULL: the process. */
const struct file_owner *home_owner(const struct home *home);
/* Whether the client host is the one that all users share. */
bool home_is_shared(const struct home *home);
/* Whether it is the one in the estate's directory. */
bool home_is_own(const struct home *home);
/* Whether its directory has the programs of AWS's Client SDK. */
bool home_has_real_sdk(const struct home *home);
/* Who owns files that are created on the client host, except its logs, which home_owner owns. */
const struct file_owner *home_client_owner(const struct home *home);
/*
 * Lets a configuration of the user's own client host use the CA file of the shared one, and that of
 * the shared one log into the user's own. ERR_MEMORY.
 */
MUST_CHECK int home_complete(const struct home *home, struct config *config, struct error *err);

/*
 * Returns the prefix that a front end is installed to, in fresh memory, or NULL. If <prefix>/etc is
 * that of a client host, all users of the machine share it.
 */
typedef char *host_prefix_fn(void);
/* That of a command-line program: it is found from the running executable. */
host_prefix_fn host_program_prefix;
/* That of the shared library that has the function or variable. */
char *host_library_prefix(const void *within);
/* The directory of the running executable, after following links. */
bool host_program_directory(char directory[PATH_MAX]);

/* Must stay where it is while anything is open. What is not open is NULL. */
struct host {
	/* The machine's clock and randomness. The front end may replace any of the ports. */
	struct ports ports;
	host_prefix_fn *find_prefix;
	const char *program; /* whose configuration it is: see config.h; NULL: cloudhsm-cli's */
	struct home home;    /* its paths are NULL until they are needed */
	struct config *config;
	bool is_config_adopted;
	struct client_log *log;
	struct estate *estate;
	struct client *client;
	int64_t entry;               /* of the journal; 0: none */
	bool logged_leniencies[128]; /* those that the log has named */
};

/* Opens nothing yet. find_prefix NULL: the front end uses no client host that all users share. */
void host_init(struct host *host, host_prefix_fn *find_prefix);
/* Closes all that is open, so that it can be opened again. The ports stay, except the log's. */
void host_close(struct host *host);
/*
 * Prepares to open the same directories again, after ERR_ESTATE_REPLACED or a fork. It is like
 * host_close, but keeps the home, and an adopted configuration with its log.
 */
void host_reset(struct host *host);

/*
 * Lets the host's estate decide on the leniencies that this thread meets (base/leniency.h), until
 * the next call. NULL: nobody does. An application does this itself, for each request.
 */
void host_judge_leniencies(struct host *host);

/*
 * The functions below leave open what is open already.
 *
 * host_find sets host->home, from the environment and the prefix. The others call it with HOME_READ
 * if it was not called before. Under sudo without LOCALHSM_HOME, ~ is that of the user who called
 * sudo. ERR_HOME_UNKNOWN; ERR_SUDO_DROPPED if sudo removed a variable that named another place.
 */
MUST_CHECK int host_find(struct host *host, enum home_use use, struct error *err);
/* In place of host_find: the estate in a directory, with its own client host. ERR_HOME_UNUSABLE. */
MUST_CHECK int host_choose(struct host *host, const char *directory, struct error *err);
/* Before host_open_client: takes over a configuration that is in no file, and opens its log. */
void host_adopt_config(struct host *host, struct config *config);
/* create: makes the estate if there is none. Errors as estate_open. */
MUST_CHECK int host_open_estate(struct host *host, bool create, struct error *err);
/*
 * Opens the configuration, its log, the estate and the client. config_file names the configuration;
 * NULL or "": that of the client host. The log becomes the context of all ports. *warning is a
 * static text for the user if the log cannot be written, otherwise NULL; it is set on failure, too.
 * Errors as config_load, estate_open, client_new; ERR_CONFIG_HOSTNAME if no cluster is configured.
 */
MUST_CHECK int host_open_client(
    struct host *host, const char *config_file, const char **warning, struct error *err);
/* The same for a tool of Client SDK 3. file and its errors are those of config_load_sdk3. */
MUST_CHECK int host_open_sdk3(struct host *host, const char *file, struct error *err);

/*
 * Opens the configuration to change it, as config_edit does. host_find comes first: how the
 * configuration will be changed decides which one it is.
 */
MUST_CHECK int host_edit_config(struct host *host, struct error *err);
/* Errors as config_save. */
MUST_CHECK int host_save_config(const struct host *host, struct error *err);
/* After host_find: whether the estate's own client host names a cluster, and the estate is gone. */
bool host_is_orphaned(struct host *host);
/*
 * The CA file that the client host has for a cluster of the estate, for the caller to free; NULL if
 * none is known.
 */
char *host_find_ca_file(const struct host *host, const char *cluster_id);

/*
 * Lets the members of a group use the estate and its client host, after host_find. name is a name
 * or a number, as for chgrp; NULL: nobody but the owner. New files are then the group's, too.
 * ERR_ACCESS; ERR_LAB for an unknown group.
 */
MUST_CHECK int host_set_group(const struct host *host, const char *name, struct error *err);

/*
 * The journal, for programs: what is changed between the two calls belongs to one command.
 * host_add_entry opens the estate if it is there, and does nothing without one or if its journal is
 * off. Errors as estate_journal_add.
 */
void host_begin_entry(struct host *host);
MUST_CHECK int host_add_entry(
    struct host *host, const struct journal_entry *entry, struct error *err);

/*
 * Fills in the machine's clock, uptime and waiting, and OpenSSL's randomness, for callers of
 * estate_open. Lines for the log are dropped until the caller sets that port.
 */
void machine_ports(struct ports *ports);

#endif
