/* What the files about shared estates have in common. */
#ifndef LOCALHSM_ESTATE_SHARE_PRIVATE_H
#define LOCALHSM_ESTATE_SHARE_PRIVATE_H

#include "base/attributes.h"
#include "base/secret.h"
#include "store/share.h"

#include <stdbool.h>

struct bytes;
struct share_view;

/* invitation.c */

/* Begins as zeros, and needs invitation_done after any call. */
struct invitation {
	struct store_address address;
	struct secret key;
};
void invitation_done(struct invitation *invitation);

/* "-" is standard input. ERR_FILE_READ; ERR_JOIN with the fault, which never quotes the file. */
MUST_CHECK int invitation_read(const char *path, struct invitation *invitation, struct error *err);
/* Whether path is a regular file with this invitation. */
bool invitation_is_at(const struct invitation *invitation, const char *path);
/* Appends the text of the file. The caller wipes it. */
MUST_CHECK int invitation_print(
    const struct invitation *invitation, struct bytes *text, struct error *err);

/* member.c */

/* ERR_DATABASE_ADDRESS and ERR_DATABASE_LIBRARY leave a view with an unknown server. */
MUST_CHECK int share_view_fill(
    const struct store_address *address, struct share_view *view, struct error *err);

#endif
