/*
 * What is wrong with a cluster, by one table of rules. The clusters are those of an estate, or real
 * ones as the lists of scripts/collect show them. Nothing is changed, and nobody logs in.
 *
 * Subjects, labels and messages can hold the users' own text: escape them.
 */
#ifndef LOCALHSM_LAB_CHECK_H
#define LOCALHSM_LAB_CHECK_H

#include "base/attributes.h"
#include "base/pool.h"
#include "lab/steps.h"
#include "localhsm/estate.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct config;
struct error;
struct inventory;

/* Critical means unusable now, or locked out. */
enum severity { SEVERITY_ADVICE, SEVERITY_WARNING, SEVERITY_CRITICAL, SEVERITIES };
const char *severity_name(enum severity severity); /* "critical" */

enum rule_id {
#define RULE(constant, ...) RULE_##constant,
#include "lab/check-rules.def"
#undef RULE
	RULE_COUNT
};

extern const struct rule {
	const char *name, *area;
	enum severity severity;
	const char *title, *description, *source;
} check_rules[RULE_COUNT];

struct check_finding {
	enum rule_id rule;
	enum severity severity;
	char cluster_id[RESOURCE_ID_MAX + 1];
	/* A username, a key's reference, a quorum service, or the id of a cluster or of an HSM. */
	const char *name;
	const char *label;   /* of a key; NULL for other subjects */
	const char *subject; /* the name, and for a key with a label "NAME (LABEL)" */
	const char *message; /* what is wrong, in whole sentences */
	const char *advice;  /* the next step, and who may take it */
	/* It is safe alone, and in any order with the others. NULL if there is no such repair. */
	const char *command;
	struct repair_terms terms;
	bool is_final; /* only an earlier state of the cluster is free of it */
};

/* A rule that was applied to only a part of a cluster, or not at all. */
struct check_omission {
	enum rule_id rule;                    /* RULE_COUNT: it concerns all rules */
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "": it concerns no single cluster */
	const char *reason;                   /* a sentence */
	bool is_limit; /* this kind of input never shows it; otherwise it is a gap */
};

struct checked_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	char name[4 * TAG_VALUE_MAX + 1]; /* its tag Name */
	size_t hsms, users, keys;         /* that were checked */
	int64_t listed_at; /* microseconds since 1970; 0: not from lists, or unknown */
	bool adds_hsm;     /* One of its repair commands uses up an HSM of the Region's quota. */
};

/* It begins as zeros. The caller calls check_report_done, also on failure. */
struct check_report {
	struct pool pool;
	bool is_brief; /* set by a caller who needs only the names and labels of keys, and no texts
			*/
	bool is_from_lists;
	int64_t now; /* When the check ran. It is 0 if the caller uses only check_apply(). */
	struct checked_cluster *clusters;
	size_t n_clusters;
	/* The worst first; then by rule, and in the order of the clusters. */
	struct check_finding *findings;
	size_t n_findings;
	struct check_omission *omissions;
	size_t n_omissions;
};
void check_report_done(struct check_report *report);
/* The first finding of a rule, or NULL. name NULL: about any subject. */
const struct check_finding *check_find(
    const struct check_report *report, enum rule_id rule, const char *name);

/* The findings of one cluster, rule and severity. It begins as zeros. */
struct check_group {
	const struct check_finding *first;
	size_t count;
};
/* After the last group, it returns false and changes nothing. */
bool check_next_group(
    const struct check_report *report, const char *cluster_id, struct check_group *group);

struct check_request {
	const char *cluster_id; /* NULL: all clusters, in all regions */
	/* The configuration of this host's client, or NULL if it has none. */
	const struct config *config;
	enum severity least; /* findings below it are left out */
};

/* In one transaction. ERR_LAB if there is no such cluster. */
MUST_CHECK int check_estate(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err);
/* now is in microseconds since 1970. ERR_FILE_READ; ERR_LAB if the lists lack the cluster. */
MUST_CHECK int check_lists(const char *directory, int64_t now, const struct check_request *request,
    struct check_report *report, struct error *err);

/* Records that this host's client configuration exists but could not be loaded. */
void check_note_unreadable_config(struct check_report *report, const struct error *cause);

/* The steps of those, for a tool that has read the cluster. */

/* Adds commands and advice to what the HSMs of an estate disagree on. In its transaction. */
MUST_CHECK int check_find_repairs(struct inventory *inventory, struct error *err);
/* Adds the cluster, with the findings and omissions of all rules. */
MUST_CHECK int check_apply(const struct inventory *inventory, enum severity least,
    struct check_report *report, struct error *err);
/* After the last cluster. */
MUST_CHECK int check_sort(struct check_report *report, struct error *err);

#endif
