/* plan --inventory: plans for real clusters, without using the user's estate. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_PLAN_LISTS_H
#define LOCALHSM_COMMANDS_LOCALHSM_PLAN_LISTS_H

#include "base/attributes.h"

struct error;
struct plan;
struct plan_request;
struct ports;
struct lists;

/*
 * Reads the lists in directory, and plans in a twin of them that is gone when this returns. From
 * then on ports report Ctrl-C. The plan borrows from lists; the caller frees both, also on failure.
 * Errors as lists_read, twin_write, workspace_make and plan_make; ERR_USAGE if the source is
 * unclear.
 */
MUST_CHECK int plan_from_lists(const char *directory, const struct plan_request *request,
    struct ports *ports, struct lists *lists, struct plan *plan, struct error *err);

/* ERR_USAGE if both are the same. Either may be NULL. */
MUST_CHECK int plan_check_clusters(const char *source, const char *destination, struct error *err);

#endif
