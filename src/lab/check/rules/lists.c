/* Rules about lists that lack what they should show. */
#include "lab/check/checker.h"

#include "localhsm/api-kms.h"

#include <string.h>

/* Of one cluster. A broken file can have a gap for each key. */
#define GAPS_NAMED_MAX 10

static bool is_gap(
    const struct inventory *cluster, const struct lists_note *note, enum gap_cause cause)
{
	if (!note->is_gap || note->cause != cause)
		return false;
	if (note->cluster_id[0] == '\0')
		return cluster->lists.is_first;
	return strcmp(note->cluster_id, cluster->cluster_id) == 0;
}

/* The finding is also a gap of all rules. */
static void end_damage(struct checker *checker)
{
	advise(checker, "Fix the cause, and run collect again.");
	check_omit(checker->report, RULE_COUNT, checker->cluster->cluster_id, false,
	    "The lists have a gap. %s", bytes_text(&checker->message));
}

void rule_damaged_list(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	size_t count = 0;

	for (size_t i = 0; i < cluster->lists.n_notes; i++) {
		const struct lists_note *note = &cluster->lists.notes[i];
		const size_t len = strlen(note->reason);

		if (!is_gap(cluster, note, GAP_DAMAGED) || count++ >= GAPS_NAMED_MAX)
			continue;
		found(checker, note->what);
		say(checker, "%s: %s%s", note->what, note->reason,
		    len > 0 && note->reason[len - 1] == '.' ? "" : ".");
		end_damage(checker);
	}
	if (count > GAPS_NAMED_MAX) {
		found(checker, NULL);
		say(checker, "There are %zu more gaps.", count - GAPS_NAMED_MAX);
		end_damage(checker);
	}
	if (count == 0 && cluster->lists.lacks_users) {
		found(checker, "users");
		say(checker, "The answer of 'user list' is empty or gone.");
		end_damage(checker);
	}
}

static void note_unlisted_users(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->rule = RULE_COUNT;
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_unlisted)
			continue;
		if (strcmp(user->name, KMS_USER) == 0)
			cannot_check(checker,
			    "Lists do not show the keys of kmsuser: while a key store is "
			    "connected, only KMS has its password.");
		else
			not_checked(checker, user->name,
			    pool_format(&checker->scratch,
				"The lists lack the answer of 'key list --verbose' as %s.",
				user->name));
	}
	if (cluster->lists.relies_on_admin)
		cannot_check(checker,
		    "Users without a list are presumed to own no keys, because an "
		    "admin's list has no others.");
	checker->rule = RULE_MISSING_LIST;
}

void rule_missing_list(struct checker *checker)
{
	if (!checker->cluster->is_from_lists)
		return;
	note_unlisted_users(checker);
	for (size_t i = 0; i < checker->n_missing; i++) {
		const char *subject = checker->missing[i].subject;

		found(checker, subject);
		say(checker, "%s", checker->missing[i].reason);
		if (inventory_user(checker->cluster, subject) || strcmp(subject, "keys") == 0)
			advise(checker, "Give collect the password of each crypto user.");
		else if (strcmp(subject, "backup-copies") == 0)
			advise(checker, "Give collect that region, too.");
		else if (strcmp(subject, checker->cluster->cluster_id) == 0)
			advise(checker, "Run collect for it, with --cluster-id.");
		else
			advise(checker, "Run collect, which saves that if it may.");
	}
}
