/* The constraints of AWS's models, and the messages for values that violate them. */
#include "base/validation.h"

#include "base/error.h"

#include <inttypes.h>
#include <regex.h>
#include <string.h>

#define FAILED "at '%s' failed to satisfy constraint: Member must "

/* The caller appends what the member must do, and calls end_violation. */
static void begin_violation(struct validation *validation, const struct validated *subject)
{
	struct bytes *text = &validation->text;

	bytes_append_text(text, validation->count++ > 0 ? "; Value " : "Value ");
	if (subject->shown)
		bytes_append_format(
		    text, subject->is_element ? "'[%s]' " : "'%s' ", subject->shown);
	bytes_append_format(text, FAILED "%s", subject->place,
	    subject->is_element ? "satisfy constraint: [Member must " : "");
}

static void end_violation(struct validation *validation, const struct validated *subject)
{
	if (subject->is_element)
		bytes_append_char(&validation->text, ']');
}

void validation_add_missing(struct validation *validation, const char *place)
{
	bytes_append_format(&validation->text, "%sValue null " FAILED "not be null",
	    validation->count++ > 0 ? "; " : "", place);
}

void validation_add_bound(struct validation *validation, const struct validated *subject,
    const char *measure, bool is_max, uint64_t bound)
{
	begin_violation(validation, subject);
	bytes_append_format(&validation->text, "have %s %s than or equal to %" PRIu64, measure,
	    is_max ? "less" : "greater", bound);
	end_violation(validation, subject);
}

void validate_length(struct validation *validation, const struct validated *subject,
    uint64_t length, uint64_t min, uint64_t max)
{
	if (max != 0 && length > max)
		validation_add_bound(validation, subject, "length", true, max);
	else if (length < min)
		validation_add_bound(validation, subject, "length", false, min);
}

void validate_word(struct validation *validation, const struct validated *subject, const char *text,
    const char *const *words)
{
	for (size_t i = 0; words[i]; i++) {
		if (strcmp(words[i], text) == 0)
			return;
	}
	begin_violation(validation, subject);
	bytes_append_text(&validation->text, "satisfy enum value set: [");
	for (size_t i = 0; words[i]; i++)
		bytes_append_format(&validation->text, "%s%s", words[i], words[i + 1] ? ", " : "]");
	end_violation(validation, subject);
}

int pattern_match(const char *regex, const char *text)
{
	regex_t expression;
	int result = regcomp(&expression, regex, REG_EXTENDED | REG_NOSUB);

	if (result != 0)
		return result;
	result = regexec(&expression, text, 0, NULL, 0);
	regfree(&expression);
	return result;
}

void validate_pattern(struct validation *validation, const struct validated *subject,
    const char *text, const char *pattern, const char *regex)
{
	int result = pattern_match(regex, text);

	if (result == 0)
		return;
	begin_violation(validation, subject);
	bytes_append_format(&validation->text, "satisfy regular expression pattern: %s", pattern);
	end_violation(validation, subject);
	if (result == REG_ESPACE)
		validation->text.failed = true;
}

int validation_end(struct validation *validation, struct error *err)
{
	int rc = 0;

	if (bytes_failed(&validation->text))
		rc = error_raise(err, ERR_MEMORY);
	else if (validation->count > 0)
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "%u validation error%s detected: %s", validation->count,
		    validation->count == 1 ? "" : "s", bytes_text(&validation->text));
	bytes_done(&validation->text);
	return rc;
}
