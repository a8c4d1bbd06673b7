/*
 * The journal is a history of the commands that were run and of what each one changed. It is off
 * until estate_journal_start() is called.
 *
 * Command-line programs and the HTTP endpoint add one entry for each command. Changes that
 * applications make through the libraries are also recorded, but they don't belong to a command.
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

/*
 * Program name of the entries that a library adds for a failed call, or for an unconfirmed
 * assumption about AWS that it relied on.
 */
#define JOURNAL_LIBRARY "library"

struct ports;

/*
 * Starts a new journal, which replaces the previous one. Does nothing if the journal is already on.
 * 'record_keys' runs in the same transaction to record the existing keys, and is normally
 * movement_begin().
 */
MUST_CHECK int estate_journal_start(struct estate *estate,
    int (*record_keys)(struct estate *estate, struct error *err), struct error *err);
/* Stops recording. The entries are kept until the next journal starts. */
MUST_CHECK int estate_journal_stop(struct estate *estate, struct error *err);

/*
 * The following functions write the journal. Programs call them through host_begin_entry() and
 * host_add_entry() in host.h.
 */

/* Program name of the entries for requests to the HTTP endpoint. */
#define JOURNAL_ENDPOINT "endpoint"

/* One command to record. Strings that don't apply are "", not NULL. */
struct journal_entry {
	const char *program; /* For example, "cloudhsm-cli". */
	const char *line;    /* The command line, with secrets redacted. */
	int status;
	enum error_code error;
	const char *refusal; /* The error message, if the command failed. */
	const char *answer;
	/* Output of guess_print_recorded(). estate_journal_add() sets this field. */
	const char *guesses;
};
/*
 * Returns true if the journal was on during the last transaction. Must be called outside a
 * transaction.
 */
bool estate_journal_is_on(struct estate *estate);
/* Returns a random ID for a journal entry, or 0 (no entry) if the random number generator fails. */
int64_t journal_new_number(const struct ports *ports);
/* Attributes all later changes to the entry with the ID 'number'. Returns the previous ID. */
int64_t estate_journal_begin(struct estate *estate, int64_t number);
/*
 * Records that a KMS or CloudHSM Classic operation changed a resource. Must be called inside a
 * transaction.
 */
MUST_CHECK int estate_journal_note_call(
    struct estate *estate, const char *operation, const char *resource, struct error *err);
/*
 * Adds an entry if the journal is on. The entry includes the guesses (unconfirmed assumptions about
 * AWS) that this thread has relied on since its last entry. Fails like store_commit().
 */
MUST_CHECK int estate_journal_add(
    struct estate *estate, const struct journal_entry *entry, struct error *err);

/* Reading */

/* One change that a command made to a user, a key, or another resource. */
struct journal_change {
	/* A description such as "key generated", or an API operation such as "CreateHsm". */
	const char *what;
	char cluster_id[RESOURCE_ID_MAX + 1]; /* Empty if the change isn't specific to a cluster. */
	char *name;  /* The affected key reference, username, or resource ID, or "". */
	char *label; /* The key's label at the time of the change, or "". */
	/* The allocation that 'what' points to, or NULL if 'what' is a static string. */
	char *operation;
	/* Number of HSMs that applied the change, or 0 if it doesn't modify an HSM. */
	unsigned hsms;
};

struct journal_command {
	int64_t at;    /* When the command ended, in microseconds since 1970. */
	int64_t entry; /* The ID that was passed to estate_journal_begin(). */
	char *program, *line, *refusal, *answer, *guesses;
	int status;
	enum error_code error;
	struct journal_change *changes;
	size_t n_changes;
	int hsms;         /* Net number of HSMs added. Negative if HSMs were deleted. */
	int64_t duration; /* Estimated duration on AWS, in microseconds. */
};

/*
 * The change in one category of resources since the journal started, for one user. 'username' is ""
 * for resources of the whole cluster, such as HSMs.
 */
struct journal_difference {
	char cluster_id[RESOURCE_ID_MAX + 1], username[USERNAME_MAX + 1];
	char kind[64]; /* For example, "AES keys, 256 bits". */
	/* The two counts are equal if resources were only replaced or modified. */
	uint64_t before, after;
};

struct journal_report {
	int64_t began;
	bool is_on;
	struct journal_command *commands; /* Sorted by the time when they ended. */
	size_t n_commands;
	/* Changes that belong to no command, because a library or a killed program made them. */
	struct journal_change *others;
	size_t n_others;
	/*
	 * Guesses that belong to no command, in the format of journal_command.guesses. They come
	 * from background tasks and from libraries.
	 */
	char *other_guesses;
	struct journal_difference *differences;
	size_t n_differences;
	int64_t duration; /* Estimated duration of all commands on AWS. */
	double hsm_hours; /* HSM hours that AWS would bill while the commands run. */
};
#define JOURNAL_REPORT_INIT                                                                        \
	{                                                                                          \
		.began = 0                                                                         \
	}

/*
 * Reads the journal into 'report'. 'call_duration' is the assumed duration of one request on AWS,
 * in microseconds. Slow control plane operations are timed as with 'localhsm set lag realistic'.
 * Returns ERR_LAB if the journal was never started.
 */
MUST_CHECK int estate_journal_read(
    struct estate *estate, int64_t call_duration, struct journal_report *report, struct error *err);
void journal_report_done(struct journal_report *report);

#endif
