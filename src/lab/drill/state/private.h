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
 * Records a resource ID, or a hash of data such as a key. If the value didn't exist before the
 * tested command ran, it is expected to differ between runs.
 */
struct known_value {
	char text[65]; /* This field must come first, because it is the key for tsearch(). */
	/*
	 * The type of key material. Both keys of a pair have the same hash, so if both exist, this
	 * field describes the private key.
	 */
	enum material_kind material;
	/*
	 * The index of the item that contains this value. It is set only in the state that is read
	 * before the command runs.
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
	 * The properties with their actual values instead of placeholders. They are used to detect
	 * differences between HSMs.
	 */
	struct bytes exact;
	/* Describes how the HSMs disagree about the resource. It is empty if they agree. */
	struct bytes inconsistency;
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
	/*
	 * For a user, this is the actual username, whereas 'subject' may contain a placeholder. It
	 * is NULL for other resources.
	 */
	const char *name;
	enum drill_resource resource;
	size_t n_active_hsms; /* The number of active HSMs, if the item is a cluster. */
	bool is_unusable; /* True for a locked user, or for a KMS key that is pending deletion. */
	/* True if the command created this cluster, and had already created another one. */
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
	 * The state from before the command ran, or NULL if this is that initial state. In the
	 * initial state, the items aren't sorted, and the copies from different HSMs aren't merged.
	 */
	const struct drill_state *start;
	struct state_item *items;
	size_t n_items;
	struct known_value *values;
	void *value_tree;       /* A tsearch() tree that indexes 'values'. */
	struct name_list names; /* The labels and names that are absent from the initial state. */
	struct drill_login *logins;
	size_t n_logins;
	/* The remaining fields are used only in the state that is read before the command runs. */
	/* The final state that would result if the tested command changed nothing. */
	struct drill_state *unchanged;
	/* The names that the command creates identically in every fault-free run. */
	struct name_list fixed_names;
	struct name_pattern *patterns;
	size_t n_patterns;
};

struct state_reader {
	struct store *store;
	struct error *err;
	struct drill_state *state;
	const struct password_notes *notes; /* The passwords that the run used, or NULL. */
	regex_t id_pattern;
	struct cluster_row *clusters;
	size_t n_clusters;
	/* The index of the HSM that is being read, and the number of HSMs in its cluster. */
	size_t hsm, n_hsms;
	struct state_item *item; /* The item to which properties are currently being added. */
};

/* Compares two strings, or two structs whose first field is a char array. */
int state_compare_names(const void *a, const void *b);
void state_add_value(struct state_reader *r, const char *text, enum material_kind material);
const struct known_value *state_find_value(const struct drill_state *state, const char *text);
bool state_existed_before(const struct state_reader *r, const char *id);

/*
 * state_add_item() starts a new item, and state_set_property() adds a property to that item. Both
 * replace any ID that the run generated with "<new>".
 */
void state_add_item(struct state_reader *r, enum drill_resource resource, const char *subject, ...)
    PRINTF_LIKE(3, 4);
void state_set_property(struct state_reader *r, const char *property, ...) PRINTF_LIKE(2, 3);
/*
 * Adds a property that records whether the data was created by the run, and returns true if it was.
 * 'name' appears in reports, so it must be a noun such as "password".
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

#define NAME_VARIES "<varies>"
/*
 * Records a label or name that the tested command chose. If the name varies between runs, returns
 * its pattern. Otherwise, returns the name itself.
 */
const char *state_normalize_name(struct state_reader *r, const char *name);

#endif
