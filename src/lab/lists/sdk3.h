/*
 * Reads what key_mgmt_util and cloudhsm_mgmt_util print. A key is spread over several answers,
 * and none of them has its handle: that is in the command, or in the name of the file.
 */
#ifndef LOCALHSM_LAB_LISTS_SDK3_H
#define LOCALHSM_LAB_LISTS_SDK3_H

#include "lab/lists/private.h"

#include <limits.h>

/* What a command asked about: the handle of a key, or the id of a user. */
struct sdk3_subject {
	uint64_t number;         /* 0: not known yet */
	bool is_all_users;       /* findAllKeys with the id 0 */
	char file[NAME_MAX + 1]; /* that the answer was written to, without directory */
};

enum sdk3_kind {
	SDK3_NONE,
	SDK3_USERS,      /* listUsers, which is taken at once */
	SDK3_FOUND_KEYS, /* findKey */
	SDK3_USER_KEYS,  /* findAllKeys */
	SDK3_OUTPUT,     /* a command that wrote its answer to a file */
	/* About one key */
	SDK3_KEY_INFO,
	SDK3_ATTRIBUTES,
	SDK3_HANDLE, /* an entry of findKey or findAllKeys */
};

struct sdk3_answer {
	enum sdk3_kind kind;
	struct sdk3_subject subject;
	const char *path;
	uint64_t count;          /* of users, keys or sharees, as the heading has it */
	struct bytes numbers;    /* handles or ids of sharees, as they are printed */
	uint64_t owner, quorum;  /* 0: none is shown */
	bool is_owner_listed;    /* SDK3_HANDLE: it is marked (o) in a whole list */
	struct json *attributes; /* values as they are printed, by the names of cloudhsm-cli */
};

/* The state within one text. */
struct sdk3_parser {
	struct sdk3_subject subject;  /* of the last command */
	struct sdk3_answer answer;    /* that is being read */
	size_t line;                  /* where it began */
	size_t users;                 /* rows of listUsers so far */
	uint64_t next_server, server; /* bits of those that headings of listUsers name; 0: none */
	const char *attribute;        /* whose value is being read, or NULL */
	size_t value_lines;
	bool is_padded; /* blanks follow its name, so those after its value are not part of it */
	struct bytes value;    /* of that attribute, or the beginning of a row of listUsers */
	struct bytes overflow; /* lines after the value, which a terminal may have wrapped */
};

/* sdk3.c: returns whether the line is a part of an answer. */
bool sdk3_read_line(struct lists_source *source, const char *text, size_t line);
/* Also at the end of a text. */
void sdk3_end_answer(struct lists_source *source);
/* After all files: marks the users whom listUsers shows on some HSMs only. */
void sdk3_compare_servers(struct listed_cluster *cluster);
void sdk3_answers_done(struct sdk3_answer *answers, size_t count);
/* Reads the next decimal number of a text, and leaves *at after it. False if there is none. */
bool sdk3_next_number(const char **at, uint64_t *number);
size_t sdk3_count_numbers(const char *text);

/* sdk3-key.c: adds the keys that the answers of a cluster show. */
void sdk3_make_keys(struct lists *lists, struct listed_cluster *cluster);

#endif
