/*
 * Clusters, HSMs, backups and tags as the service answers them. Members stand in the order in which
 * AWS CLI prints them; those that have no value are left out.
 */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/guess.h"
#include "json/json-typed.h"

#include <stdio.h>

/* What is declared */

static const struct reply_node tag_fields[] = {
    {.name = "Key", .type = REPLY_STRING},
    {.name = "Value", .type = REPLY_STRING},
};

const struct reply_node tag_element[1] = {
    OBJECT_NODE("", tag_fields),
};

#define TAG_LIST_NODE LIST_NODE("TagList", tag_element)
const struct reply_node hsm_fields[HSM_FIELDS] = {
    {.name = "AvailabilityZone", .type = REPLY_STRING},
    {.name = "ClusterId", .type = REPLY_STRING},
    {.name = "SubnetId", .type = REPLY_STRING},
    {.name = "EniId", .type = REPLY_STRING},
    {.name = "EniIp", .type = REPLY_STRING},
    OPTIONAL_STRING("EniIpV6"),
    {.name = "HsmId", .type = REPLY_STRING},
    {.name = "HsmType", .type = REPLY_STRING},
    {.name = "State", .type = REPLY_STRING},
    OPTIONAL_STRING("StateMessage"),
};

static const struct reply_node hsm_element[] = {
    {.name = "", .type = REPLY_OBJECT, .children = hsm_fields, .n_children = HSM_FIELDS},
};

static const struct reply_node retention_fields[] = {
    {.name = "Type", .type = REPLY_STRING},
    {.name = "Value", .type = REPLY_STRING},
};

static const struct reply_node subnet_of_zone[] = {{.name = "", .type = REPLY_STRING}};

static const struct reply_node certificate_fields[] = {
    OPTIONAL_STRING("ClusterCsr"),
    OPTIONAL_STRING("HsmCertificate"),
    OPTIONAL_STRING("AwsHardwareCertificate"),
    OPTIONAL_STRING("ManufacturerHardwareCertificate"),
    OPTIONAL_STRING("ClusterCertificate"),
};

const struct reply_node cluster_fields[CLUSTER_FIELDS] = {
    {.name = "BackupPolicy", .type = REPLY_STRING},
    OBJECT_NODE("BackupRetentionPolicy", retention_fields),
    {.name = "ClusterId", .type = REPLY_STRING},
    {.name = "CreateTimestamp", .type = REPLY_STRING},
    LIST_NODE("Hsms", hsm_element),
    {.name = "HsmType", .type = REPLY_STRING},
    OPTIONAL_STRING("HsmTypeRollbackExpiration"),
    {.name = "SecurityGroup", .type = REPLY_STRING},
    OPTIONAL_STRING("SourceBackupId"),
    {.name = "State", .type = REPLY_STRING},
    OPTIONAL_STRING("StateMessage"),
    {.name = "SubnetMapping", .type = REPLY_MAP, .children = subnet_of_zone, .n_children = 1},
    {.name = "VpcId", .type = REPLY_STRING},
    {.name = "NetworkType", .type = REPLY_STRING},
    OBJECT_NODE("Certificates", certificate_fields),
    TAG_LIST_NODE,
    {.name = "Mode", .type = REPLY_STRING},
};

const struct reply_node backup_fields[BACKUP_FIELDS] = {
    {.name = "BackupId", .type = REPLY_STRING},
    {.name = "BackupArn", .type = REPLY_STRING},
    {.name = "BackupState", .type = REPLY_STRING},
    {.name = "ClusterId", .type = REPLY_STRING},
    {.name = "CreateTimestamp", .type = REPLY_STRING},
    OPTIONAL_STRING("CopyTimestamp"),
    {.name = "NeverExpires", .type = REPLY_BOOL},
    OPTIONAL_STRING("SourceRegion"),
    OPTIONAL_STRING("SourceBackup"),
    OPTIONAL_STRING("SourceCluster"),
    OPTIONAL_STRING("DeleteTimestamp"),
    {.name = "TagList",
	.type = REPLY_ARRAY,
	.flags = REPLY_OPTIONAL,
	.children = tag_element,
	.n_children = 1},
    {.name = "HsmType", .type = REPLY_STRING},
    {.name = "Mode", .type = REPLY_STRING},
};

/* What is written */

void output_time(struct json_writer *answer, const char *name, int64_t microseconds)
{
	if (microseconds != 0)
		json_write_timestamp(answer, name, microseconds);
}

void output_tags(struct json_writer *answer, const struct tag *tags, size_t count)
{
	json_write_array(answer, "TagList");
	for (size_t i = 0; i < count; i++) {
		json_write_object(answer, NULL);
		json_write_text(answer, "Key", tags[i].key);
		json_write_text(answer, "Value", tags[i].value);
		json_write_end(answer);
	}
	json_write_end(answer);
}

void output_hsm(struct json_writer *answer, const char *name, const struct hsm_view *hsm)
{
	json_write_object(answer, name);
	json_write_text(answer, "AvailabilityZone", hsm->availability_zone);
	json_write_text(answer, "ClusterId", hsm->cluster_id);
	json_write_text(answer, "SubnetId", hsm->subnet_id);
	json_write_text(answer, "EniId", hsm->eni_id);
	json_write_text(answer, "EniIp", hsm->eni_ip);
	json_write_optional(answer, "EniIpV6", hsm->eni_ip_v6);
	json_write_text(answer, "HsmId", hsm->hsm_id);
	json_write_text(answer, "HsmType", hsm_type_name(hsm->type));
	json_write_text(answer, "State", hsm_state_name(hsm->state));
	json_write_optional(answer, "StateMessage", hsm->state_message);
	json_write_end(answer);
}

static void output_retention(struct json_writer *answer, unsigned days)
{
	char value[16];

	(void)snprintf(value, sizeof(value), "%u", days);
	json_write_object(answer, "BackupRetentionPolicy");
	json_write_text(answer, "Type", "DAYS");
	json_write_text(answer, "Value", value);
	json_write_end(answer);
}

static void output_hsms(struct json_writer *answer, const struct cluster_view *cluster)
{
	json_write_array(answer, "Hsms");
	for (size_t i = 0; i < cluster->n_hsms; i++)
		output_hsm(answer, NULL, &cluster->hsms[guess_list_index(i, cluster->n_hsms)]);
	json_write_end(answer);
}

static void output_subnets(struct json_writer *answer, const struct cluster_view *cluster)
{
	json_write_object(answer, "SubnetMapping");
	for (size_t i = 0; i < cluster->n_subnets; i++)
		json_write_text(answer, cluster->subnets[i].zone, cluster->subnets[i].subnet_id);
	json_write_end(answer);
}

/* What proves who made the first HSM is shown until the cluster has a certificate. */
static void output_certificates(struct json_writer *answer, const struct cluster_view *cluster)
{
	bool has_own = cluster->cluster_certificate && cluster->cluster_certificate[0];

	json_write_object(answer, "Certificates");
	if (has_own) {
		json_write_text(answer, "ClusterCertificate", cluster->cluster_certificate);
	} else {
		json_write_optional(answer, "ClusterCsr", cluster->csr);
		json_write_optional(answer, "HsmCertificate", cluster->hsm_certificate);
		json_write_optional(answer, "AwsHardwareCertificate", cluster->aws_hardware_certificate);
		json_write_optional(answer, "ManufacturerHardwareCertificate",
		    cluster->manufacturer_hardware_certificate);
	}
	json_write_end(answer);
}

void output_cluster(
    struct json_writer *answer, const char *name, const struct cluster_view *cluster)
{
	json_write_object(answer, name);
	json_write_text(answer, "BackupPolicy", "DEFAULT");
	output_retention(answer, cluster->retention_days);
	json_write_text(answer, "ClusterId", cluster->cluster_id);
	output_time(answer, "CreateTimestamp", cluster->created);
	output_hsms(answer, cluster);
	json_write_text(answer, "HsmType", hsm_type_name(cluster->type));
	output_time(answer, "HsmTypeRollbackExpiration", cluster->rollback_expiration);
	json_write_text(answer, "SecurityGroup", cluster->security_group);
	json_write_optional(answer, "SourceBackupId", cluster->source_backup_id);
	json_write_text(answer, "State", cluster_state_name(cluster->state));
	json_write_optional(answer, "StateMessage", cluster->state_message);
	output_subnets(answer, cluster);
	json_write_text(answer, "VpcId", cluster->vpc_id);
	json_write_text(answer, "NetworkType", cluster->dual_stack ? "DUALSTACK" : "IPV4");
	output_certificates(answer, cluster);
	output_tags(answer, cluster->tags, cluster->n_tags);
	json_write_text(answer, "Mode", cluster_mode_name(cluster->mode));
	json_write_end(answer);
}

void output_backup(
    struct json_writer *answer, const char *name, bool has_tags, const struct backup_view *backup)
{
	json_write_object(answer, name);
	json_write_text(answer, "BackupId", backup->backup_id);
	json_write_text(answer, "BackupArn", backup->arn);
	json_write_text(answer, "BackupState", backup_state_name(backup->state));
	json_write_text(answer, "ClusterId", backup->cluster_id);
	output_time(answer, "CreateTimestamp", backup->created);
	output_time(answer, "CopyTimestamp", backup->copied);
	json_write_bool(answer, "NeverExpires", backup->never_expires);
	json_write_optional(answer, "SourceRegion", backup->source_region);
	json_write_optional(answer, "SourceBackup", backup->source_backup);
	json_write_optional(answer, "SourceCluster", backup->source_cluster);
	output_time(answer, "DeleteTimestamp", backup->deleted);
	if (has_tags)
		output_tags(answer, backup->tags, backup->n_tags);
	json_write_text(answer, "HsmType", hsm_type_name(backup->type));
	json_write_text(answer, "Mode", cluster_mode_name(backup->mode));
	json_write_end(answer);
}
