/*
 * This header lets several machines share an estate (a simulated AWS account) in a PostgreSQL
 * database. A machine joins with an invitation, which is a JSON file that contains the database
 * address, the estate's name, and its encryption key.
 *
 * Error messages and views never contain the database password. Functions that connect to the
 * database can fail with ERR_DATABASE or another ERR_DATABASE_ code.
 */
#ifndef LOCALHSM_SHARE_H
#define LOCALHSM_SHARE_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;
struct estate;
struct file_owner;
struct ports;
struct secret;

#define SHARE_DEFAULT_NAME "default"
#define SHARE_NAME_SIZE 49
#define SHARE_SERVER_SIZE 256

struct share_view {
	bool is_shared; /* If false, the other fields are empty. */
	char name[SHARE_NAME_SIZE];
	/*
	 * For example, "db.example.com:5432/lab". The value is "unknown" if libpq isn't installed.
	 */
	char server[SHARE_SERVER_SIZE];
	bool uses_tcp, has_password, has_variable_password;
	/*
	 * The libpq environment variables, such as PGHOST, that are set and could affect the
	 * connection. localhsm honors those in 'followed', but not those in 'ignored'.
	 */
	char followed[SHARE_SERVER_SIZE], ignored[SHARE_SERVER_SIZE];
};

/*
 * Describes how the estate in 'home' is shared. Only reads local files, and doesn't connect to the
 * database.
 */
MUST_CHECK int share_describe(const char *home, struct share_view *view, struct error *err);

/* Arguments for share_estate() and share_join(). All pointers are borrowed. */
struct share_request {
	const char *home;
	const struct file_owner *owner;
	const struct ports *ports;
	const char *invitation; /* Path of the invitation file. */
	/*
	 * The database address, or NULL to use the address of the shared estate or of the
	 * invitation.
	 */
	const struct secret *database;
	/* Name for share_estate(), or NULL to use the current name or the default. */
	const char *name;
	bool replace; /* Lets share_estate() overwrite an existing file. */
};

/*
 * Moves a local estate to the database, and writes an invitation file. The estate is first
 * verified, and a snapshot of it is saved in 'home'. If there is no estate, an empty one is shared.
 * If the estate is already shared, only the invitation is written.
 *
 * *snapshot receives the path of the snapshot, which the caller frees, or NULL if none was saved.
 * On failure, the estate is still local and no files were created, unless the error message says
 * otherwise.
 */
MUST_CHECK int share_estate(const struct share_request *request, struct share_view *view,
    char **snapshot, struct error *err);

enum share_change { SHARE_UNCHANGED, SHARE_JOINED, SHARE_READDRESSED };
/*
 * Checks that the invitation's estate can be opened, and then configures 'home' to use it. Errors
 * include ERR_JOIN and ERR_FILE_READ.
 */
MUST_CHECK int share_join(const struct share_request *request, struct share_view *view,
    enum share_change *change, struct error *err);

/*
 * Removes the database address and the key from 'home', without connecting to the database. Returns
 * ERR_SHARE if the estate isn't shared.
 */
MUST_CHECK int share_leave(const char *home, struct error *err);

/*
 * Checks the PostgreSQL tables for the problems that share_upgrade() repairs: a missing replica
 * identity, and a table that doesn't belong to the owner of the schema.
 */
MUST_CHECK int share_inspect(
    struct estate *estate, bool *lacks_identity, bool *has_other_owner, struct error *err);

/*
 * Upgrades a shared database to the current schema version. *from equals *to if the schema was
 * already current.
 */
MUST_CHECK int share_upgrade(
    const char *home, const struct ports *ports, int *from, int *to, struct error *err);

#endif
