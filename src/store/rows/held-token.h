/* Rows of tokens that an HSM holds with their approvers. Each has a MAC, and goes with its user. */
#ifndef LOCALHSM_STORE_ROWS_HELD_TOKEN_H
#define LOCALHSM_STORE_ROWS_HELD_TOKEN_H

#include "base/attributes.h"
#include "localhsm/held-token.h"
#include "store/rows/quorum.h"

struct held_token_row {
	struct token_row token; /* id is the number that users see; there is no login */
	struct token_approvers approvers;
};
/* Adds the row, or replaces the one with that id. */
MUST_CHECK int store_held_token_put(
    struct store *store, int64_t partition, const struct held_token_row *row, struct error *err);
/* In order of id. *rows is for free(). */
MUST_CHECK int store_held_token_list(struct store *store, int64_t partition,
    struct held_token_row **rows, size_t *count, struct error *err);
MUST_CHECK int store_held_token_remove(
    struct store *store, int64_t partition, int64_t id, struct error *err);

#endif
