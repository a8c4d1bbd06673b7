/*
 * This file creates and modifies an estate for a Java unit test. The Java code passes the estate's
 * directory as the first argument of each operation.
 */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "lab/renewal.h"
#include "lab/up.h"
#include "localhsm/config.h"
#include "localhsm/fault.h"
#include "localhsm/snapshot.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* This password is documented in localhsm-jce(7), so that users can log in with cloudhsm-cli. */
#define ADMIN_PASSWORD "Adm1n-pass!"

/*
 * The path of a marker directory, which indicates that a new test cluster has no crypto user yet.
 * If the marker exists, the next login first creates a crypto user with the supplied username and
 * password.
 */
struct marker {
	char path[PATH_MAX];
};

static struct marker marker_of(const char *directory)
{
	struct marker marker;

	if (snprintf(marker.path, sizeof(marker.path), "%s/client/lacks-user", directory) >=
	    PATH_MAX)
		marker.path[0] = '\0';
	return marker;
}

/*
 * Validates the call's arguments, and sets up 'host' to use the estate in 'directory'. The caller
 * must close 'host' even if this function fails.
 */
static int begin(struct call *call, const char *directory, struct host *host)
{
	int rc = call_check(call);

	host_init(host, NULL);
	return rc == 0 ? host_choose(host, directory, &call->err) : rc;
}

static int open_lab(struct host *host, struct lab *lab, struct error *err)
{
	int rc = host_open_estate(host, true, err);

	if (rc == 0)
		rc = host_edit_config(host, err);
	*lab = (struct lab){.estate = host->estate, .config = host->config, .ports = &host->ports};
	return rc;
}

static int configure_if_usable(void *context, const struct cluster_view *cluster, struct error *err)
{
	const struct lab *lab = context;
	char *ca_file = NULL;
	int rc = 0;

	if (config_is_template(lab->config) && cluster->cluster_certificate && cluster->n_hsms > 0)
		rc = lab_enter_cluster(lab, cluster->cluster_id, &ca_file, err);
	free(ca_file);
	return rc;
}

/*
 * Configures the client to use the first initialized cluster that has an HSM. An existing client
 * configuration is left unchanged.
 */
static int configure_first_cluster(const struct lab *lab, struct error *err)
{
	struct lab regional = *lab;
	int rc = 0;

	for (size_t i = 0; rc == 0 && estate_region_at(i); i++) {
		rc = estate_in_region(lab->estate, estate_region_at(i), &regional.estate, err);
		if (rc == 0)
			rc = estate_each_cluster(
			    regional.estate, configure_if_usable, &regional, err);
		if (rc == 0 && !config_is_template(lab->config))
			return config_save(lab->config, NULL, err);
	}
	return rc;
}

static int make_cluster(const struct lab *lab, const char *mode, uint64_t hsms, struct error *err)
{
	struct secret password = SECRET_INIT;
	const struct lab_cluster_request request = {
	    .hsm_type = "hsm2m.medium", .mode = mode, .hsms = hsms, .password = &password};
	struct cluster_view cluster;
	int rc = estate_set(lab->estate, "password-cost", "fast", err);

	if (rc == 0 && secret_set_text(&password, ADMIN_PASSWORD) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = lab_make_cluster(lab, &request, &cluster, err);
	secret_done(&password);
	if (rc != 0)
		return rc;
	cluster_view_done(&cluster);
	if (hsms > 1)
		return 0;
	rc = config_set_option_flag(lab->config, 0, "disable_key_availability_check", true, err);
	return rc == 0 ? config_save(lab->config, NULL, err) : rc;
}

/*
 * Creates the marker and the cluster. Like 'localhsm up', this function also updates configuration
 * files that list only deleted clusters, such as the provider's own file after 'localhsm destroy'.
 */
static int make_first_cluster(const struct lab *lab, const char *directory, const char *mode,
    uint64_t hsms, struct error *err)
{
	const struct marker marker = marker_of(directory);
	struct renewal renewal = {.stale = 0};
	int rc = renewal_begin(lab, &renewal, err);

	if (rc != 0)
		return rc;
	if (mkdir(marker.path, S_IRWXU) != 0 && errno != EEXIST)
		return error_raise(err, ERR_HOME_UNUSABLE, directory, strerror(errno));
	rc = make_cluster(lab, mode, hsms, err);
	if (rc != 0) {
		(void)rmdir(marker.path);
		return rc;
	}
	return renewal_finish(lab, &renewal, err);
}

/*
 * Creates a cluster for a test, unless a usable cluster already exists. The arguments are the
 * estate's directory, the cluster's mode, and the number of HSMs.
 */
int run_make_estate(struct call *call)
{
	const char *directory = call_read_text(call);
	const char *mode = call_read_text(call);
	uint64_t hsms = call_read_number(call);
	struct host host;
	struct lab lab;
	const struct marker marker = marker_of(directory);
	int rc = begin(call, directory, &host);

	/*
	 * Don't lock a finished configuration, which might be read-only. If the marker exists,
	 * another JVM may still be creating the cluster, and open_lab() waits for that JVM.
	 */
	if (rc == 0 && config_state_at(host.home.client) == CONFIG_CONFIGURED &&
	    access(marker.path, F_OK) != 0) {
		host_close(&host);
		return 0;
	}
	if (rc == 0)
		rc = open_lab(&host, &lab, &call->err);
	if (rc == 0 && config_is_template(host.config))
		rc = configure_first_cluster(&lab, &call->err);
	if (rc == 0 && config_is_template(host.config))
		rc = make_first_cluster(&lab, directory, mode, hsms, &call->err);
	host_close(&host);
	return rc;
}

/*
 * Restores an estate from a snapshot file, and configures the client to use the estate's first
 * cluster. The arguments are the directory to restore into and the snapshot's path.
 */
int run_load_estate(struct call *call)
{
	const char *directory = call_read_text(call);
	const char *path = call_read_text(call);
	struct snapshot_contents contents;
	struct error *err = &call->err;
	struct host host;
	struct lab lab;
	int rc = begin(call, directory, &host);

	if (rc == 0)
		rc =
		    snapshot_load(host.home.estate, path, false, NULL, &host.ports, &contents, err);
	if (rc == 0)
		rc = open_lab(&host, &lab, err);
	if (rc == 0)
		rc = configure_first_cluster(&lab, err);
	if (rc == 0 && config_is_template(host.config))
		rc = error_raisef(err, ERR_LAB,
		    "The snapshot %s has no cluster with an HSM. Run 'localhsm up' before you save "
		    "the snapshot",
		    path);
	host_close(&host);
	return rc;
}

/*
 * Tells the Java code whether the test cluster still needs its first crypto user. If so, the Java
 * code creates the user at the next login.
 */
int run_lacks_user(struct call *call)
{
	const struct marker marker = marker_of(call_read_text(call));

	bytes_append_u64(call->response, access(marker.path, F_OK) == 0);
	return call_check(call);
}

static int add_user(struct call *call, const char *directory)
{
	const struct marker marker = marker_of(directory);
	const char *user = call_read_text(call), *warning = NULL;
	struct key_number given = call_read_blob(call);
	struct secret admin = SECRET_INIT, password = SECRET_INIT;
	struct connection *connection = NULL;
	struct error *err = &call->err;
	struct host host;
	int rc = begin(call, directory, &host);

	if (rc == 0 && (secret_set_text(&admin, ADMIN_PASSWORD) != 0 ||
			   secret_set(&password, given.data, given.len) != 0))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = host_open_client(&host, NULL, &warning, err);
	if (rc == 0)
		rc = client_connect(host.client, NULL, &connection, err);
	if (rc == 0)
		rc = client_login(connection, "admin", ROLE_ADMIN, &admin, err);
	if (rc == 0)
		rc = user_create(connection, user, ROLE_CRYPTO_USER, &password, NULL, err);
	if (rc == 0)
		(void)rmdir(marker.path);
	secret_done(&admin);
	secret_done(&password);
	host_close(&host);
	return rc;
}

/*
 * Creates a crypto user. The arguments are the estate's directory, the username, and the password.
 */
int run_add_user(struct call *call)
{
	return add_user(call, call_read_text(call));
}

/*
 * Creates the test cluster's first crypto user, unless another JVM has already done so. We lock the
 * client configuration, so that only one JVM tries at a time.
 */
int run_add_first_user(struct call *call)
{
	const char *directory = call_read_text(call);
	const struct marker marker = marker_of(directory);
	struct host host;
	int rc;

	host_init(&host, NULL);
	rc = host_choose(&host, directory, &call->err);
	if (rc == 0)
		rc = host_edit_config(&host, &call->err);
	if (rc == 0 && access(marker.path, F_OK) == 0) {
		rc = add_user(call, directory);
		/*
		 * We can't create the user if it already exists or if someone has changed the admin
		 * password. Ignore both errors. If the user is missing or has a different password,
		 * the next login reports the problem.
		 */
		if (rc == ERR_USER_EXISTS || rc == ERR_CREDENTIALS) {
			(void)rmdir(marker.path);
			rc = 0;
		}
	}
	host_close(&host);
	return rc;
}

struct fault {
	struct estate *estate;
	struct fault_request request;
	uint64_t hsms;
};

static int set_fault(void *context, const struct cluster_view *cluster, struct error *err)
{
	const struct fault *fault = context;
	struct fault_request request = fault->request;
	int rc = 0;

	/*
	 * To simulate a failure of all HSMs, inject it for the whole cluster at once. If we
	 * injected it one HSM at a time, other threads could send requests in between. A temporary
	 * failure might then end on one HSM before it starts on the next.
	 */
	if (fault->hsms >= cluster->n_hsms)
		return estate_fault_add(fault->estate, &request, err);
	for (size_t i = 0; rc == 0 && i < fault->hsms; i++) {
		request.hsm_id = cluster->hsms[i].hsm_id;
		rc = estate_fault_add(fault->estate, &request, err);
	}
	return rc;
}

/*
 * Injects a simulated HSM failure. The arguments are:
 *
 * - The directory of the estate
 * - The type of failure
 * - The delay in milliseconds (for SLOW), or the number of requests to affect
 * - The number of HSMs to affect
 */
int run_set_fault(struct call *call)
{
	static const char *const kinds[] = {[FAULT_UNREACHABLE] = "UNREACHABLE",
	    [FAULT_LOST_WRITE] = "LOST_WRITE",
	    [FAULT_SLOW] = "SLOW",
	    [FAULT_THROTTLED] = "THROTTLED",
	    [FAULT_LOST_ANSWER] = "LOST_ANSWER",
	    [FAULT_REFUSES] = "REFUSES"};
	const char *directory = call_read_text(call);
	enum fault_kind kind = CALL_READ_CHOICE(call, kinds);
	const struct fault_request request = {
	    .kind = kind, .amount = (uint32_t)call_read_number(call)};
	uint64_t hsms = call_read_number(call);
	struct host host;
	int rc = begin(call, directory, &host);

	if (rc == 0)
		rc = host_open_estate(&host, false, &call->err);
	if (rc == 0)
		rc = estate_each_cluster(host.estate, set_fault,
		    &(struct fault){host.estate, request, hsms}, &call->err);
	host_close(&host);
	return rc;
}

int run_clear_faults(struct call *call)
{
	struct host host;
	size_t cleared;
	int rc = begin(call, call_read_text(call), &host);

	if (rc == 0)
		rc = host_open_estate(&host, false, &call->err);
	if (rc == 0)
		rc = estate_fault_clear(host.estate, NULL, FAULT_KINDS, &cleared, &call->err);
	host_close(&host);
	return rc;
}

/*
 * Turns strict mode on or off. The arguments are the estate's directory and either "on" or "off".
 */
int run_set_strict(struct call *call)
{
	const char *directory = call_read_text(call);
	const char *value = call_read_text(call);
	struct host host;
	int rc = begin(call, directory, &host);

	if (rc == 0)
		rc = host_open_estate(&host, false, &call->err);
	if (rc == 0)
		rc = estate_set(host.estate, "strict", value, &call->err);
	host_close(&host);
	return rc;
}
