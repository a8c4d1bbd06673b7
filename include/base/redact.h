/*
 * Keeps possible secrets out of the commands and error messages that localhsm stores. Unrecognized
 * input is never stored, because it might be a password that was typed in the wrong position.
 * SECURITY.md describes this rule for users.
 *
 * Pass each argument of a command to redaction_admit(), which decides whether it is safe to store.
 * Then call redaction_append_refusal() or redaction_apply() to remove the unsafe arguments from the
 * command's error message.
 */
#ifndef LOCALHSM_BASE_REDACT_H
#define LOCALHSM_BASE_REDACT_H

#include "base/error.h"
#include "base/secret.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;

/* The replacement text for a single redacted value, and for an entire redacted message. */
#define REDACTED "..."
#define REDACTED_MESSAGE "The message was not saved, because it might contain a secret"

/* None of the simulated tools accepts a password that is shorter than this. */
#define SHORTEST_PASSWORD 7

/* How the parser classified a command-line argument or a request field. */
enum value_kind {
	VALUE_UNKNOWN,
	VALUE_SECRET,
	VALUE_CHECKED, /* a known keyword or a valid number */
	VALUE_NAMED,   /* free text that follows an option or field name */
	VALUE_UNNAMED, /* free text in a positional argument or a list */
};

/* The redaction state for one command or request. Zero-initialize it before use. */
struct redaction {
	const struct error *refusal; /* the command's error, or NULL if the command succeeded */
	/*
	 * True if the command accepts a secret, which the user may have swapped with another value.
	 */
	bool takes_secret;
	/* The values that must not be stored, as consecutive NUL-terminated strings. */
	struct secret withheld;
	size_t n_examined;
	/*
	 * True if 'withheld' ran out of space, so some possible secrets can't be found and
	 * redacted.
	 */
	bool is_incomplete;
};

void redaction_done(struct redaction *redaction);

/*
 * Returns true if the value is safe to store. Otherwise, remembers the value so that it can be
 * removed from the error message.
 */
bool redaction_admit(struct redaction *redaction, enum value_kind kind, const char *value);
/* Marks a value for removal from the stored error message. */
void redaction_withhold(struct redaction *redaction, const char *value);

/* Appends the command's error message to 'out', and replaces possible secrets with "...". */
void redaction_append_refusal(const struct redaction *redaction, struct bytes *out);
/* Removes possible secrets from 'err', which must be the error in 'redaction->refusal'. */
void redaction_apply(const struct redaction *redaction, struct error *err);
/*
 * Returns true if 'text' might contain one of the failed command's redacted arguments. Use it for
 * output other than the error message.
 */
bool redaction_affects(const struct redaction *redaction, const char *text);

/*
 * Returns the position at which a password might start in a URL or connection string, or NULL if
 * the value doesn't appear to contain one.
 */
const char *redact_password_at(const char *value);

#endif
