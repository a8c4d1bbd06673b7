/*
 * Checks values against the constraints of AWS's models, and reports violations in AWS's words. It
 * is below the API because the control plane also checks what `up` and `apply` pass to it directly.
 */
#ifndef LOCALHSM_BASE_VALIDATION_H
#define LOCALHSM_BASE_VALIDATION_H

#include "base/attributes.h"
#include "base/bytes.h"

#include <stdbool.h>
#include <stdint.h>

struct error;

/* How a message names the value that is checked. */
struct validated {
	const char *place; /* "tagList.member.key" */
	const char *shown; /* the value in a message; NULL: it is not shown */
	bool is_element;   /* the message is about the list that has the value */
};

/* The violations so far. */
struct validation {
	struct bytes text;
	unsigned count;
};

/* regex is a POSIX extended expression. Returns 0, REG_NOMATCH, or an error of regcomp. */
int pattern_match(const char *regex, const char *text);

/* pattern is the regex as the model writes it. */
void validate_pattern(struct validation *validation, const struct validated *subject,
    const char *text, const char *pattern, const char *regex);
/* words is NULL-terminated. */
void validate_word(struct validation *validation, const struct validated *subject, const char *text,
    const char *const *words);
/* max 0: no upper limit. */
void validate_length(struct validation *validation, const struct validated *subject,
    uint64_t length, uint64_t min, uint64_t max);

/* Violations that the caller has found. measure is "value" or "length". */
void validation_add_bound(struct validation *validation, const struct validated *subject,
    const char *measure, bool is_max, uint64_t bound);
void validation_add_missing(struct validation *validation, const char *place);

/* Frees the text. ERR_API_INVALID_REQUEST with all violations, if there are any. ERR_MEMORY */
MUST_CHECK int validation_end(struct validation *validation, struct error *err);

#endif
