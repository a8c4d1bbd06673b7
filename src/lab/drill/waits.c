/*
 * Supports the trial DRILL_WAITS, which finds a missing wait. Lag would make a whole drill several
 * times slower, so only that trial has it, and only if the baseline made an asynchronous call.
 */
#include "lab/drill/private.h"

#include "base/guess.h"
#include "base/text.h"
#include "localhsm/estate.h"
#include "localhsm/waits.h"

#include <stdio.h>
#include <stdlib.h>

/* By default, clients refuse to use a key that is on fewer than this many HSMs. */
#define ACTIVE_HSMS_MIN 2

struct replacements {
	struct pool *pool;
	/* The HSMs that the command created, which excludes automatic replacements. */
	struct drill_names own_hsms;
	const char *early_deletion;
};

static void follow_replacement(void *context, const struct event *event)
{
	struct replacements *seen = context;
	char created[64], deleted[64], count[8];
	unsigned long n_active;

	if (event->type == EVENT_NEW_HSM)
		drill_names_add(seen->pool, &seen->own_hsms, event->text);
	if (event->type != EVENT_EARLY_DELETION ||
	    sscanf(event->text, "%63s %63s %7s", created, deleted, count) != 3)
		return;
	n_active = strtoul(count, NULL, 10);
	if (n_active < ACTIVE_HSMS_MIN &&
	    text_is_among(created, seen->own_hsms.items, seen->own_hsms.count))
		seen->early_deletion = pool_format(seen->pool,
		    "The command deleted the active HSM %s while its new HSM %s was still being "
		    "created. %s",
		    deleted, created,
		    n_active == 0 ? "That left the cluster without an active HSM."
				  : "That left one active HSM, but by default, clients need two to "
				    "use a key.");
}

/* Describes the run's last early deletion that left too few active HSMs, or sets '*text' to NULL.
 */
static int find_early_deletion(
    const struct setup *setup, size_t number, const char **text, struct error *err)
{
	struct replacements seen = {.pool = setup->pool};
	char path[PATH_MAX];
	long offset = 0;
	const int rc = events_read(
	    trial_path(setup, number, TRIAL_EVENTS, path), &offset, follow_replacement, &seen, err);

	*text = seen.early_deletion;
	return rc;
}

int waits_read_lag(const struct setup *setup, size_t number, bool *has_lag, struct error *err)
{
	enum lag_setting lag = LAG_SETTING_NONE;
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_lag_setting(estate, &lag, err);
	estate_close(estate);
	*has_lag = lag != LAG_SETTING_NONE;
	return rc;
}

int waits_learn(struct setup *setup, struct drill *drill, struct error *err)
{
	struct asynchronous_calls calls = {NULL, NULL};
	struct estate *estate = NULL;
	int rc;

	if (setup->request->ignores_lag)
		return 0;
	/* A baseline with lag has tested the waits, but an early deletion doesn't make it fail. */
	if (setup->has_lag) {
		const char *early_deletion = NULL;

		rc = find_early_deletion(setup, 0, &early_deletion, err);
		drill->needs_waits_trial = early_deletion != NULL;
		return rc;
	}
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

int waits_check(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err)
{
	struct asynchronous_calls calls = {NULL, NULL};
	struct pending_operations pending = {.lines = BYTES_INIT};
	struct estate *estate = NULL;
	int rc = trial_open_estate(setup, number, &estate, err);

	if (rc == 0)
		rc = estate_list_pending(estate, &pending, err);
	if (rc == 0)
		rc = api_find_asynchronous_calls(estate, setup->start_time, &calls, err);
	estate_close(estate);
	trial->last_asynchronous_call = calls.last;
	trial->pending = pool_take(setup->pool, &pending.lines);
	return rc == 0 ? find_early_deletion(setup, number, &trial->early_deletion, err) : rc;
}
