/*
 * Generates dummy AWS profiles. Only known-safe settings are copied from the user's profiles,
 * because any other setting might contain or fetch credentials.
 */
#include "lab/run/aws-profiles.h"

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/text.h"
#include "lab/run.h"

#include <string.h>
#include <strings.h>

/*
 * These settings are copied from each of the user's named AWS profiles to the dummy profile that
 * replaces it. The dummy default profile gets them from the caller of aws_profiles_write_dummies()
 * instead.
 */
static const char *const caller_settings[] = {"region", "output"};
static const char *const preferences[] = {"cli_binary_format", "cli_follow_urlparam", "cli_pager",
    "cli_timestamp_format", "max_attempts", "parameter_validation", "retry_mode"};

struct profile_writer {
	const char *url;
	struct bytes *config, *credentials;
	bool has_selected;     /* True if the user's files define the selected profile. */
	struct bytes selected; /* The preferences that were copied from the selected profile. */
	struct bytes region, output; /* The selected profile's own values, which can be empty. */
};

static void append_option(struct bytes *out, const char *name, const char *value)
{
	if (value && !strpbrk(value, "\r\n"))
		bytes_append_format(out, "%s = %s\n", name, value);
}

static void begin_profile(struct bytes *out, const char *name, bool is_in_config, const char *url)
{
	const char *quote = is_in_config && strpbrk(name, " \t'") ? "\"" : "";

	bytes_append_format(
	    out, "[%s%s%s%s]\n", is_in_config ? "profile " : "", quote, name, quote);
	append_option(out, "aws_access_key_id", AWS_DUMMY_KEY);
	append_option(out, "aws_secret_access_key", AWS_DUMMY_KEY);
	append_option(out, "endpoint_url", url);
}

static void remember_setting(
    const struct aws_profile_line *line, const char *name, struct bytes *value)
{
	if (!line->is_selected || !line->name || strcasecmp(line->name, name) != 0)
		return;
	bytes_clear(value);
	bytes_append_text(value, line->value);
}

static void copy_line(void *context, const struct aws_profile_line *line)
{
	struct profile_writer *writer = context;
	struct bytes *out = line->is_in_config ? writer->config : writer->credentials;
	bool is_preference = line->name && text_is_among_any_case(
					       line->name, preferences, ARRAY_LENGTH(preferences));

	if (is_preference && line->is_selected && line->is_in_config)
		append_option(&writer->selected, line->name, line->value);
	writer->has_selected |= line->is_selected;
	remember_setting(line, "region", &writer->region);
	remember_setting(line, "output", &writer->output);
	if (strcmp(line->profile, "default") == 0 || (line->is_selected && line->is_in_config))
		return;
	if (!line->name)
		begin_profile(out, line->profile, line->is_in_config, writer->url);
	else if (is_preference ||
		 (!line->is_selected && text_is_among_any_case(line->name, caller_settings,
					    ARRAY_LENGTH(caller_settings))))
		append_option(out, line->name, line->value);
}

/* Writes the selected profile to the config file, under the name 'name'. */
static void write_selected(
    const struct profile_writer *writer, const char *name, const char *region, const char *output)
{
	begin_profile(writer->config, name, strcmp(name, "default") != 0, writer->url);
	append_option(writer->config, "region", region);
	append_option(writer->config, "output", output);
	bytes_append_text(writer->config, bytes_text(&writer->selected));
}

bool aws_profiles_write_dummies(const struct run_redirection *request, const char *url,
    struct bytes *config, struct bytes *credentials)
{
	struct profile_writer writer = {url, config, credentials, .selected = BYTES_INIT};
	const bool is_default = strcmp(request->profile, "default") == 0;

	if (request->each_profile_line(copy_line, &writer, NULL) != 0) {
		bytes_clear(config);
		bytes_clear(credentials);
		bytes_clear(&writer.selected);
		writer.has_selected = false;
	}
	if (writer.has_selected && !is_default)
		write_selected(&writer, request->profile,
		    writer.region.len > 0 ? bytes_text(&writer.region) : request->region,
		    writer.output.len > 0 ? bytes_text(&writer.output) : NULL);
	write_selected(&writer, "default", request->region, request->output);
	begin_profile(credentials, "default", false, url);
	bytes_done(&writer.selected);
	bytes_done(&writer.region);
	bytes_done(&writer.output);
	return writer.has_selected || is_default;
}
