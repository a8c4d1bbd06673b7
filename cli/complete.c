/* Completion, for the session's Tab key and for the shells of the system. */
#include "cli/complete.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/quoted.h"
#include "base/text.h"
#include "cli/completion.h"
#include "cli/resolve.h"
#include "cli/shell-syntax.h"
#include "cli/style/style.h"
#include "cli/table.h"
#include "cli/tokenise.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NUMBERS_MAX 16

struct completion {
	const struct program *program;
	const struct cli_style *style;
	void *app;
	struct words before; /* the words in front of the one that is typed */
	const char *typed;   /* what of that one is to be completed */
	const struct option_spec *option; /* the option whose value is being completed, or NULL */
	bool session;
	struct candidates *candidates;
	struct resolution resolution;
};

static void add(struct candidates *candidates, const char *text)
{
	char *owned, **at = array_grow(candidates->at, candidates->count, sizeof(*at));
	struct bytes word = BYTES_INIT;

	if (at)
		candidates->at = at;
	bytes_append_text(&word, candidates->prefix);
	bytes_append_text(&word, text);
	owned = bytes_detach(&word, NULL);
	if (!owned || !at) {
		free(owned);
		candidates->failed = true;
		return;
	}
	at[candidates->count++] = owned;
}

/*
 * The session can quote any character. The shells of the system get one candidate a line, and may
 * show them as they are: not those that this would make others of.
 */
static void add_fitting(struct completion *completion, const char *text)
{
	if (starts_with(text, completion->typed) &&
	    (completion->session || quoted_is_printable(text)))
		add(completion->candidates, text);
}

/* For an option's own completer, which calls back. */
static void add_live(void *to, const char *candidate)
{
	add_fitting(to, candidate);
}

void completion_add_note(void *to, const char *candidate, const char *note)
{
	struct candidates *candidates = ((struct completion *)to)->candidates;

	if (*note != '\0' && quoted_is_printable(note))
		bytes_append_format(&candidates->notes, "%s%s%c%s%c", candidates->prefix, candidate,
		    '\0', note, '\0');
}

const char *completion_path(const void *to)
{
	return ((const struct completion *)to)->resolution.path;
}

const char *completion_option_name(const void *to)
{
	const struct option_spec *option = ((const struct completion *)to)->option;

	return option && option->name ? option->name : "";
}

const char *completion_value(const void *to, const char *name, size_t index)
{
	const struct words *before = &((const struct completion *)to)->before;
	const size_t len = strlen(name);
	bool is_value = false;

	for (size_t i = 0; i < before->count; i++) {
		const char *word = before->at[i];

		if (word_is_option(word)) {
			is_value = word[1] == '-' && strncmp(word + 2, name, len) == 0 &&
				   (word[len + 2] == '\0' || word[len + 2] == '=');
			word = is_value && word[len + 2] == '=' ? word + len + 3 : NULL;
		}
		if (is_value && word && index-- == 0)
			return word;
	}
	return NULL;
}

static bool is_directory(DIR *dir, const char *name)
{
	struct stat status;

	return fstatat(dirfd(dir), name, &status, 0) == 0 && S_ISDIR(status.st_mode);
}

/* Offers the files that match 'wanted', which is the path that the typed word stands for. */
static void add_files(struct completion *completion, const char *wanted)
{
	const char *slash = strrchr(wanted, '/');
	const char *name = slash ? slash + 1 : wanted;
	struct bytes path = BYTES_INIT;
	size_t dir_len = strlen(completion->typed) - strlen(name);
	struct dirent *entry;
	DIR *dir;

	bytes_append(&path, wanted, (size_t)(name - wanted));
	dir = opendir(slash ? bytes_text(&path) : ".");
	while (dir && (entry = readdir(dir))) {
		bool dots = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0;

		if (dots || (entry->d_name[0] == '.' && name[0] != '.'))
			continue;
		bytes_clear(&path);
		bytes_append(&path, completion->typed, dir_len);
		bytes_append_text(&path, entry->d_name);
		if (is_directory(dir, entry->d_name))
			bytes_append_char(&path, '/');
		add_fitting(completion, bytes_text(&path));
	}
	if (dir)
		closedir(dir);
	bytes_done(&path);
}

/* A session doesn't expand "~/" or "$HOME/" when it runs a command, so Tab expands them. */
static void add_paths(struct completion *completion)
{
	const char *typed = completion->typed, *home = getenv("HOME");
	const char *rest = completion->session && home ? shell_syntax_after_home(typed) : NULL;
	struct bytes expanded = BYTES_INIT;

	if (rest) {
		bytes_append_format(&expanded, "%s%s", home, rest);
		completion->typed = bytes_text(&expanded);
	}
	add_files(completion, completion->typed);
	completion->typed = typed;
	completion->candidates->is_file = true;
	bytes_done(&expanded);
}

void complete_paths(void *app UNUSED, const char *word UNUSED,
    void (*add_candidate)(void *to, const char *candidate) UNUSED, void *to)
{
	add_paths(to);
}

/*
 * Completes the path in a file:// or fileb:// URL, which shells can't do themselves. Returns false
 * if the typed word has no such URL.
 */
static bool complete_url(struct completion *completion)
{
	const char *url = strstr(completion->typed, "file://"), *home = getenv("HOME"), *path;
	struct bytes wanted = BYTES_INIT;

	if (!url)
		url = strstr(completion->typed, "fileb://");
	if (!url || completion->session)
		return false;
	path = strchr(url, ':') + strlen("://");
	if (home && starts_with(path, "~/"))
		bytes_append_format(&wanted, "%s%s", home, path + 1);
	else
		bytes_append_text(&wanted, path);
	if (!bytes_failed(&wanted))
		add_files(completion, bytes_text(&wanted));
	bytes_done(&wanted);
	return true;
}

/* Offers the values of an option that accepts only a few numbers, such as a key size. */
static void add_numbers(struct completion *completion, const struct option_spec *option)
{
	if (option->step == 0 || (option->max - option->min) / option->step >= NUMBERS_MAX)
		return;
	for (uint64_t number = option->min; number <= option->max; number += option->step) {
		char text[sizeof("18446744073709551615")];

		(void)snprintf(text, sizeof(text), "%" PRIu64, number);
		add_fitting(completion, text);
	}
}

static void add_values(struct completion *completion, const struct option_spec *option)
{
	completion->option = option;
	for (size_t i = 0; i < option->n_choices; i++)
		add_fitting(completion, option->choices[i].value);
	if (option->complete)
		option->complete(completion->app, completion->typed, add_live, completion);
	else if (option->type == OPTION_PATH || (option->flags & OPTION_REST) != 0)
		add_paths(completion);
	else if (option->type == OPTION_U64)
		add_numbers(completion, option);
}

static bool is_given(const struct completion *completion, const struct option_spec *option)
{
	for (size_t i = 0; i < completion->before.count; i++) {
		const struct command *command = completion->resolution.command;
		bool attached;
		int index = completion->style->find_option(
		    completion->program, command, completion->before.at[i], &attached);

		if (index >= 0 && table_option(command, (size_t)index) == option)
			return true;
	}
	return false;
}

/* Whether the option could still be given: a list may come again, an alternative may not. */
static bool is_open(const struct completion *completion, const struct option_spec *option)
{
	const struct command *command = completion->resolution.command;

	if (!option->name || !option_is_shown(option) || (option->flags & OPTION_LATER) != 0)
		return false;
	if (is_given(completion, option))
		return option->type == OPTION_LIST && (option->flags & OPTION_ONE_TOKEN) == 0;
	for (size_t i = 0; option->one_of != 0 && i < table_option_count(command); i++) {
		const struct option_spec *other = table_option(command, i);

		if (other->one_of == option->one_of && is_given(completion, other))
			return false;
	}
	return true;
}

static void add_options(struct completion *completion)
{
	const struct command *command = completion->resolution.command;

	for (size_t i = 0; command && i < table_option_count(command); i++) {
		const struct option_spec *option = table_option(command, i);
		struct bytes flag = BYTES_INIT;

		if (!is_open(completion, option))
			continue;
		bytes_append_format(&flag, "%s%s", completion->style->option_prefix, option->name);
		add_fitting(completion, bytes_text(&flag));
		bytes_done(&flag);
	}
	add_fitting(completion, completion->style->help_option);
}

static bool starts_session(
    const struct completion *completion, const char *path, const struct table_child *child)
{
	const struct command *command =
	    *path == '\0' ? table_command(completion->program, child->name) : NULL;

	return command && (command->flags & COMMAND_REPL) != 0;
}

static bool add_children(struct completion *completion, const char *path)
{
	struct table_child child;
	size_t at = 0;
	bool any = false;

	while (table_next_child(completion->program, path, &at, &child)) {
		if (completion->session && starts_session(completion, path, &child))
			continue;
		add_fitting(completion, child.name);
		any = true;
	}
	return any;
}

/* "--role=cry": only the value is to be completed. */
static bool complete_attached(struct completion *completion, char *prefix_room)
{
	const struct command *command = completion->resolution.command;
	const size_t hyphens = strlen(completion->style->option_prefix);
	size_t len = strcspn(completion->typed, "=");
	int index;

	if (!command || completion->typed[len] != '=' || len < hyphens)
		return false;
	index = table_option_by_name(command, completion->typed + hyphens, len - hyphens);
	if (index < 0 || len + 1 >= TABLE_PATH_MAX)
		return true;
	memcpy(prefix_room, completion->typed, len + 1);
	prefix_room[len + 1] = '\0';
	completion->candidates->prefix = prefix_room;
	completion->typed += len + 1;
	add_values(completion, table_option(command, (size_t)index));
	completion->candidates->prefix = "";
	return true;
}

/* Behind "help" the words are a path. */
static bool complete_help(struct completion *completion)
{
	const struct words *before = &completion->before;
	char path[TABLE_PATH_MAX], joined[TABLE_PATH_MAX];
	const struct command *command = completion->resolution.command;
	bool in_table = command && (command->flags & COMMAND_HELP) != 0;
	size_t i = in_table ? 0 : completion->resolution.depth;

	if (i >= before->count || strcmp(before->at[i], "help") != 0)
		return false;
	memcpy(path, completion->resolution.path, sizeof(path));
	if (in_table)
		path[0] = '\0';
	for (i++; i < before->count; i++) {
		if (!table_descend(completion->program, path, before->at[i], joined))
			return true;
		memcpy(path, joined, sizeof(path));
	}
	add_children(completion, path);
	return true;
}

static void add_session_words(struct completion *completion)
{
	if (completion->before.count == 0 && completion->style->has_builtin_quit) {
		add_fitting(completion, "quit");
		add_fitting(completion, "exit");
	}
}

static void sort(struct candidates *candidates)
{
	size_t kept = 0;

	array_sort(candidates->at, candidates->count, sizeof(*candidates->at), compare_texts);
	for (size_t i = 0; i < candidates->count; i++) {
		if (kept > 0 && strcmp(candidates->at[kept - 1], candidates->at[i]) == 0)
			free(candidates->at[i]);
		else
			candidates->at[kept++] = candidates->at[i];
	}
	candidates->count = kept;
}

/* Returns true if the word being typed is a value of the preceding option. */
static bool takes_value(const struct resolution *resolution, bool looks_like_option)
{
	if (!resolution->awaits || !resolution->list_open)
		return resolution->awaits != NULL;
	return !looks_like_option && (resolution->awaits->flags & OPTION_ONE_WORD) == 0;
}

/* Returns true after "--", and in the command line of another program. */
static bool is_past_options(const struct completion *completion)
{
	const struct resolution *resolution = &completion->resolution;
	const struct command *command = resolution->command;
	int last;

	if (!command)
		return false;
	if (resolution->end < completion->before.count &&
	    strcmp(completion->before.at[resolution->end], "--") == 0)
		return true;
	if (resolution->n_positional == 0)
		return false;
	last = table_option_by_position(command, resolution->n_positional - 1);
	return (table_option(command, (size_t)last)->flags & OPTION_REST) != 0;
}

static void collect(struct completion *completion)
{
	const struct resolution *resolution = &completion->resolution;
	bool option = completion->typed[0] == '-';
	char prefix[TABLE_PATH_MAX];

	if (complete_url(completion))
		return;
	if (is_past_options(completion)) {
		add_paths(completion);
		return;
	}
	if (complete_help(completion) || resolution->end < completion->before.count)
		return;
	if (takes_value(resolution, option)) {
		add_values(completion, resolution->awaits);
		return;
	}
	if (option) {
		if (!complete_attached(completion, prefix))
			add_options(completion);
		return;
	}
	if (resolution_positional(resolution)) {
		add_values(completion, resolution_positional(resolution));
		if (!resolution_positional(resolution)->name)
			return;
	}
	/* Don't let 'help' keep Tab from completing a group's only subcommand. */
	if (add_children(completion, resolution->path) &&
	    (completion->typed[0] != '\0' || completion->candidates->count > 1))
		add_fitting(completion, "help");
	if (completion->session)
		add_session_words(completion);
	/* Options are offered unasked only where nothing else could follow. */
	if (resolution->command && completion->candidates->count == 0 &&
	    completion->typed[0] == '\0')
		add_options(completion);
}

void complete(const struct program *program, void *app, const struct words *words, bool session,
    struct candidates *candidates)
{
	struct program narrowed = *program;
	struct completion completion = {.program = &narrowed,
	    .style = style_of_program(program),
	    .app = app,
	    .session = session,
	    .candidates = candidates};
	const char *extra = NULL;

	if (words->count == 0)
		return;
	words_borrow(&completion.before, words->at, words->count - 1);
	completion.typed = words->at[words->count - 1];
	if (completion.style->narrow && !session)
		extra = completion.style->narrow(&narrowed, &completion.before, completion.typed);
	if (extra)
		add_fitting(&completion, extra);
	resolve(completion.program, &completion.before, &completion.resolution);
	collect(&completion);
	sort(candidates);
}

void candidates_done(struct candidates *candidates)
{
	for (size_t i = 0; i < candidates->count; i++)
		free(candidates->at[i]);
	free(candidates->at);
	bytes_done(&candidates->notes);
	*candidates = (struct candidates)CANDIDATES_INIT;
}

const char *candidates_note(const struct candidates *candidates, size_t index)
{
	const char *at = bytes_text(&candidates->notes);
	const char *end = bytes_failed(&candidates->notes) ? at : at + candidates->notes.len;

	while (at < end) {
		const char *note = at + strlen(at) + 1;

		if (strcmp(at, candidates->at[index]) == 0)
			return note;
		at = note + strlen(note) + 1;
	}
	return NULL;
}

size_t candidates_common(const struct candidates *candidates)
{
	size_t len;

	if (candidates->count == 0)
		return 0;
	len = strlen(candidates->at[0]);
	for (size_t i = 1; i < candidates->count; i++) {
		size_t same = 0;

		while (same < len && candidates->at[i][same] == candidates->at[0][same])
			same++;
		len = same;
	}
	/* Characters that begin alike are not alike. */
	while (len > 0 && ((unsigned char)candidates->at[0][len] & 0xc0) == 0x80)
		len--;
	return len;
}
