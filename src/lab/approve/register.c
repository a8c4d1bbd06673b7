/* Registers signing keys for existing users, so that they can approve operations. */
#include "lab/approve.h"

#include "base/error.h"
#include "lab/up.h"
#include "localhsm/client.h"
#include "localhsm/kept-key.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool has_own_key(const struct approver *user)
{
	return user->key.material.len > 0;
}

/* Looks up a user's role. The error doesn't quote the name, because it could be a password. */
static int find_user(const struct user_view *views, size_t n_views, const char *cluster_id,
    struct approver *user, size_t index, struct error *err)
{
	for (size_t i = 0; i < n_views; i++) {
		const struct user_view *view = &views[i];

		if (strcasecmp(view->username, user->name) != 0)
			continue;
		if (view->role != ROLE_ADMIN && view->role != ROLE_CRYPTO_USER)
			return error_raisef(err, ERR_LAB,
			    "User %s can't register a signing key, because the user's role is %s",
			    user->name, user_role_name(view->role));
		user->role = view->role;
		user->had_key = view->quorum == STRATEGY_ENABLED && !has_own_key(user);
		return 0;
	}
	return error_raisef(err, ERR_LAB,
	    "Cluster %s has no user with the name in --register option number %zu. Run "
	    "'cloudhsm-cli user list --cluster-id %s' to list the users",
	    cluster_id, index + 1, cluster_id);
}

static int find_users(
    struct connection *connection, struct approver *users, size_t count, struct error *err)
{
	struct user_view *views = NULL;
	size_t n_views = 0;
	int rc = user_list(connection, &views, &n_views, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc =
		    find_user(views, n_views, connection_cluster_id(connection), &users[i], i, err);
	free(views);
	return rc;
}

/* This runs outside a transaction, so that a failed login counts toward a lockout, as on AWS. */
static int try_password(const struct lab *lab, struct connection *connection,
    const struct approver *user, struct error *err)
{
	const int rc =
	    kept_key_login(connection, lab->home, user->name, user->role, &user->password, err);

	return rc == 0 ? client_logout(connection, err) : rc;
}

static int register_key(const struct lab *lab, struct connection *connection,
    const struct approver *user, struct error *err)
{
	int rc = estate_bundle_begin(lab->estate, err);

	if (rc != 0)
		return rc;
	if (has_own_key(user)) {
		rc = kept_key_login(
		    connection, lab->home, user->name, user->role, &user->password, err);
		if (rc == 0)
			rc = signing_key_register(connection, &user->key.material, NULL, err);
	} else {
		rc = kept_key_register(connection, lab->home, lab->owner, user->name, user->role,
		    &user->password, false, err);
	}
	return estate_bundle_end(lab->estate, rc, err);
}

typedef int user_step_fn(const struct lab *lab, struct connection *connection,
    const struct approver *user, struct error *err);

static int for_each_unregistered(const struct lab *lab, struct connection *connection,
    const struct approver *users, size_t count, user_step_fn *step, struct error *err)
{
	for (size_t i = 0; i < count; i++) {
		if (users[i].had_key || step(lab, connection, &users[i], err) == 0)
			continue;
		error_prefix(err, users[i].name);
		return (int)err->code;
	}
	return 0;
}

int approve_register(const struct lab *lab, const char *cluster_id, struct approver *users,
    size_t count, struct error *err)
{
	struct connection *connection = NULL;
	struct client *client = NULL;
	int rc = client_new(estate_store(lab->estate), lab->config, lab->ports, &client, err);

	if (rc == 0)
		rc = client_connect(client, cluster_id, &connection, err);
	if (rc == 0)
		rc = find_users(connection, users, count, err);
	if (rc == 0)
		rc = for_each_unregistered(lab, connection, users, count, try_password, err);
	if (rc == 0) {
		rc = for_each_unregistered(lab, connection, users, count, register_key, err);
		if (rc != 0)
			error_after_change(err);
	}
	client_free(client);
	return rc;
}
