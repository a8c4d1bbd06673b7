/*
 * Errors: one number, one text, one exit status for each thing that can go wrong.
 *
 * The list is errors.def. A function that can fail returns 0 or an enum error_code and, on failure
 * only, fills the caller's struct error. Context is added where it is known, and the error is shown
 * once, by the shell.
 *
 * An error is data. Callers decide by its code, cause and number, and reach its arguments and its
 * advice through the functions below. The text is only for people: nothing may search it.
 */
#ifndef LOCALHSM_BASE_ERROR_H
#define LOCALHSM_BASE_ERROR_H

#include "base/attributes.h"
#include "base/sentence.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

struct bytes;

/* How an error reaches the user. */
enum error_class {
	CLASS_USAGE, /* the words of the command line: text on stderr, exit 2 (AWS commands: 252) */
	CLASS_START, /* before a command can run: `Error: "text"` on stderr, exit 1 */
	CLASS_ANSWER, /* the command's answer: error_code 1 and the text as data, exit 1 */
	CLASS_API, /* an exception of the control plane: "An error occurred (Name) …", exit 254 */
};

enum error_code {
	ERR_OK = 0,
#define ERROR(number, name, class, text, hint) ERR_##name = (number),
#define GUESS ERROR
#include "base/errors.def"
#undef GUESS
#undef ERROR
};

/* Tells apart what has one released code, where a caller must know which it is. */
enum error_cause {
	CAUSE_NONE,
	CAUSE_CA_FILE, /* ERR_CONFIG_FILE: that of the cluster's CA, not one for mutual TLS */
	CAUSE_HOLDER_STOPPED, /* ERR_ESTATE_BUSY: a signal has stopped the process that holds it */
	CAUSE_SCHEMA_OLDER,   /* ERR_DATABASE_SCHEMA: the estate needs an upgrade, not this host */
	CAUSE_KNOWN_MESSAGE,  /* CLASS_API: a public source has the text from AWS */
	CAUSE_VALIDATION,     /* ERR_API_INVALID_REQUEST: the input violates the API's model */
	CAUSE_NO_BACKUP,      /* ERR_API_INVALID_REQUEST: there is none to fill a new HSM from */
	CAUSE_NO_MESSAGE,     /* CLASS_API: AWS sends no message, and the text is our advice */
	CAUSE_REGION_UNKNOWN, /* ERR_LAB */
	CAUSE_USER_ABSENT,    /* ERR_LAB: an HSM lacks the owner or a sharee of a key */
};

#define ERROR_TEXT_MAX 1024
#define ERROR_HINT_MAX 832

struct error {
	enum error_code code;
	char text[ERROR_TEXT_MAX];
	char hint[ERROR_HINT_MAX]; /* what helps in this situation; "": what errors.def says */
	enum error_cause cause;
	/*
	 * ERR_ESTATE_BUSY: the process that holds it, or 0. ERR_KEY_NOT_SINGLE: how many keys
	 * match. ERR_LUNA_REFUSED: its enum luna_code.
	 */
	int number;
	struct places text_places, hint_places;
};

/* A text that a function returns by value. It lasts to the end of the caller's expression. */
struct error_words {
	char text[ERROR_TEXT_MAX];
};

#define ERROR_INIT                                                                                 \
	{                                                                                          \
		ERR_OK, ""                                                                         \
	}

/*
 * Fills err (which may be NULL) with code and its text from errors.def, each "{}" of which is
 * replaced by the next argument, a string. Returns code, so that a caller can write
 * `return error_raise(err, ERR_KEY_NOT_SINGLE, count);`.
 */
#define error_raise(err, ...)                                                                      \
	error_never_ok(error_raise_list((err), __VA_ARGS__, (const char *)NULL))
int error_raise_list(struct error *err, enum error_code code, ...) NULL_TERMINATED;
/* clang's analyzer has to be told that what is raised is an error. */
static inline int error_never_ok(int code)
{
#ifdef __clang_analyzer__
	if (code == 0)
		__builtin_unreachable();
#endif
	return code;
}

/*
 * The same with a text of the caller's own, for codes whose text in errors.def is "{}". This and
 * the other formats here may have placeholders. Long values are shortened: see sentence.h.
 */
int error_raisef(struct error *err, enum error_code code, const char *format, ...)
    PRINTF_LIKE(3, 4);
int error_vraisef(struct error *err, enum error_code code, const char *format, va_list args)
    PRINTF_LIKE(3, 0);
/* Gives an error that has been raised its cause and number. Returns rc. */
int error_classify(struct error *err, int rc, enum error_cause cause, int number);
/*
 * error_raisef for an exception that AWS sends without a message. The text is our advice, and
 * strict mode makes it the hint: see api_call_tree.
 */
#define error_raise_advice(err, ...)                                                               \
	error_classify((err), error_raisef((err), __VA_ARGS__), CAUSE_NO_MESSAGE, 0)
/*
 * error_raisef for an exception whose message is known from AWS. All other messages of the APIs
 * count as guesses, in reports and in docs/fidelity.md.
 */
#define error_raise_known(err, ...)                                                                \
	error_classify((err), error_raisef((err), __VA_ARGS__), CAUSE_KNOWN_MESSAGE, 0)

/* Puts "prefix: " before the text of an error that has been raised. */
void error_prefix(struct error *err, const char *prefix);
/* Appends to its text. */
void error_append(struct error *err, const char *format, ...) PRINTF_LIKE(2, 3);
/* Gives it another code, and keeps its text and advice. Returns the code. */
int error_recode(struct error *err, enum error_code code);
/* Gives it another text, and keeps all else. */
void error_replace_text(struct error *err, const char *text);
/* For a caller that has changed something in an earlier step: the error makes no promise. */
void error_after_change(struct error *err);

/*
 * Says what helps in the situation at hand, in the place of the hint of errors.def. Raising an
 * error anew forgets it.
 */
void error_advise(struct error *err, const char *format, ...) PRINTF_LIKE(2, 3);
/* The same with a template of our own that has no arguments. The second appends it. */
void error_set_hint(struct error *err, const char *template);
void error_add_hint(struct error *err, const char *template);
/* Appends what error_advice says of another error. */
void error_add_hint_of(struct error *err, const struct error *other);
/* The hint of the situation, or else that of errors.def; "" where there is nothing to add. */
struct error_words error_advice(const struct error *err);

/* Whether the text may have more than our own words: anywhere, or in the byte at that index. */
bool error_has_values(const struct error *err);
bool error_may_quote(const struct error *err, size_t index);
/* Whether the text or the hint of the situation has this placeholder. */
bool error_has_placeholder(const struct error *err, enum placeholder kind);
/* Replaces the words of that placeholder in both. */
void error_fill(struct error *err, enum placeholder kind, const char *words);

/* Appends the subject of an error of the form "{}: {}", such as a path. False if it has none. */
bool error_subject(const struct error *err, struct bytes *subject);
/* What an error of the form "{}: {}" says after the subject; the text if it has another subject. */
struct error_words error_reason(const struct error *err, const char *subject);
/* For a caller with advice of its own: ends the text before {advice} or {unchanged}. */
void error_drop_advice(struct error *err);
/* The text as that would leave it. */
struct error_words error_fact(const struct error *err);
/* What stands between the text and a sentence that follows it: ". " or " ". */
const char *error_joint(const struct error *err);

void error_clear(struct error *err);

/* What errors.def says of a code; for an unknown code, of ERR_INTERNAL. */
const char *error_name(enum error_code code); /* "KEY_NOT_SINGLE" */
const char *error_text(enum error_code code); /* with its "{}" and placeholders */
const char *error_hint(enum error_code code); /* the same; "" where there is nothing to add */
bool error_is_guess(enum error_code code);    /* whether the text is our guess at the service's */
enum error_class error_class_of(enum error_code code);
int error_exit_status(enum error_code code);

/*
 * Whether an error says that this process or its files failed, rather than that somebody was
 * refused: a request cannot go on after it.
 */
bool error_is_fault(enum error_code code);

/* Walks the list: the code at index, or ERR_OK behind the last. */
enum error_code error_at(size_t index);

#endif
