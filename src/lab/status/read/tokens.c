/* Reads the quorum tokens that are stored on a cluster's HSMs. */
#include "lab/status/read/private.h"

#include "store/rows/held-token.h"

#include <stdlib.h>
#include <string.h>

static bool is_same(const struct status_token *a, const struct status_token *b)
{
	return a->cluster == b->cluster && a->service == b->service &&
	       a->key_reference == b->key_reference && a->is_sdk3 == b->is_sdk3 &&
	       strcmp(a->username, b->username) == 0;
}

/*
 * Adds a quorum token to the status, unless an equivalent token is already listed. The caller must
 * set the token's cluster and any fields that are specific to Client SDK 3. This function fills in
 * the other fields from 'row'.
 */
static void add_token(struct status *status, const struct partition *hsm,
    const struct token_row *row, struct status_token token)
{
	SET_TEXT(token.username, row->username);
	token.service = row->service;
	token.key_reference = row->handle;
	token.expires = status->now + partition_token_left(hsm, row);
	for (size_t i = 0; i < status->n_tokens; i++) {
		if (is_same(&status->tokens[i], &token))
			return;
	}
	*POOL_ADD(&status->pool, status->tokens, status->n_tokens) = token;
}

static int add_tokens_of(struct status *status, const struct status_cluster *cluster,
    const struct partition *hsm, struct error *err)
{
	struct token_row *rows = NULL;
	struct held_token_row *held = NULL;
	size_t count = 0, n_held = 0;
	int rc = store_token_list(hsm->store, hsm->row.id, &rows, &count, err);

	if (rc == 0)
		rc = store_held_token_list(hsm->store, hsm->row.id, &held, &n_held, err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].is_alive && partition_token_left(hsm, &rows[i]) > 0)
			add_token(status, hsm, &rows[i], (struct status_token){.cluster = cluster});
	}
	for (size_t i = 0; rc == 0 && i < n_held; i++)
		add_token(status, hsm, &held[i].token,
		    (struct status_token){.cluster = cluster,
			.is_sdk3 = true,
			.approvals = (unsigned)held[i].approvers.count});
	free(rows);
	free(held);
	return rc;
}

int status_add_tokens(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < inventory->n_hsms; i++) {
		struct partition hsm;

		if (inventory->hsms[i].state != HSM_ACTIVE || inventory->hsms[i].partition == 0)
			continue;
		rc = partition_open(collector->store, inventory->hsms[i].partition, &hsm, err);
		if (rc == 0)
			rc = add_tokens_of(collector->status, cluster, &hsm, err);
	}
	return rc;
}
