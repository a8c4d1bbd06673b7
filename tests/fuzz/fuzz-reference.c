/*
 * Fuzzes the key reference files that the OpenSSL provider, the engine, and key_mgmt_util read.
 *
 * An input is either a whole file, or a line with a PEM label followed by the DER data for that
 * block. Signing with a key reference must produce either a valid signature or an error.
 */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "fuzz.h"

#include "localhsm/key-sdk3.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <stdlib.h>
#ifdef ENGINE_PATH
#include <openssl/engine.h>
#endif

#define INPUT "input"

struct signature {
	unsigned char data[2048];
	size_t len;
};

static const unsigned char message[] = "message";
static const char *const public_files[] = {"rsa.pub", "ec.pub", "ed.pub"};
static EVP_PKEY *public_keys[ARRAY_LENGTH(public_files)];
/* An OpenSSL library context that doesn't load our provider. */
static OSSL_LIB_CTX *software;
static OSSL_PROVIDER *default_provider, *provider;

static EVP_PKEY *read_private_key(OSSL_LIB_CTX *library)
{
	char password[] = "";
	BIO *file = BIO_new_file(INPUT, "r");
	EVP_PKEY *key = PEM_read_bio_PrivateKey_ex(file, NULL, NULL, password, library, NULL);

	BIO_free(file);
	return key;
}

/*
 * Returns true if 'key' is a real private key instead of a reference to an HSM key. Plain OpenSSL
 * either can't load a reference, or finds a small key handle in place of the private value.
 */
static bool is_real_key(const EVP_PKEY *key)
{
	BIGNUM *number = NULL;
	bool is_real = key != NULL;

	if (key && (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_D, &number) ||
		       EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &number)))
		is_real = BN_num_bits(number) > 64;
	BN_free(number);
	return is_real;
}

static const char *digest_for(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "ED25519") ? NULL : "SHA256";
}

static bool is_signed_by_hsm(const struct signature *signature)
{
	bool is_good = false;

	for (size_t i = 0; i < ARRAY_LENGTH(public_keys) && !is_good; i++) {
		EVP_MD_CTX *context = EVP_MD_CTX_new();

		is_good = EVP_DigestVerifyInit_ex(context, NULL, digest_for(public_keys[i]),
			      software, NULL, public_keys[i], NULL) == 1 &&
			  EVP_DigestVerify(context, signature->data, signature->len, message,
			      sizeof(message)) == 1;
		EVP_MD_CTX_free(context);
	}
	return is_good;
}

static bool sign_with_provider(struct signature *signature)
{
	EVP_PKEY *key = read_private_key(NULL);
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool is_signed;

	signature->len = sizeof(signature->data);
	is_signed =
	    key &&
	    EVP_DigestSignInit_ex(context, NULL, digest_for(key), NULL, NULL, key, NULL) == 1 &&
	    EVP_DigestSign(context, signature->data, &signature->len, message, sizeof(message)) ==
		1;
	EVP_MD_CTX_free(context);
	EVP_PKEY_free(key);
	return is_signed;
}

#ifdef ENGINE_PATH
static ENGINE *engine;

/*
 * Attaches the engine to this one key and signs with it. If the engine were OpenSSL's default, it
 * would also receive the provider's keys.
 */
static bool sign_with_engine(EVP_PKEY *key, struct signature *signature)
{
	unsigned char hash[SHA256_DIGEST_LENGTH];
	RSA *rsa = EVP_PKEY_get1_RSA(key);
	EC_KEY *ec = EVP_PKEY_get1_EC_KEY(key);
	unsigned len = 0;
	int result = 0;

	SHA256(message, sizeof(message), hash);
	if (rsa && RSA_size(rsa) <= (int)sizeof(signature->data) &&
	    RSA_set_method(rsa, ENGINE_get_RSA(engine)))
		result = RSA_sign(NID_sha256, hash, sizeof(hash), signature->data, &len, rsa);
	if (ec && EC_KEY_set_method(ec, ENGINE_get_EC(engine)))
		result = ECDSA_sign(0, hash, sizeof(hash), signature->data, &len, ec);
	signature->len = len;
	EC_KEY_free(ec);
	RSA_free(rsa);
	return result == 1;
}
#endif

static void unload(void)
{
	OSSL_PROVIDER_unload(provider);
	OSSL_PROVIDER_unload(default_provider);
}

void fuzz_setup(void)
{
	software = OSSL_LIB_CTX_new();
	for (size_t i = 0; i < ARRAY_LENGTH(public_keys); i++) {
		BIO *file = BIO_new_file(public_files[i], "r");

		public_keys[i] = PEM_read_bio_PUBKEY_ex(file, NULL, NULL, NULL, software, NULL);
		REQUIRE(public_keys[i], public_files[i]);
		BIO_free(file);
	}
	default_provider = OSSL_PROVIDER_load(NULL, "default");
	provider = OSSL_PROVIDER_load(NULL, PROVIDER_PATH);
	REQUIRE(default_provider && provider && atexit(unload) == 0, PROVIDER_PATH);
#ifdef ENGINE_PATH
	engine = ENGINE_by_id("dynamic");
	REQUIRE(engine && ENGINE_ctrl_cmd_string(engine, "SO_PATH", ENGINE_PATH, 0) &&
		    ENGINE_ctrl_cmd_string(engine, "LOAD", NULL, 0) && ENGINE_init(engine),
	    ENGINE_PATH);
#endif
}

static void write_input(const struct bytes *input)
{
	static const char *const labels[] = {
	    PEM_STRING_RSA, PEM_STRING_ECPRIVATEKEY, PEM_STRING_PKCS8INF, KEY_REFERENCE_LABEL};
	BIO *memory = BIO_new(BIO_s_mem());
	struct bytes der;
	char *pem = NULL;
	long len;

	for (size_t i = 0; i < ARRAY_LENGTH(labels); i++) {
		if (fuzz_has_form(input, labels[i], &der))
			(void)PEM_write_bio(memory, labels[i], "", der.data, (long)der.len);
	}
	len = BIO_get_mem_data(memory, &pem);
	if (len > 0)
		fuzz_write(INPUT, pem, (size_t)len);
	else
		fuzz_write(INPUT, bytes_text(input), input->len);
	BIO_free(memory);
}

/*
 * Reads the key handle like key_mgmt_util's IsValidKeyHandlefile command, without our provider
 * loaded.
 */
static void read_handle(void)
{
	OSSL_LIB_CTX *before = OSSL_LIB_CTX_set0_default(software);
	struct error err = ERROR_INIT;
	uint64_t handle = 0;

	(void)fuzz_accepted(pem_read_reference(INPUT, &handle, &err), &err);
	OSSL_LIB_CTX_set0_default(before);
}

bool fuzz_input(const struct bytes *input)
{
	struct signature signature;
	bool is_real, is_signed;
	EVP_PKEY *key;

	write_input(input);
	read_handle();
	key = read_private_key(software);
	is_real = is_real_key(key);
	is_signed = sign_with_provider(&signature);
	REQUIRE(!is_signed || is_real || is_signed_by_hsm(&signature), "provider");
#ifdef ENGINE_PATH
	if (key && sign_with_engine(key, &signature))
		REQUIRE(is_real || is_signed_by_hsm(&signature), "engine");
#endif
	EVP_PKEY_free(key);
	ERR_clear_error();
	return is_signed;
}
