/* Reads the credentials that a script has put into the environment. */
#include "commands/common/credentials.h"

#include "base/error.h"
#include "base/guess.h"

#include <stdlib.h>
#include <string.h>

/* Returns NULL if the variable is empty or not set. The caller can wipe the value in place. */
static char *variable(const char *name)
{
	char *value = getenv(name);

	return value && (*value || !guess_holds(GUESS_EMPTY_VARIABLE)) ? value : NULL;
}

static int take_pin(
    const char *name, const char *pin, struct credentials *credentials, struct error *err)
{
	int rc = user_pin_split(pin, &credentials->username, &credentials->password, err);

	if (rc == ERR_CREDENTIALS || (rc == 0 && credentials->password.len == 0))
		return error_raise(err, ERR_CREDENTIALS_FORM, name);
	return rc;
}

int credentials_take(const char *role_variable, const char *pin_variable,
    struct credentials *credentials, struct error *err)
{
	struct credentials taken = CREDENTIALS_INIT;
	const char *role = variable(role_variable);
	char *pin = variable(pin_variable);
	int rc;

	if (!role && !pin)
		return 0;
	if (!role)
		rc = error_raise(err, ERR_CREDENTIALS_HALF, pin_variable, role_variable);
	else if (!pin)
		rc = error_raise(err, ERR_CREDENTIALS_HALF, role_variable, pin_variable);
	else if ((taken.role = user_role_from_name(role)) == ROLE_NONE)
		rc = error_raise(err, ERR_CREDENTIALS_ROLE, role_variable, role);
	else
		rc = take_pin(pin_variable, pin, &taken, err);
	if (role && rc == ERR_CREDENTIALS_ROLE && strchr(role, '\r'))
		error_set_hint(err,
		    "The role contains a carriage return (U+000D). If the variables come from a "
		    "file, save the file with LF line endings, and load it again.");
	if (pin)
		secret_wipe(pin, strlen(pin));
	if (rc != 0) {
		credentials_done(&taken);
		return rc;
	}
	*credentials = taken;
	return 0;
}

void credentials_done(struct credentials *credentials)
{
	free(credentials->username);
	secret_done(&credentials->password);
	*credentials = (struct credentials)CREDENTIALS_INIT;
}
