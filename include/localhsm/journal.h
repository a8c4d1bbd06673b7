/*
 * The journal of an estate: the commands that were run in it, and what each changed. It is off
 * until estate_journal_start. Programs and the endpoint write it; what libraries change is in it,
 * too, as changes without a command.
 */
#ifndef LOCALHSM_JOURNAL_H
#define LOCALHSM_JOURNAL_H

#include "base/attributes.h"
#include "base/error.h"
#include "localhsm/estate.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The program of an entry that records a library's guesses or one of its failed calls. */
#define JOURNAL_LIBRARY "library"

struct ports;

/*
 * Begins one, in the place of an earlier one that has ended. Nothing changes if one is going on.
 * record_keys runs in the same transaction: pass movement_begin.
 */
MUST_CHECK int estate_journal_start(struct estate *estate,
    int (*record_keys)(struct estate *estate, struct error *err), struct error *err);
/* Ends it. What is in it stays until the next one. */
MUST_CHECK int estate_journal_stop(struct estate *estate, struct error *err);

/* Writing: see host_begin_entry and host_add_entry in host.h, which programs use. */

/* The program of an entry that is a call of the endpoint. */
#define JOURNAL_ENDPOINT "endpoint"

/* One command. Texts are "" where there is none. */
struct journal_entry {
	const char *program; /* "cloudhsm-cli" */
	const char *line;    /* its words, without secrets */
	int status;
	enum error_code error;
	const char *refusal; /* why it failed */
	const char *answer;
	const char *guesses; /* of guess_print_recorded; estate_journal_add sets it */
};
/* As the last transaction found it. Call it outside of one. */
bool estate_journal_is_on(struct estate *estate);
/* A random number for an entry; 0, which is none, if there is no randomness. */
int64_t journal_new_number(const struct ports *ports);
/* What is changed from now on belongs to the entry of that number. Returns the previous one. */
int64_t estate_journal_begin(struct estate *estate, int64_t number);
/* Within a transaction: notes that an operation of KMS or Classic changed a resource. */
MUST_CHECK int estate_journal_note_call(
    struct estate *estate, const char *operation, const char *resource, struct error *err);
/*
 * Adds that entry, if the journal is on, with the guesses that the thread has recorded since its
 * last entry. Errors as store_commit.
 */
MUST_CHECK int estate_journal_add(
    struct estate *estate, const struct journal_entry *entry, struct error *err);

/* Reading */

/* What a command changed: a user, a key, or something else of a cluster. */
struct journal_change {
	const char
	    *what; /* "key generated"; of a call of the control plane its name, "CreateHsm" */
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "": of none */
	char *name;                           /* a key's reference, a username, an id; "" */
	char *label;                          /* of a key, at that time; "" */
	char *operation;                      /* owns what, if that is not static; or NULL */
	unsigned hsms; /* how many HSMs took it; 0: it is no matter of HSMs */
};

struct journal_command {
	int64_t at;    /* when it ended: microseconds since 1970 */
	int64_t entry; /* the number of estate_journal_begin */
	char *program, *line, *refusal, *answer, *guesses;
	int status;
	enum error_code error;
	struct journal_change *changes;
	size_t n_changes;
	int hsms;      /* how many HSMs came, or (below 0) went */
	int64_t lasts; /* about so long on the real service, in microseconds */
};

/* What a user, or a cluster (username is ""), has of a kind that it had not so many of before. */
struct journal_difference {
	char cluster_id[RESOURCE_ID_MAX + 1], username[USERNAME_MAX + 1];
	char kind[64];          /* "AES keys, 256 bits" */
	uint64_t before, after; /* equal, if some are other ones now */
};

struct journal_report {
	int64_t began;
	bool is_on;
	struct journal_command *commands; /* in the order in which they ended */
	size_t n_commands;
	/* Changes without a command: of programs that were killed, and of libraries. */
	struct journal_change *others;
	size_t n_others;
	/* As those of a command: what the service did without one, and libraries' standing ones. */
	char *other_guesses;
	struct journal_difference *differences;
	size_t n_differences;
	int64_t lasts;    /* of all commands */
	double hsm_hours; /* of all HSMs, as long as the commands last */
};
#define JOURNAL_REPORT_INIT                                                                        \
	{                                                                                          \
		.began = 0                                                                         \
	}

/*
 * What the journal says. call_lasts is how long a request to HSMs or to a service takes on
 * AWS, in microseconds; what the control plane does lasts as with set lag realistic. ERR_LAB if
 * there never was a journal.
 */
MUST_CHECK int estate_journal_read(
    struct estate *estate, int64_t call_lasts, struct journal_report *report, struct error *err);
void journal_report_done(struct journal_report *report);

#endif
