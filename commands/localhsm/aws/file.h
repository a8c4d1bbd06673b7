/* Values that AWS CLI takes out of files: file:// and the path of a text, fileb:// and that of
 * bytes. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_FILE_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_FILE_H

#include "base/attributes.h"

struct bytes;
struct error;

/*
 * The value that word stands for: what is in the file, or word itself. flag ("--signed-cert") and
 * member, the parameter's name in the API ("SignedCert"), are for errors. ERR_USAGE, in AWS CLI's
 * words, also for bytes, which only a blob takes. The caller frees *text.
 */
MUST_CHECK int parameter_load(
    const char *flag, const char *member, const char *word, char **text, struct error *err);
/* Appends the bytes of the file that url, "fileb://…", names. ERR_USAGE */
MUST_CHECK int parameter_load_bytes(
    const char *flag, const char *url, struct bytes *contents, struct error *err);

#endif
