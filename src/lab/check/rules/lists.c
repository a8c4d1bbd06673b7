/* Implements the rules that detect a damaged, outdated, or incomplete inventory. */
#include "lab/check/checker.h"

#include "base/text.h"
#include "base/time.h"

#include <string.h>

/*
 * The maximum number of problems in the inventory that are reported for each cluster. The limit is
 * needed because one damaged file can cause a problem for every key.
 */
#define PROBLEMS_SHOWN_MAX 10
#define AGE_MAX (30 * USEC_PER_DAY)

static bool is_gap(
    const struct inventory *cluster, const struct reader_note *note, enum gap_cause cause)
{
	if (!note->is_gap || note->cause != cause)
		return false;
	if (note->cluster_id[0] == '\0')
		return cluster->saved.is_first_cluster;
	return strcmp(note->cluster_id, cluster->cluster_id) == 0;
}

/*
 * Finishes a finding about a damaged file in the inventory. Also notes in the report that the
 * results of all rules may be incomplete.
 */
static void finish_damage_finding(struct checker *checker)
{
	checker->has_damaged_input = true;
	advise(checker, "Fix the cause of the error, and then collect the inventory again.");
	check_omit(checker->report, RULE_COUNT, checker->cluster->cluster_id, false,
	    "Part of the inventory couldn't be used. %s", bytes_text(&checker->message));
}

void rule_damaged_list(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	size_t count = 0;

	for (size_t i = 0; i < cluster->saved.n_notes; i++) {
		const struct reader_note *note = &cluster->saved.notes[i];
		const size_t len = strlen(note->reason);

		if (!is_gap(cluster, note, GAP_DAMAGED) || count++ >= PROBLEMS_SHOWN_MAX)
			continue;
		finding_begin(checker, note->what);
		say(checker, "%s: %s%s", note->what, note->reason,
		    len > 0 && note->reason[len - 1] == '.' ? "" : ".");
		finish_damage_finding(checker);
	}
	if (count > PROBLEMS_SHOWN_MAX) {
		finding_begin(checker, NULL);
		say(checker, "The inventory has %zu more problems that aren't shown here.",
		    count - PROBLEMS_SHOWN_MAX);
		finish_damage_finding(checker);
	}
	if (count == 0 && cluster->saved.lacks_users) {
		finding_begin(checker, "users");
		say(checker, "The output of 'user list' is empty or missing.");
		finish_damage_finding(checker);
	}
}

void rule_old_list(struct checker *checker)
{
	const struct inventory_saved *saved = &checker->cluster->saved;
	const int64_t saved_at = saved->saved_at != 0 ? saved->saved_at : saved->modified;
	/*
	 * Compute how old the cluster's inventory is at the time of the report. Don't use
	 * cluster->now as the current time, because it may have been estimated from the inventory
	 * itself.
	 */
	const int64_t age = checker->report->now - saved_at;
	char date[TIME_TEXT_SIZE];

	if (!checker->cluster->is_from_lists || !checker->cluster->has_contents ||
	    checker->report->now == 0)
		return;
	if (saved_at == 0 || age <= AGE_MAX) {
		if (saved->saved_at == 0)
			checker_note_limit(checker,
			    "The inventory doesn't record when it was collected, so its "
			    "age was estimated from the modification times of its files.");
		return;
	}
	finding_begin(checker, NULL);
	say(checker,
	    "The inventory was saved on %s, %d days ago. The cluster might have changed since "
	    "then.",
	    time_format(saved_at, "%Y-%m-%d", date), (int)(age / USEC_PER_DAY));
	advise(checker, "Collect the inventory again, and then repeat the check.");
}

static void note_unlisted_users(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->rule = RULE_COUNT;
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_unlisted)
			continue;
		if (check_is_managed_by_kms(cluster, user->name))
			checker_note_limit(checker,
			    "The inventory doesn't include the keys of kmsuser. Listing "
			    "those keys requires the password for kmsuser, which only KMS "
			    "knows while the key store is connected.");
		else
			checker_note_missing(checker, user->name,
			    pool_format(&checker->scratch,
				"The inventory is missing the 'key list --verbose' output for user "
				"%s.",
				user->name));
	}
	if (cluster->saved.relies_on_admin)
		checker_note_limit(checker,
		    "The inventory is missing the 'key list' output for some users. "
		    "localhsm assumes that these users don't own any keys, because the "
		    "admin's 'key list' output shows no keys for them.");
	checker->rule = RULE_MISSING_LIST;
}

static const char *advice_for_missing(const struct inventory *cluster, const char *subject)
{
	if (inventory_user(cluster, subject) || strcmp(subject, "keys") == 0)
		return "Run the 'collect' script again with the password of every crypto user.";
	if (starts_with(subject, "cluster-"))
		return "To check only a cluster that you collected, run 'localhsm check' with "
		       "--cluster-id. Otherwise, run the 'collect' script again with a "
		       "--cluster-id "
		       "option for each cluster.";
	if (strcmp(subject, "hsms") == 0)
		return "Make sure that the client can reach every HSM, and then run the 'collect' "
		       "script again.";
	if (strcmp(subject, "key-stores") == 0)
		return "Run the 'collect' script with the kms:DescribeCustomKeyStores permission.";
	return "Run the 'collect' script with credentials that are allowed to read the missing "
	       "data.";
}

void rule_missing_list(struct checker *checker)
{
	if (!checker->cluster->is_from_lists)
		return;
	note_unlisted_users(checker);
	for (size_t i = 0; i < checker->n_missing; i++) {
		const char *subject = checker->missing[i].subject;

		finding_begin(checker, subject);
		say(checker, "%s", checker->missing[i].reason);
		advise(checker,
		    "%s To accept that this data wasn't checked, add the line 'missing-list %s "
		    "REASON' to the file that you pass to --ignore.",
		    advice_for_missing(checker->cluster, subject), subject);
	}
}
