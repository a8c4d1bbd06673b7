/* What Amazon CloudWatch shows of HSMs, under its names. */
#ifndef LOCALHSM_HSM_METRICS_H
#define LOCALHSM_HSM_METRICS_H

#include "base/attributes.h"

struct bytes;
struct error;
struct estate;

/*
 * Appends the metrics of the HSMs of all regions in the text format of OpenMetrics 1.0, which
 * Prometheus reads. What is not simulated is 0: temperature and traffic.
 */
MUST_CHECK int estate_metrics(struct estate *estate, struct bytes *text, struct error *err);

#endif
