/*
 * Detects whether the tested command changed the user's files, by comparing their metadata before
 * and after each run. The comparison covers the user's estates, the exposed paths, and the
 * original of each private directory that isn't hidden by a mount.
 *
 * Other programs keep running during a drill, so a change counts only if the command could have
 * made it. The neighbors mostly belong to those programs, so they are compared only once.
 */
#include "lab/drill/isolation/private.h"

#include "base/array.h"
#include "base/files.h"
#include "base/plural.h"
#include "base/sandbox.h"
#include "base/text.h"

#include <glob.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define CHANGES_SHOWN 3

/*
 * Ignores caches, client logs, and SQLite's shared memory files. These change even when other
 * programs only read data.
 */
static bool is_ignored(const struct setup *setup, const char *path)
{
	const struct covers *covers = &setup->isolation->covers;

	for (size_t i = 0; i < covers->count; i++) {
		const char *rest = path_within(covers->items[i].real, path);

		if (rest && (strcmp(basename(covers->items[i].real), "run") == 0 ||
				strcmp(rest, "/client/run") == 0 || strstr(rest, "-shm")))
			return true;
	}
	return path[0] != '/' || strcmp(basename(path), ".cache") == 0;
}

static bool is_estate_file(const struct setup *setup, const char *path)
{
	const struct bytes *places = setup->request->places;

	for (const char *at = NULL;
	    (at = sandbox_next_place(places, SANDBOX_ESTATE, at)) != NULL;) {
		if (path_within(at, path) && starts_with(basename(path), "estate."))
			return true;
	}
	return false;
}

static void add_estates(struct listing *listing)
{
	static const char *const names[] = {"db", "db-wal", "key", "shared"};
	const struct bytes *places = listing->setup->request->places;

	for (const char *at = NULL;
	    (at = sandbox_next_place(places, SANDBOX_ESTATE, at)) != NULL;) {
		for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
			const char *path =
			    pool_format(&listing->pool, "%s/estate.%s", at, names[i]);

			(void)listing_add(listing, &path, 1);
		}
	}
}

/* Other programs constantly change the system's directories and those such as /tmp. */
static void add_tree(struct listing *listing, const char *path)
{
	if (!directory_is_system(path) && !directory_is_public(path))
		(void)listing_add(listing, &path, 1);
}

void watch_begin(const struct setup *setup, struct listing *listing)
{
	const struct isolation *isolation = setup->isolation;

	*listing = (struct listing){.setup = setup, .is_skipped = is_ignored};
	add_estates(listing);
	for (size_t i = 0; !isolation->has_mounts && i < isolation->guarded.count; i++)
		(void)listing_add(listing, &isolation->guarded.items[i], 1);
	for (size_t i = 0; i < isolation->others.count; i++) {
		if (!directory_is_guarded(&isolation->others.items[i]))
			add_tree(listing, isolation->others.items[i].path);
	}
	for (size_t i = 0; i < isolation->exposed.count; i++)
		add_tree(listing, isolation->exposed.items[i]);
	array_sort(listing->items, listing->count, sizeof(*listing->items), compare_texts);
}

static const struct listed_file *find_listed(const struct listing *listing, const char *path)
{
	return array_find((const void *)&path, listing->items, listing->count,
	    sizeof(*listing->items), compare_texts);
}

static bool is_same_time(struct statx_timestamp one, struct statx_timestamp other)
{
	return one.tv_sec == other.tv_sec && one.tv_nsec == other.tv_nsec;
}

/* The creation times are compared too, because file systems reuse inode numbers. */
static bool is_same_file(const struct statx *old, const struct statx *now)
{
	return old->stx_ino == now->stx_ino && is_same_time(old->stx_btime, now->stx_btime);
}

/* A directory's times are ignored, because each of its entries is compared separately. */
static bool is_unchanged(const struct statx *old, const struct statx *now)
{
	return is_same_file(old, now) &&
	       (S_ISDIR(now->stx_mode) || (old->stx_size == now->stx_size &&
					      is_same_time(old->stx_ctime, now->stx_ctime)));
}

static bool has_new_permissions(const struct statx *old, const struct statx *now)
{
	return is_same_file(old, now) &&
	       (old->stx_mode != now->stx_mode || old->stx_uid != now->stx_uid ||
		   old->stx_gid != now->stx_gid);
}

/*
 * Returns true if a file's times were set without a write, as touch(1) sets them. A write leaves
 * the access time alone, and the modification time is then at most slightly before the change time.
 */
static bool has_new_times(const struct statx *old, const struct statx *now)
{
	return is_same_file(old, now) && old->stx_size == now->stx_size &&
	       !is_same_time(old->stx_mtime, now->stx_mtime) &&
	       (is_same_time(now->stx_mtime, now->stx_atime) ||
		   now->stx_mtime.tv_sec > now->stx_ctime.tv_sec ||
		   now->stx_mtime.tv_sec < now->stx_ctime.tv_sec - 1);
}

struct changes {
	const struct setup *setup;
	glob_t descriptors; /* The open files of all processes. They are listed on first use. */
	struct change_list {
		struct bytes text; /* A description of the first few changes. */
		size_t count;
	} guarded, unguarded;
	const char *last_path;
	bool has_estate;
};

/*
 * Returns true if any process has the file open for writing. The tested command has already exited
 * at this point. If the file is still open, we assume that an unrelated program changed it.
 */
static bool is_being_written(struct changes *changes, const struct statx *file)
{
	glob_t *descriptors = &changes->descriptors;

	if (descriptors->gl_pathc == 0)
		(void)glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, descriptors);
	for (size_t i = 0; i < descriptors->gl_pathc; i++) {
		const char *path = descriptors->gl_pathv[i];
		struct stat link, target;

		if (lstat(path, &link) == 0 && (link.st_mode & S_IWUSR) &&
		    stat(path, &target) == 0 && target.st_ino == file->stx_ino &&
		    target.st_dev == makedev(file->stx_dev_major, file->stx_dev_minor))
			return true;
	}
	return false;
}

/* A path of --use-original is writable even if it is inside a guarded directory. */
static bool is_guarded(const struct isolation *isolation, const char *path)
{
	return trees_contain(&isolation->guarded, path) && !path_is_shared(isolation, path);
}

/* Returns true if the command could change the file's permissions and times. */
static bool can_reach(const struct setup *setup, const struct listed_file *file)
{
	const char *parent = pool_copy(setup->pool, file->path, file_directory_length(file->path));

	return (!setup->isolation->has_mounts || path_is_shared(setup->isolation, file->path)) &&
	       (listed_file_is_changeable(file) || access(parent, W_OK) == 0);
}

/* Returns true if the command could create, modify, or delete the file, even through a server. */
static bool can_write(const struct setup *setup, const struct listed_file *file)
{
	return (can_reach(setup, file) && !landlock_blocks_writes(setup, file->path)) ||
	       (is_estate_file(setup, file->path) && endpoints_are_reachable(setup));
}

/*
 * Records a changed file, unless it was just recorded. The same file can come up more than once if
 * one watched directory contains another.
 */
static void add_change(
    struct changes *changes, const char *before, const char *path, const char *after)
{
	const struct setup *setup = changes->setup;
	const bool is_estate = is_estate_file(setup, path);
	struct change_list *list = is_estate || is_guarded(setup->isolation, path)
				       ? &changes->guarded
				       : &changes->unguarded;

	if (changes->last_path && strcmp(changes->last_path, path) == 0)
		return;
	changes->last_path = path;
	changes->has_estate |= is_estate;
	if (list->count++ < CHANGES_SHOWN)
		bytes_append_format(&list->text, "%s%s%s %s", list->count > 1 ? "; " : "", before,
		    obstacles_quote_path(setup->pool, path), after);
}

static void compare_file(
    struct changes *changes, const struct listed_file *old, const struct listed_file *file)
{
	const struct setup *setup = changes->setup;
	const struct statx *now = &file->status;
	bool is_estate;

	if (old && has_new_permissions(&old->status, now) && can_reach(setup, file)) {
		add_change(changes, "the permissions of ", file->path, "were changed");
		return;
	}
	if (old && is_unchanged(&old->status, now))
		return;
	/* A server keeps the estate's files open, and localhsm sets their times itself. */
	is_estate = is_estate_file(setup, file->path);
	if (can_write(setup, file) && (is_estate || !is_being_written(changes, now)))
		add_change(changes, "", file->path, old ? "was modified" : "was created");
	else if (old && !is_estate && has_new_times(&old->status, now) && can_reach(setup, file) &&
		 !is_being_written(changes, now))
		add_change(changes, "the times of ", file->path, "were changed");
}

/*
 * Returns true if the listing includes the entries of the directory that contains 'path'. Two
 * listings can end at different directories if they reach the limit on entries.
 */
static bool covers_parent(const struct listing *listing, const char *path)
{
	const char *parent = pool_copy(listing->setup->pool, path, file_directory_length(path) - 1);
	const struct listed_file *found = find_listed(listing, parent);

	return found && found->has_listed_entries;
}

static void find_changes(
    const struct listing *before, const struct listing *after, struct changes *changes)
{
	for (size_t i = 0; i < before->count; i++) {
		const struct listed_file *file = &before->items[i];
		struct stat status;

		if (!find_listed(after, file->path) && lstat(file->path, &status) != 0 &&
		    can_write(changes->setup, file))
			add_change(changes, "", file->path, "was deleted");
	}
	for (size_t i = 0; i < after->count; i++) {
		const struct listed_file *file = &after->items[i],
					 *old = find_listed(before, file->path);

		if (old || file->is_root || covers_parent(before, file->path))
			compare_file(changes, old, file);
	}
	globfree(&changes->descriptors);
}

static const char *describe(struct pool *pool, struct change_list *list)
{
	if (list->count > CHANGES_SHOWN)
		bytes_append_format(&list->text, "; and %zu more %s",
		    COUNTED(list->count - CHANGES_SHOWN, "change"));
	return pool_take(pool, &list->text);
}

static int compare(const struct listing *before, const struct listing *after, struct error *err)
{
	const struct setup *setup = before->setup;
	struct changes changes = {
	    .setup = setup, .guarded.text = BYTES_INIT, .unguarded.text = BYTES_INIT};

	setup->pool->failed |= before->pool.failed || after->pool.failed;
	if (!setup->pool->failed)
		find_changes(before, after, &changes);
	if (changes.unguarded.count > 0)
		isolation_warn_of_change(setup,
		    pool_format(setup->pool,
			"The command or another program changed original files that the drill "
			"doesn't protect (%s). The changes have not been undone.",
			describe(setup->pool, &changes.unguarded)));
	if (changes.has_estate)
		return error_raisef(err, ERR_RUN,
		    "The drill stopped because the command or another program changed your own "
		    "estate (%s). The changes have not been undone. If the command connects to "
		    "your own 'localhsm serve' process, change the command to use the address in "
		    "AWS_ENDPOINT_URL instead",
		    describe(setup->pool, &changes.guarded));
	if (changes.guarded.count > 0)
		return error_raisef(err, ERR_RUN,
		    "The drill stopped because your original files changed while the command was "
		    "running (%s). The changes have not been undone. The drill couldn't prevent "
		    "the changes, because %s. Keep the command's files in the working directory, "
		    "and use relative paths. If another program made the changes, stop that "
		    "program and run the drill again",
		    describe(setup->pool, &changes.guarded), setup->isolation->why_no_mounts);
	return pool_check(setup->pool, err);
}

int watch_check(const struct setup *setup, const struct listing *before, struct error *err)
{
	struct listing after;
	int rc;

	watch_begin(setup, &after);
	rc = compare(before, &after, err);
	pool_done(&after.pool);
	return rc;
}

static void list_neighbors(const struct setup *setup, struct listing *listing)
{
	const struct drill_names *neighbors = &setup->isolation->neighbors;

	*listing = (struct listing){.setup = setup, .is_skipped = is_ignored};
	(void)listing_add(listing, neighbors->items, neighbors->count);
	array_sort(listing->items, listing->count, sizeof(*listing->items), compare_texts);
}

void watch_begin_neighbors(const struct setup *setup)
{
	list_neighbors(setup, &setup->isolation->neighbors_before);
}

void watch_end_neighbors(const struct setup *setup)
{
	struct listing *before = &setup->isolation->neighbors_before, after;
	struct error ignored = ERROR_INIT;

	if (!before->setup)
		return;
	list_neighbors(setup, &after);
	/* watch_check() has already judged any guarded files among the neighbors. */
	(void)compare(before, &after, &ignored);
	pool_done(&after.pool);
	pool_done(&before->pool);
	*before = (struct listing){.setup = NULL};
}
