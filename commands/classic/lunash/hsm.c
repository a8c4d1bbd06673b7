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
    .description =
	"Sets the label, the HSM Administrator's password, and the cloning domain of a new or "
	"erased (zeroized) HSM. To reinitialize an HSM, you must enter its current password. "
	"Reinitializing erases all partitions, but keeps the cloning domain and the policies.",
    OPTIONS_OF(NAME_OPTION("label", "label of the HSM"),
	SECRET_OPTION("password", "password of the HSM Administrator"),
	SECRET_OPTION("domain", "cloning domain of a zeroized HSM"), FORCE_OPTION),
    EXAMPLE("Initialize the HSM without prompts",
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
    .description =
	"Erases the HSM Administrator's password, the cloning domain, and all partitions and their "
	"objects. No login is required. The HSM's policies, the auditor, the registered clients, "
	"and the syslog are kept. A real appliance accepts this command only on its serial "
	"console. To erase a real HSM over SSH, run 'hsm login' with a wrong password three times.",
    OPTIONS_OF(FORCE_OPTION),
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
    .description = "Installs firmware version 6.20.2. The update ends all logins, but keeps the "
		   "partitions. The HSM Administrator must be logged in.",
    OPTIONS_OF(FORCE_OPTION),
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
    .summary = "Roll back the firmware to 6.10.9",
    .description = "Installs firmware version 6.10.9, which is FIPS-validated. The rollback erases "
		   "(zeroizes) the HSM. The HSM Administrator must be logged in.",
    OPTIONS_OF(FORCE_OPTION),
    EXAMPLE("Roll back to the older firmware", "hsm firmware rollback -force"),
    ACTION(rollback, LUNASH_SO | LUNASH_PRINTS_SUCCESS),
};
