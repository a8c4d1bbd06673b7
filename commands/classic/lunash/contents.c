/* Implements the lunash command 'partition showContents'. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"
#include "localhsm/luna-object.h"

#include <inttypes.h>
#include <string.h>

static const char *const class_names[] = {
    [LUNA_CKO_DATA] = "Data",
    [LUNA_CKO_CERTIFICATE] = "Certificate",
    [LUNA_CKO_PUBLIC_KEY] = "Public Key",
    [LUNA_CKO_PRIVATE_KEY] = "Private Key",
    [LUNA_CKO_SECRET_KEY] = "Symmetric Key",
};

static void show_object(void *reply, uint64_t handle, const struct luna_template *attributes)
{
	uint32_t kind = luna_number(attributes, LUNA_CKA_CLASS);

	reply_print(reply, "\n   Object Label:  %s\n", luna_text(attributes, LUNA_CKA_LABEL));
	reply_print(reply, "   Object Type:   %s\n",
	    kind < ARRAY_LENGTH(class_names) ? class_names[kind] : "Unknown");
	reply_print(reply, "   Object Handle: %" PRIu64 "\n", handle);
}

static int show_all(const struct lunash_app *app, struct luna_session *session, struct error *err)
{
	static const struct luna_template any;
	const struct luna_partition *partition = &app->partition;
	uint64_t objects = 0, used = 0;
	int rc = luna_partition_usage(app->store, partition, &objects, &used, err);

	if (rc != 0)
		return rc;
	reply_print(app->reply, "\n   Partition Name:  %s\n", partition->name);
	reply_print(app->reply, "   Partition SN:    %" PRIu64 "\n", partition->serial);
	reply_print(app->reply,
	    "   Storage (Bytes): Total=%" PRIu64 ", Used=%" PRIu64 ", Free=%" PRIu64 "\n",
	    partition->size, used, partition->size - used);
	reply_print(app->reply, "   Number objects:  %" PRIu64 "\n", objects);
	return luna_object_find(session, &any, show_object, app->reply, err);
}

static int show_contents(struct lunash_app *app, struct error *err)
{
	struct luna_slot slot = {.serial = app->partition.serial};
	struct luna_session *session = NULL;
	int rc = lunash_ask(app, "password", "the password for the partition", &app->password, err);

	memcpy(slot.label, app->partition.name, sizeof(slot.label));
	if (rc == 0)
		rc = luna_session_open(app->store, NULL, &slot, &session, err);
	if (rc == 0)
		rc = luna_session_login(session, LUNA_CRYPTO_OFFICER, &app->password, err);
	if (rc == 0)
		rc = show_all(app, session, err);
	luna_session_close(session);
	if (rc == 0)
		guess_record(GUESS_LUNA_PARTITION_ROWS);
	return rc;
}

const struct command lunash_partition_contents = {
    .path = "partition showContents",
    .summary = "List the objects of a partition",
    .description = "Lists the label, type, and handle of each object in a partition. The partition "
		   "doesn't have to be assigned to a client.",
    OPTIONS_OF(PARTITION_OPTION, SECRET_OPTION("password", "PIN of the Crypto Officer")),
    EXAMPLE("List the objects", "partition showContents -partition partition1 -password password"),
    ACTION(show_contents, LUNASH_PARTITION),
};
