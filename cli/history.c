/* The history file, and what of a line may go there. */
#include "cli/history.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/render.h"
#include "cli/tokenise.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX (4U * 1024 * 1024)

static bool ends_with_help(const struct words *words)
{
	const char *last = words->count > 0 ? words->at[words->count - 1] : "";

	return strcmp(last, "-h") == 0 || strcmp(last, "--help") == 0;
}

/* Those of a command that was not understood may be secrets, if it takes any. */
static bool may_show_words(const struct words *words, const struct parsed *parsed)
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

static void append_words(const struct words *words, const struct parsed *parsed, struct bytes *out)
{
	for (size_t i = 0; i < words->count; i++) {
		if (parsed->uses[i].kind == VALUE_SECRET)
			continue;
		if (out->len > 0)
			bytes_append_char(out, ' ');
		word_quote(words->at[i], out);
	}
}

bool history_entry(
    const char *line, const struct words *words, const struct parsed *parsed, struct bytes *out)
{
	bool secret = false, printable = quoted_is_printable(line);

	if (*line == ' ' || *line == '\t' || words->count == 0)
		return false;
	if (!may_show_words(words, parsed))
		return false;
	for (size_t i = 0; i < words->count; i++) {
		secret = secret || parsed->uses[i].kind == VALUE_SECRET;
		printable = printable && quoted_is_printable(words->at[i]);
	}
	if (!secret && printable) {
		bytes_append_text(out, line);
		return true;
	}
	append_words(words, parsed, out);
	return true;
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
