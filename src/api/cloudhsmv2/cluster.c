/* Operations on clusters. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"

#include <stdlib.h>

static const struct reply_node cluster_members[] = {
    {"Cluster", REPLY_OBJECT, 0, cluster_fields, CLUSTER_FIELDS}};
ANSWER(create_cluster, cluster_members);
ANSWER(modify_cluster, cluster_members);
ANSWER(delete_cluster, cluster_members);

/* What all of them answer that are about one cluster; the view is used up. */
static void answer_cluster(struct json_writer *answer, struct cluster_view *cluster)
{
	output_cluster(answer, "Cluster", cluster);
	cluster_view_done(cluster);
}

/* CreateCluster */

static const struct api_member create_cluster_members[] = {
    {"BackupRetentionPolicy", &shape_retention, false},
    {"HsmType", &shape_text, true},
    {"SourceBackupId", &shape_text, false},
    {"SubnetIds", &shape_texts, true},
    {"NetworkType", &shape_network_type, false},
    {"TagList", &shape_tags, false},
    {"Mode", &shape_mode, false},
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
		answer_cluster(answer, &cluster);
	input_texts_free(request.subnet_ids);
	free(tags);
	return rc;
}

/* InitializeCluster */

static const struct api_member initialize_cluster_members[] = {
    {"ClusterId", &shape_text, true},
    {"SignedCert", &shape_text, true},
    {"TrustAnchor", &shape_text, true},
};

static const struct reply_node state_members[] = {
    {.name = "State", .type = REPLY_STRING},
    {.name = "StateMessage", .type = REPLY_STRING},
};
ANSWER(initialize_cluster, state_members);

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

/* DescribeClusters */

static const struct api_member describe_clusters_members[] = {
    {"Filters", &shape_filters, false},
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
};

static const struct reply_node cluster_element = {
    "", REPLY_OBJECT, 0, cluster_fields, CLUSTER_FIELDS};
static const struct reply_node clusters_members[] = {
    {"Clusters", REPLY_ARRAY, 0, &cluster_element, 1}, NEXT_TOKEN_NODE};
ANSWER(describe_clusters, clusters_members);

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
			output_cluster(answer, NULL, &clusters[i]);
		json_write_end(answer);
		output_if_any(answer, "NextToken", next_token);
		cluster_views_free(clusters, count);
		free(next_token);
	}
	input_texts_free(request.cluster_ids);
	input_texts_free(request.vpc_ids);
	input_texts_free(request.states);
	return rc;
}

/* ModifyCluster */

static const struct api_member modify_cluster_members[] = {
    {"HsmType", &shape_text, false},
    {"BackupRetentionPolicy", &shape_retention, false},
    {"ClusterId", &shape_text, true},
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
		answer_cluster(answer, &cluster);
	return rc;
}

/* DeleteCluster */

static const struct api_member delete_cluster_members[] = {{"ClusterId", &shape_text, true}};

static int delete_cluster(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct cluster_view cluster;
	int rc = estate_delete_cluster(estate, input_text(input, "ClusterId"), &cluster, err);

	if (rc == 0)
		answer_cluster(answer, &cluster);
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateCluster", false, INPUT(create_cluster_members), create_cluster,
	&cloudhsmv2_create_cluster_answer},
    {"InitializeCluster", false, INPUT(initialize_cluster_members), initialize_cluster,
	&cloudhsmv2_initialize_cluster_answer},
    {"DescribeClusters", true, INPUT(describe_clusters_members), describe_clusters,
	&cloudhsmv2_describe_clusters_answer, .page_max = 25},
    {"ModifyCluster", false, INPUT(modify_cluster_members), modify_cluster,
	&cloudhsmv2_modify_cluster_answer},
    {"DeleteCluster", false, INPUT(delete_cluster_members), delete_cluster,
	&cloudhsmv2_delete_cluster_answer},
};
const struct api_group cluster_operations = {operations, ARRAY_LENGTH(operations)};
