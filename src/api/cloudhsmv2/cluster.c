/* Implements the cloudhsmv2 operations on clusters. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"
#include "localhsm/network.h"

#include <stdlib.h>

static const struct reply_node cluster_members[] = {
    {"Cluster", REPLY_OBJECT, 0, cluster_fields, CLUSTER_FIELDS}};

/* Writes the cluster to the response, and then frees the contents of 'cluster'. */
static void write_cluster(
    struct json_writer *answer, struct cluster_view *cluster, unsigned omitted)
{
	output_cluster(answer, "Cluster", cluster, omitted);
	cluster_view_done(cluster);
}

/* The CreateCluster operation. */

static const struct api_shape subnet_ids = {
    .type = JSON_ARRAY, .min = 1, .max = CLUSTER_SUBNETS_MAX, .elements = &shape_text};
static const struct api_member create_cluster_members[] = {
    {"BackupRetentionPolicy", &shape_retention, false,
	"How long to keep the cluster's backups, from 7 to 379 days. The JSON format is {\"Type\": "
	"\"DAYS\", \"Value\": \"N\"}",
	.metavar = "Type=DAYS,Value=N", .default_text = "Type=DAYS,Value=90"},
    {"HsmType", &shape_text, true, "The HSM type, which must be hsm2m.medium for a new cluster"},
    {"SourceBackupId", &shape_text, false, "The ID or ARN of a backup to create the cluster from"},
    {"SubnetIds", &subnet_ids, true,
	"The subnets for the cluster's HSMs, as separate arguments or a JSON array. Specify at "
	"most one subnet in each Availability Zone",
	.metavar = "SUBNET_ID"},
    {"NetworkType", &shape_network_type, false,
	"The network type, which is IPV4 or DUALSTACK. With DUALSTACK, each HSM also gets an IPv6 "
	"address",
	.default_text = "IPV4"},
    TAG_LIST_MEMBER(false, "Tags for the cluster"),
    {"Mode", &shape_mode, false,
	"The cluster mode, FIPS or NON_FIPS, which you can't change later. This option is required "
	"for hsm2m.medium"},
};

static const struct api_help create_cluster_help = {
    .summary = "Create a cluster",
    .description =
	"Creates a cluster that has no HSMs yet. You can add HSMs only in the Availability Zones "
	"of the cluster's subnets, and you can't change the cluster's mode later.\n\n"
	"Each simulated Region has a VPC with three subnets, whose IDs are the same in every "
	"estate. To list them, run 'localhsm status --all --region REGION'. In us-east-1, the "
	"subnets are subnet-0000000000000001a in us-east-1a, subnet-0000000000000001b in "
	"us-east-1b, and subnet-0000000000000001c in us-east-1c. You can also specify any other "
	"subnet ID that has 8 to 17 hexadecimal digits. localhsm permanently assigns that subnet "
	"to the first Availability Zone that the cluster's other subnets don't use. To declare "
	"your real subnets, VPC, and security group, use 'localhsm apply'. Strict mode then "
	"rejects any undeclared subnet in that Region.\n\n"
	"Before you can use a new cluster, you must add an HSM, initialize the cluster, and "
	"activate it. If you create the cluster from a backup, you only need to add an HSM, "
	"because the cluster is a clone that has the original's users, keys, and certificate. A "
	"clone must have the same mode as the backup, and the same or a newer HSM type. A backup "
	"that contains 3DES keys can't be restored to an hsm2m.medium cluster in FIPS mode.",
    .details =
	"The response doesn't include SecurityGroup or TagList. Read them from describe-clusters "
	"after the cluster has been created.\n\n"
	"AWS hasn't allowed new hsm1.medium clusters since April 2025. To simulate an existing "
	"one, use 'localhsm up'. The estate is created if it doesn't exist.",
    .examples = {{"Create a cluster that can have HSMs in two Availability Zones",
		     "cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids "
		     "subnet-0000000000000001a subnet-0000000000000001b"},
	{"Create a clone of a cluster from one of its backups",
	    "cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids "
	    "subnet-0000000000000001a --source-backup-id <BACKUP_ID>"}},
};

static int create_cluster(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const struct json *retention = input_value(input, "BackupRetentionPolicy");
	struct create_cluster_request request = {
	    .hsm_type = input_text(input, "HsmType"),
	    .mode = input_text(input, "Mode"),
	    .network_type = input_text(input, "NetworkType"),
	    .source_backup_id = input_text(input, "SourceBackupId"),
	    .retention_type = input_text(retention, "Type"),
	    .retention_value = input_text(retention, "Value"),
	};
	struct cluster_view cluster;
	struct tag *tags = NULL;
	int rc = input_texts(input, "SubnetIds", &request.subnet_ids, &request.n_subnet_ids, err);

	if (rc == 0)
		rc = input_tags(input, &tags, &request.n_tags, err);
	request.tags = tags;
	if (rc == 0)
		rc = estate_create_cluster(estate, &request, &cluster, err);
	if (rc == 0)
		write_cluster(answer, &cluster, OMIT_SECURITY_GROUP | OMIT_TAG_LIST);
	input_texts_free(request.subnet_ids);
	free(tags);
	return rc;
}

/* The InitializeCluster operation. */

static const struct api_member initialize_cluster_members[] = {
    {"ClusterId", &shape_text, true, "The ID of the cluster to initialize"},
    {"SignedCert", &shape_text, true,
	"The signed cluster certificate in PEM format, or file://PATH to read it from a file"},
    {"TrustAnchor", &shape_text, true,
	"The self-signed certificate of the issuing CA in PEM format, or file://PATH to read it "
	"from a file"},
};

static const struct reply_node state_members[] = {
    {.name = "State", .type = REPLY_STRING},
    {.name = "StateMessage", .type = REPLY_STRING},
};

static const struct api_help initialize_cluster_help = {
    .summary = "Initialize a cluster with a signed certificate",
    .description =
	"Initializes a new cluster with a certificate that your certificate authority (CA) has "
	"signed. After you add the first HSM, describe-clusters shows the certificate signing "
	"request (CSR) in the ClusterCsr field.\n\n"
	"The certificate must contain the public key from the CSR, and must be signed with a SHA-2 "
	"hash. The CA certificate must be self-signed, so you can't use an intermediate CA. The "
	"supported keys are 2048-bit to 4096-bit RSA keys, and EC keys on the P-256, P-384, or "
	"P-521 curve. You can initialize a cluster only once, and you can't change its CA "
	"afterward. Clients need the CA certificate to connect.",
    .examples = {{"Initialize a cluster with the certificates in two files",
	"cloudhsmv2 initialize-cluster --cluster-id <CLUSTER_ID> --signed-cert file://cluster.crt "
	"--trust-anchor file://customerCA.crt"}},
};

static int initialize_cluster(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	enum cluster_state state;
	char message[301];
	int rc = estate_initialize_cluster(estate, input_text(input, "ClusterId"),
	    input_text(input, "SignedCert"), input_text(input, "TrustAnchor"), &state, message,
	    err);

	if (rc != 0)
		return rc;
	json_write_text(answer, "State", cluster_state_name(state));
	json_write_text(answer, "StateMessage", message);
	return 0;
}

/* The DescribeClusters operation. */

static const struct api_member describe_clusters_members[] = {
    {"Filters", &shape_filters, false,
	"Filter the clusters by clusterIds, vpcIds, or states. For example, specify "
	"'clusterIds=ID1,ID2,states=ACTIVE' or the JSON object {\"states\": [\"ACTIVE\"]}",
	.metavar = "NAME=VALUE,..."},
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
};

static const struct reply_node cluster_element = {
    "", REPLY_OBJECT, 0, cluster_fields, CLUSTER_FIELDS};
static const struct reply_node clusters_members[] = {
    {"Clusters", REPLY_ARRAY, 0, &cluster_element, 1}, NEXT_TOKEN_NODE};

static const struct api_help describe_clusters_help = {
    .summary = "Show clusters and their HSMs",
    .description = "Shows clusters with their HSMs and certificates, starting with the oldest "
		   "cluster. For an uninitialized cluster that has an HSM, the output includes the "
		   "certificate signing request (ClusterCsr), the HSM's certificate, and the "
		   "manufacturer certificates. After the cluster is initialized, the output "
		   "includes only the cluster certificate (ClusterCertificate).\n\n"
		   "The command returns all pages of results, unless you request a single page "
		   "with --no-paginate, --max-results, or --next-token. A deleted cluster is shown "
		   "only if you filter by its ID or by the DELETED state.",
    .examples = {{"Show all clusters", "cloudhsmv2 describe-clusters"},
	{"Print a new cluster's certificate signing request, so that you can sign it with openssl",
	    "cloudhsmv2 describe-clusters --filters clusterIds=<CLUSTER_ID> --output text --query "
	    "'Clusters[].Certificates.ClusterCsr'"}},
};

static int describe_clusters(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct describe_clusters_request request = {
	    .max_results = input_number(input, "MaxResults"),
	    .next_token = input_text(input, "NextToken"),
	};
	const struct input_filter filters[] = {
	    {"clusterIds", &request.cluster_ids, &request.n_cluster_ids},
	    {"vpcIds", &request.vpc_ids, &request.n_vpc_ids},
	    {"states", &request.states, &request.n_states},
	};
	struct cluster_view *clusters = NULL;
	char *next_token = NULL;
	size_t count = 0;
	int rc = input_filters(input, filters, ARRAY_LENGTH(filters), err);

	if (rc == 0)
		rc =
		    estate_describe_clusters(estate, &request, &clusters, &count, &next_token, err);
	if (rc == 0) {
		json_write_array(answer, "Clusters");
		for (size_t i = 0; i < count; i++)
			output_cluster(answer, NULL, &clusters[i], 0);
		json_write_end(answer);
		json_write_optional(answer, "NextToken", next_token);
		cluster_views_free(clusters, count);
		free(next_token);
	}
	input_texts_free(request.cluster_ids);
	input_texts_free(request.vpc_ids);
	input_texts_free(request.states);
	return rc;
}

/* The ModifyCluster operation. */

static const struct api_member modify_cluster_members[] = {
    {"HsmType", &shape_text, false,
	"The new HSM type. Specify hsm2m.medium to migrate, or hsm1.medium to roll back"},
    {"BackupRetentionPolicy", &shape_retention, false,
	"The new retention period for the cluster's backups, from 7 to 379 days. The JSON format "
	"is {\"Type\": \"DAYS\", \"Value\": \"N\"}",
	.metavar = "Type=DAYS,Value=N", .is_first_option = true},
    {"ClusterId", &shape_text, true, "The ID of the cluster to modify"},
};

static const struct api_help modify_cluster_help = {
    .summary = "Change a cluster's backup retention or HSM type",
    .description =
	"Changes a cluster's backup retention period, or migrates the cluster from hsm1.medium to "
	"hsm2m.medium.\n\n"
	"To be migrated, a cluster must have at most 27 HSMs, all in the ACTIVE state, and must "
	"not contain 3DES keys. The cluster is backed up, and then its HSMs are replaced one at a "
	"time. The new HSMs keep the old IP addresses. If you have run 'localhsm set lag "
	"realistic', replacing each HSM takes 30 minutes. Each new HSM gets the contents of the "
	"HSM "
	"that it replaces. On AWS, all of the new HSMs might instead be copies of just one of the "
	"original HSMs, which strict mode simulates. If a user is missing from that HSM, the user "
	"and the user's keys are lost.\n\n"
	"During the migration, the cluster is in the MODIFY_IN_PROGRESS state and in "
	"limited-write mode. You can't add or remove HSMs, or change users, token keys, quorum "
	"settings, or trust anchors. You can still read and use keys, and create session keys. "
	"For the full list of restrictions, see localhsm-permissions(7).",
    .details =
	"To roll back, specify --hsm-type hsm1.medium within 24 hours after the migration starts. "
	"The deadline appears in the HsmTypeRollbackExpiration field of describe-clusters. During "
	"the rollback, the cluster is in the ROLLBACK_IN_PROGRESS state and in limited-write "
	"mode. The HSMs are restored from the latest hsm1.medium backup. "
	"Users and keys that you created after the migration are preserved only in a backup that "
	"is taken just before the rollback.\n\n"
	"The cluster enters the PENDING_ROLLBACK state and rolls back automatically if an HSM "
	"fails or becomes unreachable. It also rolls back if a Client SDK 3 client connected "
	"during the migration or in the 7 days before it, or if a client last used the cluster "
	"7 to 14 days earlier. The StateMessage field shows the reason, even after the rollback "
	"is complete.",
    .examples = {{"Keep the backups of a cluster for two weeks",
	"cloudhsmv2 modify-cluster --cluster-id <CLUSTER_ID> --backup-retention-policy "
	"Type=DAYS,Value=14"}},
};

static int modify_cluster(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const struct json *retention = input_value(input, "BackupRetentionPolicy");
	const struct modify_cluster_request request = {
	    .cluster_id = input_text(input, "ClusterId"),
	    .hsm_type = input_text(input, "HsmType"),
	    .retention_type = input_text(retention, "Type"),
	    .retention_value = input_text(retention, "Value"),
	};
	struct cluster_view cluster;
	int rc = estate_modify_cluster(estate, &request, &cluster, err);

	if (rc == 0)
		write_cluster(answer, &cluster, 0);
	return rc;
}

/* The DeleteCluster operation. */

static const struct api_member delete_cluster_members[] = {
    {"ClusterId", &shape_text, true, "The ID of the cluster to delete"}};

static const struct api_help delete_cluster_help = {
    .summary = "Delete a cluster",
    .description = "Deletes a cluster that has no HSMs. The cluster's backups are kept, and you "
		   "can create new clusters from them. Afterward, describe-clusters shows the "
		   "cluster only if you filter by its ID or by the DELETED state.",
    .examples = {{"Delete a cluster after deleting its HSMs",
	"cloudhsmv2 delete-cluster --cluster-id <CLUSTER_ID>"}},
};

static int delete_cluster(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct cluster_view cluster;
	int rc = estate_delete_cluster(estate, input_text(input, "ClusterId"), &cluster, err);

	if (rc == 0)
		write_cluster(answer, &cluster, OMIT_TAG_LIST);
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateCluster", false, INPUT(create_cluster_members), create_cluster, ANSWER(cluster_members),
	&create_cluster_help},
    {"InitializeCluster", false, INPUT(initialize_cluster_members), initialize_cluster,
	ANSWER(state_members), &initialize_cluster_help},
    {"DescribeClusters", true, INPUT(describe_clusters_members), describe_clusters,
	ANSWER(clusters_members), &describe_clusters_help, .page_max = 25},
    {"ModifyCluster", false, INPUT(modify_cluster_members), modify_cluster, ANSWER(cluster_members),
	&modify_cluster_help},
    {"DeleteCluster", false, INPUT(delete_cluster_members), delete_cluster, ANSWER(cluster_members),
	&delete_cluster_help},
};
const struct api_group cluster_operations = {operations, ARRAY_LENGTH(operations)};
