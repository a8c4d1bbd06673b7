/* The users of two clusters that are compared: lists of them, and what two records have in common.
 */
#include "base/error.h"
#include "base/secret.h"
#include "lab/compare/private.h"

#include <stdlib.h>
#include <string.h>

void compare_count_missing_users(struct compare *compare)
{
	const struct inventory *source = &compare->sides[SIDE_SOURCE].cluster;

	for (size_t i = 0; i < source->n_users; i++)
		compare->missing_users +=
		    !inventory_user(&compare->sides[SIDE_DESTINATION].cluster, source->users[i].name);
}

/* Pairs */

bool user_pair_is_missing(const struct user_pair *pair, enum side side)
{
	const struct merged_user *merged = pair->merged[side];

	return merged->holders < pair->compare->sides[side].cluster.n_partitions;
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
