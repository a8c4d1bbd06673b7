/*
 * The import tokens that a key has taken, until they expire. The setting "import-tokens:<number of
 * the key's row>" has a line for each, with its expiry and its id. Settings need no new schema.
 */
#include "kms/kms.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE 40

static const char *name_of(const struct kms_key *key, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, "import-tokens:%" PRId64, key->number);
	return name;
}

/* Appends the lines of the other tokens that are still valid. Returns whether id is among them. */
static bool keep_others(char *lines, const char *id, int64_t now, struct bytes *kept)
{
	bool found = false;
	char *rest = NULL;

	for (char *line = strtok_r(lines, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		char *end;
		const int64_t expires = strtoll(line, &end, 10);

		if (*end == ' ' && strcmp(end + 1, id) == 0)
			found = true;
		else if (expires >= now)
			bytes_append_format(kept, "%s\n", line);
	}
	return found;
}

int kms_token_use(struct store *store, const struct kms_key *key, const char *id, int64_t expires,
    bool *was_used, struct error *err)
{
	struct bytes kept = BYTES_INIT;
	char name[NAME_SIZE], *lines = NULL;
	int rc = store_setting_get(store, name_of(key, name), &lines, err);

	if (rc != 0)
		return rc;
	*was_used = lines && keep_others(lines, id, store_monotonic_now(store), &kept);
	bytes_append_format(&kept, "%" PRId64 " %s\n", expires, id);
	rc = bytes_failed(&kept) ? error_raise(err, ERR_MEMORY)
				 : store_setting_set(store, name, bytes_text(&kept), err);
	free(lines);
	bytes_done(&kept);
	return rc;
}

int kms_token_clear(struct store *store, const struct kms_key *key, struct error *err)
{
	char name[NAME_SIZE];

	return store_setting_remove(store, name_of(key, name), err);
}
