/* How long what the control plane does takes: no time, unless the setting lag says realistic. */
#include "estate/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "base/time.h"
#include "localhsm/estate.h"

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
    [LAG_KMS_TRANSITION] = 10 * USEC_PER_SEC,
    [LAG_KMS_ROTATION] = 60 * USEC_PER_SEC,
};

static bool is_measured(enum lag lag)
{
	return lag == LAG_CLUSTER_ACTIVATE || lag == LAG_HSM_CREATE || lag == LAG_HSM_SNAPSHOT ||
	       lag == LAG_HSM_DELETE;
}

int64_t estate_lag_realistic(enum lag lag)
{
	return realistic[lag];
}

int estate_lag(struct estate *estate, enum lag lag, int64_t *lasts, struct error *err)
{
	char *setting = NULL;
	int rc = store_setting_get(estate->store, "lag", &setting, err);

	if (rc != 0)
		return rc;
	*lasts = !estate->whole->skips_lag && setting && strcmp(setting, "realistic") == 0
		     ? realistic[lag]
		     : 0;
	if (*lasts > 0 && !is_measured(lag) && !guess_holds_for_service(GUESS_DELAYS))
		*lasts *= 3;
	free(setting);
	return 0;
}

int estate_classic_lag(struct estate *estate, bool is_deletion, int64_t *lasts, struct error *err)
{
	const struct change_note note = {
	    is_deletion ? CHANGE_CLASSIC_DELETION : CHANGE_CLASSIC_SETUP, NULL, "", 0};
	int rc = estate_note_change(estate, &note, err);

	return rc != 0 ? rc
		       : estate_lag(
			     estate, is_deletion ? LAG_HSM_DELETE : LAG_CLASSIC_SETUP, lasts, err);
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
