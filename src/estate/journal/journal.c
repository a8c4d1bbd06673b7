/* This file starts and stops the journal, and adds entries to it. */
#include "estate/journal/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "base/ports.h"
#include "store/rows/journal.h"
#include "store/rows/trace.h"

#include <inttypes.h>

const char journal_setting[] = "journal";
const char journal_before_setting[] = "journal-before";

static void cache_state(struct estate *estate, bool is_on)
{
	estate->whole->journal = is_on ? JOURNAL_ON : JOURNAL_OFF;
	store_set_journaled(estate->store, is_on);
}

/*
 * Saves the current time, the position in the audit log, and the resource counts. 'localhsm report'
 * later uses them to determine what has changed.
 */
static int save_initial_state(struct estate *estate, struct error *err)
{
	struct census census = {NULL, 0};
	struct bytes text = BYTES_INIT;
	int64_t audit = 0;
	int rc = store_audit_last(estate->store, &audit, err);

	if (rc == 0)
		rc = census_take(estate, &census, err);
	bytes_append_format(&text, "%" PRId64 " %" PRId64 "\n", store_now(estate->store), audit);
	census_print(&census, &text);
	if (rc == 0 && bytes_failed(&text))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = store_setting_set(
		    estate->store, journal_before_setting, bytes_text(&text), err);
	census_done(&census);
	bytes_done(&text);
	return rc;
}

int estate_journal_start(struct estate *estate,
    int (*record_keys)(struct estate *estate, struct error *err), struct error *err)
{
	bool is_on = false;
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = estate_setting_flag(estate, journal_setting, &is_on, err);
	if (rc == 0 && !is_on)
		rc = store_journal_clear(estate->store, err);
	if (rc == 0 && !is_on)
		rc = save_initial_state(estate, err);
	if (rc == 0 && !is_on)
		rc = record_keys(estate, err);
	if (rc == 0 && !is_on)
		rc = store_setting_set(estate->store, journal_setting, "true", err);
	rc = estate_finish(estate, rc, err);
	if (rc == 0)
		cache_state(estate, true);
	return rc;
}

int estate_journal_stop(struct estate *estate, struct error *err)
{
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = store_setting_set(estate->store, journal_setting, "false", err);
	if (rc == 0)
		rc = store_trace_end(estate->store, err);
	rc = estate_finish(estate, rc, err);
	if (rc == 0)
		cache_state(estate, false);
	return rc;
}

void estate_journal_look(struct estate *estate)
{
	struct error ignored = ERROR_INIT;
	bool is_on = false;

	if (estate_setting_flag(estate, journal_setting, &is_on, &ignored) == 0)
		cache_state(estate, is_on);
}

/*
 * Loads the setting that says whether commands are being recorded, unless an earlier transaction
 * has already loaded it.
 */
static int load_state_once(struct estate *estate, struct error *err)
{
	return estate->whole->journal == JOURNAL_UNKNOWN ? estate_settle(estate, err) : 0;
}

bool estate_journal_is_on(struct estate *estate)
{
	struct error ignored = ERROR_INIT;

	return load_state_once(estate, &ignored) == 0 && estate->whole->journal == JOURNAL_ON;
}

int64_t journal_new_number(const struct ports *ports)
{
	struct error ignored = ERROR_INIT;
	int64_t number = 0;

	return ports_random(ports, &number, sizeof(number), &ignored) == 0 ? number & INT64_MAX : 0;
}

int64_t estate_journal_begin(struct estate *estate, int64_t number)
{
	return store_set_entry(estate->store, number);
}

static int write_entry(struct estate *estate, struct journal_entry entry, struct error *err)
{
	struct bytes guesses = BYTES_INIT;
	int rc;

	guess_print_recorded(&guesses);
	entry.guesses = bytes_text(&guesses);
	rc = bytes_failed(&guesses) ? error_raise(err, ERR_MEMORY)
				    : store_begin(estate->store, STORE_NO_FLUSH, err);
	if (rc == 0)
		rc = estate_finish(estate, store_journal_add(estate->store, &entry, err), err);
	bytes_done(&guesses);
	return rc;
}

int estate_journal_add(struct estate *estate, const struct journal_entry *entry, struct error *err)
{
	int rc;

	/* If the command timed out waiting for the database lock, don't wait for the lock again. */
	if (entry->error == ERR_ESTATE_BUSY)
		store_stop_waiting(estate->store);
	rc = load_state_once(estate, err);
	if (rc == 0 && estate->whole->journal == JOURNAL_ON)
		rc = write_entry(estate, *entry, err);
	guess_clear_recorded();
	return rc;
}
