/*
 * Keeps passwords out of the journal. Decides which command-line arguments are safe to store, and
 * redacts the unsafe ones from error messages.
 */
#include "base/redact.h"

#include "base/bytes.h"
#include "base/diagnostic.h"
#include "base/text.h"
#include "base/utf8.h"

#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#define WITHHELD_MAX 16384
#define EXAMINED_MAX 256
#define IDENTIFIER_MAX 512
/*
 * Minimum length of a partial match between an error message and a possible secret. A match of this
 * length is redacted even if it is inside a longer word.
 */
#define DISTINCT_LENGTH 7
/*
 * An error message may quote a secret in pieces, or with some characters escaped. The secret is
 * therefore split at these characters, and each piece is redacted separately.
 */
#define SEPARATORS " =,:\"'\\[]{}"

/*
 * Command-line arguments that match these patterns are identifiers or settings, not passwords, so
 * they are safe to store in the journal.
 */
static const char *const identifiers[] = {
    "^[0-9]{0,6}$", /* a number that is too short to be a password */
    "^0x[0-9a-fA-F]{1,16}$",
    "^[0-9]{1,3}(\\.[0-9]{1,3}){3}$",
    "^(cluster|hsm|backup)-[2-7a-z]{11}$",
    "^(subnet|eni|vpc|cks|mrk)-[0-9a-f]+$",
    "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$",
    "^[a-z]{2}(-gov)?-(central|north|south|east|west)+-[0-9][a-z]?$",
    "^(arn:aws[a-z-]*:|alias/|fileb?://)[^ ]+$",
    "^attr\\.label=",
    "^((attr\\.)?id|key-reference)=0x[0-9a-fA-F]*$",
    "^attr\\.(class|key-type)=([a-z0-9]{0,6}|(secret|public|private)-key|generic-secret)$",
    "^[a-z.-]+=(true|false)$",
    "^(hsm[0-9]m?\\.[a-z]+|(NON_)?FIPS|CO|CU)$",
    "^[^ ]+\\.(bin|cfg|crt|csr|der|json|pem|snapshot|token|txt)$",
};

/* The 'withheld' field lists the passwords from the credential variables. */
static struct redaction credentials;

/*
 * Classifies an error by what it reveals about the command's arguments, such as whether a username
 * exists. An unknown name is treated as a possible secret, because the user may have typed a
 * password in its place.
 */
enum evidence {
	NO_EVIDENCE,
	NAME_EXISTS,
	NAME_UNKNOWN,
	/*
	 * The error message quotes a modified copy of the user's input. Searching for the original
	 * input would miss that copy, and would leave it unredacted.
	 */
	QUOTES_INPUT,
};

static enum evidence evidence_of(const struct error *refusal)
{
	static const struct {
		enum error_code code;
		enum evidence evidence;
	} by_error[] = {
	    {ERR_USER_EXISTS, NAME_EXISTS},
	    {ERR_USER_UNKNOWN, NAME_UNKNOWN},
	    {ERR_USERNAME_LENGTH, NAME_UNKNOWN},
	    {ERR_API_NOT_FOUND, NAME_UNKNOWN},
	    {ERR_API_SERIALIZATION, NAME_UNKNOWN},
	    {ERR_LUNA_MISSING, NAME_UNKNOWN},
	    {ERR_USERNAME_CHARACTER, QUOTES_INPUT},
	    {ERR_CREDENTIALS_ROLE, QUOTES_INPUT},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(by_error); i++) {
		if (by_error[i].code == refusal->code)
			return by_error[i].evidence;
	}
	return NO_EVIDENCE;
}

static bool is_identifier(const char *value)
{
	bool matches = false;

	if (strlen(value) > IDENTIFIER_MAX)
		return false;
	for (size_t i = 0; i < ARRAY_LENGTH(identifiers) && !matches; i++) {
		regex_t form;

		if (regcomp(&form, identifiers[i], REG_EXTENDED | REG_NOSUB) != 0)
			return false;
		matches = regexec(&form, value, 0, NULL, 0) == 0;
		regfree(&form);
	}
	return matches;
}

static bool is_short_word(const char *value)
{
	size_t len = 0;

	while (isalnum((unsigned char)value[len]) || value[len] == '_')
		len++;
	return len < SHORTEST_PASSWORD && value[len] == '\0';
}

/*
 * Returns the length of 'value' up to its first separator (see SEPARATORS), or up to its first
 * character that an error message would escape, whichever comes first.
 */
static size_t part_length(const char *value)
{
	size_t len = 0;

	while (!strchr(SEPARATORS, value[len])) {
		size_t n = utf8_length(value + len, strnlen(value + len, UTF8_LENGTH_MAX));

		if (n == 0 || utf8_is_unsafe(value + len, n))
			break;
		len += n;
	}
	return len;
}

/*
 * Checks whether the possible secret 'value' appears at offset 'at' in the text, ignoring case.
 * Returns the number of bytes to redact, or 0 if there is no match. 'part_len' is the length of
 * 'value' up to its first separator character.
 */
static size_t match_length(const char *text, size_t at, const char *value, size_t part_len)
{
	const unsigned char *here = (const unsigned char *)text + at;
	int before = at > 0 ? here[-1] : ' ';
	size_t n = 0;

	while (value[n] != '\0' && tolower(here[n]) == tolower((unsigned char)value[n]))
		n++;
	if (n >= DISTINCT_LENGTH)
		return n;
	if (n < part_len || isalnum(here[part_len]) || isalnum(before))
		return 0;
	/*
	 * Don't redact a short match that has a space on both sides. It is probably an ordinary
	 * word in the error message that happens to equal part of the secret.
	 */
	return before == ' ' && here[part_len] == ' ' ? 0 : part_len;
}

/*
 * Returns true if the text contains "..." followed by the end of 'value'. This finds a secret that
 * an error message quotes in shortened form, such as "abc...xyz".
 */
static bool find_shortened_tail(const char *text, const char *value, bool *marks)
{
	const char *end = value + strlen(value);
	bool found = false;

	for (const char *at = text; (at = strstr(at, SENTENCE_ELLIPSIS)) != NULL; at++) {
		const char *rest = at + strlen(SENTENCE_ELLIPSIS);
		size_t n = strnlen(rest, (size_t)(end - value));

		while (n >= DISTINCT_LENGTH && memcmp(rest, end - n, n) != 0)
			n--;
		found = found || n >= DISTINCT_LENGTH;
		if (marks && n >= DISTINCT_LENGTH)
			memset(marks + (rest - text), true, n);
	}
	return found;
}

/*
 * Returns true if the text contains any part of the value. If 'marks' isn't NULL, sets 'marks[i]'
 * for each matching byte 'text[i]'.
 */
static bool find_value(const char *text, const char *value, bool *marks)
{
	bool found = find_shortened_tail(text, value, marks);

	while (*value != '\0') {
		size_t part_len = part_length(value);

		for (size_t at = 0; part_len > 0 && text[at] != '\0';) {
			size_t n = match_length(text, at, value, part_len);

			found = found || n > 0;
			if (marks)
				memset(marks + at, true, n);
			at += n > 0 ? n : 1;
		}
		/* A message can quote the path of a file:// URL without its prefix. */
		if (starts_with(value, "://"))
			value += strlen("://");
		else
			value += part_len > 0 ? part_len : 1;
	}
	return found;
}

static bool find_values(const char *text, const struct secret *list, bool *marks)
{
	const char *values = secret_text(list);
	bool found = false;

	for (size_t at = 0; at < list->len; at += strlen(values + at) + 1)
		found = find_value(text, values + at, marks) || found;
	return found;
}

static bool find_withheld(const struct redaction *redaction, const char *text, bool *marks)
{
	const bool found = find_values(text, &redaction->withheld, marks);

	return find_values(text, &redaction->summary_only, marks) || found;
}

static bool has_fixed_text(const struct error *refusal)
{
	return !error_has_values(refusal);
}

const char *redact_password_at(const char *value)
{
	const char *authority = strstr(value, "://"), *found = NULL;

	if (authority && strchr(authority, '@'))
		found = authority + strlen("://");
	for (const char *at = value; (at = strcasestr(at, "password")) && (!found || at < found);) {
		at += strlen("password");
		at += strspn(at, " \t\n");
		if (*at == '=')
			return at + 1;
	}
	return found;
}

/*
 * Returns true if an argument of a failed command is safe to store in the journal. An argument is
 * unsafe if it might be a password that the user typed in the wrong place.
 */
static bool is_safe_to_store(struct redaction *redaction, bool is_named, const char *value)
{
	const struct error *refusal = redaction->refusal;
	enum evidence evidence = evidence_of(refusal);

	if (++redaction->n_examined > EXAMINED_MAX || strlen(value) > WITHHELD_MAX ||
	    redact_password_at(value))
		return false;
	if (evidence == NAME_EXISTS || (is_named && is_short_word(value)) || is_identifier(value))
		return true;
	if (evidence != NO_EVIDENCE || !is_named || redaction->takes_secret ||
	    redaction->is_private)
		return false;
	return has_fixed_text(refusal) || !find_value(refusal->text, value, NULL);
}

static void add_value(struct redaction *redaction, struct secret *list, const char *value)
{
	size_t size = strlen(value) + 1;

	if (size > WITHHELD_MAX - list->len || secret_append(list, value, size) != 0)
		redaction->is_incomplete = true;
}

void redaction_withhold(struct redaction *redaction, const char *value)
{
	add_value(redaction, &redaction->withheld, value);
}

void redact_remember_credentials(void)
{
	static const char *const variables[] = {"CLOUDHSM_PIN", "DESTINATION_CLOUDHSM_PIN",
	    "LOCALHSM_ADMIN_PASSWORD", "HSM_PASSWORD", "n3fips_password"};

	for (size_t i = 0; i < ARRAY_LENGTH(variables); i++) {
		const char *password = getenv(variables[i]);

		if (password && strchr(password, ':'))
			password = strchr(password, ':') + 1;
		if (password && strlen(password) >= SHORTEST_PASSWORD && diagnostic_path())
			redaction_withhold(&credentials, password);
	}
}

void redact_forget_credentials(void)
{
	redaction_done(&credentials);
}

bool redact_has_credential(const char *value)
{
	const char *passwords = secret_text(&credentials.withheld);

	for (size_t at = 0; at < credentials.withheld.len; at += strlen(passwords + at) + 1) {
		if (strstr(value, passwords + at))
			return true;
	}
	return credentials.is_incomplete;
}

/*
 * Returns true if a failed command's value must be hidden, whichever option it belongs to. A value
 * with a line break is probably the contents of a file, such as a private key.
 */
static bool is_always_hidden(const struct error *refusal, const char *value)
{
	return redact_has_credential(value) ||
	       (strpbrk(value, "\r\n") &&
		   (is_identifier(value) || find_value(refusal->hint, value, NULL)));
}

static bool find_whole_value(const char *text, const char *value)
{
	return strcasestr(text, value) != NULL;
}

static bool is_safe_for_summary(
    const struct redaction *redaction, enum value_kind kind, const char *value)
{
	const struct error *refusal = redaction->refusal;

	/*
	 * No message quotes part of a secret option's value. A partial match is a fixed word, such
	 * as "password" for the value "Password1".
	 */
	if (kind == VALUE_SECRET)
		return !find_whole_value(refusal->text, value) &&
		       !find_whole_value(refusal->hint, value);
	/* The user may have passed a JSON file's contents, with its passwords, as the file name. */
	if (redaction->is_private && strchr(value, '{'))
		return false;
	return kind != VALUE_UNKNOWN && !redaction->takes_secret && !strpbrk(value, "\r\n") &&
	       !redact_password_at(value);
}

bool redaction_admit(struct redaction *redaction, enum value_kind kind, const char *value)
{
	const bool is_text = kind == VALUE_NAMED || kind == VALUE_UNNAMED;

	if (kind == VALUE_CHECKED || (is_text && !redaction->refusal))
		return true;
	if (!redaction->refusal ||
	    (kind != VALUE_SECRET && is_always_hidden(redaction->refusal, value))) {
		redaction_withhold(redaction, value);
		return false;
	}
	if (is_text && is_safe_to_store(redaction, kind == VALUE_NAMED, value))
		return true;
	add_value(redaction,
	    is_safe_for_summary(redaction, kind, value) ? &redaction->summary_only
							: &redaction->withheld,
	    value);
	return false;
}

static void append_unmarked(const char *text, const bool *marks, struct bytes *out)
{
	for (size_t i = 0; text[i] != '\0';) {
		size_t n = utf8_length(text + i, strnlen(text + i, UTF8_LENGTH_MAX));

		if (!marks[i])
			bytes_append(out, text + i, n);
		else if (i == 0 || !marks[i - 1])
			bytes_append_text(out, REDACTED);
		i += n > 0 ? n : 1;
	}
}

/* Only the name of an environment variable is kept, which is the first of two values. */
static void append_without_input(struct error *refusal, struct bytes *out)
{
	struct bytes variable = BYTES_INIT;
	const bool has_variable =
	    refusal->code == ERR_CREDENTIALS_ROLE && error_subject(refusal, &variable);

	error_raise(
	    refusal, refusal->code, has_variable ? bytes_text(&variable) : REDACTED, REDACTED);
	bytes_append_text(out, refusal->text);
	bytes_done(&variable);
}

void redaction_append_refusal(const struct redaction *redaction, struct bytes *out)
{
	struct error refusal = *redaction->refusal;
	bool marks[ERROR_TEXT_MAX] = {false};

	if (has_fixed_text(&refusal)) {
		bytes_append_text(out, refusal.text);
	} else if (evidence_of(&refusal) == QUOTES_INPUT) {
		append_without_input(&refusal, out);
	} else if (redaction->is_incomplete) {
		bytes_append_text(out, REDACTED_MESSAGE);
	} else {
		find_withheld(redaction, refusal.text, marks);
		for (size_t i = 0; i < sizeof(marks); i++)
			marks[i] = marks[i] && error_may_quote(&refusal, i);
		append_unmarked(refusal.text, marks, out);
	}
}

void redaction_append_summary(
    const struct redaction *redaction, const struct error *err, struct bytes *out)
{
	const struct redaction summary = {.refusal = err,
	    .withheld = redaction->withheld,
	    .is_incomplete = redaction->is_incomplete};

	if (err->code == ERR_USERNAME_CHARACTER && summary.withheld.len == 0 &&
	    !redaction->takes_secret)
		bytes_append_text(out, err->text);
	else
		redaction_append_refusal(&summary, out);
}

bool redaction_append_hint(const struct redaction *redaction, struct bytes *out)
{
	const struct error *refusal = redaction->refusal;
	const struct error hint = {.text_places = refusal->hint_places};
	const bool hides_all = redaction->is_incomplete || evidence_of(refusal) == QUOTES_INPUT;
	bool marks[ERROR_HINT_MAX] = {false};
	bool is_whole = true;

	find_values(refusal->hint, &redaction->withheld, marks);
	for (size_t i = 0; i < sizeof(marks); i++) {
		marks[i] = (marks[i] || hides_all) && error_may_quote(&hint, i);
		is_whole = is_whole && !marks[i];
	}
	append_unmarked(refusal->hint, marks, out);
	return is_whole;
}

void redaction_apply(const struct redaction *redaction, struct error *err)
{
	struct bytes text = BYTES_INIT;

	if (redaction->withheld.len + redaction->summary_only.len == 0 && !redaction->is_incomplete)
		return;
	redaction_append_refusal(redaction, &text);
	error_replace_text(err, bytes_text(&text));
	if (redaction_affects(redaction, err->hint))
		error_set_hint(err, "");
	bytes_done(&text);
}

bool redaction_affects(const struct redaction *redaction, const char *text)
{
	return redaction->is_incomplete || evidence_of(redaction->refusal) == QUOTES_INPUT ||
	       find_withheld(redaction, text, NULL);
}

void redaction_done(struct redaction *redaction)
{
	secret_done(&redaction->withheld);
	secret_done(&redaction->summary_only);
	*redaction = (struct redaction){.refusal = NULL};
}
