/*
 * Uses one HSM key from several threads and child processes at the same time.
 *
 * usage: signers KEY PUBLIC_KEY
 *
 * Some children are forked before the first login, and others after it. The OpenSSL configuration
 * file must load the engine or the provider.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <openssl/rsa.h>
#include <pthread.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORKERS 8
#define ROUNDS 10
#define BLOCK_MAX 512
#define TLS_1_2 0x0303

static EVP_PKEY *private_key, *public_key;
static _Atomic bool has_failed;
static const unsigned char premaster[48] = {3, 3, 1, 2, 3};

static bool signs(EVP_PKEY *key)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	unsigned char signature[BLOCK_MAX];
	size_t len = sizeof(signature);
	bool ok = context && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
		  EVP_DigestSign(context, signature, &len, premaster, sizeof(premaster)) == 1 &&
		  EVP_MD_CTX_reset(context) &&
		  EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, public_key) == 1 &&
		  EVP_DigestVerify(context, signature, len, premaster, sizeof(premaster)) == 1;

	EVP_MD_CTX_free(context);
	return ok;
}

/*
 * Decrypts a premaster secret as a TLS server does, and returns true if the result is as expected.
 * If the TLS version is wrong, decryption must succeed but return a different secret.
 */
static bool exchanges(unsigned version)
{
	EVP_PKEY_CTX *client = EVP_PKEY_CTX_new(public_key, NULL),
		     *server = EVP_PKEY_CTX_new(private_key, NULL);
	const OSSL_PARAM params[] = {
	    OSSL_PARAM_uint("tls-client-version", &version), OSSL_PARAM_END};
	unsigned char block[BLOCK_MAX], secret[sizeof(premaster)];
	size_t len = sizeof(block), secret_len = sizeof(secret);
	bool ok = client && server && EVP_PKEY_encrypt_init(client) == 1 &&
		  EVP_PKEY_encrypt(client, block, &len, premaster, sizeof(premaster)) == 1 &&
		  EVP_PKEY_decrypt_init_ex(server, params) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(server, RSA_PKCS1_WITH_TLS_PADDING) == 1 &&
		  EVP_PKEY_decrypt(server, secret, &secret_len, block, len) == 1;

	EVP_PKEY_CTX_free(client);
	EVP_PKEY_CTX_free(server);
	return ok && (memcmp(secret, premaster, sizeof(secret)) == 0) == (version == TLS_1_2);
}

/* Returns true if a copy of a decryption context has the same padding, and still uses the HSM. */
static bool copied_context_decrypts(void)
{
	EVP_PKEY_CTX *sender = EVP_PKEY_CTX_new(public_key, NULL);
	EVP_PKEY_CTX *receiver = EVP_PKEY_CTX_new(private_key, NULL), *copy = NULL;
	unsigned char block[BLOCK_MAX], plain[BLOCK_MAX];
	size_t len = sizeof(block), plain_len = sizeof(plain);
	int padding = 0;
	bool ok = EVP_PKEY_encrypt_init(sender) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(sender, RSA_PKCS1_OAEP_PADDING) == 1 &&
		  EVP_PKEY_encrypt(sender, block, &len, premaster, sizeof(premaster)) == 1 &&
		  EVP_PKEY_decrypt_init(receiver) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(receiver, RSA_PKCS1_OAEP_PADDING) == 1;

	if (ok)
		copy = EVP_PKEY_CTX_dup(receiver);
	EVP_PKEY_CTX_free(receiver);
	ok = copy && EVP_PKEY_CTX_get_rsa_padding(copy, &padding) > 0 &&
	     padding == RSA_PKCS1_OAEP_PADDING &&
	     EVP_PKEY_decrypt(copy, plain, &plain_len, block, len) == 1;
	EVP_PKEY_CTX_free(sender);
	EVP_PKEY_CTX_free(copy);
	return ok && plain_len == sizeof(premaster) && memcmp(plain, premaster, plain_len) == 0;
}

static void use_copies(void)
{
	EVP_PKEY *copy = EVP_PKEY_dup(private_key);
	/* The engine can't decrypt with OAEP. */
	const bool has_oaep =
	    EVP_PKEY_is_a(private_key, "RSA") && OSSL_PROVIDER_available(NULL, "cloudhsm");

	if (!copy || !signs(copy) || (has_oaep && !copied_context_decrypts())) {
		(void)fputs("signers: a copy of the key or of its context doesn't work\n", stderr);
		ERR_print_errors_fp(stderr);
		has_failed = true;
	}
	EVP_PKEY_free(copy);
}

static void *work(void *nothing)
{
	bool ok = true;

	for (int i = 0; ok && i < ROUNDS; i++)
		ok = signs(private_key);
	if (ok && EVP_PKEY_is_a(private_key, "RSA"))
		ok = exchanges(TLS_1_2) && exchanges(TLS_1_2 - 1);
	if (!ok || ERR_peek_error() != 0) {
		ERR_print_errors_fp(stderr);
		has_failed = true;
	}
	return nothing;
}

static void fork_children(void)
{
	for (int i = 0; i < WORKERS; i++) {
		pid_t child = fork();

		if (child < 0)
			abort();
		if (child == 0) {
			work(NULL);
			_exit(has_failed);
		}
	}
}

static void run_threads(void)
{
	pthread_t threads[WORKERS];

	for (int i = 0; i < WORKERS; i++) {
		if (pthread_create(&threads[i], NULL, work, NULL) != 0)
			abort();
	}
	for (int i = 0; i < WORKERS; i++)
		pthread_join(threads[i], NULL);
}

static EVP_PKEY *load(
    const char *path, EVP_PKEY *(*parse)(BIO *, EVP_PKEY **, pem_password_cb *, void *))
{
	BIO *file = BIO_new_file(path, "r");
	EVP_PKEY *key = file ? parse(file, NULL, NULL, NULL) : NULL;

	BIO_free(file);
	if (!key) {
		ERR_print_errors_fp(stderr);
		exit(1);
	}
	return key;
}

int main(int argc, char **argv)
{
	int status;

	if (argc != 3) {
		(void)fputs("usage: signers KEY PUBLIC_KEY\n", stderr);
		return 2;
	}
	private_key = load(argv[1], PEM_read_bio_PrivateKey);
	public_key = load(argv[2], PEM_read_bio_PUBKEY);
	for (int i = 0; i < 2; i++) {
		fork_children();
		run_threads();
	}
	while (wait(&status) > 0)
		has_failed = has_failed || status != 0;
	work(NULL);
	/* OpenSSL can't copy an RSA key while an engine is loaded. */
	if (OSSL_PROVIDER_available(NULL, "cloudhsm"))
		use_copies();
	EVP_PKEY_free(private_key);
	EVP_PKEY_free(public_key);
	return has_failed;
}
