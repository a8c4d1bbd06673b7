/*
 * Detects behavior that works in a test but is slow or unreliable on a real cluster, and reports it
 * to 'localhsm run' as a warning. base/diagnostic.h lists the risks.
 *
 * A library calls the risk_count functions after each successful request. The counts cover the
 * whole process, because a Java application can create a new provider for every request. They
 * restart in a forked child, and when pytest starts another test.
 *
 * All functions are thread-safe, and do nothing unless risk_is_watched() is true.
 */
#ifndef LOCALHSM_APPLICATION_RISK_H
#define LOCALHSM_APPLICATION_RISK_H

#include "base/diagnostic.h"
#include "localhsm/application.h"

#include <stddef.h>
#include <stdint.h>

/* Returns true if this process was started by 'localhsm run'. */
static inline bool risk_is_watched(const struct application *application)
{
	return application->diagnostics_path[0] != '\0';
}

/*
 * The types of request, from the least to the most productive. The requests between two searches or
 * two new sessions tell a service's request loop from polling or from setup code.
 */
enum risk_request {
	RISK_REQUEST_MANAGE, /* Finds, reads, changes, or destroys a key. */
	RISK_REQUEST_CREATE, /* Creates a key. */
	RISK_REQUEST_USE,    /* Signs, encrypts, wraps, or performs a similar operation. */
	RISK_REQUEST_TYPES,
};
void risk_count_request(const struct application *application, enum risk_request request);

/*
 * Counts a search that found something. 'hash' covers both the query and the result. 'label' is the
 * label that the application searched for, or "".
 */
void risk_count_search(const struct application *application, uint32_t hash, const char *label);

void risk_count_login(const struct application *application, const struct connection *connection);
/*
 * Call this function before the application ends its own login, but not if a login was lost.
 * 'closed_session' is true if the cause is the closing of the last PKCS #11 session.
 */
void risk_count_logout(const struct application *application, const struct connection *connection,
    bool closed_session);
/*
 * Counts a request that failed because no user is logged in. 'is_other_session' is true if the
 * caller knows that one PKCS #11 session logged out while another session relied on the login.
 */
void risk_count_missing_login(const struct application *application, bool is_other_session);

enum risk_event {
	RISK_CREATED,
	RISK_USED,
	RISK_RELEASED, /* The application destroyed this key or closed this session. */
	RISK_DROPPED,  /* The resource ended along with others, for example in C_Finalize. */
};
/* Tracks a session key. Events for keys that were never reported as created are ignored. */
void risk_track_key(const struct application *application, const struct connection *connection,
    uint64_t reference, enum risk_event event);
void risk_track_session(
    const struct application *application, uint64_t handle, enum risk_event event);

/* Returns false if the user has turned the warning off, or if this program is exempt from it. */
bool risk_applies(enum risk risk);
/* Reports or withdraws a warning that the library detects without any counts. */
void risk_report(const struct application *application, enum risk risk);
void risk_withdraw(const struct application *application, enum risk risk);
/* Makes the warnings give advice for Java's SunPKCS11 provider instead of naming C functions. */
void risk_advise_for_sunpkcs11(void);

#endif
