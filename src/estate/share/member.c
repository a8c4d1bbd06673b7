/*
 * This file lets a machine join, leave, inspect, and upgrade an estate that several machines share
 * through a PostgreSQL database.
 */
#include "localhsm/share.h"

#include "base/error.h"
#include "estate/private.h"
#include "estate/share/private.h"

#include <string.h>

static_assert(SHARE_NAME_SIZE == STORE_NAME_MAX + 1, "a view holds every name");
static_assert(SHARE_SERVER_SIZE == STORE_SERVER_SIZE, "a view holds every server");

int share_view_fill(const struct store_address *address, struct share_view *view, struct error *err)
{
	struct store_server server;
	int rc = store_address_describe(address, &server, err);

	*view = (struct share_view){.is_shared = true, .server = "unknown"};
	memcpy(view->name, address->name, sizeof(view->name));
	if (rc != 0)
		return rc;
	memcpy(view->server, server.text, sizeof(view->server));
	view->uses_tcp = server.uses_tcp;
	view->has_password = server.has_password;
	view->has_variable_password = server.has_variable_password;
	memcpy(view->followed, server.followed, sizeof(view->followed));
	memcpy(view->ignored, server.ignored, sizeof(view->ignored));
	return 0;
}

int share_describe(const char *home, struct share_view *view, struct error *err)
{
	struct store_address address = {.database = SECRET_INIT};
	struct error ignored = ERROR_INIT;
	bool is_shared = false;
	int rc = store_address_read(home, &is_shared, &address, err);

	*view = (struct share_view){.is_shared = false};
	/*
	 * Ignore errors, so that a machine without libpq can still disconnect from the shared
	 * database with 'localhsm leave'.
	 */
	if (rc == 0 && is_shared)
		(void)!share_view_fill(&address, view, &ignored);
	store_address_done(&address);
	return rc;
}

static enum share_change change_to(const char *home, const struct store_address *address)
{
	struct store_address before = {.database = SECRET_INIT};
	struct error ignored = ERROR_INIT;
	enum share_change change = SHARE_READDRESSED;
	bool is_shared = false;
	int rc = store_address_read(home, &is_shared, &before, &ignored);

	if (rc == 0 && !is_shared)
		change = SHARE_JOINED;
	else if (rc == 0 && secret_equal(&before.database, &address->database))
		change = SHARE_UNCHANGED;
	store_address_done(&before);
	return change;
}

/*
 * Rewords the errors from an attempt to join a shared database. The default messages assume that
 * this machine has already joined. The new messages tell the user to ask for a new invitation.
 */
static int explain_join_error(const struct share_view *view, struct error *err)
{
	if (err->code == ERR_ESTATE_KEY)
		return error_raisef(err, ERR_JOIN,
		    "The key in the invitation can't decrypt the estate '%s' in the database %s. "
		    "If the estate was destroyed and shared again, ask for a new invitation",
		    view->name, view->server);
	if (err->code == ERR_DATABASE_NO_ESTATE)
		return error_raisef(err, ERR_JOIN,
		    "The database %s has no estate '%s' that this role may use. Check the database "
		    "address and the database role's privileges. If the estate was destroyed, ask "
		    "for a new invitation",
		    view->server, view->name);
	return (int)err->code;
}

/*
 * Tries again to join the shared database, this time ignoring libpq's environment variables such as
 * PGHOST. Returns true on success. In a container, those variables might be intended for the
 * application's own database.
 */
static bool joins_without_variables(
    const struct share_request *request, struct invitation *invitation, struct share_view *view)
{
	struct store_address *address = &invitation->address;
	struct error ignored = ERROR_INIT;
	struct store_server server;

	return address->variables.len > 1 && secret_resize(&address->variables, 1) == 0 &&
	       store_address_describe(address, &server, &ignored) == 0 && server.is_named &&
	       server.ignored[0] != '\0' &&
	       store_join(request->home, address, &invitation->key, request->owner, request->ports,
		   &ignored) == 0 &&
	       share_view_fill(address, view, &ignored) == 0;
}

int share_join(const struct share_request *request, struct share_view *view,
    enum share_change *change, struct error *err)
{
	struct invitation invitation = {.key = SECRET_INIT};
	struct store_address *address = &invitation.address;
	int rc = invitation_read(request->invitation, &invitation, err);

	if (rc == 0 && request->database && secret_copy(&address->database, request->database) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = store_address_keep_variables(address, err);
	if (rc == 0)
		rc = share_view_fill(address, view, err);
	if (rc == 0) {
		*change = change_to(request->home, address);
		if (store_join(request->home, address, &invitation.key, request->owner,
			request->ports, err) != 0)
			rc = explain_join_error(view, err);
		if (rc != 0 && joins_without_variables(request, &invitation, view)) {
			error_clear(err);
			rc = 0;
		}
	}
	invitation_done(&invitation);
	return rc;
}

int share_leave(const char *home, struct error *err)
{
	snapshot_remove_abandoned(home);
	return store_leave(home, err);
}

int share_inspect(
    struct estate *estate, bool *lacks_identity, bool *has_other_owner, struct error *err)
{
	return store_inspect(estate->store, lacks_identity, has_other_owner, err);
}

int share_upgrade(
    const char *home, const struct ports *ports, int *from, int *to, struct error *err)
{
	return store_upgrade(home, ports, from, to, err);
}

bool estate_is_shared(struct estate *estate)
{
	return store_is_shared(estate_store(estate));
}
