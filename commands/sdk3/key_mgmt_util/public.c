/*
 * Implements the commands for public keys and for reference files, which contain a private key's
 * handle instead of its value.
 */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "base/secret.h"
#include "commands/common/reference-warning.h"
#include "commands/sdk3/key_mgmt_util/new-key.h"
#include "localhsm/key-numbers.h"
#include "localhsm/key-sdk3.h"

#include <inttypes.h>

static int create(const struct kmu_app *app, const struct args *args, enum key_type type,
    const struct key_numbers *numbers, struct reply *reply, struct error *err)
{
	struct new_key key = {0};
	int rc = kmu_new_key(app, args, type, KEY_CLASS_PUBLIC, &key, err);

	if (rc == 0)
		rc = key_create(app->connection, &key.template, type, KEY_CLASS_PUBLIC, numbers,
		    &key.created, err);
	if (rc == 0)
		rc = kmu_print_new_key(app, args, reply, "Public Key Handle", &key, err);
	kmu_new_key_done(&key);
	return rc;
}

static int create_public(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes modulus = BYTES_INIT, exponent = BYTES_INIT;
	int rc = kmu_modulus(args, &modulus, err);

	guess_record(GUESS_KMU_CREATE_PUBLIC_KEY);
	bytes_append_u64(&exponent, kmu_number(args, "e"));
	if (rc == 0) {
		const struct key_numbers numbers = {.modulus = {modulus.data, modulus.len},
		    .public_exponent = {exponent.data, exponent.len}};

		rc = create(app, args, KEY_RSA, &numbers, reply, err);
	}
	bytes_done(&exponent);
	bytes_done(&modulus);
	return rc;
}

static const struct option_spec create_public_options[] = {
    FILE_OPTION("m", "the file with the modulus", OPTION_REQUIRED),
    NUMBER_OPTION("e", "public exponent", "the exponent", 0, UINT64_MAX, OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
};

const struct command kmu_create_public = {
    .path = "createPublicKey",
    .summary = "Creates an RSA public key",
    .description = "Creates an RSA public key from a modulus and a public exponent. The modulus "
		   "file can be binary, or hexadecimal as written by getAttribute.",
    OPTIONS(create_public_options),
    EXAMPLE("Create a key from a modulus", "createPublicKey -m modulus.txt -e 65537 -l partner"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3CreatePublicKey", KMU_NO_INDENT | KMU_NODES),
    .check = kmu_check_new_key,
    .run = create_public,
};

static int import_public(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct secret der = SECRET_INIT;
	enum key_type type = KEY_RSA;
	int rc = pem_read_key(args_text_by_name(args, "f"), KEY_CLASS_PUBLIC, &type, &der, err);

	if (rc == 0) {
		const struct key_numbers numbers = {.encoded = {der.data, der.len}};

		rc = create(app, args, type, &numbers, reply, err);
	}
	secret_done(&der);
	return rc;
}

const struct command kmu_import_public = {
    .path = "importPubKey",
    .summary = "Imports RSA/DSA/EC Public key",
    .description = "Imports a public key from a PEM file. All crypto users can use the key.",
    OPTIONS_OF(IN_OPTION("the key"), NEW_KEY_OPTIONS(OPTION_REQUIRED)),
    EXAMPLE("Import a public key", "importPubKey -f public.pem -l partner"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3CreatePublicKey", KMU_NO_INDENT | KMU_NODES),
    .check = kmu_check_new_key,
    .run = import_public,
};

static int export_public(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct key_condition conditions[] = {
	    {.is_reference = true, .reference = kmu_number(args, "k")},
	    {.attribute = ATTR_CLASS, .number = KEY_CLASS_PUBLIC},
	};
	const struct key_filter filter = {conditions, ARRAY_LENGTH(conditions)};
	struct bytes pem = BYTES_INIT;
	int rc = key_export_public_pem(app->connection, &filter, &pem, err);

	if (rc == ERR_KEY_NOT_SINGLE) {
		guess_record(GUESS_KMU_EXPORT_PUBLIC_KEY);
		error_advise(err, "Specify the handle of a public key. To list the public keys, "
				  "run 'findKey -c 2'.");
	}
	if (rc == 0)
		rc = kmu_write(args, &pem, err);
	if (rc == 0) {
		reply_print(reply, "PEM formatted public key is written to %s\n\n",
		    args_text_by_name(args, "out"));
		kmu_print_success(app, reply);
	}
	bytes_done(&pem);
	return rc;
}

const struct command kmu_export_public = {
    .path = "exportPubKey",
    .summary = "Exports RSA/DSA/EC Public key",
    .description = "Writes a public key to a PEM file in SubjectPublicKeyInfo format.",
    OPTIONS_OF(HANDLE_OPTION("k", "the public key"), OUT_OPTION("the key")),
    EXAMPLE("Export public key 8", "exportPubKey -k 8 -out public.pem"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3ExportPubKey", KMU_NO_INDENT),
    .run = export_public,
};

static int get_fake_pem(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes pem = BYTES_INIT;
	int rc = key_export_reference_pem(
	    app->connection, KEY_HANDLE(kmu_number(args, "k")), KEY_REFERENCE_PEM, &pem, err);

	if (rc == 0)
		rc = kmu_write(args, &pem, err);
	if (rc == 0) {
		context_warn_after(context, REFERENCE_PEM_WARNING);
		reply_print(reply, "Private Key Handle is written to %s in fake PEM format\n\n",
		    args_text_by_name(args, "out"));
		kmu_print_success(app, reply);
	}
	bytes_done(&pem);
	return rc;
}

const struct command kmu_get_fake_pem = {
    .path = "getCaviumPrivKey",
    .summary = "Saves an RSA private key handle in fake PEM format",
    .description =
	"Writes a reference file for a private key (AWS calls this a fake PEM file). The file has "
	"the format of a private key, but contains only the key's handle and the public key.",
    OPTIONS_OF(HANDLE_OPTION("k", "the private key"), OUT_OPTION("the handle")),
    EXAMPLE("Write a reference file for private key 9", "getCaviumPrivKey -k 9 -out fake.pem"),
    .roles = KMU_CU,
    .data = KMU_CALL("getCaviumPrivKey"),
    .run = get_fake_pem,
};

static int is_fake_pem(struct command_context *context UNUSED, const struct args *args,
    struct reply *reply, struct error *err)
{
	uint64_t handle = 0;
	int rc = pem_read_reference(args_text_by_name(args, "f"), &handle, err);

	if (rc == 0 && handle == 0)
		reply_print(reply, "Input key file has real private key\n");
	else if (rc == 0)
		reply_print(reply, "Input file has invalid key handle: %" PRIu64 "\n", handle);
	return rc;
}

const struct command kmu_is_fake_pem = {
    .path = "IsValidKeyHandlefile",
    .summary = "Checks if private key file has an HSM key handle or a real key",
    .description =
	"Checks whether a file contains a real private key or a key handle from getCaviumPrivKey. "
	"For a key handle, the output always says 'invalid key handle', even if the key exists.",
    OPTIONS_OF(IN_OPTION("the private key")),
    EXAMPLE("Check a file", "IsValidKeyHandlefile -f private.pem"),
    .run = is_fake_pem,
};
