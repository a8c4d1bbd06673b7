/* Finds a cluster's declared keys by their owner, class, and label, which identify a key. */
#include "lab/apply/plan.h"

#include "base/error.h"
#include "base/names.h"

#include <string.h>
#include <strings.h>

struct declared_half *declared_find_half(const struct declared_cluster *cluster, const char *owner,
    enum key_class class, const char *label)
{
	for (struct hash_link *link = hash_table_find(&cluster->halves, names_hash_text(label));
	    link; link = hash_table_find_next(link)) {
		struct declared_half *half = HASH_ITEM(link, struct declared_half, link);

		if (half->class == class && strcmp(half->label, label) == 0 &&
		    strcasecmp(cluster->users[half->key->owner].username, owner) == 0)
			return half;
	}
	return nullptr;
}

int declared_index_key(
    struct declared_cluster *cluster, struct declared_key *key, struct error *err)
{
	const char *owner = cluster->users[key->owner].username;

	for (size_t i = 0; i < key->n_halves; i++) {
		struct declared_half *half = &key->halves[i];

		if (declared_find_half(cluster, owner, half->class, half->label))
			return place_refuse_member(&key->place, half->label_member, err,
			    "the file already declares a %s with the same label for user %s",
			    key_class_name(half->class), owner);
		if (!hash_table_reserve(&cluster->halves))
			return error_raise(err, ERR_MEMORY);
		half->key = key;
		hash_table_add(&cluster->halves, &half->link, names_hash_text(half->label));
	}
	return 0;
}
