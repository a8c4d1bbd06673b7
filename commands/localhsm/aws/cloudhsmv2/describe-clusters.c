/* cloudhsmv2 describe-clusters: DescribeClusters. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    {.name = "filters",
	.type = OPTION_STRING,
	.metavar = "NAME=VALUE,...",
	.help = "Clusters that are shown: clusterIds, vpcIds and states, as in "
		"clusterIds=ID,ID,states=ACTIVE or, in JSON, {\"states\": [\"ACTIVE\"]}"},
    PAGING_OPTIONS,
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Show all clusters", "cloudhsmv2 describe-clusters"},
    {"Print the certificate signing request of a new cluster, for openssl to sign",
	"cloudhsmv2 describe-clusters --filters clusterIds=<CLUSTER_ID> --output text --query "
	"'Clusters[].Certificates.ClusterCsr'"},
};

const struct command command_cloudhsmv2_describe_clusters = {
    .path = "cloudhsmv2 describe-clusters",
    .summary = "Show clusters and their HSMs",
    .description =
	"Shows clusters with their HSMs and certificates, in the order in which they were created. "
	"ClusterCsr, the request that initialises a cluster when it is signed, is there from the "
	"first HSM until then, with the certificates of that HSM and its makers; afterwards "
	"ClusterCertificate alone.\n\n"
	"All pages are fetched, unless --no-paginate, --max-results or --next-token asks for one. "
	"Clusters that were deleted are shown if --filters names them or the state DELETED.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_describe_clusters_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("DescribeClusters"),
};
