/*
 * This header declares the HSM's side of quorum authentication in Client SDK 3. Its quorum tokens
 * are called held tokens, because the HSM stores each token and its approvers. See
 * localhsm/held-token.h for the client's side.
 */
#ifndef LOCALHSM_PARTITION_QUORUM_HELD_TOKEN_H
#define LOCALHSM_PARTITION_QUORUM_HELD_TOKEN_H

#include "base/attributes.h"
#include "partition/partition.h"
#include "store/rows/held-token.h"

/*
 * Generates and stores a token. The caller sets 'username', 'service', and 'handle' in row->token.
 */
MUST_CHECK int partition_held_get(struct partition *partition,
    const struct partition_session *session, struct held_token_row *row, struct error *err);
/* Lists the tokens of all users. The caller frees *rows. */
MUST_CHECK int partition_held_list(const struct partition *partition,
    const struct partition_session *session, struct held_token_row **rows, size_t *count,
    struct error *err);
MUST_CHECK int partition_held_delete(struct partition *partition,
    const struct partition_session *session, unsigned id, struct error *err);
MUST_CHECK int partition_held_approve(struct partition *partition,
    const struct partition_session *session, const struct quorum_approval *approval,
    struct error *err);
/*
 * Finds the user's oldest quorum token that has enough approvals for the service, and appends it to
 * 'records'. Appends nothing if there is no such token.
 */
MUST_CHECK int partition_held_choose(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    struct bytes *records, struct error *err);
MUST_CHECK int partition_held_set_value(struct partition *partition,
    const struct partition_session *session, enum quorum_service service, unsigned value,
    const struct quorum_approval *approval, struct error *err);

/*
 * These two functions implement partition_check_approval() and partition_spend() for Client SDK 3
 * tokens.
 */
MUST_CHECK int partition_held_check(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    const struct quorum_approval *approval, struct error *err);
MUST_CHECK int partition_held_spend(struct partition *partition,
    const struct partition_session *session, const struct quorum_approval *approval,
    struct error *err);

#endif
