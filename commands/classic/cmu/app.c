/*
 * Runs a cmu command: selects a token, logs in, and adds the PKCS #11 return code to error
 * messages.
 */
#include "commands/classic/cmu/app.h"

#include "localhsm/estate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err)
{
	struct cmu_call *call = context->app;

	host_begin_entry(&call->host);
	call->args = args;
	call->err = err;
	return cmu_read_attributes(call, command);
}

int cmu_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct cmu_action *action = args_data(args);
	struct cmu_call *call = context->app;
	const struct luna_return *code;
	int rc;

	call->reply = reply;
	rc = action->run(call);
	code = rc != 0 && call->session ? luna_return_of(err) : NULL;
	/*
	 * Prefix the error message with the name of the PKCS #11 return code. Skip
	 * ERR_LUNA_REFUSED, whose message already begins with that name.
	 */
	if (code && err->code != ERR_LUNA_REFUSED)
		error_prefix(err, code->name);
	return rc;
}

void cmu_finish(struct command_context *context, const struct command *command UNUSED)
{
	struct cmu_call *call = context->app;

	luna_session_close(call->session);
	luna_template_done(&call->given);
	luna_template_done(&call->object);
}

uint64_t cmu_number(const struct cmu_call *call, const char *option, uint64_t otherwise)
{
	return args_number(call->args, args_option(call->args, option), otherwise);
}

/* Lists the tokens and prompts for one. Sets *slot to 0 if the input isn't a number. */
static int ask_slot(
    struct cmu_call *call, const struct luna_slot *slots, size_t count, uint64_t *slot)
{
	struct secret answer = SECRET_INIT;
	char *end;
	int rc;

	reply_print(call->reply, "Select token\n");
	for (size_t i = 0; i < count; i++)
		reply_print(call->reply, " [%zu] Token Label: %s\n", i + 1, slots[i].label);
	rc = reply_ask(call->reply, "Enter choice: ", false, &answer, call->err);
	*slot = strtoull(secret_text(&answer), &end, 10);
	while (*end == ' ')
		end++;
	if (*end != '\0')
		*slot = 0;
	secret_done(&answer);
	return rc;
}

static int open_session(struct cmu_call *call, uint64_t *slot)
{
	struct store *store = estate_store(call->host.estate);
	struct luna_slot *slots = NULL;
	size_t count = 0;
	int rc = luna_slots(store, host_luna_client(), &slots, &count, call->err);

	if (rc == 0 && count == 0)
		rc = error_raisef(call->err, ERR_CLASSIC_TOOL,
		    "No token found for client %s. Use lunash to assign a partition to this "
		    "client, or run 'localhsm up --hsm-type luna' to create an appliance.",
		    host_luna_client());
	if (rc == 0 && !args_has_by_name(call->args, "slot"))
		rc = ask_slot(call, slots, count, slot);
	if (rc == 0 && (*slot < 1 || *slot > count))
		rc = error_raisef(call->err, ERR_CLASSIC_TOOL,
		    "There is no such slot. Choose one from 1 to %zu.", count);
	else if (rc == 0)
		rc = luna_session_open(
		    store, host_luna_client(), &slots[*slot - 1], &call->session, call->err);
	free(slots);
	return rc;
}

int cmu_log_in(struct cmu_call *call)
{
	const struct secret *given = args_secret(call->args, args_option(call->args, "password"));
	uint64_t slot = cmu_number(call, "slot", 0);
	struct secret typed = SECRET_INIT;
	char question[80];
	int rc = host_open_estate(&call->host, false, call->err);

	if (rc == 0)
		rc = open_session(call, &slot);
	(void)snprintf(question, sizeof(question),
	    "Please enter password for token in slot %" PRIu64 " : ", slot);
	if (rc == 0 && !given)
		rc = reply_ask(call->reply, question, true, &typed, call->err);
	if (rc == 0)
		rc = luna_session_login(
		    call->session, LUNA_CRYPTO_OFFICER, given ? given : &typed, call->err);
	secret_done(&typed);
	return rc;
}

int cmu_get_object(struct cmu_call *call)
{
	int rc = cmu_log_in(call);

	if (rc != 0)
		return rc;
	return luna_object_get(
	    call->session, cmu_number(call, "handle", 0), &call->object, call->err);
}
