/*
 * Replaces the PostgreSQL driver in a build without the 'postgres' feature. It fails at the same
 * two points as the real driver does if libpq can't be loaded: when an address is described, and
 * when a handle is created.
 */
#include "store/driver.h"

#include "base/error.h"
#include "store/db-server.h"
#include "store/share.h"

static int raise_not_built(struct error *err)
{
	const int rc = error_raisef(err, ERR_DATABASE_LIBRARY,
	    "This build of localhsm can't use a shared estate, because it has no PostgreSQL "
	    "driver. Install the package libpq-dev (libpq-devel on Fedora), and then build "
	    "localhsm again with the Meson option -Dpostgres=enabled");

	return error_classify(err, rc, CAUSE_NOT_BUILT, 0);
}

static int make(const struct db_location *place UNUSED, struct db **db UNUSED, struct error *err)
{
	return raise_not_built(err);
}

const struct db_driver postgres_driver = {.make = make};

int store_address_describe(const struct store_address *address UNUSED,
    struct store_server *server UNUSED, struct error *err)
{
	return raise_not_built(err);
}

int store_address_keep_variables(struct store_address *address UNUSED, struct error *err UNUSED)
{
	return 0;
}

/* Only the linker needs the remaining functions, because no caller can obtain a handle. */

const struct bytes *db_envelope(struct db *handle UNUSED)
{
	return NULL;
}

int db_server_create(struct db *handle UNUSED, int64_t generation UNUSED, int64_t abandoned UNUSED,
    struct error *err)
{
	return raise_not_built(err);
}

int db_server_begin(
    struct db *handle UNUSED, bool is_upgrade UNUSED, int64_t *version UNUSED, struct error *err)
{
	return raise_not_built(err);
}

int db_server_inspect(struct db *handle UNUSED, bool *lacks_identity UNUSED,
    bool *has_other_owner UNUSED, struct error *err)
{
	return raise_not_built(err);
}

int db_server_empty(
    struct db *handle UNUSED, const struct bytes *envelope UNUSED, struct error *err)
{
	return raise_not_built(err);
}

int db_server_rebuild(struct db *handle UNUSED, struct error *err)
{
	return raise_not_built(err);
}

int db_server_drop(struct db *handle UNUSED, struct error *err)
{
	return raise_not_built(err);
}
