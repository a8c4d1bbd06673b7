/* up: a cluster, ready for use, in one step. */
#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "base/plural.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/aws-settings.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/leftover.h"
#include "commands/localhsm/up-clone.h"
#include "commands/localhsm/up-luna.h"
#include "commands/localhsm/up-users.h"
#include "lab/status.h"
#include "lab/up.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key-files.h"
#include "localhsm/luna.h"
#include "localhsm/user.h"
#include "localhsm/waits.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

enum option {
	OPT_NAME,
	OPT_HSM_TYPE,
	OPT_MODE,
	OPT_HSMS,
	OPT_CLONE_OF,
	OPT_SOURCE_BACKUP_ID,
	OPT_REGION,
	OPT_ADMIN_PASSWORD,
	OPT_CRYPTO_USER,
	OPT_ADMINS,
	OPT_QUORUM,
	OPT_PARTITIONS,
	OPT_PARTITION_PASSWORD,
	OPT_DOMAIN
};

/* Of the enumerations in estate.h, in their order; luna is no type of a cluster. */
static const struct option_choice types[] = {
    {.value = "hsm1.medium", .help = "The older HSM type (FIPS 140-2 Level 3)"},
    {.value = "hsm2m.medium", .help = "The current HSM type (FIPS 140-3 Level 3)"},
    {.value = "luna", .help = "Create CloudHSM Classic appliances instead of a cluster"},
};
static const struct option_choice modes[] = {
    {.value = "FIPS", .help = "Allow only FIPS-validated algorithms"},
    {.value = "NON_FIPS", .help = "Allow all algorithms (not available on hsm1.medium)"},
};

static const struct option_spec options[] = {
    [OPT_NAME] = {.name = "name",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.help = "A name for the cluster, which you can use instead of the cluster ID in localhsm's "
		"own commands"},
    [OPT_HSM_TYPE] = {.name = "hsm-type",
	CHOICES(types),
	.default_text = "the source's type with --clone-of, otherwise hsm2m.medium",
	.help = "The HSM type"},
    [OPT_MODE] = {.name = "mode",
	CHOICES(modes),
	.default_text = "the source's mode for a clone, otherwise FIPS",
	.help = "The cluster mode"},
    [OPT_HSMS] = {.name = "hsms",
	.type = OPTION_U64,
	.metavar = "NUMBER",
	.min = 1,
	.max = CLUSTER_HSMS_MAX,
	.default_text = "the source's number with --clone-of, otherwise " DIGITS_OF(LAB_HSMS_DEFAULT),
	.help = "The number of HSMs to create. The HSMs are distributed across Availability Zones"},
    [OPT_CLONE_OF] = {.name = "clone-of",
	.complete = complete_cluster_names,
	.type = OPTION_STRING,
	.metavar = "CLUSTER",
	.flags = OPTION_NOT_EMPTY,
	.help = "Back up the cluster with this ID or name, and create a clone that has all of its "
		"current users and keys"},
    [OPT_SOURCE_BACKUP_ID] = {.name = "source-backup-id",
	.complete = complete_backups,
	.type = OPTION_STRING,
	.help = "Create the cluster from the backup with this ID or ARN, including the backup's "
		"users and keys"},
    [OPT_REGION] = {.name = "region",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "the source's Region with --clone-of, otherwise the Region that the AWS CLI would use",
	.help = "The Region in which to create the cluster"},
    [OPT_ADMIN_PASSWORD] = {.name = "admin-password",
	.type = OPTION_SECRET,
	.metavar = "PASSWORD",
	.help = "The password for the first admin. If you omit this option, the command uses "
		"LOCALHSM_ADMIN_PASSWORD or prompts you. You don't need a password to create a "
		"clone"},
    [OPT_CRYPTO_USER] = {.name = "crypto-user",
	.type = OPTION_SECRET,
	.flags = OPTION_REPEATS,
	.metavar = "NAME:PASSWORD",
	.help = "Also create a crypto user with this name and password. Repeat the option to "
		"create more users"},
    [OPT_ADMINS] = {.name = "admins",
	.type = OPTION_U64,
	.metavar = "NUMBER",
	.min = 1,
	.max = 32,
	.help = "Create this many admins, all with the same password, and register a signing key "
		"for each admin"},
    [OPT_QUORUM] = {.name = "quorum",
	.type = OPTION_U64,
	.metavar = "NUMBER",
	.min = QUORUM_OFF,
	.max = QUORUM_MAX,
	.help = "The number of admins who must approve a change. Requires --admins"},
    [OPT_PARTITIONS] = {.name = "partitions",
	.type = OPTION_U64,
	.metavar = "NUMBER",
	.max = LUNA_PARTITIONS_MAX,
	.default_text = "1",
	.help = "The number of partitions on each Luna appliance"},
    [OPT_PARTITION_PASSWORD] = {.name = "partition-password",
	.type = OPTION_SECRET,
	.metavar = "PASSWORD",
	.default_text = "the admin password",
	.help = "The password (PIN) for the Luna partitions"},
    [OPT_DOMAIN] = {.name = "domain",
	.type = OPTION_SECRET,
	.default_text = UP_LUNA_DOMAIN,
	.help =
	    "The cloning domain, a secret that Luna partitions must share to copy keys to each "
	    "other"},
};

/* Either a cluster and its configuration, or appliances. */
static const struct reply_node answer = OBJECT_OF({
    OPTIONAL_STRING("cluster-id"),
    OPTIONAL_STRING("hsm-type"),
    OPTIONAL_STRING("mode"),
    OPTIONAL_STRING("state"),
    {"hsms", REPLY_ARRAY, REPLY_OPTIONAL, &status_hsm_reply, 1},
    OPTIONAL_STRING("name"),
    OPTIONAL_STRING("source-backup-id"),
    OPTIONAL_STRING("user-keys"),
    OPTIONAL_STRING("config"),
    {"appliances", REPLY_ARRAY, REPLY_OPTIONAL, &status_appliance_reply, 1},
});

static void show(
    struct reply *reply, const struct cluster_view *cluster, const char *name, const char *home, const char *config)
{
	char keys[PATH_MAX];

	reply_object(reply, NULL);
	status_write_cluster(reply_members(reply), cluster);
	if (name)
		reply_string(reply, "name", name);
	if (cluster->source_backup_id[0] != '\0')
		reply_string(reply, "source-backup-id", cluster->source_backup_id);
	if (home && snprintf(keys, sizeof(keys), "%s/" KEY_FILES_DIRECTORY, home) > 0)
		reply_string(reply, "user-keys", keys);
	reply_string(reply, "config", config);
	reply_end(reply);
}

/* From the option, else the environment, else the terminal; checked before anything is made. */
static int take_password(struct command_context *context, const struct args *args,
    struct secret *password, struct error *err)
{
	struct app *app = context->app;
	const struct secret *given = args_secret(args, OPT_ADMIN_PASSWORD);
	int rc;

	if (!given && app->admin_password.len > 0)
		given = &app->admin_password;
	if (!given) {
		context_hint(
		    context, up_is_luna(args)
				 ? "Choose a password for the HSM Administrator"
				 : "Choose a password for the first admin, whose username is "
				   "'admin'. The password must have " PASSWORD_TEXT
				   " and can't contain a colon");
		rc = context_ask_password(context, true, "--admin-password", password, err);
	} else {
		rc = secret_copy(password, given) == 0 ? 0 : error_raise(err, ERR_MEMORY);
	}
	if (rc != 0)
		return rc;
	return up_is_luna(args) ? luna_pin_check(password, err)
				: user_password_check(password, err);
}

/* The estate is made only when the configuration has room for the cluster. */
static int open_lab(struct app *app, const char *region, struct lab *lab, struct error *err)
{
	int rc = lab_check_config(app->host.config, err);

	if (rc == 0)
		rc = host_open_estate(&app->host, true, err);
	*lab = app_lab(app);
	return rc == 0 ? estate_in_region(app->host.estate, region, &lab->estate, err) : rc;
}

/* Prints the warnings about a new cluster, followed by a summary and the next steps. */
static void conclude(struct command_context *context, const struct lab *lab,
    const struct lab_cluster_request *request, const struct cluster_view *cluster, size_t before)
{
	const char *region = estate_chosen_region(lab->estate);
	struct cluster_choice source;
	const bool is_clone = up_clone_find_source(lab->estate, cluster, &source);

	advise_several(context, lab->estate, lab->config, before);
	leftover_report(context, context->app, lab->estate, NULL);
	if (request->quorum > QUORUM_OFF && request->quorum == request->admins)
		context_warn_after(context,
		    "The quorum requires approval from every admin. If one admin loses access, the "
		    "quorum can't be met, and nobody can administer the cluster. AWS recommends at "
		    "least one more admin than the quorum value");
	if (is_clone) {
		up_clone_warn_of_differences(
		    context, lab->estate, source.id, cluster, request->source_cluster_id != NULL);
		context_summarize(context, "Created %s in %s with %zu %s, as a clone of %s.",
		    cluster->cluster_id, region, COUNTED(cluster->n_hsms, "HSM"), source.id);
	} else {
		context_summarize(context, "Created %s in %s with %zu %s.",
		    cluster->cluster_id, region, COUNTED(cluster->n_hsms, "HSM"));
	}
	advise_beginning(context, lab->config, cluster, cluster->source_backup_id[0] == '\0');
	if (request->name && advice_count_clusters(lab->config) > 1)
		advise_variables(context);
	if (request->admins > 0)
		context_hint_after(context, "To sign a token with the admins' keys, keep its "
					    "session open and run 'localhsm approve <FILE>'");
}

static int explain_failure(
    const struct lab_cluster_request *request, const char *region, struct error *err)
{
	if (err->code == ERR_INTERRUPTED)
		return error_raise(err, ERR_LAB, "Interrupted. No cluster was created");
	if (error_class_of(err->code) != CLASS_API)
		return (int)err->code;
	/* The user didn't call an AWS operation, so don't report an AWS exception. */
	if (request->source_cluster_id)
		return error_raisef(err, ERR_LAB, "Can't clone cluster %s. %s",
		    request->source_cluster_id, err->text);
	if (err->code == ERR_API_NOT_FOUND && request->source_backup_id)
		return error_raisef(err, ERR_LAB,
		    "%s Run 'localhsm cloudhsmv2 describe-backups --region %s' to list the "
		    "available backups, or use --clone-of to clone a cluster",
		    err->text, region);
	return error_raise(err, ERR_LAB, err->text);
}

static int make(struct command_context *context, const struct args *args,
    struct lab_cluster_request request, const char *region, struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	struct cluster_choice source;
	struct cluster_view cluster;
	struct lab lab = {.estate = NULL};
	size_t before = 0;
	int rc = app_edit_config(app, err);

	if (rc == 0 && args_has(args, OPT_CLONE_OF))
		rc = host_open_estate(&app->host, false, err);
	if (rc == 0 && args_has(args, OPT_CLONE_OF))
		rc = estate_finish_pending(app->host.estate, err);
	if (rc == 0 && args_has(args, OPT_CLONE_OF))
		rc = up_clone_prepare(app->host.estate, args, &source, &request, &region, err);
	if (rc == 0) {
		before = advice_count_clusters(app->host.config);
		rc = open_lab(app, region, &lab, err);
	}
	if (rc == 0)
		rc = estate_finish_pending(lab.estate, err);
	if (rc == 0 && request.name)
		rc = estate_check_name_is_free(lab.estate, request.name, err);
	if (rc == 0)
		rc = lab_make_cluster(&lab, &request, &cluster, err);
	if (rc != 0)
		return explain_failure(&request, region, err);
	show(reply, &cluster, request.name, request.admins > 0 ? lab.home : NULL,
	    config_path(app->host.config));
	conclude(context, &lab, &request, &cluster, before);
	cluster_view_done(&cluster);
	return 0;
}

static int check(const struct args *args, struct error *err)
{
	const unsigned quorum = (unsigned)args_number(args, OPT_QUORUM, QUORUM_OFF);
	const unsigned source = args_has(args, OPT_CLONE_OF) ? OPT_CLONE_OF : OPT_SOURCE_BACKUP_ID;

	if (args_has(args, OPT_CLONE_OF) && args_has(args, OPT_SOURCE_BACKUP_ID))
		return error_raise(err, ERR_USAGE,
		    "the argument '--clone-of' cannot be used with '--source-backup-id'");
	if (args_has(args, OPT_NAME) && !cluster_name_is_plain(args_text(args, OPT_NAME)))
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--name <NAME>': the name must be 1 to %d letters, "
		    "digits, underscores, or hyphens",
		    args_text(args, OPT_NAME), CLUSTER_NAME_MAX);
	for (unsigned i = OPT_CRYPTO_USER; i <= OPT_QUORUM; i++) {
		if (args_has(args, i) && up_is_luna(args))
			return error_raisef(err, ERR_USAGE,
			    "the argument '--%s' cannot be used with '--hsm-type luna', because a "
			    "Luna appliance has partitions instead of users",
			    options[i].name);
		if (args_has(args, i) && args_has(args, source))
			return error_raisef(err, ERR_USAGE,
			    "the argument '--%s' cannot be used with '--%s', because "
			    "the cluster gets its users from the backup. To add users, log in as "
			    "one of the cluster's admins",
			    options[i].name, options[source].name);
	}
	if (quorum > args_number(args, OPT_ADMINS, 1))
		return error_raisef(err, ERR_USAGE,
		    "'--quorum %u' needs at least %u admins. Specify '--admins %u', so that you "
		    "can still reach the quorum if one admin loses access",
		    quorum, quorum, quorum + 1);
	return up_luna_check(args, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct secret password = SECRET_INIT;
	struct up_users users = {.admins = (unsigned)args_number(args, OPT_ADMINS, 0)};
	char *region;
	int type = args_choice(args, OPT_HSM_TYPE), mode = args_choice(args, OPT_MODE);
	struct lab_cluster_request request = {
	    .hsm_type = types[type < 0 ? HSM_TYPE_HSM2M_MEDIUM : type].value,
	    .mode = mode < 0 ? NULL : cluster_mode_name((enum cluster_mode)mode),
	    .source_backup_id = args_text(args, OPT_SOURCE_BACKUP_ID),
	    .hsms = args_number(args, OPT_HSMS, LAB_HSMS_DEFAULT),
	    .password = &password,
	    .name = args_text(args, OPT_NAME),
	    .admins = users.admins,
	    .quorum = (unsigned)args_number(args, OPT_QUORUM, 0),
	};
	int rc = aws_region(args_text(args, OPT_REGION), &region, err);

	if (rc == 0)
		rc = up_users_read(args, OPT_CRYPTO_USER, &users, err);
	request.crypto_users = users.at;
	request.n_crypto_users = users.count;
	if (rc == 0 && !request.source_backup_id && !args_has(args, OPT_CLONE_OF))
		rc = take_password(context, args, &password, err);
	/* Until here Ctrl-C ends the command at once. */
	interrupt_hold(&((struct app *)context->app)->host.ports);
	if (rc == 0 && up_is_luna(args))
		rc = up_luna(context, args, &password, region, reply, err);
	else if (rc == 0)
		rc = make(context, args, request, region, reply, err);
	free(region);
	up_users_advise(context, &password, &users);
	up_users_done(&users);
	secret_done(&password);
	return rc;
}

const struct command command_up = {
    .path = "up",
    .summary = "Create or clone a cluster that is ready to use",
    .description =
	"Creates a simulated cluster with a first admin named 'admin', and adds it to the client "
	"configuration, so that you can use it immediately with cloudhsm-cli. If you don't have an "
	"estate (a simulated AWS account) yet, the command creates one. If a step fails or you "
	"interrupt the command, no cluster is created and the configuration is unchanged.\n\n"
	"With --clone-of, the command backs up an existing cluster, and creates a clone from that "
	"backup. The clone has all of the source's current users and keys. You can later copy "
	"keys between the two clusters with 'cloudhsm-cli key replicate'.\n\n"
	"If the configuration contains more than one cluster, you must pass --cluster-id to "
	"cloudhsm-cli commands. If you name your clusters, 'localhsm env' provides their IDs as "
	"shell variables.",
    .details =
	"## New clusters and clones\n\n"
	"For a new cluster, the command creates the cluster and its HSMs, generates a "
	"certificate authority (CA), and signs the cluster certificate. It then initializes and "
	"activates the cluster. The CA certificate is saved in the client's etc directory. The "
	"CA's private key is discarded. If you need that key, create the cluster with 'localhsm "
	"cloudhsmv2' and openssl instead.\n\n"
	"A clone doesn't need to be initialized or activated, because it has the same users, "
	"keys, and CA as its source. As on AWS, a clone must have the source's mode, and can't "
	"have an older HSM type. For a clone in another Region, --clone-of copies the backup to "
	"that Region. AWS has no operation that creates a backup on request, so on AWS you must "
	"add an HSM or wait for the daily backup. With --source-backup-id, the command warns if "
	"the source has changed since the backup was taken.\n\n"
	"## Users and quorums\n\n"
	"The value of --crypto-user has the form NAME:PASSWORD, like the CLOUDHSM_PIN "
	"environment variable. You can't create users together with a clone or a Luna "
	"appliance.\n\n"
	"The --admins option creates admins named admin, admin2, and so on. The --quorum option "
	"sets the same quorum value for all quorum services. The 'user-keys' output field shows "
	"the directory that contains the admins' signing keys. Each key is saved as "
	"CLUSTER_ID/USERNAME.pem, and 'localhsm approve' uses these files automatically. These "
	"key files aren't encrypted. For what happens to them in a snapshot or after you delete "
	"the cluster, see FILES in localhsm-estate(5).\n\n"
	"## Luna appliances\n\n"
	"With --hsm-type luna, the command creates CloudHSM Classic appliances instead of a "
	"cluster. By default, it creates one appliance in NON_FIPS mode. Each appliance is "
	"initialized with the admin password. Its partitions are named partition1, partition2, "
	"and so on, and appear as slots in the ckdemo and cmu tools.",
    OPTIONS(options),
    EXAMPLES({
	{"Create a FIPS-mode cluster with two hsm2m.medium HSMs", "up --admin-password Passw0rd!"},
	{"Create a cluster named staging", "up --admin-password Passw0rd! --name staging"},
	{"Create a cluster with a crypto user",
	    "up --admin-password Passw0rd! --crypto-user alice:Passw0rd!"},
	{"Create a cluster in which two of three admins must approve changes",
	    "up --admin-password Passw0rd! --admins 3 --quorum 2"},
	{"Create an hsm1.medium cluster to use as the source of a rehearsal",
	    "up --hsm-type hsm1.medium --admin-password Passw0rd!"},
	{"Clone a cluster, given its ID or name", "up --clone-of <CLUSTER_ID> --name green"},
	{"Clone a cluster from one of its backups", "up --source-backup-id <BACKUP_ID>"},
	{"Create a Luna appliance with one partition",
	    "up --hsm-type luna --admin-password Passw0rd!"},
    }),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .check = check,
    .progress = "Creating the cluster",
    /* Needs nothing beforehand: the configuration is kept from others, and the estate made, when
     * nobody is waited for any more and the password is known to be good. */
    .run = run,
};
