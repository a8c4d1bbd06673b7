/*
 * Finds the TCP ports of running 'localhsm serve' processes. Without a network namespace, a script
 * that hard-codes one of these ports would change the user's own estate.
 *
 * /proc shows the servers of all estates, but only in our own container. The servers of the user's
 * estates are also found through their locks, which server_start() describes.
 */
#include "lab/drill/isolation/private.h"

#include "base/locks.h"
#include "base/process.h"
#include "base/sandbox.h"
#include "base/text.h"

#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATE_LISTEN "0A"
#define STATE_TIME_WAIT "06"

struct tcp_socket {
	unsigned port;
	unsigned long inode;
};
struct tcp_sockets {
	struct tcp_socket *items;
	size_t count;
};

/* Reads the TCP sockets that are in the state 'wanted', in the network namespace of a process. */
static void read_sockets(
    struct pool *pool, const char *process, const char *wanted, struct tcp_sockets *sockets)
{
	static const char *const tables[] = {"tcp", "tcp6"};

	for (size_t i = 0; i < ARRAY_LENGTH(tables); i++) {
		FILE *table = fopen(pool_format(pool, "/proc/%s/net/%s", process, tables[i]), "re");
		char line[512], port[8], state[4], inode[24];

		while (table && fgets(line, sizeof(line), table)) {
			if (sscanf(line, "%*s %*[0-9A-F]:%7s %*s %3s %*s %*s %*s %*s %*s %23s",
				port, state, inode) == 3 &&
			    strcmp(state, wanted) == 0)
				*POOL_ADD(pool, sockets->items, sockets->count) =
				    (struct tcp_socket){(unsigned)strtoul(port, NULL, 16),
					strtoul(inode, NULL, 10)};
		}
		if (table)
			(void)fclose(table);
	}
}

static bool is_server(struct pool *pool, const char *process)
{
	const pid_t pid = (pid_t)strtol(process, NULL, 10);
	struct process_status status;
	char *argument = NULL;
	size_t size = 0;
	bool serves = false;
	FILE *arguments;

	if (pid <= 0 || !process_read_status(pid, &status) || !starts_with(status.name, "localhsm"))
		return false;
	arguments = fopen(pool_format(pool, "/proc/%s/cmdline", process), "re");
	while (arguments && !serves && getdelim(&argument, &size, '\0', arguments) > 0 &&
	       strcmp(argument, "--") != 0)
		serves = strcmp(argument, "serve") == 0;
	free(argument);
	if (arguments)
		(void)fclose(arguments);
	return serves;
}

/*
 * Returns true if the process might own the socket. If we can't read the process's file
 * descriptors, we assume that it does.
 */
static bool may_own(struct pool *pool, const char *process, const struct tcp_socket *listener)
{
	const char *wanted = pool_format(pool, "socket:[%lu]", listener->inode);
	bool is_visible = false, owns = false;
	glob_t links = {.gl_pathc = 0};

	(void)glob(pool_format(pool, "/proc/%s/fd/*", process), GLOB_NOSORT, NULL, &links);
	for (size_t i = 0; !owns && i < links.gl_pathc; i++) {
		char target[64] = "";

		if (readlink(links.gl_pathv[i], target, sizeof(target) - 1) > 0)
			is_visible = true;
		owns = strcmp(target, wanted) == 0;
	}
	globfree(&links);
	return owns || !is_visible;
}

static bool has_socket(const struct tcp_sockets *sockets, unsigned long inode)
{
	for (size_t i = 0; i < sockets->count; i++) {
		if (sockets->items[i].inode == inode)
			return true;
	}
	return false;
}

static void add_ports(struct pool *pool, const char *process, const struct tcp_sockets *reachable,
    struct tcp_ports *ports)
{
	struct tcp_sockets theirs = {.count = 0};

	read_sockets(pool, process, STATE_LISTEN, &theirs);
	for (size_t i = 0; i < theirs.count; i++) {
		const struct tcp_socket *listener = &theirs.items[i];

		if (has_socket(reachable, listener->inode) &&
		    !endpoints_include(ports, listener->port) && may_own(pool, process, listener))
			*POOL_ADD(pool, ports->items, ports->count) = listener->port;
	}
}

/* Returns true if a server of one of the user's estates uses any of 'count' ports from 'first'. */
static bool is_served(const struct setup *setup, unsigned first, unsigned count)
{
	const struct bytes *places = setup->request->places;
	bool is_locked = false;

	for (const char *at = NULL;
	    !is_locked && (at = sandbox_next_place(places, SANDBOX_ESTATE, at)) != NULL;) {
		const int directory = open(at, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (directory < 0)
			continue;
		is_locked = count > 0 && lock_range_test(directory, first, count) == F_RDLCK;
		(void)close(directory);
	}
	return is_locked;
}

bool endpoints_are_reachable(const struct setup *setup)
{
	const struct isolation *isolation = setup->isolation;
	const bool blocks = isolation->landlock.protects_ports;
	unsigned first = 1;

	if (!setup->request->has_network)
		return false;
	if (!blocks && isolation->endpoints.count > 0)
		return true;
	/* Look for a server in each range of ports between two blocked ones. */
	for (unsigned port = 1; port <= UINT16_MAX + 1; port++) {
		if (port <= UINT16_MAX && !endpoints_include(&isolation->endpoints, port))
			continue;
		if (is_served(setup, first, port - first))
			return true;
		first = port + 1;
	}
	return false;
}

void endpoints_find(const struct setup *setup, struct tcp_ports *ports)
{
	struct pool *pool = setup->pool;
	struct tcp_sockets reachable = {.count = 0};
	DIR *processes;

	read_sockets(pool, "self", STATE_LISTEN, &reachable);
	for (size_t i = 0; i < reachable.count; i++) {
		const unsigned port = reachable.items[i].port;

		if (!endpoints_include(ports, port) && is_served(setup, port, 1))
			*POOL_ADD(pool, ports->items, ports->count) = port;
	}
	processes = reachable.count > 0 ? opendir("/proc") : NULL;
	if (!processes)
		return;
	for (const struct dirent *entry; (entry = readdir(processes)) != NULL;) {
		if (is_server(pool, entry->d_name))
			add_ports(pool, entry->d_name, &reachable, ports);
	}
	(void)closedir(processes);
}

static size_t count_sockets(const struct tcp_sockets *sockets, unsigned port)
{
	size_t count = 0;

	for (size_t i = 0; i < sockets->count; i++)
		count += sockets->items[i].port == port;
	return count;
}

unsigned endpoints_find_closing(struct pool *pool)
{
	struct tcp_sockets listening = {.count = 0}, closed = {.count = 0};
	size_t most = 1; /* A port with a single connection probably belonged to a client. */
	unsigned found = 0;

	read_sockets(pool, "self", STATE_LISTEN, &listening);
	read_sockets(pool, "self", STATE_TIME_WAIT, &closed);
	for (size_t i = 0; i < closed.count; i++) {
		const unsigned port = closed.items[i].port;
		const size_t count = count_sockets(&closed, port);

		if (count > most && count_sockets(&listening, port) == 0) {
			most = count;
			found = port;
		}
	}
	return found;
}

bool endpoints_include(const struct tcp_ports *ports, unsigned port)
{
	for (size_t i = 0; i < ports->count; i++) {
		if (ports->items[i] == port)
			return true;
	}
	return false;
}
