/*
 * This program times a cryptographic operation in libcrypto alone or in a PKCS #11 module such as
 * SoftHSM, for comparison with localhsm. It prints the average time of COUNT operations, in
 * microseconds.
 *
 * usage: beside evp OPERATION COUNT
 *        [BESIDE_PIN=PIN] beside MODULE.so OPERATION COUNT KEYS
 *        [BESIDE_PIN=PIN] beside rate MODULE.so OPERATION MILLISECONDS
 *        beside run OUTPUT COMMAND...
 *
 * These operations work with both libcrypto and a module:
 * - ecdsa: Sign with P-256 and SHA-256.
 * - rsa: Sign with 2048-bit RSA, PKCS #1 v1.5, and SHA-256.
 * - wrap: Wrap one AES-256 key with another (RFC 5649).
 * - cbc, gcm: Encrypt 1 KiB with AES-256.
 * - hmac: Compute HMAC-SHA-256 of 1 KiB.
 * - threads: Create 100 ECDSA signatures in each of eight threads.
 *
 * These operations need a module, whose token is first filled to at least KEYS keys:
 * - generate: Generate an AES-256 token key.
 * - oaep: Wrap an AES-256 key with 2048-bit RSA, OAEP, and SHA-1.
 * - find: Find a key by its label.
 * - attribute: Read one attribute of a key.
 * - start: Finalize the module, initialize it again, and log in.
 * - login: Log out and log in again.
 * - session-generate, session-unwrap, session-derive: Create and destroy an AES-256 session key.
 *
 * The program uses the module's first token. The default PIN is 123456. NSS softokn runs without a
 * database and needs no PIN.
 *
 * 'rate' measures the throughput of several processes that start together. It prints a line when it
 * is ready and waits for end-of-file on standard input. It then repeats the operation for
 * MILLISECONDS and prints the operations per second.
 *
 * 'run' runs COMMAND with its output redirected to the file OUTPUT. It prints the elapsed time and
 * CPU time in microseconds, and the peak memory use in KiB.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <openssl/ec.h>
#include <openssl/hmac.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <p11-kit/pkcs11.h>

#include "../../include/pkcs11/cloudhsm_pkcs11_vendor_defs.h"

#define ARRAY_LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define WARM_UP 3

#define THREADS 8

static unsigned char message[32], text[1024], out[2048];

/* The following operations call libcrypto directly. */

static EVP_PKEY *evp_key;
static EVP_CIPHER *evp_cipher;

static bool evp_sign_to(unsigned char *signature)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	size_t len = 256;
	bool ok = EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, evp_key) > 0 &&
		  EVP_DigestSign(context, signature, &len, message, sizeof(message)) > 0;

	EVP_MD_CTX_free(context);
	return ok;
}

static bool evp_sign(void)
{
	return evp_sign_to(out);
}

static bool evp_wrap(void)
{
	static const unsigned char key[32] = {1};
	EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
	int len = 0;
	bool ok;

	EVP_CIPHER_CTX_set_flags(context, EVP_CIPHER_CTX_FLAG_WRAP_ALLOW);
	ok = EVP_EncryptInit_ex2(context, evp_cipher, key, NULL, NULL) > 0 &&
	     EVP_EncryptUpdate(context, out, &len, message, sizeof(message)) > 0;
	EVP_CIPHER_CTX_free(context);
	return ok;
}

static const unsigned char evp_secret[32] = {1};

static bool evp_encrypt(const EVP_CIPHER *cipher, int tag_len)
{
	EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
	int len = 0;
	bool ok = EVP_EncryptInit_ex(context, cipher, NULL, evp_secret, message) > 0 &&
		  EVP_EncryptUpdate(context, out, &len, text, sizeof(text)) > 0 &&
		  EVP_EncryptFinal_ex(context, out + len, &len) > 0 &&
		  (tag_len == 0 || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, tag_len,
				       out + sizeof(text)) > 0);

	EVP_CIPHER_CTX_free(context);
	return ok;
}

static bool evp_cbc(void)
{
	return evp_encrypt(EVP_aes_256_cbc(), 0);
}

static bool evp_gcm(void)
{
	return evp_encrypt(EVP_aes_256_gcm(), 16);
}

static bool evp_hmac(void)
{
	unsigned len = 0;

	return HMAC(EVP_sha256(), evp_secret, sizeof(evp_secret), text, sizeof(text), out, &len) !=
	       NULL;
}

static bool evp_ecdsa_begin(void)
{
	evp_key = EVP_EC_gen("P-256");
	return evp_key != NULL;
}

static bool evp_rsa_begin(void)
{
	evp_key = EVP_RSA_gen(2048);
	return evp_key != NULL;
}

static bool evp_wrap_begin(void)
{
	evp_cipher = EVP_CIPHER_fetch(NULL, "AES-256-WRAP-PAD", NULL);
	return evp_cipher != NULL;
}

/* The following operations call a PKCS #11 module. */

static CK_FUNCTION_LIST *p11;
static CK_SESSION_HANDLE session;
static CK_OBJECT_HANDLE token_key, token_public, token_payload;
static CK_MECHANISM token_mechanism;
static CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
static char wanted[] = "wanted", other[] = "other";

/*
 * True for the CloudHSM module, which has vendor-defined wrap mechanisms and requires a KDF for
 * ECDH.
 */
static bool is_cloudhsm;

static bool make_key(char *label, CK_BBOOL *stays, CK_OBJECT_HANDLE *key)
{
	CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
	CK_ULONG len = 32;
	CK_ATTRIBUTE template[] = {
	    {CKA_LABEL, label, strlen(label)},
	    {CKA_TOKEN, stays, sizeof(*stays)},
	    {CKA_VALUE_LEN, &len, sizeof(len)},
	    {CKA_EXTRACTABLE, &yes, sizeof(yes)},
	    {CKA_WRAP, &yes, sizeof(yes)},
	    {CKA_UNWRAP, &yes, sizeof(yes)},
	    {CKA_ENCRYPT, &yes, sizeof(yes)},
	};

	return p11->C_GenerateKey(session, &mechanism, template, ARRAY_LENGTH(template), key) ==
	       CKR_OK;
}

/* Generates a session key pair, and stores its handles in 'token_public' and 'token_key'. */
static bool make_pair(CK_MECHANISM_TYPE type, CK_ATTRIBUTE *public, CK_ULONG count)
{
	CK_MECHANISM mechanism = {type, NULL, 0};
	CK_ATTRIBUTE private[] = {{CKA_TOKEN, &no, sizeof(no)}, {CKA_SIGN, &yes, sizeof(yes)},
	    {CKA_DERIVE, &yes, sizeof(yes)}};
	CK_ULONG n_private = ARRAY_LENGTH(private) - (type != CKM_EC_KEY_PAIR_GEN);

	return p11->C_GenerateKeyPair(session, &mechanism, public, count, private, n_private,
		   &token_public, &token_key) == CKR_OK;
}

/* Sets up CKM_ECDSA, which signs a precomputed hash, because some modules can't hash for ECDSA. */
static bool token_ecdsa_begin(void)
{
	static unsigned char p256[] = {6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7};

	token_mechanism.mechanism = CKM_ECDSA;
	return make_pair(
	    CKM_EC_KEY_PAIR_GEN, &(CK_ATTRIBUTE){CKA_EC_PARAMS, p256, sizeof(p256)}, 1);
}

static bool token_rsa_begin(void)
{
	static unsigned char exponent[] = {1, 0, 1};
	CK_ULONG bits = 2048;
	CK_ATTRIBUTE public[] = {{CKA_MODULUS_BITS, &bits, sizeof(bits)},
	    {CKA_PUBLIC_EXPONENT, exponent, sizeof(exponent)}, {CKA_WRAP, &yes, sizeof(yes)}};

	token_mechanism.mechanism = CKM_SHA256_RSA_PKCS;
	return make_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, public, ARRAY_LENGTH(public));
}

static bool token_wrap_begin(void)
{
	token_mechanism.mechanism =
	    is_cloudhsm ? CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD : CKM_AES_KEY_WRAP_PAD;
	return make_key(other, &no, &token_key) && make_key(other, &no, &token_payload);
}

/* SoftHSM supports only SHA-1 for OAEP. */
static bool token_oaep_begin(void)
{
	static CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA_1, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED};

	if (!token_rsa_begin())
		return false;
	token_key = token_public;
	token_mechanism = (CK_MECHANISM){CKM_RSA_PKCS_OAEP, &oaep, sizeof(oaep)};
	return make_key(other, &no, &token_payload);
}

static CK_GCM_PARAMS gcm;

static bool token_cbc_begin(void)
{
	token_mechanism = (CK_MECHANISM){CKM_AES_CBC, message, 16};
	return make_key(other, &no, &token_key);
}

static bool token_gcm_begin(void)
{
	gcm = (CK_GCM_PARAMS){out + 1500, 12, 0, NULL, 0, 128};
	token_mechanism = (CK_MECHANISM){CKM_AES_GCM, &gcm, sizeof(gcm)};
	return make_key(other, &no, &token_key);
}

static bool token_hmac_begin(void)
{
	CK_MECHANISM mechanism = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
	CK_ULONG len = 32;
	CK_ATTRIBUTE template[] = {
	    {CKA_VALUE_LEN, &len, sizeof(len)}, {CKA_SIGN, &yes, sizeof(yes)}};

	token_mechanism = (CK_MECHANISM){CKM_SHA256_HMAC, NULL, 0};
	return p11->C_GenerateKey(
		   session, &mechanism, template, ARRAY_LENGTH(template), &token_key) == CKR_OK;
}

/*
 * Encrypts 1 KiB. The HSM generates the GCM IV, so the IV buffer must be zeroed before each call.
 */
static bool token_encrypt(void)
{
	CK_ULONG len = sizeof(text) + 16;

	memset(out + 1500, 0, 12);
	return p11->C_EncryptInit(session, &token_mechanism, token_key) == CKR_OK &&
	       p11->C_Encrypt(session, text, sizeof(text), out, &len) == CKR_OK;
}

static bool token_hmac(void)
{
	CK_ULONG len = sizeof(out);

	return p11->C_SignInit(session, &token_mechanism, token_key) == CKR_OK &&
	       p11->C_Sign(session, text, sizeof(text), out, &len) == CKR_OK;
}

static bool token_attribute(void)
{
	CK_ATTRIBUTE label = {CKA_LABEL, out, sizeof(out)};

	return p11->C_GetAttributeValue(session, token_key, &label, 1) == CKR_OK;
}

static CK_SLOT_ID slot;

/* Thread function that opens its own session and creates 100 signatures. */
static void *sign_apart(void *context)
{
	CK_SESSION_HANDLE own = 0;
	unsigned char signature[128];
	bool *ok = context;

	*ok = p11->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &own) == CKR_OK;
	for (int i = 0; *ok && i < 100; i++) {
		CK_ULONG len = sizeof(signature);

		*ok = p11->C_SignInit(own, &token_mechanism, token_key) == CKR_OK &&
		      p11->C_Sign(own, message, sizeof(message), signature, &len) == CKR_OK;
	}
	*ok = p11->C_CloseSession(own) == CKR_OK && *ok;
	return NULL;
}

static void *evp_sign_apart(void *context)
{
	bool *ok = context;

	*ok = true;
	for (int i = 0; *ok && i < 100; i++)
		*ok = evp_sign_to((unsigned char[256]){0});
	return NULL;
}

static bool run_threads(void *(*work)(void *))
{
	pthread_t threads[THREADS];
	bool ok[THREADS], all = true;

	for (size_t i = 0; i < THREADS; i++)
		all = pthread_create(&threads[i], NULL, work, &ok[i]) == 0 && all;
	for (size_t i = 0; i < THREADS; i++)
		all = pthread_join(threads[i], NULL) == 0 && ok[i] && all;
	return all;
}

static bool token_threads(void)
{
	return run_threads(sign_apart);
}

static bool evp_threads(void)
{
	return run_threads(evp_sign_apart);
}

static bool token_sign(void)
{
	CK_ULONG len = sizeof(out);

	return p11->C_SignInit(session, &token_mechanism, token_key) == CKR_OK &&
	       p11->C_Sign(session, message, sizeof(message), out, &len) == CKR_OK;
}

static bool token_wrap(void)
{
	CK_ULONG len = sizeof(out);

	return p11->C_WrapKey(session, &token_mechanism, token_key, token_payload, out, &len) ==
	       CKR_OK;
}

static bool token_generate(void)
{
	return make_key(other, &yes, &token_key);
}

static bool session_generate(void)
{
	CK_OBJECT_HANDLE key;

	return make_key(other, &no, &key) && p11->C_DestroyObject(session, key) == CKR_OK;
}

static CK_OBJECT_CLASS secret_class = CKO_SECRET_KEY;
static CK_KEY_TYPE aes_type = CKK_AES;
static CK_ULONG aes_len = 32, wrapped_len = sizeof(out);
/* Template for an AES session key. CKA_VALUE_LEN comes last so that unwrapping can omit it. */
static CK_ATTRIBUTE session_key[] = {
    {CKA_CLASS, &secret_class, sizeof(secret_class)},
    {CKA_KEY_TYPE, &aes_type, sizeof(aes_type)},
    {CKA_TOKEN, &no, sizeof(no)},
    {CKA_VALUE_LEN, &aes_len, sizeof(aes_len)},
};

static bool session_unwrap_begin(void)
{
	return token_wrap_begin() && p11->C_WrapKey(session, &token_mechanism, token_key,
					 token_payload, out, &wrapped_len) == CKR_OK;
}

static bool session_unwrap(void)
{
	CK_OBJECT_HANDLE key;

	return p11->C_UnwrapKey(session, &token_mechanism, token_key, out, wrapped_len, session_key,
		   ARRAY_LENGTH(session_key) - 1, &key) == CKR_OK &&
	       p11->C_DestroyObject(session, key) == CKR_OK;
}

/*
 * Sets up ECDH, the only key derivation that both localhsm and SoftHSM support. The key pair's own
 * public key serves as the peer's key.
 */
static bool session_derive_begin(void)
{
	static CK_ECDH1_DERIVE_PARAMS ecdh = {.pPublicData = out};
	CK_ATTRIBUTE point = {CKA_EC_POINT, out, sizeof(out)};
	bool ok = token_ecdsa_begin() &&
		  p11->C_GetAttributeValue(session, token_public, &point, 1) == CKR_OK;

	ecdh.kdf = is_cloudhsm ? CKD_CLOUDHSM_X963_SHA256_KDF : CKD_NULL;
	ecdh.ulPublicDataLen = point.ulValueLen;
	token_mechanism = (CK_MECHANISM){CKM_ECDH1_DERIVE, &ecdh, sizeof(ecdh)};
	return ok;
}

static bool session_derive(void)
{
	CK_OBJECT_HANDLE key;

	return p11->C_DeriveKey(session, &token_mechanism, token_key, session_key,
		   ARRAY_LENGTH(session_key), &key) == CKR_OK &&
	       p11->C_DestroyObject(session, key) == CKR_OK;
}

static bool token_find(void)
{
	CK_ATTRIBUTE label = {CKA_LABEL, wanted, strlen(wanted)};
	CK_ULONG count = 0;

	return p11->C_FindObjectsInit(session, &label, 1) == CKR_OK &&
	       p11->C_FindObjects(session, &token_key, 1, &count) == CKR_OK &&
	       p11->C_FindObjectsFinal(session) == CKR_OK && count == 1;
}

static bool give_pin(void)
{
	const char *given = getenv("BESIDE_PIN");
	char pin[64];

	(void)snprintf(pin, sizeof(pin), "%s", given ? given : "123456");
	return p11->C_Login(session, CKU_USER, (CK_UTF8CHAR *)pin, strlen(pin)) == CKR_OK;
}

static bool log_in(void)
{
	return p11->C_OpenSession(
		   slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session) == CKR_OK &&
	       give_pin();
}

static bool token_login(void)
{
	return p11->C_Logout(session) == CKR_OK && give_pin();
}

static bool token_start(void)
{
	return p11->C_Finalize(NULL) == CKR_OK && p11->C_Initialize(NULL) == CKR_OK && log_in();
}

static bool open_softokn(void)
{
	static char parameters[] = "configdir='' flags=readOnly,noCertDB,noModDB,forceOpen";
	/* NSS's version of CK_C_INITIALIZE_ARGS has one more field than the standard one. */
	struct {
		CK_C_INITIALIZE_ARGS standard;
		void *reserved;
	} arguments = {.standard = {.flags = CKF_OS_LOCKING_OK, .pReserved = parameters}};
	const CK_SLOT_ID crypto_slot = 1;

	return p11->C_Initialize(&arguments) == CKR_OK &&
	       p11->C_OpenSession(crypto_slot, CKF_SERIAL_SESSION, NULL, NULL, &session) == CKR_OK;
}

static bool open_token(const char *path)
{
	void *module = dlopen(path, RTLD_NOW);
	CK_C_GetFunctionList get_list = NULL;
	CK_SLOT_ID slots[2];
	CK_ULONG count = ARRAY_LENGTH(slots);

	if (module)
		*(void **)&get_list = dlsym(module, "C_GetFunctionList");
	if (!get_list || get_list(&p11) != CKR_OK)
		return false;
	is_cloudhsm = strstr(path, "libcloudhsm") != NULL;
	if (strstr(path, "libsoftokn3"))
		return open_softokn();
	if (p11->C_Initialize(NULL) != CKR_OK ||
	    p11->C_GetSlotList(CK_TRUE, slots, &count) != CKR_OK || count == 0)
		return false;
	slot = slots[0];
	return log_in();
}

/*
 * Generates keys until the token has at least 'keys' of them. One key has the label that
 * token_find() searches for.
 */
static bool fill_token(CK_ULONG keys)
{
	CK_OBJECT_HANDLE found[256];
	CK_ULONG held = 0, count = 0;
	bool ok = (token_find() || make_key(wanted, &yes, &token_key)) &&
		  p11->C_FindObjectsInit(session, NULL, 0) == CKR_OK;

	do {
		held += count;
		ok =
		    ok && p11->C_FindObjects(session, found, ARRAY_LENGTH(found), &count) == CKR_OK;
	} while (ok && count > 0);
	ok = ok && p11->C_FindObjectsFinal(session) == CKR_OK;
	for (; ok && held < keys; held++)
		ok = token_generate();
	return ok;
}

/* The operations that can be timed. 'begin' is an optional setup function. */
static const struct {
	const char *name;
	bool of_module;
	bool (*begin)(void), (*run)(void);
} operations[] = {
    {"ecdsa", false, evp_ecdsa_begin, evp_sign},
    {"rsa", false, evp_rsa_begin, evp_sign},
    {"wrap", false, evp_wrap_begin, evp_wrap},
    {"cbc", false, NULL, evp_cbc},
    {"gcm", false, NULL, evp_gcm},
    {"hmac", false, NULL, evp_hmac},
    {"threads", false, evp_ecdsa_begin, evp_threads},
    {"ecdsa", true, token_ecdsa_begin, token_sign},
    {"rsa", true, token_rsa_begin, token_sign},
    {"wrap", true, token_wrap_begin, token_wrap},
    {"oaep", true, token_oaep_begin, token_wrap},
    {"generate", true, NULL, token_generate},
    {"find", true, NULL, token_find},
    {"cbc", true, token_cbc_begin, token_encrypt},
    {"gcm", true, token_gcm_begin, token_encrypt},
    {"hmac", true, token_hmac_begin, token_hmac},
    {"attribute", true, token_find, token_attribute},
    {"threads", true, token_ecdsa_begin, token_threads},
    {"start", true, NULL, token_start},
    {"login", true, NULL, token_login},
    {"session-generate", true, NULL, session_generate},
    {"session-unwrap", true, session_unwrap_begin, session_unwrap},
    {"session-derive", true, session_derive_begin, session_derive},
};

static double microseconds(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

typedef bool measure_fn(bool (*run)(void), long amount, double *result);

static bool measure_time(bool (*run)(void), long count, double *each)
{
	double begin = microseconds();
	bool ok = count > 0;

	for (long i = 0; ok && i < count; i++)
		ok = run();
	*each = (microseconds() - begin) / (double)count;
	return ok;
}

/*
 * Measures operations per second. The last operation isn't counted: it finishes after the deadline,
 * when competing processes may already have stopped.
 */
static bool measure_rate(bool (*run)(void), long milliseconds, double *rate)
{
	bool ok = milliseconds > 0 && puts("ready") >= 0 && fflush(stdout) == 0 && getchar() == EOF;
	double end = microseconds() + (double)milliseconds * 1e3;
	long count = -1;

	for (; ok && microseconds() < end; count++)
		ok = run();
	*rate = (double)count * 1e3 / (double)milliseconds;
	return ok;
}

static bool warm_up(bool (*run)(void))
{
	bool ok = true;

	for (int i = 0; ok && i < WARM_UP; i++)
		ok = run();
	return ok;
}

static int run_command(const char *output, char **words)
{
	double begin = microseconds();
	struct rusage usage;
	pid_t child = fork();
	int status = 0;

	if (child == 0) {
		int fd = open(output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

		if (fd >= 0 && dup2(fd, STDOUT_FILENO) >= 0 && dup2(fd, STDERR_FILENO) >= 0)
			execvp(words[0], words);
		_exit(127);
	}
	if (child < 0 || wait4(child, &status, 0, &usage) != child || status != 0) {
		(void)fprintf(stderr, "beside: %s failed: see %s\n", words[0], output);
		return 1;
	}
	(void)printf("%.0f %lld %ld\n", microseconds() - begin,
	    (long long)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
		usage.ru_utime.tv_usec + usage.ru_stime.tv_usec,
	    usage.ru_maxrss);
	return 0;
}

static int run_operation(bool of_module, char **words, measure_fn *measure)
{
	CK_ULONG keys = of_module && words[3] ? strtoul(words[3], NULL, 10) : 0;
	double result;

	if (of_module && !(open_token(words[0]) && (keys == 0 || fill_token(keys)))) {
		(void)fputs("beside: the module has no token that can be used\n", stderr);
		return 1;
	}
	for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
		if (operations[i].of_module != of_module ||
		    strcmp(operations[i].name, words[1]) != 0)
			continue;
		if ((!operations[i].begin || operations[i].begin()) && warm_up(operations[i].run) &&
		    measure(operations[i].run, strtol(words[2], NULL, 10), &result)) {
			return printf("%.3f\n", result) < 0;
		}
	}
	(void)fprintf(stderr, "beside: %s %s failed\n", words[0], words[1]);
	return 1;
}

int main(int argc, char **argv)
{
	if (argc > 3 && strcmp(argv[1], "run") == 0)
		return run_command(argv[2], argv + 3);
	if (argc == 5 && strcmp(argv[1], "rate") == 0)
		return run_operation(true, argv + 2, measure_rate);
	if (argc == 4 || argc == 5)
		return run_operation(argc == 5, argv + 1, measure_time);
	(void)fputs("usage: see the head of beside.c\n", stderr);
	return 2;
}
