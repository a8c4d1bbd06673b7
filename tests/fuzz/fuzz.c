/* Connects a fuzz target to libFuzzer, and restores the estate to the same state for each input. */
#include "fuzz.h"

#include "base/secret.h"
#include "localhsm/estate.h"
#include "store/store.h"
#include "fixed-ports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_MAX ((size_t)1024 * 1024)
/*
 * The fixed clock time. It is just after the test estates were saved, so their tokens are still
 * valid.
 */
#define STORED_AT INT64_C(1798189900000000)

static struct fixed fixed;
/*
 * A copy of the original standard error descriptor, because libFuzzer discards the target's output.
 */
static int report;

/* NOLINTNEXTLINE(readability-non-const-parameter): libFuzzer's prototype */
int LLVMFuzzerInitialize(int *argc UNUSED, char ***argv UNUSED)
{
	report = dup(STDERR_FILENO);
	if (!getenv("LOCALHSM_TEST_FUZZING")) {
		(void)fputs("This program writes files and uses an estate. Start it with "
			    "tests/fuzz/run.sh.\n",
		    stderr);
		exit(2);
	}
	fuzz_setup();
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/*
	 * Allocate no spare capacity, so that the sanitizer detects any read past the terminating
	 * NUL.
	 */
	struct bytes input = {calloc(size + 1, 1), size, size + 1};

	REQUIRE(input.data, "");
	memcpy(input.data, data, size);
	(void)fuzz_input(&input);
	free(input.data);
	return 0;
}

void fuzz_fail(const char *file, int line, const char *condition, const char *detail)
{
	(void)dprintf(report, "%s:%d: not true: %s\n%s\n", file, line, condition, detail);
	abort();
}

bool fuzz_accepted(int rc, const struct error *err)
{
	REQUIRE(rc == 0 || (rc == (int)err->code && !error_is_fault(err->code)), err->text);
	return rc == 0;
}

bool fuzz_equal(const struct bytes *a, const struct bytes *b)
{
	return a->len == b->len && memcmp(bytes_text(a), bytes_text(b), a->len) == 0;
}

/*
 * These callbacks ignore their context pointer, because the host replaces it when it opens its log.
 */
static int64_t stored_at(void *context UNUSED)
{
	return STORED_AT;
}

static int repeatable_random(void *context UNUSED, void *data, size_t len)
{
	return fixed_random(&fixed, data, len);
}

void fuzz_open(struct host *host)
{
	struct error err = ERROR_INIT;

	host->ports.now = stored_at;
	host->ports.random = repeatable_random;
	host->ports.uptime = NULL;
	REQUIRE(host_open_estate(host, false, &err) == 0, err.text);
}

void fuzz_begin(const struct host *host)
{
	struct error err = ERROR_INIT;

	(void)fixed_ports(&fixed); /* Restart the random number sequence. */
	REQUIRE(estate_bundle_begin(host->estate, &err) == 0, err.text);
}

void fuzz_undo(const struct host *host)
{
	estate_bundle_undo(host->estate);
}

void fuzz_seal(
    const struct host *host, const char *purpose, const struct bytes *plain, struct bytes *sealed)
{
	const struct secret borrowed = {.data = plain->data, .len = plain->len};
	struct error err = ERROR_INIT;

	REQUIRE(store_seal(estate_store(host->estate), purpose, &borrowed, sealed, &err) == 0,
	    err.text);
}

bool fuzz_has_form(const struct bytes *input, const char *name, struct bytes *rest)
{
	size_t len = strlen(name);

	if (input->len <= len || memcmp(input->data, name, len) != 0 || input->data[len] != '\n')
		return false;
	*rest = (struct bytes){.data = input->data + len + 1, .len = input->len - len - 1};
	return true;
}

void fuzz_read(const char *path, struct bytes *content)
{
	struct error err = ERROR_INIT;

	REQUIRE(file_read(path, FILE_MAX, content, &err) == 0, err.text);
}

/* Replaces a file quickly. It avoids file_write() and truncation, which both wait for the disk. */
void fuzz_write(const char *path, const void *data, size_t len)
{
	FILE *file;

	(void)unlink(path);
	file = fopen(path, "wbe");
	REQUIRE(file, path);
	REQUIRE(fwrite(data, 1, len, file) == len, path);
	REQUIRE(fclose(file) == 0, path);
}
