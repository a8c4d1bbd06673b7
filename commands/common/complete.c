/* Completes resource IDs. Each callback opens the estate itself, so it works in any program. */
#include "commands/common/complete.h"

#include "base/error.h"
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

/*
 * These tab completion callbacks ignore the partially typed 'word', because the caller discards
 * candidates that don't start with it.
 */
void complete_clusters(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	complete_resource(ESTATE_CLUSTERS, add, to);
}

void complete_cluster_names(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	complete_resource(ESTATE_NAMED_CLUSTERS, add, to);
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

void complete_configured(void *app UNUSED, const char *word UNUSED,
    void (*add)(void *to, const char *candidate), void *to)
{
	struct error ignored = ERROR_INIT;
	struct host host;

	host_init(&host, host_program_prefix);
	if (host_find(&host, HOME_READ, &ignored) == 0 &&
	    config_load(host.home.client, &host.config, &ignored) == 0) {
		for (size_t i = 0; i < config_cluster_count(host.config); i++) {
			if (config_cluster_id(host.config, i)[0])
				add(to, config_cluster_id(host.config, i));
		}
	}
	host_close(&host);
}
