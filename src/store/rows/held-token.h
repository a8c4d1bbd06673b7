/*
 * Stores quorum tokens that an HSM keeps together with their approvals. Each row is protected by a
 * MAC, and is deleted when its user is deleted.
 */
#ifndef LOCALHSM_STORE_ROWS_HELD_TOKEN_H
#define LOCALHSM_STORE_ROWS_HELD_TOKEN_H

#include "base/attributes.h"
#include "localhsm/held-token.h"
#include "store/rows/quorum.h"

struct held_token_row {
	struct token_row token; /* token.id is the ID that users see. token.login is unused. */
	struct token_approvers approvers;
};
/* Inserts a token, or updates the approvers of the existing token that has the same ID. */
MUST_CHECK int store_held_token_put(
    struct store *store, int64_t partition, const struct held_token_row *row, struct error *err);
/* Lists the tokens, sorted by ID. The caller must free *rows. */
MUST_CHECK int store_held_token_list(struct store *store, int64_t partition,
    struct held_token_row **rows, size_t *count, struct error *err);
MUST_CHECK int store_held_token_remove(
    struct store *store, int64_t partition, int64_t id, struct error *err);

#endif
