/*
 * Parses a shell script in one pass. Only the syntax that affects output redirection is recognized.
 */
#include "lab/translate/outline.h"

#include "base/array.h"
#include "lab/translate/words.h"

#include <string.h>

#define DEPTH_MAX 64
/*
 * This value stands in for the closing character of a shell block that ends with a keyword (}, fi,
 * done, or esac).
 */
#define BY_KEYWORD '}'

enum role { ARGUMENT, OUTPUT, ERRORS, DELIMITER, IGNORED };

/* The parser state for one nesting level: the whole script, a block, or a substitution. */
struct level {
	char closer;
	size_t owner;   /* Index of the command that encloses this nesting level. */
	size_t command; /* Index of the current command, or 0 between commands. */
	/*
	 * If the parser has read a shell function's name but not yet its body, this is the index of
	 * the function's definition. Otherwise, it is 0.
	 */
	size_t function;
	const char *word; /* Start of the current word, or NULL between words. */
	/* The role of the current or next word, such as an argument or a redirection target. */
	enum role role;
	bool is_quoted;
};

struct outline_reader {
	struct outline *outline;
	const char *at;
	struct level levels[DEPTH_MAX], *level;
	/* The delimiter of the here-document that starts on the next line. */
	struct span delimiter;
	bool has_failed;
};

bool span_is_among(struct span span, const char *list)
{
	for (const char *at = list; at && span.len > 0; at = strchr(at + 1, ' ')) {
		if (strncmp(at + 1, span.at, span.len) == 0 && at[1 + span.len] == ' ')
			return true;
	}
	return false;
}

static size_t add_command(struct outline_reader *reader, size_t parent)
{
	struct outline *outline = reader->outline;

	*POOL_ADD(&outline->pool, outline->commands, outline->count) =
	    (struct outline_command){reader->at, reader->at, parent};
	reader->has_failed |= outline->pool.failed;
	return outline->pool.failed ? 0 : outline->count - 1;
}

/* Returns the current command. If there is none, starts a new command at the current position. */
static struct outline_command *current(struct outline_reader *reader)
{
	struct level *level = reader->level;

	if (level->command == 0) {
		level->command =
		    add_command(reader, level->function != 0 ? level->function : level->owner);
		level->function = 0;
	}
	return &reader->outline->commands[level->command];
}

static void enter(struct outline_reader *reader, char closer, size_t owner)
{
	if (reader->level + 1 == reader->levels + DEPTH_MAX)
		reader->has_failed = true;
	else
		*++reader->level = (struct level){.closer = closer, .owner = owner};
}

static void enter_substitution(struct outline_reader *reader, char closer)
{
	size_t owner;

	current(reader);
	owner = add_command(reader, reader->level->command);
	reader->outline->commands[owner].is_captured = true;
	enter(reader, closer, owner);
}

static void begin_function(struct outline_reader *reader)
{
	current(reader)->is_function = true;
	reader->level->function = reader->level->command;
	reader->level->command = 0;
}

static void add_argument(struct outline_reader *reader, struct span word)
{
	struct outline_command *command = current(reader);

	command->end = reader->at;
	if (span_is_among(command->name, " function ")) {
		command->name = word;
		begin_function(reader);
	} else if (command->name.len > 0 || memchr(word.at, '=', word.len) ||
		   span_is_among(word, " ! do elif else then time ")) {
		return;
	} else if (span_is_among(word, " } done esac fi ") && reader->level->closer == BY_KEYWORD) {
		reader->level--;
	} else {
		command->name = word;
		if (span_is_among(word, " { case for if select until while "))
			enter(reader, BY_KEYWORD, reader->level->command);
	}
}

static void begin_word(struct outline_reader *reader)
{
	current(reader);
	if (!reader->level->word)
		reader->level->word = reader->at;
}

static void end_word(struct outline_reader *reader)
{
	struct level *level = reader->level;
	const enum role role = level->role;
	struct span word = {level->word, 0};

	if (!word.at)
		return;
	word.len = (size_t)(reader->at - word.at);
	level->word = NULL;
	level->role = ARGUMENT;
	if (role == OUTPUT)
		current(reader)->output = word;
	else if (role == ERRORS)
		current(reader)->errors = word;
	else if (role == DELIMITER)
		reader->delimiter = word;
	else if (role == ARGUMENT)
		add_argument(reader, word);
}

/* Each of the following functions consumes one shell operator and returns its length. */

static size_t consume_output(struct outline_reader *reader)
{
	const char *at = reader->at;
	const bool is_errors = at > reader->outline->commands->start && at[-1] == '2';
	struct level *level = reader->level;

	if (at[1] == '(' || (at[1] == '&' && at[2] > '2' && at[2] <= '9')) {
		current(reader)->is_captured |= at[1] == '(' ? level->role != ERRORS : !is_errors;
		level->role = ARGUMENT;
		return at[1] == '(' ? 1 : 3;
	}
	if (at[1] == '&')
		level->role = IGNORED;
	else
		level->role = is_errors ? ERRORS : OUTPUT;
	return at[1] != '\0' && strchr(">|&", at[1]) ? 2 : 1;
}

static size_t consume_input(struct outline_reader *reader)
{
	const char *at = reader->at;
	const size_t len = strspn(at, "<");

	if (at[1] == '(') {
		reader->level->role = ARGUMENT;
		enter_substitution(reader, ')');
		return 2;
	}
	reader->level->role = len == 2 ? DELIMITER : IGNORED;
	return len + (at[len] == '-' || at[len] == '&' ? 1 : 0);
}

static size_t consume_bracket(struct outline_reader *reader)
{
	const size_t blanks = strspn(reader->at + 1, SCRIPT_BLANKS);

	if (reader->at[1 + blanks] != ')') {
		current(reader);
		enter(reader, ')', reader->level->command);
		return 1;
	}
	if (reader->level->command != 0 && current(reader)->name.len > 0)
		begin_function(reader);
	return blanks + 2;
}

/* Consumes a newline, along with any here-document that follows it. */
static size_t consume_newline(struct outline_reader *reader)
{
	const char *line = reader->at + 1, *word = reader->delimiter.at;
	size_t len;

	reader->delimiter.at = NULL;
	if (!word)
		return 1;
	word += strspn(word, "'\"\\");
	len = strcspn(word, SCRIPT_BLANKS "\n'\";&|<>)");
	for (bool is_last = false; !is_last && *line != '\0'; line += *line == '\n' ? 1 : 0) {
		line += strspn(line, SCRIPT_BLANKS);
		is_last = strncmp(line, word, len) == 0 && strchr(SCRIPT_BLANKS "\n)", line[len]);
		line += strcspn(line, is_last ? "\n)" : "\n");
	}
	return (size_t)(line - reader->at);
}

static size_t consume_operator(struct outline_reader *reader)
{
	const char *at = reader->at;
	struct level *level = reader->level;

	if (strchr(SCRIPT_BLANKS, *at) || strncmp(at, "&>", 2) == 0)
		return 1;
	if (*at == '>')
		return consume_output(reader);
	if (*at == '<')
		return consume_input(reader);
	if (*at == '(')
		return consume_bracket(reader);
	if (*at == level->closer) {
		reader->level--;
		return 1;
	}
	if (*at == '|' && at[1] != '|')
		current(reader)->is_captured = true;
	level->command = 0;
	level->role = ARGUMENT;
	if (*at == '\n')
		return consume_newline(reader);
	return strncmp(at, "||", 2) == 0 ? 2 : 1;
}

/*
 * Consumes one piece of a word in a shell command, such as a character, an escape sequence, or a
 * single-quoted string. Returns the number of bytes consumed.
 */
static size_t consume_text(struct outline_reader *reader)
{
	const char *at = reader->at;
	struct level *level = reader->level;

	begin_word(reader);
	if (at[0] == '\\' && at[1] != '\0')
		return 2;
	if (*at == '`' || strncmp(at, "$(", 2) == 0) {
		enter_substitution(reader, *at == '`' ? '`' : ')');
		return *at == '`' ? 1 : 2;
	}
	if (*at == '\'' && !level->is_quoted) {
		const char *last = strchr(at + 1, '\'');

		return last ? (size_t)(last + 1 - at) : strlen(at);
	}
	if (*at == '"')
		level->is_quoted = !level->is_quoted;
	return 1;
}

static size_t consume_next(struct outline_reader *reader)
{
	const char *at = reader->at;
	const struct level *level = reader->level;

	if (level->is_quoted)
		return consume_text(reader);
	if (strncmp(at, "\\\n", 2) == 0)
		return 2;
	if (*at == '#' && !level->word)
		return strcspn(at, "\n");
	if (!strchr(SCRIPT_BLANKS "\n;&|<>()", *at) && (*at != '`' || level->closer != '`'))
		return consume_text(reader);
	end_word(reader);
	return consume_operator(reader);
}

bool outline_read(const char *text, struct outline *outline)
{
	struct outline_reader reader = {.outline = outline, .at = text};

	*outline = (struct outline){0};
	reader.level = reader.levels;
	add_command(&reader, 0);
	while (!reader.has_failed && *reader.at != '\0')
		reader.at += consume_next(&reader);
	if (!reader.has_failed)
		end_word(&reader);
	return !reader.has_failed;
}

static int starts_at_or_before(const void *at, const void *command)
{
	return ((const struct outline_command *)command)->start <= (const char *)at;
}

size_t outline_find(const struct outline *outline, const char *at)
{
	const size_t reached = array_lower_bound(
	    at, outline->commands, outline->count, sizeof(*outline->commands), starts_at_or_before);

	return reached > 0 ? reached - 1 : 0;
}
