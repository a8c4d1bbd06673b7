/*
 * Identifies the local user at the other end of a TCP connection, through the kernel's socket
 * diagnostics. See sock_diag(7).
 */
#ifndef LOCALHSM_SERVER_PEER_H
#define LOCALHSM_SERVER_PEER_H

#include "base/attributes.h"

#include <sys/types.h>

struct error;
struct stat;

/* Initialize only 'socket'. The other fields save repeated lookups for the same connection. */
struct peer {
	int socket; /* The server's end of the connection. */
	bool has_user, has_group;
	uid_t user;
	gid_t group; /* A group to which the user is known to belong. */
};

/*
 * Returns true if the client is root, the server's own user, the owner of the estate in the
 * directory 'estate', or a member of that estate's group. An unidentified client is none of them.
 * If 'original' isn't NULL, its owner and group replace those of the directory.
 */
bool peer_may_use_estate(struct peer *peer, const char *estate, const struct stat *original);
/* Connects to a listening socket, and fails with ERR_SERVE if the kernel can't name the client. */
MUST_CHECK int peer_check_kernel(int listener, struct error *err);

#endif
