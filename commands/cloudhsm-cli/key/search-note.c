/* Sends and withdraws the note for 'localhsm run' about a search that found no key with a label. */
#include "commands/cloudhsm-cli/key/search-note.h"

#include "base/diagnostic.h"
#include "base/names.h"
#include "cli/command.h"
#include "commands/cloudhsm-cli/app.h"
#include "localhsm/client.h"
#include "localhsm/key.h"

#include <string.h>

/* The cluster doesn't count, because a script that searches several has not picked a wrong one. */
static uint32_t hash_search(const struct command_context *context, const char *label)
{
	const struct app *app = context->app;
	const char *username = connection_username(app->connection);

	return names_hash_text(username) * 31 + names_hash_text(label);
}

void search_note_prepare(struct command_context *context, const struct key_filter *filter)
{
	const struct key_condition *condition = filter->conditions;

	if (filter->count == 1 && !condition->is_reference && condition->attribute == ATTR_LABEL)
		context_set_subject(context, hash_search(context, condition->text));
}

void search_note_withdraw(const struct command_context *context, const struct key_view *key)
{
	diagnostic_report_success(hash_search(context, key->label));
}
