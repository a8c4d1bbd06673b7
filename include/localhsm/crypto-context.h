/*
 * For libraries in a process that is not ours, and that has an OpenSSL of its own use. What the
 * engine does between guest_enter and guest_leave has a context apart: no provider or setting of
 * the process is seen, and none is changed. OpenSSL's error queue is empty after guest_enter, and
 * guest_leave restores its entries and marks.
 */
#ifndef LOCALHSM_CRYPTO_CONTEXT_H
#define LOCALHSM_CRYPTO_CONTEXT_H

#include "base/attributes.h"

struct error;

/* Makes OpenSSL read the configuration of the process, if it has not. guest_start does it, too. */
void guest_load_config(void);
/* Before the first guest_enter, and without a lock: a configuration of OpenSSL may load this
 * library again. */
MUST_CHECK int guest_start(struct error *err);
/* What to hand to guest_leave, in the same thread. */
void *guest_enter(void);
void guest_leave(void *before);
/* After the last use of the engine. */
void guest_end(void);

#endif
