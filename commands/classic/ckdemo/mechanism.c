/* Displays the menus from which the user selects a mechanism. */
#include "commands/classic/ckdemo/demo.h"

#include "base/guess.h"

#include <string.h>

#define CBC_IV "1234567812345678"
#define OAEP "CKM_RSA_PKCS_OAEP"

/* The cipher menu of the real ckdemo. It includes mechanisms that localhsm doesn't simulate. */
static const char cipher_text[] =
    "[1]DES-ECB        [2]DES-CBC        [3]DES3-ECB       [4]DES3-CBC  [7]CAST3-ECB      "
    "[8]CAST3-CBC\n"
    "[9]RSA            [10]TRANSLA       [11]DES3-CBC-PAD  [12]DES3-CBC-PAD-IPSEC\n"
    "[13]SEED-ECB      [14]SEED-CBC      [15]SEED-CBC-PAD  [16]DES-CBC-PAD\n"
    "[17]CAST3-CBC-PAD [18]CAST5-CBC-PAD [19]AES-ECB       [20]AES-CBC\n"
    "[21]AES-CBC-PAD   [22]AES-CBC-PAD-IPSEC [23]ARIA-ECB  [24]ARIA-CBC\n"
    "[25]ARIA-CBC-PAD\n"
    "[26]RSA_OAEP    [27]SET_OAEP\n";
static const char *const ciphers[28] = {
    [3] = "CKM_DES3_ECB",
    [4] = "CKM_DES3_CBC",
    [9] = "CKM_RSA_PKCS",
    [11] = "CKM_DES3_CBC_PAD",
    [19] = "CKM_AES_ECB",
    [20] = "CKM_AES_CBC",
    [21] = "CKM_AES_CBC_PAD",
    [26] = OAEP,
};
static const char *const signatures[] = {NULL, "CKM_RSA_PKCS", "CKM_SHA1_RSA_PKCS",
    "CKM_SHA224_RSA_PKCS", "CKM_SHA256_RSA_PKCS", "CKM_SHA384_RSA_PKCS", "CKM_SHA512_RSA_PKCS",
    "CKM_ECDSA", "CKM_ECDSA_SHA1", "CKM_ECDSA_SHA224", "CKM_ECDSA_SHA256", "CKM_ECDSA_SHA384",
    "CKM_ECDSA_SHA512", "CKM_AES_CMAC", "CKM_SHA_1_HMAC", "CKM_SHA224_HMAC", "CKM_SHA256_HMAC",
    "CKM_SHA384_HMAC", "CKM_SHA512_HMAC"};
static const char *const hashes[] = {
    NULL, "CKM_SHA_1", "CKM_SHA224", "CKM_SHA256", "CKM_SHA384", "CKM_SHA512"};
static const char *const derivations[] = {
    NULL, "CKM_ECDH1_DERIVE", "CKM_DES3_ECB_ENCRYPT_DATA", "CKM_AES_ECB_ENCRYPT_DATA"};

static const struct menu {
	const char *const *names; /* Mechanism names, indexed by menu number. */
	size_t count;
	const char *text; /* The menu text, or NULL to generate the menu from 'names'. */
} menus[] = {
    [MENU_CIPHER] = {ciphers, ARRAY_LENGTH(ciphers), cipher_text},
    [MENU_SIGNATURE] = {signatures, ARRAY_LENGTH(signatures)},
    [MENU_HASH] = {hashes, ARRAY_LENGTH(hashes)},
    [MENU_DERIVE] = {derivations, ARRAY_LENGTH(derivations)},
};

static void print_names(struct reply *reply, const struct menu *menu)
{
	for (size_t i = 1; i < menu->count; i++) {
		const char *name = menu->names[i] + strlen("CKM_");

		if (i % 3 == 0 || i + 1 == menu->count)
			reply_print(reply, "[%2zu]%s\n", i, name);
		else
			reply_print(reply, "[%2zu]%-23s", i, name);
	}
}

void ask_mechanism(
    struct demo *demo, enum mechanism_menu menu, const char *question, struct form *form)
{
	const struct menu *shown = &menus[menu];
	const char *name;

	if (shown->text)
		reply_print_lines(demo->reply, shown->text);
	else
		print_names(demo->reply, shown);
	name = shown->names[ask_number(demo, question, 1, (int64_t)shown->count - 1)];
	form->call.mechanism = name ? name : "the selected mechanism";
	form->call.iv = (const unsigned char *)CBC_IV;
	if (strstr(form->call.mechanism, "_CBC"))
		guess_record(GUESS_CKDEMO_IV);
	if (strcmp(form->call.mechanism, OAEP) == 0)
		ask_text(demo,
		    "\nEnter filename of OAEP Source Data [0 for none]: ", &form->second_text);
}
