/* Defines the JSON output for a mutual TLS trust anchor. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_CLUSTER_MTLS_REPLY_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_CLUSTER_MTLS_REPLY_H

#include "cli/command.h"

struct mtls_anchor;
struct reply;

#define ANCHOR_FIELDS 3
extern const struct reply_node anchor_fields[ANCHOR_FIELDS];
/*
 * Adds a trust anchor to the JSON output as the field 'name'. Inside an array, 'name' must be NULL.
 */
void reply_anchor(struct reply *reply, const char *name, const struct mtls_anchor *anchor);

/* A paragraph for the description of every 'cluster mtls' command. */
#define MTLS_TEXT "Only hsm2m.medium clusters support this command."

#endif
