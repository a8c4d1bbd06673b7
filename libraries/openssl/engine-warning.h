/*
 * This header declares the warning that 'localhsm run' prints if a program continues after the
 * engine has failed to start. OpenSSL ignores that failure if only openssl.cnf loads the engine.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_ENGINE_WARNING_H
#define LOCALHSM_LIBRARIES_OPENSSL_ENGINE_WARNING_H

struct error;

/*
 * Sends the warning at once, because the process can be killed at any time. The warning is
 * withdrawn if the process exits with a failure, as a server does when its engine doesn't start.
 */
void engine_warn_if_ignored(const struct error *cause);
/* Withdraws the warning, if this process has sent it. Call this when the engine starts. */
void engine_withdraw_warning(void);

#endif
