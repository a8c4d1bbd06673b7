/* The five configure-* programs: their commands, in the order of their help. */
#include "commands/programs.h"

#include "base/hints.h"
#include "commands/common/annotate.h"
#include "commands/configure/app.h"
#include "localhsm/config.h"

static const struct command *const commands[] = {
    &command_configure, &command_add_cluster, &command_remove_cluster};

/* Client SDK 3 and early releases of 5 had it; runbooks of that time still do. */
static const struct mistake mistakes[] = {
    {.words = "update", .instead = "-a <HSM IP>"},
};

static const struct mistake one_cluster_mistakes[] = {
    {"add-cluster", "--cluster-id <CLUSTER ID>; this library supports only one cluster"},
    {"remove-cluster", "--cluster-id <CLUSTER ID>; this library supports only one cluster"},
};

#define ONE_CLUSTER \
	.mistakes = one_cluster_mistakes, .n_mistakes = ARRAY_LENGTH(one_cluster_mistakes)

static const struct manual_section manual[] = {
    {"ENVIRONMENT",
	"LOCALHSM_CLIENT\tThe client directory, which contains the configuration and logs.\n"
	"LOCALHSM_HOME\tThe directory of the estate in which clusters are looked up. The default "
	"is $XDG_STATE_HOME/localhsm or ~/.local/state/localhsm.\n\n"
	"For the default client directory, and for the directories that the program uses under "
	"sudo, see localhsm-environment(7)."},
    {"FILES",
	"etc/cloudhsm-cli.cfg\tThe JSON configuration file. The path is relative to the client "
	"directory. You can edit the file by hand, and localhsm keeps any settings that it doesn't "
	"recognize.\n"
	"etc/customerCA.crt\tThe default CA certificate, for clusters configured without "
	"--hsm-ca-cert. If your private client directory doesn't contain this file, the file under "
	"the installation prefix is used.\n"
	"run/cloudhsm-cli.log\tThe default log file, which --log-file overrides. If logs are "
	"rotated, a timestamp is appended to the name, as in cloudhsm-cli.log.2026-11-20. For the "
	"size limit, see localhsm-environment(7)."},
    {"SETTINGS",
	"If a configuration file lists several clusters, the configure programs can't change its "
	"settings, so edit the file. The file has the following objects, where N is the cluster's "
	"position in the list. Create an object if it is missing.\n\n"
	"clusters[N].cluster\tContains cluster_id, servers (-a), and the paths hsm_ca_file, "
	"client_cert_hsm_tls_path, and client_key_hsm_tls_path. The options "
	"--server-client-cert-file and --server-client-key-file set client_cert_path and "
	"client_key_path.\n"
	"clusters[N].cluster.options\tContains the strings retry_mode and aes_key_wrap_mapping, "
	"and the Boolean settings disable_key_availability_check, validate_key_at_init, "
	"enable_ecdsa_with_weak_hash_function, enable_certificate_storage, "
	"enable_ecdh_without_kdf, and enable_clear_key_extraction_in_software.\n"
	"logging\tContains log_type, log_file, log_level, and log_interval (--log-rotation).\n\n"
	"Fields whose names begin with localhsm_ are localhsm's own. For example, "
	"localhsm_client_dir records the client directory, so that the paths inside it can follow "
	"when it moves."},
};

const struct program configure_cli = {
    .name = "configure-cli",
    .version = "configure-cli " SDK_VERSION,
    .notice = "This is localhsm " LOCALHSM_VERSION ", a simulation of AWS CloudHSM on this "
	      "machine: no real HSM is reached",
    .about = "Configure CloudHSM CLI on this client host",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .mistakes = mistakes,
    .n_mistakes = ARRAY_LENGTH(mistakes),
    .prepare = app_prepare,
    .annotate = annotate_clusters,
    .record = app_record,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
};

#define LIBRARY_ENVIRONMENT                                                                        \
	"LOCALHSM_CLIENT, LOCALHSM_HOME\tThese variables are described in configure-cli(1).\n"     \
	"CLOUDHSM_CONFIG_FILENAME\tThe path of a configuration file that the library reads "       \
	"instead of the default file. This program ignores the variable, and always writes the "   \
	"default file."

#define LIBRARY_FILES(program)                                                                     \
	"etc/cloudhsm-" program                                                                    \
	".cfg\tThe library's JSON configuration file. The path is relative to the client "         \
	"directory.\n"                                                                             \
	"etc/cloudhsm-cli.cfg\tThe configuration that the library uses if its own file doesn't "   \
	"exist, provided that 'localhsm up' or 'localhsm join' wrote this file.\n"                 \
	"run/cloudhsm-" program ".log\tThe library's default log file, which --log-file "          \
	    "overrides. If logs are rotated, a timestamp is appended to the name."

/* The members of struct program. */
#define LIBRARY_PROGRAM(library, program, table, sections)                                         \
	.name = "configure-" program, .version = "configure-" program " " SDK_VERSION,             \
	.notice = "This is localhsm " LOCALHSM_VERSION ", a simulation of AWS CloudHSM on this "   \
		  "machine: no real HSM is reached",                                               \
	.about = "Configure " library " on this client host", .commands = (table),                 \
	.n_commands = ARRAY_LENGTH(table), .prepare = app_prepare, .record = app_record, .describe_reader = describe_reader,           \
	.annotate = annotate_clusters,                                                             \
	.manual = (sections), .n_manual = ARRAY_LENGTH(sections)

static void describe_reader(
    const struct command_context *context, const struct args *args UNUSED, struct hint_reader *reader)
{
	const struct app *app = context->app;

	reader->component = app->host.program;
}

static const struct command *const dyn_commands[] = {&command_configure_dyn};

static const struct manual_section dyn_sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_DYN)},
};

const struct program configure_dyn = {
    LIBRARY_PROGRAM("the OpenSSL engine", CONFIG_DYN, dyn_commands, dyn_sections), ONE_CLUSTER};

static const struct command *const jce_commands[] = {&command_configure_jce};

static const struct manual_section jce_sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_JCE)},
};

const struct program configure_jce = {
    LIBRARY_PROGRAM("the JCE provider", CONFIG_JCE, jce_commands, jce_sections), ONE_CLUSTER};

static const struct command *const provider_commands[] = {&command_configure_openssl_provider};

static const struct manual_section provider_sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES", LIBRARY_FILES(CONFIG_OPENSSL_PROVIDER)},
    {"NOTES", "On Debian 12, the system's openssl.cnf doesn't load providers. If your OpenSSL "
	"configuration includes that file, add 'providers = provider_sect' under [openssl_init]. "
	"To check the result, run 'openssl list -providers'."},
};

const struct program configure_openssl_provider = {
    LIBRARY_PROGRAM(
	"the OpenSSL provider", CONFIG_OPENSSL_PROVIDER, provider_commands, provider_sections), ONE_CLUSTER};

static const struct command *const pkcs11_commands[] = {
    &command_configure_pkcs11, &command_add_cluster_pkcs11, &command_remove_cluster};

static const struct manual_section pkcs11_sections[] = {
    {"ENVIRONMENT", LIBRARY_ENVIRONMENT},
    {"FILES",
	LIBRARY_FILES(
	    CONFIG_PKCS11) " When a PKCS #11 function fails, the library logs the cause and the "
		"return code."},
};

const struct program configure_pkcs11 = {
    LIBRARY_PROGRAM("the PKCS #11 library", CONFIG_PKCS11, pkcs11_commands, pkcs11_sections)};
