/*
 * Implements the two simulated clocks.
 *
 * The wall clock, store_now(), is the time that users see. It can be set back, as the system clock
 * can. The monotonic clock, store_monotonic_now(), advances with the wall clock but never goes
 * backward. Lifetimes use the monotonic clock, so setting the time back doesn't extend them.
 *
 * The monotonic clock also stands still inside a snapshot, while the wall clock keeps running. Such
 * a pause is stored as a negative setback.
 */
#include "store/private.h"

#include "base/time.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * A clock offset of more than 1,000 years is ignored as invalid, which keeps time arithmetic from
 * overflowing.
 */
#define OFFSET_MAX (INT64_C(1000) * 366 * USEC_PER_DAY)
/* Limit on the total amount by which the clock can be set back. */
#define SETBACK_MAX (100 * OFFSET_MAX)
/*
 * We detect that the system clock was set back by comparing it with the uptime. Differences of up
 * to SLACK are ignored, because the uptime is rounded to seconds.
 */
#define SLACK (2 * USEC_PER_SEC)
/*
 * How often the current time is saved in the database. If the machine reboots and its clock is
 * wrong, the simulated time resumes from the saved value.
 */
#define MARK_PERIOD (60 * USEC_PER_SEC)

static const char offset_setting[] = "clock-offset-us";
static const char mark_setting[] = "clock-mark";

static int read_mark(struct store *store, struct clock_mark *mark, bool *found, struct error *err)
{
	char *text = NULL, *at;
	int rc = store_setting_get(store, mark_setting, &text, err);

	*mark = (struct clock_mark){0};
	*found = !rc && text;
	if (*found) {
		mark->setback = strtoll(text, &at, 10);
		mark->machine = strtoll(at, &at, 10);
		mark->uptime = strtoll(at, &at, 10);
		mark->boot_id = strtoull(at, &at, 16);
	}
	free(text);
	return rc;
}

static int write_mark(struct store *store, const struct clock_mark *mark, struct error *err)
{
	char text[96];

	(void)snprintf(text, sizeof(text), "%" PRId64 " %" PRId64 " %" PRId64 " %" PRIx64,
	    mark->setback, mark->machine, mark->uptime, mark->boot_id);
	return store_setting_set(store, mark_setting, text, err);
}

int store_clock_offset(struct store *store, int64_t *offset, struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(store, offset_setting, &text, err);
	long long set = !rc && text ? strtoll(text, NULL, 10) : 0;

	free(text);
	*offset = set > OFFSET_MAX || set < -OFFSET_MAX ? 0 : set;
	return rc;
}

void clock_invalidate(struct store *store)
{
	store->now_is_known = store->machine_is_known = false;
}

/*
 * Reads the system time and uptime, once per transaction. With a shared database, all hosts use the
 * database server's clock.
 */
static void read_system_clock(struct store *store)
{
	const struct ports *ports = store->ports;
	struct clock_mark *host = &store->host;

	if (store->machine_is_known)
		return;
	if (!ports->uptime || !ports->uptime(ports->context, &host->uptime, &host->boot_id))
		*host = (struct clock_mark){.boot_id = 0};
	if (db_now(store->db, &store->machine_now)) {
		/*
		 * We detect clock changes by comparing the wall-clock time with the uptime. A
		 * database server's uptime would jump after a failover, so substitute its
		 * wall-clock time for the uptime.
		 */
		store->machine = (struct clock_mark){.uptime = store->machine_now, .boot_id = 1};
	} else {
		store->machine = *host;
		store->machine_now = ports->now(ports->context);
	}
	store->machine_is_known = store->state != STORE_IDLE;
}

/*
 * Reads the system clock, and corrects the reading if the clock was set back. Stores the
 * uncorrected time in *real.
 *
 * The corrected time is the last saved reading ('mark') plus the increase in system uptime since
 * that reading. If the machine has rebooted since then, the saved reading is used as is.
 */
static struct clock_mark current_mark(
    struct store *store, const struct clock_mark *mark, bool found, int64_t *real)
{
	int64_t expected = mark->machine;
	struct clock_mark now;

	read_system_clock(store);
	*real = store->machine_now;
	now = store->machine;
	now.setback = mark->setback;
	if (now.boot_id != 0 && now.boot_id == mark->boot_id && now.uptime > mark->uptime)
		expected += now.uptime - mark->uptime;
	now.machine = found && expected - *real > SLACK ? expected : *real;
	return now;
}

static bool is_outdated(const struct clock_mark *mark, const struct clock_mark *now)
{
	int64_t passed = now->uptime - mark->uptime;

	if (now->boot_id == 0)
		return now->machine != mark->machine;
	return now->boot_id != mark->boot_id || passed < 0 || passed > MARK_PERIOD ||
	       now->machine - mark->machine > passed + SLACK;
}

int store_clock_watch(struct store *store, struct error *err)
{
	struct clock_settings *clock = &store->clock;
	struct clock_mark now;
	int64_t real;
	int rc = 0;

	assert(store->state == STORE_WRITING);
	if (!store_is_unchanged(store, &clock->cache_mark))
		rc = read_mark(store, &clock->mark, &clock->has_mark, err);
	if (rc)
		return rc;
	now = current_mark(store, &clock->mark, clock->has_mark, &real);
	return !clock->has_mark || is_outdated(&clock->mark, &now) ? write_mark(store, &now, err)
								   : 0;
}

/*
 * Loads the clock settings unless they are cached. An unreadable setting is treated as unset,
 * because a later database access will report the error.
 */
static void read_settings(struct store *store, struct clock_settings *clock)
{
	struct error ignored = ERROR_INIT;
	bool failed;

	if (store_is_unchanged(store, &clock->cache_mark))
		return;
	failed = store_clock_offset(store, &clock->offset, &ignored) != 0;
	failed = read_mark(store, &clock->mark, &clock->has_mark, &ignored) != 0 || failed;
	if (failed)
		clock->cache_mark.is_filled = false;
}

static void update_now(struct store *store)
{
	struct clock_settings *clock = &store->clock;
	struct clock_mark now;
	int64_t real = 0;

	if (store->now_is_known)
		return;
	read_settings(store, clock);
	now = current_mark(store, &clock->mark, clock->has_mark, &real);
	store->now = real + clock->offset;
	store->clock_skew = now.machine - real + now.setback;
	store->now_is_known = store->state != STORE_IDLE;
}

int store_clock_set_offset(struct store *store, int64_t offset, struct error *err)
{
	struct clock_mark mark, now;
	int64_t before = 0, real;
	bool found = false;
	char text[24];
	int rc = store_clock_offset(store, &before, err);

	assert(store->state == STORE_WRITING);
	if (!rc)
		rc = date_freeze_default(store, err);
	if (!rc)
		rc = read_mark(store, &mark, &found, err);
	if (rc)
		return rc;
	now = current_mark(store, &mark, found, &real);
	if (offset < before)
		now.setback += before - offset;
	if (now.setback > SETBACK_MAX)
		return error_raisef(err, ERR_LAB,
		    "The clock can't be set back any further. The limit is a total of 100,000 "
		    "years for each estate");
	rc = write_mark(store, &now, err);
	(void)snprintf(text, sizeof(text), "%" PRId64, offset);
	store->now_is_known = false;
	return rc ? rc : store_setting_set(store, offset_setting, text, err);
}

int store_clock_last_seen(struct store *store, int64_t *monotonic, struct error *err)
{
	struct clock_mark mark;
	int64_t offset = 0;
	bool found = false;
	int rc = store_clock_offset(store, &offset, err);

	if (!rc)
		rc = read_mark(store, &mark, &found, err);
	/* Changes can be up to MARK_PERIOD newer than the mark, and must not lie in the future. */
	if (!rc)
		*monotonic = found ? mark.machine + mark.setback + offset + MARK_PERIOD : 0;
	return rc;
}

int store_clock_resume(struct store *store, int64_t monotonic, struct error *err)
{
	struct clock_mark now;
	int rc;

	assert(store->state == STORE_WRITING);
	if (monotonic <= 0 || monotonic > SETBACK_MAX)
		return 0;
	update_now(store);
	now = store->machine;
	now.machine = store->machine_now;
	now.setback = monotonic - store->now;
	/* After a pause, each new date needs its own row (see date.c), so ignore a tiny one. */
	if (llabs(now.setback - store->clock.mark.setback) <= SLACK)
		return 0;
	rc = date_freeze_default(store, err);
	store->now_is_known = false;
	return rc ? rc : write_mark(store, &now, err);
}

void store_pretend_now(struct store *store, int64_t monotonic)
{
	assert(store->state == STORE_WRITING);
	store->now_is_known = false;
	if (monotonic == INT64_MIN)
		return;
	update_now(store);
	store->now = monotonic - store->clock_skew;
}

int64_t store_now(struct store *store)
{
	update_now(store);
	return store->now;
}

int64_t store_monotonic_now(struct store *store)
{
	update_now(store);
	return store->now + store->clock_skew;
}

int64_t clock_total_setback(struct store *store)
{
	update_now(store);
	return store->clock.mark.setback;
}
