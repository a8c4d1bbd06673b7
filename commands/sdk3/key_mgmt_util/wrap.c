/* Implements the wrapKey and unWrapKey commands of key_mgmt_util. */
#include "commands/sdk3/key_mgmt_util/wrap.h"

#include "base/files.h"
#include "base/guess.h"
#include "commands/sdk3/key_mgmt_util/commands.h"
#include "commands/sdk3/key_mgmt_util/new-key.h"
#include "commands/sdk3/key_mgmt_util/wrap-header.h"
#include "localhsm/held-token.h"

static const struct option_choice mechanism_choices[] = {
    {"4", "AES_KEY_WRAP_PAD_PKCS5"},
    {"5", "NIST_AES_WRAP_NO_PAD"},
    {"6", "NIST_AES_WRAP_PAD"},
    {"7", "RSA_AES"},
    {"8", "RSA_OAEP"},
    {"10", "AES_GCM"},
    {"11", "CLOUDHSM_AES_GCM"},
    {"12", "RSA_PKCS"},
};
static const enum wrap_mechanism mechanisms[] = {
    [4] = WRAP_AES_PKCS5_PAD,
    [5] = WRAP_AES_NO_PAD,
    [6] = WRAP_AES_ZERO_PAD,
    [7] = WRAP_RSA_AES,
    [8] = WRAP_RSA_OAEP,
    [10] = WRAP_AES_GCM,
    [11] = WRAP_CLOUDHSM_AES_GCM,
    [12] = WRAP_RSA_PKCS,
};
/* The first choice, SHA1, is the default. */
static const struct option_choice hash_choices[] = {
    {"2", "SHA1"}, {"3", "SHA256"}, {"4", "SHA384"}, {"5", "SHA512"}, {"6", "SHA224"}};
static const enum hash_function hashes[] = {
    HASH_SHA1, HASH_SHA256, HASH_SHA384, HASH_SHA512, HASH_SHA224};

/* clang-format off */
#define MECHANISM_OPTIONS \
	CHOICE_OPTION("m", "mechanism", "the wrapping mechanism", mechanism_choices, OPTION_REQUIRED), \
	CHOICE_OPTION("t", "hash type", "the hash of OAEP, by default SHA1", hash_choices, 0), \
	FILE_OPTION("aad", "the file with the additional data of GCM", 0), \
	FLAG_OPTION("noheader", "omits the header with the attributes of the key"), \
	IV_OPTION, \
	FILE_OPTION("iv_file", "the file for the IV of AES_GCM", OPTION_WRITTEN), \
	NUMBER_OPTION("tag_size", "bytes", "the size of the tag of GCM, by default 16", \
	    WRAP_TAG_BITS_MIN / 8, WRAP_TAG_BITS_MAX / 8, 0)
/* clang-format on */

static int check_mechanism(const struct args *args, struct error *err)
{
	enum wrap_mechanism m = mechanisms[kmu_number(args, "m")];
	bool no_header = args_has_by_name(args, "noheader");
	bool gcm = m == WRAP_AES_GCM || m == WRAP_CLOUDHSM_AES_GCM;
	const struct {
		const char *option, *needs;
		bool is_valid;
	} rules[] = {
	    {"t", "-m 7 or 8", m == WRAP_RSA_AES || m == WRAP_RSA_OAEP},
	    {"aad", "-m 10 or 11", gcm},
	    {"i", "-noheader and -m 4 or 5",
		no_header && (m == WRAP_AES_PKCS5_PAD || m == WRAP_AES_NO_PAD)},
	    {"iv_file", "-noheader and -m 10", no_header && m == WRAP_AES_GCM},
	    {"tag_size", "-noheader and -m 10 or 11", no_header && gcm},
	};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(rules); i++)
		rc = kmu_only_with(args, rules[i].option, rules[i].is_valid, rules[i].needs, err);
	if (rc == 0 && no_header && m == WRAP_AES_GCM && !args_has_by_name(args, "iv_file"))
		rc = error_raise(err, ERR_USAGE, "-m 10 with -noheader requires -iv_file");
	return rc;
}

/* The working state of a wrapKey or unWrapKey command. */
struct transfer {
	const struct args *args;
	struct wrap_parameters parameters;
	struct bytes aad, iv, file;
	struct key_view payload;
	/* Temporary output files for -iv_file and -out, in that order. */
	struct file_draft *drafts[2];
};

static int transfer_begin(const struct args *args, struct transfer *transfer, struct error *err)
{
	unsigned tag_size = (unsigned)kmu_number(args, "tag_size");
	enum hash_function hash = hashes[kmu_choice(args, "t")];
	int rc;

	*transfer = (struct transfer){.args = args};
	rc = kmu_hex(args, "i", WRAP_KW_IV_LEN, &transfer->iv, err);
	if (rc == 0)
		rc = kmu_read(args, "aad", &transfer->aad, err);
	transfer->parameters = (struct wrap_parameters){
	    .mechanism = mechanisms[kmu_number(args, "m")],
	    .hash = hash,
	    .mgf = hash,
	    .tag_bits = tag_size > 0 ? 8 * tag_size : WRAP_TAG_BITS_MAX,
	    .aad = transfer->aad.data,
	    .aad_len = transfer->aad.len,
	    .kw_iv = transfer->iv.data,
	    .by_sdk3 = true,
	};
	if (transfer->parameters.mechanism == WRAP_AES_ZERO_PAD)
		guess_record(GUESS_KMU_MECHANISM_6);
	if (transfer->parameters.mechanism == WRAP_AES_PKCS5_PAD && transfer->iv.len > 0)
		guess_record(GUESS_KMU_WRAP_IV);
	return rc;
}

static void transfer_done(struct transfer *transfer)
{
	for (size_t i = 0; i < ARRAY_LENGTH(transfer->drafts); i++)
		file_draft_drop(transfer->drafts[i]);
	key_view_done(&transfer->payload);
	bytes_done(&transfer->aad);
	bytes_done(&transfer->iv);
	bytes_done(&transfer->file);
}

int kmu_wrap(const struct kmu_app *app, const struct args *args,
    const struct wrap_parameters *parameters, const struct wrap_keeper *keeper, struct error *err)
{
	uint64_t payload = kmu_number(args, "k"), wrapping = kmu_number(args, "w");
	struct quorum_approval *payload_approval = NULL, *wrapping_approval = NULL;
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	int rc =
	    held_approval(app->connection, QUORUM_KEY_MANAGEMENT, payload, &payload_approval, err);

	if (rc == 0)
		rc = held_approval(
		    app->connection, QUORUM_KEY_MANAGEMENT, wrapping, &wrapping_approval, err);
	if (rc == 0) {
		const struct wrap_approvals approvals = {payload_approval, wrapping_approval};

		rc = key_wrap(app->connection, parameters, KEY_HANDLE(payload),
		    KEY_HANDLE(wrapping), &approvals, keeper, &wrapped, err);
	}
	wrapped_key_done(&wrapped);
	quorum_approval_free(payload_approval);
	quorum_approval_free(wrapping_approval);
	return rc;
}

static int draft(
    const char *path, const struct bytes *data, struct file_draft **created, struct error *err)
{
	if (bytes_failed(data))
		return error_raise(err, ERR_MEMORY);
	return file_draft_make(
	    path, data->data, data->len, 0666 | FILE_ALLOW_IN_PLACE, NULL, created, err);
}

static int draft_files(void *context, const struct wrapped_key *wrapped, struct error *err)
{
	struct transfer *transfer = context;
	const char *iv_file = args_text_by_name(transfer->args, "iv_file");
	int rc = 0;

	if (!args_has_by_name(transfer->args, "noheader"))
		rc = kmu_header_write(&transfer->payload, wrapped->iv, &transfer->file, err);
	bytes_append(&transfer->file, wrapped->data.data, wrapped->data.len);
	if (rc == 0 && iv_file) {
		bytes_append(&transfer->iv, wrapped->iv, sizeof(wrapped->iv));
		rc = draft(iv_file, &transfer->iv, &transfer->drafts[0], err);
	}
	if (rc == 0)
		rc = draft(args_text_by_name(transfer->args, "out"), &transfer->file,
		    &transfer->drafts[1], err);
	return rc;
}

static int wrap_key(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	struct transfer transfer;
	const struct wrap_keeper keeper = {draft_files, &transfer};
	int rc = transfer_begin(args, &transfer, err);

	if (rc == 0)
		rc = key_get(
		    app->connection, KEY_HANDLE(kmu_number(args, "k")), &transfer.payload, err);
	if (rc == 0)
		rc = kmu_wrap(app, args, &transfer.parameters, &keeper, err);
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(transfer.drafts); i++) {
		rc = transfer.drafts[i] ? file_draft_place(transfer.drafts[i], err) : 0;
		transfer.drafts[i] = NULL;
	}
	if (rc == 0) {
		/* AWS's key_mgmt_util omits the closing quotation mark, so we do too. */
		reply_print(reply,
		    "\tKey Wrapped.\n\n\tWrapped Key written to file \"%s length %zu\n\n",
		    args_text_by_name(args, "out"), transfer.file.len);
		kmu_print_success(app, reply);
	}
	transfer_done(&transfer);
	return rc;
}

static const struct option_spec wrap_key_options[] = {
    HANDLE_OPTION("k", "the key to wrap"),
    HANDLE_OPTION("w", "the wrapping key"),
    OUT_OPTION("the wrapped key"),
    MECHANISM_OPTIONS,
};

const struct command kmu_wrap_key = {
    .path = "wrapKey",
    .summary = "Wraps a key from from HSM using the specified handle",
    .description = "Encrypts a secret or private key with a wrapping key, and writes the result to "
		   "a file. You must own the key, and it must be extractable. By default, the file "
		   "begins with a header that only localhsm's unWrapKey can read. To unwrap the "
		   "key with any other tool, specify -noheader.",
    OPTIONS(wrap_key_options),
    EXAMPLE("Wrap key 7 with AES key 6", "wrapKey -k 7 -w 6 -m 4 -out wrapped.key"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm2WrapKey"),
    .check = check_mechanism,
    .run = wrap_key,
};

static int check_unwrap(const struct args *args, struct error *err)
{
	static const char *const required[] = {"l", "kc", "kt"};
	bool no_header = args_has_by_name(args, "noheader");
	int rc = kmu_only_with(args, "id", no_header, "-noheader", err);

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(required); i++) {
		if (no_header && !args_has_by_name(args, required[i]))
			return error_raise(err, ERR_USAGE, "-noheader requires -l, -kc, and -kt");
		rc = kmu_only_with(args, required[i], no_header, "-noheader", err);
	}
	if (rc == 0)
		rc = check_mechanism(args, err);
	return rc != 0 ? rc : kmu_check_new_key(args, err);
}

static int key_of_header(
    const struct kmu_app *app, struct transfer *transfer, struct new_key *key, struct error *err)
{
	int rc = kmu_header_read(&transfer->file, &key->requested, &transfer->parameters.iv, err);

	return rc != 0 ? rc : kmu_new_key_as_requested(app, transfer->args, key, err);
}

static int key_of_options(struct kmu_app *app, struct transfer *transfer, struct new_key *key,
    struct reply *reply, struct error *err)
{
	const struct args *args = transfer->args;
	int rc = kmu_read(args, "iv_file", &transfer->iv, err);

	if (rc != 0)
		return rc;
	app->call.name = "Cfm3CreateUnwrapTemplate2";
	kmu_print_success(app, reply);
	app->call.name = "Cfm2UnWrapWithTemplate3";
	if (args_has_by_name(args, "iv_file") && transfer->iv.len != WRAP_IV_LEN)
		return error_raise(
		    err, ERR_DATA_LENGTH, "the IV file (-iv_file) must contain exactly 12 bytes");
	transfer->parameters.iv = transfer->iv.data;
	return kmu_new_key(app, args, kmu_type(args, "kt"), kmu_class(args, "kc"), key, err);
}

static int unwrap_key(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	bool no_header = args_has_by_name(args, "noheader");
	size_t start = no_header ? 0 : WRAP_HEADER_LEN;
	struct new_key key = {0};
	struct transfer transfer;
	int rc = transfer_begin(args, &transfer, err);

	if (rc == 0)
		rc = kmu_read(args, "f", &transfer.file, err);
	if (rc == 0)
		rc = no_header ? key_of_options(context->app, &transfer, &key, reply, err)
			       : key_of_header(app, &transfer, &key, err);
	if (rc == 0)
		rc = kmu_new_key_unwrap(app, args, &transfer.parameters,
		    bytes_text(&transfer.file) + start, transfer.file.len - start, &key, err);
	if (rc == 0)
		rc = kmu_print_new_key(app, args, reply,
		    no_header ? "Key Unwrapped. Key Handle" : "Key Unwrapped.  Key Handle", &key,
		    err);
	kmu_new_key_done(&key);
	transfer_done(&transfer);
	return rc;
}

static const struct option_choice classes[] = {{"3", "private key"}, {"4", "secret key"}};
static const struct option_choice types[] = {{"0", "RSA"}, {"1", "DSA"}, {"3", "EC"},
    {"16", "GENERIC_SECRET"}, {"21", "DES3"}, {"31", "AES"}};

static const struct option_spec unwrap_key_options[] = {
    IN_OPTION("the wrapped key"),
    HANDLE_OPTION("w", "the unwrapping key"),
    MECHANISM_OPTIONS,
    CHOICE_OPTION("kc", "key class", "the key class", classes, 0),
    CHOICE_OPTION("kt", "key type", "the key type", types, 0),
    NEW_KEY_OPTIONS(0),
    SECRET_OPTIONS,
};

const struct command kmu_unwrap_key = {
    .path = "unWrapKey",
    .summary = "UnWraps a key into HSM using the specified handle",
    .description = "Imports a wrapped key. The key's label, ID, type, and usage attributes are "
		   "read from the header that wrapKey writes. If the file has no header, specify "
		   "-noheader, -l, -kc, and -kt.",
    OPTIONS(unwrap_key_options),
    EXAMPLE("Unwrap a file from wrapKey with AES key 6", "unWrapKey -f wrapped.key -w 6 -m 4"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3UnWrapKey", KMU_NODES),
    .check = check_unwrap,
    .run = unwrap_key,
};
