/* This file lists, finds, and copies the users of one HSM by their numeric IDs. */
#include "localhsm/hsm-user.h"

#include "client/private.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int compare_ids(const void *a, const void *b)
{
	unsigned left = ((const struct hsm_user *)a)->id, right = ((const struct hsm_user *)b)->id;

	return (left > right) - (left < right);
}

int hsm_user_list(
    struct connection *connection, struct hsm_user **users, size_t *count, struct error *err)
{
	struct user_row *rows = NULL;
	struct hsm_user *list;
	size_t n = 0;
	int rc = connection_begin_list(connection, "user-list", err);

	if (rc != 0)
		return rc;
	rc = partition_user_list(&connection_first_link(connection)->partition, &rows, &n, err);
	connection_end_read(connection);
	if (rc != 0)
		return rc;
	list = calloc(n + 1, sizeof(*list));
	for (size_t i = 0; list && i < n; i++) {
		list[i] = (struct hsm_user){.id = rows[i].id,
		    .role = rows[i].role,
		    .quorum = rows[i].quorum,
		    .mfa = rows[i].mfa,
		    .failures = rows[i].failures};
		memcpy(list[i].name, rows[i].name, sizeof(list[i].name));
	}
	free(rows);
	if (!list)
		return error_raise(err, ERR_MEMORY);
	qsort(list, n, sizeof(*list), compare_ids);
	*users = list;
	*count = n;
	return 0;
}

/* Finds the first user who has either the given ID or the given name. */
static int find(struct connection *connection, uint64_t id, const char *name, struct hsm_user *user,
    struct error *err)
{
	struct hsm_user *users = NULL;
	size_t count = 0, at = 0;
	int rc = hsm_user_list(connection, &users, &count, err);

	if (rc != 0)
		return rc;
	while (at < count && users[at].id != id && strcasecmp(users[at].name, name) != 0)
		at++;
	if (at < count)
		*user = users[at];
	free(users);
	return at < count ? 0 : error_raise(err, ERR_USER_UNKNOWN);
}

int hsm_user_by_id(
    struct connection *connection, uint64_t id, struct hsm_user *user, struct error *err)
{
	return find(connection, id, "", user, err);
}

int hsm_user_by_name(
    struct connection *connection, const char *name, struct hsm_user *user, struct error *err)
{
	return find(connection, 0, name, user, err);
}

static int check_id(struct connection *destination, const struct hsm_user *user, struct error *err)
{
	struct hsm_user other = {0};
	int rc = find(destination, user->id, user->name, &other, err);

	if (rc == ERR_USER_UNKNOWN) {
		error_clear(err);
		return 0;
	}
	if (rc == 0 && (other.id != user->id || strcmp(other.name, user->name) != 0))
		rc = error_raise(err, ERR_USER_ID_TAKEN);
	return rc;
}

int hsm_user_copy(
    struct connection *source, struct connection *destination, uint64_t id, struct error *err)
{
	struct hsm_user user = {0};
	struct user_view copied;
	int rc = hsm_user_by_id(source, id, &user, err);

	if (rc == 0)
		rc = check_id(destination, &user, err);
	return rc != 0 ? rc
		       : user_replicate(source, destination, user.name, user.role, &copied, err);
}
