/* Declares the wrapping code that wrapKey shares with the commands that export plaintext keys. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_H

#include "commands/sdk3/key_mgmt_util/options.h"

#define IV_OPTION TEXT_OPTION("i", "IV", "the IV of AES key wrap: 16 hexadecimal digits", 0)

/*
 * Wraps the key that -k specifies with the key that -w specifies, and passes the result to the
 * callback in 'keeper'.
 */
MUST_CHECK int kmu_wrap(const struct kmu_app *app, const struct args *args,
    const struct wrap_parameters *parameters, const struct wrap_keeper *keeper, struct error *err);

#endif
