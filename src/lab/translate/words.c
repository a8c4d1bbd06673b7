/* Implements just enough shell syntax to find where each command starts and ends. */
#include "lab/translate/words.h"

#include "base/attributes.h"
#include "base/secret.h"

#include <stdlib.h>
#include <string.h>

#define OPERATORS ";&|<>()`"

enum context { IN_SESSION, IN_SHELL, IN_BACKQUOTES };

static size_t continuation(const char *at)
{
	if (strncmp(at, "\\\r\n", 3) == 0)
		return 3;
	return strncmp(at, "\\\n", 2) == 0 ? 2 : 0;
}

static const char *skip_blanks(const char *at)
{
	for (at += strspn(at, SCRIPT_BLANKS); continuation(at) > 0; at += strspn(at, SCRIPT_BLANKS))
		at += continuation(at);
	return at;
}

static char closer_for(const char *at, char inner)
{
	if (inner == '\'')
		return '\0';
	if (at[0] == '$' && at[1] == '(')
		return ')';
	if (inner == '"')
		return '\0';
	if (*at == '(' && inner == ')')
		return ')';
	if (*at == '"' || *at == '\'' || *at == '`')
		return *at;
	return '\0';
}

/*
 * Advances past one character or escape sequence, and updates the stack of open quotes and
 * brackets.
 */
static const char *advance(struct script_nesting *nesting, const char *at)
{
	char inner = nesting->closers[nesting->depth], closer = closer_for(at, inner);

	if (*at == '\\' && inner != '\'' && at[1] != '\0')
		return at + 2;
	if (*at == inner) {
		nesting->depth--;
	} else if (closer != '\0' && nesting->depth + 1 < sizeof(nesting->closers)) {
		nesting->closers[++nesting->depth] = closer;
		return at + (*at == '$' ? 2 : 1);
	}
	return at + 1;
}

static bool ends_word(const char *at, enum context context)
{
	/*
	 * A backquoted command substitution doesn't end the current shell word, as long as the
	 * substitution closes on the same line.
	 */
	if (*at == '`' && context != IN_BACKQUOTES && at[1 + strcspn(at + 1, "`\n")] == '`')
		return false;
	return continuation(at) > 0 ||
	       strchr(context == IN_SESSION ? SCRIPT_BLANKS : SCRIPT_BLANKS OPERATORS, *at);
}

static const char *word_end(const char *at, enum context context)
{
	struct script_nesting nesting = {"", 0};
	const char *after_digits = at + strspn(at, "0123456789");

	if (context != IN_SESSION && (*at == '#' || *after_digits == '>' || *after_digits == '<'))
		return at;
	while (*at != '\0' && *at != '\n' && (nesting.depth > 0 || !ends_word(at, context)))
		at = advance(&nesting, at);
	return at;
}

static void read_words(struct script_words *words, const char *text, enum context context)
{
	*words = (struct script_words){.end = text};
	for (;;) {
		const char *start = skip_blanks(words->end), *end = word_end(start, context);
		char *word;

		if (end == start)
			return;
		word =
		    words->count < SCRIPT_WORDS_MAX ? strndup(start, (size_t)(end - start)) : NULL;
		words->is_cut = !word;
		if (!word)
			return;
		words->at[words->count++] = word;
		words->end = end;
	}
}

static char innermost(const struct script_scanner *scanner)
{
	return scanner->nesting.closers[scanner->nesting.depth];
}

void script_words_of_command(struct script_words *words, const struct script_scanner *scanner)
{
	read_words(words, scanner->at, innermost(scanner) == '`' ? IN_BACKQUOTES : IN_SHELL);
}

void script_words_of_line(struct script_words *words, const char *text)
{
	read_words(words, text, IN_SESSION);
}

void script_words_done(struct script_words *words)
{
	for (size_t i = 0; i < words->count; i++) {
		secret_wipe(words->at[i], strlen(words->at[i]));
		free(words->at[i]);
	}
	words->count = 0;
}

/*
 * Returns true if 'word' can be followed by a command name, as "if" and "sudo" can. "*" is included
 * for crontab lines, in which the command usually follows a "*".
 */
static bool precedes_command(const char *word, size_t len)
{
	static const char *const openers[] = {
	    "!", "*", "{", "do", "elif", "else", "if", "sudo", "then", "time", "until", "while"};

	for (size_t i = 0; i < ARRAY_LENGTH(openers); i++) {
		if (strlen(openers[i]) == len && memcmp(word, openers[i], len) == 0)
			return true;
	}
	return false;
}

static void scan(struct script_scanner *scanner)
{
	const char *at = scanner->at, *next = *at == '\n' ? at + 1 : skip_blanks(at);
	size_t depth = scanner->nesting.depth;

	if (next > at) {
		if (precedes_command(scanner->word, (size_t)(at - scanner->word)))
			scanner->expects_command = true;
		scanner->at = scanner->word = next;
		return;
	}
	scanner->at = advance(&scanner->nesting, at);
	scanner->expects_command = strchr(";&|(", *at) || scanner->nesting.depth > depth;
	if (scanner->expects_command || strchr(OPERATORS, *at))
		scanner->word = scanner->at;
}

static bool is_at_comment(const struct script_scanner *scanner)
{
	return *scanner->at == '#' && scanner->nesting.depth == 0 &&
	       (scanner->at == scanner->line || strchr(SCRIPT_BLANKS, scanner->at[-1]));
}

static bool is_at_command(const struct script_scanner *scanner)
{
	return scanner->expects_command && innermost(scanner) != '\'' &&
	       innermost(scanner) != '"' && !strchr(SCRIPT_BLANKS OPERATORS "\n", *scanner->at) &&
	       continuation(scanner->at) == 0;
}

void script_scanner_init(struct script_scanner *scanner, const char *line, const char *end)
{
	*scanner = (struct script_scanner){
	    .line = line, .at = line, .end = end, .word = line, .expects_command = true};
}

bool script_is_too_deep(const struct script_scanner *scanner)
{
	return scanner->nesting.depth + 1 == sizeof(scanner->nesting.closers);
}

bool script_next_command(struct script_scanner *scanner, const char *from)
{
	while (
	    scanner->at < scanner->end && !is_at_comment(scanner) && !script_is_too_deep(scanner)) {
		if (scanner->at >= from && is_at_command(scanner))
			return true;
		scan(scanner);
	}
	return false;
}

const char *script_find_comment(const char *line)
{
	struct script_scanner scanner;

	script_scanner_init(&scanner, line, line + strlen(line));
	(void)script_next_command(&scanner, scanner.end);
	return is_at_comment(&scanner) ? scanner.at : scanner.end;
}

size_t script_line_length(const char *text)
{
	const char *at = text;

	while (*at != '\0' && *at != '\n')
		at += continuation(at) > 0 ? continuation(at) : 1;
	return (size_t)(at - text) + (*at == '\n' ? 1 : 0);
}
