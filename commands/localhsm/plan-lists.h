/* Implements 'localhsm plan --inventory', which plans a migration from an inventory. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_LISTS_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_LISTS_H

#include "base/attributes.h"

struct error;
struct plan;
struct plan_request;
struct ports;
struct saved_inventory;

/*
 * Creates a migration plan from the inventory in 'directory'. The plan is computed on temporary
 * twins of the inventory's clusters. Ctrl-C is deferred until the twins have been deleted.
 *
 * The plan points into 'lists'. The caller must free both, even on failure. Returns ERR_USAGE if
 * the source cluster is ambiguous. Can also return an error from saved_inventory_read(),
 * twin_write(), workspace_make(), or plan_make().
 */
MUST_CHECK int plan_from_lists(const char *directory, const struct plan_request *request,
    struct ports *ports, struct saved_inventory *saved, struct plan *plan, struct error *err);

/* Returns ERR_USAGE if 'source' and 'destination' are the same. Either argument can be NULL. */
MUST_CHECK int plan_check_clusters(const char *source, const char *destination, struct error *err);

#endif
