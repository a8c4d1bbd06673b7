/* Completes resource IDs. Each callback opens the estate itself, so it works in any program. */
#include "commands/common/complete.h"

#include "base/error.h"
#include "cli/completion.h"
#include "commands/common/annotate.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"

static void complete_resource(enum estate_resource resource, estate_id_fn *add, void *to)
{
	struct error ignored = ERROR_INIT;
	struct host host;

	host_init(&host, host_program_prefix);
	if (host_open_estate(&host, false, &ignored) == 0)
		(void)!estate_complete(host.estate, resource, add, to, &ignored);
	host_close(&host);
}

/* Offers the ID of each cluster, with the name as a note, or also as a candidate of its own. */
static void offer_clusters(bool offers_names, estate_id_fn *add, void *to)
{
	struct cluster_names names = {.count = 0};
	struct error ignored = ERROR_INIT;
	struct host host;

	host_init(&host, host_program_prefix);
	if (host_open_estate(&host, false, &ignored) == 0)
		annotate_read_names(host.estate, &names);
	host_close(&host);
	for (size_t i = 0; i < names.count; i++) {
		const struct named_cluster *cluster = &names.at[i];

		if (cluster->is_deleted)
			continue;
		add(to, cluster->id);
		completion_add_note(to, cluster->id, cluster->name);
		if (offers_names && cluster->name[0] != '\0')
			add(to, cluster->name);
	}
	cluster_names_done(&names);
}

/*
 * These tab completion callbacks ignore the partially typed 'word', because the caller discards
 * candidates that don't start with it.
 */
void complete_clusters(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	offer_clusters(false, add, to);
}

void complete_cluster_names(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	offer_clusters(true, add, to);
}

void complete_hsms(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	complete_resource(ESTATE_HSMS, add, to);
}

void complete_backups(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	complete_resource(ESTATE_BACKUPS, add, to);
}

void complete_resources(
    void *app, const char *word, void (*add)(void *to, const char *candidate), void *to)
{
	complete_clusters(app, word, add, to);
	complete_backups(app, word, add, to);
}

void complete_from_host(
    const struct host *host, void (*add)(void *to, const char *candidate), void *to)
{
	struct cluster_names names = {.count = 0};

	annotate_read_names(host->estate, &names);
	for (size_t i = 0; i < config_cluster_count(host->config); i++) {
		const char *id = config_cluster_id(host->config, i);

		if (*id == '\0')
			continue;
		add(to, id);
		completion_add_note(to, id, cluster_names_find(&names, id));
	}
	cluster_names_done(&names);
}

void complete_configured(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	struct error ignored = ERROR_INIT;
	struct host host;

	host_init(&host, host_program_prefix);
	if (host_find(&host, HOME_READ, &ignored) == 0 &&
	    config_load(host.home.client, &host.config, &ignored) == 0) {
		(void)!host_open_estate(&host, false, &ignored);
		complete_from_host(&host, add, to);
	}
	host_close(&host);
}
