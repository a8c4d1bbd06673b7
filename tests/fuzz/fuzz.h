/*
 * Declares the functions that each fuzz target must define, and the helpers that it can use. run.sh
 * provides the target's estate and working directory.
 */
#ifndef LOCALHSM_FUZZ_H
#define LOCALHSM_FUZZ_H

#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/host.h"

/*
 * Each target defines these two functions. fuzz_setup() runs once at startup. fuzz_input() returns
 * true if the code under test accepted the input.
 */
void fuzz_setup(void);
bool fuzz_input(const struct bytes *input);

/* Entry points that libFuzzer calls. */
int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Aborts if 'condition' is false, and includes the string 'detail' in the failure report. */
#define REQUIRE(condition, detail)                                                                 \
	((condition) ? (void)0 : fuzz_fail(__FILE__, __LINE__, #condition, detail))
[[noreturn]] void fuzz_fail(const char *file, int line, const char *condition, const char *detail);
/*
 * Returns true if 'rc' is 0. Aborts if the error indicates a problem with the program or its stored
 * data instead of invalid input.
 */
bool fuzz_accepted(int rc, const struct error *err);
bool fuzz_equal(const struct bytes *a, const struct bytes *b);

/* Opens the estate of an initialized host, with a fixed clock and repeatable random numbers. */
void fuzz_open(struct host *host);
/*
 * fuzz_undo() rolls back all changes since fuzz_begin(), so that no input depends on an earlier
 * one.
 */
void fuzz_begin(const struct host *host);
void fuzz_undo(const struct host *host);
/*
 * Seals 'plain' with the estate's key and appends it to 'sealed'. This lets fuzzed data pass the
 * MAC check and reach the parser.
 */
void fuzz_seal(
    const struct host *host, const char *purpose, const struct bytes *plain, struct bytes *sealed);

/*
 * Returns true if the first line of 'input' is 'name'. If so, '*rest' points to the remaining
 * input, which is not copied.
 */
bool fuzz_has_form(const struct bytes *input, const char *name, struct bytes *rest);
void fuzz_read(const char *path, struct bytes *content);
void fuzz_write(const char *path, const void *data, size_t len);

#endif
