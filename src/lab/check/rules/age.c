/*
 * Implements the rules about deprecated HSM types, deprecated algorithms, and expiring
 * certificates.
 */
#include "lab/check/checker.h"

#include "base/time.h"
#include "localhsm/hsm-rules.h"

#define EXPIRY_NOTICE (90 * USEC_PER_DAY)
#define SECRET_BYTES_MIN 14 /* The minimum secure key length is 14 bytes (112 bits). */

void rule_old_hsm_type(struct checker *checker)
{
	if (!checker_require(checker, SHOWN_TYPE) || checker->cluster->type != HSM_TYPE_HSM1_MEDIUM)
		return;
	finding_begin(checker, NULL);
	say(checker, "The cluster uses the hsm1.medium HSM type, which AWS has deprecated.");
	advise(
	    checker, cluster_state_is_migrating(checker->cluster->state)
			 ? "A migration or rollback is already in progress. Wait for it to finish."
			 : "Migrate the cluster to hsm2m.medium. To see the steps, run 'localhsm "
			   "plan --to cluster' for this cluster.");
}

static void examine_algorithm(struct checker *checker, const struct key_record *key)
{
	const uint64_t bits = key->spec.size * (key->class == KEY_CLASS_SECRET ? 8 : 1);
	const bool is_short =
	    bits > 0 &&
	    ((key->spec.type == KEY_RSA && bits < RSA_BITS_MIN) ||
		(key->spec.type == KEY_GENERIC_SECRET && key->spec.size < SECRET_BYTES_MIN));

	if (!is_short && key->spec.type != KEY_DES3 && key->spec.type != KEY_DSA)
		return;
	finding_begin_key(checker, key);
	if (key->spec.type == KEY_GENERIC_SECRET)
		checker->severity = SEVERITY_ADVICE;
	if (is_short)
		say(checker,
		    "The key is only %u bits long, which is too short to protect new data.",
		    (unsigned)bits);
	else
		say(checker,
		    "The key uses the %s algorithm, which NIST no longer approves for protecting "
		    "new data.",
		    key->spec.type == KEY_DES3 ? "3DES" : "DSA");
	advise(checker,
	    "Ask user %s to create a replacement key. Use the old key only to decrypt or verify "
	    "existing data.",
	    key->owner);
}

void rule_retired_algorithm(struct checker *checker)
{
	checker_for_each_key(checker, ATTRIBUTE(KEY_TYPE), examine_algorithm);
}

bool finding_begin_if_expiring(
    struct checker *checker, const struct expiry_messages *messages, int64_t expires)
{
	char date[TIME_TEXT_SIZE];

	if (expires == 0)
		checker_note_missing(checker, "certificates", messages->unknown);
	if (expires == 0 || expires > checker->cluster->now + EXPIRY_NOTICE)
		return false;
	finding_begin(checker, NULL);
	say(checker, "%s The expiration date is %s.",
	    expires <= checker->cluster->now ? messages->expired : messages->expiring,
	    time_format(expires, "%Y-%m-%d", date));
	return true;
}

static void examine_certificate(
    struct checker *checker, const struct expiry_messages *messages, int64_t expires)
{
	if (!finding_begin_if_expiring(checker, messages, expires))
		return;
	if (checker->cluster->is_strict && expires <= checker->cluster->now) {
		checker->severity = SEVERITY_CRITICAL;
		say(checker, " Clients can't connect, because localhsm is in strict mode and "
			     "rejects expired certificates.");
	}
	advise(checker,
	    "You can't replace a cluster's certificate. A cluster that you restore from a "
	    "backup has the same certificate as the original. Create a new, empty cluster "
	    "instead, and migrate your keys to it. To see the steps, run 'localhsm plan <SOURCE> "
	    "<DESTINATION>'.");
}

void rule_certificate_expiry(struct checker *checker)
{
	static const struct expiry_messages certificate = {
	    "The cluster certificate is missing from the inventory or can't be parsed.",
	    "The cluster certificate has expired.",
	    "The cluster certificate is about to expire.",
	};
	static const struct expiry_messages ca = {
	    "A certificate in the cluster's CA chain is missing or can't be parsed.",
	    "A certificate in the cluster's CA chain has expired.",
	    "A certificate in the cluster's CA chain is about to expire.",
	};
	static const struct expiry_messages anchor = {
	    "A mutual TLS trust anchor is missing from the inventory or can't be parsed.",
	    "A mutual TLS trust anchor has expired.",
	    "A mutual TLS trust anchor is about to expire.",
	};
	const struct inventory *cluster = checker->cluster;

	if (!check_is_in_service(cluster))
		return;
	examine_certificate(checker, &certificate, cluster->certificate_expires);
	if (cluster->is_from_lists)
		checker_note_limit(
		    checker, "The inventory doesn't include the cluster's CA certificates.");
	else
		examine_certificate(checker, &ca, cluster->ca_expires);
	if (!checker_require(checker, SHOWN_ANCHORS))
		return;
	for (size_t i = 0; cluster->mtls_level == MTLS_NONE && i < cluster->n_anchors; i++) {
		if (finding_begin_if_expiring(checker, &anchor, cluster->anchors[i].expires))
			advise(checker, REPLACE_ANCHOR);
	}
}
