/*
 * The shorthand in which AWS CLI takes structures and maps: Key=team,Value=payments, or with lists
 * clusterIds=a,b,states=[ACTIVE], or nested a={b=c}.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_SHORTHAND_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_SHORTHAND_H

#include "base/attributes.h"

#include <stdbool.h>

struct bytes;
struct error;

/*
 * Appends what text means as a JSON object. lists: its members are lists, so that a=b means a=[b].
 * flag ("--filters") is for errors: ERR_USAGE, in AWS CLI's words.
 */
MUST_CHECK int shorthand_read(
    const char *flag, const char *text, bool lists, struct bytes *out, struct error *err);

#endif
