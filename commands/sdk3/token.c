/* Defines the quorum service numbers and prints quorum tokens for both Client SDK 3 tools. */
#include "commands/sdk3/hsm.h"

#include <inttypes.h>
#include <stdlib.h>

const struct option_choice sdk3_services[SDK3_SERVICES] = {
    {"3", "USER_MGMT"}, {"4", "MISC_CO"}, {"5", "USE_KEY"}, {"6", "MANAGE_KEY"}};

enum quorum_service sdk3_service(int choice)
{
	static const enum quorum_service services[SDK3_SERVICES] = {
	    QUORUM_USER, QUORUM_QUORUM, QUORUM_KEY_USAGE, QUORUM_KEY_MANAGEMENT};

	return services[choice];
}

void sdk3_print_token(struct reply *reply, const struct held_token *token, unsigned node)
{
	int choice = 0;

	while (choice < SDK3_SERVICES - 1 && sdk3_service(choice) != token->service)
		choice++;
	reply_print(reply, "Token:\nId:%u\nService:%s\nNode:%u\nKey Handle:%" PRIu64 "\nUser:%s\n",
	    token->id, sdk3_services[choice].value, node, token->key_reference, token->username);
}

static void print_approvals(struct reply *reply, const struct held_token *token)
{
	reply_print(reply, "Token Validity: %" PRIu64 " sec\n", token->seconds);
	reply_print(reply, "Required num of approvers : %u\n", token->required);
	reply_print(reply, "Current num of approvals : %zu\n", token->approvers.count);
	for (size_t i = 0; i < token->approvers.count; i++)
		reply_print(reply, "Approver-%zu: %s\n", i, token->approvers.names[i]);
}

int sdk3_print_tokens(struct reply *reply, struct connection *connection, struct error *err)
{
	struct held_token *tokens = NULL;
	struct hsm_status status;
	size_t count = 0;
	int rc = hsm_get_status(connection, &status, err);

	if (rc == 0)
		rc = held_token_list(connection, &tokens, &count, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++) {
		reply_print(reply, "-------- Token - %zu ----------\n", i);
		sdk3_print_token(reply, &tokens[i], status.node);
		print_approvals(reply, &tokens[i]);
	}
	reply_print(reply, "Num of tokens = %zu\n", count);
	free(tokens);
	return 0;
}
