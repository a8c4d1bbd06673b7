/*
 * The journal is a history of the commands that were run and the changes that they made. Nothing is
 * recorded until estate_journal_start() is called.
 *
 * Command-line programs add one entry for each command, and the HTTP endpoint adds one for each
 * request. Changes that applications make through the client libraries are also recorded, but
 * aren't associated with a command.
 */
#ifndef LOCALHSM_JOURNAL_H
#define LOCALHSM_JOURNAL_H

#include "base/attributes.h"
#include "base/error.h"
#include "localhsm/estate.h"
#include "localhsm/user.h"

#include <stddef.h>
#include <stdint.h>

/*
 * The program name for journal entries that come from a client library. A library adds an entry
 * when a call fails, or when it relies on a guess.
 */
#define JOURNAL_LIBRARY "library"

struct ports;

/*
 * Starts recording a new journal, and discards the previous one. Does nothing if recording is
 * already on.
 *
 * The 'record_keys' callback runs in the same transaction, and saves a list of the keys that exist
 * when recording starts. Callers normally pass movement_begin() as this callback.
 */
MUST_CHECK int estate_journal_start(struct estate *estate,
    int (*record_keys)(struct estate *estate, struct error *err), struct error *err);
/* Stops recording the journal. The entries are kept until recording is started again. */
MUST_CHECK int estate_journal_stop(struct estate *estate, struct error *err);

/*
 * The following declarations are for writing the journal. Programs normally call host_begin_entry()
 * and host_add_entry() instead.
 */

/* The program name for journal entries that come from HTTP requests. */
#define JOURNAL_ENDPOINT "endpoint"

/* A command to add to the journal. Set unused strings to "", not NULL. */
struct journal_entry {
	const char *program; /* Name of the program, such as "cloudhsm-cli". */
	const char *line;    /* The command line, with secrets redacted. */
	int status;
	enum error_code error;
	const char *refusal; /* The error message, if the command failed. */
	const char *answer;
	/*
	 * The guesses that the command relied on, listed by name, one per line.
	 * estate_journal_add() sets this field.
	 */
	const char *guesses;
};
/*
 * Returns true if commands are being recorded in the journal. The result reflects the setting at
 * the time of the last transaction. Must be called outside a transaction.
 */
bool estate_journal_is_on(struct estate *estate);
/* Returns a random ID for a journal entry, or 0 if the random number generator fails. */
int64_t journal_new_number(const struct ports *ports);
/*
 * Associates all later changes with the journal entry whose ID is 'number'. Returns the ID of the
 * previous entry.
 */
int64_t estate_journal_begin(struct estate *estate, int64_t number);
/*
 * Records in the journal that a KMS or CloudHSM Classic operation changed a resource. Must be
 * called inside a transaction.
 */
MUST_CHECK int estate_journal_note_call(
    struct estate *estate, const char *operation, const char *resource, struct error *err);
/*
 * Adds a command to the journal, if recording is on. Returns the same errors as store_commit().
 *
 * The new entry lists the guesses that this thread has relied on since its previous entry.
 */
MUST_CHECK int estate_journal_add(
    struct estate *estate, const struct journal_entry *entry, struct error *err);

/* The following declarations are for reading the journal. */

/* One change that a command made to a user, a key, or another resource. */
struct journal_change {
	/* A description such as "key generated", or an API operation such as "CreateHsm". */
	const char *what;
	char cluster_id[RESOURCE_ID_MAX + 1]; /* Empty if the change isn't specific to a cluster. */
	/*
	 * The key reference, username, or resource ID that the change applies to. Empty if there is
	 * none.
	 */
	char *name;
	char *label; /* The key's label at the time of the change, or "" if there is no label. */
	/*
	 * Points to the same string as the 'what' field if that string must be freed, and is NULL
	 * otherwise.
	 */
	char *operation;
	/*
	 * Number of HSMs that applied the change, or 0 if the change doesn't affect an HSM's
	 * contents.
	 */
	unsigned hsms;
};

struct journal_command {
	int64_t at;    /* When the command ended, in microseconds since 1970. */
	int64_t entry; /* ID of the command's entry in the journal. */
	char *program, *line, *refusal, *answer, *guesses;
	int status;
	enum error_code error;
	struct journal_change *changes;
	size_t n_changes;
	/* Net change in the number of HSMs. It is negative if the command deleted HSMs. */
	int hsms;
	int64_t duration; /* Estimate of how long the command would take on AWS, in microseconds. */
};

/*
 * Describes how the recorded commands changed the number of resources of one kind. 'username' is
 * the owner of the resources. It is "" for resources that belong to the whole cluster, such as
 * HSMs.
 */
struct journal_difference {
	char cluster_id[RESOURCE_ID_MAX + 1], username[USERNAME_MAX + 1];
	char kind[64]; /* The kind of resource, such as "AES keys, 256 bits". */
	/*
	 * The number of resources before and after the recorded commands. The counts are equal if
	 * resources were only replaced or modified.
	 */
	uint64_t before, after;
};

struct journal_report {
	int64_t began;
	bool is_on;
	struct journal_command *commands; /* The commands, sorted by end time. */
	size_t n_commands;
	/*
	 * Changes that aren't associated with a command. They were made through a client library,
	 * or by a program that was killed.
	 */
	struct journal_change *others;
	size_t n_others;
	/*
	 * The guesses that localhsm relied on in background tasks and client libraries, rather than
	 * in a command. The format is the same as in journal_command.guesses.
	 */
	char *other_guesses;
	struct journal_difference *differences;
	size_t n_differences;
	int64_t duration; /* Estimate of how long all the commands would take on AWS. */
	double hsm_hours; /* HSM hours that AWS would bill while the commands run. */
};
#define JOURNAL_REPORT_INIT {.began = 0}

/*
 * Reads the journal into 'report', and estimates how long the commands would take on AWS. The
 * estimate allows 'call_duration' microseconds for each request. For slow control plane operations,
 * it uses the delays that 'localhsm set lag realistic' simulates. Returns ERR_LAB if no journal was
 * ever recorded.
 */
MUST_CHECK int estate_journal_read(
    struct estate *estate, int64_t call_duration, struct journal_report *report, struct error *err);
void journal_report_done(struct journal_report *report);

#endif
