/* As much of the shell's grammar as it takes to find a command and its end. */
#include "translate-words.h"

#include "attributes.h"
#include "secret.h"

#include <stdlib.h>
#include <string.h>

#define OPERATORS ";&|<>()`"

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

/* The quotes and brackets that are open, by the characters that close them. */
struct nesting {
	char closers[32];
	size_t depth;
};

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

/* Returns the place after the character or escape at this one. */
static const char *advance(struct nesting *nesting, const char *at)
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

static bool ends_word(const char *at, bool is_shell)
{
	/* A backquote that has no partner in the line closes the command. */
	if (*at == '`' && at[1 + strcspn(at + 1, "`\n")] == '`')
		return false;
	return continuation(at) > 0 ||
	       strchr(is_shell ? SCRIPT_BLANKS OPERATORS : SCRIPT_BLANKS, *at);
}

static const char *word_end(const char *at, bool is_shell)
{
	struct nesting nesting = {"", 0};
	const char *after_digits = at + strspn(at, "0123456789");

	if (is_shell && (*at == '#' || *after_digits == '>' || *after_digits == '<'))
		return at;
	while (*at != '\0' && *at != '\n' && (nesting.depth > 0 || !ends_word(at, is_shell)))
		at = advance(&nesting, at);
	return at;
}

void script_words_read(struct script_words *words, const char *text, bool is_shell)
{
	*words = (struct script_words){.end = text};
	for (;;) {
		const char *start = skip_blanks(words->end), *end = word_end(start, is_shell);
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

void script_words_done(struct script_words *words)
{
	for (size_t i = 0; i < words->count; i++) {
		secret_wipe(words->at[i], strlen(words->at[i]));
		free(words->at[i]);
	}
	words->count = 0;
}

static bool is_comment_or_quoted(const char *line, const char *place)
{
	struct nesting nesting = {"", 0};

	for (const char *at = line; at < place; at = advance(&nesting, at)) {
		if (*at == '#' && nesting.depth == 0 &&
		    (at == line || strchr(SCRIPT_BLANKS, at[-1])))
			return true;
	}
	return nesting.depth > 0 && strchr("'\"", nesting.closers[nesting.depth]);
}

static bool follows_opener(const char *line, const char *at)
{
	/* "*" ends the times of a crontab. */
	static const char *const openers[] = {
	    "!", "*", "{", "do", "elif", "else", "if", "sudo", "then", "time", "until", "while"};
	const char *end = at, *start;

	while (end > line && strchr(SCRIPT_BLANKS "\n\\", end[-1]))
		end--;
	if (end == line || strchr(";&|(`", end[-1]))
		return true;
	if (end == at)
		return false;
	for (start = end; start > line && !strchr(SCRIPT_BLANKS OPERATORS, start[-1]);)
		start--;
	for (size_t i = 0; i < ARRAY_LENGTH(openers); i++) {
		if (strlen(openers[i]) == (size_t)(end - start) &&
		    strncmp(start, openers[i], strlen(openers[i])) == 0)
			return true;
	}
	return false;
}

bool script_begins_command(const char *line, const char *at)
{
	return !strchr(SCRIPT_BLANKS OPERATORS "\n\\", *at) && follows_opener(line, at) &&
	       !is_comment_or_quoted(line, at);
}

size_t script_line_length(const char *text)
{
	const char *at = text;

	while (*at != '\0' && *at != '\n')
		at += continuation(at) > 0 ? continuation(at) : 1;
	return (size_t)(at - text) + (*at == '\n' ? 1 : 0);
}
