/* What the control plane knows of a cluster, and what a new cluster takes over from the source. */
#include "lab/plan/private.h"

#include "crypto/crypto.h"
#include "kms/kms.h"
#include "localhsm/resource.h"
#include "store/rows/estate.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HSMS_MIN 2                     /* the client uses only keys that are on two */
#define RUNBOOK_TAG "localhsm-migrate" /* by which a run finds its cluster again */

/* Without white space, which tools and terminals change. */
static int digest_certificate(const char *pem, struct plan_place *place, struct error *err)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct bytes text = BYTES_INIT;
	int rc;

	for (; *pem != '\0'; pem++) {
		if (!isspace((unsigned char)*pem))
			bytes_append_char(&text, *pem);
	}
	rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY)
				 : crypto_sha256(text.data, text.len, digest, err);
	for (size_t i = 0; rc == 0 && i < sizeof(digest); i++)
		(void)snprintf(place->certificate_sha256 + 2 * i, 3, "%02x", digest[i]);
	bytes_done(&text);
	return rc;
}

static int add_key_store(struct plan_side *side, const char *id, struct error *err)
{
	bytes_append_format(&side->key_stores, "%s%s", side->key_stores.len > 0 ? ", " : "", id);
	return bytes_failed(&side->key_stores) ? error_raise(err, ERR_MEMORY) : 0;
}

static int find_key_stores(
    struct store *store, struct plan_side *side, const struct plan_place *place, struct error *err)
{
	struct key_store *rows = NULL;
	size_t count = 0;
	int rc = key_store_list(store, place->region, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (strcmp(rows[i].cluster_id, place->cluster_id) == 0)
			rc = add_key_store(side, rows[i].id, err);
	}
	key_stores_free(rows, count);
	return rc;
}

int plan_read_place(
    struct store *store, struct plan_side *side, struct plan_place *place, struct error *err)
{
	const struct topology_cluster *cluster = &side->open.cluster;
	struct cluster_row row;
	bool found = false;
	int rc = store_cluster_get(store, cluster->cluster_id, &row, &found, err);

	if (rc != 0 || !found)
		return rc;
	memcpy(place->cluster_id, cluster->cluster_id, sizeof(place->cluster_id));
	place->type = cluster->type;
	place->mode = cluster->mode;
	place->n_hsms = cluster->n_hsms;
	place->is_twin = side->gaps.is_twin;
	side->retention_days = row.retention_days;
	memcpy(side->security_group, row.security_group, sizeof(side->security_group));
	if (row.cluster_certificate && !place->is_twin)
		rc = digest_certificate(row.cluster_certificate, place, err);
	cluster_row_done(&row);
	return rc == 0 ? find_key_stores(store, side, place, err) : rc;
}

/* AWS's own tags cannot be set. One place is kept for the runbook's tag. */
static int take_tags(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	size_t count = 0;
	int rc = store_tag_list(
	    estate_store(planner->estate), plan->source.cluster_id, &plan->tags, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		const char *key = plan->tags[i].key;

		if (strncasecmp(key, "aws:", strlen("aws:")) == 0 || strcmp(key, RUNBOOK_TAG) == 0)
			continue;
		if (plan->n_tags < RESOURCE_TAGS_MAX - 1)
			plan->tags[plan->n_tags++] = plan->tags[i];
		else
			planner->tally.tags_left++;
	}
	return rc;
}

static int choose_extra_hsm(struct planner *planner, struct error *err)
{
	struct hsm_row first;
	bool found = false;
	int rc = store_hsm_get(estate_store(planner->estate),
	    planner->source.open.cluster.hsms[0].hsm_id, &first, &found, err);

	if (rc == 0 && found)
		memcpy(planner->plan->extra_hsm_zone, first.zone, sizeof(first.zone));
	return rc;
}

int plan_shape_new_cluster(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	int rc = take_tags(planner, err);

	if (plan->destination.n_hsms < HSMS_MIN)
		plan->destination.n_hsms = HSMS_MIN;
	plan->retention_days = planner->source.retention_days;
	for (unsigned i = 0; i < STANDARD_SUBNETS && plan->n_subnets < PLAN_SUBNETS_MAX; i++)
		estate_standard_subnet_id(planner->estate, i, plan->subnets[plan->n_subnets++]);
	return rc == 0 && plan->kind == DESTINATION_NEW_CLONE ? choose_extra_hsm(planner, err) : rc;
}
