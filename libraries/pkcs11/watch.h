/*
 * This header declares the hooks that observe an application for 'localhsm run'. They feed the
 * production warnings (see application-risk.h), and explain failures in which no call fails.
 *
 * The caller must hold the library's mutex. The first two hooks run for every call, so their caller
 * checks risk_is_watched(). The other hooks do nothing outside 'localhsm run'.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_WATCH_H
#define LOCALHSM_LIBRARIES_PKCS11_WATCH_H

#include "libraries/pkcs11/module.h"
#include "localhsm/application-risk.h"

/* Observes the result of any exported function. */
void watch_call(const char *name, CK_RV code);
/*
 * Also observes the session that the function received. 'session' is NULL if the lookup of 'handle'
 * failed. Returns true if the caller must call watch_pause() after it releases the locks.
 */
bool watch_session_call(
    const char *name, CK_SESSION_HANDLE handle, struct session *session, CK_RV code);
void watch_pause(void);

/* Call this function before C_Initialize discards the sessions that a forked child inherited. */
void watch_initialize(void);
void watch_token_label(const char *label);
void watch_new_session(CK_SESSION_HANDLE handle);
/* Counts the search that has just filled session->found. 'label' may be empty. */
void watch_search(
    const struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count, const char *label);
void watch_login(struct session *session);
/* Call this function before C_Logout ends the login. */
void watch_logout(const struct session *session);

#endif
