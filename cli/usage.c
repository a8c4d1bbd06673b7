/* Formats the parts of usage errors that are the same for all imitated tools. */
#include "cli/usage.h"

#include "base/redact.h"
#include "base/visible.h"
#include "cli/style/style.h"
#include "cli/tokenise.h"

void usage_append_word(const struct usage *usage, struct bytes *out)
{
	const char *password = redact_password_at(usage->word);
	size_t len = usage->word_len;
	bool is_cut = password && password < usage->word + len;

	bytes_append_char(out, '\'');
	visible_append(
	    out, VISIBLE_LINE, usage->word, is_cut ? (size_t)(password - usage->word) : len);
	if (is_cut || usage->is_cut)
		bytes_append_text(out, REDACTED);
	bytes_append_char(out, '\'');
}

void usage_append_fault(const struct usage_wording *wording, const struct program *program,
    const struct parsed *parsed, struct bytes *out)
{
	switch (parsed->usage.fault) {
	case USAGE_NO_COMMAND:
		wording->no_command(program, parsed, out);
		break;
	case USAGE_UNKNOWN_COMMAND:
		wording->unknown_command(parsed, out);
		break;
	case USAGE_UNKNOWN_OPTION:
	case USAGE_UNEXPECTED_WORD:
	case USAGE_WORD_AFTER_SECRET:
		wording->unexpected(parsed, out);
		break;
	case USAGE_UNEXPECTED_VALUE:
	case USAGE_VALUE_MISSING:
	case USAGE_REPEATED:
	case USAGE_CONFLICT:
		wording->wrong_option(parsed, out);
		break;
	case USAGE_VALUE_INVALID:
		wording->invalid(parsed, out);
		break;
	case USAGE_REQUIRED_MISSING:
		wording->missing(parsed, out);
		break;
	case USAGE_NOT_UTF8:
		bytes_append_text(out, "invalid UTF-8 was detected in one or more arguments");
		break;
	case USAGE_NONE:
	case USAGE_AMBIGUOUS:
	case USAGE_TEXT:
		visible_append_line(out, parsed->usage.word ? parsed->usage.word : "");
		break;
	}
}

int usage_print(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive, struct bytes *out, size_t *start)
{
	const struct cli_style *style = style_of_path(program, parsed->path);

	if (style->prefix)
		bytes_append_text(out, style->prefix);
	else
		style->append_prefix(program, parsed, out);
	*start = out->len;
	return style->usage(program, words, parsed, interactive, out);
}
