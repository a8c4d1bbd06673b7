/*
 * Signs the message "hello" with ML-DSA through a PKCS #11 library, and writes the signature to
 * standard output. tests/packaging/tarball runs it on systems that have no PKCS #11 tools.
 *
 * usage: sign-ml-dsa LIBRARY PIN LABEL
 */
#include <cloudhsm_pkcs11_vendor_defs.h>
#include <cryptoki.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SIGNATURE_MAX 4627 /* The size of an ML-DSA-87 signature. */
#define CALL(function, ...) check(#function, library->function(__VA_ARGS__))

static void check(const char *function, CK_RV result)
{
	if (result == CKR_OK)
		return;
	(void)fprintf(stderr, "%s returned 0x%lx\n", function, result);
	exit(EXIT_FAILURE);
}

static CK_FUNCTION_LIST *load(const char *path)
{
	void *handle = dlopen(path, RTLD_NOW);
	void *symbol = handle ? dlsym(handle, "C_GetFunctionList") : NULL;
	CK_C_GetFunctionList get_functions;
	CK_FUNCTION_LIST *library;

	if (!symbol) {
		(void)fprintf(stderr, "%s\n", dlerror());
		exit(EXIT_FAILURE);
	}
	memcpy(&get_functions, &symbol, sizeof(get_functions));
	check("C_GetFunctionList", get_functions(&library));
	return library;
}

static void sign(CK_FUNCTION_LIST *library, char *pin, char *label)
{
	CK_ATTRIBUTE filter = {CKA_LABEL, label, strlen(label)};
	CK_MECHANISM mechanism = {CKM_CLOUDHSM_ML_DSA, NULL, 0};
	CK_BYTE message[] = "hello", signature[SIGNATURE_MAX];
	CK_ULONG n_slots = 1, n_keys, len = sizeof(signature);
	CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
	CK_SESSION_HANDLE session;
	CK_SLOT_ID slot;

	CALL(C_Initialize, NULL);
	CALL(C_GetSlotList, CK_TRUE, &slot, &n_slots);
	CALL(C_OpenSession, slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session);
	CALL(C_Login, session, CKU_USER, (CK_UTF8CHAR *)pin, strlen(pin));
	CALL(C_FindObjectsInit, session, &filter, 1);
	CALL(C_FindObjects, session, &key, 1, &n_keys);
	CALL(C_FindObjectsFinal, session);
	CALL(C_SignInit, session, &mechanism, key);
	CALL(C_Sign, session, message, sizeof(message) - 1, signature, &len);
	CALL(C_Finalize, NULL);
	if (fwrite(signature, 1, len, stdout) != len)
		exit(EXIT_FAILURE);
}

int main(int argc, char **argv)
{
	if (argc != 4) {
		(void)fputs("usage: sign-ml-dsa LIBRARY PIN LABEL\n", stderr);
		return 2;
	}
	sign(load(argv[1]), argv[2], argv[3]);
	return 0;
}
