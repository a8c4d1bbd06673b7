/*
 * Isolates the tested command from the user's files, using the strongest method that the system
 * allows.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/sandbox.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MOUNTED_TEMPORARY ".localhsm-tmp"

/*
 * Rewrites the paths in the command's arguments and environment to point to the trial's copies of
 * the user's files. The new strings are never freed, because the process is about to call exec.
 */
static bool redirect_all(const struct setup *setup, size_t number, const char **argv)
{
	for (size_t i = 0; i < setup->request->argc; i++) {
		argv[i] = redirect_word(setup, number, argv[i]);
		if (!argv[i])
			return false;
	}
	for (char **entry = environ; entry && *entry; entry++) {
		char *redirected = redirect_word(setup, number, *entry);

		if (!redirected)
			return false;
		*entry = redirected;
	}
	return true;
}

static bool has_mirror(const struct isolation *isolation)
{
	for (size_t i = 0; i < isolation->others.count; i++) {
		if (!isolation->others.items[i].has_overlay)
			return true;
	}
	return !isolation->has_mounts;
}

/*
 * Sets TMPDIR for a trial. If the temporary directory is inside one of the user's directories, its
 * path could contain spaces, which would break scripts that don't quote the output of mktemp. In
 * that case, TMPDIR is set to a symbolic link to the temporary directory.
 */
static bool set_temporary(const struct setup *setup, size_t number)
{
	const char *target = setup->isolation->temporary;
	char path[PATH_MAX];

	(void)trial_path(setup, number, target ? "tmp-link" : "tmp", path);
	return (!target || symlink(target, path) == 0 || errno == EEXIST) &&
	       setenv("TMPDIR", path, 1) == 0;
}

bool isolation_enter(const struct setup *setup, size_t number, const char **argv)
{
	const struct isolation *isolation = setup->isolation;
	char path[PATH_MAX];

	if (has_mirror(isolation) && !redirect_all(setup, number, argv))
		return false;
	if (!set_temporary(setup, number))
		return false;
	if (isolation->has_mounts)
		return mounts_enter(setup, trial_path(setup, number, "", path));
	return chdir(trial_file(setup, number, isolation->directory, path)) == 0 &&
	       setenv("PWD", path, 1) == 0 && landlock_enter(&isolation->landlock);
}

bool isolation_describe(const struct setup *setup, size_t number)
{
	const struct isolation *isolation = setup->isolation;
	const struct bytes *hidden = setup->request->places;
	struct bytes places = BYTES_INIT;
	char sandbox[PATH_MAX];
	bool is_described;

	bytes_append(&places, hidden->data, hidden->len);
	if (isolation->has_mounts)
		sandbox_add_place(&places, SANDBOX_MOUNTED, isolation->directory);
	if (isolation->temporary)
		sandbox_add_place(&places, SANDBOX_MOUNTED, isolation->temporary);
	is_described = sandbox_describe(trial_path(setup, number, "", sandbox), &places);
	bytes_done(&places);
	return is_described;
}

/*
 * Tries out the sandbox's mounts, as configured so far, in a child process. Returns true if they
 * succeed.
 */
static bool can_mount(const struct setup *setup)
{
	/* Mounting over the root directory has no effect, so don't try it. */
	const pid_t child = strcmp(setup->isolation->directory, "/") == 0 ? -1 : fork();
	int status = 1;

	if (child == 0)
		_exit(mounts_enter(setup, setup->request->workspace) ? 0 : 1);
	while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
		continue;
	return status == 0;
}

/* Returns true if the working directory or one of the user's usual directories is in 'path'. */
static bool has_directories_below(
    const struct setup *setup, const struct private_directories *wanted, const char *path)
{
	for (size_t i = 0; i < wanted->count; i++) {
		if (!wanted->items[i].link_target && path_within(path, wanted->items[i].path))
			return true;
	}
	return path_within(path, setup->isolation->directory) != NULL;
}

static void choose_overlays(const struct setup *setup, const struct private_directories *wanted)
{
	struct isolation *isolation = setup->isolation;
	struct private_directories *chosen = &isolation->others;

	for (size_t i = 0; i < wanted->count; i++) {
		const struct private_directory *outer =
		    directories_containing(&isolation->others, wanted->items[i].path);
		struct private_directory *added;
		const bool is_nested = outer != NULL;

		if (outer && outer->has_overlay)
			continue;
		added = POOL_ADD(setup->pool, chosen->items, chosen->count);
		*added = wanted->items[i];
		/*
		 * Don't mount an overlay on this directory if one of its ancestors is copied for
		 * each trial. The copied files would end up in the overlay's upper layer.
		 */
		added->has_overlay =
		    !is_nested && !mounts_exist_below(added->path) &&
		    (!added->link_target || links_suit_overlay(setup, added->path));
		if (added->has_overlay && !can_mount(setup))
			added->has_overlay = false;
		if (added->has_overlay || setup->pool->failed)
			continue;
		if (added->link_target)
			added->path = added->link_target;
		/* A mirror around the other directories would prevent their overlays. */
		if (added->link_target && !added->is_optional && !is_nested &&
		    has_directories_below(setup, wanted, added->path)) {
			links_expose(setup, added->path);
			chosen->count--;
		} else if (added->is_optional) {
			chosen->count--;
		}
	}
}

/* Returns the path of the overlay mount that contains the working directory, or NULL. */
static const char *find_outer_overlay(const struct isolation *isolation)
{
	const struct private_directory *outer =
	    directories_containing(&isolation->others, isolation->directory);

	return outer && outer->has_overlay ? outer->path : NULL;
}

static int place_temporary(const struct setup *setup, const char *parent, struct error *err)
{
	struct isolation *isolation = setup->isolation;
	char path[PATH_MAX];

	if (isolation->temporary)
		(void)rmdir(template_file(setup, isolation->temporary, path));
	isolation->temporary = pool_format(setup->pool, "%s/" MOUNTED_TEMPORARY, parent);
	return directory_make(template_file(setup, isolation->temporary, path), NULL, err);
}

/*
 * Places TMPDIR in the same overlay mount as the working directory, if there is one. Scripts often
 * rename a temporary file into the working directory, and rename(2) fails across mounts.
 */
static int choose_temporary(const struct setup *setup, struct error *err)
{
	const char *overlay = find_outer_overlay(setup->isolation);

	return overlay ? place_temporary(setup, overlay, err) : 0;
}

/*
 * Moves the tested command's TMPDIR to the next location that hasn't been tried. The directories
 * with overlay mounts are tried first. The working directory is the last resort, because the
 * command would see the temporary directory among its own files.
 */
static int move_temporary(const struct setup *setup, bool *has_moved, struct error *err)
{
	struct isolation *isolation = setup->isolation;
	const char *first_choice = find_outer_overlay(isolation), *parent = NULL;

	while (!parent && isolation->next_temporary < isolation->others.count) {
		const struct private_directory *other =
		    &isolation->others.items[isolation->next_temporary++];

		if (other->has_overlay && other->path != first_choice)
			parent = other->path;
	}
	if (!parent && isolation->next_temporary++ == isolation->others.count &&
	    isolation->has_mounts && !first_choice)
		parent = isolation->directory;
	*has_moved = parent != NULL;
	return parent ? place_temporary(setup, parent, err) : 0;
}

static void choose_mirrors(const struct setup *setup, const struct private_directories *wanted)
{
	struct private_directories *chosen = &setup->isolation->others;

	*chosen = (struct private_directories){.count = 0};
	for (size_t i = 0; i < wanted->count; i++) {
		struct private_directory directory = wanted->items[i];

		if (directory.link_target)
			directory.path = directory.link_target;
		/*
		 * Don't write-protect a shared directory such as /tmp, because too many programs
		 * would break.
		 */
		if (!directory.is_optional || !directory_is_public(directory.path))
			*POOL_ADD(setup->pool, chosen->items, chosen->count) = directory;
	}
}

static void list_guarded(struct pool *pool, struct isolation *isolation)
{
	isolation->guarded = (struct drill_names){.count = 0};
	for (size_t i = 0; i < isolation->covers.count; i++)
		drill_names_add(pool, &isolation->guarded, isolation->covers.items[i].real);
	drill_names_add(pool, &isolation->guarded, isolation->directory);
	for (size_t i = 0; i < isolation->others.count; i++) {
		if (directory_is_guarded(&isolation->others.items[i]))
			drill_names_add(pool, &isolation->guarded, isolation->others.items[i].path);
	}
}

bool isolation_guards(const struct isolation *isolation, const char *path)
{
	for (size_t i = 0; i < isolation->guarded.count; i++) {
		if (path_within(isolation->guarded.items[i], path))
			return true;
	}
	return false;
}

static int choose_protection(
    const struct setup *setup, const struct private_directories *wanted, struct error *err)
{
	struct isolation *isolation = setup->isolation;

	isolation->why_no_mounts = "this system doesn't allow mount namespaces";
	isolation->has_mounts = can_mount(setup);
	if (isolation->has_mounts) {
		choose_overlays(setup, wanted);
		isolation->has_mounts = !has_mirror(isolation) || can_mount(setup);
	}
	if (!isolation->has_mounts)
		choose_mirrors(setup, wanted);
	list_guarded(setup->pool, isolation);
	endpoints_find(setup, &isolation->endpoints);
	return isolation->has_mounts ? choose_temporary(setup, err) : landlock_prepare(setup, err);
}

/* A socket or named pipe in a copy or an overlay isn't connected to any outside program. */
static void list_disconnected(struct pool *pool, struct isolation *isolation)
{
	for (size_t i = 0; i < isolation->special.count; i++) {
		const char *path = isolation->special.items[i];
		const struct private_directory *outer =
		    directories_containing(&isolation->others, path);

		if (path_within(isolation->directory, path) || (outer && outer->has_overlay))
			drill_names_add(pool, &isolation->uncopied, path);
	}
}

int isolation_begin(struct setup *setup, struct error *err)
{
	const struct drill_request *request = setup->request;
	const char *const needed[] = {request->workspace, request->program};
	struct isolation *isolation = pool_array(setup->pool, 1, sizeof(*isolation));
	char directory[PATH_MAX];
	int rc;

	setup->isolation = isolation;
	if (!isolation)
		return error_raise(err, ERR_MEMORY);
	isolation->landlock.ruleset = -1;
	if (!getcwd(directory, sizeof(directory)))
		return error_raisef(
		    err, ERR_RUN, "Cannot determine the working directory: %s", strerror(errno));
	isolation->directory = pool_text(setup->pool, directory);
	covers_find(setup->pool, request->places, needed, ARRAY_LENGTH(needed), &isolation->covers);
	directories_find(setup, &isolation->wanted);
	rc = pool_check(setup->pool, err);
	if (rc == 0)
		rc = drill_create_template(setup, &isolation->wanted, err);
	if (rc == 0)
		rc = choose_protection(setup, &isolation->wanted, err);
	list_disconnected(setup->pool, isolation);
	if (rc == 0)
		rc = copy_overlaid_links(setup, err);
	if (rc == 0)
		rc = mirror_build(setup, err);
	return rc == 0 ? input_open(&isolation->input, err) : rc;
}

/*
 * A rename through a link works outside the drill, but fails if the link's target has an overlay.
 * Mirrors are all on one mount, so we use them instead, provided that Landlock can guard the
 * originals.
 */
static int give_up_mounts(const struct setup *setup, bool *has_changed, struct error *err)
{
	struct isolation *isolation = setup->isolation;
	char path[PATH_MAX];
	int rc;

	for (size_t i = 0; i < isolation->others.count; i++)
		*has_changed |= isolation->others.items[i].link_target != NULL;
	*has_changed = *has_changed && isolation->has_mounts && landlock_is_complete();
	if (!*has_changed)
		return 0;
	watch_end_neighbors(setup);
	if (isolation->temporary)
		(void)rmdir(template_file(setup, isolation->temporary, path));
	isolation->temporary = NULL;
	isolation->has_mounts = false;
	isolation->why_no_mounts =
	    "the command needs a rename or hard link that fails in a mount namespace";
	choose_mirrors(setup, &isolation->wanted);
	list_guarded(setup->pool, isolation);
	rc = landlock_prepare(setup, err);
	return rc == 0 ? mirror_build(setup, err) : rc;
}

int isolation_allow_rename(const struct setup *setup, bool *has_changed, struct error *err)
{
	const int rc = move_temporary(setup, has_changed, err);

	return rc != 0 || *has_changed ? rc : give_up_mounts(setup, has_changed, err);
}

void isolation_end(struct setup *setup, struct drill *drill)
{
	struct isolation *isolation = setup->isolation;

	if (!isolation)
		return;
	watch_end_neighbors(setup);
	drill->has_mounts = isolation->has_mounts;
	drill->has_landlock =
	    isolation->landlock.protects_files && !isolation->landlock.allows_public;
	drill->uncopied = isolation->uncopied;
	drill->has_input = input_was_read(isolation->input);
	input_close(isolation->input);
	if (isolation->landlock.ruleset >= 0)
		(void)close(isolation->landlock.ruleset);
	setup->isolation = NULL;
}
