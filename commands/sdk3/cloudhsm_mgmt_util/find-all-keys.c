/*
 * Implements findAllKeys, which lists the keys of one user or of all users. It can also print a
 * hash for checking whether HSMs are in sync.
 */
#include "base/guess.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "localhsm/digest.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ALL_USERS 0

enum { OPT_USER, OPT_HASH, OPT_FILE };

static const struct option_spec options[] = {
    [OPT_USER] = {CMU_USER_ID},
    [OPT_HASH] = {CMU_REQUIRED(OPTION_U64, "key hash", "is 1 to show the hash, or 0"), .max = 1},
    [OPT_FILE] = {CMU_OUTPUT},
};

struct search {
	struct hsm_user user;   /* The user to search for. An ID of ALL_USERS matches every key. */
	struct hsm_user *users; /* All users on the server. */
	size_t n_users;
	size_t count;
	struct bytes handles; /* The matching handles, formatted for output. */
	/*
	 * The data that findAllKeys hashes. It lists all users, and records who owns each key and
	 * who the key is shared with.
	 */
	struct bytes hashed;
};

static bool is_shared_with(const struct key_view *key, const struct hsm_user *user)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (strcmp(key->sharees[i].username, user->name) == 0)
			return true;
	}
	return false;
}

static void list_key(struct search *search, const struct key_view *key, const char *mark)
{
	bytes_append_format(&search->handles, "%s%" PRIu64 "%s", search->count++ > 0 ? "," : "",
	    key->reference, mark);
}

static void note_key(void *context, const struct key_view *key)
{
	struct search *search = context;

	bytes_append_format(&search->hashed, "\nkey %" PRIu64 " %s", key->reference, key->owner);
	/*
	 * Append the IDs of the users that the key is shared with. Use ascending order, so that the
	 * same set of users always produces the same hash.
	 */
	for (size_t i = 0; key->n_sharees > 0 && i < search->n_users; i++) {
		if (is_shared_with(key, &search->users[i]))
			bytes_append_format(&search->hashed, " %u", search->users[i].id);
	}
	if (key->n_sharees > 0 && strcmp(key->owner, search->user.name) == 0)
		guess_record(GUESS_CMU_SHARED_MARK);
	if (search->user.id == ALL_USERS)
		list_key(search, key, "");
	else if (strcmp(key->owner, search->user.name) == 0 || is_shared_with(key, &search->user))
		list_key(search, key, key->n_sharees > 0 ? "(s)" : "(o)");
}

static int gather(struct connection *connection, struct search *search, struct error *err)
{
	const struct key_filter all = KEY_FILTER_INIT;
	struct key_page page = {0};
	int rc = hsm_user_list(connection, &search->users, &search->n_users, err);

	for (size_t i = 0; rc == 0 && i < search->n_users; i++)
		bytes_append_format(&search->hashed, "\n%s %u %s",
		    sdk3_user_type(&search->users[i]), search->users[i].id, search->users[i].name);
	if (rc == 0)
		rc = key_list_each(connection, &all, 0, UINT32_MAX, note_key, search, &page, err);
	if (rc == 0 && (bytes_failed(&search->handles) || bytes_failed(&search->hashed)))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

static int append_hash(struct bytes *out, const struct bytes *data, struct error *err)
{
	unsigned char hash[DIGEST_MAX];
	int rc = digest_whole(HASH_SHA256, data->data, data->len, hash, err);

	if (rc != 0)
		return rc;
	guess_record(GUESS_CMU_KEY_HASH);
	bytes_append_text(out, "Key Hash:\n");
	bytes_append_hex(out, hash, digest_length(HASH_SHA256));
	bytes_append_text(out, "\n\n");
	return 0;
}

static int report(struct cmu_call *call, const struct search *search, struct error *err)
{
	bool with_hash = args_number(call->args, OPT_HASH, 0) == 1;
	int rc = 0;

	bytes_append_format(&call->out, "%sKeys on server %s:\nNumber of keys found %zu\n",
	    call->succeeded > 0 && !with_hash ? "\n" : "", call->server->label, search->count);
	if (search->count > 0)
		bytes_append_format(&call->out,
		    "number of keys matched from start index 0::%zu\n%s\n", search->count,
		    bytes_text(&search->handles));
	if (search->count > 0 && with_hash)
		rc = append_hash(&call->out, &search->hashed, err);
	return rc != 0 || args_has(call->args, OPT_FILE)
		   ? rc
		   : cmu_print_output(call->reply, &call->out, err);
}

static int find(struct cmu_call *call, struct error *err)
{
	const uint64_t id = args_number(call->args, OPT_USER, 0);
	struct search search = {0};
	int rc = 0;

	if (id == ALL_USERS)
		guess_record(GUESS_CMU_ALL_KEYS);
	else
		rc = hsm_user_by_id(call->connection, id, &search.user, err);
	if (rc == 0)
		rc = gather(call->connection, &search, err);
	if (rc == 0)
		rc = report(call, &search, err);
	free(search.users);
	bytes_done(&search.handles);
	bytes_done(&search.hashed);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct cmu_call call = {context->app, args, reply};

	return cmu_for_each_server_to(&call, args_text(args, OPT_FILE), err);
}

const struct command cmu_find_all_keys = {
    CMU_ENTRY("findAllKeys", "List the keys of user 3, with the hash", "findAllKeys 3 1"),
    .summary = "Finds the keys of a user",
    .description =
	"Lists the keys that a user owns or that are shared with the user. Shared keys are marked "
	"(s), and other keys are marked (o). To list the keys of all users without these marks, "
	"specify user ID 0.\n\n"
	"Use the key hash to check whether HSMs are in sync. HSMs have the same hash if they have "
	"the same users, key owners, and key sharing. No hash is printed if the user has no keys.",
    OPTIONS(options),
    .roles = BY_ADMIN,
    .data = CMU_STEP(find, .prints_success = true),
    .run = run,
};
