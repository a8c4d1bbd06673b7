/* Defines the names of the cluster settings that a migration plan can report as unknown. */
#include "lab/plan/words.h"

#include "lab/twin.h"

const struct setting_name plan_setting_names[] = {
    {SHOWN_REGION, "region", "the Region"},
    {SHOWN_TYPE, "hsm-type", "the HSM type"},
    {SHOWN_MODE, "mode", "the cluster mode"},
    {SHOWN_HSMS, "hsms", "the number of HSMs"},
    {SHOWN_SUBNETS, "availability-zones", "the Availability Zones"},
    {SHOWN_RETENTION, "backup-retention-days", "the backup retention period"},
    {SHOWN_TAGS, "tags", "the tags"},
    {SHOWN_USERS, "users", "the users"},
    {SHOWN_QUORUM, "quorum-values", "the quorum values"},
    {SHOWN_MTLS, "mtls-enforcement", "the mutual TLS enforcement level"},
    {SHOWN_KEY_STORES, "key-stores", "the KMS key stores"},
    {SHOWN_CLONES, "clone", "the clone relationship"},
    {0, NULL, NULL},
};
