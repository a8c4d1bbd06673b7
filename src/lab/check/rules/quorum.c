/* Implements the rules about service quorums and key quorums that have too few approvers. */
#include "lab/check/repair/repair.h"

#include "base/plural.h"

/*
 * Returns the rule that reports this quorum's problem, or RULE_COUNT if the quorum has no problem.
 */
static enum rule_id classify_quorum(const struct approvers *approvers, bool is_key_quorum)
{
	if (approvers->value < QUORUM_MIN || approvers->ready > approvers->value)
		return RULE_COUNT;
	if (!approvers_suffice(approvers))
		return is_key_quorum ? RULE_KEY_QUORUM_UNMET : RULE_QUORUM_UNMET;
	if (approvers->ready < approvers->value)
		return RULE_LOCKED_APPROVER;
	return is_key_quorum ? RULE_KEY_QUORUM_NO_SPARE : RULE_QUORUM_NO_SPARE;
}

/*
 * Appends a description of a quorum's approvers to the current finding's message. The message must
 * already say how many approvals the quorum requires.
 */
static void describe_approvers(struct checker *checker, const struct approvers *approvers)
{
	const struct inventory_user *unregistered = approvers->first_unregistered;
	const struct inventory_user *locked = approvers->first_locked,
				    *absent = approvers->first_absent;
	const size_t count =
	    approvers->ready + (approvers_suffice(approvers) ? 0 : approvers->locked);

	if (count == 0)
		say(checker, " No user is eligible to approve requests.");
	else
		say(checker, " The quorum has only %zu eligible approver%s.", count,
		    plural(count, "", "s"));
	if (checker->rule == RULE_QUORUM_NO_SPARE || checker->rule == RULE_KEY_QUORUM_NO_SPARE)
		say(checker,
		    " If one approver becomes unavailable, the quorum can no longer be met.");
	if (locked)
		say(checker, " User %s is locked.", locked->name);
	if (checker->rule == RULE_LOCKED_APPROVER)
		say(checker, " localhsm accepts approvals from locked users, but AWS might not.");
	if (unregistered)
		say(checker,
		    unregistered->quorum_on != 0
			? " The signing key of user %s is missing from some HSMs."
			: " User %s hasn't registered a signing key.",
		    unregistered->name);
	if (approvers->unregistered > 1)
		say(checker, " At least one other user also needs to register a signing key.");
	if (absent)
		say(checker, " Some HSMs don't accept approvals from user %s.", absent->name);
}

#define HOW_TO_REGISTER                                                                            \
	" The user must create an RSA key pair, sign a token from 'quorum token-sign generate "    \
	"--service registration', and run 'user change-quorum token-sign register'. In an "        \
	"estate, 'localhsm approve --register <NAME>' does all three steps."

/*
 * Adds advice on how to make an existing user eligible to approve quorum requests. Returns false if
 * there is no suitable user.
 */
static bool advise_existing(struct checker *checker, const struct approvers *approvers)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *locked = approvers->first_locked,
				    *absent = approvers->first_absent;
	const bool can_repair = access_can_manage_users(cluster, cluster->serving);

	if (locked && checker->rule == RULE_LOCKED_APPROVER)
		repair_user(checker, locked);
	else if (approvers->unregistered > 1 && approvers_could_suffice(approvers))
		advise(checker,
		    "Ask each user who has no signing key to register one." HOW_TO_REGISTER);
	else if (approvers->first_unregistered && approvers_could_suffice(approvers))
		advise(checker, "Ask user %s to register a signing key." HOW_TO_REGISTER,
		    approvers->first_unregistered->name);
	else if (locked && can_repair)
		advise(checker, "Ask an admin to set a new password for user %s.%s%s", locked->name,
		    repair_password_warning(locked),
		    locked->quorum && !locked->mfa
			? ""
			: " That user must then register a signing key.");
	else if (absent && !absent->spread.is_deleted && can_repair)
		advise(checker,
		    "Fix the reported inconsistencies, so that all HSMs accept approvals from user "
		    "%s.",
		    absent->name);
	return checker->advice.len > 0;
}

static void advise_service(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;
	const struct approvers values =
	    approvers_for_service(cluster, QUORUM_QUORUM, cluster->serving);
	const struct approvers own = approvers_for_service(cluster, service, cluster->serving);

	if (access_can_manage_users(cluster, cluster->serving) || approvers_suffice(&own))
		advise(
		    checker, "Create another admin, and ask that admin to register a signing key.");
	else if (checker->repairs.to_replace != 0 ||
		 (service == QUORUM_USER && !approvers_could_suffice(&values)))
		repair_by_replacement(checker);
	else if (approvers_could_suffice(&values))
		advise(checker,
		    "Lower the quorum value for the '%s' service with 'quorum token-sign "
		    "set-quorum-value'. Add more admins before you raise the value again.",
		    quorum_service_name(service));
	else
		advise(checker, "First fix the problems that prevent admins from managing users. "
				"Then add more admins.");
}

/*
 * Lowers the finding's severity to a warning if we can't be sure that the quorum has too few
 * approvers. Each HSM has its own quorum value, but the output saved from a real cluster shows only
 * the highest value. The HSMs that are missing an approver's account or signing key might not
 * require approvals at all.
 */
static void downgrade_if_uncertain(struct checker *checker, enum quorum_service service)
{
	const struct approvers best =
	    approvers_for_service(checker->cluster, service, SOME_LISTED_HSMS);

	if (!approvers_suffice(&best))
		return;
	checker->severity = SEVERITY_WARNING;
	say(checker, " Some HSMs are missing an approver's account or signing key. An HSM can't "
		     "accept an approval unless it has the approver's account and signing key. "
		     "However, each HSM has its own quorum setting, so those HSMs might not "
		     "require approvals at all. If those HSMs do require approvals, they will "
		     "reject every operation that needs this quorum.");
	checker_note_limit(checker, "The inventory doesn't show each HSM's own quorum value.");
}

void rule_service_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!checker_require_admins(checker, SHOWN_QUORUM))
		return;
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const struct approvers approvers =
		    approvers_for_service(cluster, service, cluster->serving);

		if (classify_quorum(&approvers, false) != checker->rule)
			continue;
		finding_begin(checker, quorum_service_name(service));
		say(checker, "The quorum for the '%s' service requires %u approvals.",
		    quorum_service_name(service), approvers.value);
		describe_approvers(checker, &approvers);
		if (checker->rule == RULE_QUORUM_UNMET && cluster->is_from_lists)
			downgrade_if_uncertain(checker, service);
		if (!advise_existing(checker, &approvers))
			advise_service(checker, service);
	}
}

static int priority_of(enum rule_id rule)
{
	if (rule == RULE_KEY_QUORUM_UNMET || rule == RULE_LOCKED_APPROVER)
		return rule == RULE_KEY_QUORUM_UNMET ? 3 : 2;
	return rule != RULE_COUNT;
}

/*
 * Lowers the finding's severity to a warning if the key might exist only on HSMs that have enough
 * approvers. An inventory doesn't show which HSMs have an inconsistent key or user.
 */
static void downgrade_key_if_uncertain(struct checker *checker, const struct key_record *key)
{
	if (!key->is_partial ||
	    !access_can_manage_key_on_any(checker->cluster, key, SOME_LISTED_HSMS))
		return;
	checker->severity = SEVERITY_WARNING;
	say(checker, " However, the key is missing from some HSMs. The quorum can still "
		     "be met if every HSM that has the key also has the approvers' accounts and "
		     "signing keys.");
	checker_note_limit(
	    checker, "The inventory doesn't show which HSMs have an inconsistent key.");
}

static void examine_key(struct checker *checker, const struct key_record *key)
{
	struct approvers users, managers;
	const struct approvers *worse;

	if ((key->use_quorum < QUORUM_MIN && key->manage_quorum < QUORUM_MIN) ||
	    check_key_spread(checker->cluster, key)->is_deleted)
		return;
	users = approvers_for_key_usage(checker->cluster, key);
	managers = approvers_for_key_management(checker->cluster, key);
	worse = priority_of(classify_quorum(&managers, true)) >
			priority_of(classify_quorum(&users, true))
		    ? &managers
		    : &users;
	if (worse->is_presumed || classify_quorum(worse, true) != checker->rule)
		return;
	finding_begin_key(checker, key);
	say(checker,
	    worse == &users ? "Using the key requires %u quorum approvals."
			    : "Managing the key requires %u quorum approvals.",
	    worse->value);
	describe_approvers(checker, worse);
	if (checker->rule == RULE_KEY_QUORUM_UNMET && worse == &managers)
		downgrade_key_if_uncertain(checker, key);
	if (advise_existing(checker, worse))
		return;
	if (approvers_could_suffice(&managers))
		advise(checker,
		    "Ask user %s to share the key with another crypto user who has registered a "
		    "signing key.",
		    key->owner);
	else
		advise(checker, "To add an approver, you would have to share the key with another "
				"user. However, sharing the key requires quorum approval, and "
				"there are too few approvers. " EARLIER_BACKUP);
}

void rule_key_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool is_known = true;

	if (!checker_require(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < cluster->n_keys; i++)
		is_known &=
		    key_knows(&cluster->keys[i], QUORUM_FACTS) || cluster->keys[i].is_omitted;
	for (size_t i = 0; i < cluster->n_users; i++)
		is_known &= !cluster->users[i].is_presumed;
	if (!is_known)
		checker_note_missing(checker, "keys",
		    "The inventory doesn't have enough data to check key quorums. This check needs "
		    "each key's quorum values, and a list of the users who have registered a "
		    "signing key.");
	checker_for_each_key(checker, 0, examine_key);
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
