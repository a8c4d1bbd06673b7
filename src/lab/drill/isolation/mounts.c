/*
 * In a new mount namespace, mounts a trial's private copies over the user's files, and makes
 * everything else read-only, except for the writable trees.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"
#include "lab/network-guard.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#define MOUNT_TABLE "/proc/self/mounts"

/* Returns the next mount point in the table that is below 'directory', or NULL. */
static const char *next_below(FILE *table, const char *directory)
{
	for (const struct mntent *entry; (entry = getmntent(table)) != NULL;) {
		const char *rest = path_within(directory, entry->mnt_dir);

		if (rest && rest[0] != '\0')
			return entry->mnt_dir;
	}
	return NULL;
}

/*
 * An overlay disconnects sockets and named pipes, and lets only root change files that belong to
 * another user or group. A link's target gets a mirror instead if it has such files.
 */
bool mounts_allow_overlay(const struct setup *setup, const struct private_directory *directory)
{
	struct listing tree = {.setup = setup};
	FILE *table = setmntent(MOUNT_TABLE, "re");
	bool is_allowed = table && !next_below(table, directory->path);

	if (table)
		(void)endmntent(table);
	if (!is_allowed || !directory->is_target)
		return is_allowed;
	(void)listing_add(&tree, &directory->path, 1);
	is_allowed = tree.count > 0 && S_ISDIR(tree.items[0].status.stx_mode);
	for (size_t i = 0; is_allowed && i < tree.count; i++) {
		const struct statx *status = &tree.items[i].status;

		is_allowed = !S_ISSOCK(status->stx_mode) && !S_ISFIFO(status->stx_mode) &&
			     (geteuid() == 0 ||
				 (status->stx_uid == geteuid() && status->stx_gid == getegid()));
	}
	pool_done(&tree.pool);
	return is_allowed;
}

/*
 * Mounts an overlay. The layers are passed as /proc/self/fd paths, because mount options can't
 * contain arbitrary characters.
 */
static bool mount_layers(const char *directory, const char *upper, const char *work)
{
	const char *const paths[] = {directory, upper, work};
	int layers[ARRAY_LENGTH(paths)], failure;
	char options[160];

	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++)
		layers[i] = open(paths[i], O_PATH | O_DIRECTORY | O_CLOEXEC);
	(void)snprintf(options, sizeof(options),
	    "userxattr,lowerdir=/proc/self/fd/%d,upperdir=/proc/self/fd/%d,"
	    "workdir=/proc/self/fd/%d",
	    layers[0], layers[1], layers[2]);
	failure = mount("overlay", directory, "overlay", 0, options) == 0 ? 0 : errno;
	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++) {
		if (layers[i] >= 0)
			(void)close(layers[i]);
	}
	errno = failure;
	return failure == 0;
}

static bool mount_overlay(const struct setup *setup, const char *sandbox, size_t index)
{
	const struct isolation *isolation = setup->isolation;
	const char *directory = isolation->others.items[index].path;
	const char *upper = pool_format(setup->pool, "%s/" TRIAL_FILES "%s", sandbox, directory);
	const char *work = pool_format(setup->pool, "%s/overlay-%zu", sandbox, index);
	const char *copy =
	    pool_format(setup->pool, "%s/" TRIAL_FILES "%s", sandbox, isolation->directory);

	/*
	 * Mark the copy of the working directory as opaque, so that it completely hides the
	 * original. This also verifies that the file system supports the extended attributes that
	 * overlays need.
	 */
	if (setxattr(copy, OVERLAY_OPAQUE, "y", 1, 0) != 0)
		return false;
	return (mkdir(work, 0700) == 0 || errno == EEXIST) && mount_layers(directory, upper, work);
}

/*
 * In a user namespace, a remount fails unless it preserves the existing nosuid, nodev, and noexec
 * flags.
 */
static bool remount_read_only(const char *mount_point)
{
	unsigned long flags = MS_REMOUNT | MS_BIND | MS_RDONLY;
	struct statvfs status;

	if (statvfs(mount_point, &status) != 0)
		return false;
	flags |= status.f_flag & ST_NOSUID ? MS_NOSUID : 0;
	flags |= status.f_flag & ST_NODEV ? MS_NODEV : 0;
	flags |= status.f_flag & ST_NOEXEC ? MS_NOEXEC : 0;
	return mount("none", mount_point, "", flags, NULL) == 0;
}

/*
 * Returns true if the error means that a mount point is hidden by another mount, or that we can't
 * access it.
 */
static bool is_unreachable(int error)
{
	return error == ENOENT || error == EINVAL || error == EACCES || error == ENOTCONN ||
	       error == ESTALE;
}

/*
 * If the mount at 'mounted' hides our own temporary directory (the workspace), makes that directory
 * visible again with a bind mount. The workspace must be the current directory.
 */
static bool restore_workspace(const struct setup *setup, const char *mounted)
{
	const char *workspace = setup->request->workspace;
	struct error ignored = ERROR_INIT;

	return !path_within(mounted, workspace) ||
	       (directory_make(workspace, NULL, &ignored) == 0 &&
		   mount(".", workspace, "", MS_BIND, NULL) == 0);
}

/*
 * Makes a directory tree read-only, except for the workspace. Remounting isn't recursive, so each
 * file system below the directory is remounted separately.
 */
static bool mount_read_only(const struct setup *setup, const char *directory)
{
	FILE *table;
	int failure = 0;

	if (mount(directory, directory, "", MS_BIND | MS_REC, NULL) != 0 ||
	    !remount_read_only(directory))
		return false;
	table = setmntent(MOUNT_TABLE, "re");
	if (!table)
		return false;
	for (const char *below; failure == 0 && (below = next_below(table, directory)) != NULL;) {
		if (!remount_read_only(below) && !is_unreachable(errno))
			failure = errno;
	}
	(void)endmntent(table);
	errno = failure;
	return failure == 0 && restore_workspace(setup, directory);
}

/* Mounts the copy of 'path' over the original. */
static bool mount_copy(const struct setup *setup, const char *sandbox, const char *path)
{
	const char *copy = pool_format(setup->pool, "%s/" TRIAL_FILES "%s", sandbox, path);

	return mount(copy, path, "", MS_BIND, NULL) == 0;
}

/*
 * Mounts a mirror, and then the originals of the entries that it lacks. The whole original becomes
 * read-only first, so that those mounts inherit the flag.
 */
static bool mount_mirror(const struct setup *setup, const char *sandbox, const char *path)
{
	const struct drill_names *points = &setup->isolation->mount_points;
	const int original = mount_read_only(setup, path) ? open(path, O_PATH | O_CLOEXEC) : -1;

	if (original < 0)
		return false;
	/* If 'path' is a single file that didn't fit, there is no copy to mount. */
	if (!trees_contain(points, path) && !mount_copy(setup, sandbox, path))
		return false;
	for (size_t i = 0; i < points->count; i++) {
		const char *rest = path_within(path, points->items[i]);

		if (rest &&
		    mount(pool_format(setup->pool, "/proc/self/fd/%d%s", original, rest),
			points->items[i], "", MS_BIND | MS_REC, NULL) != 0 &&
		    !is_unreachable(errno))
			return false;
	}
	return close(original) == 0;
}

/*
 * Only a whole mount can be read-only, so each writable tree needs its own. The kernel's file
 * systems already have one, and the guarded directories get theirs later.
 */
static bool mount_writable_trees(const struct isolation *isolation)
{
	for (size_t i = 0; i < isolation->writable.count; i++) {
		const char *path = isolation->writable.items[i];

		if (!directory_is_system(path) && !trees_contain(&isolation->guarded, path) &&
		    mount(path, path, "", MS_BIND | MS_REC, NULL) != 0 && !is_unreachable(errno))
			return false;
	}
	return true;
}

/* Call this last, because a new bind mount would inherit the read-only flag from its source. */
static bool remount_the_rest(const struct isolation *isolation)
{
	FILE *table = setmntent(MOUNT_TABLE, "re");
	int failure = 0;

	if (!table)
		return false;
	for (const struct mntent *entry; failure == 0 && (entry = getmntent(table)) != NULL;) {
		const char *path = entry->mnt_dir;

		/* Looking at an automount point would mount its file system. */
		if (hasmntopt(entry, MNTOPT_RO) || strcmp(entry->mnt_type, "autofs") == 0 ||
		    trees_contain(&isolation->writable, path) ||
		    trees_contain(&isolation->guarded, path))
			continue;
		if (!remount_read_only(path) && !is_unreachable(errno))
			failure = errno;
	}
	(void)endmntent(table);
	errno = failure;
	return failure == 0;
}

bool mounts_enter(const struct setup *setup, const char *sandbox)
{
	const struct isolation *isolation = setup->isolation;
	int *originals = pool_array(setup->pool, isolation->n_named + 1, sizeof(*originals));

	if (isolation->needs_user_namespace) {
		errno = user_namespace_enter(0);
		if (errno != 0)
			return false;
	}
	if (!originals || !covers_unshare() || !mount_writable_trees(isolation) ||
	    chdir(setup->request->workspace) != 0)
		return false;
	/* A mount around a path of --use-original would hide the original, so open it first. */
	for (size_t i = 0; i < isolation->n_named; i++)
		originals[i] = open(isolation->shared.items[i], O_PATH | O_CLOEXEC);
	for (size_t i = 0; i < isolation->others.count; i++) {
		const struct private_directory *other = &isolation->others.items[i];

		if (!other->is_mounted ||
		    directories_containing(&isolation->others, other->path) != other)
			continue;
		if (!(other->has_overlay ? mount_overlay(setup, sandbox, i)
					 : mount_mirror(setup, sandbox, other->path)) ||
		    !restore_workspace(setup, other->path))
			return false;
	}
	for (size_t i = 0; i < isolation->n_named; i++) {
		const char *path = isolation->shared.items[i];

		if (trees_contain(&isolation->guarded, path) &&
		    mount(pool_format(setup->pool, "/proc/self/fd/%d", originals[i]), path, "",
			MS_BIND | MS_REC, NULL) != 0)
			return false;
	}
	for (size_t i = 0; i < isolation->read_only.count; i++) {
		if (!mount_read_only(setup, isolation->read_only.items[i]))
			return false;
	}
	if (!isolation->outer_mount && !(mount_copy(setup, sandbox, isolation->directory) &&
					   restore_workspace(setup, isolation->directory)))
		return false;
	return covers_mount(&isolation->covers, sandbox) && remount_the_rest(isolation) &&
	       chdir(isolation->directory) == 0;
}
