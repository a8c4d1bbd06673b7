/*
 * Rewrites the paths in the client configuration files to point to a trial's private copies of the
 * user's files.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"
#include "json/json.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_MAX ((size_t)1 << 20)

/*
 * Copies the JSON string at 'text' to 'out'. If the string is the path of one of the user's files,
 * substitutes the path of the trial's copy. Returns a pointer past the closing quotation mark.
 */
static const char *redirect_json_string(
    const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	struct bytes redirected = BYTES_INIT;
	const char *end = text + 1, *path;
	struct json *string;
	char reason[128];

	while (*end != '\0' && *end != '"')
		end += end[0] == '\\' && end[1] != '\0' ? 2 : 1;
	end += *end == '"';
	string = json_parse(text, (size_t)(end - text), reason, sizeof(reason));
	path = string ? json_string(string) : NULL;
	if (path && redirect_path(setup, number, path, &redirected))
		json_print_string(bytes_text(&redirected), out);
	else
		bytes_append(out, text, (size_t)(end - text));
	out->failed = out->failed || bytes_failed(&redirected);
	json_free(string);
	bytes_done(&redirected);
	return end;
}

/*
 * Copies the path from a "Name = /path;" line in Chrystoki.conf to 'out'. If the trial has its own
 * copy of the file, substitutes the copy's path. Returns a pointer past the path.
 */
static const char *redirect_luna_path(
    const struct setup *setup, size_t number, const char *text, struct bytes *out)
{
	const size_t len = strcspn(text, ";\n");
	char *path = strndup(text, len);

	if (!path || !redirect_path(setup, number, path, out))
		bytes_append(out, text, len);
	out->failed = out->failed || !path;
	free(path);
	return text + len;
}

/* Replaces a file. This avoids file_write(), which is slow because it syncs to disk. */
static int rewrite(const char *path, const struct bytes *text, struct error *err)
{
	const int file = unlink(path) == 0 ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
	const bool is_written =
	    file >= 0 && write(file, text->data, text->len) == (ssize_t)text->len;

	if (file >= 0)
		file_share(file, path);
	if ((file >= 0 && close(file) != 0) || !is_written)
		return error_raisef(err, ERR_RUN,
		    "Cannot write the temporary client configuration file %s: %s", path,
		    strerror(errno));
	return 0;
}

/*
 * Rewrites the paths in one configuration file to point to the trial's copies. All other bytes are
 * preserved, so that any JSON syntax errors are still detected.
 */
static int redirect_config_file(
    const struct setup *setup, size_t number, const char *path, bool is_json, struct error *err)
{
	struct bytes text = BYTES_INIT, redirected = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	const bool is_text = file_read_regular(path, CONFIG_MAX, &text, &ignored) == 0 &&
			     strlen(bytes_text(&text)) == text.len;
	int rc = 0;

	for (const char *at = bytes_text(&text); is_text && *at != '\0';) {
		if (is_json && *at == '"')
			at = redirect_json_string(setup, number, at, &redirected);
		else if (!is_json && *at == '/')
			at = redirect_luna_path(setup, number, at, &redirected);
		else
			bytes_append_char(&redirected, *at++);
	}
	if (is_text)
		rc = bytes_failed(&redirected) ? error_raise(err, ERR_MEMORY)
					       : rewrite(path, &redirected, err);
	bytes_done(&text);
	bytes_done(&redirected);
	return rc;
}

int client_redirect_paths(const struct setup *setup, size_t number, struct error *err)
{
	char etc[PATH_MAX];
	DIR *directory = opendir(trial_path(setup, number, TRIAL_ESTATE "/client/etc", etc));
	struct bytes names = BYTES_INIT;
	int rc = 0;

	/*
	 * Collect the names first, because readdir() could return a rewritten file a second time.
	 */
	for (const struct dirent *entry; directory && (entry = readdir(directory)) != NULL;)
		bytes_append(&names, entry->d_name, strlen(entry->d_name) + 1);
	if (directory)
		(void)closedir(directory);
	for (size_t at = 0; rc == 0 && at < names.len; at += strlen(bytes_text(&names) + at) + 1) {
		const char *name = bytes_text(&names) + at, *ending = strrchr(name, '.');

		if (ending && (strcmp(ending, ".cfg") == 0 || strcmp(ending, ".conf") == 0))
			rc = redirect_config_file(setup, number,
			    pool_format(setup->pool, "%s/%s", etc, name),
			    strcmp(ending, ".cfg") == 0, err);
	}
	if (rc == 0 && bytes_failed(&names))
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&names);
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}
