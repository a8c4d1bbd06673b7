/*
 * An end is a sorted list of items. Each has a subject that names it alike in every run, and
 * properties as text, so that one comparison serves all kinds of items.
 */
#ifndef LOCALHSM_LAB_DRILL_END_PRIVATE_H
#define LOCALHSM_LAB_DRILL_END_PRIVATE_H

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "lab/drill/end.h"
#include "partition/partition.h"

#include <inttypes.h>
#include <regex.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define END_PHRASE "\1" /* begins a property's value that is shown without the name */

enum end_material { NO_MATERIAL, PUBLIC_MATERIAL, SECRET_MATERIAL };

/* An id, or the digest of some data. One that the start lacks is new, and differs by run. */
struct value {
	char text[65]; /* first, for searches */
	enum end_material
	    material;     /* both halves of a pair have one digest: the private one counts */
	size_t item;      /* of a start: the index of the item that has it */
	const char *name; /* of a cluster that has the tag Name */
	struct value *next;
};

struct end_item {
	const char *subject;        /* first, for compare_texts */
	struct bytes properties;    /* "name=value" and a NUL each; in one order for one kind */
	struct bytes exact;         /* the same with the new values in it, to compare HSMs */
	struct bytes inconsistency; /* "is on 1 of 2 HSMs"; empty if the HSMs agree */
	size_t holders, hsms;       /* hsms is 0 if it is not kept on HSMs */
	uint64_t reference;         /* if 0, the subject identifies it on each HSM */
	int64_t version;
	const char *name; /* of a user, also where the subject has a pattern; otherwise NULL */
	enum drill_thing thing;
	size_t amount;      /* of a cluster: its HSMs */
	bool is_out_of_use; /* a user who is locked, a KMS key that waits for its deletion */
	bool is_further;    /* a new cluster that is not the first */
};

struct names {
	const char **items; /* sorted */
	size_t count;
};

/* A name that varies has this text before and after the part that does. */
struct name_pattern {
	const char *before, *after;
};

struct drill_end {
	struct pool pool;
	const struct drill_end *start; /* NULL: this is it, and its items stay as they were read */
	struct end_item *items;
	size_t n_items;
	struct value *values;
	void *value_tree;   /* for tsearch */
	struct names names; /* except those of the start */
	struct drill_login *logins;
	size_t n_logins;
	/* Of a start only: */
	struct drill_end *unchanged; /* the end of a run that does nothing */
	struct names fixed_names;    /* new, and the same in all clean ends */
	struct name_pattern *patterns;
	size_t n_patterns;
};

struct reader {
	struct store *store;
	struct error *err;
	struct drill_end *end;
	const struct password_notes *notes; /* or NULL */
	regex_t id_pattern;
	struct cluster_row *clusters;
	size_t n_clusters;
	size_t hsm, n_hsms;    /* whose contents are being read, of how many */
	struct end_item *item; /* the one that is being described */
};

int end_compare_names(const void *a, const void *b); /* of structs that begin with a char[] */
void end_add_value(struct reader *r, const char *text, enum end_material material);
const struct value *end_find_value(const struct drill_end *end, const char *text);
bool end_is_old(const struct reader *r, const char *id);

/* These two write "<new>" for each generated id that the start did not have. */
void end_add_item(struct reader *r, enum drill_thing thing, const char *subject, ...)
    PRINTF_LIKE(3, 4);
void end_set(struct reader *r, const char *property, ...) PRINTF_LIKE(2, 3);
/* The property says whether the data is new, and so does the result. name is a noun. */
bool end_set_data(
    struct reader *r, const char *name, const void *data, size_t len, enum end_material material);
const char *end_next_property(const char *property); /* "" at the end */
/* Joins the items from index from on that are one thing on several HSMs. Returns n_items. */
size_t end_merge(struct reader *r, size_t from, size_t hsms);
int end_compare_items(const void *left, const void *right);
void end_item_done(struct end_item *item);

/* names.c */

#define NAME_VARIES "<varies>"
/* Notes a name that the command can choose. Returns it, or its pattern. */
const char *end_name(struct reader *r, const char *name);

#endif
