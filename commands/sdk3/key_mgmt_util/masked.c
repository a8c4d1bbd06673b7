/*
 * Implements extractMaskedObject and insertMaskedObject, which save a key to an encrypted file and
 * restore it.
 */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "commands/sdk3/key_mgmt_util/new-key.h"
#include "localhsm/key-sdk3.h"

#include <inttypes.h>

static int extract_masked(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes masked = BYTES_INIT;
	int rc = key_mask(app->connection, kmu_number(args, "o"), &masked, err);

	if (rc == 0)
		rc = kmu_write(args, &masked, err);
	if (rc == 0) {
		reply_print(reply, "Object was masked and written to file \"%s\"\n\n",
		    args_text_by_name(args, "out"));
		kmu_print_success(app, reply);
	}
	bytes_done(&masked);
	return rc;
}

const struct command kmu_extract_masked = {
    .path = "extractMaskedObject",
    .summary = "Extracts a masked object",
    .description = "Writes a token key to an encrypted file that only this cluster and its clones "
		   "can decrypt. The key doesn't have to be extractable. You must be the key's "
		   "owner or a crypto officer (CO).",
    OPTIONS_OF(HANDLE_OPTION("o", "the key"), OUT_OPTION("the masked object")),
    EXAMPLE("Save key 6", "extractMaskedObject -o 6 -out masked.key"),
    .roles = KMU_CU | KMU_CO,
    .data = KMU_CALL("Cfm3ExtractMaskedObject"),
    .run = extract_masked,
};

static int insert_masked(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes masked = BYTES_INIT;
	uint64_t handle = 0;
	int rc = kmu_read(args, "f", &masked, err);

	if (rc == 0)
		rc = kmu_await_servers(app, args, err);
	if (rc == 0)
		rc = key_unmask(app->connection, &masked, &handle, err);
	if (rc == 0) {
		kmu_print_success(app, reply);
		reply_print(reply, "\tNew Key Handle: %" PRIu64 "\n", handle);
	}
	if (rc == 0 || rc == ERR_KEY_NOT_OWNER)
		guess_record(GUESS_KMU_MASKED_OBJECT);
	bytes_done(&masked);
	return rc;
}

const struct command kmu_insert_masked = {
    .path = "insertMaskedObject",
    .summary = "Inserts a masked object",
    .description = "Restores a key from a file that extractMaskedObject wrote. The key gets a new "
		   "handle, but keeps its attributes, owner, shared users, and quorum value.",
    OPTIONS_OF(IN_OPTION("the masked object"), SERVER_OPTIONS),
    EXAMPLE("Restore a key", "insertMaskedObject -f masked.key"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3InsertMaskedObject", KMU_NO_INDENT | KMU_NODES),
    .check = kmu_check_new_key,
    .run = insert_masked,
};
