/* Prints localhsm-policy(7) in mdoc, from the tables of what HSM types and modes allow. */
#include "base/bytes.h"
#include "base/time.h"
#include "cli/man/man.h"
#include "cli/man/text.h"
#include "crypto/crypto.h"
#include "localhsm/key.h"
#include "partition/rules/policy.h"

#include <inttypes.h>
#include <stdio.h>

/* The columns of the page's tables: the kinds of cluster that there are. */
static const struct {
	enum hsm_type type;
	enum cluster_mode mode;
} kinds[] = {
    {HSM_TYPE_HSM1_MEDIUM, CLUSTER_MODE_FIPS},
    {HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_FIPS},
    {HSM_TYPE_HSM2M_MEDIUM, CLUSTER_MODE_NON_FIPS},
};

static const struct {
	const char *title, *text;
} groups[POLICY_GROUPS] = {
    [POLICY_KEYS] = {"Keys",
	"Which keys can be generated, unwrapped, imported or replicated. cloudhsm-cli can unwrap "
	"3DES keys, but cannot generate them or encrypt with them. Clusters in FIPS mode have "
	"refused both since 2024-01-01. EC keys are on the curves of the table below, ML-DSA keys "
	"are ML-DSA-44, ML-DSA-65 or ML-DSA-87."},
    [POLICY_WRAPPING] = {"Wrapping and unwrapping",
	"Which mechanisms key wrap and key unwrap support."},
    [POLICY_SIGNING] = {"Signing and verifying",
	"Which mechanisms crypto sign and crypto verify support. A weak hash matters for crypto "
	"sign only: see below."},
    [POLICY_CHANGES] = {"Changing attributes",
	"Which attributes key set-attribute can change where HSM types differ. extractable can "
	"only become false."},
    [POLICY_CLUSTER] = {"Policies of the cluster",
	"What cluster mtls and the cluster service of quorum token-sign can do."},
};

static void put_date(const char *prefix, int64_t second, struct bytes *out)
{
	char date[TIME_TEXT_SIZE];

	time_format(second * USEC_PER_SEC, "%F", date);
	bytes_append_text(out, prefix);
	man_escape(date, out);
}

static void put_span(struct policy_span span, struct bytes *out)
{
	if (span.from == POLICY_NEVER)
		bytes_append_text(out, "no");
	else if (span.from != POLICY_ALWAYS)
		put_date("from ", span.from, out);
	else if (span.until != POLICY_NEVER)
		put_date("to ", span.until - 1, out);
	else
		bytes_append_text(out, "yes");
}

/* Type and mode are two lines, so that the table fits on 80 columns. */
static void put_kinds(struct bytes *out)
{
	bytes_append_text(out,
	    ".Bl -column \"Quorum service cluster\" \"to 2023-12-31\" \"from 2026-09-01\""
	    " \"NON_FIPS\"\n.It \\&");
	for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++)
		bytes_append_format(
		    out, " Ta Em %s", kinds[i].type == HSM_TYPE_HSM1_MEDIUM ? "hsm1" : "hsm2m");
	bytes_append_text(out, "\n.It \\&");
	for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++)
		bytes_append_format(out, " Ta Em %s", cluster_mode_name(kinds[i].mode));
	bytes_append_char(out, '\n');
}

static void print_group(enum policy_group group, struct bytes *out)
{
	bytes_append_format(out, ".Ss %s\n", groups[group].title);
	man_sentences(groups[group].text, out);
	put_kinds(out);
	for (enum policy_item item = 0; item < POLICY_COUNT; item++) {
		if (policy_group(item) != group)
			continue;
		bytes_append_text(out, ".It ");
		man_argument(policy_name(item), out);
		for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
			bytes_append_text(out, " Ta ");
			put_span(policy_span(item, kinds[i].type, kinds[i].mode), out);
		}
		bytes_append_char(out, '\n');
	}
	bytes_append_text(out, ".El\n");
}

static const char *weakest_hash(enum key_curve curve)
{
	for (enum hash_function hash = HASH_SHA1; hash <= HASH_SHA512; hash++) {
		if (crypto_hash_strength(hash) >= key_curve_rows[curve].strength)
			return hash_function_name(hash);
	}
	return "none";
}

static void print_weak_hashes(struct bytes *out)
{
	bytes_append_text(out, ".Ss Weak hashes in ECDSA\n");
	man_sentences(
	    "A hash function is weak for a key if its security strength (SP 800-57 part 1) is less "
	    "than that of the key's curve. Where the policy does not allow it, crypto sign ecdsa "
	    "is refused, and the client log says why; the client has done so since version 5.16 "
	    "of 2025-05-01. configure-cli --enable-ecdsa-with-weak-hash-function allows it anyway.",
	    out);
	bytes_append_text(out, ".Bl -column \"secp224r1\" \"strength\" \"weakest hash\"\n"
			       ".It Em curve Ta Em strength Ta Em weakest hash\n");
	for (enum key_curve curve = CURVE_NONE + 1; curve < KEY_CURVES; curve++) {
		if (curve != CURVE_ED25519)
			bytes_append_format(out, ".It %s Ta %u bits Ta %s\n", key_curve_name(curve),
			    key_curve_rows[curve].strength, weakest_hash(curve));
	}
	bytes_append_text(out, ".El\n");
}

static void put_number(const char *name, uint64_t on_hsm1, uint64_t on_hsm2m, struct bytes *out)
{
	bytes_append_format(out, ".It %s Ta %" PRIu64 " Ta %" PRIu64 "\n", name, on_hsm1, on_hsm2m);
}

/* "16 to 32 by 8" */
static void put_sizes(const struct hsm_sizes *sizes, struct bytes *out)
{
	bytes_append_format(out, " Ta %" PRIu32, sizes->min);
	if (sizes->max != sizes->min)
		bytes_append_format(out, " to %" PRIu32, sizes->max);
	if (sizes->max != sizes->min && sizes->step != 1)
		bytes_append_format(out, " by %" PRIu32, sizes->step);
}

static void put_size_row(const char *name, const struct hsm_sizes *on_hsm1,
    const struct hsm_sizes *on_hsm2m, struct bytes *out)
{
	bytes_append_format(out, ".It %s", name);
	put_sizes(on_hsm1, out);
	put_sizes(on_hsm2m, out);
	bytes_append_char(out, '\n');
}

static void print_limits(struct bytes *out)
{
	const struct hsm_limits *old = hsm_limits(HSM_TYPE_HSM1_MEDIUM);
	const struct hsm_limits *new = hsm_limits(HSM_TYPE_HSM2M_MEDIUM);

	bytes_append_text(out, ".Ss Limits\n");
	man_sentences(
	    "The capacity of one HSM, and the key sizes that it accepts. A pair counts as two "
	    "keys. Token keys are on every HSM of a cluster. A session key is on one HSM, the "
	    "first that has room for it, and counts there until its login ends. The public "
	    "exponent of an RSA key is odd: a key with an even exponent, or one below the "
	    "minimum, is refused with error 606, PUBLIC_EXPONENT, and a key of another size with "
	    "error 523, KEY_SIZE. If unwrapping yields no key at all, the error is 601, "
	    "UNWRAP_FAILED.",
	    out);
	bytes_append_text(out, ".Bl -column \"smallest public exponent\""
			       " \"2048 to 4096 by 256\" \"2048 to 4096 by 256\"\n"
			       ".It \\& Ta Em hsm1.medium Ta Em hsm2m.medium\n");
	put_number("keys", old->keys, new->keys, out);
	put_number("of them asymmetric", old->asymmetric_keys, new->asymmetric_keys, out);
	put_number("users", old->users, new->users, out);
	put_size_row("AES key, bytes", &old->aes, &new->aes, out);
	put_size_row("3DES key, bytes", &old->des3, &new->des3, out);
	put_size_row("generic secret, bytes", &old->generic_secret, &new->generic_secret, out);
	put_size_row("RSA modulus, bits", &old->rsa, &new->rsa, out);
	put_number("smallest public exponent", old->rsa_exponent_min, new->rsa_exponent_min, out);
	bytes_append_text(out, ".El\n");
}

int main(void)
{
	struct bytes page = BYTES_INIT;
	int rc;

	bytes_append_text(&page,
	    ".Dd " MAN_DATE "\n.Dt LOCALHSM-POLICY 7\n.Os\n.Sh NAME\n.Nm localhsm-policy\n"
	    ".Nd what HSM types and modes allow, and since when\n.Sh DESCRIPTION\n");
	man_sentences(
	    "An HSM is of type hsm1.medium or hsm2m.medium, and its cluster runs in FIPS mode or, "
	    "with hsm2m.medium only, in NON_FIPS mode. The tables say what each of these allows. "
	    "Dates are days of the estate's clock, in UTC, and include the named day. What is not "
	    "allowed is refused, in most cases with error 522, POLICY.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "AWS stopped creating hsm1.medium clusters in April 2025, and retired the type on "
	    "2026-03-31. localhsm still creates them, so that you can rehearse migrating from "
	    "them.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "Three entries are guesses: that 3DES keys can still be unwrapped on hsm1.medium, that "
	    "hsm2m.medium refuses them in FIPS mode, and that it keeps DSA keys. In FIPS mode, "
	    "hsm2m.medium is known to refuse a generic secret of 1 byte, and to make one of 16; "
	    "strict mode refuses fewer than 16. AWS documents the rest.",
	    &page);
	for (enum policy_group group = 0; group < POLICY_GROUPS; group++)
		print_group(group, &page);
	print_weak_hashes(&page);
	print_limits(&page);
	bytes_append_text(&page, ".Sh SEE ALSO\n.No cloudhsm\\-cli Ns (1) ,\n"
				 ".No localhsm Ns (1) ,\n.No localhsm\\-errors Ns (7)\n");
	rc = bytes_failed(&page) || fwrite(page.data, 1, page.len, stdout) != page.len;
	bytes_done(&page);
	return rc || fflush(stdout) != 0;
}
