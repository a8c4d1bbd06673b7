/* Implements the lunash commands that create, delete, clear, and resize partitions. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"

#define SIZE_OPTIONS(group)                                                                        \
	{.name = "size",                                                                           \
	    .type = OPTION_U64,                                                                    \
	    .metavar = "bytes",                                                                    \
	    .min = 1,                                                                              \
	    .max = LUNA_STORAGE,                                                                   \
	    .help = "storage for objects",                                                         \
	    .one_of = (group)},                                                                    \
	{                                                                                          \
		.name = "allfreestorage", .type = OPTION_FLAG,                                     \
		.help = "uses all of the HSM's free storage", .one_of = (group)                    \
	}

static uint64_t size_of(const struct lunash_app *app)
{
	if (args_has_by_name(app->args, "size"))
		guess_record(GUESS_LUNA_PARTITION_SIZE);
	return args_has_by_name(app->args, "allfreestorage") ? LUNA_ALL_FREE_STORAGE
							     : lunash_number(app, "size", 0);
}

static int check_size(const struct args *args, struct error *err)
{
	if (args_has_by_name(args, "size") && args_has_by_name(args, "allfreestorage"))
		return error_raise(err, ERR_USAGE, "-size cannot be used with -allfreestorage");
	return 0;
}

static int create(struct lunash_app *app, struct error *err)
{
	const struct luna_new_partition wanted = {
	    lunash_option(app, "partition"), &app->password, &app->domain, size_of(app)};
	int rc =
	    lunash_ask_new(app, "password", "a password for the partition", &app->password, err);

	if (rc == 0)
		rc = lunash_ask_new(app, "domain",
		    "a cloning domain to use when creating this partition", &app->domain, err);
	if (rc == 0)
		rc = lunash_proceed(app, err,
		    "          Type 'proceed' to create the initialized partition, or\n"
		    "          'quit' to quit now.\n");
	return rc == 0 ? luna_partition_create(app->store, &app->so, &wanted, &app->partition, err)
		       : rc;
}

const struct command lunash_partition_create = {
    .path = "partition create",
    .summary = "Create a partition",
    .description = "Creates a partition. An HSM can have up to 20 partitions, and by default each "
		   "gets one twentieth of the HSM's storage. To let a client use the partition, "
		   "run 'client assignPartition'. The HSM Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, SECRET_OPTION("password", "PIN of the Crypto Officer"),
	SECRET_OPTION("domain", "cloning domain"), SIZE_OPTIONS(0), FORCE_OPTION),
    EXAMPLE("Create a partition",
	"partition create -partition web -password web-password -domain example -force"),
    .check = check_size,
    ACTION(create, LUNASH_SO | LUNASH_PRINTS_SUCCESS),
};

static int delete_partition(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  Are you sure you wish to delete the partition named:\n"
	    "            %s\n"
	    "          Type 'proceed' to delete the partition, or 'quit'\n"
	    "          to quit now.\n",
	    app->partition.name);

	return rc == 0 ? luna_partition_delete(app->store, &app->so, app->partition.serial, err)
		       : rc;
}

const struct command lunash_partition_delete = {
    .path = "partition delete",
    .summary = "Delete a partition",
    .description = "Deletes a partition and all of its objects, and revokes all clients' access to "
		   "it. The HSM Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, FORCE_OPTION),
    EXAMPLE("Delete a partition", "partition delete -partition partition1 -force"),
    ACTION(delete_partition, LUNASH_SO | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int clear(struct lunash_app *app, struct error *err)
{
	int rc = lunash_ask(app, "password", "the password for the partition", &app->password, err);

	if (rc == 0)
		rc = lunash_proceed(app, err,
		    "CAUTION:  Are you sure you wish to clear the partition named:\n"
		    "            %s\n"
		    "          Type 'proceed' to erase all its objects, or 'quit'\n"
		    "          to quit now.\n",
		    app->partition.name);
	return rc == 0
		   ? luna_partition_clear(app->store, app->partition.serial, &app->password, err)
		   : rc;
}

const struct command lunash_partition_clear = {
    .path = "partition clear",
    .summary = "Erase all objects of a partition",
    .description = "Erases all objects in a partition. The partition keeps its passwords, "
		   "policies, and client assignments.",
    OPTIONS_OF(
	PARTITION_OPTION, SECRET_OPTION("password", "PIN of the Crypto Officer"), FORCE_OPTION),
    EXAMPLE("Empty a partition", "partition clear -partition partition1 -password password -force"),
    ACTION(clear, LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};

static int resize(struct lunash_app *app, struct error *err)
{
	return luna_partition_resize(
	    app->store, &app->so, app->partition.serial, size_of(app), err);
}

const struct command lunash_partition_resize = {
    .path = "partition resize",
    .summary = "Change the size of a partition",
    .description = "Changes how much of the HSM's 2 MB of storage is allocated to a partition. The "
		   "new size must be large enough for the partition's existing objects. The HSM "
		   "Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, SIZE_OPTIONS(1), FORCE_OPTION),
    EXAMPLE("Give a partition all free storage",
	"partition resize -partition partition1 -allfreestorage"),
    ACTION(resize, LUNASH_SO | LUNASH_PARTITION | LUNASH_PRINTS_SUCCESS),
};
