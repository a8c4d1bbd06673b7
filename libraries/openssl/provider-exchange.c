/*
 * This file implements ECDH key exchange for the provider. Its only purpose is to reject HSM keys.
 * Without it, OpenSSL's default provider would use the HSM key's ID as the private scalar and
 * compute a wrong secret. See provider-keyexch(7).
 */
#include "libraries/openssl/provider.h"

#define KEYEXCH(name, NAME)                                                                        \
	OSSL_FUNC_keyexch_##name(&software.keyexch[KIND_EC][OSSL_FUNC_KEYEXCH_##NAME])

/*
 * Returns the default provider's context directly, because key exchange needs no state of our own.
 */
static void *new_exchange(void *provider UNUSED)
{
	return KEYEXCH(newctx, NEWCTX)(software.provider);
}

static int begin(void *exchange, void *data, const OSSL_PARAM *params)
{
	const struct provided_key *key = data;
	struct error err = ERROR_INIT;

	if (key->is_in_hsm)
		return hsm_result(hsm_unsupported(&err, "ECDH", "Use the PKCS #11 library."), &err);
	return KEYEXCH(init, INIT)(exchange, key->software, params);
}

static int set_peer(void *exchange, void *data)
{
	const struct provided_key *key = data;

	return KEYEXCH(set_peer, SET_PEER)(exchange, key->software);
}

static const OSSL_PARAM *gettable(void *exchange, void *provider UNUSED)
{
	return KEYEXCH(gettable_ctx_params, GETTABLE_CTX_PARAMS)(exchange, software.provider);
}

static const OSSL_PARAM *settable(void *exchange, void *provider UNUSED)
{
	return KEYEXCH(settable_ctx_params, SETTABLE_CTX_PARAMS)(exchange, software.provider);
}

static const OSSL_DISPATCH functions[] = {
    FUNCTION(KEYEXCH_NEWCTX, new_exchange),
    FUNCTION(KEYEXCH_INIT, begin),
    FUNCTION(KEYEXCH_SET_PEER, set_peer),
    FUNCTION(KEYEXCH_GETTABLE_CTX_PARAMS, gettable),
    FUNCTION(KEYEXCH_SETTABLE_CTX_PARAMS, settable),
    UNWRAPPED(KEYEXCH_DERIVE),
    UNWRAPPED(KEYEXCH_DUPCTX),
    UNWRAPPED(KEYEXCH_FREECTX),
    UNWRAPPED(KEYEXCH_GET_CTX_PARAMS),
    UNWRAPPED(KEYEXCH_SET_CTX_PARAMS),
    {0},
};

const struct wrappers exchange_wrappers = {.by_kind = {[KIND_EC] = functions}};
