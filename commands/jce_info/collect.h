/* Builds the support report that jce_info saves. */
#ifndef LOCALHSM_COMMANDS_JCE_INFO_COLLECT_H
#define LOCALHSM_COMMANDS_JCE_INFO_COLLECT_H

struct bytes;
struct home;

/*
 * Appends the software versions, system information, configuration, and log files to 'out'. If a
 * file can't be read, its section contains the reason instead. Sets 'out->failed' if memory runs
 * out.
 */
void jce_info_collect(const struct home *home, struct bytes *out);

#endif
