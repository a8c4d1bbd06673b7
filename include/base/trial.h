/*
 * Connects the simulator to 'localhsm drill', which runs a command repeatedly with injected faults.
 * Each run is called a trial. During a trial, every request passes through a struct trial_port,
 * which records the request and selects the one that fails.
 */
#ifndef LOCALHSM_BASE_TRIAL_H
#define LOCALHSM_BASE_TRIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct secret;

enum trial_fault {
	/* One HSM is unreachable. For a read, all HSMs or the API endpoint are unreachable. */
	TRIAL_UNREACHABLE,
	TRIAL_REFUSES,     /* one HSM rejects the change */
	TRIAL_LOST_WRITE,  /* one HSM loses the write */
	TRIAL_LOST_ANSWER, /* the change is applied, but the response is lost */
	TRIAL_THROTTLED,   /* the request is throttled until the client stops retrying */
	TRIAL_KILLED,      /* the whole command is killed just after the change */
	TRIAL_FAULTS,
	TRIAL_NO_FAULT = TRIAL_FAULTS
};

static inline const char *trial_fault_name(enum trial_fault fault)
{
	static const char *const names[TRIAL_FAULTS] = {
	    "unreachable", "refuses", "lost-write", "lost-answer", "throttled", "killed"};

	return names[fault];
}

/* Environment variables that 'localhsm drill' sets for the command under test. */
/*
 * The environment variable with the directory that contains the files below. Its value ends in a
 * slash.
 */
#define TRIAL_DIRECTORY "LOCALHSM_TRIAL"
/*
 * The environment variable that selects the fault to inject, in the form "PROCESS_GROUP
 * KIND:ORDINAL:FAULT". If it is unset, no fault is injected.
 */
#define TRIAL_TARGET "LOCALHSM_TRIAL_FAULT"
#define TRIAL_ESTATE "estate"
/* This file counts the requests of the targeted kind. Each request appends one byte. */
#define TRIAL_COUNTER "counter"
/*
 * This file has one line for each request. The tab-separated fields are 'kind', 'is_call',
 * 'is_read', 'is_made', whether the fault was injected, 'entry', the program name, and 'subject'.
 */
#define TRIAL_CHANGES "changes"
/* This file counts the changes that were applied. Each change appends one byte. */
#define TRIAL_MADE "made"
/* This file contains a struct trial_password for each use of a password. */
#define TRIAL_PASSWORDS "passwords"
/* This file contains a struct trial_password for each encoding of each wrapped key. */
#define TRIAL_WRAPS "wraps"
/*
 * The request kind that is recorded when a command uses a simulated account other than the test's
 * own.
 */
#define TRIAL_ELSEWHERE "elsewhere"

struct trial_change {
	const char *kind; /* request type, as one word without a colon */
	bool is_call;     /* true for a control plane or KMS API call */
	/*
	 * True for a read-only request, such as a list or a login. Only throttling and connection
	 * failures can be injected into these requests.
	 */
	bool is_read;
	const char *subject;    /* name of the affected resource, or NULL */
	int64_t entry;          /* ID of the command's entry in the command history, or 0 */
	enum trial_fault fault; /* the fault to simulate; set by the 'begin' callback */
};

enum password_use { PASSWORD_SET, PASSWORD_ACCEPTED, PASSWORD_REFUSED };

/*
 * A fingerprint of a password. It lets 'localhsm drill' search the command's files for the password
 * without storing the password itself.
 */
struct trial_password {
	/* The first bytes of the password's salt, which identify the user's record in the HSM. */
	uint64_t verifier;
	uint64_t fingerprint; /* PASSWORD_FINGERPRINT() of the password's rolling hash */
	uint32_t len;
	uint32_t use; /* an enum password_use */
};
/*
 * The multiplier for a rolling hash, which is updated as sum = sum * PASSWORD_FACTOR + byte. A
 * rolling hash makes searching a file fast.
 */
#define PASSWORD_FACTOR UINT64_C(0x9e3779b97f4a7c15)
#define PASSWORD_FINGERPRINT(sum) ((sum)*PASSWORD_FACTOR >> 24)

struct trial_port {
	void (*begin)(struct trial_change *change);
	/*
	 * Records the result of a request. Call it outside any transaction, because it doesn't
	 * return if the fault is TRIAL_KILLED.
	 */
	void (*end)(const struct trial_change *change, bool is_made);
	/* Records a password that is being set, or that an admin uses to log in. May be NULL. */
	void (*password)(
	    enum password_use use, const struct secret *password, const unsigned char *salt);
	/*
	 * Records a fingerprint of a wrapped key, with the key reference in its 'verifier' field.
	 * May be NULL.
	 */
	void (*wrapped)(uint64_t reference, const unsigned char *data, size_t len);
};

#endif
