/*
 * Checks values against the constraints in AWS's API models, and reports violations with AWS's
 * wording. These checks aren't part of the API layer, because 'localhsm up' and 'localhsm apply'
 * bypass that layer but need the same checks.
 */
#ifndef LOCALHSM_BASE_VALIDATION_H
#define LOCALHSM_BASE_VALIDATION_H

#include "base/attributes.h"
#include "base/bytes.h"

#include <stdint.h>

struct error;

/* Describes how the value being validated appears in an error message. */
struct validated {
	const char *place; /* field path, such as "tagList.member.key" */
	const char *shown; /* The value to show in the error message, or NULL to show no value. */
	/*
	 * True if the value is an element of a list. AWS then reports the violation as the list's,
	 * so 'place' and 'shown' must describe the whole list.
	 */
	bool is_element;
};

/* Accumulates constraint violations until validation_end() is called. */
struct validation {
	struct bytes text;
	unsigned count;
	const char *hint; /* Advice for the error, or NULL. */
};

/*
 * Matches 'text' against a POSIX extended regular expression. Returns 0, REG_NOMATCH, or an error
 * from regcomp().
 */
int pattern_match(const char *regex, const char *text);

/*
 * Adds a violation unless 'text' matches the POSIX expression 'regex'. 'pattern' is the equivalent
 * expression from AWS's API model, and is used only in the error message.
 */
void validate_pattern(struct validation *validation, const struct validated *subject,
    const char *text, const char *pattern, const char *regex);
/* Reports that a value doesn't match 'pattern', an expression from AWS's API model. */
void validation_add_mismatch(
    struct validation *validation, const struct validated *subject, const char *pattern);
/*
 * Adds a violation unless 'text' is in the NULL-terminated array 'words'. The message lists
 * 'listing' as the valid values, or 'words' if 'listing' is NULL.
 */
void validate_word(struct validation *validation, const struct validated *subject, const char *text,
    const char *const *words, const char *listing);
/* Adds a violation if 'length' is out of range. A 'max' of 0 means that there is no upper limit. */
void validate_length(struct validation *validation, const struct validated *subject,
    uint64_t length, uint64_t min, uint64_t max);

/*
 * Reports that a value is above its maximum or below its minimum. The caller must already have made
 * the comparison. 'measure' says what was compared, and is either "value" or "length".
 */
void validation_add_bound(struct validation *validation, const struct validated *subject,
    const char *measure, bool is_max, uint64_t bound);
void validation_add_missing(struct validation *validation, const char *place);

/*
 * Finishes a validation and frees its memory. Returns 0 if there were no violations. Otherwise,
 * returns ERR_API_INVALID_REQUEST with a message that lists them. Returns ERR_MEMORY if memory ran
 * out.
 */
MUST_CHECK int validation_end(struct validation *validation, struct error *err);

#endif
