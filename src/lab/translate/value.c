/* Converts Client SDK 3 values, such as key handles and user IDs, to their cloudhsm-cli form. */
#include "lab/translate/rule.h"

#include "base/files.h"
#include "localhsm/user.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define AS_HEX "od -An -vtx1 | tr -dc 0-9a-f"
#define FILE_MAX 65536

static const char *next_item(const char *list)
{
	const char *comma = strchr(list, ',');

	return comma ? comma + 1 : NULL;
}

static bool append_mapped(const char *pairs, const char *key, size_t len, struct bytes *out)
{
	for (const char *at = pairs; at; at = next_item(at)) {
		if (strcspn(at, "=") == len && strncmp(at, key, len) == 0) {
			bytes_append(out, at + len + 1, strcspn(at + len + 1, ","));
			return true;
		}
	}
	return false;
}

bool translate_users_are_valid(const char *users)
{
	for (const char *at = users; at; at = next_item(at)) {
		char name[USERNAME_MAX + 1] = "", normal[USERNAME_MAX + 1];
		size_t digits = strspn(at, DIGITS), len = strcspn(at, ",");
		struct error ignored = ERROR_INIT;

		if (digits == 0 || at[digits] != '=' || len - digits > sizeof(name))
			return false;
		memcpy(name, at + digits + 1, len - digits - 1);
		if (user_name_normalise(name, normal, &ignored) != 0)
			return false;
	}
	return true;
}

/* Appends a placeholder for a value that the user must supply, and warns the user with 'advice'. */
static void append_placeholder(struct rule_step *step, const char *name, const char *advice)
{
	bytes_append_format(&step->text, "'<%s>'", name);
	translate_note(step->translation, "%s", advice);
	step->needs_manual_work = true;
}

static void append_key(struct rule_step *step, const struct operand *handle)
{
	if (handle->text)
		bytes_append_format(
		    &step->text, "key-reference=0x%016llx", strtoull(handle->text, NULL, 10));
	else
		bytes_append_format(
		    &step->text, "key-reference=$(printf 0x%%016x %s)", handle->word);
}

static void append_hex(struct rule_step *step, const struct operand *id)
{
	bytes_append_text(&step->text, "0x");
	/* On a command line, the shell might also expand a tilde, a pattern, or braces. */
	if (id->text && !(step->program && strpbrk(id->word, "~*?[{")))
		bytes_append_hex(&step->text, id->text, strlen(id->text));
	else
		bytes_append_format(&step->text, "$(printf %%s %s | " AS_HEX ")", id->word);
}

static void append_prefixed(struct rule_step *step, const struct operand *digits)
{
	bytes_append_format(&step->text, "%s%s",
	    digits->text && !strpbrk(digits->text, "xX") ? "0x" : "", digits->word);
}

static void append_file(struct rule_step *step, const struct operand *path)
{
	if (step->program)
		bytes_append_format(&step->text, "0x$(<%s " AS_HEX ")", path->word);
	else
		append_placeholder(step, "HEX",
		    "Replace '<HEX>' with the contents of the file in "
		    "hexadecimal, prefixed with 0x");
}

static void append_users(struct rule_step *step, const struct operand *ids)
{
	for (const char *at = ids->text ? ids->text : ""; at; at = next_item(at)) {
		if (!append_mapped(step->translation->users, at, strcspn(at, ","), &step->text))
			append_placeholder(step, "USERNAME",
			    "Replace '<USERNAME>' with the username. To have usernames filled in "
			    "automatically, specify the --users option");
		if (next_item(at))
			bytes_append_char(&step->text, ' ');
	}
}

/*
 * Appends the type of a public key. key_mgmt_util detects the type from the PEM file, but
 * cloudhsm-cli requires it as an argument.
 */
static void append_public(struct rule_step *step, const struct operand *path)
{
	static const char rsa[] = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01",
			  ec[] = "\x2a\x86\x48\xce\x3d\x02\x01";
	static const char begin[] = "-----BEGIN PUBLIC KEY-----";
	struct bytes pem = BYTES_INIT, der = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	bool is_read = path->text && !step->translation->reads_no_files &&
		       file_read_regular(path->text, FILE_MAX, &pem, &ignored) == 0;
	const char *at = is_read ? strstr(bytes_text(&pem), begin) : NULL;

	is_read =
	    at && bytes_from_base64(&der, at + strlen(begin), strcspn(at + strlen(begin), "-"));
	if (is_read && memmem(bytes_text(&der), der.len, rsa, strlen(rsa))) {
		bytes_append_text(
		    &step->text, "rsa-public --attributes encrypt=true wrap=true verify=true");
	} else if (is_read && memmem(bytes_text(&der), der.len, ec, strlen(ec))) {
		bytes_append_text(&step->text, "ec-public --attributes verify=true");
	} else {
		append_placeholder(step, "TYPE",
		    "The key type could not be determined from the PEM file. Replace '<TYPE>' with "
		    "'ec-public' or 'rsa-public'. For an RSA key, also add the attributes "
		    "'encrypt=true' and 'wrap=true'");
		bytes_append_text(&step->text, " --attributes verify=true");
	}
	bytes_done(&der);
	bytes_wipe(&pem);
}

/*
 * Appends an option's value as it was typed. If the value begins with a dash, uses the form
 * --option=value, so that cloudhsm-cli doesn't mistake the value for another option.
 */
static void append_verbatim(struct rule_step *step, const struct operand *value)
{
	struct bytes *text = &step->text;

	if (value->word[strspn(value->word, "'\"\\")] == '-' && text->len > 0 &&
	    text->data[text->len - 1] == ' ')
		text->data[text->len - 1] = '=';
	bytes_append_text(text, value->word);
}

bool translate_value(struct rule_step *step, const char *conversion, const struct operand *operand)
{
	static const struct {
		const char *name;
		void (*append)(struct rule_step *step, const struct operand *operand);
	} functions[] = {
	    {"", append_verbatim},
	    {"key", append_key},
	    {"hex", append_hex},
	    {"0x", append_prefixed},
	    {"file", append_file},
	    {"users", append_users},
	    {"public", append_public},
	};
	const char *key = operand->word ? operand->text : "";

	for (const struct value_table *list = translate_value_tables; key && list->name; list++) {
		if (strcmp(list->name, conversion) == 0 &&
		    append_mapped(list->pairs, key, strlen(key), &step->text))
			return true;
	}
	if (!operand->word) {
		append_placeholder(step, "VALUE",
		    "The original command omits a value that "
		    "cloudhsm-cli requires. Replace '<VALUE>' with "
		    "that value");
		return true;
	}
	for (size_t i = 0; i < ARRAY_LENGTH(functions); i++) {
		if (strcmp(functions[i].name, conversion) == 0) {
			functions[i].append(step, operand);
			return true;
		}
	}
	return false;
}
