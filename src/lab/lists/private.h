/*
 * What the files that read lists of real clusters share. Their functions do not fail: bad input
 * becomes a note, and a lack of memory is noted in the pool of the lists.
 */
#ifndef LOCALHSM_LAB_LISTS_PRIVATE_H
#define LOCALHSM_LAB_LISTS_PRIVATE_H

#include "base/attributes.h"
#include "lab/lists.h"
#include "lab/lists/evidence.h"
#include "lab/lists/text.h"

#include <stdbool.h>
#include <stddef.h>

struct json;

/* One answer of `key list` or findKey that says how many keys the whole list has. */
struct lists_page {
	const char *path;
	char login[USERNAME_MAX + 1]; /* who was logged in, if the file shows it */
	uint64_t total;
	uint64_t *references;
	size_t count;
	bool is_last, is_verbose, is_filtered;
	bool is_merged;                 /* by collect, which names the users in it */
	bool is_admins;                 /* and has seen that an admin's list has all these keys */
	size_t first_lister, n_listers; /* those users, in listed_by of the evidence */
};

/* Answers of one operation of the control plane. */
struct lists_paging {
	const char *continued; /* a file with a NextToken, or NULL */
	bool has_last;
};

/* A folder of collect whose name is no id. */
struct lists_folder {
	const char *path;                     /* of a file in it */
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "": not known */
};

struct lists_reader {
	struct lists *lists;
	const struct lists_file *files;
	size_t n_files;
	struct lists_folder *folders;
	size_t n_folders;
	bool clusters_only; /* the first pass: other lists need to know the clusters */
	regex_t prefixes;
	struct lists_paging clusters, backups;
};

/* A file while it is read. */
struct lists_source {
	struct lists_reader *reader;
	struct lists *lists;
	const char *path;
	bool has_list, has_error;
	struct bytes wrapped; /* output of commands that was found in strings; it is read next */
	unsigned layer;       /* how often the text at hand was wrapped */
	struct {
		size_t count, line;
	} findings[FINDING_COUNT];
	/* What the commands in the file have said so far. */
	char login[USERNAME_MAX + 1];
	char cluster_id[RESOURCE_ID_MAX + 1], session_cluster_id[RESOURCE_ID_MAX + 1];
	bool is_filtered, command_continues;
	struct sdk3_parser *sdk3;
	struct lists_page parts; /* the keys so far of a list that comes in parts */
};

/* lists.c */

void lists_note_backups(
    struct lists *lists, const struct listed_cluster *cluster, const char *reason);
/* Says of the last note that it is only about the keys of that user. "" changes nothing. */
void lists_mark_keys_of(struct lists *lists, const char *username);
/* Gives the last gap another cause than damage. */
void lists_mark_cause(struct lists *lists, enum gap_cause cause);
/* Adds a gap for something that the twin makes up. */
#define lists_gap_presumed(lists, ...)                                                             \
	(lists_gap(lists, __VA_ARGS__), lists_mark_cause(lists, GAP_PRESUMED))
/* What notes call a key or a user. */
#define LISTS_NAME_SIZE 80
const char *lists_key_name(uint64_t reference, char name[LISTS_NAME_SIZE]);
const char *lists_user_name(const char *username, char name[LISTS_NAME_SIZE]);
/* Adds a copy of text to a set. Returns whether it is new. */
bool lists_add_text(struct lists *lists, const char ***texts, size_t *count, const char *text);

/* file.c */
void lists_read_file(struct lists_reader *reader, struct lists_file *file);
void lists_report(struct lists_source *source, enum lists_finding finding, size_t line);

/* origin.c */

/* Takes the user, the cluster and the filter from a line, if it has a command. */
void lists_read_command(struct lists_source *source, const char *line);
/* The cluster of the list at hand, valid until the next call. NULL, with a finding: not known. */
struct listed_cluster *lists_source_cluster(struct lists_source *source);
bool lists_is_cluster_id(const char *text, size_t len);
/* Whether path has name, and not as a part of a longer word. */
bool lists_has_word(const char *path, const char *name);
/* The user whom a file or its directory is named after, or NULL. */
const struct listed_user *lists_user_of_path(
    const struct listed_cluster *cluster, const char *path);

/* folder.c */

/* In the first pass: the file at hand describes this cluster, or says whose its folder is. */
void lists_describe_in(struct lists_source *source, const struct listed_cluster *cluster);
void lists_name_folder(struct lists_source *source, const char *cluster_id);
/* Whether a file in the folder that is the first len bytes of path describes the cluster. */
bool lists_is_described_in(const struct listed_cluster *cluster, const char *path, size_t len);
/* The cluster of a file in collect's folder for a cluster without an id; NULL: not known. */
struct listed_cluster *lists_cluster_of_folder(struct lists_reader *reader, const char *path);
/* Whether the file is in collect's folder for the only cluster of a configuration. */
bool lists_is_in_unnamed_folder(const char *path);
/* Between the passes: finds the clusters of such folders that do not name theirs. */
void lists_presume_folders(struct lists_reader *reader);

/* answer.c: takes the lists in a value. Returns whether it has anything of use. */
bool lists_take_value(struct lists_source *source, const struct json *value);

/* collected.c */
void lists_take_origin(struct lists_source *source, const struct json *origin);
void lists_take_collect_gaps(struct lists_source *source, const struct json *object);
void lists_take_key_stores(struct lists_source *source, const struct json *answer);

/* json.c: members of lists, whose forms differ between versions of the client */

/* The first element of a member; NULL if there is none. */
const struct json *lists_first(const struct json *object, const char *member);
/* true, or "true": older clients write a string. */
bool lists_truth(const struct json *object, const char *member);
/* Whether the value is true, or false, in one of these forms. */
bool lists_is(const struct json *value, bool truth);
/* A number, or a string of one, in decimal or 0x…; false if it is neither. */
MUST_CHECK bool lists_number(const struct json *object, const char *member, uint64_t *number);
/* Copies text that fits; false if it is too long, and *to stays. */
bool lists_copy(const char *text, char *to, size_t size);
/*
 * Returns a timestamp field as microseconds since 1970, or 0 if the field is missing. If the field
 * has an unknown format, the function also records a gap for the cluster, which may be NULL.
 */
int64_t lists_time(struct lists *lists, const struct listed_cluster *cluster,
    const struct json *object, const char *member);

/* key.c, user.c, cluster.c: each takes one object of a list */

/* Returns the new key, or NULL. */
struct listed_key *lists_add_key(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_user(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_anchor(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_quorum(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_enforcement(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_hsm_info(
    struct lists *lists, struct listed_cluster *cluster, const struct json *object);
void lists_take_cluster(struct lists *lists, const struct json *object);
void lists_take_backup(struct lists *lists, const struct json *object);

/* A cluster without anything. With the id "" it gets one later. NULL if memory runs out. */
struct listed_cluster *lists_add_cluster(struct lists *lists, const char *cluster_id);
/* Adds the user under name, or compares it with the one that has the name already. */
void lists_add_user(struct lists *lists, struct listed_cluster *cluster, const char *name,
    const struct listed_user *user);
/* Copies a name as HSMs keep it; false if they refuse it. */
bool lists_copy_username(const char *name, char to[USERNAME_MAX + 1]);
void lists_set_quorum(struct lists *lists, struct listed_cluster *cluster,
    enum quorum_service service, uint64_t value);

/* NULL: the lists have shown none so far. */
struct listed_user *lists_find_user(const struct listed_cluster *cluster, const char *name);

/* count.c */

/* Begins a page with what the commands of the file have said. */
struct lists_page *lists_add_page(
    struct lists_source *source, struct listed_cluster *cluster, uint64_t total);
void lists_page_add_key(struct lists *lists, struct lists_page *page, uint64_t reference);

/* The steps after all files are read, in their order */

/* merge.c: leaves one key for each reference, sorted. */
void lists_merge_keys(struct listed_cluster *cluster);
/* presume.c: adds and names what a cluster needs and the lists do not show. */
void lists_presume(struct lists *lists, struct listed_cluster *cluster);
/* count.c: names lists that lack keys, and users who lack a list. */
void lists_count_keys(struct lists *lists, const struct listed_cluster *cluster);
/* merge.c: removes the keys that cannot be made, and names what is presumed of the others. */
void lists_sift_keys(struct lists *lists, struct listed_cluster *cluster);
/* collected.c: determines which key stores refer to a cluster that no longer exists. */
void lists_find_orphaned_stores(const struct lists_reader *reader);
/* clones.c */
void lists_find_clones(struct lists *lists);

#endif
