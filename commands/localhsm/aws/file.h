/*
 * Loads parameter values from files as the AWS CLI does, with file:// for text and fileb:// for
 * binary data.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_FILE_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_FILE_H

#include "base/attributes.h"

struct bytes;
struct error;

/*
 * Sets '*text' to the file's contents if 'word' is a file:// URL, and otherwise to a copy of
 * 'word'. The caller must free '*text'.
 *
 * Returns ERR_USAGE for an unreadable file, and for a fileb:// URL, which only binary parameters
 * accept. Error messages use the option name 'flag', such as "--signed-cert", and the API parameter
 * name 'member', such as "SignedCert".
 */
MUST_CHECK int parameter_load(
    const char *flag, const char *member, const char *word, char **text, struct error *err);
/*
 * Appends the contents of the file that a fileb:// URL names. Returns ERR_USAGE if the file can't
 * be read.
 */
MUST_CHECK int parameter_load_bytes(
    const char *flag, const char *url, struct bytes *contents, struct error *err);

#endif
