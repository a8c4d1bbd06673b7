/*
 * Converts ECDSA signatures between the raw form that HSMs use (r followed by s) and DER (RFC 3279,
 * section 2.2.3).
 */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "localhsm/ecdsa.h"

#include <openssl/bn.h>
#include <openssl/ec.h>

#define ORDER_MAX 66 /* length in bytes of the order of P-521, the largest curve */

bool crypto_ecdsa_halves(
    const unsigned char *der, size_t len, size_t width, struct bytes *signature)
{
	unsigned char halves[2 * ORDER_MAX];
	ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &der, (long)len);
	/* Compare the lengths, because the parser ignores trailing bytes and accepts some BER. */
	bool ok = pair && i2d_ECDSA_SIG(pair, NULL) == (long)len && width <= ORDER_MAX &&
		  BN_bn2binpad(ECDSA_SIG_get0_r(pair), halves, (int)width) == (int)width &&
		  BN_bn2binpad(ECDSA_SIG_get0_s(pair), halves + width, (int)width) == (int)width;

	if (ok)
		bytes_append(signature, halves, 2 * width);
	ECDSA_SIG_free(pair);
	return ok;
}

unsigned char *crypto_ecdsa_der(const unsigned char *halves, size_t width, size_t *len)
{
	BIGNUM *r = BN_bin2bn(halves, (int)width, NULL);
	BIGNUM *s = BN_bin2bn(halves + width, (int)width, NULL);
	ECDSA_SIG *pair = ECDSA_SIG_new();
	unsigned char *der = NULL;
	int der_len = -1;

	if (r && s && pair && ECDSA_SIG_set0(pair, r, s) == 1) {
		r = s = NULL; /* 'pair' now owns both numbers */
		der_len = i2d_ECDSA_SIG(pair, &der);
	}
	ECDSA_SIG_free(pair);
	BN_free(r);
	BN_free(s);
	*len = der_len > 0 ? (size_t)der_len : 0;
	return der_len > 0 ? der : NULL;
}

int crypto_ecdsa_to_der(const void *halves, size_t len, struct bytes *der, struct error *err)
{
	size_t der_len = 0;
	unsigned char *made = crypto_ecdsa_der(halves, len / 2, &der_len);

	if (!made)
		return error_raise(err, ERR_MEMORY);
	bytes_append(der, made, der_len);
	OPENSSL_free(made);
	return bytes_failed(der) ? error_raise(err, ERR_MEMORY) : 0;
}

int crypto_ecdsa_from_der(
    const void *der, size_t len, size_t width, struct bytes *halves, struct error *err)
{
	return crypto_ecdsa_halves(der, len, width, halves) ? 0 : error_raise(err, ERR_SIGNATURE);
}
