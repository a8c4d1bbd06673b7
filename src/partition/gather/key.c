/*
 * This file merges the keys of a cluster's HSMs. Each key is taken from the HSM that has its best
 * version. Keys refer to users by name, so the merge also makes sure that no key passes to another
 * user with the same name.
 */
#include "partition/gather/gather.h"

#include "base/error.h"
#include "partition/merged/merged.h"
#include "partition/private.h"

#include <stdlib.h>
#include <string.h>

int gather_deleted_keys(
    struct gathering *gathering, const struct audit_words *events, struct error *err)
{
	const struct partition *into = gathering->into;
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < gathering->count; i++) {
		struct key_ref *refs = NULL;
		size_t count = 0;

		rc = store_key_missing(
		    into->store, into->row.id, gathering->members[i].row.id, &refs, &count, err);
		for (size_t j = 0; rc == 0 && j < count; j++) {
			if (gathering_was_deleted(events, NULL, refs[j].handle))
				rc = store_key_remove(
				    into->store, into->row.id, refs[j].handle, err);
		}
		free(refs);
	}
	return rc;
}

int gathering_choose_key(struct change_log *log, const struct audit_words *events, uint64_t handle,
    uint32_t holders, size_t *best, struct error *err)
{
	uint32_t unextractable = 0, trusted_only = 0, unmodifiable = 0;
	int rc = change_log_read(log, err);

	for (size_t i = 0; rc == 0 && i < log->count; i++) {
		struct key_object key;

		if (!(holders & MEMBER_BIT(i)))
			continue;
		rc = partition_token_key_load(&log->members[i], handle, &key, err);
		if (rc != 0)
			break;
		unextractable |= key_view_flag(&key.view, ATTR_EXTRACTABLE) ? 0 : MEMBER_BIT(i);
		trusted_only |=
		    key_view_flag(&key.view, ATTR_WRAP_WITH_TRUSTED) ? MEMBER_BIT(i) : 0;
		unmodifiable |= key_view_flag(&key.view, ATTR_MODIFIABLE) ? 0 : MEMBER_BIT(i);
		key_object_done(&key);
	}
	holders = members_prefer(members_prefer(holders, unextractable), trusted_only);
	if (rc == 0)
		*best = change_log_choose_key(
		    log, events, handle, members_prefer(holders, unmodifiable));
	return rc;
}

/*
 * Sets *has_key if one of the HSMs in 'holders' gives the key to the user who has this name in the
 * merged result.
 */
static int user_has_key(struct gathering *gathering, const char *name, uint64_t handle,
    uint32_t holders, bool *has_key, struct error *err)
{
	const struct partition *into = gathering->into;
	struct user_row user;
	uint32_t hsms = 0;
	bool found = false;
	int rc = store_user_get(into->store, into->row.id, name, &user, &found, err);

	*has_key = false;
	if (rc == 0 && found)
		rc = change_log_find_user(&gathering->log, &user, &hsms, err);
	for (size_t i = 0; rc == 0 && !*has_key && i < gathering->count; i++) {
		struct key_object key;

		if (!(hsms & holders & MEMBER_BIT(i)))
			continue;
		rc = partition_token_key_load(&gathering->members[i], handle, &key, err);
		if (rc != 0)
			break;
		*has_key =
		    strcmp(key.view.owner, name) == 0 || key_object_is_shared_with(&key, name);
		key_object_done(&key);
	}
	return rc;
}

/*
 * Takes a key in the merged result away from users who have it on no HSM. If that applies to the
 * owner, the key is removed.
 */
static int remove_strangers(
    struct gathering *gathering, uint64_t handle, uint32_t holders, struct error *err)
{
	struct partition *into = gathering->into;
	bool has_owner = false, has_key = false, is_changed = false;
	struct key_object key;
	int rc = partition_token_key_load(into, handle, &key, err);

	if (rc != 0)
		return rc;
	rc = user_has_key(gathering, key.view.owner, handle, holders, &has_owner, err);
	for (size_t i = key.view.n_sharees; rc == 0 && i > 0; i--) {
		char name[USERNAME_MAX + 1];

		memcpy(name, key.view.sharees[i - 1].username, sizeof(name));
		rc = user_has_key(gathering, name, handle, holders, &has_key, err);
		if (!has_key)
			key_object_remove_sharee(&key, name);
		is_changed |= !has_key;
	}
	if (rc == 0 && !has_owner)
		rc = store_key_remove(into->store, into->row.id, handle, err);
	else if (rc == 0 && is_changed)
		rc = partition_token_key_save(into, &key, err);
	key_object_done(&key);
	return rc;
}

static int merge_key(struct gathering *gathering, const struct merged_key *key,
    const struct audit_words *events, struct error *err)
{
	const struct partition *members = gathering->members, *into = gathering->into;
	size_t best = key->first;
	uint32_t holders = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < gathering->count; i++) {
		struct key_row row;
		bool found = false;

		rc = store_key_get(into->store, members[i].row.id, key->handle, &row, &found, err);
		holders |= found ? MEMBER_BIT(i) : 0;
	}
	if (rc == 0 && key->differs)
		rc =
		    gathering_choose_key(&gathering->log, events, key->handle, holders, &best, err);
	if (rc == 0)
		rc = store_key_remove(into->store, into->row.id, key->handle, err);
	if (rc == 0)
		rc = store_key_copy(
		    into->store, members[best].row.id, into->row.id, key->handle, err);
	return rc != 0 ? rc : remove_strangers(gathering, key->handle, holders, err);
}

int gather_keys(struct gathering *gathering, const struct audit_words *events, struct error *err)
{
	struct merged_keys keys = {NULL, 0};
	int rc = merged_keys_list(gathering->members, gathering->count, &keys, err);

	for (size_t i = 0; rc == 0 && i < keys.count; i++) {
		const struct merged_key *key = &keys.keys[i];
		const bool is_everywhere = key->holders == gathering->count;

		if (is_everywhere ? key->differs
				  : !gathering_was_deleted(events, NULL, key->handle))
			rc = merge_key(gathering, key, events, err);
	}
	free(keys.keys);
	return rc;
}
