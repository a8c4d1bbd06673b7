/*
 * Searches the messages of the tested command for errors that our sandbox caused. The kernel
 * doesn't notify us of denied operations, so the command's error messages are the only evidence.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"
#include "base/quoted.h"
#include "base/sandbox.h"
#include "base/text.h"
#include "base/visible.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#define DELIMITERS "'\"`:"
#define SEPARATORS DELIMITERS " \t,()[]"
#define LINE_SHOWN 200
#define DENIALS_MAX 100

/*
 * explain_path() returns this sentinel, instead of an explanation, if the sandbox blocked a write
 * to a world-writable directory such as /tmp.
 */
static const char in_public_directory[] = "public";
/* It returns this sentinel if the path is unwritable outside the sandbox too. */
static const char always_unwritable[] = "unwritable";

static bool reports(const char *line, const char *message, const char *code)
{
	return strcasestr(line, message) || strstr(line, code);
}

const char *obstacles_quote(struct pool *pool, const char *line)
{
	size_t len = strcspn(line, "\n");
	const bool is_cut = len > LINE_SHOWN;

	for (len = is_cut ? LINE_SHOWN : len; is_cut && len > 0 && (line[len] & 0xc0) == 0x80;)
		len--;
	line = obstacles_quote_path(pool, pool_copy(pool, line, len));
	return is_cut ? pool_format(pool, "%s...", line) : line;
}

const char *obstacles_quote_path(struct pool *pool, const char *path)
{
	struct bytes text = BYTES_INIT;

	visible_append(&text, VISIBLE_LINE, path, strlen(path));
	return pool_take(pool, &text);
}

/* 'existing' is the path, or its directory if the command tried to create it. */
static const char *explain_off_limits(
    const struct setup *setup, const char *path, const char *existing)
{
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text,
	    "The command reported an error about %s, and the drill blocks writes there, because "
	    "that path is outside its copies. Write to the working directory or $TMPDIR instead.",
	    obstacles_quote_path(setup->pool, path));
	if (fallback_can_share(setup->isolation, existing)) {
		bytes_append_text(&text,
		    " To let every run change the original, back it up and add --use-original ");
		quoted_append_word(&text, obstacles_quote_path(setup->pool, existing));
		bytes_append_text(&text, " to the drill's options.");
	}
	return pool_take(setup->pool, &text);
}

/* Returns an explanation if the sandbox blocks writes to the path. Otherwise, returns NULL. */
static const char *explain_path(const struct setup *setup, const char *path)
{
	const struct isolation *isolation = setup->isolation;
	const char *shown = obstacles_quote_path(setup->pool, path);
	const size_t len = file_directory_length(path);
	const char *parent = pool_copy(setup->pool, path, len > 1 ? len - 1 : len);
	const char *existing = file_exists(path) ? path : parent;
	const bool is_off_limits =
	    !trees_contain(&isolation->writable, path) && !trees_contain(&isolation->guarded, path);

	if (path_within(setup->request->workspace, path))
		return NULL;
	if (access(existing, W_OK) != 0)
		return is_off_limits && errno != ENOENT ? always_unwritable : NULL;
	if (isolation->has_mounts && (trees_contain(&isolation->mount_points, path) ||
					 trees_contain(&isolation->read_only, path)))
		return pool_format(setup->pool,
		    "The command couldn't write to %s. The drill mounted the original "
		    "read-only. Keep the file in the working directory. If the file was too large "
		    "to copy, you can instead increase --max-copy, of which a partial copy gets a "
		    "tenth, or free some space in TMPDIR.",
		    shown);
	if (is_off_limits)
		return explain_off_limits(setup, path, existing);
	if (isolation->has_mounts)
		return NULL;
	if (trees_contain(&isolation->guarded, path) ||
	    trees_contain(&isolation->landlock.aliases, path))
		return pool_format(setup->pool,
		    "The drill blocked a write to your original file %s. The drill can't "
		    "redirect the write to a private copy, because %s. Keep the file in the "
		    "working directory, and use a relative path.",
		    shown, isolation->why_no_mounts);
	for (size_t i = 0; i < isolation->guarded.count; i++) {
		if (path_within(path, isolation->guarded.items[i]) && directory_is_public(path))
			return in_public_directory;
		if (path_within(parent, isolation->guarded.items[i]))
			return directory_is_public(parent)
				   ? in_public_directory
				   : pool_format(setup->pool,
					 "The drill blocked a write to %s. The drill "
					 "write-protects the directory %s, because %s. "
					 "This protection also prevents the command "
					 "from creating files in any parent of that directory. "
					 "Create the file in $TMPDIR or in the working directory "
					 "instead.",
					 shown,
					 obstacles_quote_path(
					     setup->pool, isolation->guarded.items[i]),
					 isolation->why_no_mounts);
	}
	return NULL;
}

/*
 * Returns true if 'word' is an absolute path that follows a quotation mark or a colon. Such a path
 * can contain spaces.
 */
static bool is_delimited(const char *line, const char *word)
{
	const char *before = word;

	while (before > line && before[-1] == ' ')
		before--;
	return word[0] == '/' && before > line && strchr(DELIMITERS, before[-1]);
}

/* Skips the path of the program in a message such as "/bin/cp: file: Permission denied". */
static const char *skip_program(const char *line)
{
	const char *colon = strstr(line, ": ");

	return (line[0] == '/' || line[0] == '.') && colon && strchr(colon + 1, ':') ? colon : line;
}

static const char *explain_denial(const struct setup *setup, size_t number, const char *line)
{
	const struct isolation *isolation = setup->isolation;
	char buffer[PATH_MAX], real[PATH_MAX];
	const char *directory = isolation->has_mounts
				    ? isolation->directory
				    : trial_file(setup, number, isolation->directory, buffer);
	const char *explanation = NULL;

	/*
	 * An error message can contain several paths. Use the last one that the sandbox blocks,
	 * because earlier paths usually name the program.
	 */
	for (const char *at = skip_program(line); *(at += strspn(at, SEPARATORS)) != '\0';) {
		const size_t len = strcspn(at, is_delimited(line, at) ? DELIMITERS : SEPARATORS);
		const char *word = pool_copy(setup->pool, at, len);
		const char *path =
		    word[0] == '/' ? word : pool_format(setup->pool, "%s/%s", directory, word);
		const char *found = strchr(word, '/') && sandbox_resolve(path, real)
					? explain_path(setup, real)
					: NULL;

		explanation = found ? found : explanation;
		at += len;
	}
	return explanation;
}

static const char *explain_connection(const struct setup *setup, const char *line)
{
	const struct tcp_ports *ports = &setup->isolation->endpoints;

	if (!strcasestr(line, "connect"))
		return NULL;
	for (size_t i = 0; i < ports->count; i++) {
		const char *port = pool_format(setup->pool, "%u", ports->items[i]);
		const char *at = strstr(line, port);

		if (at && at > line && strchr(": =", at[-1]) &&
		    !isdigit((unsigned char)at[strlen(port)]))
			return pool_format(setup->pool,
			    "The drill blocked a connection to port %s, because 'localhsm serve' "
			    "might be listening on that port. Requests to that server could change "
			    "your estate instead of the drill's temporary copy. Change the command "
			    "to use the address in AWS_ENDPOINT_URL instead.",
			    port);
	}
	return NULL;
}

static bool reports_cross_device(const char *line)
{
	return reports(line, "cross-device link", "EXDEV");
}

/*
 * Returns advice if --use-original names a file that is mounted over its copy, or else NULL. Such a
 * file can be written, but a rename can't replace it.
 */
static const char *advise_on_mounted_file(const struct setup *setup)
{
	const struct isolation *isolation = setup->isolation;

	for (size_t i = 0; isolation->has_mounts && i < isolation->n_named; i++) {
		const char *path = isolation->shared.items[i];

		if (!file_exists_in(path, ".") &&
		    (trees_contain(&isolation->guarded, path) ||
			text_is_among(path, isolation->writable.items, isolation->writable.count)))
			return pool_format(setup->pool,
			    "The command can't replace or delete %s, because --use-original mounts "
			    "that file. To allow that, pass the file's directory to --use-original",
			    obstacles_quote_path(setup->pool, path));
	}
	return NULL;
}

static const char *explain_mount_error(const struct setup *setup, size_t number, const char *line)
{
	const bool is_busy = reports(line, "resource busy", "EBUSY");

	if (is_busy && advise_on_mounted_file(setup))
		return pool_format(setup->pool, "An operation failed with the message \"%s\". %s.",
		    obstacles_quote(setup->pool, line), advise_on_mounted_file(setup));
	if (reports_cross_device(line))
		return pool_format(setup->pool,
		    "A rename or hard link failed with the message \"%s\". The drill mounts "
		    "temporary file systems over your home directory, the directory %s, and the "
		    "targets of symbolic links. Files "
		    "can't be renamed or hard-linked from one mount to another. The command might "
		    "also be unable to rename directories that are outside the working directory. "
		    "Use 'mv', or create the file in its destination directory.",
		    obstacles_quote(setup->pool, line),
		    obstacles_quote_path(setup->pool, setup->isolation->directory));
	if (reports(line, "too large for defined data type", "EOVERFLOW"))
		return pool_format(setup->pool,
		    "A write failed with the message \"%s\". During the drill, the command can't "
		    "modify a file or directory that belongs to another user or group. This is a "
		    "limitation of the overlay file system that the drill uses. Keep the file in "
		    "the working directory instead.",
		    obstacles_quote(setup->pool, line));
	return is_busy || reports(line, "read-only file system", "EROFS")
		   ? explain_denial(setup, number, line)
		   : NULL;
}

static const char *explain_cross_device_copy(const struct setup *setup, const char *line)
{
	return pool_format(setup->pool,
	    "A rename or hard link failed with the message \"%s\". The command runs in a copy "
	    "of the working directory, because %s. The command can't "
	    "move or hard-link files into the copy from other directories. Use 'cp', or create the "
	    "file in $TMPDIR.",
	    obstacles_quote(setup->pool, line), setup->isolation->why_no_mounts);
}

static const char *explain_landlock_error(
    const struct setup *setup, size_t number, const char *line)
{
	const char *explanation = NULL;

	if (strstr(line, "no new privileges"))
		return "The command can't use sudo. The drill protects your files with Landlock, a "
		       "Linux security feature that also prevents processes from gaining "
		       "privileges. Remove sudo from the command, and run the whole drill as the "
		       "user that the command needs to run as.";
	if (setup->isolation->landlock.protects_ports)
		explanation = explain_connection(setup, line);
	if (!explanation &&
	    (reports(line, "permission denied", "EACCES") || strstr(line, "AccessDeniedException")))
		explanation = explain_denial(setup, number, line);
	return explanation;
}

/*
 * Replaces curly quotation marks, which GNU tools print in UTF-8 locales, with ASCII apostrophes.
 */
static void simplify_quotes(char *line)
{
	char *out = line;

	while (*line != '\0') {
		if (starts_with(line, "\xe2\x80\x98") || starts_with(line, "\xe2\x80\x99")) {
			*out++ = '\'';
			line += 3;
		} else {
			*out++ = *line++;
		}
	}
	*out = '\0';
}

struct search {
	const struct setup *setup;
	size_t number;
	struct obstacles found;
};

static const char *explain_line(const struct setup *setup, size_t number, const char *line)
{
	const struct isolation *isolation = setup->isolation;
	const bool has_landlock = isolation->landlock.ruleset >= 0;

	if (isolation->has_mounts) {
		const char *explanation = explain_mount_error(setup, number, line);

		return !explanation && has_landlock ? explain_connection(setup, line) : explanation;
	}
	if (reports_cross_device(line))
		return explain_cross_device_copy(setup, line);
	return has_landlock ? explain_landlock_error(setup, number, line) : NULL;
}

/*
 * Returns true if a line quotes the system's error for EACCES. Go's messages end with that text in
 * lowercase, and Node.js's messages have the code.
 */
static bool quotes_denial(const char *line)
{
	return strstr(line, "Permission denied") || strstr(line, "EACCES: ") ||
	       fnmatch("*: permission denied", line, 0) == 0;
}

static bool might_be_denial(const struct isolation *isolation, const char *line)
{
	if (!isolation->has_mounts)
		return isolation->landlock.rights != 0 && quotes_denial(line);
	return strcasestr(line, "read-only file system") ||
	       (isolation->mount_points.count > 0 && strcasestr(line, "resource busy"));
}

static bool examine_line(void *context, char *line)
{
	struct search *search = context;
	const struct setup *setup = search->setup;
	struct obstacles *found = &search->found;
	const char *explanation;

	simplify_quotes(line);
	explanation = explain_line(setup, search->number, line);
	if (explanation == always_unwritable)
		return true;
	if (explanation == in_public_directory ||
	    (might_be_denial(setup->isolation, line) && found->denials.count < DENIALS_MAX))
		drill_names_add(setup->pool, &found->denials, obstacles_quote(setup->pool, line));
	found->crosses_mounts = setup->isolation->has_mounts && reports_cross_device(line);
	if (explanation == in_public_directory)
		found->needs_public_directory = true;
	else
		found->explanation = explanation;
	return !found->explanation;
}

static struct obstacles search_run(
    const struct setup *setup, size_t number, const struct listing *before)
{
	struct search search = {setup, number};

	messages_visit(setup, number, before, examine_line, &search);
	return search.found;
}

struct obstacles obstacles_find(const struct setup *setup, size_t number)
{
	return search_run(setup, number, NULL);
}

/*
 * Returns true if a denial might concern a relative path after a 'cd' out of the copies. That is
 * not the case if the message has an absolute path, or names a file in the working directory whose
 * own mode denies access.
 */
static bool might_follow_cd(const struct setup *setup, size_t number, const char *line)
{
	char buffer[PATH_MAX];
	const char *directory = trial_file(setup, number, setup->isolation->directory, buffer);

	for (const char *at = skip_program(line); *(at += strspn(at, SEPARATORS)) != '\0';) {
		const int len = (int)strcspn(at, SEPARATORS);
		const char *path = pool_format(setup->pool, "%s/%.*s", directory, len, at);

		if (at[0] == '/' || (access(path, R_OK | W_OK) != 0 && errno == EACCES))
			return false;
		at += len;
	}
	return true;
}

const char *obstacles_describe(
    const struct setup *setup, size_t number, const struct listing *before)
{
	const struct obstacles found = search_run(setup, number, before);
	struct drill_names usual = {.count = 0};

	if (found.explanation || found.denials.count == 0)
		return found.explanation;
	/*
	 * "Permission denied" has many causes, so a line counts only if the first run lacked it, or
	 * if it might report a write that followed a 'cd' out of the copies.
	 */
	if (!setup->isolation->has_mounts && !found.needs_public_directory)
		usual = obstacles_find(setup, 0).denials;
	for (size_t i = 0; i < found.denials.count; i++) {
		if (!text_is_among(found.denials.items[i], usual.items, usual.count) ||
		    might_follow_cd(setup, number, found.denials.items[i]))
			return pool_format(setup->pool,
			    "The drill might have blocked a write, because the command reported "
			    "\"%s\". Keep the file in $TMPDIR, or use a relative path without "
			    "leaving the working directory. If the file is outside the copied "
			    "directories, you can instead back it up and pass it to "
			    "--use-original.",
			    found.denials.items[i]);
	}
	return NULL;
}

const char *obstacles_suggest(const struct setup *setup)
{
	const struct isolation *isolation = setup->isolation;
	struct drill_names targets = {.count = 0};
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < isolation->n_links; i++) {
		if (fallback_has_mirror(setup, &isolation->links[i]))
			drill_names_add(setup->pool, &targets, isolation->links[i].target);
	}
	if (targets.count > 0) {
		bytes_append_text(&text,
		    "If it does, check whether it uses a hard-coded path to a directory that the "
		    "drill copies. Use only relative paths and links. For a link's target, you can "
		    "instead make a backup and add --use-original PATH, which lets every run "
		    "overwrite the original. The drill copied these targets: ");
		drill_append_paths(&targets, &text);
	} else if (advise_on_mounted_file(setup)) {
		bytes_append_text(&text, advise_on_mounted_file(setup));
	} else if (isolation->has_mounts && isolation->special.count == 0) {
		bytes_append_text(&text,
		    "If the command succeeds outside the drill, see localhsm-environment(7) for "
		    "what is different inside it");
	} else if (isolation->has_mounts) {
		bytes_append_text(&text,
		    "If the command succeeds outside the drill, check whether it uses a Unix "
		    "socket or a named pipe. The drill copies several directories, such as the "
		    "working directory and your home directory. The command can't reach other "
		    "programs through a socket or pipe in a copied directory");
	} else {
		bytes_append_format(&text,
		    "If the command succeeds outside the drill, check whether it uses absolute "
		    "paths to files in the working directory or your home directory. The drill "
		    "runs the command in copies of those directories. The copies can't appear at "
		    "the original paths, because %s",
		    isolation->why_no_mounts);
	}
	return pool_take(setup->pool, &text);
}

void obstacles_name_paths(const struct setup *setup)
{
	isolation_warn_about(setup,
	    "The command might have failed because the drill couldn't copy these paths exactly: ",
	    &setup->isolation->uncopied, "");
}
