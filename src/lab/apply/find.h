/* Finding what exists already of a plan, and checking that the rest can be made. */
#ifndef LOCALHSM_LAB_APPLY_FIND_H
#define LOCALHSM_LAB_APPLY_FIND_H

#include "lab/apply/plan.h"

struct client;
struct connection;
#define BY_HAND                                                                                    \
	". Make this change with cloudhsm-cli and its --approval option" /* ends the refusal of a  \
									    guarded change */

/*
 * Finds the clusters by their tag Name, and what they hold, and notes it in the plan. Changes
 * nothing, except that logins are logged and counted. Puts clusters into the configuration in
 * memory that the client host does not have, and writes their CA files. ERR_LAB, with the place,
 * for a difference that cannot be changed.
 */
MUST_CHECK int apply_find(const struct lab *lab, struct lab_plan *plan, struct error *err);

/* The same for the contents of one cluster, which the client's configuration has. */
MUST_CHECK int apply_find_contents(
    const char *home, struct client *client, struct declared_cluster *cluster, struct error *err);

/* find-key.c: the same for its keys. The admin is logged in. */
MUST_CHECK int apply_find_keys(
    struct connection *connection, struct declared_cluster *cluster, struct error *err);

#endif
