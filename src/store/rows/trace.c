/*
 * Stores trace records, which track how keys are saved, exported, and used for wrapping.
 *
 * The records are kept in the settings table. The setting "trace" contains "<on> <count>", and each
 * setting "trace:<index>" contains "<time> <base64>".
 */
#include "store/rows/trace.h"

#include "store/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE 32

struct head {
	bool is_on;
	uint64_t count;
};

static int read_head(struct store *store, struct head *head, struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(store, "trace", &text, err);

	head->is_on = text && text[0] == '1';
	head->count = text && text[0] != '\0' ? strtoull(text + 1, NULL, 10) : 0;
	free(text);
	return rc;
}

static int write_head(struct store *store, const struct head *head, struct error *err)
{
	char text[NAME_SIZE];

	(void)snprintf(text, sizeof(text), "%d %" PRIu64, head->is_on, head->count);
	return store_setting_set(store, "trace", text, err);
}

static void name_row(uint64_t index, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, "trace:%" PRIu64, index);
}

/*
 * Reads a record of key activity, in the form "<time> <base64>", into a string that the caller must
 * free. Fails if the record is missing or contains no space.
 */
static int read_row(struct store *store, uint64_t index, char **text, struct error *err)
{
	char name[NAME_SIZE];
	int rc;

	name_row(index, name);
	rc = store_setting_get(store, name, text, err);
	if (rc != 0 || (*text && strchr(*text, ' ')))
		return rc;
	free(*text);
	*text = NULL;
	return error_raise(err, ERR_ESTATE_ALTERED, "a journal record is missing");
}

int store_trace_begin(struct store *store, struct error *err)
{
	int rc = db_run(store->db, err, "DELETE FROM setting WHERE name LIKE 'trace:%'", "");

	return rc != 0 ? rc : write_head(store, &(struct head){.is_on = true}, err);
}

int store_trace_end(struct store *store, struct error *err)
{
	struct head head;
	int rc = read_head(store, &head, err);

	head.is_on = false;
	return rc != 0 ? rc : write_head(store, &head, err);
}

int store_trace_is_on(struct store *store, bool *is_on, struct error *err)
{
	struct head head;
	int rc = read_head(store, &head, err);

	*is_on = head.is_on;
	return rc;
}

static int append(struct store *store, const char *text, struct error *err)
{
	char name[NAME_SIZE], *last = NULL;
	struct head head;
	int rc = read_head(store, &head, err);
	bool repeats;

	if (rc == 0 && head.count > 0)
		rc = read_row(store, head.count - 1, &last, err);
	repeats = last && strcmp(last + strcspn(last, " "), text + strcspn(text, " ")) == 0;
	free(last);
	if (rc != 0 || repeats)
		return rc;
	name_row(head.count++, name);
	rc = store_setting_set(store, name, text, err);
	return rc != 0 ? rc : write_head(store, &head, err);
}

static int format_row(int64_t at, const struct bytes *blob, struct bytes *text, struct error *err)
{
	bytes_append_format(text, "%" PRId64 " ", at);
	bytes_append_base64(text, blob->data, blob->len);
	return bytes_failed(blob) || bytes_failed(text) ? error_raise(err, ERR_MEMORY) : 0;
}

int store_trace_add(struct store *store, const struct bytes *blob, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc = format_row(store_monotonic_now(store), blob, &text, err);

	if (rc == 0)
		rc = append(store, bytes_text(&text), err);
	bytes_done(&text);
	return rc;
}

int store_trace_replace_first(
    struct store *store, int64_t at, const struct bytes *blob, struct error *err)
{
	struct bytes text = BYTES_INIT;
	char name[NAME_SIZE];
	int rc = format_row(at, blob, &text, err);

	name_row(0, name);
	if (rc == 0)
		rc = store_setting_set(store, name, bytes_text(&text), err);
	bytes_done(&text);
	return rc;
}

static int take_row(const char *text, store_trace_fn *take, void *context, struct error *err)
{
	struct bytes blob = BYTES_INIT;
	char *rest;
	int64_t at = strtoll(text, &rest, 10);
	int rc;

	if (bytes_from_base64(&blob, rest, strlen(rest)) && !bytes_failed(&blob))
		rc = take(context, at, &blob, err);
	else if (bytes_failed(&blob))
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a journal record is malformed");
	bytes_done(&blob);
	return rc;
}

static int visit_row(
    struct store *store, uint64_t index, store_trace_fn *take, void *context, struct error *err)
{
	char *text = NULL;
	int rc = read_row(store, index, &text, err);

	if (text)
		rc = take_row(text, take, context, err);
	free(text);
	return rc;
}

int store_trace_first(struct store *store, store_trace_fn *take, void *context, struct error *err)
{
	return visit_row(store, 0, take, context, err);
}

int store_trace_each(struct store *store, store_trace_fn *take, void *context, struct error *err)
{
	struct head head;
	int rc = read_head(store, &head, err);

	for (uint64_t i = 0; rc == 0 && i < head.count; i++)
		rc = visit_row(store, i, take, context, err);
	return rc;
}
