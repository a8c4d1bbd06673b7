/*
 * Parses the output of the Client SDK 3 tools key_mgmt_util and cloudhsm_mgmt_util. The data for
 * one key is spread over several responses. The responses don't include the key handle, so it is
 * read from the command line or the file name.
 */
#ifndef LOCALHSM_LAB_INVENTORY_READER_SDK3_H
#define LOCALHSM_LAB_INVENTORY_READER_SDK3_H

#include "lab/inventory-reader/private.h"

#include <limits.h>

/* The key or user that a command queried. */
struct sdk3_subject {
	uint64_t number; /* The key handle or user ID, or 0 if it isn't known yet. */
	/* True if findAllKeys was run with user ID 0, which selects all users. */
	bool is_all_users;
	char file[NAME_MAX + 1]; /* Base name of the file that the response was written to. */
};

enum sdk3_kind {
	SDK3_NONE,
	SDK3_USERS,      /* Output of listUsers. */
	SDK3_FOUND_KEYS, /* Output of findKey. */
	SDK3_USER_KEYS,  /* Output of findAllKeys. */
	SDK3_OUTPUT,     /* A command line that names the file to which its output was written. */
	/*
	 * The remaining response types each describe a single key. Keep them last, because the code
	 * recognizes them by their position relative to SDK3_KEY_INFO.
	 */
	SDK3_KEY_INFO,
	SDK3_ATTRIBUTES,
	SDK3_HANDLE, /* One key handle from findKey or findAllKeys output. */
};

struct sdk3_response {
	enum sdk3_kind kind;
	struct sdk3_subject subject;
	const char *path;
	uint64_t
	    server; /* A mask with the bit of the HSM that sent a list, or 0 if it is unknown. */
	/*
	 * findAllKeys responses have the same nonzero number if they should have the same keys. The
	 * handles of a complete list inherit this field and 'server'.
	 */
	uint64_t query;
	/*
	 * For a handle, 'is_partial' is true if another HSM doesn't have the key. 'has_conflict' is
	 * true if one HSM's lists disagree about it.
	 */
	bool is_partial, has_conflict;
	uint64_t count; /* Number of users or keys, according to the response's heading. */
	/* The key handles, or the IDs of the users that share a key, as unparsed text. */
	struct bytes numbers;
	/* The owner's user ID and the key's quorum value. Each is 0 if it isn't shown. */
	uint64_t owner, quorum;
	/*
	 * True if a complete key list marks this handle with "(o)", meaning that the queried user
	 * owns the key.
	 */
	bool is_owner_listed;
	/* The unparsed attribute values, keyed by their cloudhsm-cli attribute names. */
	struct json *attributes;
};

/* The parser's state while it reads one piece of Client SDK 3 output. */
struct sdk3_parser {
	struct sdk3_subject subject;   /* The key or user that the most recent command queried. */
	struct sdk3_response response; /* The response that is being parsed. */
	size_t line;                   /* Line number at which the response began. */
	size_t users;                  /* Number of listUsers rows that have been read. */
	size_t appliance_users;        /* Number of those rows that describe the appliance user. */
	uint64_t next_server;          /* The 'server' field for the next list of users or keys. */
	uint64_t last_server,
	    last_query;  /* These values come from the last findAllKeys response. */
	size_t commands; /* Number of commands with a subject since the last response began. */
	const char *attribute; /* Name of the attribute whose value is being read, or NULL. */
	size_t value_lines;
	/*
	 * True if the line with the attribute's name ends in spaces. This suggests that all lines
	 * are padded, so trailing spaces are removed from the attribute's value.
	 */
	bool is_padded;
	/* The current attribute value, or the first part of a wrapped listUsers row. */
	struct bytes value;
	/*
	 * Lines after the value that might be its continuation, if the terminal wrapped the value.
	 */
	struct bytes overflow;
};

/* Parses one line. Returns true if the line is part of a Client SDK 3 response. */
bool sdk3_read_line(struct reader_source *source, const char *text, size_t line);
/*
 * Finishes parsing the current Client SDK 3 response. Call this function at the end of the input,
 * so that the last response isn't lost.
 */
void sdk3_end_response(struct reader_source *source);
/*
 * Marks a user as inconsistent if listUsers shows the user on only some of the HSMs. Call this
 * function after all files have been read.
 */
void sdk3_compare_servers(struct listed_cluster *cluster);
void sdk3_responses_done(struct sdk3_response *responses, size_t count);
/*
 * Reads the next decimal number in a string, and advances *at past it. Returns false if there are
 * no more numbers.
 */
bool sdk3_next_number(const char **at, uint64_t *number);
size_t sdk3_count_numbers(const char *text);

/* Combines the cluster's Client SDK 3 responses into keys, and adds the keys to the cluster. */
void sdk3_make_keys(struct saved_inventory *saved, struct listed_cluster *cluster);

#endif
