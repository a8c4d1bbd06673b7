/*
 * Matches HSMs by IP address. Every HSM has an IPv4 address, and HSMs in dual-stack clusters also
 * have an IPv6 address.
 */
#include "topology/topology.h"

#include "store/rows/estate.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The IPv6 address is derived from the last three octets of the IPv4 address, so each subnet maps
 * to its own /64 prefix.
 */
void topology_address_v6(const char *ip, char ip_v6[40])
{
	unsigned char v4[4];

	ip_v6[0] = '\0';
	if (inet_pton(AF_INET, ip, v4) == 1)
		(void)snprintf(ip_v6, 40, "2600:1f00:%x:%x::%x", v4[1], v4[2], v4[3]);
}

bool topology_is_address(const char *ip, bool is_dual_stack, const char *address)
{
	struct in6_addr wanted, own;
	char text[40];

	if (inet_pton(AF_INET6, address, &wanted) != 1)
		return strcmp(ip, address) == 0;
	if (IN6_IS_ADDR_V4MAPPED(&wanted))
		(void)snprintf(text, sizeof(text), "::ffff:%s", ip);
	else if (is_dual_stack)
		topology_address_v6(ip, text);
	else
		return false;
	return inet_pton(AF_INET6, text, &own) == 1 && IN6_ARE_ADDR_EQUAL(&wanted, &own);
}

static int has_address(struct store *store, const struct hsm_row *hsm, const char *address,
    bool *has, struct error *err)
{
	struct cluster_row cluster;
	int rc;

	/*
	 * An IPv6 address can match only if the cluster is dual-stack. To avoid loading the cluster
	 * unnecessarily, first check whether the address would match in a dual-stack cluster.
	 */
	*has = topology_is_address(hsm->ip, true, address);
	rc = *has ? store_cluster_get(store, hsm->cluster_id, &cluster, has, err) : 0;
	if (rc != 0 || !*has)
		return rc;
	*has = topology_is_address(hsm->ip, cluster.dual_stack, address);
	cluster_row_done(&cluster);
	return 0;
}

int topology_hsm_at(
    struct store *store, const char *address, struct hsm_row *hsm, bool *found, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t count = 0;
	int rc;

	if (!strchr(address, ':'))
		return store_hsm_by_ip(store, address, hsm, found, err);
	*found = false;
	rc = store_hsm_list(store, NULL, &rows, &count, err);
	for (size_t i = 0; rc == 0 && !*found && i < count; i++) {
		*hsm = rows[i];
		rc = has_address(store, hsm, address, found, err);
	}
	free(rows);
	return rc;
}
