/* configure-cli without a subcommand: settings of the only cluster, and of the log. */
#include "commands/configure/app.h"

#include "base/error.h"
#include "base/leniency.h"
#include "base/text.h"
#include "cli/args.h"
#include "commands/common/complete-place.h"
#include "commands/common/complete.h"
#include "commands/configure/options.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define ADDRESS_HINT                                                                               \
	"Wait until the HSM is active, and then read its address from the EniIp field of "         \
	"describe-clusters. As on AWS, create-hsm doesn't return the address."

#define FIRST_FILE_NOTE                                                                            \
	"As on AWS, configure-cli doesn't configure this library. However, if 'localhsm up' or "   \
	"'localhsm join' wrote etc/cloudhsm-cli.cfg, the library uses that file until it has its " \
	"own, which starts as a copy."

enum option {
	OPT_ADDRESSES,
	OPT_CLUSTER_ID,
	OPT_ENDPOINT,
	OPT_REGION,
	OPT_CA,
	OPT_MTLS_CERTIFICATE,
	OPT_MTLS_KEY,
	OPT_LOG_TYPE,
	OPT_LOG_FILE,
	OPT_LOG_LEVEL,
	OPT_LOG_ROTATION,
	OPT_RETRY_MODE,
	OPT_DISABLE_AVAILABILITY,
	OPT_ENABLE_AVAILABILITY,
	OPT_DISABLE_VALIDATION,
	OPT_ENABLE_VALIDATION,
	OPT_ENABLE_WEAK_HASH,
	OPT_TUNNEL_CERTIFICATE,
	OPT_TUNNEL_KEY,
	/* From here on they are for the PKCS #11 library alone. */
	OPT_ENABLE_CERTIFICATES,
	OPT_DISABLE_CERTIFICATES,
	OPT_ENABLE_ECDH_WITHOUT_KDF,
	OPT_DISABLE_ECDH_WITHOUT_KDF,
	OPT_AES_KEY_WRAP,
};
#define N_CLI_OPTIONS OPT_ENABLE_CERTIFICATES
/* configure-jce has these in their place. Options of a single program are read by name. */
enum jce_option {
	OPT_ENABLE_EXTRACTION = N_CLI_OPTIONS,
	OPT_DISABLE_EXTRACTION,
	OPT_ENABLE_PLAIN_ECDH,
	OPT_DISABLE_PLAIN_ECDH,
};

static const struct option_choice log_types[] = {
    {.value = "term", .help = "Standard error"},
    {.value = "file", .help = "The file that --log-file specifies"},
};
static const struct option_choice log_levels[] = {{.value = "error"}, {.value = "warn"},
    {.value = "info"}, {.value = "debug"}, {.value = "trace"}};
static const struct option_choice log_rotations[] = {
    {.value = "never", .help = "Always write to the same file"},
    {.value = "hourly", .help = "Start a new file every hour (UTC)"},
    {.value = "daily", .help = "Start a new file every day (UTC)"},
    {.value = "weekly",
	.help = "Start a new file every Sunday (UTC). Strict mode rejects this value"},
};
static const struct option_choice retry_modes[] = {
    {.value = "off", .help = "Fail immediately"},
    {.value = "standard", .help = "Retry the request up to three times. This is the default"},
};

static const struct option_choice wrap_mappings[] = {
    {.value = "no-pad", .help = "CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD"},
    {.value = "pkcs5-pad", .help = "CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD"},
    {.value = "zero-pad", .help = "CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD"},
};

#define VALIDATION_NOTE NO_EFFECT "this client always validates keys"
static const struct option_spec common_options[] = {
#include "commands/configure/configure-options.def"
};

#undef VALIDATION_NOTE
#define VALIDATION_NOTE ""
/* Those of configure-pkcs11. */
static const struct option_spec options[] = {
#include "commands/configure/configure-options.def"
    [OPT_ENABLE_CERTIFICATES] = {.name = "enable-certificate-storage",
	.type = OPTION_FLAG,
	.help = "Allow applications to store certificates in the HSMs"},
    [OPT_DISABLE_CERTIFICATES] = {.name = "disable-certificate-storage",
	.type = OPTION_FLAG,
	.help = "Don't allow applications to store certificates. This is the default"},
    [OPT_ENABLE_ECDH_WITHOUT_KDF] = {.name = "enable-ecdh-without-kdf",
	.type = OPTION_FLAG,
	.help = "Allow CKD_NULL with CKM_ECDH1_DERIVE"},
    [OPT_DISABLE_ECDH_WITHOUT_KDF] = {.name = "disable-ecdh-without-kdf",
	.type = OPTION_FLAG,
	.help = "Reject CKD_NULL with CKM_ECDH1_DERIVE. This is the default"},
    [OPT_AES_KEY_WRAP] = {.name = "aes-key-wrap-mapping",
	CHOICES(wrap_mappings),
	.help = "Mechanism that CKM_AES_KEY_WRAP maps to. Without a mapping, applications cannot "
		"use CKM_AES_KEY_WRAP"},
};

static const struct option_spec jce_options[] = {
#include "commands/configure/configure-options.def"
    [OPT_ENABLE_EXTRACTION] = {.name = "enable-clear-key-extraction-in-software",
	.type = OPTION_FLAG,
	.flags = OPTION_HIDDEN,
	.help = "Allow applications to read extractable keys in the clear"},
    [OPT_DISABLE_EXTRACTION] = {.name = "disable-clear-key-extraction-in-software",
	.type = OPTION_FLAG,
	.flags = OPTION_HIDDEN,
	.help = "Don't allow applications to read keys in the clear. This is the default"},
    [OPT_ENABLE_PLAIN_ECDH] = {.name = "enable-ecdh-without-kdf",
	.type = OPTION_FLAG,
	.help = "Enable the ECDH KeyAgreement algorithm, which returns the shared secret to the "
		"application"},
    [OPT_DISABLE_PLAIN_ECDH] = {.name = "disable-ecdh-without-kdf",
	.type = OPTION_FLAG,
	.help = "Allow ECDH only with a key derivation function. This is the default"},
};

static const struct example examples[] = {
    {"Connect to one cluster by its ID", "--cluster-id <CLUSTER_ID>"},
    {"Connect to one cluster by the addresses of its HSMs", "-a 10.0.0.1 10.0.0.2"},
    {"Work with a cluster that has a single HSM", "--disable-key-availability-check"},
    {"Log debug messages, with a new file each day",
	"--log-type file --log-level debug --log-rotation daily"},
};

/* Members of the cluster's "options", with the flags that set them to true and to false. */
static const struct {
	const char *name;
	const struct option_spec *on, *off; /* off may be NULL */
} flags[] = {
    {"disable_key_availability_check", &options[OPT_DISABLE_AVAILABILITY],
	&options[OPT_ENABLE_AVAILABILITY]},
    {"validate_key_at_init", &options[OPT_ENABLE_VALIDATION], &options[OPT_DISABLE_VALIDATION]},
    {"enable_ecdsa_with_weak_hash_function", &options[OPT_ENABLE_WEAK_HASH], NULL},
    {"enable_certificate_storage", &options[OPT_ENABLE_CERTIFICATES],
	&options[OPT_DISABLE_CERTIFICATES]},
    {"enable_ecdh_without_kdf", &options[OPT_ENABLE_ECDH_WITHOUT_KDF],
	&options[OPT_DISABLE_ECDH_WITHOUT_KDF]},
    {"enable_clear_key_extraction_in_software", &jce_options[OPT_ENABLE_EXTRACTION],
	&jce_options[OPT_DISABLE_EXTRACTION]},
};

/* Options of the log, with their names in the file. */
static const struct {
	enum option option;
	const char *name;
} logging[] = {
    {OPT_LOG_TYPE, "log_type"},
    {OPT_LOG_FILE, "log_file"},
    {OPT_LOG_LEVEL, "log_level"},
    {OPT_LOG_ROTATION, "log_interval"},
};

static bool is_given(const struct args *args, const struct option_spec *option)
{
	return option && args_has_by_name(args, option->name);
}

/* Names two options of one table in the order of the help. */
static int exclude(const struct option_spec *a, const struct option_spec *b, struct error *err)
{
	const char *name = (a < b ? a : b)->name;

	return error_raisef(err, ERR_USAGE, "the argument '%s%s' cannot be used with '--%s'",
	    name ? "--" : "-a", name ? name : "", (a < b ? b : a)->name);
}

/* An address or a host name: what a URL, a port or a path would add is not wanted here. */
static int check_address(const char *address, struct error *err)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789.-";
	struct in6_addr v6;

	if (address[0] == '\0')
		return error_raise(err, ERR_USAGE,
		    "invalid value '' for '-a <HSM_ENI_IP>...': the address is "
		    "empty. " ADDRESS_HINT);
	if (strspn(address, allowed) == strlen(address))
		return 0;
	if (inet_pton(AF_INET6, address, &v6) == 1)
		return 0;
	/* As scripts have them from a query, in quotes. */
	if (address[strcspn(address, ", \t\n")])
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '-a <HSM_ENI_IP>...': pass each address as a separate "
		    "argument, as in -a 10.0.1.4 10.0.2.4",
		    address);
	return error_raisef(err, ERR_USAGE,
	    "invalid value '%s' for '-a <HSM_ENI_IP>...': not an IP address or host name", address);
}

bool configure_names_cluster(const struct args *args)
{
	return args_has(args, OPT_ADDRESSES) || args_has(args, OPT_CLUSTER_ID);
}

/* What the help of AWS's tools does not list. */
static int check_documented(const struct args *args, struct error *err)
{
	static const struct {
		enum option option;
		enum leniency_id leniency;
	} undocumented[] = {
	    {OPT_TUNNEL_CERTIFICATE, LENIENCY_TUNNEL_OPTIONS},
	    {OPT_DISABLE_ECDH_WITHOUT_KDF, LENIENCY_DISABLE_PLAIN_ECDH},
	};
	const char *rotation = args_text(args, OPT_LOG_ROTATION);

	for (size_t i = 0; i < ARRAY_LENGTH(undocumented); i++) {
		const struct option_spec *option = &options[undocumented[i].option];

		if (is_given(args, option) && !leniency_allows(undocumented[i].leniency))
			return error_raisef(
			    err, ERR_USAGE, "unexpected argument '--%s' found", option->name);
	}
	if (rotation && strcmp(rotation, "weekly") == 0 && !leniency_allows(LENIENCY_WEEKLY_LOG))
		return error_raise(err, ERR_USAGE,
		    "invalid value 'weekly' for '--log-rotation <LOG_ROTATION>' [possible values: "
		    "never, hourly, daily]");
	return 0;
}

static int check(const struct args *args, struct error *err)
{
	size_t count;
	const char *const *addresses = args_list(args, OPT_ADDRESSES, &count);
	bool any = false;
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(options); i++)
		any = any || args_has(args, (unsigned)i);
	if (!any)
		return error_raise(err, ERR_USAGE, "at least one option is required");
	if (args_has(args, OPT_ADDRESSES) && args_has(args, OPT_CLUSTER_ID))
		return exclude(&options[OPT_ADDRESSES], &options[OPT_CLUSTER_ID], err);
	for (size_t i = 0; i < ARRAY_LENGTH(flags); i++) {
		if (is_given(args, flags[i].on) && is_given(args, flags[i].off))
			return exclude(flags[i].on, flags[i].off, err);
	}
	/* See configure-tool-params5 in the CloudHSM User Guide. */
	for (size_t i = OPT_ENDPOINT; i <= OPT_REGION; i++) {
		if (args_has(args, (unsigned)i) && !args_has(args, OPT_CLUSTER_ID))
			return error_raisef(err, ERR_USAGE,
			    "the argument '--%s' can only be used with '--cluster-id'",
			    options[i].name);
	}
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = check_address(addresses[i], err);
	return rc == 0 ? check_documented(args, err) : rc;
}

/* Returns true if the user has configured several clusters with add-cluster. */
static bool has_added_clusters(const struct host *host)
{
	const bool can_add =
	    strcmp(host->program, CONFIG_CLI) == 0 || strcmp(host->program, CONFIG_PKCS11) == 0;

	return can_add && config_cluster_count(host->config) > 1 &&
	       !config_has_copied_clusters(host->config);
}

int configure_drop_other_clusters(struct app *app, const struct args *args, struct error *err)
{
	struct host *host = &app->host;
	struct error ignored = ERROR_INIT;
	char cluster_id[RESOURCE_ID_MAX + 1] = "";
	size_t count;
	const char *const *addresses = args_list(args, OPT_ADDRESSES, &count);
	int rc = 0;

	if (config_cluster_count(host->config) == 1 || has_added_clusters(host))
		return 0;
	if (args_has(args, OPT_CLUSTER_ID))
		return config_keep_cluster(host->config, args_text(args, OPT_CLUSTER_ID), err);
	/* Keep the CA of the cluster that has these addresses. -a also works without an estate. */
	if (host_open_estate(host, false, &ignored) == 0) {
		for (size_t i = 0; rc == 0 && i < count && cluster_id[0] == '\0'; i++)
			rc = estate_cluster_at(host->estate, addresses[i], cluster_id, err);
	}
	return rc == 0 ? config_keep_cluster(host->config, cluster_id, err) : rc;
}

static int set_cluster(struct app *app, const struct args *args, struct error *err)
{
	const char *cluster_id = args_text(args, OPT_CLUSTER_ID);
	struct servers servers;
	int rc;

	if (args_has(args, OPT_ADDRESSES)) {
		size_t count;
		const char *const *addresses = args_list(args, OPT_ADDRESSES, &count);

		return config_set_servers(app->host.config, addresses, count, err);
	}
	if (!cluster_id)
		return 0;
	rc = servers_find(app, cluster_id, args_text(args, OPT_REGION), &servers, err);
	if (rc != 0)
		return rc;
	rc = app_choose_ca_file(app, cluster_id, err);
	if (rc == 0)
		rc = config_set_cluster(
		    app->host.config, cluster_id, servers.addresses, servers.count, err);
	servers_done(&servers);
	return rc;
}

static int set_files(
    struct config *config, size_t cluster, const struct args *args, struct error *err)
{
	int rc = 0;

	if (args_has(args, OPT_CA))
		rc = config_set_ca_file(config, cluster, args_text(args, OPT_CA), err);
	if (rc == 0 && args_has(args, OPT_MTLS_KEY))
		rc = config_set_mtls(config, cluster, args_text(args, OPT_MTLS_CERTIFICATE),
		    args_text(args, OPT_MTLS_KEY), err);
	if (rc == 0 && args_has(args, OPT_TUNNEL_KEY))
		rc = config_set_tunnel(config, cluster, args_text(args, OPT_TUNNEL_CERTIFICATE),
		    args_text(args, OPT_TUNNEL_KEY), err);
	return rc;
}

static int set_options(
    struct config *config, size_t cluster, const struct args *args, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(flags) && rc == 0; i++) {
		bool is_on = is_given(args, flags[i].on);

		if (is_on || is_given(args, flags[i].off))
			rc = config_set_option_flag(config, cluster, flags[i].name, is_on, err);
	}
	if (rc == 0 && args_has(args, OPT_RETRY_MODE))
		rc = config_set_option_text(
		    config, cluster, "retry_mode", args_text(args, OPT_RETRY_MODE), err);
	if (rc == 0 && is_given(args, &options[OPT_AES_KEY_WRAP]))
		rc = config_set_option_text(config, cluster, "aes_key_wrap_mapping",
		    args_text(args, OPT_AES_KEY_WRAP), err);
	for (size_t i = 0; i < ARRAY_LENGTH(logging) && rc == 0; i++) {
		if (args_has(args, logging[i].option))
			rc = config_set_logging(
			    config, logging[i].name, args_text(args, logging[i].option), err);
	}
	return rc;
}

/* The AWS CLI and jq print these words for a missing field. Both are valid host names. */
static void report_missing_address(struct command_context *context, const struct args *args)
{
	size_t count;
	const char *const *addresses = args_list(args, OPT_ADDRESSES, &count);

	if (text_is_among("None", addresses, count) || text_is_among("null", addresses, count))
		context_report_mistake(context,
		    "The value of -a is 'None' or 'null', which a query prints if it finds "
		    "nothing. " ADDRESS_HINT);
}

/* The user must edit the file instead, so the hint names the setting of each flag in 'args'. */
static int refuse_several_clusters(const struct args *args, struct error *err)
{
	const int rc = error_raise(err, ERR_CONFIG_SEVERAL);

	for (size_t i = 0; i < ARRAY_LENGTH(flags); i++) {
		const bool is_on = is_given(args, flags[i].on);

		if (is_on || is_given(args, flags[i].off))
			error_advise(err, "%s In the cluster's 'options' object, set '%s' to %s.",
			    error_advice(err).text, flags[i].name, is_on ? "true" : "false");
	}
	error_advise(err, "%s For the names of all settings, see configure-cli(1).",
	    error_advice(err).text);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply UNUSED,
    struct error *err)
{
	struct app *app = context->app;
	int rc;

	/* Nothing here says which of several clusters is meant, so that the real tool does nothing.
	 */
	if (has_added_clusters(&app->host))
		return refuse_several_clusters(args, err);
	report_missing_address(context, args);
	rc = check_file_options(context, args, err);
	if (rc == 0)
		rc = set_cluster(app, args, err);
	for (size_t i = 0; rc == 0 && i < config_cluster_count(app->host.config); i++) {
		rc = set_files(app->host.config, i, args, err);
		if (rc == 0)
			rc = set_options(app->host.config, i, args, err);
	}
	return rc == 0 ? app_save(app, err) : rc;
}

const struct command command_configure = {
    .path = "",
    .summary = "Configure which cluster CloudHSM CLI connects to, and how",
    .description =
	"Updates etc/cloudhsm-cli.cfg, the configuration file of cloudhsm-cli. Settings that you "
	"don't specify are unchanged, including settings that localhsm doesn't recognize. If the "
	"file doesn't exist, it is created with AWS's defaults.\n\n"
	"Specify the cluster either by its HSMs' IP addresses (-a) or by its ID (--cluster-id). "
	"Certificate and key files aren't copied. The configuration stores only their absolute "
	"paths. A missing or empty certificate or key file causes only a warning, so you can "
	"configure a container image before you mount the file.\n\n"
	"On success, the command prints nothing except warnings. If any option is rejected, the "
	"configuration file is unchanged. If the file contains several clusters, use add-cluster "
	"and remove-cluster to change them.",
    OPTIONS(common_options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_SILENT,
    .check = check,
    .run = run,
};

const struct command command_configure_pkcs11 = {
    .path = "",
    .summary = "Configure which clusters the PKCS #11 library connects to, and how",
    .description =
	"Updates etc/cloudhsm-pkcs11.cfg, the configuration file of the PKCS #11 library. Settings "
	"that you don't specify are unchanged, including settings that localhsm doesn't recognize. "
	FIRST_FILE_NOTE
	" If the copy contains several clusters, settings apply to all of them until you name one "
	"with -a, --cluster-id, or add-cluster, which drops the others.\n\n"
	"Specify the cluster either by its HSMs' IP addresses (-a) or by its ID (--cluster-id). "
	"Certificate and key files aren't copied. The configuration stores only their absolute "
	"paths. A missing or empty certificate or key file causes only a warning, so you can "
	"configure a container image before you mount the file.\n\n"
	"On success, the command prints nothing except warnings. If any option is rejected, the "
	"configuration file is unchanged. If you have added several clusters, use add-cluster "
	"and remove-cluster to change them. The library reads the file when an application calls "
	"C_Initialize.",
    OPTIONS(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_SILENT,
    .check = check,
    .run = run,
};

/* The command of a library whose configuration has one cluster. */
#define LIBRARY_COMMAND(library, program)                                                          \
	.path = "", .summary = "Configure which cluster " library " connects to, and how",         \
	.description =                                                                             \
	    "Updates the configuration file of " library ", etc/cloudhsm-" program                 \
	    ".cfg. Settings that you don't specify are unchanged. " FIRST_FILE_NOTE "\n\n"         \
	    "Specify the cluster either by its HSMs' IP addresses (-a) or by its ID "              \
	    "(--cluster-id). If the copied file contains several clusters, only the one that "     \
	    "you specify is kept. Until then, settings apply to all of them.\n\n"                  \
	    "On success, the command prints nothing except warnings. If any option is rejected, "  \
	    "the configuration file is unchanged. Restart your applications after you change the " \
	    "configuration.",                                                                      \
	.examples = examples, .n_examples = ARRAY_LENGTH(examples), .style = ANSWER_SILENT,        \
	.check = check, .run = run

const struct command command_configure_jce = {
    LIBRARY_COMMAND("the JCE provider", CONFIG_JCE),
    OPTIONS(jce_options),
};

const struct command command_configure_dyn = {
    LIBRARY_COMMAND("the OpenSSL engine", CONFIG_DYN),
    OPTIONS(common_options),
};

const struct command command_configure_openssl_provider = {
    LIBRARY_COMMAND("the OpenSSL provider", CONFIG_OPENSSL_PROVIDER),
    OPTIONS(common_options),
};
