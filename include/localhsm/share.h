/*
 * Lets several machines share an estate that is stored in a PostgreSQL database. A machine joins by
 * using an invitation, which is a JSON file that contains the database address, the estate's name,
 * and the estate's encryption key.
 *
 * The database password never appears in error messages or in a struct share_view. Functions that
 * connect to the database can fail with any of the ERR_DATABASE* codes.
 */
#ifndef LOCALHSM_SHARE_H
#define LOCALHSM_SHARE_H

#include "base/attributes.h"

struct error;
struct estate;
struct file_owner;
struct ports;
struct secret;

#define SHARE_DEFAULT_NAME "default"
#define SHARE_NAME_SIZE 49
#define SHARE_SERVER_SIZE 256

struct share_view {
	/*
	 * True if the estate is stored in a shared database. If false, the other fields are empty.
	 */
	bool is_shared;
	char name[SHARE_NAME_SIZE];
	/*
	 * The database's location, such as "db.example.com:5432/lab", or "unknown" if libpq isn't
	 * installed.
	 */
	char server[SHARE_SERVER_SIZE];
	bool uses_tcp, has_password, has_variable_password;
	/*
	 * The libpq environment variables, such as PGHOST, that are currently set. 'followed' lists
	 * the variables that localhsm applies to the connection, and 'ignored' lists the ones that
	 * it ignores.
	 */
	char followed[SHARE_SERVER_SIZE], ignored[SHARE_SERVER_SIZE];
};

/*
 * Describes how the estate in the directory 'home' is shared with other machines. This function
 * reads only local files, and doesn't connect to the database.
 */
MUST_CHECK int share_describe(const char *home, struct share_view *view, struct error *err);
/* Returns true if this open estate is stored in a shared database. */
bool estate_is_shared(struct estate *estate);

/* Arguments for share_estate() and share_join(). All pointers are borrowed. */
struct share_request {
	const char *home;
	const struct file_owner *owner;
	const struct ports *ports;
	/*
	 * Path of the invitation, which contains the connection details that other machines need.
	 */
	const char *invitation;
	/*
	 * The address of the PostgreSQL database. If it is NULL, share_join() uses the address in
	 * the invitation, and share_estate() uses the database that already stores the estate.
	 */
	const struct secret *database;
	/*
	 * The name under which share_estate() stores the estate in the database. If it is NULL, the
	 * name defaults to SHARE_DEFAULT_NAME, or to the current name if the estate is already
	 * shared.
	 */
	const char *name;
	bool replace; /* If true, share_estate() may overwrite an existing invitation. */
};

/*
 * Moves an estate from local storage to a PostgreSQL database, and writes an invitation that other
 * machines can use to connect. Before the move, the estate is verified and a snapshot of it is
 * saved in request->home. If there is no local estate, an empty one is created in the database. If
 * the estate is already shared, only the invitation is written.
 *
 * *snapshot receives the path of the snapshot, or NULL if none was saved. The caller frees the
 * path. On failure, the estate remains local and no files are created, unless the error message
 * says otherwise.
 */
MUST_CHECK int share_estate(const struct share_request *request, struct share_view *view,
    char **snapshot, struct error *err);

enum share_change { SHARE_UNCHANGED, SHARE_JOINED, SHARE_READDRESSED };
/*
 * Configures this machine to use an estate that another machine has shared. The connection details
 * come from an invitation. They are saved in request->home only if the estate can be opened. Errors
 * include ERR_JOIN and ERR_FILE_READ.
 */
MUST_CHECK int share_join(const struct share_request *request, struct share_view *view,
    enum share_change *change, struct error *err);

/*
 * Disconnects this machine from a shared estate, by removing the database address and the
 * encryption key from the directory 'home'. The database isn't contacted. Returns ERR_SHARE if the
 * estate isn't shared.
 */
MUST_CHECK int share_leave(const char *home, struct error *err);

/*
 * Checks the PostgreSQL tables for two problems that share_upgrade() can repair. Sets
 * *lacks_identity if a table has no REPLICA IDENTITY. Sets *has_other_owner if a table and its
 * schema have different owners.
 */
MUST_CHECK int share_inspect(
    struct estate *estate, bool *lacks_identity, bool *has_other_owner, struct error *err);

/*
 * Upgrades a shared database to the current schema version. Stores the old version in *from and the
 * new version in *to. They are equal if no upgrade was needed.
 */
MUST_CHECK int share_upgrade(
    const char *home, const struct ports *ports, int *from, int *to, struct error *err);

#endif
