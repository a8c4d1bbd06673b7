/* Declares what the counters and the messages of the production warnings share. */
#ifndef LOCALHSM_HOST_RISK_PRIVATE_H
#define LOCALHSM_HOST_RISK_PRIVATE_H

#include "base/diagnostic.h"

#include <stddef.h>

struct application;

/* The number of identical searches or logins that causes a warning. */
#define RISK_REPEATS 20
/* The number of abandoned sessions or session keys that causes a warning. */
#define RISK_LEAKS 50
/* The number of live session keys that always causes a warning. */
#define RISK_LIVE_KEYS 1000

/* pytest sets this variable to the name of the running test. */
#define CURRENT_TEST_VARIABLE "PYTEST_CURRENT_TEST"

/* What was observed. A withdrawal must repeat the finding exactly. */
struct risk_finding {
	enum risk risk;
	size_t peak;         /* For a leak, the most sessions or keys that existed at once. */
	bool closed_session; /* True if closing the last session caused a harmful logout. */
	char label[256];     /* For a repeated search, the key's label, or "". */
};

/* Sends a warning to 'localhsm run'. 'kind' is DIAGNOSTIC_WARNING or DIAGNOSTIC_WITHDRAWAL. */
void risk_send(const struct application *application, enum diagnostic_kind kind,
    const struct risk_finding *finding);

#endif
