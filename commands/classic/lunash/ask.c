/* Implements lunash's prompts for passwords, cloning domains, and confirmations. */
#include "cli/new-password.h"
#include "commands/classic/lunash/app.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int lunash_ask(struct lunash_app *app, const char *option, const char *what, struct secret *value,
    struct error *err)
{
	const struct secret *given = args_secret(app->args, args_option(app->args, option));

	if (given)
		return secret_copy(value, given) == 0 ? 0 : error_raise(err, ERR_MEMORY);
	reply_print(app->reply, "\n  Please enter %s:\n", what);
	return reply_ask(app->reply, "  > ", true, value, err);
}

int lunash_ask_new(struct lunash_app *app, const char *option, const char *what,
    struct secret *value, struct error *err)
{
	const char *kind = strcmp(option, "domain") == 0 ? "cloning domain" : "password";
	struct secret again = SECRET_INIT;
	int rc = lunash_ask(app, option, what, value, err);

	if (strcmp(option, "domain") != 0)
		new_password_advise(app->context, NULL, value);
	if (rc != 0 || args_has_by_name(app->args, option))
		return rc;
	reply_print(app->reply, "\n  Please re-enter %s to confirm:\n", kind);
	rc = reply_ask(app->reply, "  > ", true, &again, err);
	if (rc == 0 && !secret_equal(value, &again))
		rc = error_raisef(err, ERR_LUNA_INPUT, "The %ss are not the same", kind);
	secret_done(&again);
	return rc;
}

int lunash_proceed(struct lunash_app *app, struct error *err, const char *format, ...)
{
	static const struct question question = {
	    "          > ", "proceed quit", "          Type 'proceed' or 'quit'.\n"};
	char text[512];
	va_list arguments;
	size_t choice = 0;
	int rc;

	if (args_has_by_name(app->args, "force"))
		return 0;
	va_start(arguments, format);
	(void)vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	reply_print(app->reply, "\n");
	reply_print_lines(app->reply, text);
	rc = reply_choose(app->reply, &question, &choice, err);
	return rc == 0 && choice != 0 ? error_raise(err, ERR_LUNA_INPUT, "Aborted by the user")
				      : rc;
}

int lunash_ask_so(struct lunash_app *app, const char *option, struct error *err)
{
	int rc = app->appliance.is_initialized ? 0 : error_raise(err, ERR_LUNA_ZEROIZED);

	if (rc == 0 && app->appliance.so_attempts_left == 1)
		rc = lunash_proceed(app, err,
		    "Caution:  This is your LAST available HSM Admin login attempt.\n"
		    "          If the password is wrong, the HSM will be ZEROIZED!\n"
		    "          Type 'proceed' if you are certain, or 'quit' to quit now.\n");
	return rc == 0 ? lunash_ask(
			     app, option, "the HSM Administrators' password", &app->password, err)
		       : rc;
}
