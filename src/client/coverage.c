/*
 * This file computes a key's cluster coverage: which HSMs have the key, and which of its attributes
 * are inconsistent.
 */
#include "client/private.h"

#include "localhsm/key-difference.h"

void set_coverage(struct key_view *view, bool is_everywhere)
{
	bool is_token = key_view_flag(view, ATTR_TOKEN);
	enum coverage users = is_everywhere || !is_token ? COVERAGE_FULL : COVERAGE_INCONSISTENT;

	view->cluster_coverage = is_token ? users : COVERAGE_SESSION;
	view->owner_coverage = users;
	for (size_t i = 0; i < view->n_sharees; i++)
		view->sharees[i].coverage = users;
}

static int merge_sharees(struct key_object *key, const struct key_object *other, struct error *err)
{
	struct key_view *view = &key->view;

	for (size_t i = 0; i < view->n_sharees; i++) {
		if (!key_object_is_shared_with(other, view->sharees[i].username))
			view->sharees[i].coverage = COVERAGE_INCONSISTENT;
	}
	for (size_t i = 0; i < other->view.n_sharees; i++) {
		const char *name = other->view.sharees[i].username;
		int rc;

		if (key_object_is_shared_with(key, name))
			continue;
		rc = key_object_add_sharee(key, name, err);
		if (rc != 0)
			return rc;
		view->sharees[view->n_sharees - 1].coverage = COVERAGE_INCONSISTENT;
	}
	return 0;
}

static int merge_holder(struct key_object *key, const struct hsm_link *link, struct error *err)
{
	struct key_object other;
	int rc =
	    partition_key_load(&link->partition, &link->session, key->view.reference, &other, err);

	if (rc != 0)
		return rc;
	key->view.inconsistent |= key_view_differences(&key->view, &other.view);
	rc = merge_sharees(key, &other, err);
	key_object_done(&other);
	return rc;
}

int load_with_coverage(struct connection *connection, const struct selected_key *key,
    struct key_object *object, struct error *err)
{
	struct selected_key all;
	int rc = select_all_holders(connection, key, &all, err);

	if (rc == 0)
		rc = load_selected(connection, key, object, err);
	if (rc != 0)
		return rc;
	set_coverage(&object->view, count_holders(&all) == connection->n_hsms);
	for (size_t i = 0; rc == 0 && all.differs && i < connection->n_links; i++) {
		if ((all.holders >> i) & 1U)
			rc = merge_holder(object, &connection->links[i], err);
	}
	if (rc != 0)
		key_object_done(object);
	return rc;
}

void advise_missing_copy(const struct connection *connection, struct error *err)
{
	struct error advice = ERROR_INIT;

	error_advise(&advice,
	    " The cluster usually copies a missing token key within a few minutes, but not to an "
	    "HSM that lacks one of the key's users or has deleted the key. Run 'localhsm check "
	    "--cluster-id %s' to see the cause and the repair.",
	    connection_cluster_id(connection));
	error_add_hint_of(err, &advice);
}

int check_synchronized(
    const struct connection *connection, const struct selected_key *key, struct error *err)
{
	const struct hsm_link *links = connection->links;
	bool same = key->version == 0 || count_holders(key) == connection->n_hsms;
	size_t i = 1;
	int rc = 0;

	for (; rc == 0 && same && key->differs && i < connection->n_links; i++)
		rc = partition_inspect_same_key(
		    &links[0].partition, &links[i].partition, key->handle, &same, err);
	if (rc != 0 || same)
		return rc;
	rc = error_raise(err, ERR_KEY_NOT_SYNCHRONIZED);
	if (i > 1) {
		error_advise(err, "The key differs between %s and %s. ", links[0].hsm.hsm_id,
		    links[i - 1].hsm.hsm_id);
		error_add_hint(err, error_hint(ERR_KEY_NOT_SYNCHRONIZED));
	} else if (connection->n_absent > 0) {
		advise_absent_hsm(connection, err);
	} else {
		error_advise(err, "The key was not found on %s.",
		    connection_name_hsms(connection, ~key->holders).list);
		advise_missing_copy(connection, err);
	}
	return rc;
}
