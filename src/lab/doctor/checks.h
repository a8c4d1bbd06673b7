/* The checks of doctor. Each adds its findings, and changes nothing. */
#ifndef LOCALHSM_LAB_DOCTOR_CHECKS_H
#define LOCALHSM_LAB_DOCTOR_CHECKS_H

#include "base/error.h"
#include "base/quoted.h"
#include "lab/doctor/findings.h"
#include "localhsm/estate.h"

struct config;
struct share_view;

#define CONFIG_VARIABLE "CLOUDHSM_CONFIG_FILENAME"

/* A program or library that has a configuration. */
struct component {
	const char *name; /* of its check, and in the name of its file */
	const char *tool; /* which edits that file; NULL: none does, as with CONFIG_VARIABLE */
	bool has_several; /* whether it can use several clusters */
};

/* A cluster of a configuration. */
struct doctor_entry {
	const struct component *component;
	const struct config *config; /* NULL: the component has none yet */
	size_t index;
};

/* A cluster of the estate. */
struct doctor_target {
	struct estate *estate; /* in its region; NULL: there is no such cluster */
	struct cluster_view view;
};

/* estate.c: opens the estate if it can. */
void doctor_check_estate(struct doctor *doctor);
/* Reports an error of the estate that another check has met. */
void doctor_report_unreadable(struct doctor *doctor, const char *check, const struct error *error);
/* database.c: after the attempt to open a shared estate. */
void doctor_check_database(struct doctor *doctor, const struct share_view *view);
/* component.c: the configurations of Client SDK 5, and the logs. */
void doctor_check_components(struct doctor *doctor);
/* sdk3.c */
void doctor_check_sdk3(struct doctor *doctor);
/* openssl.c */
void doctor_check_openssl(struct doctor *doctor);
/* credentials.c: after the components. */
void doctor_check_credentials(struct doctor *doctor);
/* environment.c */
void doctor_check_server(struct doctor *doctor);
void doctor_check_aws(struct doctor *doctor);

/* cluster.c: connects as the component does. */
void doctor_check_entry(
    struct doctor *doctor, struct client *client, const struct doctor_entry *entry);
/* Adds steps that clear the fault unreachable. Returns whether an HSM has it. */
bool repair_unreachable(struct doctor *doctor, const struct cluster_view *view);

/* rules.c. The answer is valid until the next call. NULL: the error is reported. */
struct known_cluster *doctor_ask_rules(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);
/* What does not depend on the component is reported once for each cluster. */
void doctor_report_rules(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, struct known_cluster *known);

/* access.c */

/* What keeps this user from a file. */
struct obstacle {
	char path[PATH_MAX]; /* the file, or a directory above it */
	int number;          /* errno */
	bool needs_write;
};
/* mode is as for access(2). A missing file is no obstacle, unless it is to be made and cannot be.
 */
bool obstacle_find(const char *path, int mode, struct obstacle *obstacle);
/* Adds a finding. Returns whether it has a command: the file or its directory is this user's. */
bool obstacle_report(struct doctor *doctor, const char *check, enum doctor_result result,
    const struct obstacle *obstacle);
/* Reports a file that cannot be read, if this user can change that. Returns whether it did. */
bool doctor_report_closed(struct doctor *doctor, const char *check, const char *path);

/* repair.c: looks clusters up, and adds steps to the latest finding. */

/* By its id, or else by an address. The caller calls target_done in any case. */
void target_find(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target);
/* The first cluster that a client can use. */
void target_find_usable(struct doctor *doctor, bool needs_hsm1, struct doctor_target *target);
void target_done(struct doctor_target *target);
/* The standard file of the client host that has the cluster's CA, to be freed; or NULL. */
char *target_ca_file(const struct doctor *doctor, const struct doctor_target *target);

/* Gives the entry the addresses and the CA of a cluster. ca_file NULL: it is looked for. */
void repair_entry(struct doctor *doctor, const struct doctor_entry *entry,
    const struct doctor_target *target, const char *ca_file);
/* Replaces the entry with a cluster of the estate, or with a new one. */
void repair_with_any(struct doctor *doctor, const struct doctor_entry *entry);
void repair_initialize(
    struct doctor *doctor, const struct doctor_entry *entry, const struct doctor_target *target);

#endif
