/*
 * Ports: the only ways in which the engine touches time, chance and the log.
 *
 * Nothing in src/ asks the machine for them by itself. The programs pass the real ones; unit tests
 * pass fixed ones.
 */
#ifndef LOCALHSM_BASE_PORTS_H
#define LOCALHSM_BASE_PORTS_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum log_level {
	LOG_LEVEL_ERROR,
	LOG_LEVEL_WARN,
	LOG_LEVEL_INFO,
	LOG_LEVEL_DEBUG,
	LOG_LEVEL_TRACE
};

struct ports {
	void *context; /* passed to each function */
	/* The machine's clock: microseconds since 1970-01-01T00:00:00Z. */
	int64_t (*now)(void *context);
	/* Fills data with len unpredictable bytes. 0, or an enum error_code. */
	int (*random)(void *context, void *data, size_t len);
	/* Writes one line to the client's log. Never fails, never sees a secret. */
	void (*log)(void *context, enum log_level level, const char *module, const char *message);
	/* Waits so long; false when the user did not want to: an interrupt ended it early. */
	bool (*sleep)(void *context, unsigned milliseconds);
	/* Whether the user has asked this process to end, and it goes on to a place where nothing is
	 * half done. NULL: it ends at once. */
	bool (*is_interrupted)(void *context);
	/* How far something long is: done of total. what is static and ASCII: "Comparing keys". NULL:
	 * nobody wants to know. */
	void (*progress)(void *context, const char *what, size_t done, size_t total);
	/*
	 * Microseconds since the machine was started, which nobody can set; start is a number of
	 * that start alone, and not 0. False where that is not known; NULL: nowhere.
	 */
	bool (*uptime)(void *context, int64_t *microseconds, uint64_t *start);
	const struct trial_port *trial; /* NULL, except in a trial of the drill: see trial.h */
};

struct error;
struct secret;

/* The port's random, with a text: ERR_CRYPTO. */
MUST_CHECK int ports_random(const struct ports *ports, void *data, size_t len, struct error *err);
/* A random UUID, as text. */
#define UUID_SIZE 37
MUST_CHECK int ports_uuid(const struct ports *ports, char uuid[UUID_SIZE], struct error *err);
/* The port's sleep. Never inside a transaction: everybody else would wait as long. */
bool ports_sleep(const struct ports *ports, unsigned milliseconds);
/* ERR_INTERRUPTED when the user has asked for an end. */
MUST_CHECK int ports_check_interrupt(const struct ports *ports, struct error *err);
void ports_progress(const struct ports *ports, const char *what, size_t done, size_t total);
/* During a drill, records a password so that the report can mask it. Otherwise, does nothing. */
void ports_offer_password(const struct ports *ports, const struct secret *password);
void ports_log(const struct ports *ports, enum log_level level, const char *module,
    const char *format, ...) PRINTF_LIKE(4, 5);

#endif
