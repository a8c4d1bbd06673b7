/* Adapts an error's hint to the program and command that the user is running. */
#include "base/hints.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/quoted.h"
#include "base/visible.h"

#include <stdio.h>
#include <string.h>

#define WORDS_MAX 64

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

/*
 * Legacy tools that don't work with the default HSM type of 'localhsm up', and the type that each
 * one needs.
 */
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

/*
 * Chooses the error's hint. The error's own hint takes precedence over a row of hints.def, unless
 * it would suggest a cloudhsm-cli command in another program. If neither exists, the default hint
 * is copied into 'err', so that its placeholders can be expanded.
 */
static void choose(struct error *err, const struct hint_reader *reader)
{
	const bool is_cli = reader->program && strcmp(reader->program, "cloudhsm-cli") == 0;
	const bool suggests_cli = error_has_placeholder(err, PLACEHOLDER_CLI) ||
				  error_has_placeholder(err, PLACEHOLDER_CLUSTER);

	if (err->hint[0] != '\0' && (is_cli || !suggests_cli))
		return;
	for (size_t i = 0; reader->program && i < ARRAY_LENGTH(variants); i++) {
		if (variants[i].code == err->code &&
		    (variants[i].situation & ~reader->situation) == 0 &&
		    strcmp(variants[i].program, reader->program) == 0) {
			error_set_hint(err, variants[i].text);
			return;
		}
	}
	if (err->hint[0] == '\0')
		error_set_hint(err, error_hint(err->code));
}

/*
 * Adds the program name and the --cluster-id option to suggested cloudhsm-cli commands, where they
 * are needed.
 */
static void fill_commands(struct error *err, const struct hint_reader *reader)
{
	struct bytes option = BYTES_INIT;

	if (!(reader->situation & HINT_SESSION))
		error_fill(err, PLACEHOLDER_CLI, "cloudhsm-cli ");
	if (!reader->cluster_id)
		return;
	bytes_append_text(&option, " --cluster-id ");
	quoted_append_inner(&option, reader->cluster_id);
	error_fill(err, PLACEHOLDER_CLUSTER, bytes_text(&option));
	bytes_done(&option);
}

static void fill_tool(struct error *err, const char *component)
{
	char tool[WORDS_MAX];

	(void)snprintf(tool, sizeof(tool), "configure-%s", component);
	error_fill(err, PLACEHOLDER_CONFIGURE, tool);
	error_fill(err, PLACEHOLDER_CONFIGURE_SETTING, tool);
	/* Only configure-pkcs11 and configure-cli can add and remove clusters. */
	if (strcmp(component, "pkcs11") == 0)
		error_fill(err, PLACEHOLDER_CONFIGURE_CLUSTERS, tool);
}

static void fill_up(struct error *err, const char *program)
{
	char command[WORDS_MAX];

	for (size_t i = 0; i < ARRAY_LENGTH(older_programs); i++) {
		if (strcmp(older_programs[i].program, program) != 0)
			continue;
		(void)snprintf(command, sizeof(command), "localhsm up --hsm-type %s",
		    older_programs[i].hsm_type);
		error_fill(err, PLACEHOLDER_UP, command);
	}
}

static void warn_of_foreign_config(struct error *err, const char *file)
{
	const struct error before = *err;

	error_advise(err,
	    "No configure tool edits %s. Edit that file manually, or switch to the default file "
	    "before you run the suggested command.%s",
	    file, before.hint[0] != '\0' ? " " : "");
	error_add_hint_of(err, &before);
}

static void warn_of_several_clusters(struct error *err)
{
	error_add_hint(err, err->hint[0] != '\0' ? " " : "");
	error_add_hint(err,
	    "The configure tool can't change this setting while several "
	    "clusters are configured. Remove the other clusters first, or edit the file "
	    "manually.");
}

static void advise_new_session(struct error *err)
{
	error_add_hint(err, err->hint[0] != '\0' ? " " : "");
	error_add_hint(err, "After you change the configuration, start a new session, because a "
			    "session reads it only once.");
}

void hint_fit(struct error *err, const struct hint_reader *reader)
{
	choose(err, reader);
	fill_commands(err, reader);
	if (reader->component)
		fill_tool(err, reader->component);
	if (reader->program)
		fill_up(err, reader->program);
	if (reader->foreign_config && hint_names_tool(err))
		warn_of_foreign_config(err, reader->foreign_config);
	else if ((reader->situation & HINT_SEVERAL_CLUSTERS) &&
		 error_has_placeholder(err, PLACEHOLDER_CONFIGURE_SETTING))
		warn_of_several_clusters(err);
	if ((reader->situation & HINT_SESSION) &&
	    (hint_names_tool(err) || error_has_placeholder(err, PLACEHOLDER_UP)))
		advise_new_session(err);
}

bool hint_names_tool(const struct error *err)
{
	return error_has_placeholder(err, PLACEHOLDER_CONFIGURE) ||
	       error_has_placeholder(err, PLACEHOLDER_CONFIGURE_CLUSTERS) ||
	       error_has_placeholder(err, PLACEHOLDER_CONFIGURE_SETTING) ||
	       error_has_placeholder(err, PLACEHOLDER_CONFIGURE_FILE);
}

bool hint_wants_detail(const char *value)
{
	return value && strcmp(value, "1") == 0;
}

void hint_append_detail(struct bytes *out, const struct error *err)
{
	const struct error_words hint = error_advice(err);

	bytes_append_format(
	    out, "Detail: code %d, name %s\n", (int)err->code, error_name(err->code));
	if (hint.text[0] == '\0')
		return;
	bytes_append_text(out, "Hint: ");
	visible_append_line(out, hint.text);
	bytes_append_char(out, '\n');
}
