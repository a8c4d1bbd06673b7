/*
 * Finds passwords that the parser didn't recognize, by searching each argument for an option name
 * such as --password.
 */
#include "cli/misplaced.h"

#include "base/names.h"
#include "base/utf8.h"
#include "cli/parse.h"
#include "cli/resolve.h"
#include "cli/tokenise.h"

#include <ctype.h>
#include <string.h>

#define OPTION_NAME_MAX 63
/*
 * Option names shorter than this aren't checked for typos, because they would produce too many
 * false matches.
 */
#define TYPO_LENGTH_MIN 4
/*
 * The maximum length of a suffix that is treated as part of an option's name, and not as an
 * attached password. For example, --pinned is read as a different option, not as --pin with the
 * value "ned".
 */
#define SUFFIX_MAX 3
/*
 * A hyphenated suffix of up to this length is treated as part of the option's name, not as a
 * secret. An example is "-stdin" in --password-stdin.
 */
#define HYPHENATED_SUFFIX_MAX 6

/*
 * A command-line argument, normalized for comparison with option names. Letters are converted to
 * lowercase, and Unicode dashes and underscores are converted to '-'.
 */
struct option_name {
	char text[OPTION_NAME_MAX + 1];
	/*
	 * Maps positions in the normalized 'text' back to the original argument. ends[i] points
	 * just past the input that produced the first i characters of 'text'.
	 */
	const char *ends[OPTION_NAME_MAX + 1];
	size_t len, n_dashes;
};

/*
 * Decodes the UTF-8 character at 'at', and stores its length in '*len'. An invalid byte is returned
 * as a one-byte character.
 */
static uint32_t character_at(const char *at, size_t *len)
{
	const size_t valid = utf8_length(at, strnlen(at, UTF8_LENGTH_MAX));

	*len = valid > 0 ? valid : 1;
	return valid > 0 ? utf8_code(at, valid) : (unsigned char)*at;
}

/* Returns true for a hyphen, or for a Unicode dash that may be pasted in place of one. */
static bool is_dash(uint32_t code)
{
	return code == '-' || (code >= 0x2010 && code <= 0x2015) || code == 0x2212 ||
	       code == 0xfe58 || code == 0xfe63 || code == 0xff0d;
}

/* Returns true for white space and invisible characters. */
static bool is_blank(uint32_t code)
{
	return (code > 0 && code <= ' ') || code == 0xa0 || code == 0xad ||
	       (code >= 0x2000 && code <= 0x200f) || code == 0x202f || code == 0x205f ||
	       code == 0x2060 || code == 0x3000 || code == 0xfeff;
}

static void read_name(const char *at, struct option_name *name)
{
	*name = (struct option_name){.ends = {at}};
	for (size_t len; name->len < OPTION_NAME_MAX; at += len) {
		const uint32_t code = character_at(at, &len);
		const bool dash = code == '_' || is_dash(code);

		if (is_blank(code) && name->len == name->n_dashes)
			continue;
		if (!dash && !isalnum((unsigned char)*at))
			break;
		name->n_dashes += dash && name->len == name->n_dashes;
		name->text[name->len++] = (char)(dash ? '-' : tolower((unsigned char)*at));
		name->ends[name->len] = at + len;
	}
}

/*
 * Searches the command-line argument 'name' for the option name 'secret', such as "password". A
 * misspelled option name also matches, but only at the start of the argument. Sets '*len' to the
 * end offset of the match, unless '*len' is already smaller.
 */
static void match(const struct option_name *name, const char *secret, size_t *len)
{
	const char *found = strstr(name->text, secret);
	size_t end = found ? (size_t)(found - name->text) + strlen(secret) : SIZE_MAX;
	char start[OPTION_NAME_MAX + 1] = "";

	for (size_t i = name->n_dashes; end == SIZE_MAX && i < name->len; i++) {
		start[i - name->n_dashes] = name->text[i];
		if (i + 1 - name->n_dashes >= TYPO_LENGTH_MIN &&
		    (i + 1 == name->len || name->text[i + 1] == '-') &&
		    names_nearest(start, &secret, 1))
			end = i + 1;
	}
	*len = end < *len ? end : *len;
}

/*
 * Distinguishes a longer option name, such as --password-file, from an option with a password
 * attached, such as --passwordS3cret. Returns true if the text after the first 'len' characters is
 * a short lowercase suffix, which indicates a longer option name.
 */
static bool is_longer_name(const struct option_name *name, size_t len)
{
	const size_t rest = name->len - len;
	const char after = *name->ends[name->len];

	return rest <= (name->text[len] == '-' ? HYPHENATED_SUFFIX_MAX : SUFFIX_MAX) &&
	       strspn(name->ends[len], "-abcdefghijklmnopqrstuvwxyz") == rest &&
	       (after == '\0' || after == '=');
}

/*
 * Searches the command-line argument 'name' for each of the command's secret options, such as
 * --password. Sets '*len' to the end offset of the earliest match, unless '*len' is already
 * smaller.
 *
 * Returns true if the argument is exactly the name of a nonsecret option.
 */
static bool match_options(
    const struct option_name *name, const struct command *command, size_t *len)
{
	bool is_other_option = false;

	for (size_t i = 0; command && i < table_option_count(command); i++) {
		const struct option_spec *option = table_option(command, i);

		if (option->type != OPTION_SECRET)
			is_other_option = is_other_option ||
					  (option->name && strcmp(option->name,
							       name->text + name->n_dashes) == 0);
		else if (option->name && option->name[1] != '\0')
			match(name, option->name, len);
	}
	return is_other_option;
}

/*
 * If the text at 'at' starts with a secret option, such as --password, returns a pointer to the
 * option's value. Otherwise returns NULL. The options of all commands are considered.
 */
static const char *value_of_option(
    const struct program *program, const struct command *command, const char *at)
{
	static const char *const common_names[] = {
	    "password", "passwd", "passphrase", "-pin", "-pw"};
	struct option_name name;
	size_t len = SIZE_MAX;
	bool is_other_option;
	int letter;

	read_name(at, &name);
	is_other_option = match_options(&name, command, &len);
	for (size_t i = 0; i < program->n_commands; i++)
		is_other_option =
		    match_options(&name, program->commands[i], &len) || is_other_option;
	for (size_t i = 0; i < ARRAY_LENGTH(common_names); i++)
		match(&name, common_names[i], &len);
	letter = command && name.n_dashes == 1 ? table_option_by_short(command, *name.ends[1]) : -1;
	if (len == SIZE_MAX && letter >= 0 &&
	    table_option(command, (size_t)letter)->type == OPTION_SECRET)
		len = 2;
	if (is_other_option || len == SIZE_MAX || name.len == name.n_dashes)
		return NULL;
	if (is_longer_name(&name, len))
		len = name.len;
	return name.ends[len] + (*name.ends[len] == '=');
}

static bool is_assigned(const char *value)
{
	size_t len;

	return value[-1] == '=' || *value == ':' || is_blank(character_at(value, &len));
}

/*
 * Searches the argument 'word' for a secret option, such as --password. Returns a pointer to the
 * option's value, or NULL if there is no such option.
 *
 * The search is strict if the parser accepted the argument, because it may be a label or path that
 * happens to contain hyphens. If the parser rejected the argument, the search is looser. For
 * example, it also finds "password=..." without the hyphens.
 */
static const char *value_in_word(const struct program *program, const struct command *command,
    const char *word, bool is_rejected)
{
	uint32_t before = ' ';
	size_t len;

	for (const char *at = word; *at != '\0'; at += len) {
		const uint32_t code = character_at(at, &len);
		const bool is_first = is_blank(before) || before == '=';
		const bool is_bare = is_rejected && at == word + (*word == '/') && !is_dash(code);
		const char *value = NULL;

		if (is_bare || (is_dash(code) && (is_first || at[1] == '-' || before > 0x7f)))
			value = value_of_option(program, command, at);
		if (value && (is_assigned(value) || (!is_bare && (is_first || is_rejected))))
			return value;
		before = code;
	}
	return NULL;
}

static const char *skip_separator(const char *value)
{
	while (*value != '\0' && !isalnum((unsigned char)*value))
		value++;
	return value;
}

/* Returns true if the parser recognized the argument as a secret, a known keyword, or a number. */
static bool is_recognized(const struct parsed *parsed, size_t index)
{
	return parsed->uses[index].kind == VALUE_SECRET ||
	       parsed->uses[index].kind == VALUE_CHECKED;
}

static const char *find_secret(const struct program *program, const struct words *words,
    const struct parsed *parsed, size_t index, bool is_rejected)
{
	const struct command *command = parsed->args.command;
	const char *word = words->at[index], *value = NULL, *in_url = NULL;

	if (index > 0 && !is_recognized(parsed, index - 1) && !word_is_option(word))
		value = value_in_word(program, command, words->at[index - 1], is_rejected);
	if (value && *skip_separator(value) == '\0')
		return word;
	value = value_in_word(program, command, word, is_rejected);
	/*
	 * Look for a password in a connection string, such as user:password@host. The only URLs
	 * that are searched are PostgreSQL URLs. In other URLs, an '@' is usually part of a path or
	 * an email address.
	 */
	if (!strstr(word, "://") || strcasestr(word, "postgres"))
		in_url = redact_password_at(word);
	if (in_url && (!value || in_url < value))
		return in_url;
	return value ? value : "";
}

const char *misplaced_secret(const struct program *program, const struct words *words,
    const struct parsed *parsed, size_t index)
{
	return find_secret(program, words, parsed, index, true);
}

void misplaced_hide(const struct program *program, const struct words *words,
    const struct parsed *parsed, struct error *err)
{
	struct redaction redaction = {.refusal = err};

	for (size_t i = 0; i < words->count; i++) {
		const char *secret =
		    is_recognized(parsed, i) ? "" : find_secret(program, words, parsed, i, false);

		if (*secret != '\0') {
			parsed->uses[i].kind = VALUE_UNKNOWN;
			/*
			 * Punctuation at the start of the secret could be a separator, such as ':',
			 * or could belong to the secret. To be safe, redact the secret in two
			 * forms: without its first punctuation character, and without any leading
			 * punctuation.
			 */
			redaction_withhold(
			    &redaction, secret + (ispunct((unsigned char)*secret) != 0));
			redaction_withhold(&redaction, skip_separator(secret));
		}
	}
	redaction_apply(&redaction, err);
	redaction_done(&redaction);
}
