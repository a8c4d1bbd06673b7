/*
 * Parses a connection string, and describes it without revealing the password. libpq's parse errors
 * are never shown, because they can quote the password.
 */
#include "store/postgres/private.h"

#include "base/redact.h"

#include <stdio.h>

PQconninfoOption *pg_option(PQconninfoOption *options, const char *keyword)
{
	for (; options && options->keyword; options++) {
		if (strcmp(options->keyword, keyword) == 0)
			return options;
	}
	return NULL;
}

static const char *find(PQconninfoOption *options, const char *keyword)
{
	const PQconninfoOption *option = pg_option(options, keyword);

	return option && option->val ? option->val : "";
}

struct options {
	PQconninfoOption *given, *complete, *defaults;
};

static const char *value_of(const struct options *options, const char *keyword)
{
	const PQconninfoOption *option = pg_option(options->complete, keyword);

	return option && option->val ? option->val : find(options->defaults, keyword);
}

/*
 * Returns true if a "password=..." option appears to have ended up inside another option's value.
 * This can happen if the connection string has a wrong separator, an empty value, or an unescaped
 * '@'. For example, libpq reads "//host:5432?password=a@b" as the user "host" with the password
 * "5432?password=a".
 */
static bool has_stray_password(const PQconninfoOption *option)
{
	for (; option->keyword; option++) {
		const char *value = option->val;

		if (value && strstr(option->keyword, "password"))
			value = strchr(value, '?');
		if (value && redact_password_at(value))
			return true;
	}
	return false;
}

/*
 * Returns true if a host name in the comma-separated list contains '@'. A socket directory may
 * contain that character, and the name of an abstract socket starts with it.
 */
static bool has_stray_at_sign(const char *hosts)
{
	const char *host = hosts;

	for (const char *at = hosts; *at != '\0'; at++) {
		if (*at == ',')
			host = at + 1;
		else if (*at == '@' && at != hosts && *host != '/')
			return true;
	}
	return false;
}

/*
 * Returns true if libpq appears to have misparsed the connection string. An unescaped '@' or '/' in
 * a password puts part of the password into the host, port, or database name.
 */
static bool is_misread(PQconninfoOption *given)
{
	const char *host = find(given, "host"), *port = find(given, "port");

	return has_stray_at_sign(host) || strchr(find(given, "dbname"), '@') ||
	       strspn(port, "0123456789,") != strlen(port) || has_stray_password(given);
}

/*
 * Returns true if any host in the comma-separated list is not a Unix socket path. An empty host
 * means the default socket.
 */
static bool has_tcp_host(const char *hosts)
{
	for (const char *at = hosts; *at != '\0'; at++) {
		if ((at == hosts || at[-1] == ',') && *at != '/' && *at != ',')
			return true;
	}
	return false;
}

static void describe(const struct options *options, struct store_server *server)
{
	const char *host = value_of(options, "host"), *numeric = value_of(options, "hostaddr");
	const char *port = value_of(options, "port"), *service = find(options->complete, "service");
	const char *database = value_of(options, "dbname");
	const char *target = value_of(options, "target_session_attrs");

	server->wants_read_only = strcmp(target, "read-only") == 0 ||
				  strcmp(target, "standby") == 0 ||
				  strcmp(target, "prefer-standby") == 0;
	server->allows_read_only = target[0] != '\0' && strcmp(target, "read-write") != 0;
	if (host[0] == '\0')
		host = numeric;
	/* A service file can specify any host, so assume that it uses TCP. */
	server->uses_tcp =
	    has_tcp_host(host) || numeric[0] != '\0' || (service[0] != '\0' && host[0] == '\0');
	if (host[0] == '\0' && service[0] != '\0')
		(void)snprintf(server->text, sizeof(server->text), "of the service %s", service);
	else
		(void)snprintf(server->text, sizeof(server->text), "%s:%s/%s",
		    host[0] != '\0' ? host : "localhost", port,
		    database[0] != '\0' ? database : value_of(options, "user"));
	for (char *at = server->text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == '\x7f')
			*at = '?';
	}
}

static int complete(const struct store_address *address, struct options *options,
    struct store_server *server, struct secret *text, struct error *err)
{
	PQconninfoOption *given = options->given;

	*server = (struct store_server){
	    .is_named = *find(given, "host") || *find(given, "hostaddr") || *find(given, "service"),
	    .has_password = *find(given, "password") || *find(given, "sslpassword")};
	if (options->defaults &&
	    pg_options_complete(address, given, options->defaults, server, text))
		options->complete = pq.conninfoParse(secret_text(text), NULL);
	if (!options->complete)
		return error_raise(err, ERR_MEMORY);
	describe(options, server);
	return 0;
}

int pg_address_complete(const struct store_address *address, struct store_server *server,
    struct secret *text, struct error *err)
{
	char *reason = NULL;
	struct options options = {
	    pq.conninfoParse(secret_text(&address->database), &reason), NULL, pq.conndefaults()};
	int rc;

	if (!options.given && !reason)
		rc = error_raise(err, ERR_MEMORY);
	else if (!options.given || is_misread(options.given))
		rc = error_raise(
		    err, ERR_DATABASE_ADDRESS, "it is not a PostgreSQL connection string");
	else
		rc = complete(address, &options, server, text, err);
	pq.freemem(reason);
	pq.conninfoFree(options.given);
	pq.conninfoFree(options.complete);
	pq.conninfoFree(options.defaults);
	return rc;
}

int store_address_describe(
    const struct store_address *address, struct store_server *server, struct error *err)
{
	struct secret text = SECRET_INIT;
	int rc = libpq_load(err);

	if (rc == 0)
		rc = pg_address_complete(address, server, &text, err);
	secret_done(&text);
	return rc;
}
