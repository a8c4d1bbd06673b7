/*
 * Measures how much stack a signing operation uses inside an OpenSSL async job.
 *
 * usage: job-stack KEY COMMAND...
 *
 * The program runs each shell command, and then signs with the key in an async job. For each job,
 * it prints whether signing succeeded and how many bytes of stack were used.
 */
#include <openssl/async.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>

#define JOB_STACK 32768
#define ABOVE 512 /* Upper bound on the stack bytes in use when job() is entered */
#define PAINT 0xa5

static const char *path;
static size_t depth;

static __attribute__((noinline)) bool load_and_sign(void)
{
	static const unsigned char hash[32] = {1};
	static unsigned char signature[512];
	BIO *file = BIO_new_file(path, "r");
	EVP_PKEY *key = file ? PEM_read_bio_PrivateKey(file, NULL, NULL, NULL) : NULL;
	EVP_PKEY_CTX *context = key ? EVP_PKEY_CTX_new(key, NULL) : NULL;
	size_t len = sizeof(signature);
	bool ok = context && EVP_PKEY_sign_init(context) == 1 &&
		  EVP_PKEY_CTX_set_signature_md(context, EVP_sha256()) == 1 &&
		  EVP_PKEY_sign(context, signature, &len, hash, sizeof(hash)) == 1;

	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(key);
	BIO_free(file);
	return ok;
}

static int job(void *argument)
{
	volatile unsigned char *top = __builtin_frame_address(0);
	bool ok;

	(void)argument;
	for (size_t i = ABOVE; i < JOB_STACK - ABOVE; i++)
		*(top - i) = PAINT;
	ok = load_and_sign();
	for (depth = JOB_STACK - ABOVE - 1; *(top - depth) == PAINT;)
		depth--;
	return ok;
}

int main(int argc, char **argv)
{
	ASYNC_WAIT_CTX *waiting;

	OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
	waiting = ASYNC_WAIT_CTX_new();
	unsetenv("OPENSSL_CONF");
	path = argv[1];
	for (int i = 2; i < argc; i++) {
		ASYNC_JOB *running = NULL;
		int ok = 0;

		/* NOLINTNEXTLINE(cert-env33-c): the test script supplies the commands. */
		if (system(argv[i]) != 0 ||
		    ASYNC_start_job(&running, waiting, &ok, job, NULL, 0) != ASYNC_FINISH)
			return 1;
		printf("%s %zu\n", ok ? "good" : "error", depth);
		ERR_print_errors_fp(stderr);
	}
	ASYNC_WAIT_CTX_free(waiting);
	return 0;
}
