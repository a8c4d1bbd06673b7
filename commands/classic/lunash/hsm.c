/* Implements the lunash commands that initialize the HSM, reset it, and change its firmware. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"

static int ask_credentials(struct lunash_app *app, struct error *err)
{
	int rc;

	if (app->appliance.is_initialized)
		return lunash_ask_so(app, "password", err);
	rc = lunash_ask_new(
	    app, "password", "a password for the HSM Administrator", &app->password, err);
	if (rc == 0)
		rc = lunash_ask_new(app, "domain",
		    "a cloning domain to use for initializing this HSM", &app->domain, err);
	return rc;
}

static int init(struct lunash_app *app, struct error *err)
{
	int rc = ask_credentials(app, err);

	if (rc == 0)
		rc = lunash_proceed(app, err,
		    "CAUTION:  Are you sure you wish to %sinitialize this HSM?\n"
		    "          All partitions and data will be erased.\n"
		    "          Type 'proceed' to initialize the HSM, or 'quit'\n"
		    "          to quit now.\n",
		    app->appliance.is_initialized ? "re-" : "");
	if (rc == 0)
		rc = luna_hsm_init(app->store, app->so.serial, lunash_option(app, "label"),
		    &app->password, &app->domain, err);
	return rc;
}

const struct command lunash_hsm_init = {
    .path = "hsm init",
    .summary = "Initialize the HSM",
    .description = "Gives a zeroized HSM its label, its administrator's password and its cloning "
		   "domain. An HSM that is initialized already needs its current password, loses "
		   "all partitions, and keeps its domain and its policies.",
    OPTIONS(NAME_OPTION("label", "label of the HSM"),
	SECRET_OPTION("password", "password of the HSM Administrator"),
	SECRET_OPTION("domain", "cloning domain of a zeroized HSM"), FORCE_OPTION),
    EXAMPLE("Initialize the HSM without questions",
	"hsm init -label prod -password so-password -domain example -force"),
    ACTION(init, LUNASH_PRINTS_SUCCESS),
};

static int factory_reset(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  Are you sure you wish to reset this HSM to factory\n"
	    "          default settings? All partitions and data will be erased.\n"
	    "          Type 'proceed' to return the HSM to factory default, or\n"
	    "          'quit' to quit now.\n");

	return rc == 0 ? luna_hsm_factory_reset(app->store, app->so.serial, err) : rc;
}

const struct command lunash_hsm_factory_reset = {
    .path = "hsm factoryReset",
    .summary = "Zeroize the HSM",
    .description = "Erases the HSM Administrator, the domain, and all partitions with their "
		   "objects. It needs no login. The HSM's policies, the auditor, the clients and "
		   "the syslog stay. A real appliance accepts this command only on its serial "
		   "console: over SSH, fail 'hsm login' three times instead.",
    OPTIONS(FORCE_OPTION),
    EXAMPLE("Zeroize the HSM", "hsm factoryReset -force"),
    ACTION(factory_reset, LUNASH_PRINTS_SUCCESS),
};

static int update(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  This command updates the firmware, and ends all sessions.\n"
	    "          Type 'proceed' to update the firmware, or 'quit' to quit now.\n");

	return rc == 0 ? luna_hsm_set_firmware(app->store, &app->so, LUNA_FIRMWARE_6_20_2, err)
		       : rc;
}

const struct command lunash_hsm_update = {
    .path = "hsm update firmware",
    .summary = "Update the firmware to 6.20.2",
    .description = "Installs the firmware 6.20.2. All logins end, and the partitions stay. The HSM "
		   "Administrator must be logged in.",
    OPTIONS(FORCE_OPTION),
    EXAMPLE("Update the firmware", "hsm update firmware -force"),
    ACTION(update, LUNASH_SO | LUNASH_PRINTS_SUCCESS),
};

static int rollback(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  A rollback of the firmware zeroizes the HSM.\n"
	    "          Type 'proceed' to erase the HSM, or 'quit' to quit now.\n");

	if (rc == 0)
		rc = luna_hsm_set_firmware(app->store, &app->so, LUNA_FIRMWARE_6_10_9, err);
	if (rc == 0)
		guess_record(GUESS_LUNA_FIRMWARE_ROLLBACK);
	return rc;
}

const struct command lunash_hsm_rollback = {
    .path = "hsm firmware rollback",
    .summary = "Go back to the firmware 6.10.9",
    .description = "Installs the FIPS-validated firmware 6.10.9, and zeroizes the HSM. The HSM "
		   "Administrator must be logged in.",
    OPTIONS(FORCE_OPTION),
    EXAMPLE("Go back to the older firmware", "hsm firmware rollback -force"),
    ACTION(rollback, LUNASH_SO | LUNASH_PRINTS_SUCCESS),
};
