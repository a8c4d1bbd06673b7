/*
 * Calls the PKCS #11 library from an exit handler, and prints the return codes.
 *
 * usage: exit-handler MODULE PIN alone|openssl
 *
 * The handler is registered first, so it runs after all other exit handlers. With the argument
 * "openssl", the program initializes OpenSSL itself, so OpenSSL shuts down before the handler runs.
 */
#include <dlfcn.h>
#include <openssl/crypto.h>
#include <p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static CK_FUNCTION_LIST *p11;
static CK_SESSION_HANDLE session;

static CK_RV make_key(void)
{
	CK_ULONG len = 16;
	CK_OBJECT_HANDLE key;

	return p11->C_GenerateKey(session, &(CK_MECHANISM){CKM_AES_KEY_GEN, NULL, 0},
	    &(CK_ATTRIBUTE){CKA_VALUE_LEN, &len, sizeof(len)}, 1, &key);
}

static void finish(void)
{
	if (!p11)
		return;
	printf("generate=%lu", make_key());
	printf(" logout=%lu", p11->C_Logout(session));
	printf(" close=%lu", p11->C_CloseSession(session));
	printf(" finalize=%lu", p11->C_Finalize(NULL));
	printf(" initialize=%lu", p11->C_Initialize(NULL));
	printf(" finalize=%lu\n", p11->C_Finalize(NULL));
}

int main(int argc, char **argv)
{
	CK_C_GetFunctionList get_list;
	CK_SLOT_ID slot;
	CK_ULONG count = 1;
	void *module, *symbol;

	if (argc != 4 || atexit(finish) != 0)
		return 2;
	if (strcmp(argv[3], "openssl") == 0)
		OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
	module = dlopen(argv[1], RTLD_NOW);
	symbol = module ? dlsym(module, "C_GetFunctionList") : NULL;
	if (!symbol)
		return 2;
	memcpy((void *)&get_list, (const void *)&symbol, sizeof(symbol));
	return get_list(&p11) || p11->C_Initialize(NULL) ||
	       p11->C_GetSlotList(CK_TRUE, &slot, &count) ||
	       p11->C_OpenSession(
		   slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session) ||
	       p11->C_Login(session, CKU_USER, (unsigned char *)argv[2], strlen(argv[2])) ||
	       make_key();
}
