/* Implements the getAttribute, setAttribute, and listAttributes commands of cloudhsm_mgmt_util. */
#include "base/guess.h"
#include "base/secret.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "commands/sdk3/key.h"

#include <string.h>

enum { OPT_HANDLE, OPT_ATTRIBUTE, OPT_FILE, OPT_VALUE = OPT_FILE };

#define ATTRIBUTE CMU_NUMBER("attribute id", "specifies the attribute, as listAttributes shows it")

static const struct option_spec get_options[] = {{CMU_HANDLE}, {ATTRIBUTE}, {CMU_OUTPUT}};

static int get_attribute(struct cmu_call *call, struct error *err)
{
	struct bytes value = BYTES_INIT;
	struct key_view key;
	int rc = key_get(
	    call->connection, KEY_HANDLE(args_number(call->args, OPT_HANDLE, 0)), &key, err);

	if (rc != 0)
		return rc;
	rc = sdk3_attribute_print(call->app->base.dialect, &key,
	    args_number(call->args, OPT_ATTRIBUTE, 0), &value, NULL, err);
	if (rc == 0)
		bytes_append_format(&call->out, "%sAttribute Value on server %s:\n%s",
		    call->succeeded > 0 ? "\n" : "", call->server->label, bytes_text(&value));
	bytes_done(&value);
	key_view_done(&key);
	return rc;
}

static int run_get(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_call call = {context->app, args, reply};

	return cmu_for_each_server_to(&call, args_text(args, OPT_FILE), err);
}

const struct command cmu_get_attribute = {
    CMU_ENTRY("getAttribute", "Show whether a key is extractable", "getAttribute 262151 354"),
    .summary = "Reads an attribute from an object",
    .description = "Shows the value of a key attribute on each HSM. You must own the key, or the "
		   "key must be shared with you. To show all attributes, specify attribute 512.",
    OPTIONS(get_options),
    .roles = BY_CRYPTO_USER,
    .data = CMU_STEP(get_attribute),
    .run = run_get,
};

static const struct option_spec set_options[] = {
    {CMU_HANDLE},
    {ATTRIBUTE},
    {CMU_OPTIONAL(OPTION_STRING, "value", "specifies the label, or 0 or 1")},
};

static int set_attribute(struct cmu_call *call, struct error *err)
{
	uint64_t handle = args_number(call->args, OPT_HANDLE, 0);
	struct quorum_approval *approval = NULL;
	int rc = held_approval(call->connection, QUORUM_KEY_MANAGEMENT, handle, &approval, err);

	if (rc == 0)
		rc = key_set_attribute(
		    call->connection, KEY_HANDLE(handle), call->data, approval, err);
	quorum_approval_free(approval);
	return rc;
}

/*
 * Gets the attribute's new value, and prompts for it if it isn't on the command line. The value can
 * point into 'typed', which the caller frees.
 */
static int read_value(const struct cmu_call *call, struct secret *typed, struct error *err)
{
	struct attribute_value *value = call->data;
	bool is_flag = key_attribute_kind(value->attribute) == ATTRIBUTE_BOOL;
	int rc = 0;

	value->text = args_text(call->args, OPT_VALUE);
	if (!value->text) {
		guess_record(GUESS_CMU_ASKS_FOR_VALUE);
		rc = reply_ask(call->reply,
		    is_flag ? "Enter the boolean attribute value (0 or 1):"
			    : "Enter the attribute value:",
		    false, typed, err);
		value->text = secret_text(typed);
	}
	value->flag = strcmp(value->text, "1") == 0;
	if (rc == 0 && is_flag && !value->flag && strcmp(value->text, "0") != 0)
		rc = error_raise(err, ERR_USAGE, "the value of this attribute must be 0 or 1");
	return rc;
}

static int run_set(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct sdk3_attribute *row = sdk3_attribute_find(args_number(args, OPT_ATTRIBUTE, 0));
	struct attribute_value value = {0};
	struct cmu_call call = {context->app, args, reply, &value};
	struct secret typed = SECRET_INIT;
	int rc;

	if (!row || (row->flags & SDK3_SET_BY_CMU) == 0)
		return error_raisef(
		    err, ERR_USAGE, "attribute %s cannot be set", args_text(args, OPT_ATTRIBUTE));
	value.attribute = row->attribute;
	rc = read_value(&call, &typed, err);
	if (rc == 0)
		rc = cmu_confirm_and_run(&call, err);
	secret_done(&typed);
	return rc;
}

const struct command cmu_set_attribute = {
    CMU_ENTRY("setAttribute", "Prevent a key from being used for decryption",
	"setAttribute 262151 261 0"),
    .summary = "Sets an attribute of an object",
    .description =
	"Changes an attribute of a key. The key's owner can set attributes 3, 260 to 264, 266, "
	"268, 370, and 528. Only a crypto officer (CO) can set attribute 134 (OBJ_ATTR_TRUSTED). "
	"Setting the wrap template or the unwrap template isn't simulated.",
    OPTIONS(set_options),
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .data = CMU_STEP(set_attribute, .prints_success = true),
    .run = run_set,
};

static int run_list(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	struct bytes list = BYTES_INIT;

	reply_print(reply, "\n");
	sdk3_attributes_list(0, &list);
	return cmu_print_output(reply, &list, err);
}

const struct command cmu_list_attributes = {
    CMU_ENTRY("listAttributes", "List the attributes", "listAttributes"),
    .summary = "List all attributes for getAttributes",
    .description = "Lists the key attributes and their numbers. No login is required.",
    .run = run_list,
};
