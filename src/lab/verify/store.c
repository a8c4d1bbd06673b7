/* A verification in memory: its texts, findings and rows. */
#include "lab/verify/private.h"

#include "base/array.h"
#include "base/error.h"
#include "localhsm/digest.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void *verify_add(struct verification *verification, void *array, size_t *count, size_t size)
{
	char *items;

	memcpy((void *)&items, array, sizeof(items));
	items = array_add(items, count, size);
	if (!items) {
		verification->no_memory = true;
		return NULL;
	}
	memcpy(array, (const void *)&items, sizeof(items));
	return items + (*count - 1) * size;
}

/* Takes text over, which is NULL if memory has run out. */
static const char *own(struct verification *verification, char *text)
{
	char **place =
	    text ? VERIFY_ADD(verification, verification->texts, verification->n_texts) : NULL;

	if (!place) {
		free(text);
		verification->no_memory = true;
		return "";
	}
	*place = text;
	return text;
}

PRINTF_LIKE(2, 0)
static const char *format_text(
    struct verification *verification, const char *format, va_list values)
{
	char *text = NULL;

	return own(verification, vasprintf(&text, format, values) < 0 ? NULL : text);
}

const char *verify_text(struct verification *verification, const char *format, ...)
{
	const char *text;
	va_list values;

	va_start(values, format);
	text = format_text(verification, format, values);
	va_end(values);
	return text;
}

const char *verify_keep(struct verification *verification, struct bytes *text)
{
	char *copy = bytes_failed(text) ? NULL : strdup(bytes_text(text));

	bytes_done(text);
	return own(verification, copy);
}

const char *verify_reference(struct verification *verification, uint64_t reference)
{
	return verify_text(verification, "0x%016" PRIx64, reference);
}

const char *verify_sha256(struct verification *verification, const struct bytes *data)
{
	unsigned char digest[DIGEST_MAX];
	struct error failure = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (bytes_failed(data) ||
	    digest_whole(HASH_SHA256, bytes_text(data), data->len, digest, &failure) != 0)
		return own(verification, NULL);
	bytes_append_hex(&text, digest, digest_length(HASH_SHA256));
	return verify_keep(verification, &text);
}

void verify_add_finding(struct verification *verification, const struct finding *finding)
{
	struct finding *added =
	    VERIFY_ADD(verification, verification->findings, verification->n_findings);

	if (added)
		*added = *finding;
}

void verify_fail(struct verification *verification, enum topic topic, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	verify_add_finding(verification,
	    &(struct finding){topic, true, format_text(verification, format, values)});
	va_end(values);
}

void verify_warn(struct verification *verification, enum topic topic, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	verify_add_finding(verification,
	    &(struct finding){topic, false, format_text(verification, format, values)});
	va_end(values);
}

void verify_unchecked(struct verification *verification, const char *sentence)
{
	const char **added =
	    VERIFY_ADD(verification, verification->unchecked, verification->n_unchecked);

	if (added)
		*added = sentence;
}

void verify_add_detail(struct verification *verification, struct row *row, const char *sentence)
{
	row->detail =
	    row->detail ? verify_text(verification, "%s %s", row->detail, sentence) : sentence;
}

void verify_add_difference(
    struct verification *verification, struct row *row, const struct difference *difference)
{
	struct difference *added = VERIFY_ADD(verification, row->differences, row->n_differences);

	if (added)
		*added = *difference;
}

void verify_add_row(struct verification *verification, struct rows *rows, const struct row *row)
{
	struct row *added = VERIFY_ADD(verification, rows->at, rows->count);

	if (added)
		*added = *row;
	else
		free(row->differences);
}

static void rows_done(const struct rows *rows)
{
	for (size_t i = 0; i < rows->count; i++)
		free(rows->at[i].differences);
	free(rows->at);
}

void verify_free(struct verification *verification)
{
	if (!verification)
		return;
	rows_done(&verification->keys);
	rows_done(&verification->left);
	rows_done(&verification->users);
	for (size_t i = 0; i < verification->n_texts; i++)
		free(verification->texts[i]);
	lists_done(&verification->twin);
	free((void *)verification->texts);
	free((void *)verification->unchecked);
	free(verification->findings);
	free(verification->kms_keys);
	free(verification->claims);
	free(verification->source.keys);
	free(verification->destination.keys);
	free(verification->plan.keys);
	free(verification->plan.foreign_keys);
	free(verification->plan.users);
	free(verification);
}
