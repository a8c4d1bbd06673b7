/* Declares clusters and Luna appliances for the answers of up and status. */
#include "commands/localhsm/cluster-reply.h"

static const struct reply_node hsm_fields[] = {
    {.name = "hsm-id", .type = REPLY_STRING},
    {.name = "eni-ip", .type = REPLY_STRING},
    {.name = "availability-zone", .type = REPLY_STRING},
    {.name = "state", .type = REPLY_STRING},
};

const struct reply_node cluster_reply_hsm = OBJECT_NODE("", hsm_fields);

static const struct reply_node name[] = {{.name = "", .type = REPLY_STRING}};

static const struct reply_node appliance_fields[] = {
    {.name = "serial", .type = REPLY_NUMBER},
    {.name = "address", .type = REPLY_STRING},
    {.name = "state", .type = REPLY_STRING},
    {.name = "mode", .type = REPLY_STRING},
    {.name = "firmware", .type = REPLY_STRING},
    {.name = "label", .type = REPLY_STRING},
    LIST_NODE("partitions", name),
};

const struct reply_node luna_reply_item[1] = {OBJECT_NODE("", appliance_fields)};
