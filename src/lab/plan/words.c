/* The summary of a plan, and the names of its parts. */
#include "lab/plan/words.h"

#include "base/bytes.h"
#include "base/plural.h"
#include "lab/plan.h"
#include "lab/twin.h"

const char *const plan_note_terms[NOTE_KINDS] = {
    [NOTE_METHOD] = "Method",
    [NOTE_DESTINATION] = "Destination",
    [NOTE_FIRST] = "Do first",
    [NOTE_REMAINS] = "Findings that remain",
    [NOTE_SPLIT] = "Better",
    [NOTE_PRESENT] = "Present",
    [NOTE_PASSWORDS] = "Passwords",
    [NOTE_WAIVED] = "Waived",
    [NOTE_LOST] = "Lost",
    [NOTE_DOWNTIME] = "Downtime",
    [NOTE_WAY_BACK] = "Way back",
    [NOTE_PRESUMED] = "Presumed",
    [NOTE_UNKNOWN] = "Unknown",
    [NOTE_GUESS] = "Guesses",
    [NOTE_UNCHECKED] = "Not checked",
    [NOTE_CUT_OVER] = "Cut-over",
};

const struct fact_name plan_fact_names[] = {
    {SHOWN_REGION, "region", "the region"},
    {SHOWN_TYPE, "hsm-type", "the HSM type"},
    {SHOWN_MODE, "mode", "the mode"},
    {SHOWN_HSMS, "hsms", "the number of HSMs"},
    {SHOWN_SUBNETS, "availability-zones", "the availability zones"},
    {SHOWN_RETENTION, "backup-retention-days", "the backup retention"},
    {SHOWN_TAGS, "tags", "the tags"},
    {SHOWN_USERS, "users", "the users"},
    {SHOWN_QUORUM, "quorum-values", "the quorum values"},
    {SHOWN_MTLS, "mtls-enforcement", "the enforcement of mutual TLS"},
    {SHOWN_KEY_STORES, "key-stores", "KMS key stores"},
    {SHOWN_CLONES, "clone", "that it is a clone"},
    {0, NULL, NULL},
};

void plan_write_summary(struct bytes *out, const struct plan *plan)
{
	const size_t undecided = plan->by_route[ROUTE_UNDECIDED];
	const size_t never = plan->n_keys - plan->n_moving - plan->n_waived - undecided;
	const bool is_part = plan->n_keys < plan->total_keys;

	if (plan->gaps > 0)
		bytes_append_format(out, "Incomplete, because the %s gaps. ",
		    plan->is_from_lists ? "lists have" : "twin has");
	if (plan->needs_repair)
		bytes_append_text(out, "Repair first: the HSMs disagree. ");
	if (plan->n_keys == 0)
		bytes_append_text(
		    out, is_part ? "The filter selects no key." : "The source has no keys.");
	else
		bytes_append_format(out, "%zu of %zu %s%s%s can move.", plan->n_moving,
		    plan->n_keys, plan->gaps > 0 ? "known " : "", is_part ? "selected " : "",
		    plural(plan->n_keys, "key", "keys"));
	if (never > 0)
		bytes_append_format(out, " %zu cannot.", never);
	if (plan->n_waived > 0)
		bytes_append_format(
		    out, " %zu %s waived.", plan->n_waived, plural(plan->n_waived, "is", "are"));
	if (undecided > 0)
		bytes_append_format(
		    out, " %zu %s undecided.", undecided, plural(undecided, "is", "are"));
	if (plan->n_labels_taken > 0)
		bytes_append_format(out, " %zu %s taken.", plan->n_labels_taken,
		    plural(plan->n_labels_taken, "label is", "labels are"));
	if (is_part)
		bytes_append_format(out, " The source has %zu in all.", plan->total_keys);
}
