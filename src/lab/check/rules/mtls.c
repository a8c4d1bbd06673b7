/* Rules about mutual TLS, which can shut out every client. */
#include "lab/check/repair/repair.h"

static bool is_valid(const struct inventory *cluster, const struct inventory_anchor *anchor)
{
	return anchor->expires == 0 || anchor->expires > cluster->now;
}

static uint64_t holders_of(const struct inventory *cluster, const struct inventory_anchor *anchor)
{
	if (!cluster->is_from_lists)
		return anchor->held_by;
	return anchor->is_inconsistent && !inventory_is_partly_listed(cluster) ? SOME_LISTED_HSMS
									       : LISTED_HSMS;
}

uint64_t closed_hsms(const struct inventory *cluster)
{
	uint64_t closed = cluster->mtls_enforced_on;

	for (size_t i = 0; i < cluster->n_anchors; i++) {
		if (is_valid(cluster, &cluster->anchors[i]))
			closed &= ~holders_of(cluster, &cluster->anchors[i]);
	}
	return closed;
}

/* An HSM that has no anchor, and does not enforce mutual TLS, admits every client. */
static bool has_common_anchor(const struct inventory *cluster)
{
	uint64_t asking = cluster->mtls_enforced_on;

	for (size_t i = 0; i < cluster->n_anchors; i++)
		asking |= holders_of(cluster, &cluster->anchors[i]);
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		if (is_valid(cluster, &cluster->anchors[i]) &&
		    !(asking & ~holders_of(cluster, &cluster->anchors[i])))
			return true;
	}
	return false;
}

static void report_lock_out(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t closed = closed_hsms(cluster);

	found(checker, NULL);
	checker->severity = SEVERITY_CRITICAL;
	say(checker, "Mutual TLS is enforced, and no valid trust anchor is on all HSMs.");
	if (closed == cluster->serving) {
		advise(checker, "No client can connect. " EARLIER_BACKUP ".");
	} else if (closed != 0 && !cluster->is_from_lists) {
		say(checker, " No client can connect to ");
		name_hsms(checker, closed, &checker->message);
		say(checker, ".");
		repair_by_replacement(checker);
	} else {
		advise(checker, "As an admin, register an anchor again while all HSMs answer.");
	}
}

void rule_mtls_anchor(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!shows(checker, SHOWN_MTLS | SHOWN_ANCHORS) || cluster->mtls_level == MTLS_NONE)
		return;
	if (!has_common_anchor(cluster)) {
		report_lock_out(checker);
		return;
	}
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		const struct inventory_anchor *anchor = &cluster->anchors[i];

		if (anchor->is_inconsistent) {
			found(checker, NULL);
			say(checker, "Mutual TLS is enforced, and a trust anchor is missing on ");
			name_hsms(checker, cluster->serving & ~anchor->held_by, &checker->message);
			say(checker, ". Clients under it may not connect there.");
			advise(checker, "As an admin, register it again while all HSMs answer.");
		} else if (found_expiry(checker, "An enforced trust anchor", anchor->expires)) {
			advise(checker, REPLACE_ANCHOR);
		}
	}
}

void rule_mtls_client(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *locked = find_hidden_lock(cluster, cluster->client_refused_on);

	/* No certificate would help there, as mtls-anchor says. */
	if (!(cluster->client_refused_on & ~closed_hsms(cluster)))
		return;
	found(checker, NULL);
	say(checker, "This host's client is refused by ");
	name_hsms(checker, cluster->client_refused_on, &checker->message);
	say(checker, cluster->client.has_certificate
			 ? ": its certificate has expired, or is not under a trust anchor there."
			 : ": it has no certificate, and mutual TLS is enforced.");
	advise(checker,
	    "Give it a valid certificate under an anchor that all HSMs have, with "
	    "--client-cert-hsm-tls-file and --client-key-hsm-tls-file of configure-cli.");
	if (locked) {
		advise(checker, " Then %s cannot log in, because of a lock on ", locked->name);
		name_hsms(checker, locked->locked_on, &checker->advice);
		advise(checker, ".");
	}
}
