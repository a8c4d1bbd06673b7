/*
 * Stores Client SDK 3 quorum tokens. The HSM keeps each token, and the list of users who approved
 * it. Each row is protected by a MAC. Deleting a user also deletes that user's tokens.
 */
#ifndef LOCALHSM_STORE_ROWS_HELD_TOKEN_H
#define LOCALHSM_STORE_ROWS_HELD_TOKEN_H

#include "base/attributes.h"
#include "localhsm/held-token.h"
#include "store/rows/quorum.h"

struct held_token_row {
	/* token.id is the token ID that is shown to users. The token.login field is unused. */
	struct token_row token;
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
