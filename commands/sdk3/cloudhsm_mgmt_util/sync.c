/*
 * Implements syncKey and syncUser, which copy a key or a user to another HSM in the same cluster or
 * in a cloned cluster.
 */
#include "base/guess.h"
#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"
#include "localhsm/key.h"

enum { OPT_OBJECT, OPT_DESTINATION };

#define DESTINATION CMU_NUMBER("destination server", "specifies the server that gets the copy")

static int find_destination(
    const struct cmu_call *call, struct connection **destination, struct error *err)
{
	const struct cmu_server *server = NULL;
	struct hsm_status status;
	int rc =
	    cmu_find_server(call->app, args_number(call->args, OPT_DESTINATION, 0), &server, err);

	if (rc != 0)
		return rc;
	*destination = server->connection;
	rc = cmu_get_status(server, &status, err);
	if (rc == 0 && connection_role(*destination) == ROLE_NONE) {
		rc = error_raise(err, ERR_USER_REQUIRED);
		error_advise(err,
		    "You aren't logged in to the destination. Run 'exit', 'server %zu', and "
		    "'loginHSM <TYPE> <USERNAME> <PASSWORD>'. Then select the source server again.",
		    server->number);
	}
	return rc;
}

static int sync_key(struct cmu_call *call, struct error *err)
{
	struct connection *destination = NULL;
	struct key_view key;
	int rc = find_destination(call, &destination, err);

	if (rc == 0)
		rc = key_replicate(call->connection, destination,
		    KEY_HANDLE(args_number(call->args, OPT_OBJECT, 0)), &key, err);
	if (rc != 0)
		return rc;
	guess_record(GUESS_CMU_SYNC_KEY);
	key_view_done(&key);
	reply_print(call->reply, "syncKey success\n");
	return 0;
}

static const struct option_spec key_options[] = {{CMU_HANDLE}, {DESTINATION}};

const struct command cmu_sync_key = {
    CMU_ENTRY("syncKey", "Copy a key to server 1", "syncKey 262151 1"),
    .summary = "Copies a key to another server",
    .description =
	"Copies a key to another HSM, including its sharing and quorum settings. First select the "
	"source HSM with the 'server' command. The destination HSM must be in the same cluster or "
	"in a cloned cluster, and you must be logged in to both HSMs. A crypto officer (CO) can "
	"copy any key, but a crypto user (CU) can copy only their own keys. The destination "
	"cluster later synchronizes the key to its other HSMs.",
    OPTIONS(key_options),
    .needs = CMU_SERVER_MODE,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .data = CMU_STEP(sync_key),
    .run = cmu_run,
};

static int sync_user(struct cmu_call *call, struct error *err)
{
	struct connection *destination = NULL;
	int rc = find_destination(call, &destination, err);

	if (rc == 0)
		rc = hsm_user_copy(
		    call->connection, destination, args_number(call->args, OPT_OBJECT, 0), err);
	if (rc == 0)
		reply_print(call->reply,
		    "ExtractMaskedObject: 0x0 !\nInsertMaskedObject: 0x0 !\nsyncUser success\n");
	if (rc == ERR_USER_ID_TAKEN || rc == ERR_QUORUM_REQUIRED)
		guess_record(GUESS_CMU_SYNC_USER);
	if (rc == ERR_QUORUM_REQUIRED)
		error_advise(err,
		    "syncUser can't use a quorum token. Instead, select the destination "
		    "server, approve a token there, and run createUser.");
	if (rc == ERR_ADMIN_REQUIRED)
		error_advise(err, "You must also be logged in to the destination server as a CO.");
	return rc;
}

static const struct option_spec user_options[] = {{CMU_USER_ID}, {DESTINATION}};

const struct command cmu_sync_user = {
    CMU_ENTRY("syncUser", "Copy user 3 to server 1", "syncUser 3 1"),
    .summary = "Copies a user to another server",
    .description = "Copies a user to another HSM, including the user's ID, password, and public "
		   "key. First select the source HSM with the 'server' command. The destination "
		   "HSM must be in the same cluster or in a cloned cluster. Repeat the command for "
		   "each destination HSM, because clusters don't synchronize users automatically.",
    OPTIONS(user_options),
    .needs = CMU_SERVER_MODE,
    .roles = BY_ADMIN,
    .data = CMU_STEP(sync_user),
    .run = cmu_run,
};
