/*
 * Lets several hosts share an estate (a simulated AWS account) by storing it in a PostgreSQL
 * schema.
 *
 * Each host's directory contains the key file estate.key and the connection file estate.shared, but
 * no estate.db. store_open(), store_remove(), and snapshot loading then operate on the server. An
 * estate is local as long as estate.db exists, so removing that file atomically switches to the
 * server.
 *
 * Functions that connect to the server can also fail with any of the ERR_DATABASE errors. Error
 * messages never contain the database password.
 */
#ifndef LOCALHSM_STORE_SHARE_H
#define LOCALHSM_STORE_SHARE_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/store.h"

#include <stdbool.h>

struct source;

#define STORE_ADDRESS_FILE "estate.shared"
#define STORE_NAME_MAX 48
#define STORE_SERVER_SIZE 256

struct store_address {
	struct secret database; /* libpq connection string or URI, which may contain a password */
	char name[STORE_NAME_MAX + 1]; /* Name that identifies the estate in the database */
	/*
	 * The libpq environment variables that selected the server when this host joined, each
	 * preceded by a NUL byte. If none were set, this is a single NUL byte. It is empty if the
	 * host joined with an earlier release, which didn't save them.
	 */
	struct secret variables;
};

/*
 * Saves the libpq environment variables that select a server, such as PGHOST, in
 * address->variables.
 */
MUST_CHECK int store_address_keep_variables(struct store_address *address, struct error *err);

/*
 * Sets address->name. Returns ERR_SHARE unless 'name' consists of 1 to STORE_NAME_MAX letters,
 * digits, hyphens, underscores, and periods.
 */
MUST_CHECK int store_address_set_name(
    struct store_address *address, const char *name, struct error *err);
void store_address_done(struct store_address *address);

/*
 * Reads the connection file in 'home' without contacting the server. Fills 'address' only if
 * *is_shared is set to true. The caller must always call store_address_done().
 */
MUST_CHECK int store_address_read(
    const char *home, bool *is_shared, struct store_address *address, struct error *err);

/* A description of a database connection that contains no secrets and is safe to display. */
struct store_server {
	char text[STORE_SERVER_SIZE]; /* For example, "db.example.com:5432/lab" */
	bool uses_tcp; /* True if any host might not be a Unix socket in the file system */
	bool is_named; /* True if the connection string specifies a host or service */
	/*
	 * True if the user asked for a read-only server. Otherwise, a read-only server is treated
	 * as a former primary that might be out of date.
	 */
	bool wants_read_only;
	bool has_password, has_variable_password;
	/*
	 * Names of the libpq environment variables that are set, split into those that were used
	 * and those that were ignored.
	 */
	char followed[STORE_SERVER_SIZE], ignored[STORE_SERVER_SIZE];
};
/* Fills 'server' from the connection string. This loads libpq, but doesn't connect. */
MUST_CHECK int store_address_describe(
    const struct store_address *address, struct store_server *server, struct error *err);

bool store_is_shared(const struct store *store);
/*
 * Checks the PostgreSQL tables for problems that store_upgrade() would repair. See
 * db_server_inspect().
 */
MUST_CHECK int store_inspect(
    struct store *store, bool *lacks_identity, bool *has_other_owner, struct error *err);

/*
 * Appends the contents of the key file to 'key'. Other hosts need this key to join a shared
 * database.
 */
MUST_CHECK int store_invitation_key(const char *home, struct secret *key, struct error *err);

/*
 * Receives the key and the database image that store_share() is about to move, so that the caller
 * can save a backup. It is called after the server has accepted the name. Returning an error
 * cancels the move.
 */
typedef int store_keep_fn(
    void *context, const struct secret *key, const struct source *image, struct error *err);
/*
 * Atomically moves the local database to a PostgreSQL server. Other writers wait during the move.
 * Afterward, every open handle, including 'store', gets ERR_ESTATE_REPLACED. Returns ERR_SHARE if
 * the name is in use or the database is already shared.
 *
 * If the process is killed, or the result is ERR_ESTATE_DOUBT, the database remains local.
 * Repeating the call replaces any data that was left on the server.
 */
MUST_CHECK int store_share(struct store *store, const struct store_address *address,
    store_keep_fn *keep, void *context, struct error *err);

/*
 * Verifies 'key' against a shared database, and then configures 'home' to use that database. If
 * 'home' already uses the same name and key, only the connection string is updated.
 *
 * Returns ERR_ESTATE_KEY if the key is wrong. Returns ERR_JOIN if 'home' contains a local database,
 * or uses a shared database with a different name or key.
 */
MUST_CHECK int store_join(const char *home, const struct store_address *address,
    const struct secret *key, const struct file_owner *owner, const struct ports *ports,
    struct error *err);

/*
 * Removes the connection file and key file from 'home' without contacting the server. Returns
 * ERR_SHARE if 'home' doesn't use a shared database.
 */
MUST_CHECK int store_leave(const char *home, struct error *err);

/*
 * Atomically migrates a shared database to the current schema, and stores the old and new versions
 * in *from and *to. Returns ERR_SHARE if 'home' doesn't use a shared database, or
 * ERR_DATABASE_SCHEMA if the schema is newer than this program supports.
 */
MUST_CHECK int store_upgrade(
    const char *home, const struct ports *ports, int *from, int *to, struct error *err);

#endif
