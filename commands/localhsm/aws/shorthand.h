/*
 * Parses the AWS CLI's shorthand syntax for structures and maps, such as "Key=team,Value=payments".
 * Values can be lists, as in "clusterIds=a,b,states=[ACTIVE]", or nested structures, as in
 * "a={b=c}".
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_SHORTHAND_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_SHORTHAND_H

#include "base/attributes.h"

struct bytes;
struct error;

/*
 * Converts AWS CLI shorthand syntax to a JSON object, and appends the object to 'out'. If 'lists'
 * is true, every value is a list, so a=b means a=[b]. For a syntax error, returns ERR_USAGE with
 * the AWS CLI's message. 'flag' is the option name to show in that message.
 */
MUST_CHECK int shorthand_read(
    const char *flag, const char *text, bool lists, struct bytes *out, struct error *err);

#endif
