/* Determines which cluster a client uses, so that a repair never moves it to another cluster. */
#include "base/files.h"
#include "lab/doctor/checks.h"
#include "lab/up.h"
#include "localhsm/config.h"
#include "localhsm/snapshot.h"

#include <string.h>

static void target_describe(
    struct doctor *doctor, const char *cluster_id, struct doctor_target *target)
{
	struct estate *estate = doctor->estate;
	struct error ignored = ERROR_INIT;
	struct cluster_view view;
	char region[REGION_MAX + 1];

	*target = (struct doctor_target){.estate = NULL};
	if (estate_region_of(estate, cluster_id, region, &ignored) == 0 && region[0] != '\0' &&
	    estate_in_region(estate, region, &estate, &ignored) == 0 &&
	    estate_describe_cluster(estate, cluster_id, &view, &ignored) == 0)
		*target = (struct doctor_target){
		    .estate = estate, .view = view, .region = estate_chosen_region(estate)};
}

void doctor_target_find(
    struct doctor *doctor, const struct doctor_entry *entry, struct doctor_target *target)
{
	const struct lab lab = {.estate = doctor->estate};
	struct error ignored = ERROR_INIT;
	char id[RESOURCE_ID_MAX + 1];

	if (lab_identify(&lab, entry->config, entry->index, id, &ignored) != 0)
		id[0] = '\0';
	target_describe(doctor, id, target);
}

bool doctor_ca_file_contains(const struct doctor_entry *entry, const char *certificate)
{
	struct bytes file = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	/*
	 * The certificate's last character isn't compared, because files can lack the final
	 * newline.
	 */
	const bool found =
	    entry->config && certificate && certificate[0] != '\0' &&
	    file_read_regular(config_ca_file(entry->config, entry->index), CONFIG_CA_FILE_MAX,
		&file, &ignored) == 0 &&
	    memmem(bytes_text(&file), file.len, certificate, strlen(certificate) - 1);

	bytes_done(&file);
	return found;
}

/* Returns true if the entry's CA file contains the CA certificate of the cluster. */
static bool trusts(const struct doctor_entry *entry, struct estate *estate, const char *cluster_id)
{
	struct bytes anchor = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	const bool found = estate_trust_anchor(estate, cluster_id, &anchor, &ignored) == 0 &&
			   doctor_ca_file_contains(entry, bytes_text(&anchor));

	bytes_done(&anchor);
	return found;
}

bool doctor_target_is_trusted(const struct doctor_entry *entry, const struct doctor_target *target)
{
	return target->estate ? trusts(entry, target->estate, target->view.cluster_id)
			      : target->has_trusted_choices;
}

struct candidates {
	size_t count;
	char cluster_id[RESOURCE_ID_MAX + 1]; /* The last candidate. */
	const char *region;                   /* A placeholder if the Regions differ. */
	struct bytes list;
};

struct target_search {
	const struct doctor_entry *entry; /* NULL if no cluster is configured. */
	bool needs_hsm1;
	struct estate *estate;
	struct candidates usable, trusted;
};

static void add_candidate(
    struct candidates *candidates, const struct cluster_view *cluster, const char *region)
{
	const bool is_first = candidates->count++ == 0;

	memcpy(candidates->cluster_id, cluster->cluster_id, sizeof(candidates->cluster_id));
	candidates->region =
	    is_first || strcmp(candidates->region, region) == 0 ? region : "<REGION>";
	bytes_append_format(
	    &candidates->list, "%s%s in %s", is_first ? "" : ", ", cluster->cluster_id, region);
}

static int note_cluster(void *context, const struct cluster_view *cluster, struct error *err UNUSED)
{
	struct target_search *search = context;
	const char *region = estate_chosen_region(search->estate);

	if (cluster->state == CLUSTER_DELETED ||
	    (search->needs_hsm1 && cluster->type != HSM_TYPE_HSM1_MEDIUM))
		return 0;
	if (lab_cluster_accepts_clients(cluster))
		add_candidate(&search->usable, cluster, region);
	if (search->entry && trusts(search->entry, search->estate, cluster->cluster_id))
		add_candidate(&search->trusted, cluster, region);
	return 0;
}

/* Returns true if the entry has the ID of a cluster that the estate has, or once had. */
static bool has_known_id(const struct doctor *doctor, const struct doctor_entry *entry)
{
	const char *id = config_cluster_id(entry->config, entry->index);
	struct error ignored = ERROR_INIT;
	bool is_known = false;

	return estate_knows_cluster(doctor->estate, id, &is_known, &ignored) != 0 || is_known;
}

void doctor_target_infer(struct doctor *doctor, const struct doctor_entry *entry, bool needs_hsm1,
    struct doctor_target *target)
{
	struct target_search search = {.entry = entry, .needs_hsm1 = needs_hsm1};
	struct error ignored = ERROR_INIT;
	struct candidates *best;
	bool is_trusted;

	for (size_t i = 0; doctor->estate && estate_region_at(i); i++) {
		if (estate_in_region(
			doctor->estate, estate_region_at(i), &search.estate, &ignored) != 0 ||
		    estate_each_cluster(search.estate, note_cluster, &search, &ignored) != 0)
			break;
	}
	is_trusted = search.trusted.count > 0;
	best = is_trusted ? &search.trusted : &search.usable;
	*target = (struct doctor_target){.estate = NULL};
	if (best->count == 1 && (!entry || (is_trusted && !has_known_id(doctor, entry))))
		target_describe(doctor, best->cluster_id, target);
	else if (best->count > 0)
		*target = (struct doctor_target){.view.cluster_id = "<CLUSTER_ID>",
		    .region = best->region,
		    .choices = pool_take(&doctor->pool, &best->list),
		    .has_trusted_choices = is_trusted};
	bytes_done(&search.usable.list);
	bytes_done(&search.trusted.list);
}

void doctor_offer_choices(struct doctor *doctor, const struct doctor_target *target)
{
	struct doctor_finding *finding;

	if (!target->choices || doctor->pool.failed)
		return;
	finding = &doctor->findings[doctor->n_findings - 1];
	finding->message = pool_format(&doctor->pool,
	    "%s%s localhsm can't tell which cluster this client should use. Complete the command "
	    "for one of these clusters: %s",
	    finding->message, finding->message[strlen(finding->message) - 1] == '.' ? "" : ".",
	    target->choices);
}

void doctor_target_done(struct doctor_target *target)
{
	if (target->estate)
		cluster_view_done(&target->view);
}

char *doctor_target_ca_file(const struct doctor *doctor, const struct doctor_target *target)
{
	const char *id = target->view.cluster_id;
	struct error ignored = ERROR_INIT;
	struct bytes anchor = BYTES_INIT;
	char *path = NULL;

	if (target->estate && estate_trust_anchor(target->estate, id, &anchor, &ignored) == 0)
		path = config_find_ca_file(doctor->host->home.client, id, bytes_text(&anchor));
	bytes_done(&anchor);
	return path;
}
