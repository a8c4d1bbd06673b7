/* Expands home directories and environment variables in paths that didn't pass through a shell. */
#include "commands/common/aws-path.h"

#include "base/bytes.h"

#include <ctype.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *home_of(const char *user)
{
	const char *home = user[0] ? NULL : getenv("HOME");
	const struct passwd *entry;

	if (home)
		return home;
	entry = user[0] ? getpwnam(user) : getpwuid(getuid());
	return entry ? entry->pw_dir : NULL;
}

/*
 * If 'path' starts with ~ or ~user, appends that home directory to 'out'. Returns the rest of the
 * path.
 */
static const char *expand_home(const char *path, struct bytes *out)
{
	size_t len = strcspn(path, "/");
	const char *home;
	char *user;

	if (path[0] != '~')
		return path;
	user = strndup(path + 1, len - 1);
	if (!user) {
		out->failed = true;
		return path;
	}
	home = home_of(user);
	free(user);
	if (!home)
		return path;
	bytes_append_text(out, home);
	/*
	 * Remove trailing slashes from the home directory, so that the result doesn't contain "//".
	 */
	while (out->len > 0 && path[len] == '/' && out->data[out->len - 1] == '/')
		out->data[--out->len] = '\0';
	return path + len;
}

static size_t name_length(const char *text)
{
	size_t len = 0;

	while (isalnum((unsigned char)text[len]) || text[len] == '_')
		len++;
	return len;
}

/*
 * Appends the value of the environment variable whose name starts at 'at', just after the "$".
 * Returns the rest of the path.
 */
static const char *expand_variable(const char *at, struct bytes *out)
{
	size_t braces = at[0] == '{' && strchr(at, '}');
	size_t len = braces ? strcspn(at + 1, "}") : name_length(at);
	char *name = strndup(at + braces, len);
	const char *value = name ? getenv(name) : NULL;

	out->failed = out->failed || !name;
	free(name);
	if (!value) {
		bytes_append_char(out, '$');
		return at;
	}
	bytes_append_text(out, value);
	return at + len + 2 * braces;
}

char *aws_path_expand(const char *path)
{
	struct bytes out = BYTES_INIT;
	const char *at = expand_home(path, &out);

	while (*at) {
		if (*at == '$') {
			at = expand_variable(at + 1, &out);
		} else {
			bytes_append_char(&out, *at);
			at++;
		}
	}
	bytes_append_text(&out, "");
	return bytes_detach(&out, NULL);
}
