/* Determines where a write to a path would end up, after following symbolic links. */
#include "base/files.h"

#include "base/files/private.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

/* The files and directories that src/store keeps in an estate's directory. */
static const char *const estate_names[] = {"estate.key", "estate.db", "estate.db-wal",
    "estate.db-shm", "estate.db-journal", "estate.lock", "estate.shared", "estate.new",
    "estate.loading", "user-keys"};

/*
 * Makes a path absolute, and resolves its directory if that directory exists. The caller must free
 * the result, which is NULL on failure.
 */
static char *resolve_directory(const char *path)
{
	char *dir = file_directory(path);
	char *real = dir ? realpath(dir, NULL) : NULL;
	char *resolved =
	    real ? path_join(real, path + file_directory_length(path)) : path_absolute(path);

	free(real);
	free(dir);
	return resolved;
}

bool directory_is_estate(const char *dir)
{
	return file_exists_in(dir, "estate.key") &&
	       (file_exists_in(dir, "estate.db") || file_exists_in(dir, "estate.shared"));
}

/* Checks the file's own name, and the name of each directory above the file. */
static bool has_estate_name(const char *path)
{
	char *dir = resolve_directory(path), *slash;
	bool found = false;

	while (dir && !found && (slash = strrchr(dir, '/')) != NULL) {
		*slash = '\0';
		found = text_is_among(slash + 1, estate_names, ARRAY_LENGTH(estate_names)) &&
			directory_is_estate(slash == dir ? "/" : dir);
	}
	free(dir);
	return found;
}

bool path_belongs_to_estate(const char *path)
{
	char *target = file_resolve(path);
	/* The estate's own file might be a symbolic link, so check both ends. */
	const bool belongs = has_estate_name(path) || (target && has_estate_name(target));

	free(target);
	return belongs;
}

bool path_resolves_within(const char *dir, const char *path)
{
	char *real_dir = realpath(dir, NULL), *target = file_resolve(path);
	char *resolved = target ? resolve_directory(target) : NULL;
	const bool is_within = real_dir && resolved && path_within(real_dir, resolved);

	free(resolved);
	free(target);
	free(real_dir);
	return is_within;
}
