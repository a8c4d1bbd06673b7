/* Splits a line into names, without regard to shell syntax, and looks for those of Client SDK 3. */
#include "lab/translate/leftovers.h"

#include "lab/translate/outline.h"
#include "lab/translate/words.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define SDK3_NAMES                                                                                 \
	" key_mgmt_util cloudhsm_mgmt_util cloudhsm_mgmt_util.cfg singlecmd --cmu "                \
	"cloudhsm-client cloudhsm-client.service cloudhsm_client cloudhsm_client.cfg "

static bool is_in_name(char character)
{
	return isalnum((unsigned char)character) || strchr("_-.", character);
}

/* Returns the first name between 'at' and 'end', or an empty span. */
static struct span next_name(const char *at, const char *end)
{
	size_t len = 0;

	/* The hyphen in ${TOOL:-configure} doesn't belong to the name. */
	while (at < end && !is_in_name(*at))
		at += at[0] == ':' && at[1] == '-' ? 2 : 1;
	while (at + len < end && is_in_name(at[len]))
		len++;
	return (struct span){at, len};
}

/* Ignores case, so that the names of variables such as $BIN and $CONFIGURE match too. */
static bool has_suffix(struct span name, const char *suffix)
{
	const size_t len = strlen(suffix);

	return name.len >= len && strncasecmp(name.at + name.len - len, suffix, len) == 0;
}

/*
 * Many programs have a 'configure' script or command, so that name counts only in a 'bin'
 * directory, or before one of the Client SDK 3 tool's options.
 */
static bool is_configure(struct span previous, struct span name, struct span next)
{
	return name.len == strlen("configure") && has_suffix(name, "configure") &&
	       ((has_suffix(previous, "bin") && name.at[-1] == '/') ||
		   span_is_among(next, " -a -m --ssl "));
}

/* A login reveals a session even if the script calls the tool through a variable. */
static bool is_login(struct span name, struct span next)
{
	return span_is_among(name, " loginHSM ") && span_is_among(next, " -u -s -p CO CU PRECO ");
}

bool leftovers_exist(const char *line)
{
	const char *end = script_find_comment(line);
	struct span previous = {line, 0}, name = next_name(line, end);

	while (name.len > 0) {
		const struct span next = next_name(name.at + name.len, end);

		if (span_is_among(name, SDK3_NAMES) || is_configure(previous, name, next) ||
		    is_login(name, next))
			return true;
		previous = name;
		name = next;
	}
	return false;
}
