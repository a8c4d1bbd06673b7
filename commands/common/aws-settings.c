/* Reads the AWS CLI's settings from its environment variables and configuration files. */
#include "commands/common/aws-settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/text.h"
#include "commands/common/aws-path.h"
#include "commands/common/ini.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FILE_MAX ((size_t)1024 * 1024)

/* The state of the parser while it reads the AWS config and credentials files. */
struct reader {
	const char *profile;
	/* True for the config file, whose headers are [profile name] instead of [name]. */
	bool is_config_file;
	bool in_profile, found;
	struct aws_settings *settings;
	/*
	 * An optional callback that receives each line of the AWS config and credentials files. If
	 * 'visit' is set, 'settings' is unused.
	 */
	aws_line_fn *visit;
	void *context;
	/* The name of the profile being read, or NULL if the current section isn't a profile. */
	const char *current;
};

static char *skip_blanks(char *text)
{
	return text + strspn(text, " \t\r\f\v");
}

/*
 * Returns the profile name from a section header such as [profile name], without any quotes.
 * Returns NULL if the section isn't a profile.
 */
static char *name_of_profile(char *header)
{
	char *name = header + strlen("profile"), *end;

	if (!starts_with(header, "profile") || !isspace((unsigned char)*name))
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

static void pass_line(const struct reader *reader, const char *name, const char *value)
{
	const struct aws_profile_line line = {
	    reader->current, name, value, reader->is_config_file, reader->in_profile};

	if (reader->visit && reader->current)
		reader->visit(reader->context, &line);
}

static void begin_section(struct reader *reader, char *header)
{
	const char *name = reader->is_config_file ? name_of_profile(header) : header;

	reader->current = name;
	reader->in_profile = name && strcmp(name, reader->profile) == 0;
	reader->found = reader->found || reader->in_profile;
	pass_line(reader, NULL, NULL);
}

static int apply_option(struct aws_settings *settings, const struct ini *ini, struct error *err)
{
	if (strcasecmp(ini->name, "region") == 0)
		return text_replace(&settings->region, ini->value, err);
	if (strcasecmp(ini->name, "output") == 0)
		return text_replace(&settings->output, ini->value, err);
	if (strcasecmp(ini->name, "cli_binary_format") == 0)
		settings->has_raw_blobs = strcmp(ini->value, AWS_RAW_BLOBS) == 0;
	return 0;
}

static int parse_lines(
    struct reader *reader, const char *path, struct bytes *contents, struct error *err)
{
	enum ini_line line;
	struct ini ini;
	int rc = 0;

	ini_begin(&ini, (char *)contents->data, contents->len);
	while (rc == 0 && (line = ini_next(&ini)) != INI_END) {
		if (line == INI_BAD)
			rc = error_raise(err, ERR_AWS_CONFIG, path);
		else if (line == INI_SECTION)
			begin_section(reader, ini.name);
		else if (line == INI_OPTION && reader->visit)
			pass_line(reader, ini.name, ini.value);
		else if (line == INI_OPTION && reader->in_profile)
			rc = apply_option(reader->settings, &ini, err);
	}
	return rc;
}

/*
 * Reads the file whose path is in the environment variable 'variable'. Uses 'default_path' if the
 * variable is unset. A missing or unreadable file is ignored.
 */
static int read_file(
    struct reader *reader, const char *variable, const char *default_path, struct error *err)
{
	const char *named = getenv(variable);
	char *path = aws_path_expand(named ? named : default_path);
	struct bytes contents = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	int rc = path ? 0 : error_raise(err, ERR_MEMORY);

	if (rc == 0 && file_read_regular(path, FILE_MAX, &contents, &ignored) == 0)
		rc = parse_lines(reader, path, &contents, err);
	bytes_done(&contents);
	free(path);
	return rc;
}

static int read_files(struct reader *reader, struct error *err)
{
	int rc;

	reader->is_config_file = true;
	rc = read_file(reader, "AWS_CONFIG_FILE", "~/.aws/config", err);
	reader->is_config_file = false;
	if (rc == 0)
		rc = read_file(reader, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", err);
	return rc;
}

static const char *variable(const char *name, const char *other)
{
	const char *value = getenv(name);

	return value || !other ? value : getenv(other);
}

const char *aws_profile_of_environment(void)
{
	const char *profile = variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE");

	return profile ? profile : "default";
}

const char *aws_region_of_environment(void)
{
	const char *region = variable("AWS_REGION", "AWS_DEFAULT_REGION");

	return region ? region : AWS_REGION_DEFAULT;
}

int aws_settings_read(const char *profile, struct aws_settings *settings, struct error *err)
{
	const char *named = profile ? profile : aws_profile_of_environment();
	const char *region = variable("AWS_REGION", "AWS_DEFAULT_REGION");
	const char *output = variable("AWS_DEFAULT_OUTPUT", NULL);
	struct reader reader = {.profile = named, .settings = settings};
	int rc;

	*settings = (struct aws_settings){NULL, NULL};
	rc = read_files(&reader, err);
	/*
	 * The "default" profile doesn't have to exist, because scripts often name it on machines
	 * that have no AWS config files.
	 */
	if (rc == 0 && !reader.found && strcmp(named, "default") != 0)
		rc = error_raise(err, ERR_AWS_PROFILE, named);
	if (rc == 0 && (region || !settings->region))
		rc = text_replace(&settings->region, aws_region_of_environment(), err);
	if (rc == 0 && output)
		rc = text_replace(&settings->output, output, err);
	if (rc != 0)
		aws_settings_done(settings);
	return rc;
}

int aws_settings_each_line(aws_line_fn *visit, void *context, struct error *err)
{
	struct reader reader = {
	    .profile = aws_profile_of_environment(), .visit = visit, .context = context};

	return read_files(&reader, err);
}

int aws_settings_set_region(struct aws_settings *settings, const char *region, struct error *err)
{
	return text_replace(&settings->region, region, err);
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
		return text_replace(region, given, err);
	rc = aws_settings_read(NULL, &settings, err);
	if (rc != 0)
		return rc;
	*region = settings.region;
	settings.region = NULL;
	aws_settings_done(&settings);
	return 0;
}
