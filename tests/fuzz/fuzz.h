/* What a fuzz target defines, and what it can use. run.sh provides its estate and its directory. */
#ifndef LOCALHSM_FUZZ_H
#define LOCALHSM_FUZZ_H

#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/host.h"

#include <stdbool.h>

/* Each target defines these two. fuzz_input returns whether the reader accepted the input. */
void fuzz_setup(void);
bool fuzz_input(const struct bytes *input);

/* The entry points of libFuzzer. */
int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A property. detail is a text for the report. */
#define REQUIRE(condition, detail)                                                                 \
	((condition) ? (void)0 : fuzz_fail(__FILE__, __LINE__, #condition, detail))
_Noreturn void fuzz_fail(const char *file, int line, const char *condition, const char *detail);
/* Whether rc is 0. A refusal must blame the input, not the program or the estate. */
bool fuzz_accepted(int rc, const struct error *err);
bool fuzz_equal(const struct bytes *a, const struct bytes *b);

/* Opens the estate of an initialised host, with a fixed clock and fixed random numbers. */
void fuzz_open(struct host *host);
/* Changes between these two calls are undone, so that no input depends on an earlier one. */
void fuzz_begin(const struct host *host);
void fuzz_undo(const struct host *host);
/* Appends the data, sealed with the estate's key: it then passes the reader's check of the MAC. */
void fuzz_seal(
    const struct host *host, const char *purpose, const struct bytes *plain, struct bytes *sealed);

/* Whether the first line of the input is the name. If so, *rest borrows what follows it. */
bool fuzz_has_form(const struct bytes *input, const char *name, struct bytes *rest);
void fuzz_read(const char *path, struct bytes *content);
void fuzz_write(const char *path, const void *data, size_t len);

#endif
