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
	"This table shows which key types you can generate, unwrap, import, or replicate. With "
	"cloudhsm-cli, you can unwrap 3DES keys, but you can't generate them or encrypt with them. "
	"Since 2024-01-01, clusters in FIPS mode have rejected 3DES key generation and encryption "
	"from any client. The supported EC curves are listed later on this page. The supported "
	"ML-DSA parameter sets are ML-DSA-44, ML-DSA-65, and ML-DSA-87."},
    [POLICY_WRAPPING] = {"Wrapping and unwrapping",
	"This table shows which mechanisms the 'key wrap' and 'key unwrap' commands support."},
    [POLICY_SIGNING] = {"Signing and verifying",
	"This table shows which mechanisms the 'crypto sign' and 'crypto verify' commands support. "
	"The restriction on weak hash functions, which is described below, applies only to "
	"signing."},
    [POLICY_CHANGES] = {"Changing attributes",
	"This table shows the attributes that 'key set-attribute' can change on only some HSM "
	"types. You can change the 'extractable' attribute only from true to false."},
    [POLICY_CLUSTER] = {"Cluster policies",
	"This table shows which clusters support mutual TLS, the 'cluster' quorum service, and "
	"certificate storage."},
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
	man_sentences("A hash function is too weak for a key if its security strength, as defined "
		      "in NIST SP 800-57 Part 1, is lower than the strength of the key's curve. If "
		      "the cluster doesn't allow weak hash functions, 'crypto sign ecdsa' fails, "
		      "and the client log explains why. AWS's client has enforced this rule since "
		      "version 5.16, which was released on 2025-05-01. To turn off the check, run "
		      "'configure-cli --enable-ecdsa-with-weak-hash-function'.",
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
	    "This table shows the capacity of one HSM and the key sizes that it accepts. A key "
	    "pair counts as two keys. Token keys are stored on every HSM in the cluster. A session "
	    "key is stored on the first HSM that has space for it, and counts toward that HSM's "
	    "limit until the user logs out. An RSA key whose public exponent is even or below the "
	    "minimum is rejected with error 606 (PUBLIC_EXPONENT). A key with an unsupported size "
	    "is rejected with error 523 (KEY_SIZE). If the unwrapped data isn't a valid key, "
	    "unwrapping fails with error 601 (UNWRAP_FAILED).",
	    out);
	bytes_append_text(out, ".Bl -column \"smallest public exponent\""
			       " \"2048 to 4096 by 256\" \"2048 to 4096 by 256\"\n"
			       ".It \\& Ta Em hsm1.medium Ta Em hsm2m.medium\n");
	put_number("keys", old->keys, new->keys, out);
	put_number("asymmetric keys", old->asymmetric_keys, new->asymmetric_keys, out);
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
	    ".Dd " MAN_DATE "\n"
	    ".Dt LOCALHSM-POLICY 7\n"
	    MAN_PROLOGUE_END
	    ".Sh NAME\n"
	    ".Nm localhsm-policy\n"
	    ".Nd keys, mechanisms, and limits for each HSM type and cluster mode\n"
	    ".Sh DESCRIPTION\n");
	man_sentences(
	    "The HSM type is either hsm1.medium or hsm2m.medium. Both types support FIPS mode, and "
	    "hsm2m.medium also supports NON_FIPS mode. The tables on this page show what each "
	    "combination allows. A date range in a table includes its first and last days. "
	    "localhsm compares these dates with the simulated clock, in UTC. An operation that "
	    "isn't allowed usually fails with error 522 (POLICY).",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences("AWS stopped creating hsm1.medium clusters in April 2025, and retired that "
		      "HSM type on 2026-03-31. You can still create these clusters in localhsm, so "
		      "that you can rehearse a migration.",
	    &page);
	bytes_append_text(&page, ".Pp\n");
	man_sentences(
	    "Three entries in the tables are unconfirmed. localhsm assumes that hsm1.medium can "
	    "still unwrap 3DES keys, that hsm2m.medium rejects 3DES keys in FIPS mode, and that "
	    "hsm2m.medium can store DSA keys. The minimum size of a generic secret on hsm2m.medium "
	    "in FIPS mode is also uncertain: AWS is known to reject 1 byte and to accept 16 bytes. "
	    "localhsm therefore refuses to generate 1 byte, and strict mode also rejects 2 to 15 "
	    "bytes. All other entries come from AWS's documentation.",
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
