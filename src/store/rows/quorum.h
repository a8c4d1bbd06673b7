/* Stores an HSM's quorum tokens and mutual TLS trust anchors. Each row is protected by a MAC. */
#ifndef LOCALHSM_STORE_ROWS_QUORUM_H
#define LOCALHSM_STORE_ROWS_QUORUM_H

#include "base/attributes.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"
#include "store/store.h"

/*
 * Size of one token's record in a quorum token file. The record's format is defined in
 * src/partition.
 */
#define TOKEN_RECORD_LEN 80

/* A quorum token. It is deleted automatically when the login that generated it ends. */
struct token_row {
	int64_t id, login;
	enum quorum_service service;
	uint64_t handle; /* Handle of the key, or 0 if the token is for an admin operation */
	char username[USERNAME_MAX + 1];
	int64_t created; /* Creation time from store_monotonic_now() */
	unsigned char record[TOKEN_RECORD_LEN];
	/*
	 * True if the process that generated the token is still running. This field is computed
	 * when the row is read.
	 */
	bool is_alive;
};
MUST_CHECK int store_token_add(
    struct store *store, int64_t partition, const struct token_row *row, struct error *err);
/* Lists the quorum tokens in creation order. The caller must free *rows. */
MUST_CHECK int store_token_list(struct store *store, int64_t partition, struct token_row **rows,
    size_t *count, struct error *err);
/*
 * Gets the number of quorum tokens and the creation time of the oldest one, without loading the
 * tokens.
 */
MUST_CHECK int store_token_count(
    struct store *store, int64_t partition, size_t *count, int64_t *oldest, struct error *err);
MUST_CHECK int store_token_remove(struct store *store, int64_t id, struct error *err);

struct anchor_row {
	unsigned reference;
	char *certificate; /* CA certificate in PEM format */
};
/* Frees an array of trust anchors. 'rows' may be NULL. */
void anchor_rows_free(struct anchor_row *rows, size_t count);
MUST_CHECK int store_anchor_add(
    struct store *store, int64_t partition, const struct anchor_row *row, struct error *err);
/* Lists the trust anchors, sorted by reference number. Free the result with anchor_rows_free(). */
MUST_CHECK int store_anchor_list(struct store *store, int64_t partition, struct anchor_row **rows,
    size_t *count, struct error *err);
MUST_CHECK int store_anchor_remove(
    struct store *store, int64_t partition, unsigned reference, struct error *err);

#endif
