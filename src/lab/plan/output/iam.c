/*
 * Lists the IAM permissions that a migration needs, including those for the calls that AWS makes on
 * the user's behalf.
 */
#include "lab/plan/words.h"

enum condition {
	ALWAYS,
	NEW_CLUSTER,
	NEW_UNRELATED,
	EXTRA_HSM,
	OTHER_REGION,
	IN_PLACE,
	TO_KMS,
	OPTIONAL,
	OPTIONAL_NEW_CLUSTER,
	OPTIONAL_TO_KMS,
};

/*
 * The EC2 and IAM actions come from the power user policy in the AWS CloudHSM User Guide. According
 * to the AWS Service Authorization Reference, CopyBackupToRegion also requires TagResource and
 * UntagResource.
 */
static const struct {
	const char *name;
	enum condition condition;
} actions[] = {
    {"cloudhsm:DescribeClusters", ALWAYS},
    {"cloudhsm:DescribeBackups", ALWAYS},
    {"cloudhsm:ListTags", ALWAYS},
    {"cloudhsm:CreateCluster", NEW_CLUSTER},
    {"cloudhsm:TagResource", NEW_CLUSTER},
    {"cloudhsm:CreateHsm", NEW_CLUSTER},
    {"cloudhsm:InitializeCluster", NEW_UNRELATED},
    {"cloudhsm:DeleteHsm", EXTRA_HSM},
    {"cloudhsm:CopyBackupToRegion", OTHER_REGION},
    {"cloudhsm:UntagResource", OTHER_REGION},
    {"cloudhsm:ModifyCluster", IN_PLACE},
    {"ec2:AuthorizeSecurityGroupEgress", NEW_CLUSTER},
    {"ec2:AuthorizeSecurityGroupIngress", NEW_CLUSTER},
    {"ec2:CreateNetworkInterface", NEW_CLUSTER},
    {"ec2:CreateSecurityGroup", NEW_CLUSTER},
    {"ec2:CreateTags", NEW_CLUSTER},
    {"ec2:DeleteNetworkInterface", NEW_CLUSTER},
    {"ec2:DeleteSecurityGroup", NEW_CLUSTER},
    {"ec2:DescribeNetworkInterfaceAttribute", NEW_CLUSTER},
    {"ec2:DescribeNetworkInterfaces", NEW_CLUSTER},
    {"ec2:DescribeSecurityGroups", NEW_CLUSTER},
    {"ec2:DescribeSubnets", NEW_CLUSTER},
    {"ec2:DescribeVpcs", NEW_CLUSTER},
    {"ec2:DetachNetworkInterface", NEW_CLUSTER},
    {"ec2:RevokeSecurityGroupEgress", NEW_CLUSTER},
    {"iam:CreateServiceLinkedRole", NEW_CLUSTER},
    {"kms:ListKeys", TO_KMS},
    {"kms:DescribeKey", TO_KMS},
    {"kms:ListResourceTags", TO_KMS},
    {"kms:CreateKey", TO_KMS},
    {"kms:TagResource", TO_KMS},
    {"kms:GetParametersForImport", TO_KMS},
    {"kms:ImportKeyMaterial", TO_KMS},
    {"kms:GetPublicKey", TO_KMS},
    {"kms:GetKeyPolicy", OPTIONAL_TO_KMS},
    {"kms:DescribeCustomKeyStores", OPTIONAL},
    {"iam:SimulatePrincipalPolicy", OPTIONAL},
    {"servicequotas:ListServiceQuotas", OPTIONAL_NEW_CLUSTER},
};

static bool applies(const struct plan *plan, enum condition condition)
{
	switch (condition) {
	case NEW_CLUSTER:
	case OPTIONAL_NEW_CLUSTER:
		return plan_creates_cluster(plan);
	case NEW_UNRELATED:
		return plan->kind == DESTINATION_NEW_CLUSTER;
	case EXTRA_HSM:
		return plan->kind == DESTINATION_NEW_CLONE;
	case OTHER_REGION:
		return plan->kind == DESTINATION_NEW_CLONE && plan_changes_region(plan);
	case IN_PLACE:
		return plan->kind == DESTINATION_IN_PLACE;
	case TO_KMS:
	case OPTIONAL_TO_KMS:
		return plan->kind == DESTINATION_KMS;
	case ALWAYS:
	case OPTIONAL:
		break;
	}
	return true;
}

const char *plan_next_action(const struct plan *plan, bool optional, size_t *position)
{
	while (*position < ARRAY_LENGTH(actions)) {
		const size_t at = (*position)++;

		if ((actions[at].condition >= OPTIONAL) == optional &&
		    applies(plan, actions[at].condition))
			return actions[at].name;
	}
	return NULL;
}
