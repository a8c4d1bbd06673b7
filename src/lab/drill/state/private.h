/*
 * A state is a sorted list of items, one for each resource. Each item has a name ('subject') that
 * is the same in every run, and a list of properties stored as strings. This lets one function
 * compare all types of resources.
 */
#ifndef LOCALHSM_LAB_DRILL_STATE_PRIVATE_H
#define LOCALHSM_LAB_DRILL_STATE_PRIVATE_H

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "lab/drill/state.h"
#include "partition/partition.h"

#include <inttypes.h>
#include <regex.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * If a property's value starts with this marker, reports print the value without the property's
 * name.
 */
#define PHRASE_MARKER "\1"

enum material_kind { NO_MATERIAL, PUBLIC_MATERIAL, SECRET_MATERIAL };

/*
 * A resource ID or a hash (of key material, for example) that was found in the estate. We track
 * these values because new ones, which the tested command creates, are expected to differ between
 * runs.
 */
struct known_value {
	char text[65]; /* This field must come first, because it is the key for tsearch(). */
	/*
	 * The type of key material that was hashed. A public key and its private key have the same
	 * hash. If both exist, this field describes the private key.
	 */
	enum material_kind material;
	/*
	 * If this value is a hash of key material, 'item' is the index of the key in the state's
	 * 'items' array. The index is valid only in the estate's initial state, because later
	 * states reorder that array.
	 */
	size_t item;
	const char *name; /* The display name of a cluster that has a Name tag, or NULL. */
	struct known_value *next;
};

struct state_item {
	/* This field must come first, so that compare_texts() can compare items. */
	const char *subject;
	/*
	 * A sequence of NUL-terminated "name=value" strings. The order is fixed for each type of
	 * resource.
	 */
	struct bytes properties;
	/*
	 * The same list as 'properties', but with actual values instead of placeholders. It is used
	 * to detect differences between HSMs.
	 */
	struct bytes exact;
	/* Describes how the HSMs disagree about the resource. It is empty if they agree. */
	struct bytes inconsistency;
	bool has_mixed_names; /* See struct drill_difference. */
	/*
	 * 'holders' is the number of HSMs that store the resource. 'hsms' is the number of HSMs in
	 * the cluster, or 0 if the resource isn't stored on HSMs.
	 */
	size_t holders, hsms;
	/*
	 * The reference that identifies the resource on every HSM, or 0 if the resource is
	 * identified by name.
	 */
	uint64_t reference;
	int64_t version;
	const char *material; /* The hash of a key's material, as in struct known_value. */
	/*
	 * If the resource is a user, this is the username. Otherwise, it is NULL. Unlike the
	 * 'subject' field, it never has a placeholder for a part that varies between runs.
	 */
	const char *name;
	enum drill_resource resource;
	size_t n_active_hsms;   /* The number of active HSMs, if the item is a cluster. */
	size_t n_original_hsms; /* The number of those HSMs that the command didn't create. */
	bool is_unusable; /* True for a locked user, or for a KMS key that is pending deletion. */
	/* True if the tested command created several clusters, and this one isn't the first. */
	bool is_extra_cluster;
};

struct name_list {
	const char **items; /* The names, in sorted order. */
	size_t count;
};

/*
 * A pattern for a name that varies between runs. It consists of the name's fixed prefix and suffix.
 */
struct name_pattern {
	const char *before, *after;
};

struct drill_state {
	struct pool pool;
	/*
	 * The initial state, which describes the estate before the tested command ran. This field
	 * is NULL if this struct is itself the initial state. In that case, 'items' is unsorted,
	 * and has a separate entry for each HSM's copy of a resource.
	 */
	const struct drill_state *start;
	struct state_item *items;
	size_t n_items;
	struct known_value *values;
	void *value_tree; /* A tsearch() tree that indexes 'values'. */
	/*
	 * The key labels and resource names that the tested command created. If this struct
	 * describes the estate before the command ran, the list instead contains all names that
	 * existed then.
	 */
	struct name_list names;
	struct drill_login *logins;
	size_t n_logins;
	/*
	 * The remaining fields are used only in the initial state, which is read before the tested
	 * command runs.
	 */
	/* The final state that would result if the tested command changed nothing. */
	struct drill_state *unchanged;
	/*
	 * The key labels and resource names that the tested command creates and that are the same
	 * in every baseline run.
	 */
	struct name_list fixed_names;
	struct name_pattern *patterns;
	size_t n_patterns;
};

struct state_reader {
	struct store *store;
	struct error *err;
	struct drill_state *state;
	/* The passwords that the tested command set or used, or NULL. */
	const struct password_notes *notes;
	regex_t id_pattern;
	struct cluster_row *clusters;
	size_t n_clusters;
	/* The index of the HSM that is being read, and the number of HSMs in its cluster. */
	size_t hsm, n_hsms;
	struct state_item *item; /* The item to which properties are currently being added. */
};

void state_add_value(struct state_reader *r, const char *text, enum material_kind material);
const struct known_value *state_find_value(const struct drill_state *state, const char *text);
/*
 * Returns true if the resource ID existed before the tested command ran. Always returns true while
 * that initial state is being read.
 */
bool state_existed_before(const struct state_reader *r, const char *id);

/*
 * state_add_item() adds a resource to the state, and state_set_property() adds a property to that
 * resource. IDs that were generated while the tested command ran differ between runs, so both
 * functions replace them with "<new>".
 */
void state_add_item(struct state_reader *r, enum drill_resource resource, const char *subject, ...)
    PRINTF_LIKE(3, 4);
void state_set_property(struct state_reader *r, const char *property, ...) PRINTF_LIKE(2, 3);
/*
 * Adds a property to the current resource that represents data such as a key or password. The
 * property records whether the data is new, meaning that it didn't exist before the tested command
 * ran. Returns true if the data is new. 'name' appears in reports, so it must be a noun such as
 * "password".
 */
bool state_set_data(struct state_reader *r, const char *name, const void *data, size_t len,
    enum material_kind material);
/* Returns the next property in a list, or an empty string at the end of the list. */
const char *state_next_property(const char *property);
/*
 * Merges the items that describe the same resource on different HSMs, starting at index 'from'.
 * Returns the new number of items.
 */
size_t state_merge_hsms(struct state_reader *r, size_t from, size_t hsms);
int state_compare_items(const void *left, const void *right);
void state_item_done(struct state_item *item);

/* names.c */

/*
 * Records a key label or resource name that the tested command chose, and returns a form of it that
 * can be compared between runs. If part of the name varies between runs, that part is replaced with
 * a placeholder.
 */
const char *state_normalize_name(struct state_reader *r, const char *name);

#endif
