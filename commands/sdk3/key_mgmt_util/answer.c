/*
 * Prints the parts of the output that most key_mgmt_util commands share: the return code and the
 * status of each HSM.
 */
#include "commands/sdk3/key_mgmt_util/app.h"

#include "base/guess.h"
#include "commands/sdk3/dialect.h"
#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "localhsm/key-sdk3.h"

static void indent(const struct kmu_app *app, struct reply *reply, unsigned unless)
{
	if (!(app->call.layout & unless & ~kmu_dialect(app)->ignored_layout))
		reply_print(reply, "\t");
}

static void print_code(const struct kmu_app *app, struct reply *reply, int rc)
{
	const struct sdk3_code *code = sdk3_code_of(rc);

	if (sdk3_code_is_guessed(code))
		guess_record(GUESS_KMU_RETURN_CODES);
	indent(app, reply, KMU_NO_INDENT);
	kmu_print_returned(app, reply, code->number);
	reply_print(reply, rc == ERR_SIGNATURE ? "\n\n%s: %s\n" : " : %s: %s\n", code->kind,
	    sdk3_code_text(app->base.dialect, code));
}

void kmu_print_success(const struct kmu_app *app, struct reply *reply)
{
	print_code(app, reply, 0);
}

void kmu_next_call(struct kmu_app *app, struct reply *reply, const char *name)
{
	kmu_print_success(app, reply);
	reply_print(reply, "\n");
	app->call.name = name;
}

static int node_result(const struct kmu_app *app, uint32_t logins, uint32_t node, int rc)
{
	if (logins != 0 && !(logins & node))
		return ERR_CREDENTIALS;
	if (app->missing_from & node)
		return ERR_KEY_NOT_SINGLE;
	if (rc == 0 && (connection_refusals(app->connection) & node))
		return ERR_HSM_REFUSED;
	/*
	 * When a request violates an HSM policy, AWS's key_mgmt_util reports every HSM as
	 * unavailable.
	 */
	return sdk3_code_of(rc) == sdk3_code_of(ERR_POLICY) ? ERR_KEY_AVAILABILITY : rc;
}

void kmu_print_nodes(const struct kmu_app *app, struct reply *reply, int rc)
{
	uint32_t logins = 0;
	size_t count = connection_nodes(app->connection, &logins);

	reply_print(reply, "\n");
	indent(app, reply, KMU_NODES_NO_INDENT);
	reply_print(reply, "%s\n", kmu_dialect(app)->nodes_heading);
	for (size_t i = 0; i < count; i++) {
		const struct sdk3_code *code =
		    sdk3_code_of(node_result(app, logins, UINT32_C(1) << i, rc));

		indent(app, reply, KMU_NODES_NO_INDENT);
		reply_print(reply, "Node id %zu %s 0x%08x : %s: %s\n", i,
		    kmu_dialect(app)->node_state, code->number, code->kind,
		    sdk3_code_text(app->base.dialect, code));
	}
}

void kmu_trailer(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err)
{
	const struct kmu_app *app = context->app;
	int rc = err ? (int)err->code : 0;
	const struct sdk3_code *code = sdk3_code_of(rc);

	if (!command->data || !app->connection || !code || reply_is_refused(reply))
		return;
	if (rc != 0)
		print_code(app, reply, rc);
	/*
	 * The return code was printed above, so suppress localhsm's own error message. Keep that
	 * message if the code is the generic "invalid input", which doesn't explain the cause.
	 */
	if (rc != 0 && !sdk3_code_is_generic(code))
		reply_refused(reply);
	if ((app->call.layout & KMU_NODES) && code != sdk3_code_of(ERR_KEY_NOT_OWNER))
		kmu_print_nodes(app, reply, rc);
	if ((command->flags & COMMAND_LEADS) && !context->interactive)
		reply_print(reply, "\n");
}
