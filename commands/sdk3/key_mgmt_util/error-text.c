/* Implements the Error2String command, which prints the message for a return code. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "commands/sdk3/dialect.h"
#include "commands/sdk3/key_mgmt_util/options.h"

#include <stdlib.h>
#include <strings.h>

static int explain(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct sdk3_app *app = context->app;
	const char *text = args_text_by_name(args, "r");
	char *end = NULL;
	uint64_t number = strtoull(text, &end, strncasecmp(text, "0x", 2) == 0 ? 16 : 10);
	const struct sdk3_code *code = sdk3_code_numbered(number);

	if (end == text || *end != '\0')
		return error_raise(err, ERR_USAGE, "-r requires a number, such as 0xa8 or 168");
	if (!code)
		return error_raisef(
		    err, ERR_USAGE, "localhsm doesn't know the message for code %s", text);
	reply_print(reply, "\tError Code %x maps to %s: %s\n", code->number, code->kind,
	    sdk3_code_text(app->dialect, code));
	return 0;
}

const struct command kmu_error_text = {
    .path = "Error2String",
    .summary = "Converts Error codes to Strings",
    .description = "Shows the error message for an HSM return code.",
    OPTIONS_OF(TEXT_OPTION("r", "response code", "the code, such as 0xa8", OPTION_REQUIRED)),
    EXAMPLE("Explain the code 0xdb", "Error2String -r 0xdb"),
    .run = explain,
};
