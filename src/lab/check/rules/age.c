/* Rules about hardware, algorithms and certificates whose time is over. */
#include "lab/check/checker.h"

#include "base/time.h"
#include "localhsm/hsm-rules.h"

#define EXPIRY_NOTICE (90 * USEC_PER_DAY)
#define SECRET_BYTES_MIN 14 /* 112 bits */

void rule_old_hsm_type(struct checker *checker)
{
	if (!shows(checker, SHOWN_TYPE) || checker->cluster->type != HSM_TYPE_HSM1_MEDIUM)
		return;
	found(checker, NULL);
	say(checker, "The cluster's type is hsm1.medium, which AWS retires.");
	advise(checker, cluster_state_is_migrating(checker->cluster->state)
			    ? "A migration or its rollback is under way. Wait for its end."
			    : "Migrate it to hsm2m.medium. 'localhsm plan' shows how.");
}

static void judge_algorithm(struct checker *checker, const struct key_record *key)
{
	const uint64_t bits = key->spec.size * (key->class == KEY_CLASS_SECRET ? 8 : 1);
	const bool is_short =
	    bits > 0 &&
	    ((key->spec.type == KEY_RSA && bits < RSA_BITS_MIN) ||
		(key->spec.type == KEY_GENERIC_SECRET && key->spec.size < SECRET_BYTES_MIN));

	if (!is_short && key->spec.type != KEY_DES3 && key->spec.type != KEY_DSA)
		return;
	found_key(checker, key);
	if (key->spec.type == KEY_GENERIC_SECRET)
		checker->severity = SEVERITY_ADVICE;
	if (is_short)
		say(checker, "The key has only %u bits.", (unsigned)bits);
	else
		say(checker, "The key is for %s, which is retired.",
		    key->spec.type == KEY_DES3 ? "3DES" : "DSA");
	advise(checker, "Have %s replace it, and keep it only for data that it has protected.",
	    key->owner);
}

void rule_retired_algorithm(struct checker *checker)
{
	for_each_key(checker, ATTRIBUTE(KEY_TYPE), judge_algorithm);
}

bool found_expiry(struct checker *checker, const char *what, int64_t expires)
{
	char date[TIME_TEXT_SIZE];

	if (expires == 0)
		not_checked(checker, "certificates",
		    pool_format(
			&checker->scratch, "%s is not in the lists, or cannot be read.", what));
	if (expires == 0 || expires > checker->cluster->now + EXPIRY_NOTICE)
		return false;
	found(checker, NULL);
	say(checker, "%s %s on %s.", what, expires <= checker->cluster->now ? "expired" : "expires",
	    time_format(expires, "%Y-%m-%d", date));
	return true;
}

static void judge_certificate(struct checker *checker, const char *what, int64_t expires)
{
	if (!found_expiry(checker, what, expires))
		return;
	if (checker->cluster->is_strict && expires <= checker->cluster->now) {
		checker->severity = SEVERITY_CRITICAL;
		say(checker, " Strict mode refuses to connect.");
	}
	advise(checker,
	    "A cluster and its clones keep their certificate. Migrate the keys to a new "
	    "cluster; 'localhsm plan' shows how.");
}

void rule_certificate_expiry(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!is_in_service(cluster))
		return;
	judge_certificate(checker, "The cluster's certificate", cluster->certificate_expires);
	if (cluster->is_from_lists)
		cannot_check(checker, "Lists do not show the certificate of the cluster's CA.");
	else
		judge_certificate(
		    checker, "The certificate of the cluster's CA", cluster->ca_expires);
	if (!shows(checker, SHOWN_ANCHORS))
		return;
	for (size_t i = 0; cluster->mtls_level == MTLS_NONE && i < cluster->n_anchors; i++) {
		if (found_expiry(checker, "A trust anchor", cluster->anchors[i].expires))
			advise(checker, REPLACE_ANCHOR);
	}
}
