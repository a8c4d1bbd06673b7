/* Identifies a pasted look-alike character that may have caused a command to fail. */
#include "cli/confusable.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "cli/args.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/tokenise.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define USE_SPACE "Type a plain space instead"
#define USE_HYPHEN "Type an ASCII hyphen ('-') instead"
#define USE_QUOTE "Use a straight quote, ' or \", instead"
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

static void print_note(const char *location, const char *description, const char *advice)
{
	struct bytes message = BYTES_INIT;

	bytes_append_format(&message, "Note: %s contains %s. %s.\n", location, description, advice);
	output_message(bytes_text(&message), message.len);
	bytes_done(&message);
}

bool confusable_report(const char *location, const char *text)
{
	char description[64];

	while (*text != '\0') {
		size_t len = utf8_length(text, strnlen(text, UTF8_LENGTH_MAX));
		const struct confusable *found = len > 0 ? find_confusable(text, len) : NULL;

		if (len == 0) {
			(void)snprintf(description, sizeof(description), "the byte 0x%02X",
			    (unsigned char)*text);
			print_note(location, description,
			    "Set the encoding of your terminal or "
			    "file to UTF-8");
			return true;
		}
		if (found) {
			(void)snprintf(description, sizeof(description), "U+%04" PRIX32 " (%s)",
			    utf8_code(text, len), found->name);
			print_note(location, description, found->advice);
			return true;
		}
		text += len;
	}
	return false;
}

static bool report_word(const struct words *words, size_t index)
{
	const char *word = words->at[index];
	char location[32];

	(void)snprintf(location, sizeof(location), "word %zu", index + 1);
	if (index + 1 < words->count || (strcmp(word, " ") != 0 && strcmp(word, "\t") != 0))
		return confusable_report(location, word);
	print_note(location, *word == ' ' ? "only U+0020 (space)" : "only U+0009 (tab)",
	    "To continue a command on the next line, end the line with a backslash and nothing "
	    "after it");
	return true;
}

void confusable_report_words(const struct words *words, const struct parsed *parsed)
{
	if (parsed->outcome == PARSE_USAGE && parsed->usage.at < words->count &&
	    report_word(words, parsed->usage.at))
		return;
	for (size_t i = 0; i < words->count; i++) {
		if (report_word(words, i))
			return;
	}
	/* Secret values have been wiped from argv by now, so check the parser's copies of them. */
	for (unsigned i = 0; i < parsed->args.n_values; i++) {
		const struct secret *secret;

		for (size_t j = 0; (secret = args_secret_at(&parsed->args, i, j)) != NULL; j++) {
			if (confusable_report("a secret value", secret_text(secret)))
				return;
		}
	}
}
