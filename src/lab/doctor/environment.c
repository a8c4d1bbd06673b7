/*
 * Checks this host's installed software, and warns about settings that could send requests to AWS.
 * Messages never include secrets.
 */
#include "base/text.h"
#include "lab/doctor/checks.h"
#include "lab/network-guard.h"
#include "localhsm/openssl-features.h"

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
		    "The configuration directory %s belongs to AWS's Client SDK, so localhsm can't "
		    "use it",
		    home->client);
		doctor_export(doctor, "LOCALHSM_CLIENT", home->own);
	} else if (doctor_find_program(doctor, "cloudhsm-cli", found) &&
		   !doctor_is_our_program(doctor, found)) {
		doctor_report(doctor, "aws-sdk", DOCTOR_WARNING,
		    "The first cloudhsm-cli on your PATH is %s. It isn't part of this localhsm "
		    "installation, so it might connect to a real cluster",
		    found);
		repair_path(doctor);
	} else if (doctor->host->has_aws_sdk) {
		doctor_report(doctor, "aws-sdk", DOCTOR_WARNING,
		    "AWS's Client SDK is installed in " DOCTOR_SDK_DIRECTORY
		    ". Scripts and applications that use this directory will connect to real "
		    "clusters");
		repair_path(doctor);
	} else {
		doctor_report(doctor, "aws-sdk", DOCTOR_OK,
		    "AWS's Client SDK is not in " DOCTOR_SDK_DIRECTORY " or on your PATH");
	}
}

static bool is_credential(const char *name, const char *value)
{
	static const char *const sources[] = {
	    "credential_process", "role_arn", "sso_session", "sso_start_url"};

	if (text_is_among_any_case(name, sources, ARRAY_LENGTH(sources)))
		return true;
	return strcasecmp(name, "aws_access_key_id") == 0 && value &&
	       strcmp(value, AWS_DUMMY_KEY) != 0;
}

/* Stores the name of a profile that has credentials, preferably the selected profile. */
static void note_profile(void *context, const struct aws_profile_line *line)
{
	char *profile = context;

	if (line->name && is_credential(line->name, line->value) &&
	    (profile[0] == '\0' || line->is_selected))
		(void)snprintf(profile, PROFILE_SIZE, "%s", line->profile);
}

static void check_profiles(struct doctor *doctor)
{
	const char *key = doctor_variable(doctor, "AWS_ACCESS_KEY_ID");
	const bool has_key = key && is_credential("aws_access_key_id", key);
	char profile[PROFILE_SIZE] = "";
	struct error error = doctor->host->profile_error;

	if (error.code != ERR_OK ||
	    doctor->host->each_profile_line(note_profile, profile, &error) != 0)
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING, "%s", error.text);
	else if (has_key)
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING,
		    "AWS_ACCESS_KEY_ID is set, so the AWS CLI and SDKs will call your real AWS "
		    "account unless you specify a local endpoint");
	else if (profile[0] != '\0')
		doctor_report(doctor, "aws-profile", DOCTOR_WARNING,
		    "The AWS profile %s has credentials, so the AWS CLI and SDKs can call your "
		    "real AWS account unless you specify a local endpoint",
		    profile);
	else
		doctor_report(doctor, "aws-profile", DOCTOR_OK,
		    "No AWS credentials were found in profiles or environment variables");
	if (error.code != ERR_OK || profile[0] != '\0' || has_key)
		doctor_append(doctor,
		    "unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY "
		    "AWS_SESSION_TOKEN && export AWS_CONFIG_FILE=/dev/null "
		    "AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true");
}

/* A missing algorithm is a limit of the build, and not a fault in the setup, so it isn't a warning.
 */
void doctor_check_algorithms(struct doctor *doctor)
{
	const struct openssl_features openssl = openssl_find_features();
	const char *missing[2];
	size_t n_missing = 0;

	if (!openssl.has_ml_dsa)
		missing[n_missing++] = "ML-DSA";
	if (!openssl.has_ed25519ph)
		missing[n_missing++] = "Ed25519ph";
	else if (!openssl.has_ed25519ph_of_digest)
		missing[n_missing++] = "Ed25519ph with a precomputed digest";

	if (n_missing == 0)
		doctor_report(doctor, "algorithms", DOCTOR_OK,
		    "This build uses OpenSSL %s, which supports ML-DSA and Ed25519ph",
		    openssl.version);
	else
		doctor_report(doctor, "algorithms", DOCTOR_OK,
		    "This build uses OpenSSL %s, which lacks %s%s%s. The tarball and the container "
		    "image support every algorithm",
		    openssl.version, missing[0], n_missing > 1 ? " and " : "",
		    n_missing > 1 ? missing[1] : "");
}

void doctor_check_server(struct doctor *doctor)
{
	const struct error *error = &doctor->host->server_error;

	if (error->code == ERR_OK) {
		doctor_report(doctor, "http-server", DOCTOR_OK, "libmicrohttpd is installed");
		return;
	}
	doctor_report(doctor, "http-server", DOCTOR_WARNING,
	    "'localhsm serve' and 'localhsm run' can't start a local AWS API endpoint on this "
	    "host. %s",
	    error->text);
	if (error->cause != CAUSE_NOT_BUILT)
		doctor_install(doctor, "libmicrohttpd12", "libmicrohttpd");
}

/* Most containers have no namespaces, and their users can't change that, so this isn't a warning.
 */
void doctor_check_isolation(struct doctor *doctor)
{
	const int denial = network_probe();
	char path[PATH_MAX];

	if (denial == 0)
		doctor_report(doctor, "isolation", DOCTOR_OK,
		    "'localhsm run' and 'localhsm drill' can block network access");
	else if (network_find_aws_file(path))
		doctor_report(doctor, "isolation", DOCTOR_SKIPPED,
		    "'localhsm run' and 'localhsm drill' refuse to start without --network, "
		    "because "
		    "this system doesn't allow network namespaces (%s), and a command could reach "
		    "your AWS account by using %s. " NETWORK_REMEDY,
		    strerror(denial), path);
	else
		doctor_report(doctor, "isolation", DOCTOR_SKIPPED,
		    "'localhsm run' and 'localhsm drill' can't block network access, "
		    "because this system doesn't allow network namespaces (%s). " NETWORK_REMEDY,
		    strerror(denial));
}

void doctor_check_aws(struct doctor *doctor)
{
	check_sdk(doctor);
	check_profiles(doctor);
}
