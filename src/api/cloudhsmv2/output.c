/*
 * Declares and writes the clusters, HSMs, backups, and tags in the service's responses. The fields
 * are in the order in which the AWS CLI prints them, and those without a value are omitted.
 */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/guess.h"
#include "json/columns.h"
#include "json/json-typed.h"

#define NODE_TIMESTAMP NODE_TEXT
#define PUT_TIMESTAMP(name, value) json_write_timestamp(out, name, value)

#define TAG_COLUMNS(X, IF)                                                                         \
	X(TEXT, "Key", tag->key)                                                                   \
	X(TEXT, "Value", tag->value)
JSON_ROW(put_tag, TAG_COLUMNS, const struct tag *tag)
const struct reply_node tag_element[1] = {OBJECT_NODE("", put_tag_nodes)};

void output_tags(struct json_writer *out, const struct tag *tags, size_t count)
{
	PUT_LIST("TagList", EACH(count), put_tag, &tags[i]);
}

#define HSM_COLUMNS(X, IF)                                                                         \
	X(TEXT, "AvailabilityZone", hsm->availability_zone)                                        \
	X(TEXT, "ClusterId", hsm->cluster_id)                                                      \
	X(TEXT, "SubnetId", hsm->subnet_id)                                                        \
	IF(!(omitted & OMIT_ENI_ID), TEXT, "EniId", hsm->eni_id)                                   \
	IF(!(omitted & OMIT_ENI_IP), TEXT, "EniIp", hsm->eni_ip)                                   \
	IF(!(omitted & OMIT_ENI_IP_V6), NONEMPTY, "EniIpV6", hsm->eni_ip_v6)                       \
	X(TEXT, "HsmId", hsm->hsm_id)                                                              \
	X(TEXT, "HsmType", hsm_type_name(hsm->type))                                               \
	X(TEXT, "State", hsm_state_name(hsm->state))                                               \
	X(NONEMPTY, "StateMessage", hsm->state_message)
JSON_ROW(put_hsm, HSM_COLUMNS, const struct hsm_view *hsm, unsigned omitted)
JSON_RESOURCE(hsm_fields, output_hsm, HSM_COLUMNS, const struct hsm_view *hsm, unsigned omitted)

#define RETENTION_COLUMNS(X, IF)                                                                   \
	X(TEXT, "Type", "DAYS")                                                                    \
	X(APPENDED, "Value", bytes_append_format(&text, "%u", days))
JSON_ROW(put_retention, RETENTION_COLUMNS, unsigned days)

/* The proof of who made the first HSM is shown only until the cluster has its own certificate. */
#define CERTIFICATE_COLUMNS(X, IF)                                                                 \
	IF(!has_own, NONEMPTY, "ClusterCsr", cluster->csr)                                         \
	IF(!has_own, NONEMPTY, "HsmCertificate", cluster->hsm_certificate)                         \
	IF(!has_own, NONEMPTY, "AwsHardwareCertificate", cluster->aws_hardware_certificate)        \
	IF(!has_own, NONEMPTY, "ManufacturerHardwareCertificate",                                  \
	    cluster->manufacturer_hardware_certificate)                                            \
	X(NONEMPTY, "ClusterCertificate", cluster->cluster_certificate)
JSON_ROW(put_certificates, CERTIFICATE_COLUMNS, const struct cluster_view *cluster, bool has_own)

#define CLUSTER_COLUMNS(X, IF)                                                                     \
	X(TEXT, "BackupPolicy", "DEFAULT")                                                         \
	X(OBJECT, "BackupRetentionPolicy", put_retention, cluster->retention_days)                 \
	X(TEXT, "ClusterId", cluster->cluster_id)                                                  \
	X(TIMESTAMP, "CreateTimestamp", cluster->created)                                          \
	X(LIST, "Hsms", EACH(cluster->n_hsms), put_hsm,                                            \
	    &cluster->hsms[guess_list_index(i, cluster->n_hsms)], omitted)                         \
	X(TEXT, "HsmType", hsm_type_name(cluster->type))                                           \
	IF(cluster->rollback_expiration != 0, TIMESTAMP, "HsmTypeRollbackExpiration",              \
	    cluster->rollback_expiration)                                                          \
	IF(!(omitted & OMIT_SECURITY_GROUP), TEXT, "SecurityGroup", cluster->security_group)       \
	X(NONEMPTY, "SourceBackupId", cluster->source_backup_id)                                   \
	X(TEXT, "State", cluster_state_name(cluster->state))                                       \
	X(NONEMPTY, "StateMessage", cluster->state_message)                                        \
	X(MAP, "SubnetMapping", EACH(cluster->n_subnets), cluster->subnets[i].zone,                \
	    cluster->subnets[i].subnet_id)                                                         \
	X(TEXT, "VpcId", cluster->vpc_id)                                                          \
	X(TEXT, "NetworkType", cluster->dual_stack ? "DUALSTACK" : "IPV4")                         \
	X(OBJECT, "Certificates", put_certificates, cluster,                                       \
	    cluster->cluster_certificate && cluster->cluster_certificate[0] != '\0')               \
	IF(!(omitted & OMIT_TAG_LIST), LIST, "TagList", EACH(cluster->n_tags), put_tag,            \
	    &cluster->tags[i])                                                                     \
	X(TEXT, "Mode", cluster_mode_name(cluster->mode))
JSON_RESOURCE(cluster_fields, output_cluster, CLUSTER_COLUMNS, const struct cluster_view *cluster,
    unsigned omitted)

#define BACKUP_COLUMNS(X, IF)                                                                      \
	X(TEXT, "BackupId", backup->backup_id)                                                     \
	X(TEXT, "BackupArn", backup->arn)                                                          \
	X(TEXT, "BackupState", backup_state_name(backup->state))                                   \
	X(TEXT, "ClusterId", backup->cluster_id)                                                   \
	X(TIMESTAMP, "CreateTimestamp", backup->created)                                           \
	IF(backup->copied != 0, TIMESTAMP, "CopyTimestamp", backup->copied)                        \
	X(BOOL, "NeverExpires", backup->never_expires)                                             \
	X(NONEMPTY, "SourceRegion", backup->source_region)                                         \
	X(NONEMPTY, "SourceBackup", backup->source_backup)                                         \
	X(NONEMPTY, "SourceCluster", backup->source_cluster)                                       \
	IF(backup->deleted != 0, TIMESTAMP, "DeleteTimestamp", backup->deleted)                    \
	IF(has_tags, LIST, "TagList", EACH(backup->n_tags), put_tag, &backup->tags[i])             \
	X(TEXT, "HsmType", hsm_type_name(backup->type))                                            \
	X(TEXT, "Mode", cluster_mode_name(backup->mode))
JSON_RESOURCE(
    backup_fields, output_backup, BACKUP_COLUMNS, bool has_tags, const struct backup_view *backup)
