/* Exports HSM metrics under the same names that Amazon CloudWatch uses. */
#ifndef LOCALHSM_HSM_METRICS_H
#define LOCALHSM_HSM_METRICS_H

#include "base/attributes.h"

struct bytes;
struct error;
struct estate;

/*
 * Appends the metrics of the HSMs in all Regions, in the OpenMetrics 1.0 text format that
 * Prometheus reads. Temperature and network traffic aren't simulated, and are always 0.
 */
MUST_CHECK int estate_metrics(struct estate *estate, struct bytes *text, struct error *err);

#endif
