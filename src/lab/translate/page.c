/*
 * Generates the reference tables that 'localhsm translate --table' prints. Each row shows an
 * example Client SDK 3 command and its cloudhsm-cli translation.
 */
#include "lab/translate.h"

#include "lab/translate/rule.h"

static const char head[] =
    "# From Client SDK 3 to cloudhsm-cli\n\n"
    "These tables show the `cloudhsm-cli` equivalent of each `key_mgmt_util` and\n"
    "`cloudhsm_mgmt_util` command. Enter the new commands in a `cloudhsm-cli interactive`\n"
    "session. To convert your own Client SDK 3 scripts, see localhsm-translate(1).\n\n"
    "Client SDK 3 identifies a key by its key handle. The key reference that `cloudhsm-cli`\n"
    "uses is the same number in hexadecimal. The examples assume that the user with ID 4 is\n"
    "named bob. The translated commands set key attributes explicitly, because `cloudhsm-cli`\n"
    "and Client SDK 3 have different defaults. The `-min_srv`, `-timeout`, and `-attest`\n"
    "options have no equivalent.\n";

static void append_notes(const char *notes, struct bytes *out)
{
	for (; *notes != '\0'; notes++) {
		if (*notes == '\n')
			bytes_append_text(out, ". ");
		else if (*notes == '\'')
			bytes_append_char(out, '`');
		else
			bytes_append_char(out, *notes);
	}
}

static void append_rule(const struct old_grammar *grammar, enum old_tool tool,
    const struct rule *rule, struct bytes *out)
{
	struct translation translation = {grammar, .users = "4=bob", .reads_no_files = true};
	struct bytes line = BYTES_INIT;

	bytes_append_format(&line, "%s%s", grammar->prompt(tool), rule->example);
	if (rule->pattern)
		translate_line(&translation, bytes_text(&line));
	else
		translate_note(&translation, "%s", rule->note);
	if (translation.text.len > 0)
		bytes_append_format(
		    out, "| `%s` | `%s` | ", rule->example, bytes_text(&translation.text));
	else
		bytes_append_format(out, "| `%s` | None | ", rule->example);
	append_notes(bytes_text(&translation.notes), out);
	bytes_append_text(out, "|\n");
	bytes_done(&line);
	translation_done(&translation);
}

static void append_value_table(const struct value_table *value_table, struct bytes *out)
{
	bytes_append_format(out, "| %s | ", value_table->title);
	for (const char *at = value_table->pairs; *at != '\0'; at++) {
		if (*at == ',')
			bytes_append_text(out, at[1] == '=' ? "`, default" : "`, ");
		else if (*at == '=')
			bytes_append_text(out, " `");
		else
			bytes_append_char(out, *at);
	}
	bytes_append_text(out, "` |\n");
}

void translate_print_page(const struct old_grammar *grammar, struct bytes *out)
{
	bytes_append_text(out, head);
	for (unsigned tool = KMU; tool <= CMU; tool++) {
		bytes_append_format(out,
		    "\n## %s\n\n| Command | In cloudhsm-cli | Notes |\n| --- | --- | --- |\n",
		    grammar->name((enum old_tool)tool));
		for (const struct rule *rule = translate_rules; rule->tools != 0; rule++) {
			if ((rule->tools & tool) != 0)
				append_rule(grammar, (enum old_tool)tool, rule, out);
		}
	}
	bytes_append_text(out, "\n## Option values\n\n| Category | Client SDK 3 value and "
			       "cloudhsm-cli value |\n| --- | --- |\n");
	for (const struct value_table *value_table = translate_value_tables; value_table->name;
	    value_table++) {
		if (value_table->title)
			append_value_table(value_table, out);
	}
}
