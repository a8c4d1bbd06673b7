/*
 * A mirror that isn't mounted has a different path from the original. That breaks a correct command
 * that also uses a hard-coded path to a link's target, or that checks the link's text, as
 * 'git diff' does. The only remedy is to let the link lead to the original.
 *
 * A failed run doesn't show what the command's later steps would do to the target. The drill
 * therefore tries only write-protected originals by itself. A writable one needs --use-original.
 */
#include "lab/drill/isolation/private.h"

#include "base/files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool overlaps(const char *one, const char *other)
{
	return path_within(one, other) || path_within(other, one);
}

/* Returns a path that the drill always protects and that overlaps 'path', or NULL. */
static const char *find_protected(const struct isolation *isolation, const char *path)
{
	for (size_t i = 0; i < isolation->covers.count; i++) {
		if (overlaps(path, isolation->covers.items[i].real))
			return isolation->covers.items[i].real;
	}
	for (size_t i = 0; i < isolation->wanted.count; i++) {
		const struct private_directory *other = &isolation->wanted.items[i];

		if (!other->is_target &&
		    !(other->is_optional && directory_is_public(other->path)) &&
		    overlaps(path, other->path))
			return other->path;
	}
	return overlaps(path, isolation->directory) ? isolation->directory : NULL;
}

int fallback_share_named(const struct setup *setup, struct error *err)
{
	struct isolation *isolation = setup->isolation;

	for (size_t i = 0; i < setup->request->n_originals; i++) {
		const char *named = setup->request->originals[i], *protected;
		char real[PATH_MAX];

		if (!realpath(named, real))
			return error_raisef(err, ERR_RUN, "Cannot use the original of %s: %s",
			    obstacles_quote_path(setup->pool, named), strerror(errno));
		protected = find_protected(isolation, real);
		if (protected)
			return error_raisef(err, ERR_RUN,
			    "Cannot use the original of %s, because the drill always protects %s. "
			    "Pass --use-original a path that is neither inside nor above that "
			    "directory",
			    obstacles_quote_path(setup->pool, named),
			    obstacles_quote_path(setup->pool, protected));
		drill_names_add(setup->pool, &isolation->shared, real);
	}
	isolation->n_named = isolation->shared.count;
	return 0;
}

bool fallback_can_share(const struct isolation *isolation, const char *path)
{
	return !find_protected(isolation, path);
}

bool fallback_has_mirror(const struct setup *setup, const struct user_link *link)
{
	const struct isolation *isolation = setup->isolation;
	const struct private_directory *outer =
	    directories_containing(&isolation->others, link->target);

	return link->leads_out && fallback_can_share(isolation, link->target) &&
	       !trees_contain(&isolation->shared, link->target) && outer && !outer->is_mounted &&
	       links_lead_to_copy(setup, link->target);
}

/*
 * Restores the links that the trials rewrite. From a target's original, ".." and further links lead
 * to other originals, so those of all mirrors become read-only.
 */
static bool share_rewritten(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;
	const char *checkout = links_find_checkout(setup->pool, isolation->directory);

	for (size_t i = 0; i < isolation->others.count; i++) {
		const struct private_directory *other = &isolation->others.items[i];

		if (directory_is_guarded(other) || !file_exists(other->path))
			continue;
		for (size_t j = 0; j < isolation->n_named; j++) {
			if (overlaps(other->path, isolation->shared.items[j]))
				return false;
		}
		drill_names_add(setup->pool, &isolation->read_only, other->path);
	}
	for (size_t i = 0; i < isolation->n_links; i++) {
		const struct user_link *link = &isolation->links[i];

		if (fallback_has_mirror(setup, link) && links_is_rewritten(setup, link) &&
		    path_within(checkout ? checkout : isolation->directory, link->path) &&
		    trees_contain(&isolation->read_only, link->target))
			drill_names_add(setup->pool, &isolation->shared, link->target);
	}
	return isolation->shared.count > isolation->n_named;
}

bool fallback_advance(const struct setup *setup)
{
	struct isolation *isolation = setup->isolation;
	const bool was_sharing = isolation->shared.count > isolation->n_named;
	const bool is_sharing = !isolation->has_tried_originals && share_rewritten(setup);

	if (!is_sharing) {
		isolation->shared.count = isolation->n_named;
		isolation->read_only.count = 0;
	}
	isolation->has_tried_originals = true;
	return is_sharing || was_sharing;
}
