/*
 * Detects that the command of 'localhsm run' looked only in the wrong Regions. That is the case if
 * it looked for resources only in Regions that have none, while another Region has some.
 *
 * The API log can't answer this question, because it can omit read-only calls, and it includes the
 * calls of other commands. Instead, each request leaves an empty marker file next to the run's
 * diagnostics file. The number of markers doesn't grow with the number of requests.
 */
#ifndef LOCALHSM_WRONG_REGION_H
#define LOCALHSM_WRONG_REGION_H

struct bytes;
struct estate;
struct trail_call;

/*
 * Records a finished request to the Region of 'estate'. Call this outside a transaction. It does
 * nothing outside 'localhsm run'.
 */
void wrong_region_record(struct estate *estate, const struct trail_call *call);
/* Returns true if the command looked for resources, but never in a Region that had some. */
bool wrong_region_is_suspected(void);
/*
 * Confirms that suspicion after the command has exited, and appends sentences that name the Regions
 * and the fix. Appends nothing if the suspicion is wrong, or if the estate can't be read.
 * 'has_temporary_cluster' is true if 'localhsm run --crypto-user' created the estate's cluster.
 */
void wrong_region_explain(struct estate *estate, bool has_temporary_cluster, struct bytes *text);

#endif
