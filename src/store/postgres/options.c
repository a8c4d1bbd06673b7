/*
 * Fills in the PostgreSQL connection options that the user didn't specify. Values come from the
 * service file, the environment, and our defaults, in that order.
 *
 * We can't leave this to libpq, for two reasons. It would let our defaults override the other
 * sources. It would also use environment variables that the application has set for a different
 * database.
 */
#include "store/postgres/private.h"

#include "base/text.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/*
 * These libpq environment variables select the server and session. The application that loads our
 * library might have set them for a different database.
 */
static const char *const server_variables[] = {"PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE",
    "PGUSER", "PGSERVICE", "PGSERVICEFILE", "PGOPTIONS"};

static const struct {
	const char *keyword, *value, *in_home;
} defaults[] = {{"connect_timeout", "4"}, {"keepalives", "1"}, {"keepalives_idle", "4"},
    {"keepalives_interval", "2"}, {"keepalives_count", "3"}, {"tcp_user_timeout", "10000"},
    {"target_session_attrs", "read-write"}, {"fallback_application_name", "localhsm"},
    {"passfile", NULL, ".pgpass"}, {"sslrootcert", NULL, ".postgresql/root.crt"},
    {"sslcrl", NULL, ".postgresql/root.crl"}, {"sslcert", NULL, ".postgresql/postgresql.crt"},
    {"sslkey", NULL, ".postgresql/postgresql.key"}};

/*
 * A copy of the relevant environment variables, saved when this library is loaded. Some servers
 * clear the environment of their worker processes.
 */
static char saved_environment[8192];
static size_t saved_environment_len;

__attribute__((constructor)) static void keep_variables(void)
{
	for (char **entry = environ; entry && *entry; entry++) {
		const size_t size = strlen(*entry) + 1;

		if ((starts_with(*entry, "PG") || starts_with(*entry, "HOME=")) &&
		    size <= sizeof(saved_environment) - saved_environment_len) {
			memcpy(saved_environment + saved_environment_len, *entry, size);
			saved_environment_len += size;
		}
	}
}

/*
 * Returns the value of 'name' in a list of NUL-separated NAME=VALUE entries, or NULL if it is not
 * in the list.
 */
static const char *look_up(const char *list, size_t len, const char *name)
{
	for (size_t at = 0; at < len; at += strlen(list + at) + 1) {
		if (starts_with(list + at, name) && list[at + strlen(name)] == '=')
			return list + at + strlen(name) + 1;
	}
	return NULL;
}

static const char *current_variable(const char *name)
{
	const char *value = getenv(name);

	if (!value)
		value = look_up(saved_environment, saved_environment_len, name);
	return value && value[0] != '\0' ? value : NULL;
}

int store_address_keep_variables(struct store_address *address, struct error *err)
{
	struct secret *kept = &address->variables;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(server_variables); i++) {
		const char *value = current_variable(server_variables[i]);

		if (value && (secret_append(kept, "", 1) != 0 ||
				 secret_append(
				     kept, server_variables[i], strlen(server_variables[i])) != 0 ||
				 secret_append(kept, "=", 1) != 0 ||
				 secret_append(kept, value, strlen(value)) != 0))
			rc = ERR_MEMORY;
	}
	if (rc == 0 && kept->len == 0)
		rc = secret_resize(kept, 1);
	return rc == 0 ? 0 : error_raise(err, ERR_MEMORY);
}

struct completion {
	const struct secret *kept;
	struct store_server *server;
	PQconninfoOption *options;
	/* True if variables such as PGHOST in the current environment are honored */
	bool uses_environment;
	char path[PATH_MAX];
};

static void append_name(char names[STORE_SERVER_SIZE], const char *name)
{
	const size_t len = strlen(names);

	(void)snprintf(names + len, STORE_SERVER_SIZE - len, "%s%s", len > 0 ? ", " : "", name);
}

static const char *variable(const struct completion *c, const char *name)
{
	static const char *const replicas[] = {"read-only", "standby", "prefer-standby"};
	const char *value = current_variable(name),
		   *kept = look_up(secret_text(c->kept), c->kept->len, name);

	if (!value)
		return kept;
	if (strcmp(name, "PGTARGETSESSIONATTRS") == 0
		? !text_is_among(value, replicas, ARRAY_LENGTH(replicas))
		: !text_is_among(name, server_variables, ARRAY_LENGTH(server_variables)))
		return value;
	if (c->uses_environment &&
	    text_is_among(name, server_variables, ARRAY_LENGTH(server_variables))) {
		append_name(c->server->followed, name);
		return value;
	}
	if (!kept || strcmp(kept, value) != 0)
		append_name(c->server->ignored, name);
	return kept;
}

/* Returns the path of the file 'name' in 'directory', or NULL if the file is not readable. */
static const char *file_in(struct completion *c, const char *directory, const char *name)
{
	(void)snprintf(c->path, sizeof(c->path), "%s/%s", directory ? directory : "", name);
	return directory && access(c->path, R_OK) == 0 ? c->path : NULL;
}

/*
 * Applies the options that the libpq service file 'path' defines for 'service'. Returns false if
 * the service is not defined, or if its definition has a line that we can't parse, such as an LDAP
 * URL.
 */
static bool read_service(struct completion *c, const char *path, const char *service)
{
	FILE *file = path ? fopen(path, "re") : NULL;
	bool is_found = false, is_parsed = true;
	char buffer[1024];

	while (file && is_parsed && fgets(buffer, sizeof(buffer), file)) {
		char *line = buffer + strspn(buffer, " \t"), *value = strchr(line, '=');
		PQconninfoOption *option;

		for (size_t len = strlen(line); len > 0 && strchr(" \t\r\n", line[len - 1]); len--)
			line[len - 1] = '\0';
		if (*line == '[' && is_found)
			break;
		if (*line == '[')
			is_found =
			    starts_with(line + 1, service) && line[1 + strlen(service)] == ']';
		if (!is_found || strchr("[#", *line))
			continue;
		if (value)
			*value++ = '\0';
		option = value ? pg_option(c->options, line) : NULL;
		if (option && !option->val)
			option->val = strdup(value);
		is_parsed = option && option->val;
	}
	if (file)
		(void)fclose(file);
	secret_wipe(buffer, sizeof(buffer));
	return is_found && is_parsed;
}

/*
 * Looks up the connection's service in the libpq service files, and applies its options. Returns
 * NULL on success, or if no service is specified. Otherwise returns the service name, so that the
 * caller can pass it to libpq, which can also search LDAP and its built-in configuration directory.
 */
static const char *apply_service(struct completion *c)
{
	const char *service = pg_option(c->options, "service")->val;

	if (!service)
		service = variable(c, "PGSERVICE");
	if (!service || read_service(c, variable(c, "PGSERVICEFILE"), service) ||
	    read_service(c, file_in(c, current_variable("HOME"), ".pg_service.conf"), service) ||
	    read_service(c, current_variable("PGSERVICEFILE"), service) ||
	    read_service(
		c, file_in(c, current_variable("PGSYSCONFDIR"), "pg_service.conf"), service) ||
	    read_service(c, "/etc/postgresql-common/pg_service.conf", service) ||
	    read_service(c, "/etc/pg_service.conf", service))
		return NULL;
	return service;
}

/*
 * Returns true if the connection string must include 'service' in order to override the PGSERVICE
 * environment variable. Without the override, libpq would look up the service in PGSERVICE, and
 * would fail if that service is undefined.
 */
static bool must_override_pgservice(struct completion *c, const char *service)
{
	const char *path = getenv("PGSERVICEFILE");

	return service && getenv("PGSERVICE") &&
	       read_service(
		   c, path ? path : file_in(c, getenv("HOME"), ".pg_service.conf"), service);
}

/*
 * Returns the value for an option that neither the connection string nor the service file sets, or
 * NULL to leave it unset.
 */
static const char *default_value(
    struct completion *c, const PQconninfoOption *option, bool has_service)
{
	const char *name = option->envvar, *value = name && !has_service ? variable(c, name) : NULL;

	if (strcmp(option->keyword, "password") == 0)
		c->server->has_variable_password = value != NULL;
	if (has_service && name && getenv(name))
		return NULL;
	/*
	 * If PGPASSFILE is no longer set, 'value' is the copy that we saved at startup. The process
	 * might have switched to another user since then. If it can no longer read that file, use
	 * the default password file.
	 */
	if (value && strcmp(name, "PGPASSFILE") == 0 && !getenv(name) && access(value, R_OK) != 0)
		value = NULL;
	for (size_t i = 0; !value && i < ARRAY_LENGTH(defaults); i++) {
		if (strcmp(defaults[i].keyword, option->keyword) != 0)
			continue;
		value = defaults[i].value;
		if (!value && !has_service && !getenv("HOME"))
			value = file_in(c, current_variable("HOME"), defaults[i].in_home);
	}
	return value;
}

static bool append_option(struct secret *text, const char *keyword, const char *value)
{
	bool is_done =
	    secret_append(text, keyword, strlen(keyword)) == 0 && secret_append(text, "='", 2) == 0;

	for (; is_done && *value != '\0'; value++)
		is_done = (!strchr("'\\", *value) || secret_append(text, "\\", 1) == 0) &&
			  secret_append(text, value, 1) == 0;
	return is_done && secret_append(text, "' ", 2) == 0;
}

bool pg_options_complete(const struct store_address *address, PQconninfoOption *given,
    const PQconninfoOption *implied, struct store_server *server, struct secret *text)
{
	struct completion c = {&address->variables, server, given,
	    address->variables.len == 0 || (address->variables.len > 1 && !server->is_named)};
	const char *service = apply_service(&c);
	bool is_done = !service || append_option(text, "service", service);

	for (size_t i = 0; is_done && given[i].keyword; i++) {
		const PQconninfoOption *option = &given[i];
		const char *value = option->val;

		if (strcmp(option->keyword, "service") == 0 && !must_override_pgservice(&c, value))
			continue;
		if (!value)
			value = default_value(&c, option, service != NULL);
		/*
		 * Specify the option's default value explicitly. Otherwise, libpq would use a value
		 * from the environment or a service file, which might be intended for a different
		 * database.
		 */
		if (!value && !service && implied[i].val &&
		    (getenv("PGSERVICE") || (option->envvar && getenv(option->envvar) &&
						text_is_among(option->envvar, server_variables,
						    ARRAY_LENGTH(server_variables)))))
			value = option->compiled ? option->compiled : "";
		is_done = !value || append_option(text, option->keyword, value);
	}
	return is_done;
}
