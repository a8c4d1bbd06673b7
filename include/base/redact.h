/*
 * Keeps possible secrets out of the commands and error messages that localhsm stores. Unrecognized
 * input is never stored, because it might be a password that was typed in the wrong position.
 * localhsm-environment(7) describes this rule for users.
 *
 * Pass each argument of a command to redaction_admit(), which decides whether it is safe to store.
 * Then call redaction_append_refusal() or redaction_apply() to remove the unsafe arguments from the
 * command's error message.
 *
 * The summary of 'localhsm run' hides less, because it must show the user's mistake. If a command
 * takes no secret, redaction_append_summary() keeps the values of its options.
 */
#ifndef LOCALHSM_BASE_REDACT_H
#define LOCALHSM_BASE_REDACT_H

#include "base/error.h"
#include "base/secret.h"

#include <stddef.h>

struct bytes;

/* REDACTED replaces a value that might be a secret. REDACTED_MESSAGE replaces a whole message. */
#define REDACTED "..."
#define REDACTED_MESSAGE "The message was not saved, because it might contain a secret"

/* None of the simulated tools accepts a password that is shorter than this. */
#define SHORTEST_PASSWORD 7

/* How the parser classified a command-line argument or a request field. */
enum value_kind {
	VALUE_UNKNOWN,
	VALUE_MISTYPED, /* an invalid choice in a request field, which is never stored */
	VALUE_SECRET,
	VALUE_CHECKED, /* a known keyword or a valid number */
	VALUE_NAMED,   /* an arbitrary string that is the value of a named option or field */
	VALUE_UNNAMED, /* an arbitrary string that is a positional argument or a list item */
};

/* The redaction state for one command or request. Zero-initialize it before use. */
struct redaction {
	const struct error *refusal; /* the command's error, or NULL if the command succeeded */
	/*
	 * True if the command has a secret argument, such as a password. The user may have typed
	 * the secret in place of another argument by mistake.
	 */
	bool takes_secret;
	bool is_private; /* True if the command's input file or output can contain a secret. */
	/*
	 * The values that must not be stored, as consecutive NUL-terminated strings. The summary
	 * of 'localhsm run' hides those in 'withheld', but may show those in 'summary_only'.
	 */
	struct secret withheld, summary_only;
	size_t n_examined;
	/*
	 * True if a possible secret couldn't be stored in 'withheld', the list of values to redact.
	 * Searching a message for the listed values is then not enough to make it safe.
	 */
	bool is_incomplete;
};

void redaction_done(struct redaction *redaction);

/*
 * Returns true if a command's argument is safe to save in the journal. If the argument might be a
 * secret, returns false and remembers it, so that it can also be removed from the command's error
 * message.
 */
bool redaction_admit(struct redaction *redaction, enum value_kind kind, const char *value);
/* Marks a value for removal from the stored error message. */
void redaction_withhold(struct redaction *redaction, const char *value);

/* Appends the command's error message to 'out', and replaces possible secrets with "...". */
void redaction_append_refusal(const struct redaction *redaction, struct bytes *out);
/*
 * Removes possible secrets from the command's error message, in place. 'err' must be the same error
 * that 'redaction->refusal' points to.
 */
void redaction_apply(const struct redaction *redaction, struct error *err);
/*
 * Returns true if 'text' might contain a possible secret from the failed command's arguments. Use
 * this function to check output other than the command's error message.
 */
bool redaction_affects(const struct redaction *redaction, const char *text);

/* Appends the message of 'err' in a form that is safe to show in the summary of 'localhsm run'. */
void redaction_append_summary(
    const struct redaction *redaction, const struct error *err, struct bytes *out);
/* Does the same for the hint of the command's error. Returns false if it had to hide anything. */
bool redaction_append_hint(const struct redaction *redaction, struct bytes *out);
/*
 * Saves the passwords from the credential variables, such as CLOUDHSM_PIN, so that the summary can
 * hide them. Does nothing outside 'localhsm run'. Call this function before the variables are
 * wiped and before any thread starts, and call redact_forget_credentials() at exit.
 */
void redact_remember_credentials(void);
void redact_forget_credentials(void);
bool redact_has_credential(const char *value);

/*
 * Returns the position at which a password might start in a URL or connection string, or NULL if
 * the value doesn't appear to contain one.
 */
const char *redact_password_at(const char *value);

#endif
