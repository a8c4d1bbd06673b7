/* One region of an estate, as `localhsm status` shows it. */
#ifndef LOCALHSM_STATUS_H
#define LOCALHSM_STATUS_H

#include "localhsm/overview.h"

struct json;
struct json_writer;

struct status {
	const char *location, *region;
	struct overview overview; /* its pages are those of the region */
	struct subnet_view *subnets;
	size_t n_subnets;
};
bool status_shows(const struct status *status, const char *region);

struct region_summary {
	size_t clusters, clusters_not_ok, backups;
	struct overview_kms kms;
};
struct region_summary status_sum_up(const struct overview *overview, const char *region);

/* Writes members into an open object. */
void report_status(struct json_writer *out, const struct status *status);
/* The same as an object, for json_free. NULL if memory runs out. */
struct json *report_status_tree(const struct status *status);

#endif
