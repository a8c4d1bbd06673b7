/* Implements 'localhsm doctor', which diagnoses this host's client setup and suggests repairs. */
#include "lab/doctor.h"

#include "base/plural.h"
#include "base/text.h"
#include "cli/reply.h"
#include "commands/common/credentials.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "commands/localhsm/output.h"
#include "lab/verdict.h"
#include "localhsm/server.h"

#include <stdio.h>
#include <stdlib.h>

enum option { OPT_OUTPUT, OPT_SAVE };

static const struct option_choice formats[] = {FORMATS_BASIC, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_OUTPUT] = OUTPUT_OPTION(formats), [OPT_SAVE] = SAVE_OPTION(".xml (JUnit)")};

static const struct reply_node check_node = OBJECT_OF({
    {.name = "check", .type = REPLY_STRING},
    {.name = "result", .type = REPLY_STRING},
    {.name = "message", .type = REPLY_STRING},
    OPTIONAL_STRING("command"),
});

static const struct reply_node answer = OBJECT_OF({
    VERDICT_FIELDS,
    {.name = "healthy", .type = REPLY_BOOL},
    LIST_NODE("checks", &check_node),
    {.name = "verdict", .type = REPLY_STRING},
});

static int open_estate(void *context, struct estate **estate, struct error *err)
{
	struct host *host = context;
	const int rc = host_open_estate(host, false, err);

	*estate = host->estate;
	return rc;
}

static void find_directories(struct host *host, struct doctor_host *info)
{
	char sdk[] = DOCTOR_SDK_DIRECTORY;

	if (host_find(host, HOME_READ, &info->home_error) == 0) {
		info->home = host->home;
		info->is_own_client = home_is_own(&host->home);
		info->is_aws_client = home_has_real_sdk(&host->home);
	}
	info->has_aws_sdk = home_has_real_sdk(&(struct home){.client = sdk});
	if (!host_program_directory(info->programs))
		info->programs[0] = '\0';
}

static void read_login(struct doctor_login *login, struct credentials *credentials)
{
	const char *pin = getenv(login->pin_variable);

	login->has_pin = pin && pin[0] != '\0';
	login->names_admin = pin && starts_with(pin, "admin:");
	if (credentials_take(
		login->role_variable, login->pin_variable, credentials, &login->error) != 0)
		return;
	login->role = credentials->role;
	login->username = credentials->username;
	login->password = secret_text(&credentials->password);
}

static int examine(struct host *host, struct diagnosis *diagnosis, struct error *err)
{
	struct doctor_host info = {
	    .logins = {{"CLOUDHSM_ROLE", "CLOUDHSM_PIN", .role = ROLE_NONE},
		{"DESTINATION_CLOUDHSM_ROLE", "DESTINATION_CLOUDHSM_PIN", .role = ROLE_NONE}},
	    .ports = &host->ports,
	    .variable = getenv,
	    .each_profile_line = aws_settings_each_line,
	    .complete = home_complete,
	    .open_estate = open_estate,
	    .context = host,
	};
	struct credentials credentials[] = {CREDENTIALS_INIT, CREDENTIALS_INIT};
	struct aws_settings settings = {.region = NULL};
	int rc;

	find_directories(host, &info);
	for (size_t i = 0; i < ARRAY_LENGTH(credentials); i++)
		read_login(&info.logins[i], &credentials[i]);
	if (aws_settings_read(NULL, &settings, &info.profile_error) == 0)
		aws_settings_done(&settings);
	(void)server_check_library(&info.server_error);
	rc = doctor_examine(&info, diagnosis, err);
	for (size_t i = 0; i < ARRAY_LENGTH(credentials); i++)
		credentials_done(&credentials[i]);
	if (!diagnosis->has_estate)
		host_reset(host);
	return rc;
}

static void show_json(
    const struct diagnosis *diagnosis, bool is_healthy, const char *verdict, struct reply *reply)
{
	verdict_write_json(reply_members(reply), is_healthy, verdict);
	reply_bool(reply, "healthy", is_healthy);
	reply_array(reply, "checks");
	for (size_t i = 0; i < diagnosis->n_findings; i++) {
		const struct doctor_finding *finding = &diagnosis->findings[i];

		reply_object(reply, NULL);
		reply_string(reply, "check", finding->check);
		reply_string(reply, "result", doctor_result_name(finding->result));
		reply_string(reply, "message", finding->message);
		if (finding->command[0] != '\0')
			reply_string(reply, "command", finding->command);
		reply_end(reply);
	}
	reply_end(reply);
	reply_string(reply, "verdict", verdict);
}

static void show_text(struct host *host, const struct diagnosis *diagnosis, const char *verdict,
    struct output *output)
{
	output_name_clusters(output, host->estate);
	doctor_write_text(&output->text, diagnosis, verdict, output->medium);
}

static void summarize(const size_t counts[DOCTOR_RESULTS], char *text, size_t size)
{
	const size_t broken = counts[DOCTOR_BROKEN], warnings = counts[DOCTOR_WARNING];

	if (broken > 0 && warnings > 0)
		(void)snprintf(text, size, "Failed with %zu %s and %zu %s.",
		    COUNTED(broken, "broken check"), COUNTED(warnings, "warning"));
	else if (broken > 0)
		(void)snprintf(text, size, "Failed with %zu %s.", COUNTED(broken, "broken check"));
	else if (warnings > 0)
		(void)snprintf(text, size, "Passed with %zu %s.", COUNTED(warnings, "warning"));
	else
		(void)snprintf(text, size, "Passed with no warnings.");
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct diagnosis diagnosis;
	const int rc = examine(&app->host, &diagnosis, err);
	const size_t *counts = diagnosis.counts;
	const bool is_healthy = counts[DOCTOR_BROKEN] == 0;
	struct output output;
	char verdict[128];

	if (rc != 0) {
		diagnosis_done(&diagnosis);
		return rc;
	}
	summarize(counts, verdict, sizeof(verdict));
	context_set_status(context, is_healthy ? 0 : 1);
	output = output_begin(args, reply);
	do {
		if (output.format == OUTPUT_JSON)
			show_json(&diagnosis, is_healthy, verdict, reply);
		else if (output.format == OUTPUT_JUNIT)
			doctor_write_junit(&output.text, &diagnosis, verdict, output.milliseconds);
		else
			show_text(&app->host, &diagnosis, verdict, &output);
	} while (output_next(&output, context));
	output_end(&output, reply);
	diagnosis_done(&diagnosis);
	return 0;
}

const struct command command_doctor = {
    .path = "doctor",
    .summary = "Diagnose problems with this host's client setup",
    .description =
	"Checks whether the programs and libraries on this host can use your simulated clusters, "
	"and shows how to fix any problems. Run it as the user who has the problem, with the same "
	"environment variables. To find problems in the clusters themselves, use 'localhsm "
	"check'.\n\n"
	"The command first checks that you can read and write the files that store your simulated "
	"clusters. For cloudhsm-cli and each library, it checks the configuration file, the CA "
	"certificate, the log file, and the connection to each configured cluster. It also checks "
	"the credentials in environment variables and your OpenSSL configuration, but it doesn't "
	"load the OpenSSL modules or the JCE provider.\n\n"
	"The result of each check is 'ok', 'skipped', 'warning', or 'broken'. The result 'broken' "
	"means that the check failed. The exit status is 1 if any check fails, and 0 otherwise.",
    .details =
	"The command warns you if the libmicrohttpd library is missing, because 'localhsm serve' "
	"and 'localhsm run' need that library. It also warns you if this host has AWS's Client "
	"SDK or real AWS credentials, because commands might then reach AWS by mistake.\n\n"
	"The check named 'algorithms' reports whether this build lacks ML-DSA or Ed25519ph, which "
	"need a recent version of OpenSSL. Its result is 'ok' either way, because the other "
	"algorithms still work. The check doesn't cover the OpenSSL provider, which uses the "
	"application's OpenSSL library, or a JAR file from another build.\n\n"
	"The check named 'isolation' reports whether 'localhsm run' can block network access. Its "
	"result is 'skipped' on a system that doesn't allow namespaces, and the message says if "
	"'localhsm run' then needs --network.\n\n"
	"The check named 'maven' compares the JCE provider in ~/.m2/repository with the installed "
	"JAR file, because Maven keeps its cached copy when you upgrade localhsm.\n\n"
	"The results include the critical findings and warnings that 'localhsm check' reports for "
	"each configured cluster. Each critical finding counts as a failed check. Text output "
	"reduces a cluster's findings to one line, except for those that explain why a client on "
	"this host can't use the cluster. JSON and JUnit output list each finding, but combine "
	"more than three findings of the same type into one entry. On a terminal, failed checks "
	"are printed last. If a check passes, long paths in its result are shortened to fit the "
	"terminal.\n\n"
	"For each warning or failure, and for each library that lacks a configuration, the output "
	"includes a repair command that you can paste into bash or zsh. Read the command before "
	"you run it, and replace placeholders such as "
	"<FILE>. Several checks can fail for the same reason, so fix the first problem and then "
	"run 'localhsm doctor' again.\n\n"
	"If the command can't tell which cluster a client should use, the finding lists the "
	"candidates, and the repair has a placeholder for your choice. Some repairs of a file that "
	"lists several clusters need jq, because the configure tools can't change one entry "
	"without losing its settings.\n\n"
	"'localhsm doctor' doesn't create an estate, write logs, log in, or print secrets. It "
	"uses the network only if your estate is stored in a PostgreSQL database. Like every "
	"localhsm command, 'localhsm doctor' first completes any simulated operations that are "
	"due to finish. For example, a simulated HSM that you created earlier might become "
	"active. If an older version of localhsm created your local estate, the command upgrades "
	"it to the current format.",
    OPTIONS(options),
    EXAMPLES({
	{"Check this host's setup", "doctor"},
	{"Print one line per check, for example in a CI log", "doctor --output text"},
    }),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Checking this host",
    .run = run,
};
