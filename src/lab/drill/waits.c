/*
 * Supports the trial DRILL_WAITS, which finds a missing wait. Lag would make a whole drill several
 * times slower, so only that trial has it, and only if the baseline made an asynchronous call.
 */
#include "lab/drill/private.h"

#include "base/guess.h"
#include "localhsm/estate.h"
#include "localhsm/waits.h"

int waits_learn(struct setup *setup, struct drill *drill, struct error *err)
{
	struct asynchronous_calls calls = {NULL, NULL};
	struct estate *estate = NULL;
	int rc;

	if (setup->has_lag || setup->request->ignores_lag)
		return 0;
	rc = trial_open_estate(setup, 0, &estate, err);
	if (rc == 0)
		rc = api_find_asynchronous_calls(estate, setup->start_time, &calls, err);
	estate_close(estate);
	drill->needs_waits_trial = calls.first != NULL;
	return rc;
}

struct setup waits_adjust_limits(const struct setup *setup, const struct drill_trial *trial)
{
	struct setup adjusted = *setup;

	if (setup->request->limit_seconds == 0 &&
	    (trial->variant == VARIANT_LAG || trial->guess == GUESS_KMS_CONSISTENCY))
		adjusted.limit_ms = BASELINE_LIMIT_MS;
	/* Advancing the clock of an idle command would turn a short sleep into a sufficient wait.
	 */
	if (trial->variant == VARIANT_LAG)
		adjusted.idle_ms = 0;
	return adjusted;
}

int waits_read_pending(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	struct asynchronous_calls calls = {NULL, NULL};
	struct bytes lines = BYTES_INIT;
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_list_pending(estate, &lines, err);
	if (rc == 0)
		rc = api_find_asynchronous_calls(estate, setup->start_time, &calls, err);
	estate_close(estate);
	trial->last_asynchronous_call = calls.last;
	trial->pending = pool_take(setup->pool, &lines);
	return rc;
}
