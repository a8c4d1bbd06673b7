/*
 * This header declares the HSM operations that the OpenSSL engine and provider share.
 *
 * Call hsm_start() first, when OpenSSL loads the library. Each process connects and logs in on its
 * first request, so forked workers get their own connections. Pass every failure to hsm_result(),
 * which reports it to OpenSSL. All functions are thread-safe.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_HSM_H
#define LOCALHSM_LIBRARIES_OPENSSL_HSM_H

#include "base/attributes.h"
#include "base/error.h"
#include "libraries/openssl/reference.h"
#include "localhsm/use-cache.h"

#include <openssl/ec.h>

/*
 * The properties that differ between the engine and the provider. Each library defines one
 * instance.
 */
struct front_end {
	const char *name; /* The name that OpenSSL shows in listings and error messages. */
	/* The name that determines which configuration file is loaded. See config.h. */
	const char *program;
	const char *log_name;
	enum key_curve curves[3]; /* The curves that the library supports for ECDSA. */
	bool refuses_hsm1;
	/*
	 * Called when OpenSSL tries to sign with an HSM key in software, bypassing this library.
	 * Sets 'err' to an explanation for the user.
	 */
	int (*explain_bypass)(struct error *err);
};
extern const struct front_end front_end;

typedef void report_fn(const char *format, ...);
/*
 * Initializes this library. Call this function each time OpenSSL loads the library.
 *
 * 'report' is normally NULL. If the application has its own copy of OpenSSL, it can't see our error
 * queue. In that case, pass a callback that delivers errors to the application.
 */
MUST_CHECK bool hsm_start(report_fn *report);
/* Checks that an HSM is reachable, without logging in. */
MUST_CHECK int hsm_probe(struct error *err);
/*
 * After hsm_probe() has failed, returns true if the cluster is known to have no reachable HSM.
 * Unlike hsm_probe(), this function can be called while OpenSSL holds its engine lock.
 */
bool hsm_is_in_outage(void);
/*
 * Returns hsm_probe()'s error code if the configuration is unusable or the estate is missing, and
 * otherwise 0. This function can also be called while OpenSSL holds its engine lock.
 */
MUST_CHECK int hsm_check_files(void);

struct request {
	/*
	 * The key and the operation to perform with it. The caller doesn't need to set the key
	 * handle, because hsm_request() looks it up.
	 */
	struct key_wanted wanted;
	struct cipher_parameters cipher;
	const unsigned char *data;
	size_t len;
	/*
	 * An optional callback that inspects the HSM's output. If it returns an error, the request
	 * fails.
	 */
	int (*check)(const unsigned char *result, size_t len, struct error *err);
};
/*
 * Signs or decrypts data with a key in the HSM. *len is the size of 'out' on input, and the length
 * of the result on return.
 */
MUST_CHECK int hsm_request(const struct reference *key, const struct request *request,
    unsigned char *out, size_t *len, struct error *err);
/* Signs a hash with an EC key in the HSM. The caller frees *signature. */
MUST_CHECK int hsm_sign_ecdsa(const struct reference *key, const unsigned char *hash, size_t len,
    ECDSA_SIG **signature, struct error *err);
/*
 * Generates a persistent RSA key pair. *key describes the private key, and the caller frees it with
 * key_view_done().
 */
MUST_CHECK int hsm_generate_rsa(
    uint64_t bits, uint64_t exponent, struct key_view *key, struct error *err);

/*
 * Converts 'rc' to OpenSSL's convention of 1 for success and 0 for failure. A failure is also
 * logged and added to OpenSSL's error queue, with advice for the user.
 */
int hsm_result(int rc, struct error *err);
/*
 * Sets an error saying that the library doesn't support 'what'. 'advice' is a complete sentence
 * that tells the user what to do instead.
 */
int hsm_unsupported(struct error *err, const char *what, const char *advice);

#endif
