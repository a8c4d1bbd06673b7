/*
 * Drills a service. Each scenario involves these processes:
 *
 *   worker -> localhsm run -> supervisor -> keeper -> the service
 *                                        -> sh, for each request
 *
 * The worker and 'localhsm run' isolate the trial, as they do for a script. The supervisor is
 * 'localhsm drill' itself, which runs inside that isolation so that it shares the service's network
 * and files. It plays the scenario, and leaves the result in the trial's directory.
 */
#ifndef LOCALHSM_LAB_DRILL_SERVICE_H
#define LOCALHSM_LAB_DRILL_SERVICE_H

#include "lab/drill/private.h"

/*
 * Adds the scenarios to 'drill', and replaces the request in 'setup' with one whose command is the
 * supervisor. Call this before isolation_begin(). Fails with ERR_RUN for an unknown name in --only.
 */
MUST_CHECK int service_prepare(struct setup *setup, struct drill *drill, struct error *err);
/* Runs one scenario in a worker process. */
MUST_CHECK int service_execute(
    const struct setup *setup, size_t number, struct drill_trial *trial, struct error *err);
/*
 * Fails with ERR_RUN if the service couldn't be tested in a scenario that has run. The output of
 * the service and of the request is then appended to 'explanation'.
 */
MUST_CHECK int service_check_tested(const struct setup *setup, const struct drill *drill,
    struct bytes *explanation, struct error *err);

#endif
