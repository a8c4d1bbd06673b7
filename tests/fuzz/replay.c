/*
 * Replaces libFuzzer in builds that don't have it. It runs the target on each seed file in the
 * directory that the last argument names.
 *
 * The target must reject the seeds named "refused-*" and accept all others. This detects a seed
 * that no longer gets past input validation.
 */
#include "fuzz.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REFUSED "refused-"

static int is_seed(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static bool replay(const char *directory, const char *name)
{
	struct bytes path = BYTES_INIT, input = BYTES_INIT;
	bool is_valid = strncmp(name, REFUSED, strlen(REFUSED)) != 0, is_accepted;

	(void)fprintf(stderr, "seed %s\n", name);
	bytes_append_format(&path, "%s/%s", directory, name);
	fuzz_read(bytes_text(&path), &input);
	is_accepted = fuzz_input(&input);
	if (is_accepted != is_valid)
		(void)fprintf(
		    stderr, "FAILED: %s was %s\n", name, is_accepted ? "accepted" : "refused");
	bytes_done(&input);
	bytes_done(&path);
	return is_accepted == is_valid;
}

int main(int argc, char **argv)
{
	const char *directory = argv[argc - 1];
	struct dirent **seeds = NULL;
	int count, status = LLVMFuzzerInitialize(&argc, &argv);

	count = scandir(directory, &seeds, is_seed, alphasort);
	REQUIRE(count > 0, directory);
	for (int i = 0; i < count; i++) {
		if (!replay(directory, seeds[i]->d_name))
			status = EXIT_FAILURE;
		free(seeds[i]);
	}
	free(seeds);
	(void)fprintf(stderr,
	    "Replayed %d seeds. Only a build with clang's AddressSanitizer fuzzes.\n", count);
	return status;
}
