/*
 * Defines the error messages, user types, and attribute lists that differ between older and newer
 * releases of Client SDK 3.
 */
#include "commands/sdk3/dialect.h"

#include "commands/sdk3/hsm.h"

const char *sdk3_code_text(enum sdk3_dialect dialect, const struct sdk3_code *code)
{
	if (dialect == SDK3_LATE && code == sdk3_code_of(ERR_USER_EXISTS))
		return "This user is already created";
	if (dialect == SDK3_LATE && sdk3_code_is_generic(code))
		return "Invalid input data/params";
	return code->text;
}

const char *sdk3_listed_type(enum sdk3_dialect dialect, const struct hsm_user *user)
{
	return dialect == SDK3_LATE && user->role == ROLE_ADMIN ? "CO" : sdk3_user_type(user);
}

#define EARLY_ATTRIBUTES                                                                           \
	0, 256, 1, 2, 260, 261, 262, 263, 264, 266, 355, 259, 354, 3, 258, 353, 371, 288, 289, 290

const uint32_t *sdk3_all_attributes(enum sdk3_dialect dialect, size_t *count)
{
	static const uint32_t early[] = {EARLY_ATTRIBUTES};
	static const uint32_t late[] = {EARLY_ATTRIBUTES, 134, 528, 370, 268, 357, 356};

	*count = dialect == SDK3_LATE ? ARRAY_LENGTH(late) : ARRAY_LENGTH(early);
	return dialect == SDK3_LATE ? late : early;
}
