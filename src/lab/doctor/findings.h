/*
 * Declares the state of a diagnosis, and the functions that add findings and build their repair
 * commands.
 */
#ifndef LOCALHSM_LAB_DOCTOR_FINDINGS_H
#define LOCALHSM_LAB_DOCTOR_FINDINGS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "lab/check.h"
#include "lab/doctor.h"
#include "lab/steps.h"

#include <limits.h>
#include <stddef.h>

struct fault_view;
struct user_view;

/*
 * The cached result of 'localhsm check' for one cluster. Programs and libraries that have the same
 * client settings share one result.
 */
struct known_cluster {
	bool needs_two_hsms, is_reported;
	/* The path of the client's mutual TLS certificate, or "" if the client has none. */
	const char *certificate;
	struct check_report report;
	/*
	 * The cluster's users, or NULL if they weren't read because the cluster is slow or
	 * unreachable.
	 */
	struct user_view *users;
	size_t n_users;
};

struct doctor {
	const struct doctor_host *host;
	struct estate *estate; /* The open estate, or NULL if it is unusable. */
	bool is_shared;        /* True if the estate is stored in PostgreSQL. */
	struct doctor_finding *findings;
	size_t n_findings;
	struct bytes command; /* The repair command being built for the most recent finding. */
	struct pool pool;
	struct fault_view *faults;
	size_t n_faults;
	struct known_cluster *clusters;
	size_t n_clusters;
};

/* Adds a finding. The functions declared after this one append to that finding's repair command. */
void doctor_report(struct doctor *doctor, const char *check, enum doctor_result result,
    const char *format, ...) PRINTF_LIKE(4, 5);
/* Finishes the most recent finding by attaching the repair command that was built for it. */
void doctor_end_finding(struct doctor *doctor);
/*
 * Appends raw shell syntax to the repair command. Never pass untrusted text, because it isn't
 * quoted.
 */
void doctor_append(struct doctor *doctor, const char *text);
/* Appends words to the repair command, quoting them for the shell where necessary. */
#define doctor_words(doctor, ...) quoted_append_words(doctor_command(doctor), __VA_ARGS__)
struct bytes *doctor_command(struct doctor *doctor);
/*
 * Starts a new step in the repair command, beginning with the given words. The step runs only if
 * the earlier steps succeed.
 */
#define doctor_step(doctor, ...) steps_add(doctor_command(doctor), __VA_ARGS__)
/*
 * Starts a repair step that runs one of localhsm's programs. The step uses the program's full path
 * if searching PATH would find a different program with the same name.
 */
void doctor_program(struct doctor *doctor, const char *name);
#define doctor_localhsm(doctor, ...)                                                               \
	(doctor_program(doctor, "localhsm"), doctor_words(doctor, __VA_ARGS__))
/*
 * Appends the steps of an existing shell command. As in doctor_program(), localhsm's programs get a
 * full path if needed.
 */
void doctor_add_steps(struct doctor *doctor, const char *line);
/*
 * Starts a repair step that runs localhsm with an environment variable set. The step has the form
 * "RUNNER NAME=VALUE localhsm", where 'runner' is a command such as env or sudo.
 */
void doctor_localhsm_with_variable(
    struct doctor *doctor, const char *runner, const char *name, const char *value);
/* Adds a step that installs a system package, given its names on Debian and on RPM systems. */
void doctor_install(struct doctor *doctor, const char *debian_name, const char *rpm_name);
/* Adds a repair step that exports an environment variable. */
void doctor_export(struct doctor *doctor, const char *name, const char *value);
/*
 * Adds a step that renames a file or directory by appending ".broken", without overwriting
 * anything.
 */
void doctor_rename_broken(struct doctor *doctor, const char *path);

/* Returns the value of an environment variable, or NULL if it is unset or empty. */
const char *doctor_variable(const struct doctor *doctor, const char *name);
/*
 * Searches PATH for a program. If it is found, stores its path, with symbolic links resolved, and
 * returns true.
 */
bool doctor_find_program(const struct doctor *doctor, const char *name, char path[PATH_MAX]);
/* Returns true if 'path' is in the same directory as the running program. */
bool doctor_is_our_program(const struct doctor *doctor, const char *path);

#endif
