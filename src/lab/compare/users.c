/* The users of two clusters that are compared: lists of them, and what two records have in common.
 */
#include "base/error.h"
#include "base/secret.h"
#include "lab/compare/private.h"

#include <stdlib.h>
#include <string.h>

static size_t count_missing(const struct merged_users *source, const struct merged_users *destination)
{
	size_t count = 0, j = 0;

	for (size_t i = 0; i < source->count; i++) {
		const char *name = source->users[i].row.name;

		while (j < destination->count && strcmp(destination->users[j].row.name, name) < 0)
			j++;
		count +=
		    j == destination->count || strcmp(destination->users[j].row.name, name) != 0;
	}
	return count;
}

int compare_open_users(struct compare *compare, struct error *err)
{
	int rc = 0;

	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++)
		rc = merged_users_list(compare->sides[i].hsms, compare->sides[i].cluster.n_hsms,
		    &compare->users[i], err);
	if (rc == 0)
		compare->missing_users =
		    count_missing(&compare->users[SIDE_SOURCE], &compare->users[SIDE_DESTINATION]);
	return rc;
}

void compare_close_users(struct compare *compare)
{
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		merged_users_done(&compare->users[i]);
}

/* Pairs */

bool user_pair_is_missing(const struct user_pair *pair, enum side side)
{
	const struct merged_user *merged = pair->merged[side];

	return merged->holders < pair->compare->sides[side].cluster.n_hsms;
}

bool user_pair_is_full(const struct user_pair *pair, enum side side)
{
	return !user_pair_is_missing(pair, side) && !pair->merged[side]->differs;
}

bool user_pair_has_same_password(const struct user_pair *pair)
{
	const struct password_verifier *a = &pair->merged[SIDE_SOURCE]->row.verifier;
	const struct password_verifier *b = &pair->merged[SIDE_DESTINATION]->row.verifier;

	return a->cost == b->cost && memcmp(a->salt, b->salt, sizeof(a->salt)) == 0 &&
	       secret_bytes_equal(a->hash, b->hash, sizeof(a->hash));
}

bool user_pair_has_same_key(const struct user_pair *pair)
{
	return partition_user_same_key(&pair->merged[SIDE_SOURCE]->row, &pair->merged[SIDE_DESTINATION]->row);
}
