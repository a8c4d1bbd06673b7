/*
 * Quorum as Client SDK 3 has it. An HSM holds a token for a user, across logins, and notes who has
 * approved it. The user's next request that needs the approvals uses the token up.
 */
#ifndef LOCALHSM_HELD_TOKEN_H
#define LOCALHSM_HELD_TOKEN_H

#include "base/attributes.h"
#include "localhsm/quorum.h"

#include <stddef.h>
#include <stdint.h>

struct bytes;

#define TOKEN_APPROVERS_MAX 20

struct token_approvers {
	char names[TOKEN_APPROVERS_MAX][USERNAME_MAX + 1];
	size_t count;
};

struct held_token {
	unsigned id;
	enum quorum_service service;
	uint64_t key_reference; /* key services */
	char username[USERNAME_MAX + 1];
	uint64_t seconds; /* until the HSM may drop it to make room; it can be used after that */
	unsigned required;
	struct token_approvers approvers;
};

/*
 * Each HSM makes a token for the user, who must be the one that is logged in. What approvers sign is
 * appended to file. *token is that of the first HSM. ERR_USER_NOT_SELF, ERR_QUORUM_OFF,
 * ERR_QUORUM_TOKEN_LIMIT.
 */
MUST_CHECK int held_token_get(struct connection *connection, const char *username,
    enum quorum_service service, uint64_t key_reference, struct bytes *file,
    struct held_token *token, struct error *err);
/* Those of the first HSM, oldest first. *tokens is for free(). */
MUST_CHECK int held_token_list(
    struct connection *connection, struct held_token **tokens, size_t *count, struct error *err);
/* Deletes a token of the user who is logged in; id 0: all of them. ERR_TOKEN_UNKNOWN. */
MUST_CHECK int held_token_delete(struct connection *connection, unsigned id, struct error *err);

/*
 * Reads an approval file, and the token and signatures that it names. *approval is for
 * quorum_approval_free. ERR_FILE_READ, ERR_APPROVAL_FILE.
 */
MUST_CHECK int approval_file_read(
    const char *path, struct quorum_approval **approval, struct error *err);
/* Adds the signers to the token's approvers. ERR_TOKEN_UNKNOWN, ERR_QUORUM_SIGNATURE. */
MUST_CHECK int held_token_approve(
    struct connection *connection, const struct quorum_approval *approval, struct error *err);

/*
 * The user's oldest token for the service that has enough approvals, for any function that takes an
 * approval; NULL if there is none. *approval is for quorum_approval_free.
 */
MUST_CHECK int held_approval(struct connection *connection, enum quorum_service service,
    uint64_t key_reference, struct quorum_approval **approval, struct error *err);

/*
 * As quorum_set_value, with a held token. A quorum cannot be turned off. ERR_QUORUM_ORDER if the
 * value of QUORUM_QUORUM would be, or for a change of QUORUM_USER is, below that of QUORUM_USER.
 */
MUST_CHECK int held_quorum_set_value(
    struct connection *connection, enum quorum_service service, unsigned value, struct error *err);

#endif
