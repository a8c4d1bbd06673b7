/*
 * Declares the internals of the parser for saved cloudhsm-cli and AWS CLI output. These functions
 * don't return errors. They record invalid input in a list of notes for the user, and mark
 * lists->pool as failed if memory runs out.
 */
#ifndef LOCALHSM_LAB_INVENTORY_READER_PRIVATE_H
#define LOCALHSM_LAB_INVENTORY_READER_PRIVATE_H

#include "base/attributes.h"
#include "lab/inventory-reader.h"
#include "lab/inventory-reader/evidence.h"
#include "lab/inventory-reader/text.h"

#include <stddef.h>

struct json;

/* One page of 'key list' or findKey output. 'total' is the number of keys on all pages together. */
struct reader_page {
	const char *path;
	/* The user who was logged in, or empty if the file doesn't show one. */
	char login[USERNAME_MAX + 1];
	uint64_t total;
	uint64_t *references;
	size_t count;
	bool is_last, is_verbose, is_filtered;
	/* True if the page follows its own command line, which would show any filter. */
	bool has_command;
	/* True if scripts/collect merged several users' 'key list' output into this page. */
	bool is_merged;
	/*
	 * True if scripts/collect confirmed that an admin's key list also contains all of these
	 * keys.
	 */
	bool is_verified_by_admin;
	/*
	 * Identifies the users whose 'key list' output was merged into this page. Their names are
	 * the 'n_listers' entries of evidence->listed_by that start at 'first_lister'.
	 */
	size_t first_lister, n_listers;
};

/* A complete list of users or trust anchors. */
struct reader_list {
	enum { READER_USER_LIST, READER_ANCHOR_LIST } kind;
	const char *path;
	size_t count; /* Number of entries, not counting the appliance user. */
	uint64_t
	    server; /* The bit of the HSM that the list describes, or 0 for the whole cluster. */
};

/* Tracks the pagination of one AWS API operation's output. */
struct reader_paging {
	/*
	 * Path of a file whose response has a NextToken, meaning that more pages follow. NULL if
	 * there is no such file.
	 */
	const char *continued;
	bool has_last;
};

/*
 * Maps a directory of saved output to its cluster. This is needed if the directory is named
 * "cluster" instead of being named after the cluster ID.
 */
struct reader_folder {
	const char *path; /* Path of any file in the directory. */
	char cluster_id[RESOURCE_ID_MAX + 1];
};

struct inventory_reader {
	struct saved_inventory *saved;
	const struct saved_file *files;
	size_t n_files;
	struct reader_folder *folders;
	size_t n_folders;
	/* True during the first pass, which reads only the cluster descriptions. */
	bool clusters_only;
	regex_t prefixes;
	struct reader_paging clusters, backups;
	uint64_t sdk3_queries; /* Number of findAllKeys commands whose arguments are unknown. */
};

/* The parser's state for the file that is being read. */
struct reader_source {
	struct inventory_reader *reader;
	struct saved_inventory *saved;
	const char *path;
	bool has_list, has_error;
	/*
	 * Command output that was found inside JSON strings. It is parsed after the text that
	 * contained it.
	 */
	struct bytes wrapped;
	/*
	 * Nesting level of the text that is being parsed. The file itself is level 0, and command
	 * output inside one of its JSON strings is level 1.
	 */
	unsigned layer;
	struct {
		size_t count, line;
	} findings[FINDING_COUNT];
	/*
	 * The following fields come from the most recent command lines in the file. They record the
	 * logged-in user, the cluster ID, and whether the key list was filtered.
	 */
	char login[USERNAME_MAX + 1];
	char cluster_id[RESOURCE_ID_MAX + 1], session_cluster_id[RESOURCE_ID_MAX + 1];
	bool is_filtered, command_continues;
	/* Number of 'key list' and findKey command lines since the last page of output. */
	size_t list_commands;
	/* True if one of those commands had a filter, but a prompt has cleared 'is_filtered'. */
	bool may_be_filtered;
	struct sdk3_parser *sdk3;
	/* Accumulates the key references of a long list that is parsed in chunks. */
	struct reader_page parts;
};

/* Records a problem in the input that affects only the data about the cluster's backups. */

void reader_note_backups(
    struct saved_inventory *saved, const struct listed_cluster *cluster, const char *reason);
/*
 * Records that the most recently reported problem affects only this user's keys. Does nothing if
 * 'username' is empty.
 */
void reader_mark_keys_of(struct saved_inventory *saved, const char *username);
/* Sets the cause of the most recently reported input problem. The default is GAP_DAMAGED. */
void reader_mark_cause(struct saved_inventory *saved, enum gap_cause cause);
/* Reports that a value is missing from the input, and that a default was assumed instead. */
#define reader_gap_presumed(saved, ...)                                                            \
	(reader_gap(saved, __VA_ARGS__), reader_mark_cause(saved, GAP_PRESUMED))
/*
 * Buffer size for the functions below, which format names such as "user alice" for use in messages.
 */
#define READER_NAME_SIZE 80
const char *reader_key_name(uint64_t reference, char name[READER_NAME_SIZE]);
const char *reader_user_name(const char *username, char name[READER_NAME_SIZE]);
/*
 * Adds a copy of 'text' to an array, unless the array already contains it. Returns true if the
 * string was added.
 */
bool reader_add_text(
    struct saved_inventory *saved, const char ***texts, size_t *count, const char *text);

/*
 * Parses one input file. The parser makes two passes over the files, so this function is called
 * twice for each file.
 */
void reader_read_file(struct inventory_reader *reader, struct saved_file *file);
/* Records a problem in the current file. 'line' is 0 if the problem affects the whole file. */
void reader_report(struct reader_source *source, enum reader_finding finding, size_t line);

/*
 * If the line contains a command, records the user, cluster ID, and key filter that it specifies.
 */
void reader_read_command(struct reader_source *source, const char *line);
/*
 * Returns the cluster that the current output belongs to. The pointer is valid until the next call.
 * If the cluster is unknown, reports the problem and returns NULL.
 */
struct listed_cluster *reader_source_cluster(struct reader_source *source);
bool reader_is_cluster_id(const char *text, size_t len);
/* Returns true if 'path' contains 'name' as a whole word, ignoring case. */
bool reader_has_word(const char *path, const char *name);
/* Returns the user whose name appears in a file path, or NULL if there is no unique match. */
const struct listed_user *reader_user_of_path(
    const struct listed_cluster *cluster, const char *path);

/* Records that the current file's directory contains a description of the cluster. */
void reader_record_description(struct reader_source *source, const struct listed_cluster *cluster);
/* Records that the files in the current file's directory were collected from the given cluster. */
void reader_record_folder(struct reader_source *source, const char *cluster_id);
/*
 * Returns true if a directory contains a description of the cluster. The directory is the first
 * 'len' bytes of 'path'.
 */
bool reader_is_described_in(const struct listed_cluster *cluster, const char *path, size_t len);
/*
 * Determines which cluster a file was collected from, or returns NULL if that is unknown. This
 * applies only to files in a directory named "cluster", whose path has no cluster ID.
 */
struct listed_cluster *reader_cluster_of_folder(struct inventory_reader *reader, const char *path);
/*
 * Returns true if the file is in a directory named "cluster". scripts/collect uses that name
 * instead of the cluster ID when it runs without --cluster-id.
 */
bool reader_is_in_unnamed_folder(const char *path);
/*
 * Determines which cluster each directory named "cluster" belongs to, if its files don't say. Call
 * this function after parsing the cluster descriptions, and before parsing the other output.
 */
void reader_assign_folders(struct inventory_reader *reader);

/* Parses any command output in a JSON value. Returns true if it recognized anything. */
bool reader_parse_value(struct reader_source *source, const struct json *value);

/*
 * These functions parse origin.json, gaps.json, and describe-custom-key-stores output,
 * respectively.
 */
void reader_parse_origin(struct reader_source *source, const struct json *origin);
void reader_parse_collect_gaps(struct reader_source *source, const struct json *object);
void reader_parse_key_stores(struct reader_source *source, const struct json *response);

/*
 * Returns the first element of an array or object field, or NULL if the field is missing or empty.
 */
const struct json *reader_first_item(const struct json *object, const char *member);
/* Returns true if the field is the Boolean true or the string "true", which older clients print. */
bool reader_is_true(const struct json *object, const char *member);
/* Returns true if the value equals 'truth', either as a JSON Boolean or as a string. */
bool reader_equals_bool(const struct json *value, bool truth);
/*
 * Reads an unsigned integer from a JSON number, or from a decimal or hexadecimal string. Returns
 * false if the field has any other value.
 */
MUST_CHECK bool reader_number(const struct json *object, const char *member, uint64_t *number);
/*
 * Copies a string into a buffer. If the string is too long, returns false and leaves the buffer
 * unchanged.
 */
bool reader_copy_text(const char *text, char *to, size_t size);
/*
 * Returns a timestamp field as microseconds since 1970, or 0 if the field is missing. A timestamp
 * in an unknown format is reported as missing data. 'cluster' may be NULL.
 */
int64_t reader_time(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct json *object, const char *member);

/*
 * Parses one key and adds it to the cluster. Returns the new key, or NULL if the key reference is
 * invalid or memory runs out.
 */
struct listed_key *reader_add_key(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
/* Each of the following functions parses one entry of a command's output. */
void reader_parse_user(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
void reader_parse_anchor(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
void reader_parse_quorum(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
void reader_parse_enforcement(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
void reader_parse_hsm_info(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object);
void reader_parse_cluster(struct saved_inventory *saved, const struct json *object);
void reader_parse_backup(struct saved_inventory *saved, const struct json *object);

/*
 * Adds an empty cluster. If 'cluster_id' is empty, an ID is generated when the twin is created.
 * Returns NULL if memory runs out.
 */
struct listed_cluster *reader_add_cluster(struct saved_inventory *saved, const char *cluster_id);
/*
 * Adds a user to the cluster. If the cluster already has a user with this name, merges the two
 * descriptions and reports any conflict.
 */
void reader_add_user(struct saved_inventory *saved, struct listed_cluster *cluster,
    const char *name, const struct listed_user *user);
/*
 * Copies a username in the normalized form that HSMs store. Returns false if the name is invalid.
 */
bool reader_copy_username(const char *name, char to[USERNAME_MAX + 1]);
void reader_set_quorum(struct saved_inventory *saved, struct listed_cluster *cluster,
    enum quorum_service service, uint64_t value);

/* Looks up a user by name, ignoring case. Returns NULL if the user hasn't been parsed yet. */
struct listed_user *reader_find_user(const struct listed_cluster *cluster, const char *name);

/*
 * Adds an empty record for one page of 'key list' output to the cluster. The record stores the
 * logged-in user and whether a filter was used, according to the preceding commands in the file.
 */
struct reader_page *reader_add_page(
    struct reader_source *source, struct listed_cluster *cluster, uint64_t total);
void reader_page_add_key(
    struct saved_inventory *saved, struct reader_page *page, uint64_t reference);

/* Saves a copy of 'list' for reader_compare_lists(). */
void reader_record_list(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct reader_list *list);
/*
 * Checks that a user's unfiltered key list has every key that the user can see. If it doesn't,
 * reports a gap, marks the missing keys as conflicting, and returns false. Set 'sees_all' if the
 * user is an admin who is known to see all keys. Call this function after reader_merge_keys().
 */
bool reader_compare_key_list(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct reader_page *page, const struct listed_user *user, bool sees_all);

/*
 * The remaining functions run after all files have been read, in the order of their declarations.
 */

/* Reports each complete list that is missing a user or trust anchor of another list. */
void reader_compare_lists(struct saved_inventory *saved, const struct listed_cluster *cluster);
/* Sorts the keys by reference, and keeps only the most complete description of each key. */
void reader_merge_keys(struct listed_cluster *cluster);
/* Fills in default values for missing settings and users, and adds a note for each assumption. */
void reader_assume_defaults(struct saved_inventory *saved, struct listed_cluster *cluster);
/* Reports incomplete key lists, and crypto users who have no key list. */
void reader_count_keys(struct saved_inventory *saved, const struct listed_cluster *cluster);
/*
 * Removes session keys and unusable keys, and reports the attributes that the remaining keys are
 * missing.
 */
void reader_filter_keys(struct saved_inventory *saved, struct listed_cluster *cluster);
/* Determines which key stores refer to a cluster that no longer exists. */
void reader_find_orphaned_stores(const struct inventory_reader *reader);
/* Gives clusters that are clones of each other the same lineage number. */
void reader_find_clones(struct saved_inventory *saved);

#endif
