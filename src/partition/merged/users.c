/* This file merges the user lists of several HSMs. */
#include "partition/merged/merged.h"

#include "base/error.h"
#include "base/secret.h"

#include <stdlib.h>
#include <string.h>

/* Sorts by username, and then by HSM index. */
static int by_name(const void *a, const void *b)
{
	const struct merged_user *x = a, *y = b;
	int order = strcmp(x->row.name, y->row.name);

	return order != 0 ? order : (x->first > y->first) - (x->first < y->first);
}

bool partition_user_same_key(const struct user_row *a, const struct user_row *b)
{
	return a->public_key_len == b->public_key_len &&
	       memcmp(a->public_key, b->public_key, a->public_key_len) == 0;
}

static bool same_user(const struct user_row *a, const struct user_row *b)
{
	const struct user_copy x = {.row = *a}, y = {.row = *b};

	return partition_user_equal(&x, &y);
}

/* Appends the users of one HSM, except the appliance user. */
static int add_users(
    const struct partition *hsm, size_t index, struct merged_users *merged, struct error *err)
{
	struct user_row *rows = NULL;
	struct merged_user *grown;
	size_t count = 0;
	int rc = partition_user_list(hsm, &rows, &count, err);

	if (rc != 0)
		return rc;
	grown = reallocarray(merged->users, merged->count + count + 1, sizeof(*grown));
	if (grown)
		merged->users = grown;
	else
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].role != ROLE_APPLIANCE_USER)
			merged->users[merged->count++] = (struct merged_user){
			    .row = rows[i], .first = index, .holders = 1, .other_role = ROLE_NONE};
	}
	secret_wipe(rows, count * sizeof(*rows));
	free(rows);
	return rc;
}

bool partition_user_same_registration(const struct user_row *a, const struct user_row *b)
{
	return a->mfa == b->mfa && a->quorum == b->quorum && partition_user_same_key(a, b);
}

/* Records how 'row', which comes from another HSM, differs from the user's first record. */
static void note_difference(struct merged_user *user, const struct user_row *row)
{
	const struct user_row *first = &user->row;

	user->differs = user->differs || !same_user(first, row);
	user->lock_differs =
	    user->lock_differs || partition_user_is_locked(first) != partition_user_is_locked(row);
	user->registration_differs =
	    user->registration_differs || !partition_user_same_registration(first, row);
	if (first->role != row->role)
		user->other_role = row->role;
}

/* Combines the entries that have the same username. The list must be sorted. */
static void join(struct merged_users *merged)
{
	size_t n = 0;

	for (size_t i = 0; i < merged->count; i++) {
		const struct merged_user *next = &merged->users[i];
		struct merged_user *last = n > 0 ? &merged->users[n - 1] : NULL;

		if (!last || strcmp(last->row.name, next->row.name) != 0) {
			merged->users[n++] = *next;
			continue;
		}
		last->holders++;
		note_difference(last, &next->row);
	}
	merged->count = n;
}

int merged_users_list(
    const struct partition *hsms, size_t n_hsms, struct merged_users *merged, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < n_hsms; i++)
		rc = add_users(&hsms[i], i, merged, err);
	if (rc != 0 || merged->count == 0)
		return rc;
	qsort(merged->users, merged->count, sizeof(*merged->users), by_name);
	join(merged);
	return 0;
}

void merged_users_done(struct merged_users *merged)
{
	if (merged->users)
		secret_wipe(merged->users, merged->count * sizeof(*merged->users));
	free(merged->users);
}
