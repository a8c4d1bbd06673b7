/* Whether all that a partition holds is what was written there. */
#include "base/error.h"
#include "partition/private.h"
#include "store/rows/held-token.h"

#include <stdlib.h>

/* Each version is opened once, however many HSMs and backups hold it. */
static int check_key(void *context, const struct kept_key *held, struct error *err)
{
	struct key_object *key = context;
	int rc = 0;

	if (held->plain) {
		key_object_done(key);
		rc = key_object_read(held->plain, key, err);
	}
	return rc ? rc : partition_key_check_row(&held->row, held->lineage, key, err);
}

int partition_check_keys(struct store *store, struct error *err)
{
	struct key_object key;
	int rc;

	key_object_init(&key);
	rc = store_key_each(store, check_key, &key, err);
	key_object_done(&key);
	return rc;
}

static int check_users(const struct partition *partition, struct error *err)
{
	struct user_row *users = NULL;
	size_t count = 0;
	int rc = store_user_list(partition->store, partition->row.id, &users, &count, err);

	free(users);
	return rc;
}

static int check_quorum(const struct partition *partition, struct error *err)
{
	struct anchor_row *anchors = NULL;
	struct token_row *tokens = NULL;
	struct held_token_row *held = NULL;
	size_t n_anchors = 0, n_tokens = 0;
	int rc = store_anchor_list(partition->store, partition->row.id, &anchors, &n_anchors, err);

	if (rc)
		return rc;
	anchor_rows_free(anchors, n_anchors);
	rc = store_token_list(partition->store, partition->row.id, &tokens, &n_tokens, err);
	free(tokens);
	if (rc == 0)
		rc = store_held_token_list(
		    partition->store, partition->row.id, &held, &n_tokens, err);
	free(held);
	return rc;
}

int partition_check(struct store *store, int64_t id, struct error *err)
{
	struct partition partition;
	int rc = partition_open(store, id, &partition, err);

	if (!rc)
		rc = check_users(&partition, err);
	return rc ? rc : check_quorum(&partition, err);
}
