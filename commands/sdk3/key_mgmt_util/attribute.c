/* Implements the getAttribute, setAttribute, and listAttributes commands of key_mgmt_util. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/secret.h"
#include "commands/sdk3/key.h"
#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "commands/sdk3/key_mgmt_util/options.h"

#include <string.h>

static int check_number(const struct args *args, struct error *err)
{
	if (sdk3_attribute_find(kmu_number(args, "a")))
		return 0;
	return error_raise(err, ERR_USAGE,
	    "-a requires an attribute number from listAttributes, or 512 for all attributes");
}

static int get_attribute(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	uint64_t number = kmu_number(args, "a");
	struct sdk3_attribute_total total = {0, 0};
	struct bytes text = BYTES_INIT;
	struct key_view key = {0};
	int rc = key_get(app->connection, KEY_HANDLE(kmu_number(args, "o")), &key, err);

	if (rc == 0)
		rc = sdk3_attribute_print(app->base.dialect, &key, number, &text, &total, err);
	if (rc == 0)
		rc = kmu_write(args, &text, err);
	if (rc == 0) {
		kmu_dialect(app)->print_attributes(reply,
		    number == SDK3_ATTRIBUTE_ALL ? &total : NULL, args_text_by_name(args, "out"));
		kmu_print_success(app, reply);
	}
	key_view_done(&key);
	bytes_done(&text);
	return rc;
}

static const struct option_spec get_attribute_options[] = {
    HANDLE_OPTION("o", "the key"),
    NUMBER_OPTION("a", "attribute", "a number from listAttributes, or 512 for all", 0, UINT32_MAX,
	OPTION_REQUIRED),
    OUT_OPTION("the attributes"),
};

const struct command kmu_get_attribute = {
    .path = "getAttribute",
    .summary = "Reads an attribute from an object",
    .description = "Writes one attribute or all attributes of a key to a file. Each attribute's "
		   "name is on one line, and its value is on the next line.",
    OPTIONS(get_attribute_options),
    EXAMPLE("Write all attributes of key 6", "getAttribute -o 6 -a 512 -out attributes.txt"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GetAttribute"),
    .check = check_number,
    .run = get_attribute,
};

static int set_attribute(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct secret answer = SECRET_INIT;
	int rc;

	reply_print(reply, "\t This attribute is defined as a boolean value.\n\t");
	rc = reply_ask(reply, "  Enter the boolean attribute value (0 or 1):", false, &answer, err);
	if (rc == 0) {
		bool flag = strcmp(secret_text(&answer), "1") == 0;
		const struct attribute_value value = {.attribute = ATTR_TOKEN, .flag = flag};

		reply_print(reply, "\n");
		rc = key_set_attribute(
		    app->connection, KEY_HANDLE(kmu_number(args, "o")), &value, NULL, err);
	}
	if (rc == 0)
		kmu_print_success(app, reply);
	secret_done(&answer);
	return rc;
}

static const struct option_choice settable[] = {{"1", "OBJ_ATTR_TOKEN"}};

static const struct option_spec set_attribute_options[] = {
    HANDLE_OPTION("o", "the key"),
    CHOICE_OPTION("a", "attribute", "the attribute", settable, OPTION_REQUIRED),
};

const struct command kmu_set_attribute = {
    .path = "setAttribute",
    .summary = "Sets an attribute of an object",
    .description = "Converts a session key to a token key. Enter 1 at the prompt. To set any other "
		   "attribute, use cloudhsm_mgmt_util.",
    OPTIONS(set_attribute_options),
    EXAMPLE("Convert session key 10 to a token key", "setAttribute -o 10 -a 1"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3SetAttribute", KMU_NODES),
    .run = set_attribute,
};

static int list_attributes(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	sdk3_attributes_list(SDK3_LISTED_BY_KMU, &text);
	rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY) : 0;
	if (rc == 0)
		reply_print_lines(reply, bytes_text(&text));
	bytes_done(&text);
	return rc;
}

const struct command kmu_list_attributes = {
    .path = "listAttributes",
    .summary = "List all attributes for getAttributes",
    .description = "Lists the attribute numbers that you can pass to 'getAttribute -a'.",
    EXAMPLE("List the attributes", "listAttributes"),
    .run = list_attributes,
};
