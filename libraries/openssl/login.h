/* This header declares the functions that log in with credentials from environment variables. */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H
#define LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H

#include "base/attributes.h"

struct connection;
struct error;

/* Sets up the shared login state. Call this function once, before the process forks its workers. */
MUST_CHECK int login_start(struct error *err);
/*
 * Logs in with CLOUDHSM_PIN. Returns the same errors as client_login(), or ERR_LAB if the variable
 * is missing or malformed.
 */
MUST_CHECK int login_from_environment(struct connection *connection, struct error *err);

#endif
