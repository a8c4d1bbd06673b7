/*
 * This file moves an estate from local storage to a PostgreSQL database. It also writes invitations
 * for other machines.
 *
 * The invitation is written under a temporary name before the move, and renamed afterward. As a
 * result, a full disk is detected before the move, and an invitation exists only if the move
 * succeeded.
 */
#include "localhsm/share.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ports.h"
#include "base/time.h"
#include "estate/private.h"
#include "estate/share/private.h"
#include "estate/snapshot/private.h"
#include "localhsm/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define INVITATION_MODE (0600 | FILE_NEVER_SHARE)

struct sharing {
	struct secret signing_keys; /* The users' packed signing keys, for the snapshot. */
	int64_t saved_at;           /* The monotonic time, for the snapshot. */
	const struct share_request *request;
	struct invitation invitation;
	bool was_shared;
	struct estate *estate;
	bool is_new; /* True if no estate existed, so an empty one was created. */
	/* The version of the newly created database, used to check later that it is still empty. */
	struct store_mark empty;
	struct bytes text; /* The contents of the invitation file. */
	struct file_draft *draft;
	bool overwrites;
	char *snapshot; /* Path of the snapshot, or NULL until it is written. */
};

/* Determining the address of the PostgreSQL database */

static int check_same_address(
    const struct sharing *sharing, const struct share_view *view, struct error *err)
{
	const struct share_request *request = sharing->request;
	const struct secret *database = &sharing->invitation.address.database;

	if ((!request->database || secret_equal(request->database, database)) &&
	    (!request->name || strcmp(request->name, view->name) == 0))
		return 0;
	return error_raisef(err, ERR_SHARE,
	    "The estate is already shared as '%s' in the database %s. To write an invitation file, "
	    "specify only --invitation. To move the estate, save a snapshot and run 'localhsm "
	    "leave'. Then load the snapshot, and run 'localhsm share' again",
	    view->name, view->server);
}

static int use_requested_address(struct sharing *sharing, struct error *err)
{
	const struct share_request *request = sharing->request;
	struct store_address *address = &sharing->invitation.address;

	if (!request->database)
		return error_raise(err, ERR_INTERNAL,
		    "no database address was specified for sharing a local estate");
	if (secret_copy(&address->database, request->database) != 0 ||
	    store_address_keep_variables(address, err) != 0)
		return error_raise(err, ERR_MEMORY);
	return store_address_set_name(
	    address, request->name ? request->name : SHARE_DEFAULT_NAME, err);
}

static int find_address(struct sharing *sharing, struct share_view *view, struct error *err)
{
	struct store_address *address = &sharing->invitation.address;
	int rc = store_address_read(sharing->request->home, &sharing->was_shared, address, err);

	if (rc == 0 && !sharing->was_shared)
		rc = use_requested_address(sharing, err);
	if (rc == 0)
		rc = share_view_fill(address, view, err);
	return rc == 0 && sharing->was_shared ? check_same_address(sharing, view, err) : rc;
}

/* Opening the local database, and moving it to the server */

/*
 * Returns true if the newly created local database is still empty. Call this once right after
 * creating the database, to save its change counters. Later calls compare the counters with the
 * saved values.
 */
static bool is_still_empty(struct sharing *sharing)
{
	struct store *store = sharing->estate->store;
	struct error ignored = ERROR_INIT;
	bool is_unchanged;

	if (store_begin_read(store, &ignored) != 0)
		return false;
	is_unchanged = store_is_unchanged(store, &sharing->empty);
	store_end_read(store);
	return is_unchanged;
}

static int open_estate(struct sharing *sharing, struct error *err)
{
	const struct share_request *request = sharing->request;
	int rc = estate_open(
	    request->home, false, request->owner, request->ports, &sharing->estate, err);

	if (rc != ERR_ESTATE_MISSING || sharing->was_shared)
		return rc;
	error_clear(err);
	rc =
	    estate_open(request->home, true, request->owner, request->ports, &sharing->estate, err);
	sharing->is_new = rc == 0;
	if (sharing->is_new)
		(void)is_still_empty(sharing);
	return rc;
}

/*
 * Returns an unused path for a new snapshot file, so that no existing snapshot is overwritten.
 * Returns NULL if memory runs out.
 */
static char *choose_snapshot_path(const struct share_request *request)
{
	char date[TIME_TEXT_SIZE];
	struct bytes path = BYTES_INIT;

	time_format(request->ports->now(request->ports->context), "%Y%m%d-%H%M%S", date);
	bytes_append_format(&path, "%s/before-share-%s.snapshot", request->home, date);
	for (unsigned n = 2; !bytes_failed(&path) && file_exists(bytes_text(&path)); n++) {
		bytes_clear(&path);
		bytes_append_format(
		    &path, "%s/before-share-%s-%u.snapshot", request->home, date, n);
	}
	return bytes_detach(&path, NULL);
}

static int save_snapshot(
    void *context, const struct secret *key, const struct source *image, struct error *err)
{
	struct sharing *sharing = context;
	const struct share_request *request = sharing->request;
	const struct snapshot_parts parts = {key, image, &sharing->signing_keys, sharing->saved_at};
	int rc = ports_check_interrupt(request->ports, err);
	char *path;

	if (rc != 0 || sharing->is_new)
		return rc;
	path = choose_snapshot_path(request);
	if (!path)
		return error_raise(err, ERR_MEMORY);
	rc = snapshot_write_parts(request->home, path, false, request->owner, &parts, err);
	if (rc == 0)
		sharing->snapshot = path;
	else
		free(path);
	return rc;
}

static int move(struct sharing *sharing, struct error *err)
{
	struct store *store = sharing->estate->store;
	struct snapshot_contents contents = {.clusters = 0};
	int rc = estate_check(store, &contents, err);

	if (rc == 0)
		rc = signing_keys_pack(store, &sharing->signing_keys, err);
	if (rc == 0) {
		sharing->saved_at = store_monotonic_now(store);
		ports_progress(sharing->request->ports, "Copying the estate", 0, 0);
		rc = store_share(store, &sharing->invitation.address, save_snapshot, sharing, err);
	}
	secret_done(&sharing->signing_keys);
	return rc;
}

/*
 * Cleans up after a failed attempt to move the estate to PostgreSQL. Removes the snapshot file. If
 * this command created an empty local database, removes that too, because it would block a later
 * 'localhsm join'.
 */
static void undo_sharing(struct sharing *sharing)
{
	const struct share_request *request = sharing->request;
	struct error ignored = ERROR_INIT;
	struct share_view view;

	/*
	 * Don't remove anything if the data was already moved to PostgreSQL before the error
	 * occurred.
	 */
	if (share_describe(request->home, &view, &ignored) != 0 || view.is_shared)
		return;
	if (sharing->snapshot)
		(void)unlink(sharing->snapshot);
	if (!sharing->is_new || !is_still_empty(sharing))
		return;
	estate_close(sharing->estate);
	sharing->estate = NULL;
	(void)!estate_destroy(request->home, request->owner, request->ports, &ignored);
}

/* Writing the invitation for other machines */

static int draft_invitation(struct sharing *sharing, struct error *err)
{
	const struct share_request *request = sharing->request;
	const char *path = request->invitation;
	int rc = store_invitation_key(request->home, &sharing->invitation.key, err);

	if (rc == 0)
		rc = invitation_print(&sharing->invitation, &sharing->text, err);
	if (rc != 0)
		return rc;
	sharing->overwrites = request->replace || invitation_is_at(&sharing->invitation, path);
	if (!sharing->overwrites && file_exists(path))
		return error_raisef(err, ERR_SHARE,
		    "The file %s already exists and has different contents. Choose another path, "
		    "or add --replace to overwrite it",
		    path);
	return file_draft_make(path, sharing->text.data, sharing->text.len, INVITATION_MODE,
	    request->owner, &sharing->draft, err);
}

static int commit_invitation(struct sharing *sharing, struct error *err)
{
	struct error cause = ERROR_INIT;
	int rc = file_draft_end(sharing->draft, sharing->overwrites, &cause);

	sharing->draft = NULL;
	if (rc != 0)
		return error_raisef(err, ERR_SHARE,
		    "The estate is now shared, but the invitation file couldn't be written: %s. To "
		    "write it, run 'localhsm share --invitation FILE'",
		    cause.text);
	return 0;
}

int share_estate(const struct share_request *request, struct share_view *view, char **snapshot,
    struct error *err)
{
	struct sharing sharing = {.request = request};
	int rc = find_address(&sharing, view, err);

	if (rc == 0)
		rc = open_estate(&sharing, err);
	if (rc == 0)
		rc = draft_invitation(&sharing, err);
	if (rc == 0 && !sharing.was_shared)
		rc = move(&sharing, err);
	/*
	 * ERR_ESTATE_DOUBT means that PostgreSQL may or may not have committed the data. In that
	 * case, keep the local database, so that the user can try again to move it to the server.
	 */
	if (rc == 0)
		rc = commit_invitation(&sharing, err);
	else if (rc != ERR_ESTATE_DOUBT)
		undo_sharing(&sharing);
	if (rc == 0)
		*snapshot = sharing.snapshot;
	else
		free(sharing.snapshot);
	file_draft_drop(sharing.draft);
	bytes_wipe(&sharing.text);
	estate_close(sharing.estate);
	invitation_done(&sharing.invitation);
	return rc;
}
