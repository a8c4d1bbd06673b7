/* Tests which operations are allowed in each KMS key state. */
#include "kms/kms.h"

#include "base/error.h"
#include "unit.h"

static struct error err;

static const struct kms_key keys[KMS_STATES] = {
    [KMS_ENABLED] = {.has_material = true},
    [KMS_DISABLED] = {.has_material = true, .is_disabled = true},
    [KMS_PENDING_DELETION] = {.is_disabled = true, .deletion = 1},
    [KMS_PENDING_IMPORT] = {.is_disabled = true},
    [KMS_UNAVAILABLE] = {.has_material = true, .is_disabled = true, .is_unavailable = true},
    [KMS_CREATING] = {.transition = KMS_BEING_CREATED},
    [KMS_UPDATING] = {.has_material = true, .transition = KMS_BEING_UPDATED},
    [KMS_PENDING_REPLICA_DELETION] = {.is_disabled = true, .deletion_days = 7},
};

START_TEST(other_states_take_precedence_over_disabled)
{
	for (enum kms_state state = 0; state < KMS_STATES; state++)
		ck_assert_str_eq(kms_state_name(kms_state(&keys[state])), kms_state_name(state));
}
END_TEST

START_TEST(only_an_enabled_or_updating_key_is_used_or_rotated)
{
	for (enum kms_state state = 0; state < KMS_STATES; state++) {
		int expected = state == KMS_DISABLED ? ERR_KMS_DISABLED : ERR_KMS_STATE;

		if (state == KMS_ENABLED || state == KMS_UPDATING)
			expected = 0;
		ck_assert_int_eq(kms_check_state(&keys[state], KMS_USE, &err), expected);
		ck_assert_int_eq(kms_check_state(&keys[state], KMS_ROTATE, &err), expected);
	}
}
END_TEST

START_TEST(pending_deletion_allows_only_cancel_or_delete_material)
{
	for (enum kms_action action = 0; action < KMS_ACTIONS; action++) {
		const int expected = action == KMS_CANCEL_DELETION || action == KMS_DELETE_MATERIAL
					 ? 0
					 : ERR_KMS_STATE;

		ck_assert_int_eq(
		    kms_check_state(&keys[KMS_PENDING_DELETION], action, &err), expected);
		ck_assert_int_eq(
		    kms_check_state(&keys[KMS_PENDING_REPLICA_DELETION], action, &err), expected);
	}
	ck_assert_int_eq(
	    kms_check_state(&keys[KMS_DISABLED], KMS_CANCEL_DELETION, &err), ERR_KMS_STATE);
}
END_TEST

START_TEST(aws_managed_key_denies_every_action)
{
	const struct kms_key key = {.has_material = true, .is_managed = true};

	for (enum kms_action action = 0; action < KMS_ACTIONS; action++)
		ck_assert_int_eq(kms_check_state(&key, action, &err), ERR_API_ACCESS_DENIED);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("kms-state");
	TCase *tests = tcase_create("kms-state");

	tcase_add_test(tests, other_states_take_precedence_over_disabled);
	tcase_add_test(tests, only_an_enabled_or_updating_key_is_used_or_rotated);
	tcase_add_test(tests, pending_deletion_allows_only_cancel_or_delete_material);
	tcase_add_test(tests, aws_managed_key_denies_every_action);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
