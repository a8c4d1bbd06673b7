/* quorum token-sign list */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/quorum.h"

#include <stdlib.h>

/* The service's walk-throughs wrap numbers so, its reference does not; which is right is not known. */
static const struct reply_node value_fields[] = {{.name = "value", .type = REPLY_NUMBER}};
#define VALUE_NODE(node_name)                                                                      \
	{                                                                                          \
		.name = (node_name), .type = REPLY_OBJECT, .flags = REPLY_OPTIONAL,                \
		.children = value_fields, .n_children = 1,                                         \
	}
#define NUMBER_NODE(node_name) {.name = (node_name), .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL}

/* Those of admin services, and those of key services, have fields of their own. */
#define TOKEN_FIELDS(COUNT_NODE) \
    {.name = "username", .type = REPLY_STRING}, \
    {.name = "service", .type = REPLY_STRING}, \
    COUNT_NODE("approvals-required"), \
    COUNT_NODE("number-of-approvals"), \
    COUNT_NODE("token-timeout-seconds"), \
    OPTIONAL_STRING("cluster-coverage"), \
    OPTIONAL_STRING("key-reference"), \
    NUMBER_NODE("minimum-token-count")

static const struct reply_node token_node = OBJECT_OF({TOKEN_FIELDS(VALUE_NODE)});
static const struct reply_node answer = OBJECT_OF({LIST_NODE("tokens", &token_node)});

/* The other answer to TOKEN_LIST_NUMBERS. */
static const struct reply_node plain_token_node = OBJECT_OF({TOKEN_FIELDS(NUMBER_NODE)});
static const struct reply_node plain_answer = OBJECT_OF({LIST_NODE("tokens", &plain_token_node)});

static void reply_value(struct reply *reply, const char *name, uint64_t value)
{
	if (!guess_holds(GUESS_TOKEN_LIST_NUMBERS)) {
		reply_number(reply, name, value);
		return;
	}
	reply_object(reply, name);
	reply_number(reply, "value", value);
	reply_end(reply);
}

static void reply_token(struct reply *reply, const struct quorum_token_view *token)
{
	reply_object(reply, NULL);
	reply_string(reply, "username", token->username);
	reply_string(reply, "service", quorum_service_name(token->service));
	if (token->service < QUORUM_VALUES) {
		reply_value(reply, "approvals-required", token->required);
		/* Signatures come with the operation, and not before. */
		reply_value(reply, "number-of-approvals", 0);
		reply_value(reply, "token-timeout-seconds", token->seconds);
		reply_string(reply, "cluster-coverage", coverage_name(token->cluster_coverage));
	} else {
		reply_key_reference(reply, "key-reference", token->key_reference);
		reply_number(reply, "minimum-token-count", token->minimum_count);
	}
	reply_end(reply);
}

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct quorum_token_view *tokens = NULL;
	size_t count = 0;
	int rc = quorum_tokens(app->connection, &tokens, &count, err);

	if (rc != 0)
		return rc;
	if (guess_is_other(GUESS_TOKEN_LIST_NUMBERS))
		reply_declare(reply, &plain_answer);
	reply_object(reply, NULL);
	reply_array(reply, "tokens");
	for (size_t i = 0; i < count; i++)
		reply_token(reply, &tokens[i]);
	reply_end(reply);
	reply_end(reply);
	free(tokens);
	return 0;
}

const struct command command_quorum_token_sign_list = {
    .path = "quorum token-sign list",
    .summary = "List the token-sign tokens in your cluster",
    .description =
	"Lists the valid quorum tokens of all users, oldest first. A token can be used only by the "
	"user who generated it.\n\n"
	"For admin tokens, the output shows the number of required approvals and the seconds until "
	"the token expires. The number-of-approvals field is always 0, because signatures are "
	"checked only when the token is used.\n\n"
	"Tokens for key operations are grouped by user, service, and key. The minimum-token-count "
	"field is the number of tokens in the group. If the HSMs have different counts, the field "
	"shows the lowest.",
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"List the tokens", "quorum token-sign list"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run,
};
