/*
 * Declares the differences between older and newer releases (dialects) that affect both Client SDK
 * 3 tools. Each tool also has its own dialect.c.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_DIALECT_H
#define LOCALHSM_COMMANDS_SDK3_DIALECT_H

#include "commands/sdk3/sdk3.h"
#include "localhsm/hsm-user.h"

/* Returns the message that the specified release prints for a return code. */
const char *sdk3_code_text(enum sdk3_dialect dialect, const struct sdk3_code *code);
/* Returns the user type that listUsers prints, such as "CO" or "CU". */
const char *sdk3_listed_type(enum sdk3_dialect dialect, const struct hsm_user *user);
/* Returns the numbers of the attributes that OBJ_ATTR_ALL selects, in output order. */
const uint32_t *sdk3_all_attributes(enum sdk3_dialect dialect, size_t *count);

#endif
