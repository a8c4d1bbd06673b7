/*
 * Checks that a localhsm library doesn't disturb the application's OpenSSL error queue.
 *
 * usage: error-queue ENTRIES pkcs11|engine|provider LIBRARY
 *
 * Before each library call, the program puts ENTRIES errors in the queue, separated by marks. After
 * the call, the queue must be unchanged. The PIN comes from CLOUDHSM_PIN, and the key from the file
 * ec.key.
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "libraries/pkcs11/cryptoki.h"

#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <string.h>

#ifndef OPENSSL_NO_ENGINE
#include <openssl/engine.h>
#endif

#define TEXT "of the application"
/* Checks that the condition is true, and that evaluating it leaves the error queue unchanged. */
#define KEEPS_QUEUE(condition)                                                                     \
	(fill_queue(), require(condition, #condition),                                             \
	    require(is_queue_intact(), "the queue after " #condition))

static int entries;
static unsigned char hash[32];

static void require(bool holds, const char *what)
{
	if (holds)
		return;
	(void)fprintf(stderr, "failed: %s\n", what);
	ERR_print_errors_fp(stderr);
	exit(1);
}

/*
 * Fills OpenSSL's error queue with allocation failures. If the library mistook these errors for its
 * own, it would report that it is out of memory.
 */
static void fill_queue(void)
{
	ERR_clear_error();
	for (int i = 1; i <= entries; i++) {
		ERR_new();
		ERR_set_debug(__FILE__, i, __func__);
		ERR_set_error(ERR_LIB_USER, ERR_R_MALLOC_FAILURE, TEXT);
		if (i < entries)
			ERR_set_mark();
	}
}

static bool is_queue_intact(void)
{
	for (int i = entries; i > 0; i--) {
		const char *text = "";
		int line = 0;

		ERR_peek_last_error_all(NULL, &line, NULL, &text, NULL);
		if (line != i || strcmp(text, TEXT) != 0 || ERR_pop_to_mark() != (i > 1))
			return false;
	}
	return ERR_peek_error() == 0;
}

/* Passes an invalid EC point and an invalid signature, which both raise errors inside OpenSSL. */
static void send_bad_input(const CK_FUNCTION_LIST *hsm, CK_SESSION_HANDLE session)
{
	unsigned char curve[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
	unsigned char point[67] = {0x04, 0x41, 0x04, 0x01}, signature[64] = {0};
	CK_OBJECT_CLASS class = CKO_PUBLIC_KEY;
	CK_KEY_TYPE type = CKK_EC;
	CK_ATTRIBUTE template[] = {{CKA_CLASS, &class, sizeof(class)},
	    {CKA_KEY_TYPE, &type, sizeof(type)}, {CKA_EC_PARAMS, curve, sizeof(curve)},
	    {CKA_EC_POINT, point, sizeof(point)}};
	CK_MECHANISM ecdsa = {CKM_ECDSA};
	CK_OBJECT_HANDLE key = 0;
	CK_ULONG count = 0;

	KEEPS_QUEUE(hsm->C_CreateObject(session, template, 4, &key) == CKR_ATTRIBUTE_VALUE_INVALID);
	KEEPS_QUEUE(hsm->C_FindObjectsInit(session, template, 2) == CKR_OK);
	KEEPS_QUEUE(hsm->C_FindObjects(session, &key, 1, &count) == CKR_OK);
	KEEPS_QUEUE(hsm->C_FindObjectsFinal(session) == CKR_OK);
	KEEPS_QUEUE(hsm->C_VerifyInit(session, &ecdsa, key) == CKR_OK);
	KEEPS_QUEUE(hsm->C_Verify(session, hash, sizeof(hash), signature, sizeof(signature)) ==
		    CKR_SIGNATURE_INVALID);
}

static void use_pkcs11(const char *path)
{
	void *library = dlopen(path, RTLD_NOW);
	void *symbol = library ? dlsym(library, "C_GetFunctionList") : NULL;
	char *pin = getenv("CLOUDHSM_PIN");
	CK_C_GetFunctionList get_functions;
	CK_SESSION_HANDLE session = 0;
	CK_FUNCTION_LIST *hsm = NULL;
	CK_ULONG count = 1;
	CK_SLOT_ID slot = 0;

	require(symbol && pin, "library and PIN");
	memcpy((void *)&get_functions, (void *)&symbol, sizeof(symbol));
	KEEPS_QUEUE(get_functions(&hsm) == CKR_OK);
	KEEPS_QUEUE(hsm->C_Finalize(NULL) == CKR_CRYPTOKI_NOT_INITIALIZED);
	KEEPS_QUEUE(hsm->C_Initialize(NULL) == CKR_OK);
	KEEPS_QUEUE(hsm->C_GetSlotList(CK_TRUE, &slot, &count) == CKR_OK);
	KEEPS_QUEUE(hsm->C_OpenSession(
			slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session) == CKR_OK);
	KEEPS_QUEUE(hsm->C_Login(session, CKU_USER, (CK_UTF8CHAR *)pin, strlen(pin)) == CKR_OK);
	send_bad_input(hsm, session);
	KEEPS_QUEUE(hsm->C_Finalize(NULL) == CKR_OK);
}

static bool signs(EVP_PKEY_CTX *context, size_t hash_len)
{
	unsigned char signature[128];
	size_t len = sizeof(signature);

	return EVP_PKEY_sign(context, signature, &len, hash, hash_len) == 1;
}

/* True if signing a SHA-1 digest fails, and the library adds an error to the queue to say why. */
static bool refuses_sha1(EVP_PKEY_CTX *context)
{
	const char *text = "";
	bool is_reported;

	ERR_set_mark();
	is_reported = !signs(context, SHA_DIGEST_LENGTH) &&
		      ERR_peek_last_error_data(&text, NULL) != 0 && strcmp(text, TEXT) != 0;
	ERR_pop_to_mark();
	return is_reported;
}

static void use_reference(void)
{
	BIO *file = BIO_new_file("ec.key", "r");
	EVP_PKEY_CTX *context;
	EVP_PKEY *key = NULL;

	KEEPS_QUEUE(PEM_read_bio_PrivateKey(file, &key, NULL, NULL) != NULL);
	context = EVP_PKEY_CTX_new(key, NULL);
	KEEPS_QUEUE(EVP_PKEY_sign_init(context) == 1);
	KEEPS_QUEUE(signs(context, sizeof(hash)));
	KEEPS_QUEUE(refuses_sha1(context));
	EVP_PKEY_CTX_free(context);
	EVP_PKEY_free(key);
	BIO_free(file);
}

#ifndef OPENSSL_NO_ENGINE
static void use_engine(const char *path)
{
	ENGINE *engine = ENGINE_by_id("dynamic");

	require(ENGINE_ctrl_cmd_string(engine, "SO_PATH", path, 0), path);
	KEEPS_QUEUE(ENGINE_ctrl_cmd_string(engine, "LOAD", NULL, 0));
	KEEPS_QUEUE(ENGINE_set_default(engine, ENGINE_METHOD_ALL));
	use_reference();
	ENGINE_free(engine);
}
#endif

static void use_provider(const char *path)
{
	OSSL_PROVIDER *software = OSSL_PROVIDER_load(NULL, "default"), *ours;

	KEEPS_QUEUE((ours = OSSL_PROVIDER_load(NULL, path)) != NULL);
	use_reference();
	KEEPS_QUEUE(OSSL_PROVIDER_unload(ours));
	OSSL_PROVIDER_unload(software);
}

int main(int argc, char **argv)
{
	require(argc == 4, "usage: error-queue ENTRIES pkcs11|engine|provider LIBRARY");
	entries = (int)strtol(argv[1], NULL, 10);
	if (strcmp(argv[2], "pkcs11") == 0)
		use_pkcs11(argv[3]);
#ifndef OPENSSL_NO_ENGINE
	else if (strcmp(argv[2], "engine") == 0)
		use_engine(argv[3]);
#endif
	else
		use_provider(argv[3]);
	return 0;
}
