/* Runs ckdemo's main menu, and prints a status line after each operation. */
#include "commands/classic/ckdemo/demo.h"

#include "localhsm/estate.h"

#define COLUMNS 3

static const struct {
	const char *heading;
	const struct entry *entries;
} sections[] = {
    {"TOKEN", session_entries},
    {"INFORMATION", info_entries},
    {"OBJECT MANAGEMENT", object_entries},
    {"SECURITY", data_entries},
    {"KEY", key_entries},
    {"HSM", hsm_entries},
};

static void print_menu(struct reply *reply)
{
	for (size_t i = 0; i < ARRAY_LENGTH(sections); i++) {
		const struct entry *entries = sections[i].entries;

		reply_print(reply, "%s FUNCTIONS\n", sections[i].heading);
		for (size_t j = 0; entries[j].title; j++) {
			if (j % COLUMNS == COLUMNS - 1 || !entries[j + 1].title)
				reply_print(
				    reply, " (%2u) %s\n", entries[j].number, entries[j].title);
			else
				reply_print(
				    reply, " (%2u) %-20s", entries[j].number, entries[j].title);
		}
	}
	reply_print(reply, "\n ( 0) Quit demo\n");
}

static const struct entry *find_entry(int64_t number)
{
	for (size_t i = 0; i < ARRAY_LENGTH(sections); i++) {
		for (const struct entry *entry = sections[i].entries; entry->title; entry++) {
			if (entry->number == number)
				return entry;
		}
	}
	return NULL;
}

/* Prompts for a menu item. Returns NULL if the user quits or the input ends. */
static const struct entry *ask_entry(struct demo *demo)
{
	const struct entry *entry = NULL;
	struct secret answer = SECRET_INIT;
	int64_t number = -1;

	while (!entry && ask_text(demo, "\nEnter your choice : ", &answer)) {
		if (demo_parse_number(&answer, &number) && number == 0)
			break;
		entry = find_entry(number);
		if (!entry)
			print_menu(demo->reply);
	}
	if (demo->fatal_error.code == ERR_NO_ANSWER)
		error_clear(&demo->fatal_error);
	secret_done(&answer);
	return entry;
}

static void form_done(struct form *form)
{
	luna_template_done(&form->template);
	luna_template_done(&form->public_template);
	secret_done(&form->text);
	secret_done(&form->second_text);
	bytes_wipe(&form->in);
	bytes_wipe(&form->out);
	bytes_done(&form->source);
}

static void print_failure(struct demo *demo, const struct entry *entry, const struct error *err)
{
	const struct luna_return *code = luna_return_of(err);

	if (code) {
		reply_print(
		    demo->reply, "\nStatus: %s returned error. (%s)\n", entry->title, code->name);
		context_hint(demo->context, error_reason(err, code->name).text);
		context_advise(demo->context, err);
	} else if (err->code == ERR_FILE_READ || err->code == ERR_FILE_WRITE) {
		reply_print(demo->reply, "\nStatus: %s\n", err->text);
	} else {
		demo->fatal_error = *err;
	}
}

static void run_entry(struct demo *demo, const struct entry *entry)
{
	struct error err = ERROR_INIT;
	struct form form = {0};

	if (!entry->is_sessionless)
		ask_session(demo);
	if (entry->handle_prompt)
		form.object = ask_handle(demo, entry->handle_prompt);
	if (entry->template_title)
		ask_template(demo, entry->template_title, true, &form.template);
	if (entry->ask)
		entry->ask(demo, &form);
	if (demo->fatal_error.code == ERR_OK) {
		if (entry->act(demo, &form, &err) == 0)
			reply_print(demo->reply, "\nStatus: Doing great, no errors (CKR_OK)\n");
		else
			print_failure(demo, entry, &err);
	}
	form_done(&form);
}

int demo_run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	struct demo *demo = context->app;
	const struct entry *entry;
	int rc;

	host_begin_entry(&demo->host);
	rc = host_open_estate(&demo->host, false, err);
	if (rc != 0)
		return rc;
	demo->store = estate_store(demo->host.estate);
	demo->context = context;
	demo->reply = reply;
	print_menu(reply);
	while (demo->fatal_error.code == ERR_OK && (entry = ask_entry(demo)) != NULL)
		run_entry(demo, entry);
	for (size_t i = 0; i < DEMO_SESSIONS; i++)
		demo_close_session(demo, i);
	*err = demo->fatal_error;
	return (int)err->code;
}
