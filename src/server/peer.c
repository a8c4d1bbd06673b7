/* Finds the user who owns a client's socket, and checks that user's access to the estate. */
#include "server/peer.h"

#include "base/error.h"
#include "server/listen.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRY_MAX 16384 /* buffer size for getpwuid_r() */

static void copy_address(const union socket_address *from, uint32_t address[4], uint16_t *port)
{
	if (from->any.sa_family == AF_INET6) {
		memcpy(address, &from->v6.sin6_addr, sizeof(from->v6.sin6_addr));
		*port = from->v6.sin6_port;
	} else {
		address[0] = from->v4.sin_addr.s_addr;
		*port = from->v4.sin_port;
	}
}

/*
 * Finds the owner of the socket that is connected from 'client' to 'server'. The kernel also
 * matches IPv4-mapped addresses to an IPv4 socket. Returns 0 or an errno value.
 */
static int find_owner(
    const union socket_address *client, const union socket_address *server, uid_t *owner)
{
	struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {.header = {.nlmsg_len = sizeof(request),
			 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			 .nlmsg_flags = NLM_F_REQUEST},
	    .body = {.sdiag_family = (uint8_t)client->any.sa_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}};
	struct {
		struct nlmsghdr header;
		union {
			struct inet_diag_msg found;
			struct nlmsgerr failure;
		};
	} reply = {.header.nlmsg_type = NLMSG_NOOP};
	const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	int failure = 0;

	if (kernel < 0)
		return errno;
	copy_address(client, request.body.id.idiag_src, &request.body.id.idiag_sport);
	copy_address(server, request.body.id.idiag_dst, &request.body.id.idiag_dport);
	/* The kernel queues its reply before send() returns. */
	if (send(kernel, &request, sizeof(request), 0) < 0 ||
	    recv(kernel, &reply, sizeof(reply), MSG_DONTWAIT) < 0)
		failure = errno;
	(void)close(kernel);
	if (failure != 0)
		return failure;
	if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		return reply.failure.error < 0 ? -reply.failure.error : EPROTO;
	/*
	 * A socket that the client has closed has no inode, and appears to belong to root. Once it
	 * is gone, the kernel can return someone else's listening socket with the same port.
	 */
	if (reply.found.idiag_inode == 0 || reply.found.idiag_state == TCP_LISTEN)
		return ENOTCONN;
	*owner = reply.found.idiag_uid;
	return 0;
}

static int read_addresses(int socket, union socket_address *own, union socket_address *other)
{
	socklen_t own_len = sizeof(*own), other_len = sizeof(*other);

	return getsockname(socket, &own->any, &own_len) == 0 &&
		       getpeername(socket, &other->any, &other_len) == 0
		   ? 0
		   : errno;
}

/* The kernel doesn't report a socket's groups, so they come from the user database. */
static bool is_member(uid_t user, gid_t group)
{
	struct passwd entry, *found = NULL;
	char *text = malloc(ENTRY_MAX);
	int count = NGROUPS_MAX;
	gid_t *groups = calloc(NGROUPS_MAX, sizeof(*groups));
	bool is_found = false;

	if (text && groups && getpwuid_r(user, &entry, text, ENTRY_MAX, &found) == 0 && found &&
	    getgrouplist(entry.pw_name, entry.pw_gid, groups, &count) >= 0) {
		for (int i = 0; i < count; i++)
			is_found |= groups[i] == group;
	}
	free(groups);
	free(text);
	return is_found;
}

bool peer_may_use_estate(struct peer *peer, const char *estate, const struct stat *original)
{
	union socket_address server = {.v6 = {0}}, client = server;
	struct stat status;

	if (!peer->has_user)
		peer->has_user = read_addresses(peer->socket, &server, &client) == 0 &&
				 find_owner(&client, &server, &peer->user) == 0;
	if (!peer->has_user)
		return false;
	if (peer->user == 0 || peer->user == geteuid())
		return true;
	if (original)
		status = *original;
	else if (stat(estate, &status) != 0)
		return false;
	if (peer->user == status.st_uid)
		return true;
	if ((status.st_mode & S_IRWXG) != S_IRWXG || (status.st_mode & S_ISGID) == 0)
		return false;
	if (!peer->has_group || peer->group != status.st_gid)
		peer->has_group = is_member(peer->user, status.st_gid);
	peer->group = status.st_gid;
	return peer->has_group;
}

static int identify_own_connection(int listener, uid_t *user)
{
	union socket_address server = {.v6 = {0}}, client = server;
	socklen_t len = sizeof(server);
	int end, failure;

	if (getsockname(listener, &server.any, &len) != 0)
		return errno;
	end = socket(server.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (end < 0)
		return errno;
	failure =
	    connect(end, &server.any, len) != 0 ? errno : read_addresses(end, &client, &server);
	if (failure == 0)
		failure = find_owner(&client, &server, user);
	(void)close(end);
	return failure;
}

int peer_check_kernel(int listener, struct error *err)
{
	uid_t user = 0;
	const int failure = identify_own_connection(listener, &user);

	if (failure == 0 && user == geteuid())
		return 0;
	return error_raisef(err, ERR_SERVE,
	    "The server can't keep other users out, because the kernel doesn't identify the user "
	    "of a connection (%s)",
	    failure != 0 ? strerror(failure) : "It reported the wrong user");
}
