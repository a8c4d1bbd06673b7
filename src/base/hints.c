/* Fits the hint of an error to its reader. */
#include "base/hints.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/quoted.h"
#include "base/visible.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONFIGURE_CLI "configure-cli"
#define UP "'localhsm up"

static const struct {
	const char *program;
	enum error_code code;
	unsigned situation;
	const char *text;
} variants[] = {
#define HINT(program, name, situation, text) {program, ERR_##name, situation, text},
#include "base/hints.def"
#undef HINT
};

/* The programs that cannot use what a plain localhsm up makes. */
static const struct {
	const char *program, *hsm_type;
} older_programs[] = {
    {"ckdemo", "luna"},
    {"cloudhsm", "luna"},
    {"cmu", "luna"},
    {"lunash", "luna"},
    {"cloudhsm_mgmt_util", "hsm1.medium"},
    {"configure", "hsm1.medium"},
    {"key_mgmt_util", "hsm1.medium"},
};

static const char *choose(const struct error *err, const struct hint_reader *reader)
{
	for (size_t i = 0; reader->program && i < ARRAY_LENGTH(variants); i++) {
		if (variants[i].code == err->code &&
		    (variants[i].situation & ~reader->situation) == 0 &&
		    strcmp(variants[i].program, reader->program) == 0)
			return variants[i].text;
	}
	return error_advice(err);
}

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/*
 * text follows the tool's name. Where the component's tool cannot help, the component has no file
 * of its own: only configure-pkcs11 handles several clusters, and localhsm up writes the file of
 * cloudhsm-cli alone.
 */
static bool tool_can(const char *component, const char *text)
{
	if (strstr(text, "then " UP "'"))
		return false;
	return strcmp(component, "pkcs11") == 0 ||
	       !(begins_with(text, " add-cluster") || begins_with(text, " remove-cluster"));
}

/* Not a part of a path, which is the user's text. */
static bool is_tool(const char *text, const char *at)
{
	return (at == text || at[-1] == ' ' || at[-1] == '\'') && at[strlen(CONFIGURE_CLI)] == ' ';
}

static void name_tool(const char *component, char *text, size_t size)
{
	struct bytes out = BYTES_INIT;
	const char *from = text, *at;

	while ((at = strstr(from, CONFIGURE_CLI)) != NULL) {
		bytes_append(&out, from, (size_t)(at - from));
		from = at + strlen(CONFIGURE_CLI);
		bytes_append_format(&out, "configure-%s",
		    is_tool(text, at) && tool_can(component, from) ? component : "cli");
	}
	bytes_append_text(&out, from);
	if (!bytes_failed(&out))
		(void)snprintf(text, size, "%s", bytes_text(&out));
	bytes_done(&out);
}

static void name_hsm_type(const char *hsm_type, char *text, size_t size)
{
	const char *at = strstr(text, UP "'");
	struct bytes out = BYTES_INIT;

	if (!at)
		return;
	at += strlen(UP);
	bytes_append_format(&out, "%.*s --hsm-type %s%s", (int)(at - text), text, hsm_type, at);
	if (!bytes_failed(&out))
		(void)snprintf(text, size, "%s", bytes_text(&out));
	bytes_done(&out);
}

/* These are of use in a session only. */
static bool is_session_command(const char *words)
{
	return begins_with(words, "login ") || begins_with(words, "logout'");
}

static bool is_cli_command(const char *words)
{
	return is_session_command(words) || begins_with(words, "cluster ") ||
	       begins_with(words, "key ") || begins_with(words, "quorum ") ||
	       begins_with(words, "user ");
}

static void append_command(
    const struct hint_reader *reader, const char *words, size_t len, struct bytes *out)
{
	if (!(reader->situation & HINT_SESSION) && !is_session_command(words))
		bytes_append_text(out, "cloudhsm-cli ");
	bytes_append(out, words, len);
	if (reader->cluster_id) {
		bytes_append_text(out, " --cluster-id ");
		quoted_append_inner(out, reader->cluster_id);
	}
}

/* Adds what the reader has to type around each command of cloudhsm-cli. */
static void complete_commands(const struct hint_reader *reader, const char *hint, struct bytes *out)
{
	const char *at;

	while ((at = strstr(hint, " '")) != NULL) {
		const char *words = at + 2;

		bytes_append(out, hint, (size_t)(words - hint));
		hint = words;
		if (is_cli_command(words)) {
			hint += strcspn(words, "'");
			append_command(reader, words, (size_t)(hint - words), out);
		}
	}
	bytes_append_text(out, hint);
}

static bool names_tool(const char *text)
{
	return strstr(text, "'configure-") || strstr(text, " configure-");
}

/* It comes first: a long hint is cut at its end. */
static void warn_of_foreign_config(const char *file, struct error *err)
{
	const struct error before = *err;

	if (names_tool(err->hint) || names_tool(err->text))
		error_advise(err,
		    "No configure tool edits %s. Change that file by hand, or use the default file "
		    "and follow this advice.%s%s",
		    file, before.hint[0] ? " " : "", before.hint);
}

static bool names_setting(const char *text)
{
	return names_tool(text) && (strstr(text, " --enable-") || strstr(text, " --disable-") ||
				       strstr(text, " --aes-key-wrap-mapping"));
}

static void warn_of_several_clusters(struct error *err)
{
	const struct error before = *err;

	if (names_setting(err->hint) || names_setting(err->text))
		error_advise(err,
		    "%s%sThe configure tool refuses this while the file has several clusters: "
		    "remove the others first, or edit the file by hand.",
		    before.hint, before.hint[0] ? " " : "");
}

void hint_fit(struct error *err, const struct hint_reader *reader)
{
	struct bytes hint = BYTES_INIT;

	complete_commands(reader, choose(err, reader), &hint);
	if (!bytes_failed(&hint))
		error_advise(err, "%s", bytes_text(&hint));
	bytes_done(&hint);
	if (reader->component) {
		name_tool(reader->component, err->hint, sizeof(err->hint));
		name_tool(reader->component, err->text, sizeof(err->text));
	}
	for (size_t i = 0; reader->program && i < ARRAY_LENGTH(older_programs); i++) {
		if (strcmp(older_programs[i].program, reader->program) != 0)
			continue;
		name_hsm_type(older_programs[i].hsm_type, err->hint, sizeof(err->hint));
		name_hsm_type(older_programs[i].hsm_type, err->text, sizeof(err->text));
	}
	if (reader->foreign_config)
		warn_of_foreign_config(reader->foreign_config, err);
	else if (reader->situation & HINT_SEVERAL_CLUSTERS)
		warn_of_several_clusters(err);
}

bool hint_wants_detail(const char *value)
{
	return value && strcmp(value, "1") == 0;
}

void hint_append_detail(struct bytes *out, const struct error *err)
{
	const char *hint = error_advice(err);

	bytes_append_format(
	    out, "Detail: code %d, name %s\n", (int)err->code, error_name(err->code));
	if (*hint == '\0')
		return;
	bytes_append_text(out, "Hint: ");
	visible_append_line(out, hint);
	bytes_append_char(out, '\n');
}
