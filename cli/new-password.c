/* Shows the hint about a new password that has stray characters. */
#include "cli/new-password.h"

#include "base/stray.h"
#include "cli/render.h"
#include "cli/shell.h"

void new_password_advise(
    struct command_context *context, const char *username, const struct secret *password)
{
	struct shell *shell = context->shell;
	struct bytes hint = BYTES_INIT;

	if (!stray_is_in_password(password))
		return;
	if (username)
		bytes_append_format(&hint, "Check the password of user %s. ", username);
	bytes_append_format(&hint, "%s.", stray_advise_new_password(password).text);
	shell->diagnosis.is_mistake = true;
	/* A script gets no extra output from a command that imitates AWS, unless it asks for it. */
	if (shell_is_imitating(shell, "") && !render_wants_detail()) {
		context_hint_after(context, bytes_text(&hint));
	} else {
		diagnose_hint(shell, bytes_text(&hint));
		context_warn_after(context, bytes_text(&hint));
	}
	bytes_done(&hint);
}
