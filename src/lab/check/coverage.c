/*
 * Determines which rules lacked some of their input. The report has a single note for a gap that
 * affects many rules, but JUnit output needs an answer for each rule.
 */
#include "lab/check/checker.h"

/* How much of a cluster was read. Each level includes the levels before it. */
enum input_level {
	INPUT_DESCRIPTION, /* What the AWS API reports about a cluster in any state. */
	INPUT_SERVICE,     /* The HSMs and backups of a cluster that is in service. */
	INPUT_USERS,       /* The users and policies of every HSM. */
	INPUT_KEYS,        /* The keys of every user. */
};

struct rule_input {
	enum input_level level;
	/* The facts (enum shown_fact) that the rule reads before it calls checker_require(). */
	unsigned facts;
};

/* A rule that isn't listed counts as complete only if the whole cluster was read. */
static struct rule_input input_of(enum rule_id rule)
{
	switch ((int)rule) {
	case RULE_NOT_READY:
	case RULE_DEGRADED:
		return (struct rule_input){INPUT_DESCRIPTION, SHOWN_TYPE};
	case RULE_KEY_STORE:
	case RULE_KEY_STORE_ORPHANED:
		return (struct rule_input){INPUT_DESCRIPTION, SHOWN_KEY_STORES};
	case RULE_OLD_HSM_TYPE:
	case RULE_DAMAGED_LIST:
	case RULE_MISSING_LIST:
		return (struct rule_input){INPUT_DESCRIPTION, 0};
	case RULE_NO_HSM:
	case RULE_UNREACHABLE:
	case RULE_KEY_AVAILABILITY:
	case RULE_ONE_HSM:
	case RULE_TWO_HSMS:
	case RULE_ONE_ZONE:
		return (struct rule_input){INPUT_SERVICE, SHOWN_HSMS};
	case RULE_NO_BACKUP:
	case RULE_BACKUP_AGE:
	case RULE_BACKUP_RETENTION:
	case RULE_BACKUP_COPY:
	case RULE_BACKUP_COPY_AGE:
		return (struct rule_input){INPUT_SERVICE, 0};
	case RULE_HSM_FAULT:
	case RULE_ADMINS_LOCKED:
	case RULE_ADMIN_PASSWORD:
	case RULE_ONE_ADMIN:
	case RULE_QUORUM_UNMET:
	case RULE_QUORUM_NO_SPARE:
	case RULE_MTLS_ANCHOR:
	case RULE_INCONSISTENT_USER:
	case RULE_INCONSISTENT_PASSWORD:
	case RULE_INCONSISTENT_POLICY:
	case RULE_LOCKED_USER:
	case RULE_USER_CAPACITY:
	case RULE_NO_QUORUM:
	case RULE_ADMIN_MFA:
	case RULE_CERTIFICATE_EXPIRY:
	case RULE_KEY_STORE_BROKEN:
	case RULE_OLD_LIST:
		return (struct rule_input){INPUT_USERS, 0};
	case RULE_NO_MTLS_QUORUM:
		return (struct rule_input){INPUT_USERS, SHOWN_QUORUM};
	case RULE_MTLS_CLIENT:
	case RULE_MTLS_CLIENT_EXPIRY:
		return (struct rule_input){INPUT_USERS, SHOWN_ANCHORS};
	case RULE_LOCKED_APPROVER:
		return (struct rule_input){INPUT_KEYS, SHOWN_USERS};
	case RULE_KMS_KEY:
		return (struct rule_input){INPUT_KEYS, SHOWN_KEY_STORES};
	default:
		return (struct rule_input){INPUT_KEYS, 0};
	}
}

static enum input_level find_level(const struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!check_is_in_service(cluster))
		return INPUT_DESCRIPTION;
	if (!cluster->has_contents || inventory_is_partly_listed(cluster) ||
	    checker->has_damaged_input)
		return INPUT_SERVICE;
	/* Only KMS can list a connected key store's keys, so their absence is a limit. */
	for (size_t i = 0; i < cluster->n_users; i++) {
		if (cluster->users[i].is_unlisted &&
		    !check_is_managed_by_kms(cluster, cluster->users[i].name))
			return INPUT_USERS;
	}
	return INPUT_KEYS;
}

void checker_record_coverage(const struct checker *checker, struct checked_cluster *checked)
{
	const enum input_level level = find_level(checker);

	for (enum rule_id rule = 0; rule < RULE_COUNT; rule++) {
		const struct rule_input input = input_of(rule);

		checked->lacks_input[rule] =
		    input.level > level || !inventory_shows(checker->cluster, input.facts);
	}
}
