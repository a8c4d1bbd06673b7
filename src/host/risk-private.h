/* Defines the thresholds of the warnings, which the counters and the messages share. */
#ifndef LOCALHSM_HOST_RISK_PRIVATE_H
#define LOCALHSM_HOST_RISK_PRIVATE_H

/* The number of identical searches or logins that causes a warning. */
#define RISK_REPEATS 20
/* The number of abandoned sessions or session keys that causes a warning. */
#define RISK_LEAKS 50

/* pytest sets this variable to the name of the running test. */
#define CURRENT_TEST_VARIABLE "PYTEST_CURRENT_TEST"

#endif
