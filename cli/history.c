/* Decides what the history keeps of each line, and reads and writes the history file. */
#include "cli/history.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "base/text.h"
#include "base/visible.h"
#include "cli/misplaced.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/render.h"
#include "cli/resolve.h"
#include "cli/tokenise.h"
#include "cli/usage.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX (4U * 1024 * 1024)

static bool ends_with_help(const struct words *words)
{
	const char *last = words->count > 0 ? words->at[words->count - 1] : "";

	return strcmp(last, "-h") == 0 || strcmp(last, "--help") == 0;
}

/* A rejected command that takes a password could have it in any of its words. */
static bool may_save(const struct words *words, const struct parsed *parsed)
{
	const struct command *command = parsed->args.command;

	if (!command)
		return parsed->outcome != PARSE_USAGE;
	/* A misplaced loginHSM puts its password among the words of any command. */
	if (format_of_command(command)->has_free_syntax && parsed->outcome != PARSE_RUN)
		return !table_takes_secret(command) && parsed->outcome == PARSE_USAGE &&
		       parsed->usage.at + 1 >= words->count;
	/* The parser does not read the words after a request for help. */
	return parsed->outcome == PARSE_RUN || !table_takes_secret(command) ||
	       (parsed->outcome != PARSE_USAGE && ends_with_help(words));
}

/* A line that is being turned into a history entry. */
struct typed_line {
	const struct program *program;
	const struct words *words;
	const struct parsed *parsed;
	bool is_trusted;      /* the parser has found all of its secrets */
	bool may_have_secret; /* an unparsed word could be a password, even without its option */
};

/* Returns true if an unknown command, such as "logn", was probably meant to take a password. */
static bool resembles_secret_command(const struct typed_line *line)
{
	char buffer[TABLE_PATH_MAX];
	bool is_mistake;
	const char *meant = usage_nearest(
	    line->program, line->words, line->parsed, &is_mistake, buffer, sizeof(buffer));

	for (size_t i = 0; meant && i < line->program->n_commands; i++) {
		const struct command *command = line->program->commands[i];

		if (table_takes_secret(command) &&
		    (starts_with(meant, command->path) || strstr(command->path, meant)))
			return true;
	}
	return false;
}

static bool may_have_secret(const struct typed_line *line)
{
	const struct command *command = line->parsed->args.command;

	/* The tools that have a line style take passwords as positional arguments. */
	if (line->program->line_style)
		return true;
	return command ? table_takes_secret(command) : resembles_secret_command(line);
}

/* Returns true if the word is a secret option, or a misspelling of one, and a value follows it. */
static bool is_secret_option(const struct typed_line *line, size_t index)
{
	const struct words *words = line->words;

	return word_is_option(words->at[index]) && index + 1 < words->count &&
	       misplaced_secret(line->program, words, line->parsed, index + 1) ==
		   words->at[index + 1];
}

static bool is_misspelled_command(const struct typed_line *line)
{
	char buffer[TABLE_PATH_MAX];
	bool is_mistake;

	return usage_nearest(
		   line->program, line->words, line->parsed, &is_mistake, buffer, sizeof(buffer)) &&
	       !is_mistake;
}

static bool is_stray_password(const struct typed_line *line, size_t index)
{
	const char *word = line->words->at[index];
	const struct parsed *parsed = line->parsed;

	if (!line->may_have_secret || parsed->uses[index].kind != VALUE_UNKNOWN || index == 0 ||
	    strlen(word) < SHORTEST_PASSWORD || word_is_option(word))
		return false;
	if (parsed->usage.fault == USAGE_UNKNOWN_COMMAND && parsed->usage.at == index &&
	    (!parsed->args.command || is_misspelled_command(line)))
		return false;
	return !starts_with(line->words->at[index - 1], "--");
}

static bool is_secret(const struct typed_line *line, size_t index, bool follows_secret)
{
	const enum value_kind kind = line->parsed->uses[index].kind;

	if (kind == VALUE_SECRET)
		return true;
	if (line->is_trusted || kind == VALUE_CHECKED)
		return false;
	/* A password that contains spaces continues up to the next option. */
	if (follows_secret && !starts_with(line->words->at[index], "--"))
		return true;
	return is_secret_option(line, index) || is_stray_password(line, index) ||
	       *misplaced_secret(line->program, line->words, line->parsed, index) != '\0';
}

/* Appends the words that aren't secret. Returns true if that is all of them. */
static bool append_words(const struct typed_line *line,
    void (*append)(const char *word, struct bytes *out), struct bytes *out)
{
	bool is_complete = true, follows_secret = false;

	for (size_t i = 0; i < line->words->count; i++) {
		follows_secret = is_secret(line, i, follows_secret);
		is_complete = is_complete && !follows_secret;
		if (follows_secret)
			continue;
		if (out->len > 0)
			bytes_append_char(out, ' ');
		append(line->words->at[i], out);
	}
	return is_complete;
}

/* Keeps the user's own spacing and quoting, unless something has to be removed or escaped. */
static void append_entry(const struct typed_line *line, const char *text,
    void (*append)(const char *word, struct bytes *out), struct bytes *out)
{
	bool is_verbatim = append_words(line, append, out) && quoted_is_printable(text);

	for (size_t i = 0; i < line->words->count; i++)
		is_verbatim = is_verbatim && quoted_is_printable(line->words->at[i]);
	if (is_verbatim) {
		bytes_clear(out);
		bytes_append_text(out, text);
	}
}

bool history_entry(const struct program *program, const char *line, const struct words *words,
    const struct parsed *parsed, struct bytes *out)
{
	struct typed_line typed = {program, words, parsed, false, false};

	if (words->count == 0 || !parsed->uses)
		return false;
	typed.is_trusted = parsed->outcome == PARSE_RUN;
	typed.may_have_secret = !typed.is_trusted && may_have_secret(&typed);
	append_entry(&typed, line, word_quote, out);
	return *line != ' ' && *line != '\t' && may_save(words, parsed);
}

static void append_as_typed(const char *word, struct bytes *out)
{
	visible_append_line(out, word);
}

/* Splits text at white space, ignoring quotes. Returns false if memory runs out. */
static bool split_at_spaces(const char *text, struct words *words)
{
	char *rest = NULL;

	words->owned = calloc(strlen(text) / 2 + 2, sizeof(*words->owned));
	words->at = words->owned;
	if (!words->owned || secret_append(&words->storage, text, strlen(text) + 1) != 0)
		return false;
	for (char *word = strtok_r((char *)words->storage.data, " \t", &rest); word;
	     word = strtok_r(NULL, " \t", &rest))
		words->at[words->count++] = word;
	return true;
}

void history_entry_of_text(const struct program *program, const char *line, struct bytes *out)
{
	struct words words = WORDS_INIT;
	struct error error = ERROR_INIT;
	struct parsed parsed;

	if (split_at_spaces(line, &words) && words.count > 0) {
		struct typed_line typed = {program, &words, &parsed, false, false};

		if (parse(program, &words, &parsed, &error) != ERR_MEMORY) {
			typed.may_have_secret = may_have_secret(&typed);
			append_entry(&typed, line, append_as_typed, out);
		}
		parsed_done(&parsed);
	}
	words_done(&words);
}

static size_t count_lines(const struct bytes *text)
{
	size_t count = 0;

	for (size_t i = 0; i < text->len; i++) {
		if (text->data[i] == '\n')
			count++;
	}
	return count;
}

/* Where the newest lines of text begin. */
static size_t newest_lines(const struct bytes *text, size_t *count)
{
	size_t at = 0;

	for (*count = count_lines(text); *count > HISTORY_LINES; (*count)--) {
		const unsigned char *end = memchr(text->data + at, '\n', text->len - at);

		at = (size_t)(end - text->data) + 1;
	}
	return at;
}

/* Drops the old lines when they have become as many as those that are kept. */
static void shorten(const char *path, const struct bytes *text, size_t from)
{
	struct error error = ERROR_INIT;
	int rc;

	if (count_lines(text) < 2 * (size_t)HISTORY_LINES)
		return;
	rc = file_write(path, text->data + from, text->len - from, 0600, NULL, &error);
	(void)rc;
}

/* Lines of earlier versions are as they were typed: a terminal is not to obey what they hold. */
static void add_line(const char *line, void (*add)(void *to, const char *line), void *to)
{
	struct words words = WORDS_INIT;
	struct error error = ERROR_INIT;
	struct bytes entry = BYTES_INIT;

	if (quoted_is_printable(line)) {
		add(to, line);
		return;
	}
	if (tokenise(line, strlen(line), &words, &error) != 0)
		return;
	for (size_t i = 0; i < words.count; i++) {
		bytes_append_text(&entry, i > 0 ? " " : "");
		word_quote(words.at[i], &entry);
	}
	if (!bytes_failed(&entry))
		add(to, bytes_text(&entry));
	bytes_done(&entry);
	words_done(&words);
}

void history_load(const char *path, void (*add)(void *to, const char *line), void *to)
{
	struct bytes text = BYTES_INIT;
	struct error error = ERROR_INIT;
	size_t count, at;

	if (file_read_regular(path, FILE_MAX, &text, &error) != 0 || text.len == 0) {
		bytes_done(&text);
		return;
	}
	at = newest_lines(&text, &count);
	shorten(path, &text, at);
	while (count-- > 0) {
		unsigned char *end = memchr(text.data + at, '\n', text.len - at);

		*end = '\0';
		add_line((const char *)text.data + at, add, to);
		at = (size_t)(end - text.data) + 1;
	}
	bytes_done(&text);
}

/* Under sudo the file goes to whoever owns its directory. */
static void give_to_owner(int fd, const char *path)
{
	const char *slash = strrchr(path, '/');
	struct bytes dir = BYTES_INIT;
	struct stat status;

	if (geteuid() == 0 && slash) {
		bytes_append(&dir, path, (size_t)(slash - path) + 1);
		if (stat(bytes_text(&dir), &status) == 0 &&
		    fchown(fd, status.st_uid, status.st_gid) != 0)
			(void)fchmod(fd, 0600);
	}
	bytes_done(&dir);
}

void history_save(const char *path, const char *line)
{
	struct bytes text = BYTES_INIT;
	/* O_NONBLOCK: a FIFO in its place must not hold the session up. */
	int fd =
	    open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);

	if (fd < 0)
		return;
	if (fchmod(fd, 0600) == 0) {
		int failed;

		give_to_owner(fd, path);
		bytes_append_format(&text, "%s\n", line);
		failed = output_write(fd, bytes_text(&text), text.len);
		(void)failed;
	}
	close(fd);
	bytes_done(&text);
}
