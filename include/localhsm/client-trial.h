/*
 * Lets the drill test an application's cryptographic operations. Outside a drill, these functions
 * do nothing.
 *
 * For each operation, a front end calls connection_request() and connection_trial_operation(),
 * computes the result, and calls trial_note_completed() if that succeeds. It calls trial_end_call()
 * at the end of every call or command, whether or not that was an operation. The client itself
 * takes care of key_sign(), key_verify(), key_wrap(), and the creation of session keys.
 */
#ifndef LOCALHSM_CLIENT_TRIAL_H
#define LOCALHSM_CLIENT_TRIAL_H

#include "base/attributes.h"
#include "base/trial.h"

struct connection;
struct error;
struct ports;

/*
 * Lets the drill inject a fault into an operation whose type is 'kind', such as "sign". Returns
 * ERR_THROTTLED, or ERR_HSM_DISCONNECTED after it has ended the login and destroyed the session
 * keys.
 */
MUST_CHECK int connection_trial_operation(
    struct connection *connection, const char *kind, struct error *err);
/*
 * Sets whether the connection's reads count as requests, into which the drill injects faults. Turn
 * this off for the queries that only compose a hint. Returns the previous value.
 */
bool connection_expose_to_faults(struct connection *connection, bool is_exposed);
/* Adds an event to the drill's log. 'text' may be NULL. */
void trial_note(const struct ports *ports, enum trial_event event, const char *text);
void trial_note_completed(const struct ports *ports, const char *kind);
/*
 * Tells the drill that the call 'name' has ended. 'failure' describes the error, or is NULL. Also
 * pass NULL if a call that only cleans up has failed, because such a failure doesn't
 * show that the application has stopped working.
 */
void trial_end_call(const struct ports *ports, const char *name, const char *failure);

#endif
