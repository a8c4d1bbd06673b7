/*
 * This header declares the state and functions that configure-cli and the other configure programs
 * share.
 *
 * app_prepare() loads the configuration file for editing. The command then changes the
 * configuration in memory, and calls app_save() only if every change succeeded. A failed command
 * therefore leaves the file unchanged.
 */
#ifndef LOCALHSM_COMMANDS_CONFIGURE_APP_H
#define LOCALHSM_COMMANDS_CONFIGURE_APP_H

#include "base/attributes.h"
#include "cli/command.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"

#include <stddef.h>

struct cluster_view;
struct error;

struct app {
	/* The client configuration and the estate. app_record() closes them after each command. */
	struct host host;
};
ASSERT_HOST_FIRST(struct app);

/* These two functions implement the 'prepare' and 'record' hooks of struct program. */
int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void app_record(struct command_context *context, const struct command_result *result);

/* Writes the edited configuration to its file. */
MUST_CHECK int app_save(struct app *app, struct error *err);
/*
 * Sets the configured CA certificate path to the certificate that localhsm created for
 * 'cluster_id'. Does nothing if the user has configured a custom path. Call this function before
 * replacing the cluster in the configuration.
 *
 * As an exception, configure-cli leaves the path unchanged if the previously configured cluster
 * still exists. This reproduces what happens on AWS: cloudhsm-cli can't connect to the new cluster
 * with the old certificate. localhsm then prints a hint that names the correct file.
 */
MUST_CHECK int app_choose_ca_file(struct app *app, const char *cluster_id, struct error *err);

/*
 * Validates the certificate and key files that the options name. A missing or empty file causes
 * only a warning.
 */
MUST_CHECK int check_file_options(
    struct command_context *context, const struct args *args, struct error *err);

/* Returns true if the arguments select a cluster, with either -a or --cluster-id. */
bool configure_names_cluster(const struct args *args);
/* Reduces a library's copy of cloudhsm-cli's clusters to the one that -a or --cluster-id names. */
MUST_CHECK int configure_drop_other_clusters(
    struct app *app, const struct args *args, struct error *err);

/* The IP addresses of a cluster's HSMs. */
struct servers {
	const char **addresses; /* The strings belong to 'cluster'. */
	size_t count;
	struct cluster_view *cluster;
};
/*
 * Looks up the addresses of a cluster's HSMs, as AWS's tool does with DescribeClusters. 'region'
 * may be NULL for the default Region. Free the result with servers_done().
 *
 * Returns ERR_CLUSTER_ABSENT if the cluster doesn't exist, ERR_CLUSTER_NO_HSM if it has no HSMs, or
 * ERR_LAB for an unknown Region.
 */
MUST_CHECK int servers_find(struct app *app, const char *cluster_id, const char *region,
    struct servers *servers, struct error *err);
void servers_done(struct servers *servers);

extern const struct command command_configure, command_add_cluster, command_remove_cluster;
/* The commands of configure-pkcs11. */
extern const struct command command_configure_pkcs11, command_add_cluster_pkcs11;
extern const struct command command_configure_jce, command_configure_dyn,
    command_configure_openssl_provider;

#endif
