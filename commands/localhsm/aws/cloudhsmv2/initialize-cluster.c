/* cloudhsmv2 initialize-cluster: InitializeCluster. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    CLUSTER_ID_OPTION("Cluster that is initialised"),
    {.name = "signed-cert",
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "Certificate for the cluster's CSR in PEM, or file:// and the path of one"},
    {.name = "trust-anchor",
	.type = OPTION_STRING,
	.flags = OPTION_REQUIRED,
	.help = "Self-signed certificate of the CA that signed it in PEM, or file:// and the path "
		"of one"},
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Initialise a cluster with the certificates in two files",
	"cloudhsmv2 initialize-cluster --cluster-id <CLUSTER_ID> --signed-cert "
	"file://cluster.crt --trust-anchor file://customerCA.crt"},
};

const struct command command_cloudhsmv2_initialize_cluster = {
    .path = "cloudhsmv2 initialize-cluster",
    .summary = "Initialise a cluster with a signed certificate",
    .description =
	"Claims a new cluster for the CA that has signed its certificate. The request to be signed "
	"is ClusterCsr in describe-clusters, once the cluster has an HSM.\n\n"
	"The certificate must be for the key of that request and signed with SHA-2; the CA's must "
	"be self-signed: an intermediate CA is refused. Keys are RSA of 2048 to 4096 bits or EC on "
	"P-256, P-384 or P-521. A cluster is initialised once; its CA stays for as long as it "
	"lives, and clients need the CA's certificate to connect.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_initialize_cluster_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("InitializeCluster"),
};
