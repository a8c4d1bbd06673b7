/*
 * Lets several hosts share an estate by storing it in a PostgreSQL schema.
 *
 * Each host's directory contains the key file estate.key and the address file estate.shared, but no
 * estate.db. In such a directory, opening, removing, or replacing the estate acts on the server.
 * The local database always takes precedence, so deleting estate.db is the atomic step that
 * switches a host to the server.
 *
 * Functions that connect to the server can also fail with any of the ERR_DATABASE errors. Error
 * messages never contain the database password.
 */
#ifndef LOCALHSM_STORE_SHARE_H
#define LOCALHSM_STORE_SHARE_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/store.h"

struct source;

#define STORE_ADDRESS_FILE "estate.shared"
#define STORE_NAME_MAX 48
#define STORE_SERVER_SIZE 256

struct store_address {
	struct secret database; /* libpq connection string or URI, which may contain a password */
	char name[STORE_NAME_MAX + 1]; /* Name of the estate on the server */
	/*
	 * The libpq environment variables, such as PGHOST, that were set when this host was first
	 * connected to the shared database. Each variable is preceded by a NUL byte, and a lone NUL
	 * byte means that none were set. The field is empty if the connection was set up by an
	 * earlier release of localhsm, which didn't save them.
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
 * Reads the address file in 'home' without contacting the server. Fills 'address' only if
 * *is_shared is set to true. The caller must always call store_address_done().
 */
MUST_CHECK int store_address_read(
    const char *home, bool *is_shared, struct store_address *address, struct error *err);

/* A description of a database connection that contains no secrets and is safe to display. */
struct store_server {
	char text[STORE_SERVER_SIZE]; /* For example, "db.example.com:5432/lab" */
	bool uses_tcp; /* False if the server is reached only through a Unix socket file */
	bool is_named; /* True if the connection string specifies a host or service */
	/*
	 * True if the user asked for a read-only server. If this is false, we don't trust a
	 * read-only server, because it might be a former primary with stale data.
	 */
	bool wants_read_only;
	/* True if target_session_attrs is set to a value that can select a read-only server. */
	bool allows_read_only;
	bool has_password, has_variable_password;
	/*
	 * Comma-separated names of the libpq environment variables that we used ('followed'), and
	 * of those that are set but were not used ('ignored').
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
 * A callback that can back up the database and its key before store_share() moves the database to a
 * PostgreSQL server. It runs after the empty tables have been created on the server. Returning an
 * error cancels the move.
 */
typedef int store_keep_fn(
    void *context, const struct secret *key, const struct source *image, struct error *err);
/*
 * Atomically moves the local database to a PostgreSQL server. Other writers wait during the move.
 * Afterward, every store that was already open, including 'store', fails with ERR_ESTATE_REPLACED.
 * Returns ERR_SHARE if address->name is in use on the server, or if the database was already moved.
 *
 * If the process is killed or this function returns ERR_ESTATE_DOUBT, the local database remains in
 * use. It is safe to retry, because a retry replaces any data that was left on the server.
 */
MUST_CHECK int store_share(struct store *store, const struct store_address *address,
    store_keep_fn *keep, void *context, struct error *err);

/*
 * Configures the directory 'home' to use an existing shared database, after verifying that 'key'
 * opens that database. If 'home' already uses the database, only its connection settings are
 * updated.
 *
 * Returns ERR_ESTATE_KEY if the key is wrong. Returns ERR_JOIN if 'home' already uses a different
 * database, either local or shared.
 */
MUST_CHECK int store_join(const char *home, const struct store_address *address,
    const struct secret *key, const struct file_owner *owner, const struct ports *ports,
    struct error *err);

/*
 * Removes the address file and key file from 'home' without contacting the server. Returns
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
