/*
 * Builds a mirror, which is a copy of a directory that is limited in size. Mirrors isolate the
 * user's directories when an overlay mount isn't possible.
 *
 * A mirror has the same entries as the original directory. An entry that doesn't fit within the
 * limits is a symbolic link to the original, and the drill reports its path. The mirror's parent
 * directories are filled with links too, so that paths that contain ".." still work. These links
 * are also reported, except in directories such as /, /var, and /tmp.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/ports.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The limits are low, because the copy is repeated for every trial. */
struct limits {
	uint64_t file_bytes, directory_entries; /* The limits for one file or directory. */
	uint64_t bytes_left, entries_left;
};
/* Small files are copied first, so that one large file or directory can't crowd them out. */
static const struct limits small_files = {256 << 10, 100, 4 << 20, 500};
/*
 * The remaining files get this allowance for each megabyte of --max-copy. The target of a link in
 * the working directory gets about as much as that directory itself.
 */
#define BYTES_PER_MEGABYTE 100000
#define ENTRIES_PER_MEGABYTE 20
#define NEARBY_FACTOR 10

struct mirror {
	const struct setup *setup;
	struct drill_names
	    pending; /* The paths that aren't mirrored yet, in breadth-first order. */
};

static int is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/*
 * Adds a directory's entries to the pending paths, and returns their number. Returns -1 if the
 * directory is unreadable or has more than 'most' entries. The entries are sorted so that the same
 * files are copied in every drill.
 */
static int add_entries(struct mirror *mirror, const char *path, uint64_t most)
{
	struct pool *pool = mirror->setup->pool;
	struct dirent **entries = NULL;
	const int count = scandir(path[0] != '\0' ? path : "/", &entries, is_child, alphasort);
	const bool is_added = count >= 0 && (uint64_t)count <= most;

	pool->failed |= count < 0 && errno == ENOMEM;
	for (int i = 0; i < count; i++) {
		if (is_added)
			*POOL_ADD(pool, mirror->pending.items, mirror->pending.count) =
			    pool_format(pool, "%s/%s", path, entries[i]->d_name);
		free(entries[i]);
	}
	free((void *)entries);
	return is_added ? count : -1;
}

static uint64_t smaller(uint64_t one, uint64_t other)
{
	return one < other ? one : other;
}

static bool try_file(
    struct limits *limits, const char *from, const char *to, const struct stat *status)
{
	if ((uint64_t)status->st_size > smaller(limits->file_bytes, limits->bytes_left))
		return false;
	if (!drill_copy_file(from, to, status)) {
		(void)unlink(to);
		return false;
	}
	limits->bytes_left -= (uint64_t)status->st_size;
	return true;
}

static bool try_directory(
    struct mirror *mirror, struct limits *limits, const char *from, const char *to)
{
	int count;

	if (limits->entries_left == 0 || strcmp(from, mirror->setup->request->workspace) == 0 ||
	    mkdir(to, S_IRWXU) != 0)
		return false;
	count = add_entries(mirror, from, smaller(limits->directory_entries, limits->entries_left));
	if (count < 0)
		(void)rmdir(to);
	else
		limits->entries_left -= (uint64_t)count;
	return count >= 0;
}

/*
 * Copies one entry into the template if it fits within the limits. Returns false if the entry still
 * needs a copy or a link. If 'limits' is NULL, only the user's symbolic links are copied.
 */
static bool try_entry(struct mirror *mirror, struct limits *limits, const char *from)
{
	const struct isolation *isolation = mirror->setup->isolation;
	struct stat status, existing;
	char to[PATH_MAX];

	if (lstat(from, &status) != 0 || copy_is_covered(&isolation->covers, from))
		return true;
	if (lstat(template_file(mirror->setup, from, to), &existing) == 0) {
		/* The template already has the private directories and their parents. */
		if (limits && S_ISDIR(existing.st_mode) && strcmp(from, isolation->directory) != 0)
			(void)add_entries(mirror, from, UINT64_MAX);
		return true;
	}
	if (S_ISLNK(status.st_mode))
		return drill_copy_link(from, to);
	return limits && ((S_ISREG(status.st_mode) && try_file(limits, from, to, &status)) ||
			     (S_ISDIR(status.st_mode) && try_directory(mirror, limits, from, to)));
}

/* Copies the pending paths that fit within the limits, and adds them to 'copied'. */
static int copy_pending(
    struct mirror *mirror, struct limits *limits, struct drill_names *copied, struct error *err)
{
	struct drill_names *pending = &mirror->pending, left = {.count = 0};
	const struct setup *setup = mirror->setup;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < pending->count; i++) {
		const char *path = pending->items[i];
		struct drill_names *list = try_entry(mirror, limits, path) ? copied : &left;

		*POOL_ADD(setup->pool, list->items, list->count) = path;
		rc = ports_check_interrupt(setup->request->ports, err);
	}
	*pending = left;
	return rc;
}

static int link_pending(struct mirror *mirror, struct error *err)
{
	const struct drill_names *pending = &mirror->pending;
	int rc = copy_pending(mirror, NULL, &(struct drill_names){.count = 0}, err);
	char to[PATH_MAX];

	for (size_t i = 0; rc == 0 && i < pending->count; i++) {
		if (symlink(pending->items[i],
			template_file(mirror->setup, pending->items[i], to)) != 0)
			rc = copy_raise_error(pending->items[i], err);
	}
	return rc;
}

/* Records the paths that became links, and warns if the command can change their originals. */
static void report_links(const struct mirror *mirror, const struct private_directory *directory)
{
	const struct setup *setup = mirror->setup;
	struct isolation *isolation = setup->isolation;
	struct drill_names reachable = {.count = 0};
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < mirror->pending.count; i++) {
		const char *path = mirror->pending.items[i];
		const bool is_guarded = isolation_guards(isolation, path);
		struct stat status;

		if (strcmp(path, setup->request->workspace) == 0)
			continue;
		*POOL_ADD(setup->pool, isolation->uncopied.items, isolation->uncopied.count) = path;
		if ((is_guarded && isolation->has_mounts) || stat(path, &status) != 0 ||
		    !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)))
			continue;
		*POOL_ADD(setup->pool, reachable.items, reachable.count) = path;
		if (!is_guarded && !directory->is_optional)
			*POOL_ADD(setup->pool, isolation->exposed.items, isolation->exposed.count) =
			    path;
	}
	if (reachable.count == 0)
		return;
	bytes_append_format(&text,
	    "The drill couldn't copy all of %s. The following paths are symbolic links to your "
	    "original files, which the command might change: ",
	    obstacles_quote_path(setup->pool, directory->path));
	drill_append_paths(&reachable, &text);
	bytes_append_text(&text, ". To copy more files, increase --max-copy");
	setup->request->warn(setup->request->warn_context, pool_take(setup->pool, &text));
}

static int fill_mirror(
    const struct setup *setup, const struct private_directory *directory, struct error *err)
{
	const uint64_t megabytes =
	    setup->request->copy_megabytes * (directory->is_nearby ? NEARBY_FACTOR : 1);
	struct limits rounds[] = {
	    small_files, {UINT64_MAX, UINT64_MAX, megabytes * BYTES_PER_MEGABYTE,
			     megabytes * ENTRIES_PER_MEGABYTE}};
	struct mirror mirror = {.setup = setup};
	struct drill_names copied = {.count = 0};
	int rc = 0;

	if (!directory_is_guarded(directory))
		drill_names_add(setup->pool,
		    directory->is_nearby ? &setup->isolation->exposed
					 : &setup->isolation->neighbors,
		    directory->path);
	if (directory->only_links)
		(void)add_entries(&mirror, directory->path, UINT64_MAX);
	else
		drill_names_add(setup->pool, &mirror.pending, directory->path);
	for (size_t i = 0; rc == 0 && !directory->only_links && i < ARRAY_LENGTH(rounds); i++)
		rc = copy_pending(&mirror, &rounds[i], &copied, err);
	if (rc == 0)
		rc = link_pending(&mirror, err);
	for (size_t i = 0; rc == 0 && i < copied.count; i++) {
		char to[PATH_MAX];

		copy_directory_attributes(
		    copied.items[i], template_file(setup, copied.items[i], to));
	}
	if (rc == 0 && !directory_is_unused(setup, directory))
		report_links(&mirror, directory);
	return rc;
}

/* Fills the directories above 'path' with links, and adds those worth reporting to 'linked'. */
static int fill_ancestors(
    const struct setup *setup, const char *path, struct drill_names *linked, struct error *err)
{
	int rc = 0;

	for (size_t len = strlen(path); rc == 0 && len-- > 0;) {
		struct mirror mirror = {.setup = setup};
		const char *ancestor;

		if (path[len] != '/')
			continue;
		ancestor = pool_copy(setup->pool, path, len);
		(void)add_entries(&mirror, ancestor, UINT64_MAX);
		rc = link_pending(&mirror, err);
		if (len == 0 || directory_is_common(ancestor))
			continue;
		for (size_t i = 0; i < mirror.pending.count; i++) {
			if (strcmp(mirror.pending.items[i], setup->request->workspace) != 0)
				*POOL_ADD(setup->pool, linked->items, linked->count) =
				    mirror.pending.items[i];
		}
	}
	return rc;
}

static void report_ancestors(const struct setup *setup, const struct drill_names *linked)
{
	struct isolation *isolation = setup->isolation;
	struct bytes text = BYTES_INIT;

	if (linked->count == 0)
		return;
	for (size_t i = 0; i < linked->count; i++) {
		const char *path = linked->items[i];

		*POOL_ADD(setup->pool, isolation->uncopied.items, isolation->uncopied.count) = path;
		*POOL_ADD(setup->pool, isolation->neighbors.items, isolation->neighbors.count) =
		    path;
	}
	bytes_append_text(&text,
	    "The drill doesn't copy or protect these paths, which the command can reach through "
	    "'..': ");
	drill_append_paths(linked, &text);
	bytes_append_text(&text, ". If the command writes to them, it changes your original files");
	setup->request->warn(setup->request->warn_context, pool_take(setup->pool, &text));
}

int mirror_build(const struct setup *setup, struct error *err)
{
	const struct isolation *isolation = setup->isolation;
	const struct private_directories *others = &isolation->others;
	struct drill_names linked = {.count = 0};
	int rc = 0;

	/*
	 * Copy the innermost directories first, so that they don't count toward the size limit of
	 * the directories that contain them.
	 */
	for (size_t i = others->count; rc == 0 && i-- > 0;)
		rc = others->items[i].has_overlay ? 0 : fill_mirror(setup, &others->items[i], err);
	if (rc == 0 && !isolation->has_mounts)
		rc = fill_ancestors(setup, isolation->directory, &linked, err);
	for (size_t i = 0; rc == 0 && i < others->count; i++) {
		if (!others->items[i].has_overlay)
			rc = fill_ancestors(setup, others->items[i].path, &linked, err);
	}
	if (rc == 0) {
		links_list_rewritten(setup);
		report_ancestors(setup, &linked);
		watch_begin_neighbors(setup);
	}
	return rc == 0 ? pool_check(setup->pool, err) : rc;
}
