/* Decides how long each asynchronous operation takes, which depends on the 'lag' setting. */
#include "estate/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "base/time.h"
#include "localhsm/estate.h"
#include "localhsm/waits.h"

#include <stdlib.h>
#include <string.h>

static const int64_t realistic[] = {
    [LAG_CLUSTER_CREATE] = 30 * USEC_PER_SEC,
    [LAG_CLUSTER_INITIALIZE] = 180 * USEC_PER_SEC,
    [LAG_CLUSTER_ACTIVATE] = 80 * USEC_PER_SEC,
    [LAG_CLUSTER_DELETE] = 60 * USEC_PER_SEC,
    [LAG_HSM_CREATE] = 313 * USEC_PER_SEC,
    [LAG_HSM_SNAPSHOT] = 49 * USEC_PER_SEC,
    [LAG_HSM_DELETE] = 120 * USEC_PER_SEC,
    [LAG_BACKUP] = 60 * USEC_PER_SEC,
    [LAG_HSM_MODIFY] = 1800 * USEC_PER_SEC,
    [LAG_CLASSIC_SETUP] = 900 * USEC_PER_SEC,
    [LAG_CLASSIC_DELETE] = 120 * USEC_PER_SEC,
    [LAG_KMS_TRANSITION] = 10 * USEC_PER_SEC,
    [LAG_KMS_ROTATION] = 60 * USEC_PER_SEC,
    [LAG_KEY_STORE_CONNECT] = 300 * USEC_PER_SEC,
    [LAG_KEY_STORE_DISCONNECT] = 60 * USEC_PER_SEC,
};

static bool is_measured(enum lag lag)
{
	return lag == LAG_CLUSTER_ACTIVATE || lag == LAG_HSM_CREATE || lag == LAG_HSM_SNAPSHOT ||
	       lag == LAG_HSM_DELETE || lag == LAG_CLASSIC_DELETE;
}

int64_t estate_lag_realistic(enum lag lag)
{
	return realistic[lag];
}

int64_t estate_lag_short(enum lag lag)
{
	/* Short lag leaves out CloudHSM Classic. */
	if (lag == LAG_CLASSIC_SETUP || lag == LAG_CLASSIC_DELETE)
		return 0;
	/* AWS doesn't promise that a new HSM gets a user who is created just after CreateHsm. */
	if (lag == LAG_HSM_SNAPSHOT)
		return 0;
	/* Polls don't speed up a rotation, so a script waits for all of this time. */
	if (lag == LAG_KMS_ROTATION)
		return 10 * USEC_PER_SEC;
	return realistic[lag] < SHORT_LAG ? realistic[lag] : SHORT_LAG;
}

bool lag_is_short(enum lag_setting setting)
{
	return setting == LAG_SETTING_UNSET || setting == LAG_SETTING_SHORT;
}

int estate_lag_setting(struct estate *estate, enum lag_setting *setting, struct error *err)
{
	char *text = NULL;
	const int rc = store_setting_get(estate->store, "lag", &text, err);

	if (rc != 0)
		return rc;
	if (!text)
		*setting = LAG_SETTING_UNSET;
	else if (strcmp(text, "short") == 0)
		*setting = LAG_SETTING_SHORT;
	else
		*setting = strcmp(text, "realistic") == 0 ? LAG_SETTING_REALISTIC : LAG_SETTING_NONE;
	free(text);
	return 0;
}

int estate_lag(struct estate *estate, enum lag lag, int64_t *lasts, struct error *err)
{
	enum lag_setting setting = LAG_SETTING_UNSET;
	const int rc = estate_lag_setting(estate, &setting, err);

	*lasts = 0;
	if (rc != 0 || estate->whole->skips_lag)
		return rc;
	if (setting == LAG_SETTING_REALISTIC) {
		*lasts = realistic[lag];
		if (!is_measured(lag) && !guess_holds_for_service(GUESS_DELAYS))
			*lasts *= 3;
	} else if (lag_is_short(setting) && !estate->whole->is_running_tasks) {
		/*
		 * What a task starts, such as a new HSM's backup or the next step of a migration,
		 * takes no time. Otherwise, it would outlast the operation's third poll.
		 */
		*lasts = estate_lag_short(lag);
	}
	return 0;
}

int estate_classic_lag(struct estate *estate, bool is_deletion, int64_t *lasts, struct error *err)
{
	const struct change_note note = {
	    is_deletion ? CHANGE_CLASSIC_DELETION : CHANGE_CLASSIC_SETUP, NULL, "", 0};
	int rc = estate_note_change(estate, &note, err);

	return rc != 0 ? rc
		       : estate_lag(
			     estate, is_deletion ? LAG_CLASSIC_DELETE : LAG_CLASSIC_SETUP, lasts, err);
}

int estate_kms_lag(struct estate *estate, int64_t *lasts, struct error *err)
{
	return estate_lag(estate, LAG_KMS_TRANSITION, lasts, err);
}

int estate_kms_rotation_lag(struct estate *estate, int64_t *duration, struct error *err)
{
	return estate_lag(estate, LAG_KMS_ROTATION, duration, err);
}

int estate_after(struct estate *estate, enum lag lag, enum task_kind kind, const char *resource_id,
    struct error *err)
{
	int64_t lasts = 0;
	int rc = estate_lag(estate, lag, &lasts, err);

	return rc != 0 ? rc
		       : store_task_put(estate->store, kind, resource_id,
			     store_monotonic_now(estate->store) + lasts, err);
}

int estate_delay_key_store(
    struct estate *estate, const char *id, bool is_connecting, struct error *err)
{
	int64_t lasts = 0;
	const int rc = estate_lag(
	    estate, is_connecting ? LAG_KEY_STORE_CONNECT : LAG_KEY_STORE_DISCONNECT, &lasts, err);

	if (rc != 0)
		return rc;
	return lasts == 0 ? store_task_drop(estate->store, id, err)
			  : store_task_put(estate->store, TASK_KEY_STORE_READY, id,
				store_monotonic_now(estate->store) + lasts, err);
}
