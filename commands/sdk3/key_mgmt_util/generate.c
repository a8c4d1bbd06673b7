/* Implements the commands that generate keys, and the command that lists elliptic curves. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "commands/sdk3/key_mgmt_util/new-key.h"

#include <inttypes.h>
#include <stdio.h>

/*
 * The elliptic curves, in order of their key_mgmt_util curve IDs, which start at 1. Curves that
 * HSMs reject in FIPS mode are mapped to CURVE_NONE.
 */
static const struct {
	const char *name;
	enum key_curve curve;
} curves[] = {
    {"NID_X9_62_prime192v1", CURVE_NONE},
    {"NID_X9_62_prime256v1", CURVE_SECP256R1},
    {"NID_sect163k1", CURVE_NONE},
    {"NID_sect163r2", CURVE_NONE},
    {"NID_sect233k1", CURVE_NONE},
    {"NID_sect233r1", CURVE_NONE},
    {"NID_sect283k1", CURVE_NONE},
    {"NID_sect283r1", CURVE_NONE},
    {"NID_sect409k1", CURVE_NONE},
    {"NID_sect409r1", CURVE_NONE},
    {"NID_sect571k1", CURVE_NONE},
    {"NID_sect571r1", CURVE_NONE},
    {"NID_secp224r1", CURVE_SECP224R1},
    {"NID_secp384r1", CURVE_SECP384R1},
    {"NID_secp521r1", CURVE_SECP521R1},
    {"NID_secp256k1", CURVE_SECP256K1},
};

static int refuse_in_fips(const char *what, struct error *err)
{
	return error_raise(err, ERR_POLICY, what, "hsm1.medium", "FIPS");
}

static int generate_secret(
    struct connection *connection, uint64_t size, struct new_key *key, struct error *err)
{
	if (key->requested.type == KEY_DES3 && size != DES3_BYTES)
		return error_raise(err, ERR_KEY_SIZE, "a 3DES key must be 24 bytes long");
	return key_generate(connection, SECRET_SPEC(key->requested.type, size), &key->template,
	    &key->created, NULL, NULL, err);
}

enum { GENERIC_SECRET, RC4, DES3, AES };
static const struct option_choice secret_types[] = {
    [GENERIC_SECRET] = {"16", "GENERIC_SECRET"},
    [RC4] = {"18", "RC4"},
    [DES3] = {"21", "DES3"},
    [AES] = {"31", "AES"},
};

static int gen_sym_key(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct new_key key = {0};
	int rc = kmu_choice(args, "t") == RC4 ? refuse_in_fips("An RC4 key", err) : 0;

	if (rc == 0)
		rc = kmu_new_key(app, args, kmu_type(args, "t"), KEY_CLASS_SECRET, &key, err);
	if (rc == 0)
		rc = generate_secret(app->connection, kmu_number(args, "s"), &key, err);
	if (rc == 0)
		rc = kmu_print_new_key(
		    app, args, reply, "Symmetric Key Created.  Key Handle", &key, err);
	kmu_new_key_done(&key);
	return rc;
}

static const struct option_spec gen_sym_key_options[] = {
    CHOICE_OPTION("t", "key type", "the key type", secret_types, OPTION_REQUIRED),
    NUMBER_OPTION("s", "key size", "the key size in bytes", 0, UINT32_MAX, OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SECRET_OPTIONS,
};

const struct command kmu_gen_sym_key = {
    .path = "genSymKey",
    .summary = "Generates a Symmetric keys",
    .description =
	"Generates an AES key of 16, 24, or 32 bytes, or a generic secret key of up to 3583 bytes. "
	"HSMs reject RC4 keys. Since 2024, they also reject requests to generate 3DES keys.",
    OPTIONS(gen_sym_key_options),
    EXAMPLE("Generate an AES-256 key", "genSymKey -t 31 -s 32 -l aes256"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GenerateSymmetricKey", KMU_NODES),
    .check = kmu_check_new_key,
    .run = gen_sym_key,
};

static int gen_pbe_key(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err)
{
	guess_record(GUESS_KMU_PBE_KEY);
	return refuse_in_fips("A password-based key", err);
}

const struct command kmu_gen_pbe_key = {
    .path = "genPBEKey",
    .summary = "Generates a PBE DES3 key",
    .description = "This command always fails, because HSMs in FIPS mode don't allow "
		   "password-based keys. It is included because the real tool lists it.",
    EXAMPLE("Show the error that the HSM returns", "genPBEKey"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GeneratePBEKey", KMU_NODES),
    .run = gen_pbe_key,
};

static int generate_keys(struct connection *connection, const struct args *args,
    struct new_key *public, struct new_key *private, struct error *err)
{
	struct key_spec spec = {
	    public->requested.type, kmu_number(args, "m"), kmu_number(args, "e")};

	if (spec.type == KEY_EC) {
		uint64_t id = kmu_number(args, "i");

		spec.curve = curves[id - 1].curve;
		if (spec.curve == CURVE_NONE)
			return refuse_in_fips(curves[id - 1].name, err);
	}
	return key_generate(connection, &spec, &private->template, &private->created,
	    &public->template, &public->created, err);
}

static int generate_pair(const struct kmu_app *app, enum key_type type, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct new_key public = {0}, private = {0};
	int rc = kmu_new_key(app, args, type, KEY_CLASS_PRIVATE, &private, err);

	if (rc == 0)
		rc = kmu_new_key(app, args, type, KEY_CLASS_PUBLIC, &public, err);
	if (rc == 0)
		rc = generate_keys(app->connection, args, &public, &private, err);
	if (rc == 0) {
		char text[96];

		(void)snprintf(text, sizeof(text),
		    "Cfm3GenerateKeyPair:    public key handle: %" PRIu64 "    private key handle",
		    public.created.reference);
		rc = kmu_print_new_key(app, args, reply, text, &private, err);
	}
	kmu_new_key_done(&public);
	kmu_new_key_done(&private);
	return rc;
}

static int gen_rsa(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return generate_pair(context->app, KEY_RSA, args, reply, err);
}

static const struct option_spec gen_rsa_options[] = {
    NUMBER_OPTION("m", "modulus length", "the size in bits", 0, UINT32_MAX, OPTION_REQUIRED),
    NUMBER_OPTION("e", "public exponent", "the exponent: odd, and at least 65537", 0, UINT64_MAX,
	OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SECRET_OPTIONS,
};

const struct command kmu_gen_rsa = {
    .path = "genRSAKeyPair",
    .summary = "Generates an RSA Key Pair",
    .description = "Generates an RSA key pair with a modulus of 2048 to 4096 bits. The public key "
		   "can encrypt, wrap, and verify. The private key can decrypt, unwrap, and sign.",
    OPTIONS(gen_rsa_options),
    EXAMPLE("Generate an RSA-2048 key pair", "genRSAKeyPair -m 2048 -e 65537 -l rsa2048"),
    .roles = KMU_CU,
    .progress = "Generating the key pair",
    .data = KMU_CALL("Cfm3GenerateKeyPair", KMU_NODES),
    .check = kmu_check_new_key,
    .run = gen_rsa,
};

static int gen_dsa(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	int rc = generate_pair(context->app, KEY_DSA, args, reply, err);

	if (rc == 0)
		guess_record(GUESS_KMU_DSA);
	return rc;
}

static const struct option_spec gen_dsa_options[] = {
    NUMBER_OPTION("m", "modulus length", "the size in bits: 2048", 0, UINT32_MAX, OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SECRET_OPTIONS,
};

const struct command kmu_gen_dsa = {
    .path = "genDSAKeyPair",
    .summary = "Generates a DSA Key Pair",
    .description = "Generates a 2048-bit DSA key pair. Client SDK 5 can't sign with DSA keys.",
    OPTIONS(gen_dsa_options),
    EXAMPLE("Generate a DSA key pair", "genDSAKeyPair -m 2048 -l dsa"),
    .roles = KMU_CU,
    .progress = "Generating the key pair",
    .data = KMU_CALL("Cfm3GenerateKeyPair:", KMU_NODES),
    .check = kmu_check_new_key,
    .run = gen_dsa,
};

static int gen_ecc(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	uint64_t id = kmu_number(args, "i");

	/*
	 * We assume that AWS rejects the binary curves (IDs 3 to 12) and accepts curves 13 and 15,
	 * but we haven't confirmed this. Record that the command relied on this guess, so that
	 * localhsm can warn that the result might differ on AWS.
	 */
	if ((id >= 3 && id <= 13) || id == 15)
		guess_record(GUESS_KMU_CURVES);
	return generate_pair(context->app, KEY_EC, args, reply, err);
}

static const struct option_spec gen_ecc_options[] = {
    NUMBER_OPTION("i", "EC curve id", "the curve: see listECCCurveIds", 1, ARRAY_LENGTH(curves),
	OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SECRET_OPTIONS,
};

const struct command kmu_gen_ecc = {
    .path = "genECCKeyPair",
    .summary = "Generates an ECC Key Pair",
    .description =
	"Generates an elliptic curve key pair for signing and verifying. HSMs accept the curve IDs "
	"2 (P-256), 13 (P-224), 14 (P-384), 15 (P-521), and 16 (secp256k1).",
    OPTIONS(gen_ecc_options),
    EXAMPLE("Generate a P-384 key pair", "genECCKeyPair -i 14 -l p384"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GenerateKeyPair", KMU_NODES),
    .check = kmu_check_new_key,
    .run = gen_ecc,
};

static int list_curves(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply, struct error *err UNUSED)
{
	reply_print(
	    reply, "Description\n===========\nThe following are HSM supported ECC CurveIds\n\n");
	for (size_t i = 0; i < ARRAY_LENGTH(curves); i++)
		reply_print(reply, "      %-32s= %zu\n", curves[i].name, i + 1);
	return 0;
}

const struct command kmu_list_curves = {
    .path = "listECCCurveIds",
    .summary = "List HSM supported ECC CurveIds",
    .description = "Lists the curve IDs that you can pass to 'genECCKeyPair -i'.",
    EXAMPLE("List the curves", "listECCCurveIds"),
    .run = list_curves,
};
