/*
 * Opens the resources that a program or library needs: the configuration, the log, the estate, and
 * the HSM client. host.h describes the call order.
 */
#include "host/home-private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "base/hints.h"
#include "base/leniency.h"
#include "localhsm/config-hints.h"
#include "localhsm/config-sdk3.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "localhsm/journal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void host_init(struct host *host, host_prefix_fn *find_prefix)
{
	*host = (struct host){.find_prefix = find_prefix};
	machine_ports(&host->ports);
}

void host_close_log(struct host *host)
{
	struct ports machine;

	if (!host->log)
		return;
	machine_ports(&machine);
	host->ports.log = machine.log;
	host->ports.context = machine.context;
	client_log_close(host->log);
	host->log = NULL;
}

void host_reset(struct host *host)
{
	client_free(host->client);
	host->client = NULL;
	estate_close(host->estate);
	host->estate = NULL;
	/* A daemon that has dropped its root privileges can no longer change the owner of files. */
	if (geteuid() != 0)
		host->home.has_owner = false;
	if (host->is_config_adopted)
		return;
	host_close_log(host);
	config_free(host->config);
	host->config = NULL;
}

void host_close(struct host *host)
{
	host->is_config_adopted = false;
	host_reset(host);
	home_done(&host->home);
}

int host_find(struct host *host, enum home_use use, struct error *err)
{
	int rc = host->home.estate ? 0 : home_find(&host->home, host->find_prefix, use, err);

	if (rc == 0)
		host_join_trial(host);
	return rc;
}

int host_choose(struct host *host, const char *directory, struct error *err)
{
	struct home *home = &host->home;
	int rc = home_check_sandbox_access(err);

	if (rc != 0)
		return rc;
	home->estate = home_resolve(directory);
	if (!home->estate)
		return error_raise(err, ERR_HOME_UNUSABLE, directory, strerror(errno));
	home->own = path_join(home->estate, "client");
	home->client = home->own ? strdup(home->own) : NULL;
	rc = home->client ? home_apply_sandbox(home, err) : error_raise(err, ERR_MEMORY);
	if (rc == 0)
		host_join_trial(host);
	else
		home_done(home);
	return rc;
}

int host_open_estate(struct host *host, bool create, struct error *err)
{
	int rc = host_find(host, HOME_READ, err);

	if (rc != 0 || host->estate)
		return rc;
	rc = estate_open(
	    host->home.estate, create, home_owner(&host->home), &host->ports, &host->estate, err);
	if (rc != 0) {
		home_add_sudo_hint(&host->home, err);
		return rc;
	}
	estate_journal_begin(host->estate, host->entry);
	host_set_copy_logger(host);
	return 0;
}

void host_begin_entry(struct host *host)
{
	/*
	 * This process's first entry in the journal gets a random ID, and each later entry gets the
	 * previous ID plus 1. Incrementing is faster than generating a random ID, and is no more
	 * likely to collide with another process's IDs.
	 */
	host->entry = host->entry > 0 && host->entry < INT64_MAX ? host->entry + 1
								 : journal_new_number(&host->ports);
	if (host->estate)
		estate_journal_begin(host->estate, host->entry);
}

int host_add_entry(struct host *host, const struct journal_entry *entry, struct error *err)
{
	struct error ignored = ERROR_INIT;

	/*
	 * If the command failed because it couldn't connect to the database, don't record it.
	 * Another connection attempt would only add a delay.
	 */
	if (!host->estate &&
	    (entry->error == ERR_DATABASE_CONNECT || entry->error == ERR_DATABASE_FULL))
		return 0;
	/*
	 * Ignore errors here, because commands that need the database report those errors
	 * themselves.
	 */
	if (host_open_estate(host, false, &ignored) != 0)
		return 0;
	return estate_journal_add(host->estate, entry, err);
}

static const char *program_of(const struct host *host)
{
	return host->program ? host->program : CONFIG_CLI;
}

int host_edit_config(struct host *host, struct error *err)
{
	if (host->config)
		return 0;
	return config_edit_for(program_of(host), host->home.client, home_client_owner(&host->home),
	    &host->config, err);
}

int host_save_config(const struct host *host, struct error *err)
{
	return config_save(host->config, home_client_owner(&host->home), err);
}

/* Reads a cluster's CA certificate, after finding the Region that contains the cluster. */
static int read_trust_anchor(
    struct estate *estate, const char *cluster_id, struct bytes *pem, struct error *err)
{
	char region[REGION_MAX + 1];
	int rc = estate_region_of(estate, cluster_id, region, err);

	if (rc == 0)
		rc = estate_in_region(estate, region, &estate, err);
	return rc == 0 ? estate_trust_anchor(estate, cluster_id, pem, err) : rc;
}

char *host_find_ca_file(const struct host *host, const char *cluster_id)
{
	struct error ignored = ERROR_INIT;
	struct bytes anchor = BYTES_INIT;
	char *path = NULL;

	if (host->estate && read_trust_anchor(host->estate, cluster_id, &anchor, &ignored) == 0)
		path = config_find_ca_file(host->home.client, cluster_id, bytes_text(&anchor));
	bytes_done(&anchor);
	if (!path)
		path = config_ca_file_of(host->home.client, cluster_id);
	if (path && file_exists(path))
		return path;
	free(path);
	return NULL;
}

static int load_config(struct host *host, const char *file, struct error *err)
{
	struct config *config = NULL;
	int rc = file && file[0] != '\0'
		     ? config_load_file(host->home.client, file, &config, err)
		     : config_load_for(program_of(host), host->home.client, &config, err);

	if (rc == 0)
		rc = home_complete(&host->home, config, err);
	if (rc == 0)
		host->config = config;
	else
		config_free(config);
	return rc;
}

static void log_alternative_behavior(const struct ports *ports)
{
	const enum guess_id id = guess_chosen();

	if (id != GUESS_COUNT)
		ports_log(ports, LOG_LEVEL_WARN, "guess",
		    "'localhsm run --guess %s' is simulating an alternative behavior. %s",
		    guess_name(id), guess_alternative(id));
}

static void open_log_of(struct host *host, const struct config *config, const char **warning)
{
	host->log = client_log_open(config, &host->ports, home_owner(&host->home), warning);
	if (!host->log)
		return;
	host->ports.context = host->log;
	host->ports.log = client_log_write;
	log_alternative_behavior(&host->ports);
}

static void open_log(struct host *host, const char **warning)
{
	open_log_of(host, host->config, warning);
}

static void open_default_log(struct host *host, const char **warning)
{
	struct error ignored = ERROR_INIT;
	struct config *config = NULL;

	if (config_new_for(program_of(host), host->home.client, &config, &ignored) == 0 &&
	    home_complete(&host->home, config, &ignored) == 0)
		open_log_of(host, config, warning);
	config_free(config);
}

void host_ensure_log(struct host *host, const char *config_file)
{
	struct error ignored = ERROR_INIT;
	const char *warning = NULL;

	if (host->log || host_find(host, HOME_READ, &ignored) != 0)
		return;
	if (host->config || load_config(host, config_file, &ignored) == 0)
		open_log(host, &warning);
	else if (file_exists(host->home.client))
		open_default_log(host, &warning);
	if (warning)
		host_close_log(host);
}

void host_adopt_config(struct host *host, struct config *config)
{
	const char *ignored = NULL;

	host->config = config;
	host->is_config_adopted = true;
	open_log(host, &ignored);
}

static int note_cluster(void *found, const struct cluster_view *cluster, struct error *err UNUSED)
{
	*(bool *)found |= cluster->cluster_certificate && cluster->n_hsms > 0;
	return 0;
}

/*
 * Sets *found if any Region has an initialized cluster with at least one HSM. This function opens
 * the database separately, so 'host' isn't modified.
 */
static int find_usable_cluster(const struct host *host, bool *found)
{
	struct error ignored = ERROR_INIT;
	struct estate *estate = NULL, *regional;
	const char *region;
	int rc = estate_open(
	    host->home.estate, false, home_owner(&host->home), &host->ports, &estate, &ignored);

	for (size_t i = 0; rc == 0 && !*found && (region = estate_region_at(i)) != NULL; i++) {
		rc = estate_in_region(estate, region, &regional, &ignored);
		if (rc == 0)
			rc = estate_each_cluster(regional, note_cluster, found, &ignored);
	}
	estate_close(estate);
	return rc;
}

static bool has_usable_cluster(const struct host *host)
{
	bool found = false;

	return find_usable_cluster(host, &found) == 0 && found;
}

bool host_lacks_cluster(const struct host *host)
{
	bool found = false;
	const int rc = find_usable_cluster(host, &found);

	return rc == ERR_ESTATE_MISSING || (rc == 0 && !found);
}

/*
 * Suggests running 'localhsm join' if clusters exist but the client isn't configured. The
 * suggestion is appended to the error message instead of being stored as a hint. Hints are shown
 * only on a terminal, so users in containers often wouldn't see it.
 */
static void explain_missing_config(const struct host *host, struct error *err)
{
	if (config_state_at(host->home.client) == CONFIG_ABSENT && has_usable_cluster(host))
		error_append(err, ". To use the estate's existing clusters, run 'localhsm join'");
}

/*
 * Sets 'err' for a configuration file that still contains the placeholder HSM address, and returns
 * the error code. The default hint suggests configure-cli and 'localhsm up', which wouldn't help a
 * library that has its own file, or whose host was configured only for cloudhsm-cli.
 */
static int refuse_template(const struct host *host, struct error *err)
{
	int rc = error_raise(err, ERR_CONFIG_HOSTNAME, CONFIG_PLACEHOLDER);
	struct hint_reader file = {.component = CONFIG_CLI};

	config_describe_file(host->home.client, config_path(host->config), &file);
	if (strcmp(file.component, CONFIG_CLI) != 0 ||
	    (!file.foreign_config && config_state_at(host->home.client) == CONFIG_CONFIGURED))
		error_advise(err, "As on AWS, each library needs its own configuration. Run "
				  "'localhsm doctor', which prints the whole command.");
	else if (has_usable_cluster(host))
		error_advise(err, "Run 'localhsm join' to configure all clusters in the estate, "
				  "or '{configure} -a <HSM IP>' to configure one of them.");
	return rc;
}

int host_open_client(
    struct host *host, const char *config_file, const char **warning, struct error *err)
{
	int rc = host_find(host, HOME_READ, err);

	*warning = NULL;
	if (rc == 0 && !host->config) {
		rc = load_config(host, config_file, err);
		if (rc == 0)
			open_log(host, warning);
		else if (rc == ERR_CONFIG_MISSING && err)
			explain_missing_config(host, err);
	}
	/*
	 * Report a missing configuration before opening the database, which might not exist either.
	 */
	if (rc == 0 && config_is_template(host->config))
		rc = refuse_template(host, err);
	if (rc == 0)
		rc = host_open_estate(host, false, err);
	if (rc == 0 && !host->client)
		rc = client_new(
		    estate_store(host->estate), host->config, &host->ports, &host->client, err);
	return rc;
}

int host_check_files(const struct host *host, const char *config_file)
{
	/* A strict mode check would open the estate, which needs OpenSSL. */
	const struct leniency_judge judge = leniency_set_judge(LENIENCY_NO_JUDGE);
	struct error ignored = ERROR_INIT;
	struct host fresh = {.program = host->program};
	int rc = home_find(&fresh.home, host->find_prefix, HOME_READ, &ignored);

	if (rc == 0)
		rc = load_config(&fresh, config_file, &ignored);
	if (rc == 0 && config_is_template(fresh.config))
		rc = ERR_CONFIG_HOSTNAME;
	if (rc == 0 && !directory_is_estate(fresh.home.estate))
		rc = ERR_ESTATE_MISSING;
	host_close(&fresh);
	leniency_set_judge(judge);
	return rc;
}

int host_open_sdk3(struct host *host, const char *file, struct error *err)
{
	const char *ignored = NULL;
	/*
	 * Read the configuration from the directory in which Client SDK 3's 'configure' tool saves
	 * it. Passing HOME_EDIT selects that directory, although nothing is edited here.
	 */
	int rc = host_find(host, HOME_EDIT, err);

	if (rc == 0 && !host->config) {
		rc = config_load_sdk3(host->home.client, file, &host->config, err);
		if (rc == 0)
			rc = home_complete(&host->home, host->config, err);
		if (rc == 0)
			open_log(host, &ignored);
	}
	return rc == 0 ? host_open_client(host, NULL, &ignored, err) : rc;
}
