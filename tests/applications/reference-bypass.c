/*
 * Detects whether OpenSSL bypasses the HSM and uses a reference key file as a real private key.
 *
 * usage: reference-bypass PUBLIC_KEY KEY...
 *
 * The program uses each key file (PEM, DER, or PKCS #12 without a password) through several OpenSSL
 * APIs, and prints "good", "wrong", or "error" for each result. The OpenSSL configuration file must
 * load the engine or the provider.
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rsa.h>
#include <string.h>

#define BLOCK 256 /* Size of an RSA-2048 block, in bytes */

static const unsigned char hash[32] = {1, 2, 3};
/* Results are verified in a separate library context, which ignores the OpenSSL configuration. */
static OSSL_LIB_CTX *judge;
static EVP_PKEY *public_key;

static const char *verdict(bool is_good)
{
	return is_good ? "good" : "wrong";
}

static const char *verify(const unsigned char *signature, size_t len)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_pkey(judge, public_key, NULL);
	bool ok = EVP_PKEY_verify_init(context) == 1 &&
		  EVP_PKEY_verify(context, signature, len, hash, sizeof(hash)) == 1;

	EVP_PKEY_CTX_free(context);
	return verdict(ok);
}

static const char *sign(EVP_PKEY *key)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
	unsigned char signature[BLOCK];
	size_t len = sizeof(signature);
	bool ok = EVP_PKEY_sign_init(context) == 1 &&
		  EVP_PKEY_sign(context, signature, &len, hash, sizeof(hash)) == 1;

	EVP_PKEY_CTX_free(context);
	return ok ? verify(signature, len) : "error";
}

static const char *sign_with_ec_key(EVP_PKEY *key)
{
	EC_KEY *legacy = EVP_PKEY_get1_EC_KEY(key);
	unsigned char signature[BLOCK];
	unsigned len = 0;
	bool ok = legacy && ECDSA_sign(0, hash, sizeof(hash), signature, &len, legacy) == 1;

	EC_KEY_free(legacy);
	return ok ? verify(signature, len) : "error";
}

static const char *sign_with_wrapped_ec_key(EVP_PKEY *key)
{
	EC_KEY *legacy = EVP_PKEY_get1_EC_KEY(key);
	EVP_PKEY *wrapper = EVP_PKEY_new();
	const char *result =
	    legacy && EVP_PKEY_set1_EC_KEY(wrapper, legacy) ? sign(wrapper) : "error";

	EVP_PKEY_free(wrapper);
	EC_KEY_free(legacy);
	return result;
}

static const char *sign_with_rsa(EVP_PKEY *key)
{
	RSA *legacy = EVP_PKEY_get1_RSA(key);
	unsigned char signature[BLOCK];
	bool ok =
	    legacy && RSA_get0_d(legacy) &&
	    RSA_private_encrypt(sizeof(hash), hash, signature, legacy, RSA_PKCS1_PADDING) == BLOCK;

	RSA_free(legacy);
	return ok ? verify(signature, BLOCK) : "error";
}

static bool derive(OSSL_LIB_CTX *library, EVP_PKEY *key, EVP_PKEY *peer, unsigned char *secret)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_pkey(library, key, NULL);
	size_t len = BLOCK;
	bool ok = EVP_PKEY_derive_init(context) == 1 &&
		  EVP_PKEY_derive_set_peer(context, peer) == 1 &&
		  EVP_PKEY_derive(context, secret, &len) == 1;

	EVP_PKEY_CTX_free(context);
	return ok;
}

static const char *agree(EVP_PKEY *key)
{
	EVP_PKEY *peer = EVP_PKEY_Q_keygen(judge, NULL, "EC", "P-256");
	unsigned char ours[BLOCK] = {0}, theirs[BLOCK] = {0};
	const char *result = "error";

	if (derive(NULL, key, peer, ours))
		result = verdict(
		    derive(judge, peer, public_key, theirs) && memcmp(ours, theirs, BLOCK) == 0);
	EVP_PKEY_free(peer);
	return result;
}

/* Tests RSA decryption without padding. A padding check would turn a wrong result into an error. */
static const char *decrypt(EVP_PKEY *key)
{
	/* The engine would take a block that starts with 0 for OAEP. */
	static const unsigned char plain[BLOCK] = {1, 2, 3};
	EVP_PKEY_CTX *sender = EVP_PKEY_CTX_new_from_pkey(judge, public_key, NULL);
	EVP_PKEY_CTX *receiver = EVP_PKEY_CTX_new(key, NULL);
	unsigned char block[BLOCK], received[BLOCK];
	size_t len = BLOCK;
	bool ok = EVP_PKEY_encrypt_init(sender) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(sender, RSA_NO_PADDING) == 1 &&
		  EVP_PKEY_encrypt(sender, block, &len, plain, BLOCK) == 1 &&
		  EVP_PKEY_decrypt_init(receiver) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(receiver, RSA_NO_PADDING) == 1 &&
		  EVP_PKEY_decrypt(receiver, received, &len, block, BLOCK) == 1;

	EVP_PKEY_CTX_free(sender);
	EVP_PKEY_CTX_free(receiver);
	return ok ? verdict(memcmp(plain, received, BLOCK) == 0) : "error";
}

static EVP_PKEY *load(const char *path)
{
	BIO *file = BIO_new_file(path, "rb");
	EVP_PKEY *key = NULL;

	if (!file)
		abort();
	if (strstr(path, ".p12")) {
		PKCS12 *store = d2i_PKCS12_bio(file, NULL);

		PKCS12_parse(store, "", &key, NULL, NULL);
		PKCS12_free(store);
	} else if (strstr(path, ".der")) {
		key = d2i_PrivateKey_bio(file, NULL);
	} else {
		key = PEM_read_bio_PrivateKey(file, NULL, NULL, NULL);
	}
	BIO_free(file);
	return key;
}

static void try_file(const char *path)
{
	static const struct {
		const char *type, *name;
		const char *(*run)(EVP_PKEY *key);
	} uses[] = {
	    {"EC", "sign", sign},
	    {"EC", "legacy", sign_with_ec_key},
	    {"EC", "agree", agree},
	    {"EC", "wrapped", sign_with_wrapped_ec_key},
	    {"RSA", "sign", sign},
	    {"RSA", "legacy", sign_with_rsa},
	    {"RSA", "decrypt", decrypt},
	};
	EVP_PKEY *key = load(path);

	printf("%s", path);
	for (size_t i = 0; i < sizeof(uses) / sizeof(*uses); i++) {
		if (EVP_PKEY_is_a(public_key, uses[i].type))
			printf(" %s=%s", uses[i].name, key ? uses[i].run(key) : "error");
		ERR_print_errors_fp(stderr);
	}
	putchar('\n');
	EVP_PKEY_free(key);
}

int main(int argc, char **argv)
{
	BIO *file = argc > 2 ? BIO_new_file(argv[1], "r") : NULL;

	OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
	judge = OSSL_LIB_CTX_new();
	public_key = file ? PEM_read_bio_PUBKEY_ex(file, NULL, NULL, NULL, judge, NULL) : NULL;
	BIO_free(file);
	if (!public_key) {
		(void)fputs("usage: reference-bypass PUBLIC_KEY KEY...\n", stderr);
		return 2;
	}
	for (int i = 2; i < argc; i++)
		try_file(argv[i]);
	EVP_PKEY_free(public_key);
	OSSL_LIB_CTX_free(judge);
	return 0;
}
