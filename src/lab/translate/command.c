/* Translates one parsed command by finding the matching rule and expanding the rule's pattern. */
#include "lab/translate/rule.h"

#include "base/sentence.h"
#include "lab/translate/outline.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NAME_MAX_LENGTH 32

struct expansion {
	struct rule_step *step;
	const struct old_command *command;
	uint64_t used; /* Bit i is set if the command's option i has been translated. */
	struct error *err;
	uint64_t inserted; /* Bit i is set if the value of option i is in the translated text. */
};

void translate_note(struct translation *translation, const char *format, ...)
{
	char text[ERROR_TEXT_MAX];
	va_list list;

	va_start(list, format);
	sentence_vprint(text, sizeof(text), format, list);
	va_end(list);
	if (translation->line > 0)
		bytes_append_format(&translation->notes, "line %zu: ", translation->line);
	bytes_append_format(&translation->notes, "%s\n", text);
}

/*
 * Returns the value of one of the Client SDK 3 command's options, and marks the option as used.
 * 'reference' starts with the option's name, or with an index for a positional argument.
 */
static struct operand use_option(struct expansion *expansion, const char *reference)
{
	size_t len = strcspn(reference, "=:} ");
	char position[] = "0";

	for (unsigned i = 0; i < expansion->command->n_options; i++) {
		const struct old_option *option = &expansion->command->options[i];
		const char *name = option->name, *title = name ? name : position;

		if (strlen(title) == len && strncmp(title, reference, len) == 0) {
			expansion->used |= UINT64_C(1) << i;
			/*
			 * The -m_value option sets a key's quorum size. A value of 0 or 1 means no
			 * quorum, so treat the option as omitted.
			 */
			if (strcmp(title, "m_value") == 0 && option->text && option->number < 2)
				break;
			return (struct operand){option->word, option->text};
		}
		if (!name)
			position[0]++;
	}
	return (struct operand){NULL, NULL};
}

static int reject_value(const struct expansion *expansion, const struct operand *value)
{
	if (!value->text)
		return error_raisef(expansion->err, ERR_USAGE,
		    "The translation of the %s command depends on the value of a shell variable. "
		    "Replace the variable with its value, and translate the command again",
		    expansion->command->name);
	return error_raisef(expansion->err, ERR_USAGE,
	    "%s: cloudhsm-cli has no equivalent for the value '%.*s'", expansion->command->name,
	    (int)strcspn(value->text, "\n"), value->text);
}

/* Returns true if 'text' is one of the alternatives in 'values', which has the form "=21|31". */
static bool is_among(const char *text, const char *values)
{
	while (*values == '=' || *values == '|') {
		size_t len = strcspn(++values, "| ");

		if (strlen(text) == len && strncmp(text, values, len) == 0)
			return true;
		values += len;
	}
	return false;
}

static int match_condition(struct expansion *expansion, const char *when, bool *matches)
{
	expansion->used = 0;
	for (*matches = true; *matches && *when != '\0'; when += strspn(when, " ")) {
		const struct operand value = use_option(expansion, when);
		const char *values = when + strcspn(when, "= ");

		*matches = value.word != NULL;
		if (*matches && *values == '=') {
			if (!value.text)
				return reject_value(expansion, &value);
			*matches = is_among(value.text, values);
		}
		when += strcspn(when, " ");
	}
	return 0;
}

/* In a subscript, a variable needs no dollar sign, so any name after the first one counts too. */
static bool has_dynamic_variable(const char *word)
{
	for (const char *at = strchr(word, '$'); at && *at != '\0';) {
		struct span name = {at + 1, 0};

		while (isalnum((unsigned char)name.at[name.len]) || name.at[name.len] == '_')
			name.len++;
		if (span_is_among(name, " RANDOM SRANDOM SECONDS EPOCHSECONDS EPOCHREALTIME "))
			return true;
		at = name.at + name.len;
	}
	return false;
}

/* Returns true if the shell might expand the word differently each time. */
static bool may_vary(const struct rule_step *step, const struct operand *value)
{
	static const char *const signs[] = {"$(", "`", "[++", "++]", "[--", "--]"};

	if (!step->expands || (value->text && !step->is_in_heredoc) || !strpbrk(value->word, "$`"))
		return false;
	for (size_t i = 0; i < ARRAY_LENGTH(signs); i++) {
		if (strstr(value->word, signs[i]))
			return true;
	}
	return has_dynamic_variable(value->word);
}

/* Returns true if a word of a here-document would mean something else as a command's argument. */
static bool depends_on_heredoc(const char *word)
{
	const bool has_bare_operator =
	    strpbrk(word, ";&|<>()") && !strpbrk(word, "\"`") && !strstr(word, "$(");

	return strchr(word, '\\') ||
	       (strpbrk(word, "$`") && (strchr(word, '\'') || has_bare_operator || word[0] == '#'));
}

/* Records that the value is inserted, and returns true if it was inserted before. */
static bool mark_inserted(struct expansion *expansion, const struct operand *value)
{
	const uint64_t before = expansion->inserted;

	for (unsigned i = 0; i < expansion->command->n_options; i++) {
		if (expansion->command->options[i].word == value->word)
			expansion->inserted |= UINT64_C(1) << i;
	}
	return expansion->inserted == before;
}

/* Fails if the shell might give the value another meaning in the translated command. */
static int check_expansion(
    struct expansion *expansion, const struct operand *value, bool is_converted)
{
	if (mark_inserted(expansion, value) && may_vary(expansion->step, value))
		return error_raisef(expansion->err, ERR_USAGE,
		    "The %s command was not translated, because cloudhsm-cli needs one of its "
		    "values twice, and the shell might compute two different values. Assign the "
		    "value to a variable first, and translate the command again",
		    expansion->command->name);
	if (is_converted && expansion->step->is_in_heredoc && depends_on_heredoc(value->word))
		return error_raisef(expansion->err, ERR_USAGE,
		    "The %s command was not translated, because a value has single quotes, a "
		    "backslash, or a shell operator, which work differently in a here-document. "
		    "Use a variable in double quotes, and translate the command again",
		    expansion->command->name);
	return 0;
}

static int expand_reference(struct expansion *expansion, const char *reference)
{
	const struct operand value = use_option(expansion, reference);
	const char *colon = reference + strcspn(reference, ":}");
	char conversion[NAME_MAX_LENGTH] = "";

	if (*colon == ':' && colon[1] == '}')
		return 0;
	if (*colon == ':')
		(void)snprintf(conversion, sizeof(conversion), "%.*s", (int)strcspn(colon + 1, "}"),
		    colon + 1);
	if (value.word && check_expansion(expansion, &value, *colon == ':') != 0)
		return ERR_USAGE;
	return translate_value(expansion->step, conversion, &value)
		   ? 0
		   : reject_value(expansion, &value);
}

static int expand_pattern(struct expansion *expansion, const char *pattern)
{
	int rc = 0;

	for (const char *at = pattern; rc == 0 && *at != '\0'; at++) {
		if (*at == '{') {
			rc = expand_reference(expansion, at + 1);
			at += strcspn(at, "}");
		} else if (*at == '[' && !use_option(expansion, at + strcspn(at, "{") + 1).word) {
			at += strcspn(at, "]");
		} else if (*at != '[' && *at != ']') {
			bytes_append_char(&expansion->step->text, *at);
		}
	}
	return rc;
}

static void note_unused(const struct expansion *expansion)
{
	for (unsigned i = 0; i < expansion->command->n_options; i++) {
		const char *name = expansion->command->options[i].name;

		if (name && expansion->command->options[i].word && (expansion->used >> i & 1U) == 0)
			translate_note(expansion->step->translation,
			    "The -%s option was omitted because cloudhsm-cli has no equivalent "
			    "option",
			    name);
	}
}

static int apply_rule(struct expansion *expansion, const struct rule *rule)
{
	struct rule_step *step = expansion->step;
	int rc;

	if (!rule->pattern)
		return error_raisef(expansion->err, ERR_USAGE,
		    "The %s command has no equivalent "
		    "in cloudhsm-cli. %s",
		    expansion->command->name, rule->note);
	if (step->program)
		bytes_append_format(&step->text, "%s ", step->program);
	rc = expand_pattern(expansion, rule->pattern);
	if (rc != 0)
		return rc;
	if (rule->note)
		translate_note(step->translation, "%s", rule->note);
	note_unused(expansion);
	step->needs_manual_work = step->needs_manual_work || rule->needs_manual_work;
	step->has_command = true;
	return 0;
}

int translate_command(void *to, const struct old_command *command, struct error *err)
{
	struct expansion expansion = {to, command, 0, err};
	size_t len = strlen(command->name);

	if (expansion.step->program && command->is_login)
		return expand_pattern(&expansion, translate_singlecmd_login.pattern);
	for (const struct rule *rule = translate_rules; rule->tools != 0; rule++) {
		bool matches = false;

		if ((rule->tools & expansion.step->tool) == 0 ||
		    strcspn(rule->example, " ") != len ||
		    strncmp(rule->example, command->name, len) != 0)
			continue;
		if (match_condition(&expansion, rule->when, &matches) != 0)
			return (int)err->code;
		if (matches)
			return apply_rule(&expansion, rule);
	}
	return error_raisef(
	    err, ERR_USAGE, "The %s command has no equivalent in cloudhsm-cli", command->name);
}
