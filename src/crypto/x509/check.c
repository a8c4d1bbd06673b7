/* Validates a cluster's certificate and its trust anchor. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "crypto/x509/certificate.h"

#include <string.h>

#define CHAIN_MAX 4           /* maximum number of certificates in a trust anchor */
#define CHAIN_BYTES_MAX 16384 /* maximum size of a trust anchor in PEM format */

static bool is_sha2_signed(X509 *certificate)
{
	int digest = NID_undef, algorithm = NID_undef;

	if (X509_get_signature_info(certificate, &digest, &algorithm, NULL, NULL) != 1)
		return false;
	if (algorithm != NID_rsaEncryption && algorithm != NID_rsassaPss &&
	    algorithm != NID_X9_62_id_ecPublicKey)
		return false;
	return digest == NID_sha224 || digest == NID_sha256 || digest == NID_sha384 ||
	       digest == NID_sha512;
}

static bool has_allowed_key(X509 *certificate)
{
	EVP_PKEY *key = X509_get0_pubkey(certificate);
	enum key_curve curve;

	if (!key)
		return false;
	curve = crypto_curve_of(key);
	return crypto_is_rsa(key) || curve == CURVE_SECP256R1 || curve == CURVE_SECP384R1 ||
	       curve == CURVE_SECP521R1;
}

/* Checks a certificate's key type, signature algorithm, and validity period. */
static int check_one(X509 *certificate, const char *subject, int64_t now, struct error *err)
{
	if (!has_allowed_key(certificate))
		return certificate_invalid(err, subject,
		    "has a key that is neither RSA of 2048 to 4096 bits nor EC P-256, P-384 or "
		    "P-521");
	if (!is_sha2_signed(certificate))
		return certificate_invalid(
		    err, subject, "is not signed with RSA or ECDSA and SHA-224 to SHA-512");
	return certificate_check_time(certificate, subject, now, err);
}

static int check_anchor(STACK_OF(X509) * chain, int64_t now, struct error *err)
{
	static const char subject[] = "The trust anchor";
	int last = sk_X509_num(chain) - 1;

	if (last >= CHAIN_MAX)
		return certificate_invalid(err, subject, "has more than 4 certificates");
	/*
	 * Passing 1 makes X509_self_signed() verify the signature, and not just compare the subject
	 * with the issuer.
	 */
	if (X509_self_signed(sk_X509_value(chain, last), 1) != 1)
		return certificate_invalid(err, subject,
		    "is not self-signed: it must be a root certificate, or a chain that ends in "
		    "one");
	for (int i = 0; i <= last; i++) {
		X509 *certificate = sk_X509_value(chain, i);
		int rc = check_one(certificate, subject, now, err);

		if (rc != 0)
			return rc;
		if (!certificate_may_be_ca(certificate))
			return certificate_invalid(err, subject,
			    "is not a CA certificate: it lacks BasicConstraints CA:TRUE");
	}
	return 0;
}

/* Verifies that the certificate chains to the root, which is the last certificate in 'chain'. */
static int check_signed(X509 *certificate, STACK_OF(X509) * chain, int64_t now, struct error *err)
{
	const struct certificate_check check = {.now = &now};
	STACK_OF(X509) *root = sk_X509_new_null();
	int depth, number = X509_V_ERR_OUT_OF_MEM;

	if (root && sk_X509_push(root, sk_X509_value(chain, sk_X509_num(chain) - 1)) > 0)
		number = certificate_verify(certificate, root, chain, &check, &depth);
	/* Free only the stack, because 'chain' still owns the root certificate. */
	sk_X509_free(root);
	if (number == X509_V_OK)
		return 0;
	return error_raisef(err, ERR_CERTIFICATE_INVALID,
	    "The signed certificate does not verify under the trust anchor: %s",
	    X509_verify_cert_error_string(number));
}

static int check_cluster(
    X509_REQ *request, X509 *certificate, STACK_OF(X509) * chain, int64_t now, struct error *err)
{
	static const char subject[] = "The signed certificate";
	EVP_PKEY *wanted = X509_REQ_get0_pubkey(request), *key = X509_get0_pubkey(certificate);
	int rc;

	if (!wanted || !key || EVP_PKEY_eq(wanted, key) != 1)
		return certificate_invalid(err, subject, "is not for the key of the cluster's CSR");
	rc = check_one(certificate, subject, now, err);
	if (rc == 0)
		rc = check_anchor(chain, now, err);
	return rc == 0 ? check_signed(certificate, chain, now, err) : rc;
}

int crypto_check_cluster_certificate(const char *csr, const char *signed_certificate,
    const char *trust_anchor, int64_t now, struct error *err)
{
	X509_REQ *request = certificate_read_request(csr);
	STACK_OF(X509) *certificates = certificate_read_chain(signed_certificate);
	STACK_OF(X509) *chain = NULL;
	int rc;

	if (strlen(trust_anchor) <= CHAIN_BYTES_MAX)
		chain = certificate_read_chain(trust_anchor);
	if (!request)
		rc = certificate_invalid(err, "The CSR", "is not a PEM certificate request");
	else if (!certificates || sk_X509_num(certificates) != 1)
		rc = certificate_invalid(
		    err, "The signed certificate", "is not one PEM certificate");
	else if (!chain)
		rc = certificate_invalid(err, "The trust anchor",
		    "is not a PEM certificate, or is longer than 16384 bytes");
	else
		rc = check_cluster(request, sk_X509_value(certificates, 0), chain, now, err);
	sk_X509_pop_free(chain, X509_free);
	sk_X509_pop_free(certificates, X509_free);
	X509_REQ_free(request);
	return rc;
}

/* Removes every copy of 'certificate' from 'list', and returns true if there was one. */
static bool remove_copies(STACK_OF(X509) * list, const X509 *certificate)
{
	const int before = sk_X509_num(list);

	for (int i = before - 1; i >= 0; i--) {
		if (X509_cmp(sk_X509_value(list, i), certificate) == 0)
			X509_free(sk_X509_delete(list, i));
	}
	return sk_X509_num(list) < before;
}

bool crypto_certificate_is_among(const char *certificate, const char *certificates)
{
	X509 *wanted = certificate_read(certificate);
	STACK_OF(X509) *list = certificate_read_chain(certificates);
	const bool found = wanted && list && remove_copies(list, wanted);

	sk_X509_pop_free(list, X509_free);
	X509_free(wanted);
	return found;
}

int crypto_verify_certificate(
    const char *certificate, const char *anchor, const int64_t *now, struct error *err)
{
	const struct certificate_check check = {
	    .now = now, .flags = X509_V_FLAG_PARTIAL_CHAIN | (now ? 0 : X509_V_FLAG_NO_CHECK_TIME)};
	X509 *subject = certificate_read(certificate);
	STACK_OF(X509) *trusted = certificate_read_chain(anchor);
	int depth, number, rc = 0;

	if (!subject) {
		rc = certificate_invalid(
		    err, "The certificate of the cluster", "is not a PEM certificate");
	} else if (!trusted) {
		rc = certificate_invalid(err, "The CA certificate", "is not a PEM certificate");
	} else {
		/*
		 * Unless the cluster's certificate is self-signed, remove it from the list of
		 * trusted certificates. Otherwise, X509_V_FLAG_PARTIAL_CHAIN would let the
		 * certificate act as its own trust anchor.
		 */
		if (X509_self_signed(subject, 0) != 1)
			(void)remove_copies(trusted, subject);
		number = certificate_verify(subject, trusted, NULL, &check, &depth);
		if (number != X509_V_OK)
			rc = error_raisef(err, ERR_CERTIFICATE_INVALID, "%d at depth %d: %s",
			    number, depth, X509_verify_cert_error_string(number));
	}
	sk_X509_pop_free(trusted, X509_free);
	X509_free(subject);
	return rc;
}
