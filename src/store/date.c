/*
 * Converts between stored timestamps and the dates that users see, such as a key's creation date.
 *
 * Timestamps come from a monotonic clock, and dates come from the wall clock. The difference
 * between the two clocks is called the skew, and it grows whenever the wall clock is set back. A
 * displayed date must never change, so we record the skew that applied when each timestamp was
 * created.
 *
 * Most timestamps share a default skew, which is saved once in the settings table. A timestamp that
 * has a different skew gets its own row in that table. This can happen if a client's clock is
 * wrong.
 */
#include "store/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define NAME_SIZE 40
#define NO_SKEW INT64_MIN

static const char default_setting[] = "date-skew";

static const char *setting_of(int64_t monotonic, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, "%s-%" PRId64, default_setting, monotonic);
	return name;
}

/*
 * Reads a saved clock skew (monotonic time minus wall-clock time) from the setting 'name'. Sets
 * *skew to NO_SKEW if the setting doesn't exist.
 */
static int read_skew(struct store *store, const char *name, int64_t *skew, struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(store, name, &text, err);

	*skew = text ? strtoll(text, NULL, 10) : NO_SKEW;
	free(text);
	return rc;
}

static int write_skew(struct store *store, const char *name, int64_t skew, struct error *err)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%" PRId64, skew);
	return store_setting_set(store, name, text, err);
}

int date_freeze_default(struct store *store, struct error *err)
{
	int64_t skew;
	int rc = read_skew(store, default_setting, &skew, err);

	if (rc != 0 || skew != NO_SKEW)
		return rc;
	return write_skew(store, default_setting, clock_total_setback(store), err);
}

/*
 * Finds a timestamp near *monotonic that can represent 'date', saves that mapping, and stores the
 * timestamp in *monotonic.
 *
 * Each timestamp maps to only one displayed date, so we search in increments of 'step' microseconds
 * until we find one that isn't mapped to another date. We skip the original timestamp, because
 * another client might be using it.
 */
static int assign_timestamp(
    struct store *store, int64_t date, int step, int64_t *monotonic, struct error *err)
{
	char name[NAME_SIZE];
	int64_t skew;
	int rc;

	do {
		*monotonic += step;
		rc = read_skew(store, setting_of(*monotonic, name), &skew, err);
	} while (rc == 0 && skew != NO_SKEW && skew != *monotonic - date);
	return rc == 0 ? write_skew(store, name, *monotonic - date, err) : rc;
}

int store_stamp(struct store *store, int64_t ahead, int64_t *monotonic, struct error *err)
{
	int64_t date = store_now(store) + ahead;
	int rc = date_freeze_default(store, err);

	*monotonic = store_monotonic_now(store) + ahead;
	if (rc != 0 || store_shown(store, *monotonic) == date)
		return rc;
	/*
	 * This timestamp would be displayed as the wrong date, so pick a nearby one for the correct
	 * date. For a deadline, pick an earlier timestamp, so that the deadline is never late. For
	 * a creation time, pick a later one, which preserves the creation order.
	 */
	return assign_timestamp(store, date, ahead > 0 ? -1 : 1, monotonic, err);
}

/* Read errors are ignored here. A setting that can't be read is treated as missing. */
int64_t store_shown(struct store *store, int64_t monotonic)
{
	struct error ignored = ERROR_INIT;
	char name[NAME_SIZE];
	int64_t skew;

	if (monotonic == 0)
		return 0;
	(void)read_skew(store, setting_of(monotonic, name), &skew, &ignored);
	if (skew == NO_SKEW)
		(void)read_skew(store, default_setting, &skew, &ignored);
	return monotonic - (skew != NO_SKEW ? skew : clock_total_setback(store));
}
