/* The programs that write configurations: what their commands share. */
#ifndef LOCALHSM_COMMANDS_CONFIGURE_APP_H
#define LOCALHSM_COMMANDS_CONFIGURE_APP_H

#include "base/attributes.h"
#include "cli/command.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"

#include <stdbool.h>
#include <stddef.h>

struct error;

struct app {
	struct host host; /* closed after each command */
	const char *name; /* of the program */
};
ASSERT_HOST_FIRST(struct app);

/* The hooks of struct program. */
int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void app_record(struct command_context *context, const struct command_result *result);

MUST_CHECK int app_save(struct app *app, struct error *err);
/*
 * Before the only cluster is replaced: takes the CA file that localhsm wrote for the new one,
 * unless the user has named a file. configure-cli does so only if the old cluster is gone.
 * Otherwise cloudhsm-cli fails to connect as on the service, and its hint names the file.
 */
MUST_CHECK int app_choose_ca_file(struct app *app, const char *cluster_id, struct error *err);

/* files.c: validates the certificate and key files in args. Warns about missing or empty files. */
MUST_CHECK int check_file_options(
    struct command_context *context, const struct args *args, struct error *err);

/* configure.c: whether its options say which cluster is meant. */
bool configure_names_cluster(const struct args *args);

/* The addresses of a cluster's HSMs. */
struct servers {
	char **addresses;
	size_t count;
};
/* Asks the estate, as the real tool asks DescribeClusters; region may be NULL. ERR_CLUSTER_ABSENT,
 * ERR_CLUSTER_NO_HSM, ERR_LAB for a region that does not exist. */
MUST_CHECK int servers_find(struct app *app, const char *cluster_id, const char *region,
    struct servers *servers, struct error *err);
void servers_done(struct servers *servers);
/* The addresses as the functions of config.h take them. */
const char *const *servers_list(const struct servers *servers);

extern const struct command command_configure, command_add_cluster, command_remove_cluster;
/* Those of configure-pkcs11. */
extern const struct command command_configure_pkcs11, command_add_cluster_pkcs11;
extern const struct command command_configure_jce, command_configure_dyn,
    command_configure_openssl_provider;

/* Sections of the manual page that the tables cannot tell. */
#define MANUAL_SECTIONS 2
extern const struct manual_section manual_sections[MANUAL_SECTIONS];

#endif
