/* The estate's clock is the machine's and an offset: whoever rehearses sets it, and it goes on from
 * there. */
#include "estate/private.h"

#include "base/error.h"

#include <stdint.h>

int estate_clock(struct estate *estate, int64_t *now, int64_t *offset, struct error *err)
{
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	*now = store_now(estate->store);
	rc = store_clock_offset(estate->store, offset, err);
	store_end_read(estate->store);
	return rc;
}

/* What lives and what is under way keep the time that they have left: see store_monotonic_now. */
static int move_by(struct estate *estate, int64_t by, struct error *err)
{
	int64_t offset = 0;
	int rc = store_clock_offset(estate->store, &offset, err);

	return rc == 0 ? store_clock_set_offset(estate->store, offset + by, err) : rc;
}

static int move_to(struct estate *estate, int64_t now, int64_t to, struct error *err)
{
	if (to < ESTATE_CLOCK_MIN || to > ESTATE_CLOCK_MAX)
		return error_raisef(err, ERR_LAB, "%s",
		    "The time is out of range. The simulated clock must be between "
		    "2000-01-01T00:00:00Z and 2999-12-31T23:59:59Z");
	return move_by(estate, to - now, err);
}

static int begin_move(struct estate *estate, int64_t *now, struct error *err)
{
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	if (rc == 0)
		*now = store_now(estate->store);
	return rc;
}

int estate_clock_set(struct estate *estate, int64_t to, struct error *err)
{
	int64_t now = 0;
	int rc = begin_move(estate, &now, err);

	if (rc != 0)
		return rc;
	rc = move_to(estate, now, to, err);
	return estate_finish(estate, rc, err);
}

int estate_clock_advance(struct estate *estate, int64_t by, struct error *err)
{
	int64_t now = 0;
	int rc = begin_move(estate, &now, err);

	if (rc != 0)
		return rc;
	/* What is too far to be added is too far to go. */
	rc = move_to(estate, now, by > ESTATE_CLOCK_MAX ? INT64_MAX : now + by, err);
	return estate_finish(estate, rc, err);
}

int estate_clock_reset(struct estate *estate, struct error *err)
{
	int64_t now = 0, offset = 0;
	int rc = begin_move(estate, &now, err);

	if (rc != 0)
		return rc;
	rc = store_clock_offset(estate->store, &offset, err);
	if (rc == 0)
		rc = move_by(estate, -offset, err);
	return estate_finish(estate, rc, err);
}
