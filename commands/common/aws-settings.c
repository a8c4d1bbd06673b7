/* Reads the environment and the INI files of AWS CLI, as Python's configparser does. */
#include "aws-settings.h"

#include "aws-path.h"
#include "bytes.h"
#include "error.h"
#include "files.h"
#include "utf8.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FILE_MAX ((size_t)1024 * 1024)

/* Where reading has come to in a file. */
struct reader {
	const char *profile;
	bool names_profiles; /* [profile name], and not [name] */
	bool in_section, in_profile, found;
	size_t indent; /* of the last line that was not a continuation of another */
	bool has_option;
	struct aws_settings *settings;
};

static char *skip_blanks(char *text)
{
	return text + strspn(text, " \t\r\f\v");
}

static void cut_blanks(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
}

/* The name that stands behind "profile", perhaps in quotes. */
static char *name_of_profile(char *header)
{
	char *name = header + strlen("profile"), *end;

	if (strncmp(header, "profile", strlen("profile")) != 0 || !isspace((unsigned char)*name))
		return strcmp(header, "default") == 0 ? header : NULL;
	name = skip_blanks(name);
	if (*name != '"' && *name != '\'')
		return name[strcspn(name, " \t")] ? NULL : name;
	end = strchr(name + 1, *name);
	if (!end || end[1])
		return NULL;
	*end = '\0';
	return name + 1;
}

static void begin_section(struct reader *reader, char *header)
{
	const char *name = reader->names_profiles ? name_of_profile(header) : header;

	reader->in_section = true;
	reader->has_option = false;
	reader->in_profile = name && strcmp(name, reader->profile) == 0;
	reader->found = reader->found || reader->in_profile;
}

static int replace(char **to, const char *value, struct error *err)
{
	char *copy = strdup(value);

	if (!copy)
		return error_raise(err, ERR_MEMORY);
	free(*to);
	*to = copy;
	return 0;
}

/* "name = value"; false for a line that is none. */
static bool take_option(struct reader *reader, char *line, int *rc, struct error *err)
{
	char *value = line + strcspn(line, "=:");

	if (!reader->in_section || *value == '\0' || value == line)
		return false;
	*value = '\0';
	value = skip_blanks(value + 1);
	cut_blanks(line);
	reader->has_option = true;
	if (reader->in_profile && strcasecmp(line, "region") == 0)
		*rc = replace(&reader->settings->region, value, err);
	else if (reader->in_profile && strcasecmp(line, "output") == 0)
		*rc = replace(&reader->settings->output, value, err);
	else if (reader->in_profile && strcasecmp(line, "cli_binary_format") == 0)
		reader->settings->has_raw_blobs = strcmp(value, AWS_RAW_BLOBS) == 0;
	return true;
}

static bool take_line(struct reader *reader, char *line, int *rc, struct error *err)
{
	char *text = skip_blanks(line), *end;
	size_t indent = (size_t)(text - line);

	cut_blanks(text);
	if (*text == '\0' || *text == '#' || *text == ';')
		return true;
	if (reader->has_option && indent > reader->indent)
		return true;
	reader->indent = indent;
	end = strrchr(text, ']');
	if (*text != '[' || !end || end == text + 1)
		return take_option(reader, text, rc, err);
	*end = '\0';
	begin_section(reader, text + 1);
	return true;
}

/* A file that is not there, or that cannot be read, says nothing. */
static int read_file(
    struct reader *reader, const char *variable, const char *usual, struct error *err)
{
	const char *named = getenv(variable);
	char *path = aws_path_expand(named ? named : usual), *rest, *line;
	struct bytes contents = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	bool good = true;
	int rc = path ? 0 : error_raise(err, ERR_MEMORY);

	reader->in_section = reader->in_profile = reader->has_option = false;
	reader->indent = 0;
	if (rc == 0 && file_read_regular(path, FILE_MAX, &contents, &ignored) == 0) {
		rest = (char *)contents.data;
		good = contents.len == 0 || (strlen(rest) == contents.len && utf8_is_text(rest));
		while (good && rc == 0 && (line = strsep(&rest, "\n")) != NULL)
			good = take_line(reader, line, &rc, err);
	}
	if (rc == 0 && !good)
		rc = error_raise(err, ERR_AWS_CONFIG, path);
	bytes_done(&contents);
	free(path);
	return rc;
}

static int read_files(struct reader *reader, struct error *err)
{
	int rc;

	reader->names_profiles = true;
	rc = read_file(reader, "AWS_CONFIG_FILE", "~/.aws/config", err);
	reader->names_profiles = false;
	if (rc == 0)
		rc = read_file(reader, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", err);
	return rc;
}

static const char *variable(const char *name, const char *other)
{
	const char *value = getenv(name);

	return value || !other ? value : getenv(other);
}

int aws_settings_read(const char *profile, struct aws_settings *settings, struct error *err)
{
	const char *named = profile ? profile : variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE");
	const char *region = variable("AWS_REGION", "AWS_DEFAULT_REGION");
	const char *output = variable("AWS_DEFAULT_OUTPUT", NULL);
	struct reader reader = {.profile = named ? named : "default", .settings = settings};
	int rc;

	*settings = (struct aws_settings){NULL, NULL};
	rc = read_files(&reader, err);
	/* Scripts name the default one where there are no files, too. */
	if (rc == 0 && named && !reader.found && strcmp(named, "default") != 0)
		rc = error_raise(err, ERR_AWS_PROFILE, named);
	if (rc == 0 && (region || !settings->region))
		rc = replace(&settings->region, region ? region : AWS_REGION_DEFAULT, err);
	if (rc == 0 && output)
		rc = replace(&settings->output, output, err);
	if (rc != 0)
		aws_settings_done(settings);
	return rc;
}

int aws_settings_set_region(struct aws_settings *settings, const char *region, struct error *err)
{
	return replace(&settings->region, region, err);
}

void aws_settings_done(struct aws_settings *settings)
{
	free(settings->region);
	free(settings->output);
	*settings = (struct aws_settings){NULL, NULL};
}

int aws_region(const char *given, char **region, struct error *err)
{
	struct aws_settings settings;
	int rc;

	*region = NULL;
	if (given)
		return replace(region, given, err);
	rc = aws_settings_read(NULL, &settings, err);
	if (rc != 0)
		return rc;
	*region = settings.region;
	settings.region = NULL;
	aws_settings_done(&settings);
	return 0;
}
