/*
 * This header declares the internal functions that let several machines share an estate through a
 * PostgreSQL database.
 */
#ifndef LOCALHSM_ESTATE_SHARE_PRIVATE_H
#define LOCALHSM_ESTATE_SHARE_PRIVATE_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/share.h"

struct bytes;
struct share_view;

/* invitation.c */

/*
 * The contents of an invitation, which is the file that lets a machine connect to a shared
 * database. Zero-initialize the struct, and call invitation_done() even after a failure.
 */
struct invitation {
	struct store_address address;
	struct secret key;
};
void invitation_done(struct invitation *invitation);

/*
 * Reads an invitation from 'path', or from standard input if 'path' is "-". Returns ERR_FILE_READ
 * if the file is unreadable, and ERR_JOIN if it is invalid. Error messages never quote the file,
 * because it contains secrets.
 */
MUST_CHECK int invitation_read(const char *path, struct invitation *invitation, struct error *err);
/* Returns true if 'path' is a regular file that contains this invitation. */
bool invitation_is_at(const struct invitation *invitation, const char *path);
/*
 * Serializes the invitation as JSON, and appends it to 'text'. The JSON contains secrets, so the
 * caller must wipe it.
 */
MUST_CHECK int invitation_print(
    const struct invitation *invitation, struct bytes *text, struct error *err);

/* member.c */

/*
 * Fills in 'view' with a description of the database at 'address'. If the error is
 * ERR_DATABASE_ADDRESS or ERR_DATABASE_LIBRARY, 'view' is still valid, but its server name is
 * "unknown".
 */
MUST_CHECK int share_view_fill(
    const struct store_address *address, struct share_view *view, struct error *err);

#endif
