/*
 * Implements the commands that import, export, and wrap plaintext keys and data. Keys are wrapped
 * with an AES key while they are transferred between the client and the HSM.
 */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/files.h"
#include "base/secret.h"
#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "commands/sdk3/key_mgmt_util/new-key.h"
#include "commands/sdk3/key_mgmt_util/wrap.h"
#include "localhsm/held-token.h"
#include "localhsm/key-sdk3.h"

#define DATA_MAX 4095 /* Maximum input size of aesWrapUnwrap, in bytes. */
#define BYTES_IN_ROW 8

static const struct wrap_parameters transport = {.mechanism = WRAP_AES_PKCS5_PAD};
static const struct option_choice mechanisms[] = {{"4", "AES_KEY_WRAP_PAD_PKCS5"}};

/*
 * Wraps or unwraps data. If the -wk option is specified, the wrapping key is read from that file.
 * Otherwise, the -w option specifies the handle of a wrapping key in the HSM.
 */
static int wrap_data(const struct kmu_app *app, const struct args *args, bool unwraps,
    const struct secret *in, struct secret *out, struct error *err)
{
	const char *key_file = args_text_by_name(args, "wk");
	uint64_t handle = kmu_number(args, "w");
	struct quorum_approval *approval = NULL;
	struct secret key = SECRET_INIT;
	struct bytes iv = BYTES_INIT;
	int rc = kmu_hex(args, "i", WRAP_KW_IV_LEN, &iv, err);

	if (rc == 0)
		rc = key_file ? file_read_secret_any(key_file, KMU_FILE_MAX, &key, err)
			      : held_approval(
				    app->connection, QUORUM_KEY_MANAGEMENT, handle, &approval, err);
	if (rc == 0) {
		const struct data_wrapping wrapping = {
		    unwraps, handle, key_file ? &key : NULL, iv.data, approval};

		rc = key_wrap_data(app->connection, &wrapping, in, out, err);
	}
	quorum_approval_free(approval);
	secret_done(&key);
	bytes_done(&iv);
	return rc;
}

static int import_clear(struct kmu_app *app, const struct args *args, enum key_type type,
    enum key_class class, const struct secret *material, struct reply *reply, struct error *err)
{
	struct secret wrapped = SECRET_INIT;
	struct new_key key = {0};
	int rc = wrap_data(app, args, false, material, &wrapped, err);

	if (rc == 0) {
		kmu_next_call(app, reply, "Cfm3CreateUnwrapTemplate");
		kmu_next_call(app, reply, "Cfm3UnWrapKey");
		rc = kmu_new_key(app, args, type, class, &key, err);
	}
	if (rc == 0)
		rc =
		    kmu_new_key_unwrap(app, args, &transport, wrapped.data, wrapped.len, &key, err);
	if (rc == 0)
		rc = kmu_print_new_key(app, args, reply,
		    class == KEY_CLASS_SECRET ? "Symmetric Key Unwrapped.  Key Handle"
					      : "Private Key Unwrapped.  Key Handle",
		    &key, err);
	kmu_new_key_done(&key);
	secret_done(&wrapped);
	return rc;
}

static int import_private(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct kmu_app *app = context->app;
	struct secret der = SECRET_INIT;
	enum key_type type = KEY_RSA;
	int rc = pem_read_key(args_text_by_name(args, "f"), KEY_CLASS_PRIVATE, &type, &der, err);

	if (rc == 0) {
		reply_print(reply, "BER encoded key length is %zu\n\n", der.len);
		rc = import_clear(app, args, type, KEY_CLASS_PRIVATE, &der, reply, err);
	}
	secret_done(&der);
	return rc;
}

static const struct option_spec import_private_options[] = {
    IN_OPTION("the key"),
    HANDLE_OPTION("w", "the AES wrapping key"),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SHARE_OPTION,
    QUORUM_OPTION,
    FILE_OPTION("wk", "a file with the bytes of the wrapping key", 0),
    ATTEST_OPTION,
};

const struct command kmu_import_private = {
    .path = "importPrivateKey",
    .summary = "Imports RSA/DSA/EC private key",
    .description = "Imports a private key from an unencrypted PEM file. The wrapping key must "
		   "allow both wrapping and unwrapping.",
    OPTIONS(import_private_options),
    EXAMPLE("Import a private key, using AES key 6 as the wrapping key",
	"importPrivateKey -f private.pem -w 6 -l imported"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3WrapHostKey", KMU_NO_INDENT | KMU_NODES),
    .check = kmu_check_new_key,
    .run = import_private,
};

static int import_secret(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct kmu_app *app = context->app;
	struct secret material = SECRET_INIT;
	int rc = file_read_secret_any(args_text_by_name(args, "f"), KMU_FILE_MAX, &material, err);

	if (rc == 0)
		rc = import_clear(
		    app, args, kmu_type(args, "t"), KEY_CLASS_SECRET, &material, reply, err);
	if (rc == ERR_UNWRAP_FAILED || rc == ERR_WRAP_SHORT)
		error_advise(err, "The key file must contain 16, 24, or 32 bytes for AES, or 24 "
				  "bytes for 3DES. If you use -wk, that file must contain the "
				  "value of the wrapping key that -w specifies.");
	secret_done(&material);
	return rc;
}

static const struct option_choice secret_types[] = {{"21", "DES3"}, {"31", "AES"}};

static const struct option_spec import_secret_options[] = {
    IN_OPTION("the key"),
    HANDLE_OPTION("w", "the AES wrapping key"),
    CHOICE_OPTION("t", "key type", "the key type", secret_types, OPTION_REQUIRED),
    NEW_KEY_OPTIONS(OPTION_REQUIRED),
    SHARE_OPTION,
    FILE_OPTION("wk", "a file with the bytes of the wrapping key", 0),
    ATTEST_OPTION,
};

const struct command kmu_import_secret = {
    .path = "imSymKey",
    .summary = "Imports a Symmetric key",
    .description = "Imports an AES or 3DES key from a file that contains the raw key bytes. The "
		   "wrapping key must allow both wrapping and unwrapping.",
    OPTIONS(import_secret_options),
    EXAMPLE("Import an AES key, using key 6 as the wrapping key",
	"imSymKey -f aes.key -w 6 -t 31 -l imported"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3WrapHostKey", KMU_NODES),
    .check = kmu_check_new_key,
    .run = import_secret,
};

static int check_class(
    const struct kmu_app *app, const struct args *args, enum key_class class, struct error *err)
{
	struct key_view key = {0};
	int rc = key_get(app->connection, KEY_HANDLE(kmu_number(args, "k")), &key, err);

	if (rc == 0 && key.class != class)
		rc = error_raise(err, ERR_KEY_TYPE_MISMATCH,
		    class == KEY_CLASS_SECRET ? "the key must be a secret key"
					      : "the key must be a private key");
	key_view_done(&key);
	return rc;
}

struct kept_key {
	struct wrapped_key identity; /* This copy omits the wrapped bytes. */
	struct secret wrapped;
};

static int keep_wrapped(void *context, const struct wrapped_key *wrapped, struct error *err)
{
	struct kept_key *kept = context;

	kept->identity = *wrapped;
	kept->identity.data = (struct bytes)BYTES_INIT;
	return secret_set(&kept->wrapped, wrapped->data.data, wrapped->data.len) == 0
		   ? 0
		   : error_raise(err, ERR_MEMORY);
}

/*
 * Returns the offset of the bytes by which a drill recognizes an exported private key. They start a
 * line of the PEM file, and come after the header and the modulus, which aren't secret.
 */
static size_t find_private_part(const struct secret *der)
{
	const size_t line = 48, middle = der->len / 2 / line * line;

	return middle == 0 && der->len > line ? line : middle;
}

static int export_clear(struct kmu_app *app, const struct args *args, enum key_class class,
    struct secret *material, struct reply *reply, struct error *err)
{
	struct kept_key kept = {.wrapped = SECRET_INIT};
	const struct wrap_keeper keeper = {keep_wrapped, &kept};
	int rc = check_class(app, args, class, err);

	if (rc == 0)
		rc = kmu_check_output(args_text_by_name(args, "out"), err);
	if (rc == 0)
		rc = kmu_wrap(app, args, &transport, &keeper, err);
	if (rc == 0) {
		kmu_next_call(app, reply, "Cfm3UnWrapHostKey");
		app->call.layout = 0;
		rc = wrap_data(app, args, true, &kept.wrapped, material, err);
	}
	if (rc == 0) {
		const size_t offset = class == KEY_CLASS_PRIVATE ? find_private_part(material) : 0;

		key_note_plaintext_export(app->connection, &kept.identity, material->data + offset,
		    material->len - offset);
	}
	if (rc == 0 && !args_has_by_name(args, "wk")) {
		kmu_print_success(app, reply);
		reply_print(reply, "\n");
	}
	secret_done(&kept.wrapped);
	return rc;
}

static int export_private(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct kmu_app *app = context->app;
	const char *path = args_text_by_name(args, "out");
	struct secret der = SECRET_INIT;
	int rc = export_clear(app, args, KEY_CLASS_PRIVATE, &der, reply, err);

	if (rc == 0)
		rc = pem_write_private_key(path, &der, err);
	if (rc == 0)
		reply_print(reply, "PEM formatted private key is written to %s\n", path);
	secret_done(&der);
	return rc;
}

static const struct option_spec export_private_options[] = {
    HANDLE_OPTION("k", "the private key"),
    HANDLE_OPTION("w", "the AES wrapping key"),
    OUT_OPTION("the key"),
    CHOICE_OPTION("m", "mechanism", "the wrapping mechanism", mechanisms, 0),
    FILE_OPTION("wk", "a file with the bytes of the wrapping key", 0),
};

const struct command kmu_export_private = {
    .path = "exportPrivateKey",
    .summary = "Exports RSA/DSA/EC private key",
    .description = "Exports a private key in plaintext to a PKCS #8 PEM file. You must own the "
		   "key, and it must be extractable.",
    OPTIONS(export_private_options),
    EXAMPLE("Export key 9, using AES key 6 as the wrapping key",
	"exportPrivateKey -k 9 -w 6 -out private.pem"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3WrapKey", KMU_NO_INDENT),
    .run = export_private,
};

static int export_secret(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct kmu_app *app = context->app;
	const char *path = args_text_by_name(args, "out");
	struct secret material = SECRET_INIT;
	int rc = export_clear(app, args, KEY_CLASS_SECRET, &material, reply, err);

	if (rc == 0)
		rc = file_write(
		    path, material.data, material.len, 0600 | FILE_ALLOW_IN_PLACE, NULL, err);
	if (rc == 0)
		reply_print(reply, "\n%s written to file \"%s\"\n",
		    kmu_dialect_text(app, "Wrapped Symmetric Key"), path);
	secret_done(&material);
	return rc;
}

static const struct option_spec export_secret_options[] = {
    HANDLE_OPTION("k", "the key"),
    HANDLE_OPTION("w", "the AES wrapping key"),
    OUT_OPTION("the key"),
    CHOICE_OPTION("m", "mechanism", "the wrapping mechanism", mechanisms, 0),
    FILE_OPTION("wk", "a file with the bytes of the wrapping key", 0),
};

const struct command kmu_export_secret = {
    .path = "exSymKey",
    .summary = "Exports a Symmetric key",
    .description =
	"Exports a symmetric key to a file. The file contains the plaintext key, even if the "
	"output calls the key wrapped. You must own the key, and it must be extractable.",
    OPTIONS(export_secret_options),
    EXAMPLE("Export key 7, using AES key 6 as the wrapping key", "exSymKey -k 7 -w 6 -out aes.key"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3WrapKey"),
    .run = export_secret,
};

static void print_result(struct reply *reply, const struct secret *result, const char *path)
{
	reply_print(reply, "result data:");
	for (size_t i = 0; i < result->len; i++)
		reply_print(
		    reply, i % BYTES_IN_ROW == 0 ? "\n%02X" : " %02X", (unsigned)result->data[i]);
	reply_print(reply, "\n\nresult written to file %s\n\n", path);
}

static int aes_wrap(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct kmu_app *app = context->app;
	bool unwraps = kmu_number(args, "m") == 0;
	const char *path = args_text_by_name(args, "out");
	struct secret in = SECRET_INIT, out = SECRET_INIT;
	int rc = file_read_secret_any(args_text_by_name(args, "f"), DATA_MAX, &in, err);

	if (!path)
		path = unwraps ? "unwrapped_key" : "wrapped_key";
	if (unwraps)
		app->call.name = "Cfm3UnWrapHostKey";
	if (rc == 0 && !args_has_by_name(args, "i"))
		reply_print(reply, "\tWarning: IV (-i) is missing.\n"
				   "\t         0xA6A6A6A6A6A6A6A6 is considered as default IV\n");
	if (rc == 0)
		rc = kmu_check_output(path, err);
	if (rc == 0)
		rc = wrap_data(app, args, unwraps, &in, &out, err);
	if (rc == ERR_WRAP_SHORT)
		error_advise(err, "The file to wrap must contain at least 8 bytes.");
	/*
	 * Write the output file even if the HSM rejected the request, because AWS's key_mgmt_util
	 * leaves an empty file in that case.
	 */
	if (sdk3_code_of(rc) && file_write(path, secret_text(&out), out.len,
				    0600 | FILE_ALLOW_IN_PLACE, NULL, err) != 0)
		rc = (int)err->code;
	if (rc == 0) {
		print_result(reply, &out, path);
		kmu_print_success(app, reply);
	}
	secret_done(&in);
	secret_done(&out);
	return rc;
}

static const struct option_choice modes[] = {{"0", "unwrap"}, {"1", "wrap"}};

static const struct option_spec aes_wrap_options[] = {
    CHOICE_OPTION("m", "mode", "what to do", modes, OPTION_REQUIRED),
    IN_OPTION("the data"),
    HANDLE_OPTION("w", "the AES wrapping key"),
    IV_OPTION,
    FILE_OPTION("out", "the file to write the result to", OPTION_WRITTEN),
};

const struct command kmu_aes_wrap = {
    .path = "aesWrapUnwrap",
    .summary = "Does NIST AES Wrap/Unwrap",
    .description = "Wraps or unwraps a file by using AES key wrap (RFC 3394) with PKCS #5 padding. "
		   "The file must be smaller than 4096 bytes. Unless you specify -out, the result "
		   "is written to a file named wrapped_key or unwrapped_key. If the HSM rejects "
		   "the request, the output file is left empty.",
    OPTIONS(aes_wrap_options),
    EXAMPLE("Wrap a file with AES key 6", "aesWrapUnwrap -m 1 -f aes.key -w 6"),
    .roles = KMU_CU,
    .flags = COMMAND_PRIVATE,
    .data = KMU_CALL("Cfm3WrapHostKey"),
    .run = aes_wrap,
};
