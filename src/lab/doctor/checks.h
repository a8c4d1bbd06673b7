/*
 * Declares the checks that 'localhsm doctor' runs. Each check only adds findings, and never changes
 * the host.
 */
#ifndef LOCALHSM_LAB_DOCTOR_CHECKS_H
#define LOCALHSM_LAB_DOCTOR_CHECKS_H

#include "base/error.h"
#include "lab/doctor/findings.h"
#include "localhsm/estate.h"

struct config;
struct share_view;

#define CONFIG_VARIABLE "CLOUDHSM_CONFIG_FILENAME"

/* A program or library that has a client configuration file. */
struct component {
	/* A name such as "pkcs11", which is also part of the configuration file's name. */
	const char *name;
	/*
	 * The program that edits the configuration file, such as configure-cli. This is NULL if the
	 * file was selected with the CLOUDHSM_CONFIG_FILENAME environment variable.
	 */
	const char *tool;
	bool allows_several_clusters; /* True if the component can use more than one cluster. */
};

/*
 * Identifies one cluster entry in the configuration file of a client program or library (a
 * component).
 */
struct doctor_entry {
	const struct component *component;
	const struct config *config; /* NULL if the program or library isn't configured yet. */
	size_t index;
};

/* The simulated cluster that a configuration refers to, or should refer to. */
struct doctor_target {
	/* A handle for the cluster's Region, or NULL if the cluster wasn't found. */
	struct estate *estate;
	struct cluster_view view;
	const char *region;
	/*
	 * The clusters from which the user must choose, or NULL. If this field is set, 'estate' is
	 * NULL, and 'view' has only a placeholder for the cluster ID.
	 */
	const char *choices;
	bool has_trusted_choices; /* True if the configured CA file fits all of those clusters. */
};

/* Checks that the estate is usable. If it is, opens it as 'doctor->estate'. */
void doctor_check_estate(struct doctor *doctor);
/*
 * Reports an error that occurred while 'check' was reading the estate, and adds a repair command.
 */
void doctor_report_unreadable(struct doctor *doctor, const char *check, const struct error *error);
/* Checks the PostgreSQL database of a shared estate. Call this after trying to open the estate. */
void doctor_check_database(struct doctor *doctor, const struct share_view *view);
/* Checks the configuration file, connections, and log file of each Client SDK 5 component. */
void doctor_check_components(struct doctor *doctor);
/*
 * Loads the configuration that shows how to configure another program: that of cloudhsm-cli, or
 * else of the first configured library. Returns NULL if there is none. The caller frees the result.
 */
struct config *doctor_load_model(const struct doctor *doctor);
void doctor_check_sdk3(struct doctor *doctor);
void doctor_check_openssl(struct doctor *doctor);
/*
 * Checks the credentials in environment variables. Call this after doctor_check_components(), which
 * reads each cluster's users.
 */
void doctor_check_credentials(struct doctor *doctor);
/* Reports the algorithms that this build's OpenSSL library lacks. */
void doctor_check_algorithms(struct doctor *doctor);
void doctor_check_server(struct doctor *doctor);
void doctor_check_isolation(struct doctor *doctor);
/* Compares the JAR files in Maven's cache with the installed one. */
void doctor_check_maven(struct doctor *doctor);
void doctor_check_aws(struct doctor *doctor);

/* Tries to connect to one configured cluster as the component would, and reports the result. */
void doctor_check_entry(
    struct doctor *doctor, struct client *client, const struct doctor_entry *entry);
/*
 * Adds repair steps that clear the injected 'unreachable' fault from the cluster's HSMs. Returns
 * true if any HSM has that fault.
 */
bool doctor_repair_unreachable(struct doctor *doctor, const struct cluster_view *view);

/*
 * Applies the rules of 'localhsm check' to the cluster. The result is valid until the next call. On
 * failure, reports the error and returns NULL.
 */
struct known_cluster *doctor_run_rules(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);
/*
 * Reports the findings from doctor_run_rules(). A finding that isn't specific to one client program
 * or library is reported only once for each cluster.
 */
void doctor_report_rules(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, struct known_cluster *known);

/* Describes why the current user can't access a file. */
struct obstacle {
	char path[PATH_MAX]; /* The inaccessible file or parent directory. */
	int number;          /* The errno value of the failure. */
	bool needs_write;
};
/*
 * Returns true if the current user is denied access to 'path', and describes the cause in
 * 'obstacle'. 'mode' is the same as for access(2). If the file doesn't exist, only the permissions
 * of its parent directories are checked.
 */
bool doctor_find_obstacle(const char *path, int mode, struct obstacle *obstacle);
/*
 * Reports a permission problem. If the current user owns the file or its directory, also adds a
 * repair command and returns true.
 */
bool doctor_report_obstacle(struct doctor *doctor, const char *check, enum doctor_result result,
    const struct obstacle *obstacle);
/*
 * If 'path' is unreadable and the current user can fix that, reports the problem and returns true.
 */
bool doctor_report_no_access(struct doctor *doctor, const char *check, const char *path);
/* If the CA file is in DER format, reports that with the conversion command, and returns true. */
bool doctor_report_der_ca(struct doctor *doctor, const char *check, const char *path);

/* The remaining functions look up clusters, and add repair steps to the most recent finding. */

/*
 * Finds the cluster that a configuration entry refers to, by its ID or by an HSM address. Always
 * free 'target' with doctor_target_done().
 */
void doctor_target_find(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target);
/*
 * Infers the cluster of an entry for which doctor_target_find() found none. That is the only
 * cluster that has the entry's CA certificate or, if 'entry' is NULL, the only usable cluster.
 * Otherwise, sets target->choices, unless there is no cluster to choose.
 */
void doctor_target_infer(struct doctor *doctor, const struct doctor_entry *entry, bool needs_hsm1,
    struct doctor_target *target);
/* If the user must choose the cluster, says so in the most recent finding. */
void doctor_offer_choices(struct doctor *doctor, const struct doctor_target *target);
/* Returns true if the entry's CA file contains this PEM certificate, which may be NULL. */
bool doctor_ca_file_contains(const struct doctor_entry *entry, const char *certificate);
/* Returns true if the entry's CA file contains the target's CA certificate. */
bool doctor_target_is_trusted(const struct doctor_entry *entry, const struct doctor_target *target);
void doctor_target_done(struct doctor_target *target);
/*
 * Returns the path of a standard CA file on this host that contains the cluster's CA certificate,
 * or NULL. The caller must free the path.
 */
char *doctor_target_ca_file(const struct doctor *doctor, const struct doctor_target *target);

/*
 * Adds steps that configure 'entry' with the HSM addresses and CA certificate of the target
 * cluster. If 'ca_file' is NULL, a suitable file is found or created.
 */
void doctor_repair_entry(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const char *ca_file);
/* Works like doctor_repair_entry(), but keeps the entry's CA file if that file is correct. */
void doctor_repair_addresses(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);
/* Adds steps that set the client certificate and key, for which the user must fill in the paths. */
void doctor_repair_mtls(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);
/*
 * Adds repair steps for an entry that doesn't lead to a cluster. If the estate has no usable
 * cluster, the steps create one.
 */
void doctor_repair_unknown_cluster(struct doctor *doctor, const struct doctor_entry *entry);
void doctor_repair_uninitialized(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);

#endif
