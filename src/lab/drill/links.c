/*
 * Keeps the user's symbolic links from leading a write out of a private directory. Before the first
 * run, the target of each such link becomes private too. Each trial's copy of the link then points
 * to the trial's copy of the target.
 */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/sandbox.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HOPS_MAX 40
/* Each private directory needs a mount or a copy in every trial, so their number is limited. */
#define DIRECTORIES_MAX 64

bool links_resolve(const char *path, char real[PATH_MAX])
{
	char target[PATH_MAX], next[2 * PATH_MAX];

	for (int hops = 0; hops < HOPS_MAX && sandbox_resolve(path, real); hops++) {
		const ssize_t len = readlink(real, target, sizeof(target));

		if (len <= 0)
			return true;
		(void)snprintf(next, sizeof(next), "%.*s%.*s",
		    target[0] == '/' ? 0 : (int)file_directory_length(real), real, (int)len,
		    target);
		path = next;
	}
	return false;
}

static bool is_workspace(const struct setup *setup, const char *path)
{
	return strcmp(path, setup->request->workspace) == 0;
}

static const char *parent_of(struct pool *pool, const char *path)
{
	const size_t len = file_directory_length(path);

	return pool_copy(pool, path, len > 1 ? len - 1 : len);
}

/* Shortens an absolute path so that at most its last component doesn't exist. */
static const char *first_missing(struct pool *pool, const char *path)
{
	while (path[0] == '/' && path[1] != '\0' && access(parent_of(pool, path), F_OK) != 0 &&
	       errno == ENOENT)
		path = parent_of(pool, path);
	return path;
}

/* Returns true if the command could create or change a file through a link to 'target'. */
static bool is_changeable(const struct setup *setup, const char *target)
{
	struct listing tree = {.setup = setup, .is_skipped = is_workspace};
	bool is_found;

	(void)listing_add(&tree, &target, 1);
	is_found = tree.count == 0 && access(parent_of(&tree.pool, target), W_OK) == 0;
	for (size_t i = 0; !is_found && i < tree.count; i++) {
		const mode_t mode = tree.items[i].status.stx_mode;

		is_found =
		    (S_ISREG(mode) || S_ISDIR(mode)) && listed_file_is_changeable(&tree.items[i]);
	}
	pool_done(&tree.pool);
	return is_found;
}

static bool is_special(const struct listed_file *file)
{
	return S_ISSOCK(file->status.stx_mode) || S_ISFIFO(file->status.stx_mode);
}

bool links_suit_overlay(const struct setup *setup, const char *directory)
{
	struct listing tree = {.setup = setup, .is_skipped = is_workspace};
	bool is_suitable = !directory_is_system(directory) && !directory_is_public(directory);

	if (is_suitable)
		(void)listing_add(&tree, &directory, 1);
	for (size_t i = 0; is_suitable && i < tree.count; i++) {
		const struct statx *status = &tree.items[i].status;

		is_suitable = !is_special(&tree.items[i]) &&
			      (geteuid() == 0 ||
				  (status->stx_uid == geteuid() && status->stx_gid == getegid()));
	}
	pool_done(&tree.pool);
	return is_suitable;
}

void links_expose(const struct setup *setup, const char *target)
{
	struct drill_names *exposed = &setup->isolation->exposed;

	drill_names_add(setup->pool, exposed, target);
	setup->request->warn(setup->request->warn_context,
	    pool_format(setup->pool,
		"A symbolic link leads to %s, which the drill can't copy. If the command writes "
		"through that link, it changes your original files",
		obstacles_quote_path(setup->pool, target)));
}

/* Returns true if 'path' is in the user's estate or client configuration. */
static bool is_in_estate(const struct isolation *isolation, const char *path)
{
	for (size_t i = 0; i < isolation->covers.count; i++) {
		if (path_within(isolation->covers.items[i].real, path))
			return true;
	}
	return false;
}

/*
 * Returns true if a link's target needs no private directory of its own. A mirror can be
 * incomplete, so the target of a link in the working directory gets one even if it is inside
 * another one.
 */
static bool is_private(const struct setup *setup, const struct private_directories *found,
    const struct user_link *link)
{
	const struct isolation *isolation = setup->isolation;
	const bool is_nearby = path_within(isolation->directory, link->path) != NULL;

	if (is_in_estate(isolation, link->target))
		return true;
	for (size_t i = 0; i < found->count; i++) {
		const struct private_directory *other = &found->items[i];
		const char *rest = path_within(
		    other->link_target ? other->link_target : other->path, link->target);

		if (rest && !other->is_optional && !other->only_links &&
		    (!is_nearby || rest[0] == '\0'))
			return true;
	}
	for (size_t i = 0; i < isolation->exposed.count; i++) {
		if (strcmp(isolation->exposed.items[i], link->target) == 0)
			return true;
	}
	return path_within(isolation->directory, link->target) ||
	       path_within(setup->request->workspace, link->target);
}

/* Returns the root of the Git checkout that contains 'directory', or NULL. */
static const char *find_checkout(struct pool *pool, const char *directory)
{
	for (; directory[0] == '/' && directory[1] != '\0';
	     directory = parent_of(pool, directory)) {
		if (file_exists(pool_format(pool, "%s/.git", directory)))
			return directory;
	}
	return NULL;
}

/* Makes 'directory' private if that is possible. The directory may be NULL. */
static void add_surroundings(
    const struct setup *setup, const char *directory, struct private_directories *found)
{
	if (!directory || directory_is_common(directory) || found->count >= DIRECTORIES_MAX ||
	    path_within(setup->isolation->directory, directory))
		return;
	for (size_t i = 0; i < found->count; i++) {
		const struct private_directory *other = &found->items[i];
		const char *path = other->link_target ? other->link_target : other->path;

		if (path_within(path, directory) && !directory_is_public(path))
			return;
	}
	*POOL_ADD(setup->pool, found->items, found->count) = (struct private_directory){
	    .path = directory, .is_optional = true, .link_target = directory};
}

/*
 * Returns the directory whose files a command is likely to use along with a link's target. That is
 * the target's Git checkout, its installation prefix, or its parent.
 */
static const char *surroundings_of(struct pool *pool, const char *target)
{
	const char *parent = parent_of(pool, target), *checkout = find_checkout(pool, parent);
	const bool is_bin = strcmp(parent + file_directory_length(parent), "bin") == 0;

	if (checkout && !directory_is_common(checkout))
		return checkout;
	return is_bin ? parent_of(pool, parent) : parent;
}

static void add_link(const struct setup *setup, const char *root, const char *path,
    struct private_directories *found)
{
	struct isolation *isolation = setup->isolation;
	struct user_link link;
	char real[PATH_MAX];
	struct stat status;
	bool is_directory;

	*POOL_ADD(setup->pool, isolation->all_links.items, isolation->all_links.count) =
	    pool_text(setup->pool, path);
	if (!links_resolve(path, real) || path_within(root, real) || path_is_installed(real))
		return;
	link = (struct user_link){
	    pool_text(setup->pool, path), first_missing(setup->pool, pool_text(setup->pool, real))};
	*POOL_ADD(setup->pool, isolation->links, isolation->n_links) = link;
	if (is_private(setup, found, &link) || !is_changeable(setup, link.target))
		return;
	is_directory = stat(real, &status) == 0 && S_ISDIR(status.st_mode);
	if (found->count >= DIRECTORIES_MAX || directory_is_system(real) ||
	    directory_is_public(real)) {
		links_expose(setup, link.target);
		return;
	}
	*POOL_ADD(setup->pool, found->items, found->count) = (struct private_directory){
	    .path = is_directory ? link.target : parent_of(setup->pool, link.target),
	    .link_target = link.target,
	    .is_nearby = path_within(isolation->directory, path) != NULL};
}

static void search(const struct setup *setup, const char *root, struct private_directories *found)
{
	struct drill_names *special = &setup->isolation->special;
	struct listing tree = {.setup = setup, .is_skipped = is_workspace};

	if (!listing_add(&tree, &root, 1))
		setup->request->warn(setup->request->warn_context,
		    pool_format(setup->pool,
			"The directory %s is large, so the drill checks only its first %d files. "
			"If "
			"the command writes through a symbolic link in the rest of the directory, "
			"it "
			"can change your original files",
			obstacles_quote_path(setup->pool, root), LISTING_MAX));
	for (size_t i = 0; i < tree.count; i++) {
		if (S_ISLNK(tree.items[i].status.stx_mode))
			add_link(setup, root, tree.items[i].path, found);
		else if (is_special(&tree.items[i]))
			drill_names_add(setup->pool, special, tree.items[i].path);
	}
	setup->pool->failed |= tree.pool.failed;
	pool_done(&tree.pool);
}

void links_find_targets(const struct setup *setup, struct private_directories *found)
{
	const char *directory = setup->isolation->directory;

	search(setup, directory, found);
	add_surroundings(setup, find_checkout(setup->pool, directory), found);
	for (size_t i = 0; i < found->count; i++) {
		if (found->items[i].is_nearby)
			add_surroundings(setup,
			    surroundings_of(setup->pool, found->items[i].link_target), found);
	}
	search(
	    setup, pool_format(setup->pool, "%s/" TRIAL_ESTATE, setup->request->workspace), found);
	/* The list grows during this loop, because a link's target can contain more links. */
	for (size_t i = 0; i < found->count; i++) {
		const struct private_directory other = found->items[i];

		if (!directory_is_unused(setup, &other) &&
		    !(other.is_optional && directory_is_public(other.path)))
			search(setup, other.link_target ? other.link_target : other.path, found);
	}
}

/* Returns true if a relative link in the template already leads to the copy of 'real'. */
static bool leads_to_copy(const struct setup *setup, const char *link, const char *real)
{
	char reached[PATH_MAX], copy[PATH_MAX];

	return !setup->isolation->has_mounts && links_resolve(link, reached) &&
	       strcmp(reached, template_file(setup, real, copy)) == 0;
}

void links_append_target(const struct setup *setup, size_t number, const char *link,
    const char *target, struct bytes *out)
{
	const struct isolation *isolation = setup->isolation;
	char template[PATH_MAX], real[PATH_MAX];
	const char *rest = path_within(template_file(setup, "", template), link);
	const char *original = rest ? rest : link;
	const bool is_relative = target[0] != '/';
	const bool is_mounted =
	    isolation->has_mounts && path_within(isolation->directory, original);

	/* A mirror's link to the file that it stands for must keep pointing to the original. */
	if (strcmp(target, original) == 0 || (is_relative && !strstr(target, "..")) ||
	    !links_resolve(original, real) || (is_relative && leads_to_copy(setup, link, real)))
		bytes_append_text(out, target);
	else if (!redirect_path(setup, number, real, out))
		bytes_append_text(out, is_relative && !is_mounted ? real : target);
}

void links_list_rewritten(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;

	for (size_t i = 0; i < isolation->all_links.count; i++) {
		const char *path = isolation->all_links.items[i];
		char link[PATH_MAX], target[PATH_MAX], real[PATH_MAX];
		struct bytes text = BYTES_INIT;

		if (!drill_read_link(template_file(setup, path, link), target) ||
		    (links_resolve(path, real) && is_in_estate(isolation, real)))
			continue;
		links_append_target(setup, 0, link, target, &text);
		if (strcmp(pool_take(setup->pool, &text), target) != 0)
			drill_names_add(setup->pool, &isolation->uncopied, path);
	}
}
