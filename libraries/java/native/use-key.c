/*
 * This file signs, verifies, encrypts, and decrypts whole messages, without holding the session's
 * mutex during the computation. A request without data only checks that the key may be used for the
 * operation.
 */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "localhsm/client-trial.h"

/* The Java code and the drill use these names. */
static const char *const purposes[] = {[KEY_TO_SIGN] = "sign",
    [KEY_TO_VERIFY] = "verify",
    [KEY_TO_ENCRYPT] = "encrypt",
    [KEY_TO_DECRYPT] = "decrypt"};

static int send_request(struct call *call, enum key_purpose purpose)
{
	struct connection *connection;
	int rc;

	application_lock(call->application);
	connection = call->application->connection;
	rc = connection_request(connection, &call->err);
	if (rc == 0)
		rc = connection_trial_operation(connection, purposes[purpose], &call->err);
	application_unlock(call->application);
	return rc;
}

/* Tells the drill that an operation has completed, unless 'rc' is an error. Returns 'rc'. */
static int complete(const struct call *call, enum key_purpose purpose, int rc)
{
	if (rc == 0)
		trial_note_completed(&call->application->host.ports, purposes[purpose]);
	return rc;
}

static int open_key(struct call *call, struct key_wanted *wanted, struct key_use **use)
{
	int rc;

	wanted->purpose = CALL_READ_CHOICE(call, purposes);
	wanted->handle = call_read_number(call);
	watch_key(call, wanted->handle, RISK_USED);
	rc = call->request.failed ? call_check(call)
				  : application_use(call->application, wanted, use, &call->err);
	return rc == 0 && !bytes_reader_at_end(&call->request) ? send_request(call, wanted->purpose)
							       : rc;
}

/* Reads the data to sign from the request, and appends the signature to the response. */
static int sign(struct call *call, const struct key_use *use)
{
	struct key_number data = call_read_blob(call);
	struct bytes signature = BYTES_INIT;
	int rc = key_use_sign(use, data.data, data.len, &signature, &call->err);

	bytes_append_blob(call->response, signature.data, signature.len);
	bytes_done(&signature);
	return rc;
}

/*
 * Reads the data and the signature from the request, and responds with whether the signature is
 * valid.
 */
static int verify(struct call *call, const struct key_use *use)
{
	struct key_number data = call_read_blob(call);
	struct key_number signature = call_read_blob(call);
	int rc =
	    key_use_verify(use, data.data, data.len, signature.data, signature.len, &call->err);

	bytes_append_u64(call->response, rc == 0);
	return rc == ERR_SIGNATURE ? 0 : rc;
}

/*
 * Signs or verifies data. The Java code passes the mechanism, the input type (such as message or
 * hash), the hash function, the salt length, the operation (sign or verify), and the key. The data
 * follows, and is read by sign() or verify().
 */
int run_signature(struct call *call)
{
	static const char *const mechanisms[] = {
	    [SIGN_ECDSA] = "ecdsa",
	    [SIGN_ED25519] = "ed25519",
	    [SIGN_ED25519PH] = "ed25519ph",
	    [SIGN_ML_DSA] = "ml-dsa",
	    [SIGN_RSA_PKCS] = "rsa-pkcs",
	    [SIGN_RSA_PKCS_PSS] = "rsa-pkcs-pss",
	};
	static const char *const data[] = {[SIGN_DATA_RAW] = "message",
	    [SIGN_DATA_EXTERNAL_MU] = "mu",
	    [SIGN_DATA_ANY] = "any",
	    [SIGN_DATA_HASH] = "hash"};
	struct key_wanted wanted = {.cipher = CIPHER_MECHANISMS};
	struct key_use *use = NULL;
	int rc;

	wanted.sign.mechanism = CALL_READ_CHOICE(call, mechanisms);
	wanted.sign.data_type = CALL_READ_CHOICE(call, data);
	wanted.sign.hash = wanted.sign.mgf = call_read_hash(call);
	wanted.sign.salt_length = call_read_number(call);
	rc = open_key(call, &wanted, &use);
	if (rc == 0 && !bytes_reader_at_end(&call->request))
		rc = complete(call, wanted.purpose,
		    wanted.purpose == KEY_TO_SIGN ? sign(call, use) : verify(call, use));
	key_use_free(use);
	return rc;
}

/*
 * Encrypts or decrypts the data in the request, or computes its MAC. Appends the result to the
 * response, followed by the IV that was generated for GCM.
 */
static int transform(
    struct call *call, struct key_use *use, const struct cipher_parameters *parameters)
{
	struct key_number data = call_read_blob(call);
	struct bytes result = BYTES_INIT;
	struct cipher *cipher = NULL;
	int rc = cipher_begin(use, parameters, &cipher, &call->err);

	if (rc == 0)
		rc = cipher_whole(cipher, data.data, data.len, &result, &call->err);
	if (rc == 0) {
		bytes_append_blob(call->response, result.data, result.len);
		bytes_append_blob(call->response, cipher_iv(cipher), WRAP_IV_LEN);
	}
	bytes_wipe(&result);
	cipher_free(cipher);
	return rc;
}

/*
 * Encrypts or decrypts data, or computes a MAC. The arguments are the mechanism, its parameters,
 * the purpose, the key, and the data.
 */
int run_cipher(struct call *call)
{
	static const char *const mechanisms[] = {
	    [CIPHER_AES_ECB] = "aes-ecb",
	    [CIPHER_AES_CBC] = "aes-cbc",
	    [CIPHER_AES_CTR] = "aes-ctr",
	    [CIPHER_AES_GCM] = "aes-gcm",
	    [CIPHER_DES3_ECB] = "des3-ecb",
	    [CIPHER_DES3_CBC] = "des3-cbc",
	    [CIPHER_RSA_RAW] = "rsa-raw",
	    [CIPHER_RSA_PKCS] = "rsa-pkcs",
	    [CIPHER_RSA_OAEP] = "rsa-oaep",
	    [CIPHER_HMAC] = "hmac",
	    [CIPHER_AES_CMAC] = "aes-cmac",
	};
	struct key_wanted wanted = {.cipher = CALL_READ_CHOICE(call, mechanisms)};
	const struct cipher_parameters parameters = call_read_cipher_parameters(call);
	struct key_use *use = NULL;
	int rc = open_key(call, &wanted, &use);

	if (rc == 0 && !bytes_reader_at_end(&call->request))
		rc = complete(call, wanted.purpose, transform(call, use, &parameters));
	key_use_free(use);
	return rc;
}

/* Returns random bytes. The argument is the number of bytes. */
int run_random(struct call *call)
{
	struct secret data = SECRET_INIT;
	int rc = secret_resize(&data, (size_t)call_read_number(call)) == 0
		     ? ports_random(&call->application->host.ports, data.data, data.len, &call->err)
		     : error_raise(&call->err, ERR_MEMORY);

	bytes_append_blob(call->response, data.data, data.len);
	secret_done(&data);
	return rc;
}
