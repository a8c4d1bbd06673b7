/*
 * Rewrites absolute paths so that they refer to a trial's private copies instead of the user's
 * files.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"
#include "base/sandbox.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define URL_MARK "://"

static bool redirect_below(const struct setup *setup, size_t number, const char *path,
    struct cover cover, struct bytes *out)
{
	const char *rest = path_within(cover.real, path);
	char substitute[PATH_MAX];

	if (rest)
		bytes_append_format(
		    out, "%s%s", trial_path(setup, number, cover.substitute, substitute), rest);
	return rest != NULL;
}

static bool redirect_estate(
    const struct setup *setup, size_t number, const char *real, struct bytes *out)
{
	const struct covers *covers = &setup->isolation->covers;
	const char *start = pool_format(setup->pool, "%s/" TRIAL_ESTATE, setup->request->workspace);
	bool is_done =
	    redirect_below(setup, number, real, (struct cover){start, TRIAL_ESTATE}, out);

	for (size_t i = 0; !is_done && i < covers->count; i++)
		is_done = redirect_below(setup, number, real, covers->items[i], out);
	return is_done;
}

static bool redirect_file(
    const struct setup *setup, size_t number, const char *real, struct bytes *out)
{
	const struct isolation *isolation = setup->isolation;
	const bool is_copied = path_within(isolation->directory, real) ||
			       directories_containing(&isolation->others, real);
	char copy[PATH_MAX];

	if (!is_copied || path_is_mounted(isolation, real) ||
	    path_within(setup->request->workspace, real))
		return false;
	bytes_append_text(out, trial_file(setup, number, real, copy));
	return true;
}

/*
 * Maps a path to the trial's private copy, without resolving a symbolic link in the last component.
 * Some programs, such as Python in a virtual environment, depend on the path of the link that they
 * were started from.
 */
static bool redirect_name(
    const struct setup *setup, size_t number, const char *path, struct bytes *out)
{
	const size_t len = file_directory_length(path);
	const char *name = path + len;
	char directory[PATH_MAX];

	return name[0] != '\0' && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
	       sandbox_resolve(pool_copy(setup->pool, path, len - 1 + (len == 1)), directory) &&
	       redirect_file(
		   setup, number, pool_format(setup->pool, "%s/%s", directory, name), out);
}

bool redirect_path(const struct setup *setup, size_t number, const char *path, struct bytes *out)
{
	char real[PATH_MAX];
	const bool is_redirected =
	    path[0] == '/' && sandbox_resolve(path, real) &&
	    (redirect_estate(setup, number, real, out) || redirect_name(setup, number, path, out) ||
		redirect_file(setup, number, real, out));

	if (is_redirected && path[strlen(path) - 1] == '/')
		bytes_append_char(out, '/');
	return is_redirected;
}

static void append_path(
    const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	if (!redirect_path(setup, number, text, out))
		bytes_append_text(out, text);
}

/*
 * Appends a URL. If it is a file:// or fileb:// URL, which the AWS CLI accepts as a parameter
 * value, its path is rewritten to point to the trial's copy of the file.
 */
static void append_url(const struct setup *setup, size_t number, const char *url, struct bytes *out)
{
	const char *rest = strstr(url, URL_MARK) + strlen(URL_MARK);

	if (starts_with(url, "file" URL_MARK) || starts_with(url, "fileb" URL_MARK)) {
		bytes_append(out, url, (size_t)(rest - url));
		append_path(setup, number, rest, out);
	} else {
		bytes_append_text(out, url);
	}
}

/*
 * Appends a path, or a colon-separated list such as PATH. Each path is rewritten to point to the
 * trial's private copy, if there is one.
 */
static void append_list(
    const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	while (strchr(text, ':') && !file_exists(text)) {
		const size_t len = strcspn(text, ":");

		append_path(setup, number, pool_copy(setup->pool, text, len), out);
		bytes_append_char(out, ':');
		text += len + 1;
	}
	append_path(setup, number, text, out);
}

char *redirect_word(const struct setup *setup, size_t number, const char *word)
{
	const size_t name_len = strcspn(word, "=:/");
	const char *value = word[name_len] == '=' ? word + name_len + 1 : word;
	struct bytes result = BYTES_INIT;
	char *text;

	bytes_append(&result, word, (size_t)(value - word));
	if (value[0] != '/' && strstr(value, URL_MARK))
		append_url(setup, number, value, &result);
	else
		append_list(setup, number, value, &result);
	text = bytes_failed(&result) || setup->pool->failed ? NULL : strdup(bytes_text(&result));
	bytes_done(&result);
	return text;
}
