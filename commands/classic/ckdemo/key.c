/* Implements the menu items that generate, wrap, unwrap, and derive keys. */
#include "commands/classic/ckdemo/demo.h"

#include <stdio.h>

#define RANDOM_MAX 16384

/* The simulated key types, indexed by their numbers in the real ckdemo menu. */
static const struct {
	const char *name;
	enum luna_key_type type;
} types[] = {
    [3] = {"DES3", LUNA_CKK_DES3},
    [6] = {"Generic", LUNA_CKK_GENERIC_SECRET},
    [7] = {"RSA", LUNA_CKK_RSA},
    [15] = {"ECDSA", LUNA_CKK_EC},
    [16] = {"AES", LUNA_CKK_AES},
};

/*
 * The prompts for a new key's Boolean attributes. One prompt can set two attributes, such as
 * CKA_SIGN on the private key and CKA_VERIFY on the public key. For a secret key, both attributes
 * are set on the same key.
 */
static const struct {
	const char *question;
	/*
	 * The attributes that this prompt sets on the private key and the public key. If the prompt
	 * doesn't apply to public keys, 'public_attribute' has the sentinel value LUNA_ATTRIBUTES.
	 */
	enum luna_attribute private_attribute, public_attribute;
} flags[] = {
    {"Enter Is Token Attribute [0-1]: ", LUNA_CKA_TOKEN, LUNA_CKA_TOKEN},
    {"Enter Is Sensitive Attribute [0-1]: ", LUNA_CKA_SENSITIVE, LUNA_ATTRIBUTES},
    {"Enter Is Private Attribute [0-1]: ", LUNA_CKA_PRIVATE, LUNA_CKA_PRIVATE},
    {"Enter Encrypt/Decrypt Attribute [0-1]: ", LUNA_CKA_DECRYPT, LUNA_CKA_ENCRYPT},
    {"Enter Sign/Verify Attribute [0-1]: ", LUNA_CKA_SIGN, LUNA_CKA_VERIFY},
    {"Enter Wrap/Unwrap Attribute [0-1]: ", LUNA_CKA_UNWRAP, LUNA_CKA_WRAP},
    {"Enter Derive Attribute [0-1]: ", LUNA_CKA_DERIVE, LUNA_CKA_DERIVE},
    {"Enter Extractable Attribute [0-1]: ", LUNA_CKA_EXTRACTABLE, LUNA_ATTRIBUTES},
    {"Enter Modifiable Attribute [0-1]: ", LUNA_CKA_MODIFIABLE, LUNA_CKA_MODIFIABLE},
};

static bool is_pair(const struct form *form)
{
	return luna_key_sizes(types[form->number].type)->is_pair;
}

static void name_key(
    struct luna_template *key, uint64_t type, const char *verb, const char *class_prefix)
{
	char label[64];

	(void)snprintf(label, sizeof(label), "%s %s %sKey", verb,
	    types[type].name ? types[type].name : "", class_prefix);
	luna_set_text(key, LUNA_CKA_LABEL, label);
	luna_set_number(key, LUNA_CKA_KEY_TYPE, types[type].type);
}

static void ask_type(struct demo *demo, const char *verb, struct form *form)
{
	for (;;) {
		form->number = (uint64_t)ask_number(demo,
		    "Select type of key\n[ 3] DES3   [ 6] Generic   [ 7] RSA   [15] ECDSA   [16] "
		    "AES\n> ",
		    1, ARRAY_LENGTH(types) - 1);
		if (demo->fatal_error.code != ERR_OK || types[form->number].name)
			break;
		reply_print(demo->reply, "Please enter one of the listed types.\n");
	}
	name_key(&form->template, form->number, verb, is_pair(form) ? "Private " : "");
	name_key(&form->public_template, form->number, verb, "Public ");
	if (!is_pair(form) && types[form->number].type != LUNA_CKK_DES3)
		luna_set_number(&form->template, LUNA_CKA_VALUE_LEN,
		    (uint32_t)ask_number(demo, "Enter Key Length in bytes: ", 0, UINT32_MAX));
}

static void ask_flags(struct demo *demo, struct form *form)
{
	for (size_t i = 0; i < ARRAY_LENGTH(flags); i++) {
		bool flag = ask_flag(demo, flags[i].question);

		luna_set_flag(&form->template, flags[i].private_attribute, flag);
		if (flags[i].public_attribute != LUNA_ATTRIBUTES)
			luna_set_flag(is_pair(form) ? &form->public_template : &form->template,
			    flags[i].public_attribute, flag);
	}
}

static void ask_generate(struct demo *demo, struct form *form)
{
	struct luna_template *public_key = &form->public_template;

	ask_type(demo, "Generated", form);
	if (types[form->number].type == LUNA_CKK_RSA) {
		luna_set_number(public_key, LUNA_CKA_MODULUS_BITS,
		    (uint32_t)ask_number(demo, "Enter Key Length in bits: ", 0, UINT32_MAX));
		luna_set_number(public_key, LUNA_CKA_PUBLIC_EXPONENT, 65537);
	} else if (types[form->number].type == LUNA_CKK_EC) {
		luna_set_curve(public_key,
		    (enum key_curve)ask_number(demo,
			"[1]P-224  [2]P-256  [3]P-384  [4]secp256k1  [5]P-521\nSelect curve: ",
			CURVE_SECP224R1, CURVE_SECP521R1));
	}
	ask_flags(demo, form);
}

/* Prints the new key's handle if 'rc' is 0, and returns 'rc'. */
static int print_new_key(const struct demo *demo, const struct form *form, int rc)
{
	if (rc == 0)
		demo_print_handle(demo, luna_text(&form->template, LUNA_CKA_LABEL), form->object);
	return rc;
}

static int generate(struct demo *demo, struct form *form, struct error *err)
{
	uint64_t public_key = 0;
	int rc = is_pair(form)
		     ? luna_generate_pair(demo->session, &form->public_template, &form->template,
			   &public_key, &form->object, err)
		     : luna_generate_key(demo->session, &form->template, &form->object, err);

	if (rc == 0 && is_pair(form))
		demo_print_handle(
		    demo, luna_text(&form->public_template, LUNA_CKA_LABEL), public_key);
	return print_new_key(demo, form, rc);
}

static void ask_wrap(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_CIPHER, "Select mechanism for wrapping: ", form);
	form->call.key = ask_handle(demo, "\nEnter handle of wrapping key");
	form->object = ask_handle(demo, "\nEnter handle of key to wrap");
}

static int wrap(struct demo *demo, struct form *form, struct error *err)
{
	int rc = demo_read_files(form, NULL, err);

	if (rc == 0)
		rc = luna_wrap(demo->session, &form->call, form->object, &form->out, err);
	return rc == 0 ? demo_save(demo, form, "Wrapped key", "wrapped.key", err) : rc;
}

static void ask_unwrap(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_CIPHER, "Select mechanism for unwrapping: ", form);
	form->call.key = ask_handle(demo, "Enter handle of unwrapping key");
	ask_text(demo, "Enter filename with key to unwrap: ", &form->text);
	ask_type(demo, "Unwrapped", form);
	ask_flags(demo, form);
}

static int unwrap(struct demo *demo, struct form *form, struct error *err)
{
	int rc = demo_read_files(form, secret_text(&form->text), err);

	if (rc == 0)
		rc = luna_unwrap(demo->session, &form->call, &form->template, &form->object, err);
	return print_new_key(demo, form, rc);
}

static void ask_random(struct demo *demo, struct form *form)
{
	form->number = (uint64_t)ask_number(demo, "Enter number of random bytes: ", 1, RANDOM_MAX);
}

static int show_random(struct demo *demo, struct form *form, struct error *err)
{
	unsigned char data[RANDOM_MAX];
	int rc = luna_random(demo->session, data, (size_t)form->number, err);

	if (rc == 0)
		demo_print_hex(demo, data, (size_t)form->number);
	secret_wipe(data, sizeof(data));
	return rc;
}

static void ask_derive(struct demo *demo, struct form *form)
{
	ask_mechanism(demo, MENU_DERIVE, "Select mechanism for deriving: ", form);
	form->call.key = ask_handle(demo, "Enter handle of base key");
	ask_hex(demo, "Enter data or public point in hexadecimal: ", &form->in);
	form->call.data = bytes_text(&form->in);
	form->call.len = form->in.len;
	ask_type(demo, "Derived", form);
	ask_flags(demo, form);
}

static int derive(struct demo *demo, struct form *form, struct error *err)
{
	return print_new_key(demo, form,
	    luna_derive(demo->session, &form->call, &form->template, &form->object, err));
}

const struct entry key_entries[] = {
    {45, "Simple Generate Key", ask_generate, generate},
    {60, "Wrap Key", ask_wrap, wrap},
    {61, "Unwrap Key", ask_unwrap, unwrap},
    {62, "Generate Random", ask_random, show_random},
    {63, "Derive Key", ask_derive, derive},
    {0},
};
