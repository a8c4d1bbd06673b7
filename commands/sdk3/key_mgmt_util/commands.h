/* The commands of key_mgmt_util. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_COMMANDS_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_COMMANDS_H

#include "cli/command.h"

extern const struct command kmu_aes_wrap;
extern const struct command kmu_approve_token;
extern const struct command kmu_create_public;
extern const struct command kmu_delete_key;
extern const struct command kmu_delete_token;
extern const struct command kmu_error_text;
extern const struct command kmu_export_private;
extern const struct command kmu_export_public;
extern const struct command kmu_export_secret;
extern const struct command kmu_extract_masked;
extern const struct command kmu_find_key;
extern const struct command kmu_find_single_key;
extern const struct command kmu_gen_dsa;
extern const struct command kmu_gen_ecc;
extern const struct command kmu_gen_pbe_key;
extern const struct command kmu_gen_rsa;
extern const struct command kmu_gen_sym_key;
extern const struct command kmu_get_attribute;
extern const struct command kmu_get_cert;
extern const struct command kmu_get_fake_pem;
extern const struct command kmu_get_hsm_info;
extern const struct command kmu_get_key_info;
extern const struct command kmu_get_partition_info;
extern const struct command kmu_get_token;
extern const struct command kmu_import_private;
extern const struct command kmu_import_public;
extern const struct command kmu_import_secret;
extern const struct command kmu_insert_masked;
extern const struct command kmu_is_fake_pem;
extern const struct command kmu_list_attributes;
extern const struct command kmu_list_curves;
extern const struct command kmu_list_tokens;
extern const struct command kmu_list_users;
extern const struct command kmu_login;
extern const struct command kmu_login_status;
extern const struct command kmu_logout;
extern const struct command kmu_set_attribute;
extern const struct command kmu_sign;
extern const struct command kmu_unwrap_key;
extern const struct command kmu_verify;
extern const struct command kmu_wrap_key;

#endif
