/*
 * The rule for everything that records input: what was not understood is not stored, because it may
 * be a misplaced password. A refusal is stored without it. SECURITY.md has the rule for users.
 */
#ifndef LOCALHSM_BASE_REDACT_H
#define LOCALHSM_BASE_REDACT_H

#include "base/error.h"
#include "base/secret.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;

/* What is stored in the place of a value, and of a whole message. */
#define REDACTED "..."
#define REDACTED_MESSAGE "The message was not saved, because it might contain a secret"

/* No tool accepts a password with fewer characters than this. */
#define SHORTEST_PASSWORD 7

/* What a parser made of a word of a command, or of a value of a request. */
enum value_kind {
	VALUE_UNKNOWN,
	VALUE_SECRET,
	VALUE_CHECKED, /* a name from a table, or a valid number */
	VALUE_NAMED,   /* free text after the name of its option or member */
	VALUE_UNNAMED, /* free text that has its meaning by position, as in a list */
};

/* One command or request. Zero it to begin. */
struct redaction {
	const struct error *refusal; /* NULL: it was carried out */
	bool takes_secret;           /* a secret may have swapped places with any value */
	struct secret withheld;      /* values, each with its NUL */
	size_t n_examined;
	bool is_incomplete; /* too much was withheld to remember it */
};

void redaction_done(struct redaction *redaction);

/* Whether the value may be stored. If not, it is withheld. */
bool redaction_admit(struct redaction *redaction, enum value_kind kind, const char *value);
/* Keeps the value out of the stored refusal. */
void redaction_withhold(struct redaction *redaction, const char *value);

/* Appends the text of the refusal, without what was withheld. */
void redaction_append_refusal(const struct redaction *redaction, struct bytes *out);
/* Takes what was withheld out of err, which is the refusal. */
void redaction_apply(const struct redaction *redaction, struct error *err);
/* Whether other output of a refused command may repeat what was withheld. */
bool redaction_affects(const struct redaction *redaction, const char *text);

/* Where a password may begin in a URL or a connection string; NULL if the value shows none. */
const char *redact_password_at(const char *value);

#endif
