/*
 * A trial of localhsm drill, as the engine sees it. Each change and each read that a front end asks
 * for goes through a port, which writes it down and gives one of them a fault.
 */
#ifndef LOCALHSM_BASE_TRIAL_H
#define LOCALHSM_BASE_TRIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct secret;

enum trial_fault {
	TRIAL_UNREACHABLE, /* one HSM is away; for a read, all are, or the endpoint is */
	TRIAL_REFUSES,     /* one HSM refuses */
	TRIAL_LOST_WRITE,  /* one HSM loses the write */
	TRIAL_LOST_ANSWER, /* the change is made, and its answer is lost */
	TRIAL_THROTTLED,   /* beyond the client's retries */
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

/* The variables that tell the processes of a trial about it. */
#define TRIAL_DIRECTORY "LOCALHSM_TRIAL"    /* with a final slash; it has the files below */
#define TRIAL_TARGET "LOCALHSM_TRIAL_FAULT" /* "GROUP KIND:ORDINAL:FAULT"; unset: no fault */
#define TRIAL_ESTATE "estate"
#define TRIAL_COUNTER "counter" /* a byte for each change of the target's kind */
/* A line for each change or read, with tabs: kind, is_call, is_read, is_made, met the fault, entry,
 * program, subject. */
#define TRIAL_CHANGES "changes"
#define TRIAL_MADE "made"           /* a byte for each change that was made */
#define TRIAL_PASSWORDS "passwords" /* a struct trial_password for each use of one */
#define TRIAL_WRAPS "wraps"         /* the same for each form of each wrapped key */
#define TRIAL_ELSEWHERE "elsewhere" /* the kind of a change in another estate than the trial's */

struct trial_change {
	const char *kind;       /* one word, without a colon */
	bool is_call;           /* of the control plane or KMS */
	bool is_read;           /* a list, a login or the like: throttled or unreachable at most */
	const char *subject;    /* or NULL */
	int64_t entry;          /* of the journal; 0: none */
	enum trial_fault fault; /* set by begin */
};

enum password_use { PASSWORD_SET, PASSWORD_ACCEPTED, PASSWORD_REFUSED };

/* Enough to find a password in the command's files, and too little to tell what it is. */
struct trial_password {
	uint64_t verifier;    /* the first bytes of the salt, by which the HSM's record is known */
	uint64_t fingerprint; /* PASSWORD_FINGERPRINT of the sum of its bytes */
	uint32_t len;
	uint32_t use; /* an enum password_use */
};
/* Each byte adds to the sum so far, times this factor. A search can roll such a sum. */
#define PASSWORD_FACTOR UINT64_C(0x9e3779b97f4a7c15)
#define PASSWORD_FINGERPRINT(sum) ((sum)*PASSWORD_FACTOR >> 24)

struct trial_port {
	void (*begin)(struct trial_change *change);
	/* Does not return after TRIAL_KILLED. Call it outside of transactions. */
	void (*end)(const struct trial_change *change, bool is_made);
	/* Any new password, and those of admins who log in. May be NULL. */
	void (*password)(
	    enum password_use use, const struct secret *password, const unsigned char *salt);
	/* A key has been wrapped. Its notes have the reference as their verifier. May be NULL. */
	void (*wrapped)(uint64_t reference, const unsigned char *data, size_t len);
};

#endif
