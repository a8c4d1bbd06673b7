/*
 * Tests the monotonic clock that is used for expiration times. It must keep advancing at the normal
 * rate when the system clock or the simulated clock is set back.
 */
#include "base/error.h"
#include "store/store.h"
#include "fixed-ports.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SECOND INT64_C(1000000)
#define HOUR (3600 * SECOND)
#define YEAR (HOUR * 24 * 365)

static char home[64];
static struct fixed machine;
static struct ports ports;
static struct store *store;
static struct error err;

#define succeed(call) ck_assert_msg((call) == 0, "%s", err.text)

static void setup(void)
{
	strcpy(home, "/tmp/test-store-clock-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&machine);
	machine.start = 1;
	machine.uptime = 5 * HOUR;
	err = (struct error)ERROR_INIT;
	succeed(store_open(home, true, NULL, &ports, &store, &err));
}

static void teardown(void)
{
	static const char *const names[] = {
	    "estate.db", "estate.db-wal", "estate.db-shm", "estate.key", "estate.lock"};
	char path[96];

	store_close(store);
	for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", home, names[i]);
		(void)unlink(path);
	}
	ck_assert_int_eq(rmdir(home), 0);
}

/* Saves the current time in the database, as each write operation does first. */
static void watch(void)
{
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_clock_watch(store, &err));
	succeed(store_commit(store, &err));
}

static void pass(int64_t time)
{
	machine.now += time;
	machine.uptime += time;
}

static void set_offset(int64_t offset)
{
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_clock_watch(store, &err));
	succeed(store_clock_set_offset(store, offset, &err));
	ck_assert_int_eq(store_now(store), machine.now + offset);
	succeed(store_commit(store, &err));
}

START_TEST(monotonic_time_equals_wall_time_until_a_clock_is_set_back)
{
	const int64_t begin = machine.now;

	ck_assert_int_eq(store_monotonic_now(store), begin);
	watch();
	pass(HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR);
	set_offset(YEAR);
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR + YEAR);
	ck_assert_int_eq(store_shown(store, begin), begin);
}
END_TEST

START_TEST(monotonic_time_survives_setting_the_simulated_clock_back)
{
	const int64_t begin = machine.now;

	set_offset(YEAR);
	pass(HOUR);
	set_offset(0);
	ck_assert_int_eq(store_now(store), begin + HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + YEAR + HOUR);
	set_offset(-YEAR);
	pass(HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + YEAR + 2 * HOUR);
	ck_assert_int_eq(store_shown(store, begin + YEAR), begin + YEAR);
	ck_assert_int_eq(store_shown(store, 0), 0);
	/* Setting the simulated clock forward advances the monotonic clock by the same amount. */
	set_offset(0);
	ck_assert_int_eq(store_monotonic_now(store), begin + 2 * YEAR + 2 * HOUR);
}
END_TEST

START_TEST(monotonic_time_survives_setting_the_system_clock_back)
{
	const int64_t begin = machine.now;

	watch();
	pass(541 * SECOND);
	machine.now -= 23 * HOUR;
	ck_assert_int_eq(store_now(store), begin + 541 * SECOND - 23 * HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + 541 * SECOND);
	watch();
	pass(HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + 541 * SECOND + HOUR);
	/* Correcting the system clock must not make the monotonic clock jump forward. */
	machine.now += 23 * HOUR;
	watch();
	ck_assert_int_eq(store_monotonic_now(store), begin + 541 * SECOND + HOUR);
	ck_assert_int_eq(store_monotonic_now(store), store_now(store));
}
END_TEST

/*
 * Simulates a machine without a battery-backed clock, whose time is wrong until it synchronizes
 * with the network.
 */
START_TEST(monotonic_time_survives_booting_with_a_wrong_clock)
{
	const int64_t begin = machine.now;

	watch();
	pass(HOUR);
	watch();
	machine = (struct fixed){.now = 30 * SECOND, .uptime = 30 * SECOND, .start = 2};
	watch();
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR);
	pass(10 * SECOND);
	watch();
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR + 10 * SECOND);
	machine.now = begin + 24 * HOUR;
	watch();
	ck_assert_int_eq(store_monotonic_now(store), begin + 24 * HOUR);
	/*
	 * Reboot with a wrong clock again, but this time correct the clock during another reboot.
	 */
	machine = (struct fixed){.now = 30 * SECOND, .uptime = 30 * SECOND, .start = 3};
	watch();
	machine = (struct fixed){.now = begin + 48 * HOUR, .uptime = HOUR, .start = 4};
	ck_assert_int_eq(store_monotonic_now(store), begin + 48 * HOUR);
}
END_TEST

/*
 * The database may have been copied from another machine, or be on a shared disk. That machine's
 * uptime must not affect the monotonic clock.
 */
START_TEST(uptime_of_another_machine_is_ignored)
{
	const int64_t begin = machine.now;

	watch();
	machine.uptime += YEAR;
	machine.start = 2;
	ck_assert_int_eq(store_monotonic_now(store), begin);
	watch();
	pass(HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR);
}
END_TEST

START_TEST(without_uptime_monotonic_time_pauses_until_the_clock_catches_up)
{
	const int64_t begin = machine.now;

	machine.start = 0;
	watch();
	pass(HOUR);
	watch();
	machine.now -= 23 * HOUR;
	ck_assert_int_eq(store_monotonic_now(store), begin + HOUR);
	watch();
	pass(24 * HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + 2 * HOUR);
}
END_TEST

START_TEST(overdue_task_sees_the_time_at_which_it_was_due)
{
	const int64_t begin = machine.now;

	set_offset(YEAR);
	set_offset(0);
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	store_pretend_now(store, begin + YEAR - HOUR);
	ck_assert_int_eq(store_now(store), begin - HOUR);
	ck_assert_int_eq(store_monotonic_now(store), begin + YEAR - HOUR);
	store_pretend_now(store, INT64_MIN);
	ck_assert_int_eq(store_now(store), begin);
	succeed(store_commit(store, &err));
}
END_TEST

START_TEST(total_clock_rollback_is_limited)
{
	int rc = 0;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	for (int i = 0; rc == 0 && i < 1000; i++) {
		succeed(store_clock_set_offset(store, 900 * YEAR, &err));
		rc = store_clock_set_offset(store, 0, &err);
	}
	ck_assert_int_eq(rc, ERR_LAB);
	ck_assert_int_gt(store_monotonic_now(store), machine.now);
	succeed(store_commit(store, &err));
}
END_TEST

static int64_t stamp(int64_t ahead)
{
	int64_t monotonic = 0;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_clock_watch(store, &err));
	succeed(store_stamp(store, ahead, &monotonic, &err));
	succeed(store_commit(store, &err));
	return monotonic;
}

/*
 * Recorded dates must not change when a clock is reset. The uptime is frozen, so clients with
 * different system clocks can get the same value from store_monotonic_now().
 */
START_TEST(recorded_dates_do_not_change_when_clocks_are_reset)
{
	static const int64_t errors[] = {0, 2 * HOUR, 0, -HOUR, 2 * HOUR};
	static const int64_t offsets[] = {0, YEAR, 0, -YEAR};
	static const int64_t aheads[] = {0, 2 * HOUR, -YEAR};
	const int64_t begin = machine.now;
	int64_t monotonic[60], dates[60];

	for (size_t i = 0; i < ARRAY_LENGTH(monotonic); i++) {
		int64_t ahead = aheads[i % 3];

		machine.now = begin + errors[i % 5];
		set_offset(offsets[i / 15]);
		dates[i] = store_now(store) + ahead;
		monotonic[i] = stamp(ahead);
		ck_assert(ahead <= 0 || monotonic[i] <= store_monotonic_now(store) + ahead);
		for (size_t j = 0; j <= i; j++)
			ck_assert_int_eq(store_shown(store, monotonic[j]), dates[j]);
	}
}
END_TEST

START_TEST(dates_survive_a_clock_rollback_by_an_earlier_release)
{
	const int64_t begin = machine.now;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_setting_set(store, "clock-mark", "3600000000 0 0 0", &err));
	succeed(store_commit(store, &err));
	ck_assert_int_eq(store_shown(store, begin), begin - HOUR);
	set_offset(-YEAR);
	ck_assert_int_eq(store_shown(store, begin), begin - HOUR);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store-clock");
	TCase *tests = tcase_create("store-clock");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_set_timeout(tests, 60);
	tcase_add_test(tests, monotonic_time_equals_wall_time_until_a_clock_is_set_back);
	tcase_add_test(tests, monotonic_time_survives_setting_the_simulated_clock_back);
	tcase_add_test(tests, monotonic_time_survives_setting_the_system_clock_back);
	tcase_add_test(tests, monotonic_time_survives_booting_with_a_wrong_clock);
	tcase_add_test(tests, uptime_of_another_machine_is_ignored);
	tcase_add_test(tests, without_uptime_monotonic_time_pauses_until_the_clock_catches_up);
	tcase_add_test(tests, overdue_task_sees_the_time_at_which_it_was_due);
	tcase_add_test(tests, total_clock_rollback_is_limited);
	tcase_add_test(tests, recorded_dates_do_not_change_when_clocks_are_reset);
	tcase_add_test(tests, dates_survive_a_clock_rollback_by_an_earlier_release);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
