/*
 * Detects that the command of 'localhsm run' looked only in the wrong Regions. That is the case if
 * all of its API requests went to Regions without resources, while another Region has some.
 *
 * The API log can't answer this question, because it can omit read-only calls, and it includes the
 * calls of other commands. Instead, each request leaves an empty marker file next to the run's
 * diagnostics file. The number of markers doesn't grow with the number of requests.
 */
#ifndef LOCALHSM_WRONG_REGION_H
#define LOCALHSM_WRONG_REGION_H

#include <stdbool.h>

struct bytes;
struct estate;

/*
 * Records a finished request to the Region of 'estate'. Call this outside a transaction. It does
 * nothing outside 'localhsm run'.
 */
void wrong_region_record(struct estate *estate, bool has_made_change);
/* Returns true if there were requests, and none of them went to a Region that had resources. */
bool wrong_region_is_suspected(void);
/*
 * Confirms that suspicion after the command has exited, and appends sentences that name the Regions
 * and the fix. Appends nothing if the suspicion is wrong, or if the estate can't be read.
 */
void wrong_region_explain(struct estate *estate, struct bytes *text);

#endif
