/*
 * Extracts a cloudhsm-cli command's response from recorded output, which may also contain prompts
 * and log lines. Keep this parsing consistent with the parsing in scripts/probe.
 */
#include "lab/parity/private.h"

#include "base/text.h"

#define BLANKS " \t\r\n"
/*
 * The maximum number of attempts to find a JSON response in a command's output. The limit is needed
 * because each attempt can scan the entire output.
 */
#define TRIES_MAX 16

size_t parity_object_length(const char *text)
{
	size_t depth = 0;
	bool is_quoted = false;

	for (const char *at = text; *at != '\0'; at++) {
		if (is_quoted && *at == '\\' && at[1] != '\0')
			at++;
		else if (*at == '"')
			is_quoted = !is_quoted;
		else if (is_quoted && *at == '\n')
			break;
		else if (!is_quoted && *at == '{')
			depth++;
		else if (!is_quoted && *at == '}' && --depth == 0)
			return (size_t)(at + 1 - text);
	}
	return 0;
}

static bool read_json(struct response *response, const char *out, const char *err)
{
	const char *at = out;
	char reason[ERROR_TEXT_MAX / 4];
	const struct json *data;
	size_t len = 0;
	uint64_t code;

	for (unsigned tries = 0; tries < TRIES_MAX && (at = strchr(at, '{')) != NULL; at++) {
		if (!starts_with(at + 1 + strspn(at + 1, BLANKS), "\"error_code\""))
			continue;
		tries++;
		len = parity_object_length(at);
		response->tree = json_parse(at, len, reason, sizeof(reason));
		if (response->tree)
			break;
	}
	if (!at || !response->tree)
		return false;
	/* Remove the "error" field, which localhsm adds only if LOCALHSM_ERROR_DETAIL is set. */
	json_remove(response->tree, "error");
	if (!json_uint(json_member(response->tree, "error_code"), &code))
		code = UINT64_MAX;
	response->kind = code == 0 ? KIND_SUCCESS : KIND_ERROR;
	data = json_member(response->tree, "data");
	if (code == 1 && json_string(data) && json_count(response->tree) == 2)
		bytes_append_text(&response->text, json_string(data));
	else if (code != 0)
		json_print(response->tree, 0, &response->text);
	bytes_append(&response->other_output, out, (size_t)(at - out));
	bytes_append_format(&response->other_output, "\n%s\n%s", at + len, err);
	return true;
}

/*
 * Finds 'mark' at the start of a line or directly after a prompt. Returns NULL if there is no
 * match.
 */
static const char *find_mark(const char *text, const char *mark)
{
	for (const char *at = text; (at = strstr(at, mark)) != NULL; at++) {
		if (at == text || at[-1] == '\n' || (at - text > 1 && starts_with(at - 2, "> ")))
			return at;
	}
	return NULL;
}

/*
 * Extracts a plain-text error message, including any indented continuation lines. The help text
 * that follows a usage error is discarded.
 */
static bool read_message(struct response *response, const char *text, const char *other)
{
	const char *usage = find_mark(text, "error:");
	const char *at = usage ? usage : find_mark(text, "Error:");

	if (!at)
		return false;
	response->kind = usage ? KIND_USAGE : KIND_STARTUP_ERROR;
	bytes_append(&response->other_output, text, (size_t)(at - text));
	do {
		size_t len;

		at += strspn(at, " ");
		len = strcspn(at, "\r\n");
		bytes_append_text(&response->text, response->text.len > 0 ? " " : "");
		bytes_append(&response->text, at, len);
		at += len + (at[len] == '\r');
		at += *at == '\n';
	} while (*at == ' ');
	bytes_append_format(&response->other_output, "\n%s\n%s", usage ? "" : at, other);
	return true;
}

void parity_read_response(struct response *response, const struct json *record)
{
	const char *out = json_text(record, "out"), *err = json_text(record, "err");
	uint64_t status;

	response->status = json_uint(json_member(record, "status"), &status) ? (int)status : -1;
	response->kind = response->status == 0 ? KIND_SUCCESS : KIND_SILENT;
	if (!read_json(response, out, err) && !read_message(response, err, out) &&
	    !read_message(response, out, err))
		bytes_append_format(&response->other_output, "%s\n%s", out, err);
}

static bool is_warning(const char *line)
{
	return starts_with(line, "Warning: ") || starts_with(line, "Hint: ") ||
	       starts_with(line, "Detail: ");
}

bool parity_find_new_line(
    const char *text, const struct json *record, bool skips_warnings, struct bytes *line)
{
	const char *out = json_text(record, "out"), *err = json_text(record, "err");
	const size_t out_len = strlen(out), err_len = strlen(err);

	for (size_t len; *(text += strspn(text, BLANKS)) != '\0'; text += len) {
		len = strcspn(text, "\r\n");
		if (!(skips_warnings && is_warning(text)) && !memmem(out, out_len, text, len) &&
		    !memmem(err, err_len, text, len)) {
			bytes_append(line, text, len);
			return true;
		}
	}
	return false;
}
