/* Gives a run the trial's files in place of the user's: by mounts, or else by rewriting paths. */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

/* Mounts */

/* sandbox has the copy and the estate. The workspace may be in the directory that is covered. */
static bool mount_all(const struct setup *setup, const char *sandbox)
{
	const struct isolation *isolation = setup->isolation;
	const char *workspace = setup->request->workspace;
	struct error ignored = ERROR_INIT;
	char work[PATH_MAX];

	(void)snprintf(work, sizeof(work), "%s/" TRIAL_WORK, sandbox);
	if (!covers_unshare() || chdir(workspace) != 0 ||
	    mount(work, isolation->directory, "", MS_BIND, NULL) != 0)
		return false;
	if (path_within(isolation->directory, workspace) &&
	    (directory_make(workspace, NULL, &ignored) != 0 ||
		mount(".", workspace, "", MS_BIND, NULL) != 0))
		return false;
	return covers_mount(&isolation->covers, sandbox) && chdir(isolation->directory) == 0;
}

/* A mount over the root directory has no effect. */
static bool can_mount(const struct setup *setup)
{
	const pid_t child = strcmp(setup->isolation->directory, "/") == 0 ? -1 : fork();
	int status = 1;

	if (child == 0)
		_exit(mount_all(setup, setup->request->workspace) ? 0 : 1);
	while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	return status == 0;
}

/* Paths */

static bool map_below(const struct setup *setup, size_t number, const char *path,
    struct cover cover, struct bytes *out)
{
	const char *rest = path_within(cover.real, path);
	char substitute[PATH_MAX];

	if (rest)
		bytes_append_format(
		    out, "%s%s", trial_path(setup, number, cover.substitute, substitute), rest);
	return rest != NULL;
}

bool isolation_map(const struct setup *setup, size_t number, const char *path, struct bytes *out)
{
	const struct isolation *isolation = setup->isolation;
	char real[PATH_MAX], start[PATH_MAX];
	bool is_mapped;

	if (!sandbox_resolve(path, real))
		return false;
	(void)snprintf(start, sizeof(start), "%s/" TRIAL_ESTATE, setup->request->workspace);
	is_mapped = map_below(setup, number, real, (struct cover){start, TRIAL_ESTATE}, out);
	for (size_t i = 0; !is_mapped && i < isolation->covers.count; i++)
		is_mapped = map_below(setup, number, real, isolation->covers.items[i], out);
	if (!is_mapped && !isolation->has_mounts)
		is_mapped = map_below(
		    setup, number, real, (struct cover){isolation->directory, TRIAL_WORK}, out);
	if (is_mapped && path[strlen(path) - 1] == '/')
		bytes_append_char(out, '/');
	return is_mapped;
}

static bool is_path(const char *text)
{
	return text[0] == '/' || strcmp(text, "..") == 0 || strncmp(text, "../", 3) == 0;
}

/* A path out of the current directory must lead to where it led. */
static void fit_path(const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	char real[PATH_MAX];

	if (!is_path(text) || !isolation_map(setup, number, text, out))
		bytes_append_text(
		    out, is_path(text) && text[0] != '/' && realpath(text, real) ? real : text);
}

/* A path, or a list of them such as PATH. */
static void fit_value(const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	while (strchr(text, ':') && !file_exists(text)) {
		char *item = strndup(text, strcspn(text, ":"));

		if (!item)
			break;
		fit_path(setup, number, item, out);
		bytes_append_char(out, ':');
		text += strlen(item) + 1;
		free(item);
	}
	fit_path(setup, number, text, out);
}

/* A value, or NAME=VALUE. The process is about to be replaced, so the result is never freed. */
static char *fit_word(const struct setup *setup, size_t number, const char *word)
{
	const char *equals = is_path(word) ? NULL : strchr(word, '=');
	const char *value = equals ? equals + 1 : word;
	struct bytes fitted = BYTES_INIT;
	char *text;

	bytes_append(&fitted, word, (size_t)(value - word));
	fit_value(setup, number, value, &fitted);
	text = bytes_failed(&fitted) ? NULL : strdup(bytes_text(&fitted));
	bytes_done(&fitted);
	return text;
}

static bool fit_all(const struct setup *setup, size_t number, const char **words)
{
	char work[PATH_MAX];

	for (size_t i = 0; i < setup->request->n_words; i++) {
		words[i] = fit_word(setup, number, words[i]);
		if (!words[i])
			return false;
	}
	for (char **entry = environ; entry && *entry; entry++) {
		char *fitted = fit_word(setup, number, *entry);

		if (!fitted)
			return false;
		*entry = fitted;
	}
	return chdir(trial_path(setup, number, TRIAL_WORK, work)) == 0 &&
	       setenv("PWD", work, 1) == 0;
}

/* A run */

bool isolation_enter(const struct setup *setup, size_t number, const char **words)
{
	char sandbox[PATH_MAX];

	return setup->isolation->has_mounts
		   ? mount_all(setup, trial_path(setup, number, "", sandbox))
		   : fit_all(setup, number, words);
}

bool isolation_describe(const struct setup *setup, size_t number)
{
	const struct bytes *hidden = setup->request->places;
	struct bytes places = BYTES_INIT;
	char sandbox[PATH_MAX];
	bool is_described;

	bytes_append(&places, hidden->data, hidden->len);
	if (setup->isolation->has_mounts)
		sandbox_add_place(&places, SANDBOX_MOUNTED, setup->isolation->directory);
	is_described = sandbox_describe(trial_path(setup, number, "", sandbox), &places);
	bytes_done(&places);
	return is_described;
}

/* The drill */

int isolation_begin(struct setup *setup, struct error *err)
{
	const struct drill_request *request = setup->request;
	const char *const needed[] = {request->workspace, request->program};
	struct isolation *isolation = pool_array(setup->pool, 1, sizeof(*isolation));
	char directory[PATH_MAX];
	int rc;

	setup->isolation = isolation;
	if (!isolation)
		return error_raise(err, ERR_MEMORY);
	if (!getcwd(directory, sizeof(directory)))
		return error_raisef(
		    err, ERR_RUN, "Cannot find the current directory: %s", strerror(errno));
	isolation->directory = pool_text(setup->pool, directory);
	covers_find(setup->pool, request->places, needed, ARRAY_LENGTH(needed), &isolation->covers);
	rc = pool_check(setup->pool, err);
	if (rc == 0)
		rc = copy_current_directory(setup, err);
	isolation->has_mounts = rc == 0 && can_mount(setup);
	return rc == 0 ? input_open(&isolation->input, err) : rc;
}

void isolation_end(struct setup *setup, struct drill *drill)
{
	if (!setup->isolation)
		return;
	drill->has_mounts = setup->isolation->has_mounts;
	drill->has_input = input_was_read(setup->isolation->input);
	input_close(setup->isolation->input);
	setup->isolation = NULL;
}
