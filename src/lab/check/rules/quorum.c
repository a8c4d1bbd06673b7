/* Implements the rules about service quorums and key quorums that have too few approvers. */
#include "lab/check/repair/repair.h"

#include "base/plural.h"

/*
 * Returns the rule that reports this quorum's problem, or RULE_COUNT if the quorum has no problem.
 */
static enum rule_id judge(const struct approvers *approvers, bool is_of_key)
{
	if (approvers->value < QUORUM_MIN || approvers->ready > approvers->value)
		return RULE_COUNT;
	if (!is_met(approvers))
		return is_of_key ? RULE_KEY_QUORUM_UNMET : RULE_QUORUM_UNMET;
	if (approvers->ready < approvers->value)
		return RULE_LOCKED_APPROVER;
	return is_of_key ? RULE_KEY_QUORUM_NO_SPARE : RULE_QUORUM_NO_SPARE;
}

/*
 * Describes a quorum's approvers in the finding's message. 'operation' is used as the subject of
 * the first sentence.
 */
static void explain(
    struct checker *checker, const char *operation, const struct approvers *approvers)
{
	const struct inventory_user *unregistered = approvers->first_unregistered;
	const struct inventory_user *locked = approvers->first_locked,
				    *absent = approvers->first_absent;
	const size_t count = approvers->ready + (is_met(approvers) ? 0 : approvers->locked);

	if (count == 0)
		say(checker, "%s requires %u approvals, but nobody is able to approve.", operation,
		    approvers->value);
	else
		say(checker, "%s requires %u approvals, and only %zu %s can approve.", operation,
		    approvers->value, COUNTED(count, "user"));
	if (checker->rule == RULE_QUORUM_NO_SPARE || checker->rule == RULE_KEY_QUORUM_NO_SPARE)
		say(checker, " If you lose one approver, the quorum can no longer be met.");
	if (locked)
		say(checker, " User %s is locked.", locked->name);
	if (checker->rule == RULE_LOCKED_APPROVER)
		say(checker, " localhsm accepts approvals from locked users, but AWS might not.");
	if (unregistered)
		say(checker,
		    approvers->unregistered > 1
			? " Several users, including %s, haven't registered a signing key%s."
			: " User %s hasn't registered a signing key%s.",
		    unregistered->name, unregistered->quorum_on != 0 ? " on all HSMs" : "");
	if (absent)
		say(checker, " Some HSMs don't accept approvals from user %s.", absent->name);
}

/* Advises how an existing user can become an approver. Returns false if no existing user can. */
static bool advise_existing(struct checker *checker, const struct approvers *approvers)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *locked = approvers->first_locked,
				    *absent = approvers->first_absent;
	const bool can_repair = can_manage_users(cluster, cluster->serving);

	if (locked && checker->rule == RULE_LOCKED_APPROVER)
		repair_user(checker, locked);
	else if (approvers->first_unregistered && can_be_met(approvers))
		advise(checker,
		    "Ask %s to register a signing key with 'user change-quorum token-sign "
		    "register'.",
		    approvers->unregistered > 1 ? "those users"
						: approvers->first_unregistered->name);
	else if (locked && can_repair)
		advise(checker, "Ask an admin to set a new password for user %s.%s", locked->name,
		    locked->quorum && !locked->mfa
			? ""
			: " That user must then register a signing key.");
	else if (absent && !absent->spread.is_deleted && can_repair)
		advise(checker, "Repair user %s so that the account is the same on all HSMs.",
		    absent->name);
	return checker->advice.len > 0;
}

static void advise_service(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;
	const struct approvers values = service_approvers(cluster, QUORUM_QUORUM, cluster->serving);
	const struct approvers own = service_approvers(cluster, service, cluster->serving);

	if (can_manage_users(cluster, cluster->serving) || is_met(&own))
		advise(
		    checker, "Create another admin, and have that admin register a signing key.");
	else if (checker->repairs.doomed != 0 || (service == QUORUM_USER && !can_be_met(&values)))
		repair_by_replacement(checker);
	else if (can_be_met(&values))
		advise(checker,
		    "Lower the quorum value for the '%s' service with 'quorum token-sign "
		    "set-quorum-value'. Add more admins before you raise the value again.",
		    quorum_service_name(service));
	else
		advise(checker, "First fix the problems that prevent admins from managing users. "
				"Then add more admins.");
}

/*
 * Lowers the finding to a warning if the quorum might still be met. A saved inventory shows only
 * the highest quorum value, and an HSM that is missing an approver might not enforce the quorum.
 */
static void allow_for_unguarded_hsms(struct checker *checker, enum quorum_service service)
{
	const struct approvers best =
	    service_approvers(checker->cluster, service, SOME_LISTED_HSMS);

	if (!is_met(&best))
		return;
	checker->severity = SEVERITY_WARNING;
	say(checker, " The quorum can't be met on the HSMs that are missing an approver's account "
		     "or signing key. If those HSMs enforce the quorum, they will reject every "
		     "operation that requires it.");
	cannot_check(checker, "An inventory doesn't show which HSMs enforce a quorum.");
}

void rule_service_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!shows_admins(checker, SHOWN_QUORUM))
		return;
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const struct approvers approvers =
		    service_approvers(cluster, service, cluster->serving);

		if (judge(&approvers, false) != checker->rule)
			continue;
		found(checker, quorum_service_name(service));
		explain(checker,
		    pool_format(
			&checker->scratch, "The '%s' quorum service", quorum_service_name(service)),
		    &approvers);
		if (checker->rule == RULE_QUORUM_UNMET && cluster->is_from_lists)
			allow_for_unguarded_hsms(checker, service);
		if (!advise_existing(checker, &approvers))
			advise_service(checker, service);
	}
}

static int weight_of(enum rule_id rule)
{
	if (rule == RULE_KEY_QUORUM_UNMET || rule == RULE_LOCKED_APPROVER)
		return rule == RULE_KEY_QUORUM_UNMET ? 3 : 2;
	return rule != RULE_COUNT;
}

static void judge_key(struct checker *checker, const struct key_record *key)
{
	struct approvers users, managers;
	const struct approvers *worse;

	if ((key->use_quorum < QUORUM_MIN && key->manage_quorum < QUORUM_MIN) ||
	    spread_of(checker->cluster, key)->is_deleted)
		return;
	users = key_users(checker->cluster, key);
	managers = key_managers(checker->cluster, key);
	worse =
	    weight_of(judge(&managers, true)) > weight_of(judge(&users, true)) ? &managers : &users;
	if (worse->is_presumed || judge(worse, true) != checker->rule)
		return;
	found_key(checker, key);
	explain(checker, worse == &users ? "Using the key" : "Managing the key", worse);
	if (advise_existing(checker, worse))
		return;
	if (can_be_met(&managers))
		advise(checker,
		    "Ask user %s to share the key with another crypto user who has registered a "
		    "signing key.",
		    key->owner);
	else
		advise(checker, "You can't add approvers, because sharing the key also requires a "
				"quorum, and too few users can approve it. " EARLIER_BACKUP);
}

void rule_key_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool is_known = true;

	if (!shows(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < cluster->n_keys; i++)
		is_known &=
		    key_knows(&cluster->keys[i], QUORUM_FACTS) || cluster->keys[i].is_omitted;
	for (size_t i = 0; i < cluster->n_users; i++)
		is_known &= !cluster->users[i].is_presumed;
	if (!is_known)
		not_checked(checker, "keys",
		    "The inventory doesn't show all of the data that this rule needs: each key's "
		    "quorum values, and which users have registered a signing key.");
	for_each_key(checker, 0, judge_key);
}

void rule_locked_approver(struct checker *checker)
{
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		if (checker->cluster->users[i].is_locked) {
			rule_service_quorum(checker);
			rule_key_quorum(checker);
			return;
		}
	}
}
