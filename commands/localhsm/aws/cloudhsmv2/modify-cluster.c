/* cloudhsmv2 modify-cluster: ModifyCluster. */
#include "commands/localhsm/commands.h"

#include "commands/common/roles.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/options.h"

static const struct option_spec options[] = {
    RETENTION_OPTION(
	"How long backups of the cluster are kept from now on: 7 to 379 days. In JSON, "
	"{\"Type\": \"DAYS\", \"Value\": \"N\"}"),
    {.name = "hsm-type",
	.type = OPTION_STRING,
	.help = "Type that the cluster's HSMs are replaced by: hsm2m.medium; or, to take that "
		"back, hsm1.medium"},
    CLUSTER_ID_OPTION("Cluster that is changed"),
    AWS_GLOBAL_OPTIONS,
};

static const struct example examples[] = {
    {"Keep the backups of a cluster for two weeks",
	"cloudhsmv2 modify-cluster --cluster-id <CLUSTER_ID> --backup-retention-policy "
	"Type=DAYS,Value=14"},
};

const struct command command_cloudhsmv2_modify_cluster = {
    .path = "cloudhsmv2 modify-cluster",
    .summary = "Change how long backups are kept, or the type of the HSMs",
    .description =
	"Changes the retention of a cluster's backups, or the type of its HSMs, from "
	"hsm1.medium to hsm2m.medium.\n\n"
	"A cluster can be migrated to hsm2m.medium when its HSMs, at most 27, are all ACTIVE and "
	"hold no 3DES keys. It is backed up, and its HSMs are replaced one after the other, half "
	"an "
	"hour each with set lag realistic; they keep their addresses. Each new one holds what all "
	"HSMs of the cluster held together, "
	"so that users whom one of them lacked keep their keys. Meanwhile the cluster is in "
	"state MODIFY_IN_PROGRESS and in limited-write mode: what would change users, token keys, "
	"quorums or trust anchors is refused, session keys and everything that only reads or uses "
	"are not, and HSMs are neither added nor removed. localhsm-permissions(7) says which is "
	"which.\n\n"
	"Within 24 hours of the start, until the time that describe-clusters shows as "
	"HsmTypeRollbackExpiration, --hsm-type hsm1.medium takes the type back, in the state "
	"ROLLBACK_IN_PROGRESS and the same mode. The HSMs get what the first backup holds: users "
	"and "
	"keys that came since are lost. If an HSM breaks or cannot be reached during the "
	"migration, "
	"the rollback begins by itself, by way of PENDING_ROLLBACK.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &cloudhsmv2_modify_cluster_answer,
    .needs = NEEDS_ESTATE,
    AWS_OPERATION("ModifyCluster"),
};
