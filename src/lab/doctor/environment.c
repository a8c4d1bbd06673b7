/* What on this host leads to the real service. No secret is reported. */
#include "base/text.h"
#include "lab/doctor/checks.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define PROFILE_SIZE 128

static void repair_path(struct doctor *doctor)
{
	doctor_export(doctor, "PATH", doctor->host->programs);
	doctor_append(doctor, ":\"$PATH\"");
}

static void check_sdk(struct doctor *doctor)
{
	const struct home *home = &doctor->host->home;
	char found[PATH_MAX];

	if (doctor->host->is_aws_client) {
		doctor_report(doctor, "aws-sdk", DOCTOR_WARNING,
		    "The client host %s belongs to AWS's Client SDK", home->client);
		doctor_export(doctor, "LOCALHSM_CLIENT", home->own);
	} else if (doctor_find_program(doctor, "cloudhsm-cli", found) &&
		   !doctor_is_sibling(doctor, found)) {
		doctor_report(doctor, "aws-sdk", DOCTOR_WARNING,
		    "The cloudhsm-cli on the PATH is %s. It is not of this installation, and may "
		    "be AWS's",
		    found);
		repair_path(doctor);
	} else if (doctor->host->has_aws_sdk) {
		doctor_report(doctor, "aws-sdk", DOCTOR_WARNING,
		    "AWS's Client SDK is in " DOCTOR_SDK_DIRECTORY
		    ". Scripts and applications that name that directory reach real clusters");
		repair_path(doctor);
	} else {
		doctor_report(doctor, "aws-sdk", DOCTOR_OK,
		    "AWS's Client SDK is not in " DOCTOR_SDK_DIRECTORY " or on the PATH");
	}
}

struct profiles {
	char name[PROFILE_SIZE]; /* of one with credentials; the selected one comes first */
};

static bool is_credential(const char *name, const char *value)
{
	static const char *const sources[] = {
	    "credential_process", "role_arn", "sso_session", "sso_start_url"};

	if (text_is_among_any_case(name, sources, ARRAY_LENGTH(sources)))
		return true;
	return strcasecmp(name, "aws_access_key_id") == 0 && value &&
	       strcmp(value, AWS_DUMMY_KEY) != 0;
}

static void note_profile(void *context, const struct aws_profile_line *line)
{
	struct profiles *profiles = context;

	if (line->name && is_credential(line->name, line->value) &&
	    (profiles->name[0] == '\0' || line->is_selected))
		(void)snprintf(profiles->name, sizeof(profiles->name), "%s", line->profile);
}

static void check_profiles(struct doctor *doctor)
{
	const char *key = doctor_variable(doctor, "AWS_ACCESS_KEY_ID");
	struct profiles profiles = {""};
	struct error error = doctor->host->profile_error;

	if (error.code != ERR_OK ||
	    doctor->host->each_profile_line(note_profile, &profiles, &error) != 0)
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING, "%s", error.text);
	else if (key && is_credential("aws_access_key_id", key))
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING,
		    "AWS_ACCESS_KEY_ID is set. Without an endpoint, AWS's tools call the real "
		    "service");
	else if (profiles.name[0] != '\0')
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING,
		    "The AWS profile %s has credentials. Without an endpoint, AWS's tools call the "
		    "real service",
		    profiles.name);
	else
		doctor_report(doctor, "aws-profile", DOCTOR_OK,
		    "The AWS profiles and variables have no credentials");
	if (error.code != ERR_OK || profiles.name[0] != '\0' ||
	    (key && is_credential("aws_access_key_id", key)))
		doctor_append(doctor,
		    "unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY "
		    "AWS_SESSION_TOKEN && export AWS_CONFIG_FILE=/dev/null "
		    "AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true");
}

void doctor_check_aws(struct doctor *doctor)
{
	check_sdk(doctor);
	check_profiles(doctor);
}
