/*
 * Compares the mutual TLS settings of two clusters. Trust anchors are matched by certificate,
 * because a replaced certificate can reuse a reference. No commands are suggested: registering a
 * trust anchor requires a certificate file, and the other changes can lock clients out.
 */
#include "lab/compare/private.h"

#include "store/rows/quorum.h"

#include <stdio.h>
#include <string.h>

/* A CA certificate that is a trust anchor on at least one of the two clusters. */
struct anchor {
	const char *certificate; /* In PEM format, as normalized by the HSMs. */
	/*
	 * The certificate's reference number on the source cluster. If only the destination cluster
	 * has the certificate, this is its reference number there.
	 */
	unsigned reference;
	size_t hsms[SIDES]; /* Number of HSMs in each cluster that have the certificate. */
};

struct anchors {
	struct anchor *items;
	size_t count;
};

static struct anchor *find_or_add(
    struct pool *pool, struct anchors *anchors, const struct anchor_row *row)
{
	struct anchor *added;

	for (size_t i = 0; !pool->failed && i < anchors->count; i++) {
		if (strcmp(anchors->items[i].certificate, row->certificate) == 0)
			return &anchors->items[i];
	}
	added = POOL_ADD(pool, anchors->items, anchors->count);
	*added = (struct anchor){pool_text(pool, row->certificate), row->reference, {0}};
	return added;
}

static int read_anchors(
    struct compare *compare, enum side side, struct anchors *anchors, struct error *err)
{
	const struct inventory *cluster = &compare->sides[side].cluster;
	int rc = 0;

	for (size_t hsm = 0; rc == 0 && hsm < cluster->n_partitions; hsm++) {
		struct anchor_row *rows = NULL;
		size_t count = 0;

		rc = store_anchor_list(
		    cluster->store, cluster->partitions[hsm].row.id, &rows, &count, err);
		for (size_t i = 0; rc == 0 && i < count; i++)
			find_or_add(&compare->pool, anchors, &rows[i])->hsms[side]++;
		anchor_rows_free(rows, count);
	}
	return rc == 0 ? pool_check(&compare->pool, err) : rc;
}

static bool is_on_every_hsm(
    const struct compare *compare, const struct anchor *anchor, enum side side)
{
	return anchor->hsms[side] == compare->sides[side].cluster.n_partitions;
}

static const char *presence(
    const struct compare *compare, const struct anchor *anchor, enum side side)
{
	if (anchor->hsms[side] == 0)
		return "absent";
	return is_on_every_hsm(compare, anchor, side) ? "present" : "inconsistent";
}

static const char *explain_anchor(const struct anchor *anchor)
{
	if (anchor->hsms[SIDE_DESTINATION] == 0)
		return "The destination doesn't trust this CA certificate, so it rejects mutual "
		       "TLS connections from clients whose certificates were issued by this CA. To "
		       "get the certificate, run 'cluster mtls list-trust-anchors' on the source. "
		       "Then add the certificate to the destination with 'cluster mtls "
		       "register-trust-anchor'";
	if (anchor->hsms[SIDE_SOURCE] == 0)
		return "Only the destination trusts this CA certificate. Deregistering the trust "
		       "anchor would lock out mutual TLS clients that use a certificate issued by "
		       "this CA";
	return "Some HSMs are missing this trust anchor. Run 'localhsm check' to see how to repair "
	       "the cluster";
}

static void compare_anchor(struct compare *compare, const struct anchor *anchor)
{
	char name[sizeof("0xffffffff")];
	const struct difference difference = {
	    .kind = DIFFERENCE_TRUST_ANCHOR,
	    .name = name,
	    .source = presence(compare, anchor, SIDE_SOURCE),
	    .destination = presence(compare, anchor, SIDE_DESTINATION),
	    .reason = explain_anchor(anchor),
	};

	(void)snprintf(name, sizeof(name), "0x%02x", anchor->reference);
	if (!is_on_every_hsm(compare, anchor, SIDE_SOURCE) ||
	    !is_on_every_hsm(compare, anchor, SIDE_DESTINATION))
		compare_add(compare, &difference);
}

static void compare_enforcement(struct compare *compare)
{
	const enum mtls_level source = compare->sides[SIDE_SOURCE].cluster.mtls_level;
	const enum mtls_level destination = compare->sides[SIDE_DESTINATION].cluster.mtls_level;
	const struct difference difference = {
	    .kind = DIFFERENCE_MTLS,
	    .name = "enforcement",
	    .source = mtls_level_name(source),
	    .destination = mtls_level_name(destination),
	    .reason = "Enforcing mutual TLS locks out every client that has no trusted "
		      "certificate. Before you run 'cluster mtls set-enforcement', make sure that "
		      "every client has a certificate from a trusted CA",
	};

	/*
	 * A local replica of a cluster never enforces mutual TLS, even if the original cluster
	 * does. To avoid a false difference, don't compare a replica with its original or with its
	 * own simulated clone.
	 */
	if (compare->has_other_keys || compare_has_rehearsed_clone(compare) ||
	    !compare_knows(compare, SHOWN_MTLS))
		return;
	if (source != destination || source == MTLS_INCONSISTENT)
		compare_add(compare, &difference);
}

int compare_mtls(struct compare *compare, struct error *err)
{
	struct anchors anchors = {NULL, 0};
	int rc = 0;

	for (enum side side = SIDE_SOURCE;
	     rc == 0 && side < SIDES && compare_knows(compare, SHOWN_ANCHORS); side++)
		rc = read_anchors(compare, side, &anchors, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < anchors.count; i++)
		compare_anchor(compare, &anchors.items[i]);
	compare_enforcement(compare);
	return 0;
}
