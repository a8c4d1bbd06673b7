/* Reads and writes the journal, including notes on what each command changed. */
#include "store/rows/journal.h"

#include "base/bytes.h"
#include "store/private.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

int64_t store_set_entry(struct store *store, int64_t entry)
{
	int64_t previous = store->entry;

	store->entry = entry;
	return previous;
}

int64_t store_entry(const struct store *store)
{
	return store->entry;
}

void store_set_journaled(struct store *store, bool is_on)
{
	store->is_journaled = is_on;
}

static void journal_fields(
    struct bytes *data, int64_t id, int64_t at, const struct journal_entry *entry)
{
	bytes_append_text(data, "journal");
	bytes_append_u64(data, (uint64_t)id);
	bytes_append_u64(data, (uint64_t)at);
	bytes_append_u32(data, (uint32_t)entry->status);
	bytes_append_u32(data, (uint32_t)entry->error);
	row_mac_text(data, entry->program);
	row_mac_text(data, entry->line);
	row_mac_text(data, entry->refusal);
	row_mac_text(data, entry->answer);
	row_mac_text(data, entry->guesses);
}

int store_journal_add(struct store *store, const struct journal_entry *entry, struct error *err)
{
	struct bytes data = BYTES_INIT;
	int64_t at = store_now(store), before = db_own_changes(store->db);
	unsigned char mac[32];
	int rc;

	journal_fields(&data, store->entry, at, entry);
	rc = row_mac(store, &data, mac, err);
	if (!rc)
		rc = db_run(store->db, err,
		    "INSERT INTO journal (entry, at, program, line, status, error, refusal,"
		    " answer, guesses, mac) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
		    "iittiitttb", store->entry, at, entry->program, entry->line,
		    (int64_t)entry->status, (int64_t)entry->error, entry->refusal, entry->answer,
		    entry->guesses, mac, sizeof(mac));
	mark_skip(store, MARK_LOGS, before);
	return rc;
}

static int read_texts(struct db_rows *s, struct journal_row *row, struct error *err)
{
	char **const texts[] = {
	    &row->program, &row->line, &row->refusal, &row->answer, &row->guesses};
	int rc = 0;

	for (size_t i = 0; !rc && i < ARRAY_LENGTH(texts); i++)
		rc = sql_text_copy(s, (int)i + 5, texts[i], err);
	return rc;
}

static int read_journal(struct store *store, struct db_rows *s, const void *context UNUSED,
    void *item, struct error *err)
{
	struct journal_row *row = item;
	struct bytes data = BYTES_INIT;
	int rc = sql_enum(s, 3, INT_MAX, &row->status, err);

	row->number = db_int64(s, 0);
	row->entry = db_int64(s, 1);
	row->at = db_int64(s, 2);
	if (!rc)
		rc = sql_enum(s, 4, INT_MAX, &row->error, err);
	if (!rc)
		rc = read_texts(s, row, err);
	if (rc)
		return rc;
	journal_fields(&data, row->entry, row->at,
	    &(struct journal_entry){.program = row->program,
		.line = row->line,
		.status = row->status,
		.error = (enum error_code)row->error,
		.refusal = row->refusal,
		.answer = row->answer,
		.guesses = row->guesses});
	return row_mac_check(store, "journal", &data, s, 10, err);
}

static void row_done(void *item)
{
	struct journal_row *row = item;

	free(row->program);
	free(row->line);
	free(row->refusal);
	free(row->answer);
	free(row->guesses);
}

int store_journal_list(
    struct store *store, struct journal_row **rows, size_t *count, struct error *err)
{
	static const struct sql_reader reader = {
	    sizeof(struct journal_row), read_journal, row_done};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT number, entry, at, status, error, program, line, refusal, answer, guesses, mac"
	    " FROM journal ORDER BY number",
	    "");

	return rc ? rc : sql_list(store, s, &reader, NULL, rows, count, err);
}

void journal_rows_free(struct journal_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		row_done(&rows[i]);
	free(rows);
}

int store_journal_clear(struct store *store, struct error *err)
{
	int rc = db_run(store->db, err, "DELETE FROM journal", "");

	return rc ? rc : db_run(store->db, err, "DELETE FROM journal_note", "");
}

int store_audit_last(struct store *store, int64_t *number, struct error *err)
{
	return db_query_number(
	    store->db, err, number, "SELECT coalesce(max(number), 0) FROM audit", "");
}

/* Serializes a change record from the journal, so that its MAC can be computed. */

static void note_fields(struct bytes *data, const struct note_row *row, const char *name)
{
	bytes_append_text(data, "journal_note");
	bytes_append_u64(data, (uint64_t)row->entry);
	bytes_append_u32(data, (uint32_t)row->kind);
	bytes_append_u64(data, row->count);
	row_mac_text(data, row->cluster_id);
	row_mac_text(data, name);
}

int store_note_add(struct store *store, int kind, const char *cluster_id, const char *name,
    uint64_t count, struct error *err)
{
	struct note_row row = {.entry = store->entry, .kind = kind, .count = count};
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	memcpy(row.cluster_id, cluster_id, strnlen(cluster_id, RESOURCE_ID_MAX));
	note_fields(&data, &row, name);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO journal_note (entry, kind, cluster_id, name, count, mac)"
			" VALUES (?, ?, ?, ?, ?, ?)",
			"iittib", row.entry, (int64_t)kind, row.cluster_id, name, (int64_t)count,
			mac, sizeof(mac));
}

int store_note_label(struct store *store, const char *label, struct error *err)
{
	int64_t number = 0, before;
	int rc;

	if (!store->is_journaled)
		return 0;
	before = db_own_changes(store->db);
	rc = store_audit_last(store, &number, err);
	if (!rc)
		rc = store_note_add(store, NOTE_LABEL, "", label, (uint64_t)number, err);
	mark_skip(store, MARK_LOGS, before);
	return rc;
}

static int read_note(struct store *store, struct db_rows *s, const void *context UNUSED, void *item,
    struct error *err)
{
	struct note_row *row = item;
	struct bytes data = BYTES_INIT;
	int rc = sql_enum(s, 1, INT_MAX, &row->kind, err);

	row->entry = db_int64(s, 0);
	row->count = (uint64_t)db_int64(s, 4);
	if (!rc)
		rc = sql_text(s, 2, row->cluster_id, sizeof(row->cluster_id), err);
	if (!rc)
		rc = sql_text_copy(s, 3, &row->name, err);
	if (rc)
		return rc;
	note_fields(&data, row, row->name);
	return row_mac_check(store, "journal_note", &data, s, 5, err);
}

static void note_done(void *item)
{
	struct note_row *row = item;

	free(row->name);
}

int store_note_list(struct store *store, struct note_row **rows, size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct note_row), read_note, note_done};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT entry, kind, cluster_id, name, count, mac FROM journal_note ORDER BY number",
	    "");

	return rc ? rc : sql_list(store, s, &reader, NULL, rows, count, err);
}

void note_rows_free(struct note_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		note_done(&rows[i]);
	free(rows);
}
