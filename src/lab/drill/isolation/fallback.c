/*
 * The mirror of a link's target has a different path from the original. That breaks a correct
 * command that also uses a hard-coded path to the target, or that checks the link's text, as
 * 'git diff' does. The only remedy is to let the link lead to the original.
 *
 * The failed run shows what the command does to the target, so the original is shared only if the
 * command left the copy's data intact. If sharing doesn't help, the copies are restored.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"
#include "base/sandbox.h"

#include <string.h>

enum effect { EFFECT_NONE, EFFECT_ADDED_DATA, EFFECT_LOST_DATA };

static bool was_only_extended(const char *before, const char *after)
{
	struct bytes old = BYTES_INIT, now = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	const bool is_extended = file_read_regular(before, SIZE_MAX / 2, &old, &ignored) == 0 &&
				 file_read_regular(after, SIZE_MAX / 2, &now, &ignored) == 0 &&
				 old.len <= now.len &&
				 memcmp(bytes_text(&old), bytes_text(&now), old.len) == 0;

	bytes_done(&old);
	bytes_done(&now);
	return is_extended;
}

/* Compares the failed run's copy of 'target' with the template. */
static enum effect find_effect(const struct setup *setup, const char *target)
{
	char root[PATH_MAX], path[PATH_MAX];
	const char *copy = template_file(setup, target, root);
	const size_t prefix = strlen(copy) - strlen(target);
	struct listing tree = {.setup = setup};
	enum effect effect = EFFECT_NONE;

	if (!listing_add(&tree, &copy, 1) || tree.pool.failed)
		effect = EFFECT_LOST_DATA;
	else if (tree.count == 0 && file_exists(trial_file(setup, 0, target, path)))
		effect = EFFECT_ADDED_DATA;
	for (size_t i = 0; effect != EFFECT_LOST_DATA && i < tree.count; i++) {
		const struct listed_file *old = &tree.items[i];
		struct stat now;

		if (lstat(trial_file(setup, 0, old->path + prefix, path), &now) != 0)
			effect = EFFECT_LOST_DATA;
		else if (now.st_mtim.tv_sec != old->status.stx_mtime.tv_sec ||
			 now.st_mtim.tv_nsec != old->status.stx_mtime.tv_nsec)
			effect = S_ISDIR(now.st_mode) || was_only_extended(old->path, path)
				     ? EFFECT_ADDED_DATA
				     : EFFECT_LOST_DATA;
	}
	pool_done(&tree.pool);
	return effect;
}

/* Returns true if the command line, a script, or the output has an absolute path into 'target'. */
static bool is_hard_coded(const struct isolation *isolation, const char *target)
{
	for (size_t i = 0; i < isolation->mentioned.count; i++) {
		const char *path = isolation->mentioned.items[i];
		char real[PATH_MAX];

		if (path[0] == '/' && sandbox_resolve(path, real) && path_within(target, real))
			return true;
	}
	return false;
}

/* Returns true if the link's target has a mirror, and no guarded file would be shared with it. */
static bool can_share(const struct setup *setup, const struct user_link *link)
{
	const struct isolation *isolation = setup->isolation;

	for (size_t i = 0; i < isolation->guarded.count; i++) {
		if (path_within(link->target, isolation->guarded.items[i]))
			return false;
	}
	return link->leads_out && !trees_contain(&isolation->guarded, link->target) &&
	       directories_containing(&isolation->others, link->target) &&
	       links_lead_to_copy(setup, link->target);
}

void fallback_announce(const struct setup *setup)
{
	const struct isolation *isolation = setup->isolation;
	struct drill_names targets = {.count = 0};

	for (size_t i = 0; i < isolation->n_links; i++) {
		if (can_share(setup, &isolation->links[i]))
			drill_names_add(setup->pool, &targets, isolation->links[i].target);
	}
	isolation_warn_about(setup,
	    "The command runs with copies of these link targets: ", &targets,
	    ". If it fails without overwriting or deleting anything there, the drill might try "
	    "again with the originals");
}

static void share_hard_coded(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;
	struct drill_names kept = {.count = 0};
	char output[PATH_MAX];

	directories_read_paths(setup, trial_path(setup, 0, TRIAL_OUTPUT, output));
	for (size_t i = 0; i < isolation->n_links; i++) {
		const char *target = isolation->links[i].target;

		if (can_share(setup, &isolation->links[i]) && is_hard_coded(isolation, target))
			drill_names_add(setup->pool,
			    find_effect(setup, target) == EFFECT_LOST_DATA ? &kept
									   : &isolation->shared,
			    target);
	}
	isolation_warn_about(setup,
	    "The command seems to use both a symbolic link and a hard-coded path to reach these "
	    "paths: ",
	    &kept,
	    ". The link leads to a copy, because the command overwrites or deletes files there. "
	    "Change the command to use only the link");
}

/* The command hasn't written to these targets so far, so the originals can be guarded. */
static void share_rewritten(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;
	const char *checkout = links_find_checkout(setup->pool, isolation->directory);

	for (size_t i = 0; i < isolation->n_links; i++) {
		const struct user_link *link = &isolation->links[i];

		if (!can_share(setup, link) || !links_is_rewritten(setup, link) ||
		    !path_within(checkout ? checkout : isolation->directory, link->path) ||
		    find_effect(setup, link->target) != EFFECT_NONE)
			continue;
		drill_names_add(setup->pool, &isolation->shared, link->target);
		if ((isolation->has_mounts || landlock_is_complete()) && file_exists(link->target))
			drill_names_add(setup->pool, &isolation->read_only, link->target);
	}
}

bool fallback_advance(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;
	const size_t n_shared = isolation->shared.count;

	while (isolation->shared.count == n_shared && isolation->fallback != FALLBACK_NONE) {
		const enum fallback step = isolation->fallback++;

		if (step == FALLBACK_HARD_CODED)
			share_hard_coded(setup);
		else if (step == FALLBACK_LINK_TEXT)
			share_rewritten(setup);
		else
			isolation->shared.count = isolation->read_only.count = 0;
	}
	isolation_warn_about(setup,
	    "The command failed with copies of these link targets, so the drill tries again with "
	    "the originals, which the command might change: ",
	    &isolation->shared,
	    ". To keep the copies, make the links relative, and don't use hard-coded paths to "
	    "their targets");
	return isolation->shared.count != n_shared;
}
