/* Errors: the list of errors.def as a table, and the texts that are made from it. */
#include "base/error.h"

#include "base/bytes.h"

#include <stdlib.h>
#include <string.h>

struct entry {
	enum error_code code;
	enum error_class class;
	const char *name, *text, *hint;
	bool is_guess;
};

static const struct entry entries[] = {
#define ERROR(number, name, class, text, hint) {ERR_##name, class, #name, text, hint, false},
#define GUESS(number, name, class, text, hint) {ERR_##name, class, #name, text, hint, true},
#include "base/errors.def"
#undef GUESS
#undef ERROR
};

static int by_code(const void *code, const void *entry)
{
	return (int)*(const enum error_code *)code - (int)((const struct entry *)entry)->code;
}

/* The list ascends, and begins with ERR_INTERNAL. */
static const struct entry *entry_of(enum error_code code)
{
	const struct entry *entry =
	    bsearch(&code, entries, ARRAY_LENGTH(entries), sizeof(*entries), by_code);

	return entry ? entry : &entries[0];
}

/* Through a copy, because a part of the sentence may be the text that it replaces. */
static void store(struct sentence *sentence, char *out, struct places *places)
{
	char text[ERROR_TEXT_MAX];

	sentence_end(sentence, text, places);
	memcpy(out, text, strlen(text) + 1);
}

static void reset(struct error *err, enum error_code code)
{
	err->code = code;
	err->cause = CAUSE_NONE;
	err->number = 0;
	err->hint[0] = '\0';
	err->hint_places.count = 0;
}

int error_raise_list(struct error *err, enum error_code code, ...)
{
	const char *rest, *argument = "";
	struct sentence sentence;
	va_list args;

	if (!err)
		return (int)code;
	sentence_begin(&sentence, sizeof(err->text));
	va_start(args, code);
	for (rest = error_text(code); (rest = sentence_add_template(&sentence, rest)) != NULL;) {
		/* Behind the closing null pointer there is nothing to read. */
		if (argument)
			argument = va_arg(args, const char *);
		sentence_add(&sentence, PLACEHOLDER_VALUE, argument ? argument : "");
	}
	va_end(args);
	store(&sentence, err->text, &err->text_places);
	reset(err, code);
	return (int)code;
}

int error_vraisef(struct error *err, enum error_code code, const char *format, va_list args)
{
	struct sentence sentence;
	const char *rest;

	if (!err)
		return (int)code;
	sentence_begin(&sentence, sizeof(err->text));
	rest = sentence_add_template(&sentence, error_text(code));
	if (rest)
		sentence_add_format(&sentence, format, args);
	while (rest)
		rest = sentence_add_template(&sentence, rest);
	store(&sentence, err->text, &err->text_places);
	reset(err, code);
	return (int)code;
}

int error_raisef(struct error *err, enum error_code code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	error_vraisef(err, code, format, args);
	va_end(args);
	return (int)code;
}

int error_classify(struct error *err, int rc, enum error_cause cause, int number)
{
	if (err && rc != 0) {
		err->cause = cause;
		err->number = number;
	}
	return rc;
}

void error_prefix(struct error *err, const char *prefix)
{
	struct sentence sentence;

	if (!err || err->code == ERR_OK)
		return;
	sentence_begin(&sentence, sizeof(err->text));
	sentence_add(&sentence, PLACEHOLDER_VALUE, prefix);
	sentence_add(&sentence, PLACEHOLDER_NONE, ": ");
	sentence_add_message(&sentence, err->text, &err->text_places);
	store(&sentence, err->text, &err->text_places);
}

void error_append(struct error *err, const char *format, ...)
{
	struct sentence sentence;
	va_list args;

	if (!err)
		return;
	sentence_begin(&sentence, sizeof(err->text));
	sentence_add_message(&sentence, err->text, &err->text_places);
	va_start(args, format);
	sentence_add_format(&sentence, format, args);
	va_end(args);
	store(&sentence, err->text, &err->text_places);
}

int error_recode(struct error *err, enum error_code code)
{
	if (!err)
		return (int)code;
	if (err->hint[0] == '\0')
		error_set_hint(err, error_hint(err->code));
	err->code = code;
	return (int)code;
}

void error_replace_text(struct error *err, const char *text)
{
	struct sentence sentence;

	sentence_begin(&sentence, sizeof(err->text));
	sentence_add(&sentence, PLACEHOLDER_VALUE, text);
	store(&sentence, err->text, &err->text_places);
}

void error_after_change(struct error *err)
{
	/* It was the promise that made another try safe. */
	error_fill(err, PLACEHOLDER_RETRY, "");
	error_fill(err, PLACEHOLDER_UNCHANGED, "");
}

void error_advise(struct error *err, const char *format, ...)
{
	struct sentence sentence;
	va_list args;

	if (!err)
		return;
	sentence_begin(&sentence, sizeof(err->hint));
	va_start(args, format);
	sentence_add_format(&sentence, format, args);
	va_end(args);
	store(&sentence, err->hint, &err->hint_places);
}

void error_add_hint(struct error *err, const char *template)
{
	struct sentence sentence;

	if (!err)
		return;
	sentence_begin(&sentence, sizeof(err->hint));
	sentence_add_message(&sentence, err->hint, &err->hint_places);
	sentence_add_template(&sentence, template);
	store(&sentence, err->hint, &err->hint_places);
}

void error_set_hint(struct error *err, const char *template)
{
	if (err) {
		err->hint[0] = '\0';
		err->hint_places.count = 0;
	}
	error_add_hint(err, template);
}

static void add_advice(struct sentence *sentence, const struct error *err)
{
	if (err->hint[0] != '\0')
		sentence_add_message(sentence, err->hint, &err->hint_places);
	else
		sentence_add_template(sentence, error_hint(err->code));
}

void error_add_hint_of(struct error *err, const struct error *other)
{
	struct sentence sentence;

	if (!err)
		return;
	sentence_begin(&sentence, sizeof(err->hint));
	sentence_add_message(&sentence, err->hint, &err->hint_places);
	add_advice(&sentence, other);
	store(&sentence, err->hint, &err->hint_places);
}

struct error_words error_advice(const struct error *err)
{
	struct error_words advice = {""};
	struct sentence sentence;

	sentence_begin(&sentence, sizeof(advice.text));
	add_advice(&sentence, err);
	sentence_end(&sentence, advice.text, NULL);
	return advice;
}

/* The index of the first such placeholder, or the count. */
static size_t find_place(const struct places *places, enum placeholder kind)
{
	size_t i = 0;

	while (i < places->count && places->at[i].kind != kind)
		i++;
	return i;
}

static bool has_place(const struct places *places, enum placeholder kind)
{
	return find_place(places, kind) < places->count;
}

bool error_has_values(const struct error *err)
{
	return has_place(&err->text_places, PLACEHOLDER_VALUE);
}

bool error_may_quote(const struct error *err, size_t index)
{
	const struct places *places = &err->text_places;

	for (size_t i = 0; i < places->count; i++) {
		if (places->at[i].kind == PLACEHOLDER_VALUE && index >= places->at[i].start &&
		    index - places->at[i].start < places->at[i].len)
			return true;
	}
	return places->count >= SENTENCE_VALUES_MAX;
}

bool error_has_placeholder(const struct error *err, enum placeholder kind)
{
	return has_place(&err->text_places, kind) || has_place(&err->hint_places, kind);
}

static void fill(char *text, size_t size, struct places *places, enum placeholder kind, const char *words)
{
	struct sentence sentence;

	if (!has_place(places, kind))
		return;
	sentence_begin(&sentence, size);
	sentence_add_message(&sentence, text, places);
	sentence_fill(&sentence, kind, words);
	store(&sentence, text, places);
}

void error_fill(struct error *err, enum placeholder kind, const char *words)
{
	if (!err)
		return;
	fill(err->text, sizeof(err->text), &err->text_places, kind, words);
	fill(err->hint, sizeof(err->hint), &err->hint_places, kind, words);
}

bool error_subject(const struct error *err, struct bytes *subject)
{
	const struct places *places = &err->text_places;

	/* A very long subject may have been shortened. */
	if (places->count != 2 || places->at[0].len >= ERROR_TEXT_MAX / 2)
		return false;
	bytes_append(subject, err->text + places->at[0].start, places->at[0].len);
	return !bytes_failed(subject);
}

struct error_words error_reason(const struct error *err, const char *subject)
{
	const struct places *places = &err->text_places;
	const size_t len = strlen(subject);
	struct error_words reason = {""};

	/* A subject that was shortened cannot be compared. */
	if (places->count == 2 &&
	    (len > ERROR_TEXT_MAX / 2 ||
		(len == places->at[0].len && memcmp(err->text + places->at[0].start, subject, len) == 0)))
		sentence_print(reason.text, sizeof(reason.text), "%.*s", (int)places->at[1].len,
		    err->text + places->at[1].start);
	else
		memcpy(reason.text, err->text, sizeof(reason.text));
	return reason;
}

void error_drop_advice(struct error *err)
{
	struct places *places = &err->text_places;
	const size_t advice = find_place(places, PLACEHOLDER_ADVICE), promise = find_place(places, PLACEHOLDER_UNCHANGED);
	const size_t first = advice < promise ? advice : promise;

	if (first < places->count)
		err->text[places->at[first].start] = '\0';
	places->count = (uint8_t)first;
}

struct error_words error_fact(const struct error *err)
{
	struct error plain = *err;
	struct error_words fact = {""};

	error_drop_advice(&plain);
	memcpy(fact.text, plain.text, sizeof(fact.text));
	return fact;
}

const char *error_joint(const struct error *err)
{
	const size_t len = strlen(err->text);

	/* The control plane ends its texts with a full stop, the HSMs do not. */
	return len > 0 && err->text[len - 1] == '.' ? " " : ". ";
}

void error_clear(struct error *err)
{
	if (!err)
		return;
	reset(err, ERR_OK);
	err->text[0] = '\0';
	err->text_places.count = 0;
}

const char *error_name(enum error_code code)
{
	return entry_of(code)->name;
}

const char *error_text(enum error_code code)
{
	return entry_of(code)->text;
}

const char *error_hint(enum error_code code)
{
	return entry_of(code)->hint;
}

bool error_is_guess(enum error_code code)
{
	return entry_of(code)->is_guess;
}

enum error_class error_class_of(enum error_code code)
{
	return entry_of(code)->class;
}

int error_exit_status(enum error_code code)
{
	if (code == ERR_OK)
		return 0;
	switch (error_class_of(code)) {
	case CLASS_USAGE:
		return 2;
	case CLASS_API:
		return 254;
	case CLASS_START:
	case CLASS_ANSWER:
		break;
	}
	return 1;
}

enum error_code error_at(size_t index)
{
	return index < ARRAY_LENGTH(entries) ? entries[index].code : ERR_OK;
}

bool error_is_fault(enum error_code code)
{
	return code == ERR_INTERNAL || code == ERR_MEMORY || code == ERR_CRYPTO ||
	       error_class_of(code) == CLASS_START;
}
