/*
 * Calls the functions of a PKCS #11 module in random order from several threads, with valid and
 * invalid arguments. Each function must return a code that PKCS #11 2.40 lists for it, or a code
 * that AWS's library is known to return.
 *
 * usage: walk MODULE PIN SEED STEPS THREADS
 */
#include "libraries/pkcs11/cryptoki.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ARRAY_LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define SESSIONS 8
#define KEYS 24
#define DATA_MAX 600
#define CODES_MAX 24
#define THREADS_MAX 8

static void *library;
static CK_FUNCTION_LIST *p11;
static CK_SLOT_ID slot;
static unsigned char *pin;
static size_t steps;

/* All threads share these handles, so a handle might be invalid by the time a thread uses it. */
static _Atomic CK_SESSION_HANDLE sessions[SESSIONS];
static _Atomic CK_OBJECT_HANDLE keys[KEYS];
static _Atomic unsigned failures;

struct walker {
	uint64_t state;
	unsigned char in[DATA_MAX], out[2 * DATA_MAX];
};

/* Returns a pseudorandom number less than 'count', using xorshift64 (Marsaglia, 2003). */
static size_t pick(struct walker *walker, size_t count)
{
	walker->state ^= walker->state << 13;
	walker->state ^= walker->state >> 7;
	walker->state ^= walker->state << 17;
	return (size_t)(walker->state % count);
}

static CK_SESSION_HANDLE any_session(struct walker *walker)
{
	return sessions[pick(walker, SESSIONS)];
}

static CK_OBJECT_HANDLE any_key(struct walker *walker)
{
	return keys[pick(walker, KEYS)];
}

static void keep_key(struct walker *walker, CK_OBJECT_HANDLE key)
{
	keys[pick(walker, KEYS)] = key;
}

static CK_ULONG any_length(struct walker *walker)
{
	static const CK_ULONG lengths[] = {0, 1, 16, 20, 32, 48, 64, 255, 256, 257, DATA_MAX};

	return lengths[pick(walker, ARRAY_LENGTH(lengths))];
}

/* These mechanism parameters are static because the module might keep a pointer to an IV. */
static unsigned char zeros[16];
static CK_RSA_PKCS_PSS_PARAMS pss = {CKM_SHA256, CKG_MGF1_SHA256, 32};
static CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA_1, CKG_MGF1_SHA1, CKZ_DATA_SPECIFIED, NULL, 0};
static CK_GCM_PARAMS gcm = {NULL, 0, 0, NULL, 0, 128};

static CK_MECHANISM any_mechanism(struct walker *walker)
{
	static const CK_MECHANISM list[] = {
	    {CKM_RSA_PKCS, NULL, 0},
	    {CKM_SHA256_RSA_PKCS, NULL, 0},
	    {CKM_RSA_PKCS_PSS, &pss, sizeof(pss)},
	    {CKM_SHA256_RSA_PKCS_PSS, &pss, sizeof(pss)},
	    {CKM_RSA_PKCS_OAEP, &oaep, sizeof(oaep)},
	    {CKM_RSA_X_509, NULL, 0},
	    {CKM_ECDSA, NULL, 0},
	    {CKM_ECDSA_SHA256, NULL, 0},
	    {CKM_SHA256_HMAC, NULL, 0},
	    {CKM_AES_CMAC, NULL, 0},
	    {CKM_AES_ECB, NULL, 0},
	    {CKM_AES_CBC, zeros, 16},
	    {CKM_AES_CBC_PAD, zeros, 16},
	    {CKM_CLOUDHSM_AES_GCM, &gcm, sizeof(gcm)},
	    {CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, NULL, 0},
	    {CKM_SHA256, NULL, 0},
	    {CKM_AES_KEY_GEN, NULL, 0},
	    {CKM_EC_KEY_PAIR_GEN, NULL, 0},
	    {CKM_SHA256_RSA_PKCS_PSS, zeros, 3},
	    {0x12345678, NULL, 0},
	};

	return list[pick(walker, ARRAY_LENGTH(list))];
}

/* Each function below makes one PKCS #11 call with random arguments. */

static CK_RV open_session(struct walker *walker)
{
	CK_SESSION_HANDLE handle = 0;
	CK_FLAGS flags =
	    pick(walker, 8) == 0 ? CKF_SERIAL_SESSION : CKF_SERIAL_SESSION | CKF_RW_SESSION;
	CK_RV code = p11->C_OpenSession(slot, flags, NULL, NULL, &handle);

	if (code == CKR_OK)
		sessions[pick(walker, SESSIONS)] = handle;
	return code;
}

static CK_RV close_session(struct walker *walker)
{
	return p11->C_CloseSession(any_session(walker));
}

static CK_RV login(struct walker *walker)
{
	return p11->C_Login(any_session(walker), CKU_USER, pin, (CK_ULONG)strlen((char *)pin));
}

static CK_RV logout(struct walker *walker)
{
	return pick(walker, 8) == 0 ? p11->C_Logout(any_session(walker)) : CKR_OK;
}

static CK_BBOOL yes = CK_TRUE, no = CK_FALSE;

static CK_RV generate_key(struct walker *walker)
{
	CK_ULONG length = pick(walker, 8) == 0 ? 17 : 32;
	CK_ATTRIBUTE template[] = {{CKA_VALUE_LEN, &length, sizeof(length)}, {CKA_ENCRYPT, &yes, 1},
	    {CKA_DECRYPT, &yes, 1}, {CKA_WRAP, &yes, 1}, {CKA_UNWRAP, &yes, 1},
	    {CKA_TOKEN, pick(walker, 4) == 0 ? &yes : &no, 1}};
	CK_MECHANISM mechanism = {
	    pick(walker, 4) == 0 ? CKM_GENERIC_SECRET_KEY_GEN : CKM_AES_KEY_GEN, NULL, 0};
	CK_OBJECT_HANDLE key = 0;
	CK_RV code = p11->C_GenerateKey(any_session(walker), &mechanism, template,
	    (CK_ULONG)(pick(walker, 2) == 0 ? 1 : ARRAY_LENGTH(template)), &key);

	if (code == CKR_OK)
		keep_key(walker, key);
	return code;
}

static CK_RV generate_pair(struct walker *walker)
{
	static unsigned char p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
	CK_ATTRIBUTE public_template[] = {
	    {CKA_EC_PARAMS, p256, sizeof(p256)}, {CKA_VERIFY, &yes, 1}};
	CK_ATTRIBUTE private_template[] = {{CKA_SIGN, &yes, 1}, {CKA_DERIVE, &yes, 1}};
	CK_MECHANISM mechanism = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
	CK_OBJECT_HANDLE public_key = 0, private_key = 0;
	CK_RV code = p11->C_GenerateKeyPair(any_session(walker), &mechanism, public_template,
	    (CK_ULONG)pick(walker, 3), private_template, 2, &public_key, &private_key);

	if (code == CKR_OK) {
		keep_key(walker, public_key);
		keep_key(walker, private_key);
	}
	return code;
}

static CK_RV destroy(struct walker *walker)
{
	return p11->C_DestroyObject(any_session(walker), any_key(walker));
}

static CK_RV get_attributes(struct walker *walker)
{
	static const CK_ATTRIBUTE_TYPE types[] = {
	    CKA_LABEL, CKA_VALUE, CKA_MODULUS, CKA_EC_POINT, CKA_SIGN, CKA_SUBJECT};
	CK_ATTRIBUTE wanted[3];

	for (size_t i = 0; i < ARRAY_LENGTH(wanted); i++)
		wanted[i] = (CK_ATTRIBUTE){types[pick(walker, ARRAY_LENGTH(types))],
		    pick(walker, 2) == 0 ? NULL : walker->out + 100 * i,
		    (CK_ULONG)pick(walker, 100)};
	return p11->C_GetAttributeValue(
	    any_session(walker), any_key(walker), wanted, ARRAY_LENGTH(wanted));
}

static CK_RV set_attributes(struct walker *walker)
{
	CK_ATTRIBUTE label = {
	    pick(walker, 2) == 0 ? CKA_LABEL : CKA_ID, walker->in, any_length(walker)};

	return p11->C_SetAttributeValue(any_session(walker), any_key(walker), &label, 1);
}

static CK_RV find_init(struct walker *walker)
{
	CK_OBJECT_CLASS class = CKO_SECRET_KEY;
	CK_ATTRIBUTE wanted = {CKA_CLASS, &class, sizeof(class)};

	return p11->C_FindObjectsInit(any_session(walker), &wanted, (CK_ULONG)pick(walker, 2));
}

static CK_RV find(struct walker *walker)
{
	CK_OBJECT_HANDLE found[4];
	CK_ULONG count = 0;
	CK_RV code = p11->C_FindObjects(any_session(walker), found, ARRAY_LENGTH(found), &count);

	if (code == CKR_OK && count > 0)
		keep_key(walker, found[0]);
	return code;
}

static CK_RV find_final(struct walker *walker)
{
	return p11->C_FindObjectsFinal(any_session(walker));
}

typedef CK_RV init_function(CK_SESSION_HANDLE, CK_MECHANISM *, CK_OBJECT_HANDLE);
typedef CK_RV whole_function(
    CK_SESSION_HANDLE, unsigned char *, CK_ULONG, unsigned char *, CK_ULONG *);
typedef CK_RV final_function(CK_SESSION_HANDLE, unsigned char *, CK_ULONG *);

static CK_RV init(struct walker *walker, init_function *function)
{
	CK_MECHANISM mechanism = any_mechanism(walker);

	return function(any_session(walker), &mechanism, any_key(walker));
}

static CK_RV whole(struct walker *walker, whole_function *function)
{
	CK_ULONG room = pick(walker, 3) == 0 ? any_length(walker) : sizeof(walker->out);

	return function(any_session(walker), walker->in, any_length(walker),
	    pick(walker, 4) == 0 ? NULL : walker->out, &room);
}

static CK_RV finish(struct walker *walker, final_function *function)
{
	CK_ULONG room = pick(walker, 3) == 0 ? any_length(walker) : sizeof(walker->out);

	return function(any_session(walker), pick(walker, 4) == 0 ? NULL : walker->out, &room);
}

#define INIT(name, function)                                                                       \
	static CK_RV name(struct walker *walker)                                                   \
	{                                                                                          \
		return init(walker, p11->function);                                                \
	}
#define WHOLE(name, function)                                                                      \
	static CK_RV name(struct walker *walker)                                                   \
	{                                                                                          \
		return whole(walker, p11->function);                                               \
	}
#define END(name, function)                                                                        \
	static CK_RV name(struct walker *walker)                                                   \
	{                                                                                          \
		return finish(walker, p11->function);                                              \
	}

INIT(encrypt_init, C_EncryptInit)
WHOLE(encrypt, C_Encrypt)
WHOLE(encrypt_update, C_EncryptUpdate)
END(encrypt_final, C_EncryptFinal)
INIT(decrypt_init, C_DecryptInit)
WHOLE(decrypt, C_Decrypt)
WHOLE(decrypt_update, C_DecryptUpdate)
END(decrypt_final, C_DecryptFinal)
INIT(sign_init, C_SignInit)
WHOLE(sign, C_Sign)
END(sign_final, C_SignFinal)
INIT(verify_init, C_VerifyInit)
WHOLE(digest, C_Digest)
END(digest_final, C_DigestFinal)

static CK_RV sign_update(struct walker *walker)
{
	return p11->C_SignUpdate(any_session(walker), walker->in, any_length(walker));
}

static CK_RV verify(struct walker *walker)
{
	return p11->C_Verify(
	    any_session(walker), walker->in, any_length(walker), walker->out, any_length(walker));
}

static CK_RV digest_init(struct walker *walker)
{
	CK_MECHANISM mechanism = any_mechanism(walker);

	return p11->C_DigestInit(any_session(walker), &mechanism);
}

static CK_RV digest_update(struct walker *walker)
{
	return p11->C_DigestUpdate(any_session(walker), walker->in, any_length(walker));
}

static CK_RV wrap(struct walker *walker)
{
	CK_MECHANISM mechanism = any_mechanism(walker);
	CK_ULONG room = any_length(walker);

	return p11->C_WrapKey(any_session(walker), &mechanism, any_key(walker), any_key(walker),
	    pick(walker, 3) == 0 ? NULL : walker->out, &room);
}

static CK_RV unwrap(struct walker *walker)
{
	CK_MECHANISM mechanism = any_mechanism(walker);
	CK_OBJECT_CLASS class = CKO_SECRET_KEY;
	CK_KEY_TYPE type = CKK_AES;
	CK_ATTRIBUTE template[] = {
	    {CKA_CLASS, &class, sizeof(class)}, {CKA_KEY_TYPE, &type, sizeof(type)}};
	CK_OBJECT_HANDLE key = 0;
	CK_RV code = p11->C_UnwrapKey(any_session(walker), &mechanism, any_key(walker), walker->out,
	    any_length(walker), template, 2, &key);

	if (code == CKR_OK)
		keep_key(walker, key);
	return code;
}

/* These groups of return codes are each allowed for several functions. */

#define MECHANISM_CODES CKR_MECHANISM_INVALID, CKR_MECHANISM_PARAM_INVALID
#define TEMPLATE_CODES                                                                             \
	CKR_ATTRIBUTE_READ_ONLY, CKR_ATTRIBUTE_TYPE_INVALID, CKR_ATTRIBUTE_VALUE_INVALID,          \
	    CKR_TEMPLATE_INCOMPLETE, CKR_TEMPLATE_INCONSISTENT, CKR_SESSION_READ_ONLY
#define USE_CODES                                                                                  \
	CKR_KEY_FUNCTION_NOT_PERMITTED, CKR_KEY_HANDLE_INVALID, CKR_KEY_SIZE_RANGE,                \
	    CKR_KEY_TYPE_INCONSISTENT, CKR_OPERATION_ACTIVE, CKR_USER_NOT_LOGGED_IN,               \
	    MECHANISM_CODES
#define DATA_CODES                                                                                 \
	CKR_BUFFER_TOO_SMALL, CKR_DATA_INVALID, CKR_DATA_LEN_RANGE, CKR_OPERATION_NOT_INITIALIZED, \
	    CKR_OPERATION_ACTIVE

/* Any PKCS #11 function is allowed to return these codes. */
static const CK_RV common[] = {CKR_OK, CKR_HOST_MEMORY, CKR_FUNCTION_FAILED, CKR_GENERAL_ERROR,
    CKR_DEVICE_ERROR, CKR_DEVICE_MEMORY, CKR_SESSION_HANDLE_INVALID, CKR_SESSION_CLOSED,
    CKR_ARGUMENTS_BAD};

static const struct move {
	const char *name;
	CK_RV (*make)(struct walker *walker);
	CK_RV codes[CODES_MAX];
} moves[] = {
    {"C_OpenSession", open_session, {CKR_SESSION_COUNT}},
    {"C_CloseSession", close_session, {0}},
    {"C_Login", login, {CKR_USER_ALREADY_LOGGED_IN}},
    {"C_Logout", logout, {CKR_USER_NOT_LOGGED_IN}},
    {"C_GenerateKey", generate_key, {TEMPLATE_CODES, CKR_USER_NOT_LOGGED_IN}},
    {"C_GenerateKeyPair", generate_pair, {TEMPLATE_CODES, CKR_USER_NOT_LOGGED_IN}},
    {"C_DestroyObject", destroy,
	{CKR_ACTION_PROHIBITED, CKR_OBJECT_HANDLE_INVALID, CKR_SESSION_READ_ONLY}},
    {"C_GetAttributeValue", get_attributes,
	{CKR_ATTRIBUTE_SENSITIVE, CKR_ATTRIBUTE_TYPE_INVALID, CKR_BUFFER_TOO_SMALL,
	    CKR_OBJECT_HANDLE_INVALID}},
    {"C_SetAttributeValue", set_attributes,
	{CKR_FUNCTION_NOT_SUPPORTED, CKR_OBJECT_HANDLE_INVALID, CKR_SESSION_READ_ONLY,
	    CKR_USER_NOT_LOGGED_IN}},
    {"C_FindObjectsInit", find_init, {CKR_OPERATION_ACTIVE}},
    {"C_FindObjects", find, {CKR_OPERATION_NOT_INITIALIZED}},
    {"C_FindObjectsFinal", find_final, {CKR_OPERATION_NOT_INITIALIZED}},
    {"C_EncryptInit", encrypt_init, {USE_CODES}},
    {"C_Encrypt", encrypt, {DATA_CODES}},
    {"C_EncryptUpdate", encrypt_update, {DATA_CODES, CKR_MECHANISM_INVALID}},
    {"C_EncryptFinal", encrypt_final, {DATA_CODES, CKR_MECHANISM_INVALID}},
    {"C_DecryptInit", decrypt_init, {USE_CODES}},
    {"C_Decrypt", decrypt,
	{CKR_USER_NOT_LOGGED_IN, DATA_CODES, CKR_ENCRYPTED_DATA_INVALID,
	    CKR_ENCRYPTED_DATA_LEN_RANGE}},
    {"C_DecryptUpdate", decrypt_update,
	{CKR_USER_NOT_LOGGED_IN, DATA_CODES, CKR_ENCRYPTED_DATA_INVALID,
	    CKR_ENCRYPTED_DATA_LEN_RANGE, CKR_MECHANISM_INVALID}},
    {"C_DecryptFinal", decrypt_final,
	{CKR_USER_NOT_LOGGED_IN, DATA_CODES, CKR_ENCRYPTED_DATA_INVALID,
	    CKR_ENCRYPTED_DATA_LEN_RANGE, CKR_MECHANISM_INVALID}},
    {"C_SignInit", sign_init, {USE_CODES}},
    {"C_Sign", sign, {CKR_USER_NOT_LOGGED_IN, DATA_CODES}},
    {"C_SignUpdate", sign_update, {CKR_USER_NOT_LOGGED_IN, DATA_CODES, CKR_FUNCTION_NOT_SUPPORTED}},
    {"C_SignFinal", sign_final, {CKR_USER_NOT_LOGGED_IN, DATA_CODES, CKR_FUNCTION_NOT_SUPPORTED}},
    {"C_VerifyInit", verify_init, {USE_CODES}},
    {"C_Verify", verify, {DATA_CODES, CKR_SIGNATURE_INVALID, CKR_SIGNATURE_LEN_RANGE}},
    {"C_DigestInit", digest_init, {MECHANISM_CODES, CKR_OPERATION_ACTIVE}},
    {"C_Digest", digest, {DATA_CODES}},
    {"C_DigestUpdate", digest_update, {CKR_OPERATION_NOT_INITIALIZED}},
    {"C_DigestFinal", digest_final, {DATA_CODES}},
    {"C_WrapKey", wrap,
	{CKR_BUFFER_TOO_SMALL, CKR_KEY_HANDLE_INVALID, CKR_KEY_NOT_WRAPPABLE, CKR_KEY_SIZE_RANGE,
	    CKR_KEY_UNEXTRACTABLE, CKR_KEY_FUNCTION_NOT_PERMITTED, CKR_USER_NOT_LOGGED_IN,
	    CKR_WRAPPING_KEY_HANDLE_INVALID, CKR_WRAPPING_KEY_TYPE_INCONSISTENT, MECHANISM_CODES}},
    {"C_UnwrapKey", unwrap,
	{TEMPLATE_CODES, CKR_UNWRAPPING_KEY_HANDLE_INVALID, CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT,
	    CKR_KEY_FUNCTION_NOT_PERMITTED, CKR_WRAPPED_KEY_INVALID, CKR_WRAPPED_KEY_LEN_RANGE,
	    CKR_USER_NOT_LOGGED_IN, MECHANISM_CODES}},
};

static bool has(const CK_RV *codes, size_t count, CK_RV code)
{
	for (size_t i = 0; i < count; i++) {
		if (codes[i] == code)
			return true;
	}
	return false;
}

static void *walk(void *context)
{
	struct walker *walker = context;

	for (size_t i = 0; i < steps; i++) {
		const struct move *move = &moves[pick(walker, ARRAY_LENGTH(moves))];
		CK_RV code = move->make(walker);

		if (has(common, ARRAY_LENGTH(common), code) || has(move->codes, CODES_MAX, code))
			continue;
		failures++;
		(void)fprintf(stderr, "step %zu: %s returned 0x%lx\n", i, move->name, code);
	}
	return NULL;
}

static void start(const char *path)
{
	CK_RV (*get_list)(CK_FUNCTION_LIST **) = NULL;
	CK_ULONG count = 1;

	library = dlopen(path, RTLD_NOW);
	if (library)
		*(void **)&get_list = dlsym(library, "C_GetFunctionList");
	if (!get_list || get_list(&p11) != CKR_OK || p11->C_Initialize(NULL) != CKR_OK ||
	    p11->C_GetSlotList(CK_TRUE, &slot, &count) != CKR_OK) {
		(void)fprintf(
		    stderr, "%s does not start: %s\n", path, library ? "see its log" : dlerror());
		exit(2);
	}
}

/* Unloads the library, and then checks that fork() still works in the parent and the child. */
static void end(void)
{
	pid_t child;
	int status = 0;

	if (p11->C_Finalize(NULL) != CKR_OK || dlclose(library) != 0)
		failures++;
	child = fork();
	if (child == 0)
		_exit(0);
	if (child < 0 || waitpid(child, &status, 0) != child || status != 0)
		failures++;
}

int main(int argc, char **argv)
{
	static struct walker walkers[THREADS_MAX];
	pthread_t threads[THREADS_MAX];
	size_t n_threads = argc == 6 ? strtoul(argv[5], NULL, 10) : 0;

	if (n_threads == 0 || n_threads > THREADS_MAX) {
		(void)fprintf(stderr, "usage: walk MODULE PIN SEED STEPS THREADS\n");
		return 2;
	}
	pin = (unsigned char *)argv[2];
	steps = strtoul(argv[4], NULL, 10);
	start(argv[1]);
	for (size_t i = 0; i < n_threads; i++) {
		walkers[i].state = strtoul(argv[3], NULL, 10) * 1000 + i + 1;
		if (pthread_create(&threads[i], NULL, walk, &walkers[i]) != 0)
			return 2;
	}
	for (size_t i = 0; i < n_threads; i++)
		pthread_join(threads[i], NULL);
	end();
	start(argv[1]);
	end();
	return failures > 0;
}
