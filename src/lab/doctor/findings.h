/* What doctor has found so far, and the commands that repair it. */
#ifndef LOCALHSM_LAB_DOCTOR_FINDINGS_H
#define LOCALHSM_LAB_DOCTOR_FINDINGS_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "lab/check.h"
#include "lab/doctor.h"
#include "lab/steps.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct error;
struct fault_view;
struct user_view;

/* The findings for one cluster. Components with the same client settings share them. */
struct known_cluster {
	bool needs_two_hsms, is_reported;
	const char *certificate; /* The path of the client's mutual TLS certificate, or "". */
	struct check_report report;
	struct user_view *users; /* NULL: it was not asked, because it is slow or does not answer */
	size_t n_users;
};

struct doctor {
	const struct doctor_host *host;
	struct estate *estate; /* NULL if it cannot be used */
	bool is_shared;        /* the estate is in a database */
	struct doctor_finding *findings;
	size_t n_findings;
	struct bytes command; /* of the latest finding */
	struct pool pool;
	struct fault_view *faults;
	size_t n_faults;
	struct known_cluster *clusters;
	size_t n_clusters;
};

/* Adds a finding. The functions below append to the command of the latest one. */
void doctor_report(struct doctor *doctor, const char *check, enum doctor_result result,
    const char *format, ...) PRINTF_LIKE(4, 5);
/* Gives the latest finding its command. */
void doctor_end_finding(struct doctor *doctor);
/* Text of ours that a shell is to interpret. */
void doctor_append(struct doctor *doctor, const char *text);
/* Words, in quotes where they need them. */
#define doctor_words(doctor, ...) quoted_append_words(doctor_command(doctor), __VA_ARGS__)
struct bytes *doctor_command(struct doctor *doctor);
/* Begins a step, which runs if those before it have succeeded, with words. */
#define doctor_step(doctor, ...) steps_add(doctor_command(doctor), __VA_ARGS__)
/* Begins a step with one of our programs. It has a path if PATH would lead to another one. */
void doctor_program(struct doctor *doctor, const char *name);
#define doctor_localhsm(doctor, ...)                                                               \
	(doctor_program(doctor, "localhsm"), doctor_words(doctor, __VA_ARGS__))
/* The steps of a line for a shell. Our programs get a path as above. */
void doctor_paste(struct doctor *doctor, const char *line);
/* Begins a step that runs localhsm after a word such as env or sudo, with one more variable. */
void doctor_localhsm_with(
    struct doctor *doctor, const char *runner, const char *name, const char *value);
/* Adds a step that installs a system package, given its names on Debian and on RPM systems. */
void doctor_install(struct doctor *doctor, const char *debian_name, const char *rpm_name);
/* A step that sets a variable. */
void doctor_export(struct doctor *doctor, const char *name, const char *value);
/* A step that renames a file or directory, and overwrites nothing. */
void doctor_move_away(struct doctor *doctor, const char *path);

/* The value of a variable; NULL if it is not set or empty. */
const char *doctor_variable(const struct doctor *doctor, const char *name);
/* The file that PATH has for a program, after following links. */
bool doctor_find_program(const struct doctor *doctor, const char *name, char path[PATH_MAX]);
/* Whether such a path is in the directory of this program. */
bool doctor_is_sibling(const struct doctor *doctor, const char *path);

#endif
