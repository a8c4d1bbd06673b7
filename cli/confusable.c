/* Identifies a pasted look-alike character that may have caused a command to fail. */
#include "cli/confusable.h"

#include "base/encoding.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/args.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/shell.h"
#include "cli/tokenise.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define USE_SPACE "Type a plain space instead"
#define USE_HYPHEN "Type an ASCII hyphen ('-') instead"
#define USE_QUOTE "Use a straight quote, ' or \", instead"
#define USE_UTF8 "Set the encoding of your terminal or file to UTF-8"
#define REMOVE "Remove it"

struct confusable {
	uint32_t first, last;
	const char *name, *advice;
};

/*
 * Invisible and look-alike characters, by code point range. If ranges overlap, the first one wins.
 */
static const struct confusable confusables[] = {
    {0x0d, 0x0d, "carriage return", "Save the script with LF line endings"},
    {0x1b, 0x1b, "escape", REMOVE},
    {0xa0, 0xa0, "no-break space", USE_SPACE},
    {0xab, 0xab, "angle quotation mark", USE_QUOTE},
    {0xad, 0xad, "soft hyphen", REMOVE},
    {0xb4, 0xb4, "acute accent", USE_QUOTE},
    {0xbb, 0xbb, "angle quotation mark", USE_QUOTE},
    {0x2000, 0x200a, "typographic space", USE_SPACE},
    {0x200b, 0x200b, "zero-width space", REMOVE},
    {0x2013, 0x2013, "en dash", USE_HYPHEN},
    {0x2014, 0x2014, "em dash", USE_HYPHEN},
    {0x2010, 0x2015, "typographic hyphen", USE_HYPHEN},
    {0x2018, 0x201f, "curly quotation mark", USE_QUOTE},
    {0x2026, 0x2026, "ellipsis", "Replace it with the text that was left out"},
    {0x202f, 0x202f, "narrow no-break space", USE_SPACE},
    {0x2032, 0x2033, "prime", USE_QUOTE},
    {0x205f, 0x205f, "typographic space", USE_SPACE},
    {0x2212, 0x2212, "minus sign", USE_HYPHEN},
    {0x3000, 0x3000, "ideographic space", USE_SPACE},
    {0xfb00, 0xfb06, "ligature", "Type its letters instead"},
    {0xfeff, 0xfeff, "byte order mark", "Save the file as UTF-8 without a byte order mark"},
    {0xff01, 0xff5e, "fullwidth form", "Type the ASCII character instead"},
    {0xfffd, 0xfffd, "replacement character", "Copy the text again"},
};

static const struct confusable *find_confusable(const char *character, size_t len)
{
	static const struct confusable control = {.name = "control character", .advice = REMOVE};
	static const struct confusable invisible = {
	    .name = "invisible character", .advice = REMOVE};
	uint32_t code = utf8_code(character, len);

	for (size_t i = 0; i < ARRAY_LENGTH(confusables); i++) {
		if (code >= confusables[i].first && code <= confusables[i].last)
			return &confusables[i];
	}
	if (code == '\n' || code == '\t' || !utf8_is_unsafe(character, len))
		return NULL;
	return utf8_is_control(character, len) ? &control : &invisible;
}

/* Prints a note, and saves it for the summary of 'localhsm run'. */
static void print_note(
    struct shell *shell, const char *location, const char *description, const char *advice)
{
	struct diagnosis_state *state = &shell->diagnosis;

	(void)snprintf(state->note, sizeof(state->note), "Note: %s contains %s. %s.\n", location,
	    description, advice);
	output_message(state->note, strlen(state->note));
}

/* Returns the character that was reported, or NULL. */
static const char *report_first(
    struct shell *shell, const char *location, const char *text, bool ignores_carriage_returns)
{
	char description[64];

	while (*text != '\0') {
		size_t len = utf8_length(text, strnlen(text, UTF8_LENGTH_MAX));
		const struct confusable *found = len > 0 ? find_confusable(text, len) : NULL;

		if (len == 0) {
			(void)snprintf(description, sizeof(description), "the byte 0x%02X",
			    (unsigned char)*text);
			print_note(shell, location, description, USE_UTF8);
			return text;
		}
		if (found && !(ignores_carriage_returns && *text == '\r')) {
			(void)snprintf(description, sizeof(description), "U+%04" PRIX32 " (%s)",
			    utf8_code(text, len), found->name);
			print_note(shell, location, description, found->advice);
			return text;
		}
		text += len;
	}
	return NULL;
}

void confusable_report_answer(struct shell *shell, const char *answer)
{
	(void)report_first(shell, "the answer", answer, false);
}

void confusable_report_line(struct shell *shell, const struct secret *line)
{
	/* A session accepts CR LF line endings, so a carriage return is never the cause. */
	if (strlen(secret_text(line)) == line->len)
		(void)report_first(shell, "the line", secret_text(line), true);
	else
		print_note(
		    shell, "the line", "a NUL byte, so the input is probably UTF-16", USE_UTF8);
}

/*
 * The summary of 'localhsm run' ends up in CI logs, so it doesn't identify a character that might
 * be a deliberate part of a secret.
 */
static bool report_value(
    struct shell *shell, const char *location, const char *value, bool is_secret)
{
	const char *found = report_first(shell, location, value, false);

	if (found && is_secret && *found != '\r' && !starts_with(found, UTF8_BOM))
		(void)snprintf(shell->diagnosis.note, sizeof(shell->diagnosis.note),
		    "Note: a secret value contains an invisible or look-alike character. The "
		    "command's standard error identifies the character.");
	return found != NULL;
}

static bool report_word(
    struct shell *shell, const struct words *words, const struct parsed *parsed, size_t index)
{
	const char *word = words->at[index];
	char location[32];

	(void)snprintf(location, sizeof(location), "word %zu", index + 1);
	if (index + 1 < words->count || (strcmp(word, " ") != 0 && strcmp(word, "\t") != 0))
		return report_value(shell, location, word,
		    parsed->uses && parsed->uses[index].kind == VALUE_SECRET);
	print_note(shell, location, *word == ' ' ? "only U+0020 (space)" : "only U+0009 (tab)",
	    "To continue a command on the next line, end the line with a backslash and nothing "
	    "after it");
	return true;
}

void confusable_report_words(
    struct shell *shell, const struct words *words, const struct parsed *parsed)
{
	if (parsed->outcome == PARSE_USAGE && parsed->usage.at < words->count &&
	    report_word(shell, words, parsed, parsed->usage.at))
		return;
	for (size_t i = 0; i < words->count; i++) {
		if (report_word(shell, words, parsed, i))
			return;
	}
	/* Secret values have been wiped from argv by now, so check the parser's copies of them. */
	for (unsigned i = 0; i < parsed->args.n_values; i++) {
		const struct secret *secret;

		for (size_t j = 0; (secret = args_secret_at(&parsed->args, i, j)) != NULL; j++) {
			if (report_value(shell, "a secret value", secret_text(secret), true))
				return;
		}
	}
}
