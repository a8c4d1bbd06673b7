/*
 * Sends the warning 'doubtful-request' to 'localhsm run', once in each process for each leniency.
 * The argument 'id' is an enum leniency_id. Both functions are thread-safe.
 */
#ifndef LOCALHSM_HOST_DOUBTFUL_H
#define LOCALHSM_HOST_DOUBTFUL_H

void doubtful_report(unsigned id);
/* Cancels this process's warning, if any, because the process would also pass in strict mode. */
void doubtful_withdraw(unsigned id);

#endif
