/* The next step after a refusal, where the engine's own hint names commands of cloudhsm-cli. */
#include "commands/sdk3/cloudhsm_mgmt_util/app.h"

static const struct {
	enum error_code code;
	const char *text;
} hints[] = {
    {ERR_USER_REQUIRED, "Run loginHSM first."},
    {ERR_ADMIN_REQUIRED, "Run logoutHSM, and log in as a CO."},
    {ERR_CRYPTO_USER_REQUIRED, "Run logoutHSM, and log in as a CU."},
    {ERR_ALREADY_LOGGED_IN, "Run logoutHSM first."},
    {ERR_NOT_ACTIVATED, "Run 'loginHSM PRECO admin password', and then changePswd."},
    {ERR_USER_LOCKED, "The user is locked. A CO unlocks the user with changePswd."},
    {ERR_USER_UNKNOWN, "See listUsers."},
    {ERR_MFA_REQUIRED, "Add -2fa and the path of a file."},
    {ERR_MFA_KEY, "Use the key that is registered for quorum."},
    {ERR_QUORUM_REQUIRED, "Run getToken, have the token signed, and run approveToken."},
    {ERR_QUORUM_FAILED, "Run getToken and approveToken in key_mgmt_util."},
    {ERR_QUORUM_SIGNATURE, "Each approver must be a registered CO, and sign the whole token file."},
    {ERR_QUORUM_PROOF, "Sign with the private key that belongs to the public key."},
    {ERR_QUORUM_TOKEN_LIMIT, "Delete tokens with delToken."},
};

void cmu_advise(struct error *err)
{
	for (size_t i = 0; i < ARRAY_LENGTH(hints); i++) {
		if (hints[i].code == err->code)
			error_advise(err, "%s", hints[i].text);
	}
}
