/* What a configuration file must look like: tables of the known keys, and the walk through a tree.
 */
#include "config/private.h"

#include "base/error.h"
#include "base/guess.h"
#include "base/sentence.h"
#include "base/text.h"
#include "json/json-object.h"
#include "localhsm/config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PLACE_MAX 96 /* "clusters[0].cluster.servers[0]" */
#define REASON_MAX 256

const char *const config_log_types[] = {
    [CONFIG_LOG_FILE] = "file", [CONFIG_LOG_TERM] = "term", NULL};
const char *const config_log_levels[] = {[LOG_LEVEL_ERROR] = "error",
    [LOG_LEVEL_WARN] = "warn",
    [LOG_LEVEL_INFO] = "info",
    [LOG_LEVEL_DEBUG] = "debug",
    [LOG_LEVEL_TRACE] = "trace",
    NULL};
const char *const config_log_intervals[] = {[CONFIG_ROTATE_NEVER] = "never",
    [CONFIG_ROTATE_HOURLY] = "hourly",
    [CONFIG_ROTATE_DAILY] = "daily",
    [CONFIG_ROTATE_WEEKLY] = "weekly",
    NULL};
static const char *const retry_modes[] = {"off", "standard", NULL};

/* What stands in a file, for the objects around it. */
struct parts {
	const struct json *clusters, *logging; /* of the file */
	const struct json *cluster;            /* of an element of clusters */
	const struct json *servers, *options;  /* of that cluster */
};

/* The known keys of each object. Keys that are in no table may be anything. */
static const struct json_field root_fields[] = {
    {"clusters", JSON_ARRAY, JSON_REQUIRED, offsetof(struct parts, clusters)},
    {"logging", JSON_OBJECT, 0, offsetof(struct parts, logging)},
};
static const struct json_field entry_fields[] = {
    {"type", JSON_STRING, 0, JSON_NOWHERE},
    {"cluster", JSON_OBJECT, JSON_REQUIRED, offsetof(struct parts, cluster)},
};
static const struct json_field cluster_fields[] = {
    {"hsm_ca_file", JSON_STRING, 0, JSON_NOWHERE},
    {"cluster_id", JSON_STRING, 0, JSON_NOWHERE},
    {"servers", JSON_ARRAY, JSON_REQUIRED, offsetof(struct parts, servers)},
    {"client_cert_path", JSON_STRING, 0, JSON_NOWHERE},
    {"client_key_path", JSON_STRING, 0, JSON_NOWHERE},
    {"client_cert_hsm_tls_path", JSON_STRING, 0, JSON_NOWHERE},
    {"client_key_hsm_tls_path", JSON_STRING, 0, JSON_NOWHERE},
    {"options", JSON_OBJECT, 0, offsetof(struct parts, options)},
};
static const struct json_field server_fields[] = {
    {"hostname", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"port", JSON_NUMBER, 0, JSON_NOWHERE, .min = 1, .max = 65535},
    {"enable", JSON_BOOL, 0, JSON_NOWHERE},
};
static const struct json_field option_fields[] = {
    {"disable_key_availability_check", JSON_BOOL, 0, JSON_NOWHERE},
    {"validate_key_at_init", JSON_BOOL, 0, JSON_NOWHERE},
    {"enable_certificate_storage", JSON_BOOL, 0, JSON_NOWHERE},
    {"enable_clear_key_extraction_in_software", JSON_BOOL, 0, JSON_NOWHERE},
    {"enable_ecdh_without_kdf", JSON_BOOL, 0, JSON_NOWHERE},
    {"aes_key_wrap_mapping", JSON_STRING, 0, JSON_NOWHERE, .words = config_aes_key_wraps},
    {"enable_ecdsa_with_weak_hash_function", JSON_BOOL, 0, JSON_NOWHERE},
    {"retry_mode", JSON_STRING, 0, JSON_NOWHERE, .words = retry_modes},
};
static const struct json_field logging_fields[] = {
    {"log_type", JSON_STRING, 0, JSON_NOWHERE, .words = config_log_types},
    {"log_file", JSON_STRING, 0, JSON_NOWHERE},
    {"log_level", JSON_STRING, 0, JSON_NOWHERE, .words = config_log_levels},
    {"log_interval", JSON_STRING, 0, JSON_NOWHERE, .words = config_log_intervals},
};

/* Which object is being checked, and where its error goes. */
struct check {
	const char *path; /* of the file */
	struct error *err;
	char place[PLACE_MAX]; /* "" is the file itself */
};

static int refuse(const struct check *check, const char *name, const char *what)
{
	char reason[PLACE_MAX + REASON_MAX];
	const char *dot = check->place[0] && name[0] ? "." : "";

	sentence_print(reason, sizeof(reason), "%s%s%s %s", check->place, dot, name, what);
	return error_raise(check->err, ERR_CONFIG_INVALID, check->path, reason);
}

/* What a value must be that has the right type. */
static void tell_limits(const struct json_field *field, char what[REASON_MAX])
{
	size_t at;

	if (!field->words) {
		snprintf(what, REASON_MAX, "must be a whole number from %" PRIu64 " to %" PRIu64,
		    field->min, field->max);
		return;
	}
	at = (size_t)snprintf(what, REASON_MAX, "must be one of ");
	for (size_t i = 0; field->words[i] && at < REASON_MAX; i++)
		at += (size_t)snprintf(
		    what + at, REASON_MAX - at, "%s%s", i > 0 ? ", " : "", field->words[i]);
}

static int refuse_fault(void *context, const struct json_fault *fault)
{
	const struct check *check = context;
	char what[REASON_MAX];

	if (!fault->name)
		return refuse(
		    check, check->place[0] ? "" : "the top-level value", "must be an object");
	if (fault->kind == JSON_FAULT_MISSING)
		return refuse(check, fault->name, "is missing");
	if (fault->kind == JSON_FAULT_TYPE)
		snprintf(what, sizeof(what), "must be %s, not %s",
		    json_type_name(fault->field->type), json_type_name(json_type_of(fault->value)));
	else
		tell_limits(fault->field, what);
	return refuse(check, fault->name, what);
}

static int refuse_unknown(void *context, const struct json_fault *fault)
{
	/* localhsm writes these fields itself, so a file on AWS wouldn't have them. */
	static const char *const own[] = {
	    CONFIG_SHARED_MEMBER, CONFIG_COPIED_MEMBER, CONFIG_DIRECTORY_MEMBER};

	if (text_is_among(fault->name, own, ARRAY_LENGTH(own)) || guess_holds(GUESS_CONFIG_MEMBERS))
		return 0;
	return refuse(context, fault->name, "is not a known field");
}

/* For an object without other faults: what only the guess CONFIG_MEMBERS allows. */
static int check_members(
    struct check *check, const struct json *object, const struct json_field *fields, size_t count)
{
	static const char *const usual[] = {"type", "port", "enable", "logging"};
	const struct json_reader reader = {refuse_unknown, check, JSON_STRICT};

	for (size_t i = 0; i < count; i++) {
		if (text_is_among(fields[i].name, usual, ARRAY_LENGTH(usual)) &&
		    !json_member(object, fields[i].name) && !guess_holds(GUESS_CONFIG_MEMBERS))
			return refuse(check, fields[i].name, "is missing");
	}
	return json_read_object(&reader, object, fields, count, NULL);
}

/* object is NULL for an optional one that is not there; parts may be NULL. */
static int check_object(struct check *check, const struct json *object,
    const struct json_field *fields, size_t count, struct parts *parts)
{
	const struct json_reader reader = {refuse_fault, check, 0};
	const int rc = object ? json_read_object(&reader, object, fields, count, parts) : 0;

	return rc == 0 && object ? check_members(check, object, fields, count) : rc;
}

static int check_servers(struct check *check, const struct json *servers, size_t cluster)
{
	int rc = 0;

	for (size_t i = 0; i < json_count(servers) && rc == 0; i++) {
		snprintf(check->place, PLACE_MAX, "clusters[%zu].cluster.servers[%zu]", cluster, i);
		rc = check_object(
		    check, json_at(servers, i), server_fields, ARRAY_LENGTH(server_fields), NULL);
	}
	return rc;
}

static int check_cluster(struct check *check, const struct json *entry, size_t index)
{
	struct parts parts = {NULL};
	int rc;

	snprintf(check->place, PLACE_MAX, "clusters[%zu]", index);
	rc = check_object(check, entry, entry_fields, ARRAY_LENGTH(entry_fields), &parts);
	snprintf(check->place, PLACE_MAX, "clusters[%zu].cluster", index);
	if (rc == 0)
		rc = check_object(
		    check, parts.cluster, cluster_fields, ARRAY_LENGTH(cluster_fields), &parts);
	snprintf(check->place, PLACE_MAX, "clusters[%zu].cluster.options", index);
	if (rc == 0)
		rc = check_object(
		    check, parts.options, option_fields, ARRAY_LENGTH(option_fields), NULL);
	return rc == 0 ? check_servers(check, parts.servers, index) : rc;
}

static const char *cluster_id_of(const struct json *entry)
{
	return config_text(json_member(entry, "cluster"), "cluster_id");
}

/* Of several clusters each needs an id of its own, or nobody could say which one is meant. */
static int check_ids(struct check *check, const struct json *clusters)
{
	size_t count = json_count(clusters);
	char what[REASON_MAX];

	for (size_t i = 0; i < count && count > 1; i++) {
		const char *id = cluster_id_of(json_at(clusters, i));
		const struct json *earlier = json_first(clusters);

		snprintf(check->place, PLACE_MAX, "clusters[%zu].cluster", i);
		if (!id || !id[0])
			return refuse(check, "cluster_id",
			    "is missing. This field is required if the file lists more than one"
			    " cluster");
		for (size_t j = 0; j < i; j++, earlier = json_next(earlier)) {
			if (strcmp(cluster_id_of(earlier), id) != 0)
				continue;
			snprintf(what, sizeof(what), "duplicates the ID of clusters[%zu]", j);
			return refuse(check, "cluster_id", what);
		}
	}
	return 0;
}

int config_check(const struct json *root, const char *path, struct error *err)
{
	struct check check = {path, err, ""};
	struct parts parts = {NULL};
	int rc = check_object(&check, root, root_fields, ARRAY_LENGTH(root_fields), &parts);

	if (rc != 0)
		return rc;
	snprintf(check.place, PLACE_MAX, "logging");
	rc =
	    check_object(&check, parts.logging, logging_fields, ARRAY_LENGTH(logging_fields), NULL);
	if (rc != 0)
		return rc;
	check.place[0] = '\0';
	if (json_count(parts.clusters) == 0)
		return refuse(&check, "clusters", "is empty");
	for (size_t i = 0; i < json_count(parts.clusters) && rc == 0; i++)
		rc = check_cluster(&check, json_at(parts.clusters, i), i);
	return rc == 0 ? check_ids(&check, parts.clusters) : rc;
}

int config_check_servers(const struct json *root, const char *path, struct error *err)
{
	const struct json *clusters = json_member(root, "clusters");
	struct check check = {path, err, ""};

	for (size_t i = 0; i < json_count(clusters); i++) {
		const struct json *cluster = json_member(json_at(clusters, i), "cluster");

		if (json_count(json_member(cluster, "servers")) > 0)
			continue;
		snprintf(check.place, PLACE_MAX, "clusters[%zu].cluster", i);
		return refuse(&check, "servers", "is empty");
	}
	return 0;
}
