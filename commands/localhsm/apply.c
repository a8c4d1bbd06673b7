/* apply: an estate as a file declares it. */
#include "commands/localhsm/apply.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/advice.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "lab/apply.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum option { OPT_FILE };

static const struct option_spec options[] = {
    [OPT_FILE] =
	{
	    .type = OPTION_PATH,
	    .metavar = "FILE",
	    .help = "JSON file that declares the estate, or - for standard input",
	    .flags = OPTION_POSITIONAL | OPTION_REQUIRED,
	},
};

static const struct example examples[] = {
    {"Create the missing parts of a declared estate", "apply estate.json"},
};

static const struct reply_node cluster_fields[] = {
    {.name = "name", .type = REPLY_STRING},
    {.name = "cluster-id", .type = REPLY_STRING},
};

static const struct reply_node cluster_node = OBJECT_NODE("", cluster_fields);

static const struct reply_node item_fields[] = {
    OPTIONAL_STRING("cluster"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "name", .type = REPLY_STRING},
    {.name = "action", .type = REPLY_STRING},
};

static const struct reply_node item_node = OBJECT_NODE("", item_fields);

static const struct reply_node key_store_fields[] = {
    {.name = "name", .type = REPLY_STRING},
    {.name = "key-store-id", .type = REPLY_STRING},
};

static const struct reply_node key_store_node = OBJECT_NODE("", key_store_fields);

static const struct reply_node kms_key_fields[] = {
    OPTIONAL_STRING("alias"),
    {.name = "key-id", .type = REPLY_STRING},
    {.name = "arn", .type = REPLY_STRING},
};

static const struct reply_node kms_key_node = OBJECT_NODE("", kms_key_fields);

static const struct reply_node kms_fields[] = {
    LIST_NODE("key-stores", &key_store_node),
    LIST_NODE("keys", &kms_key_node),
};

static const struct reply_node members[] = {
    {.name = "created", .type = REPLY_NUMBER},
    {.name = "changed", .type = REPLY_NUMBER},
    {.name = "unchanged", .type = REPLY_NUMBER},
    LIST_NODE("clusters", &cluster_node),
    {"kms", REPLY_OBJECT, REPLY_OPTIONAL, kms_fields, ARRAY_LENGTH(kms_fields)},
    LIST_NODE("items", &item_node),
    {.name = "config", .type = REPLY_STRING},
};

static const struct reply_node answer = OBJECT_NODE("", members);

static const char *const actions[] = {
    [LAB_UNCHANGED] = "unchanged",
    [LAB_CREATED] = "created",
    [LAB_CHANGED] = "changed",
    [LAB_REMADE] = "remade",
    [LAB_UNTRIED] = "untried",
};

static const char *const kinds[] = {
    [LAB_CLUSTER] = "cluster",
    [LAB_USER] = "user",
    [LAB_KEY] = "key",
    [LAB_KEY_PAIR] = "key-pair",
    [LAB_QUORUM_VALUE] = "quorum-value",
    [LAB_KEY_STORE] = "key-store",
    [LAB_KMS_KEY] = "kms-key",
    [LAB_SUBNET] = "subnet",
    [LAB_SECURITY_GROUP] = "security-group",
};

static void show_kms(struct reply *reply, const struct lab_report *report)
{
	reply_object(reply, "kms");
	reply_array(reply, "key-stores");
	for (size_t i = 0; i < report->n_key_stores; i++) {
		reply_object(reply, NULL);
		reply_string(reply, "name", report->key_stores[i].name);
		reply_string(reply, "key-store-id", report->key_stores[i].id);
		reply_end(reply);
	}
	reply_end(reply);
	reply_array(reply, "keys");
	for (size_t i = 0; i < report->n_kms_keys; i++) {
		reply_object(reply, NULL);
		if (report->kms_keys[i].alias)
			reply_string(reply, "alias", report->kms_keys[i].alias);
		reply_string(reply, "key-id", report->kms_keys[i].id);
		reply_string(reply, "arn", report->kms_keys[i].arn);
		reply_end(reply);
	}
	reply_end(reply);
	reply_end(reply);
}

static void show(struct reply *reply, const struct lab_report *report, const char *config)
{
	reply_object(reply, NULL);
	reply_number(reply, "created", report->created);
	reply_number(reply, "changed", report->changed);
	reply_number(reply, "unchanged", report->unchanged);
	reply_array(reply, "clusters");
	for (size_t i = 0; i < report->n_clusters; i++) {
		reply_object(reply, NULL);
		reply_string(reply, "name", report->clusters[i].name);
		reply_string(reply, "cluster-id", report->clusters[i].cluster_id);
		reply_end(reply);
	}
	reply_end(reply);
	if (report->kms_keys)
		show_kms(reply, report);
	reply_array(reply, "items");
	for (size_t i = 0; i < report->n_items; i++) {
		reply_object(reply, NULL);
		if (report->items[i].cluster)
			reply_string(reply, "cluster", report->items[i].cluster);
		reply_string(reply, "kind", kinds[report->items[i].kind]);
		reply_string(reply, "name", report->items[i].name);
		reply_string(reply, "action", actions[report->items[i].action]);
		reply_end(reply);
	}
	reply_end(reply);
	reply_string(reply, "config", config);
	reply_end(reply);
}

/* Nothing was made or changed. */
static int tell_refusal(const char *path, struct error *err)
{
	if (error_is_fault(err->code))
		return (int)err->code;
	error_prefix(err, path);
	if (err->code == ERR_INTERRUPTED)
		error_append(err, "{unchanged}");
	return error_recode(err, ERR_LAB);
}

/* What was made before the failure stays, and the user has to know. */
static int tell_failure(const char *path, const struct lab_report *report, struct error *err)
{
	struct error reason = *err;
	char removed[48] = "";

	if (report->created + report->changed + report->removed == 0)
		return tell_refusal(path, err);
	/* It was true of the last step. */
	error_after_change(&reason);
	if (report->removed > 0)
		(void)snprintf(
		    removed, sizeof(removed), ", %zu unfinished removed", report->removed);
	error_raisef(err, ERR_LAB, "%s: %s%sWhat was done before stays: %zu created, %zu changed%s",
	    path, reason.text, error_joint(&reason), report->created, report->changed, removed);
	error_advise(err, "Run the command again to have the rest made. ");
	error_add_hint_of(err, &reason);
	return ERR_LAB;
}

static int carry_out(struct app *app, const char *path, struct lab_plan *plan, struct reply *reply,
    struct error *err)
{
	const struct lab lab = app_lab(app);
	struct lab_report report = LAB_REPORT_INIT;
	int rc = lab_apply(&lab, plan, &report, err);

	if (rc != 0)
		rc = tell_failure(path, &report, err);
	else if (reply)
		show(reply, &report, config_path(app->host.config));
	lab_report_done(&report);
	return rc;
}

int apply_file(
    struct command_context *context, const char *path, struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	struct lab_plan *plan = NULL;
	size_t before = 0;
	int rc = lab_plan_read(path, getenv, &plan, err);

	/* Until here Ctrl-C ends the command at once. */
	interrupt_hold(&app->host.ports);
	if (rc == 0)
		rc = app_edit_config(app, err);
	if (rc == 0) {
		before = advice_count_clusters(app->host.config);
		rc = host_open_estate(&app->host, true, err);
	}
	if (rc == 0)
		rc = carry_out(app, lab_plan_name(path), plan, reply, err);
	if (rc == 0 && reply)
		advise_several(context, app->host.estate, app->host.config, before);
	lab_plan_free(plan);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return apply_file(context, args_text(args, OPT_FILE), reply, err);
}

const struct command command_apply = {
    .path = "apply",
    .summary = "Create clusters, users and keys from a JSON file",
    .description =
	"Creates the clusters, users and keys that a JSON file declares, if they do not exist "
	"yet: a second run changes nothing. Anything that the file does not mention is left "
	"alone. The answer says for each item whether it was created, changed or unchanged.\n\n"
	"A cluster is identified by its Name tag, a user by the username, a key by its label, "
	"class and owner.\n\n"
	"A new cluster is created as by localhsm up, with hsm-type, mode, hsms and "
	"admin-password. If it names another cluster of the file as its source, it is made "
	"from the newest backup of that cluster. Users and keys that the file declares for "
	"both are then replicated, and the keys get the attributes that the file gives them "
	"here. A key that cannot be a copy of the source's key is refused. quorum-values are "
	"set after everything else, the value that guards the others last.\n\n"
	"To import a known key instead of generating one, specify its material, material-env, or "
	"material-file. To let PKCS #11 applications store certificates in a cluster, set "
	"certificate-storage to true. See localhsm-estate(5).\n\n"
	"If quorum is true, a user is registered to approve. mfa, or admin-mfa, adds a second "
	"factor. Raising a quorum value registers the admins. Their keys are kept as by up. A "
	"change that needs approval is refused. See quorum.example.json.\n\n"
	"These are changed in place: the password of a user (a login tests the old one), "
	"attributes of a key, and quorum values. HSMs are added, and keys are shared. HSM "
	"type, mode, role, key type and key size cannot be changed, and leaving a user out "
	"does not unshare a key. The password of a user with a second factor is tested only "
	"if its key is kept. Otherwise the answer says untried, which counts as unchanged.\n\n"
	"If a cluster of that name exists but was never activated, it is deleted and made "
	"again: the answer says remade, and counts it as created. A cluster that this client "
	"host's configuration lacks is added there, which counts as changed.\n\n"
	"The networks field declares the VPCs, subnets, and security groups that new clusters use. "
	"The kms field declares KMS keys and key stores, and the output includes their IDs. A file "
	"with either field doesn't need any clusters. localhsm-estate(5) describes both fields, and "
	"network.example.json and kms.example.json are examples.\n\n"
	"A mistake in the file stops the command before it changes anything, and the error gives "
	"the line and member: line 12, clusters[0].users[2].role. The same goes for differences "
	"that cannot be changed, more clusters or HSMs than the quotas allow, and more users or "
	"keys than an HSM holds. If an HSM refuses something later, the earlier changes are kept, "
	"and the error counts them. If you interrupt the command, it stops after the current step. "
	"Run it again to finish.\n\n"
	"The directory share/localhsm of the installation has an example, estate.example.json, and "
	"a JSON Schema (draft 2020-12) for editors and validators, estate.schema.json. Members "
	"have the names that cloudhsm-cli prints. Instead of a password, the file can name the "
	"environment variable that holds it, with password-env or admin-password-env. The file can "
	"be up to 1 MiB, in UTF-8 or UTF-16, and can be a pipe. With - as FILE it is read from "
	"standard input, which must not be a terminal. Paths in it are always relative to the "
	"working directory.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .progress = "Looking at what is there",
    /* Needs nothing beforehand: the file is looked at before anything is opened. */
    .flags = COMMAND_PRIVATE_INPUT,
    .run = run,
};
