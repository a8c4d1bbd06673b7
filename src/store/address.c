/*
 * Reads and writes estate.shared, the file that tells a host how to connect to a shared PostgreSQL
 * database. The file contains, in order:
 *
 * 1. A line with the format version.
 * 2. A line with the name of the estate.
 * 3. A line with the ID of the tables that an unfinished upload created on the server, or 0.
 * 4. The connection string.
 * 5. The saved libpq environment variables. Each one starts with a NUL byte.
 */
#include "base/bytes.h"
#include "store/private.h"
#include "store/share.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT "localhsm shared 1\n"
#define FILE_MAX 65536
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

static bool copy_valid_name(struct store_address *address, const char *text, size_t len)
{
	if (len == 0 || len > STORE_NAME_MAX || strspn(text, NAME_CHARACTERS) != len)
		return false;
	memcpy(address->name, text, len);
	address->name[len] = '\0';
	return true;
}

int store_address_set_name(struct store_address *address, const char *name, struct error *err)
{
	if (copy_valid_name(address, name, strlen(name)))
		return 0;
	return error_raisef(err, ERR_SHARE,
	    "The name of a shared estate must have 1 to %d characters. It can contain only "
	    "letters, digits, hyphens, underscores, and periods",
	    STORE_NAME_MAX);
}

void store_address_done(struct store_address *address)
{
	secret_done(&address->database);
	secret_done(&address->variables);
}

bool address_exists(const char *home)
{
	return file_exists_in(home, STORE_ADDRESS_FILE) && !file_exists_in(home, "estate.db");
}

/*
 * Parses the header lines of the address file, estate.shared. Returns a pointer to the connection
 * string that follows them, or NULL if the header is malformed.
 */
static const char *parse(const char *text, struct store_address *address, int64_t *generation)
{
	char *rest;
	size_t len;

	if (strncmp(text, FORMAT, strlen(FORMAT)) != 0)
		return NULL;
	text += strlen(FORMAT);
	len = strcspn(text, "\n");
	if (text[len] != '\n' || !copy_valid_name(address, text, len))
		return NULL;
	*generation = strtoll(text + len + 1, &rest, 10);
	return *rest == '\n' ? rest + 1 : NULL;
}

static int read_file(
    const char *path, struct store_address *address, int64_t *generation, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct secret text = SECRET_INIT;
	const char *database;
	int rc = 0;

	if (file_read_secret(path, FILE_MAX, &text, &reason) != 0)
		return error_raise(err, ERR_ESTATE_READ, path, error_reason(&reason, path).text);
	database = parse(secret_text(&text), address, generation);
	if (!database) {
		rc = error_raise(err, ERR_ESTATE_READ, path, "the file is damaged");
		error_append(
		    err, "{advice}. Run 'localhsm leave', and then join the shared estate again");
	} else if (secret_set_text(&address->database, database) != 0 ||
		   secret_set(&address->variables, database + strlen(database),
		       text.len - strlen(secret_text(&text))) != 0) {
		rc = error_raise(err, ERR_MEMORY);
	}
	secret_done(&text);
	return rc;
}

int address_read(const char *home, bool *found, struct store_address *address, int64_t *generation,
    struct error *err)
{
	char *path = path_join(home, STORE_ADDRESS_FILE);
	int rc = path ? 0 : error_raise(err, ERR_MEMORY);

	*address = (struct store_address){.database = SECRET_INIT};
	*found = path && file_exists(path);
	if (*found)
		rc = read_file(path, address, generation, err);
	free(path);
	return rc;
}

int store_address_read(
    const char *home, bool *is_shared, struct store_address *address, struct error *err)
{
	int64_t generation;

	*address = (struct store_address){.database = SECRET_INIT};
	*is_shared = address_exists(home);
	return *is_shared ? address_read(home, is_shared, address, &generation, err) : 0;
}

int address_write(const char *home, const struct store_address *address, int64_t generation,
    const struct file_owner *owner, struct error *err)
{
	char head[sizeof(FORMAT) + STORE_NAME_MAX + 32];
	char *path = path_join(home, STORE_ADDRESS_FILE);
	struct secret text = SECRET_INIT;
	int rc;

	(void)snprintf(head, sizeof(head), FORMAT "%s\n%" PRId64 "\n", address->name, generation);
	if (!path || secret_set_text(&text, head) != 0 ||
	    secret_append(&text, secret_text(&address->database), address->database.len) != 0 ||
	    secret_append(&text, secret_text(&address->variables), address->variables.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = file_write(path, text.data, text.len, 0600, owner, err);
	secret_done(&text);
	free(path);
	return rc;
}
