/* Passwords of the users of a twin. */
#include "lab/twin/private.h"

#include "base/array.h"
#include "base/error.h"
#include "base/files.h"
#include "localhsm/user.h"

#include <stdlib.h>
#include <string.h>

#define FILE_MAX ((size_t)1 << 20)

void twin_passwords_done(struct twin_passwords *passwords)
{
	for (size_t i = 0; i < passwords->count; i++)
		secret_done(&passwords->items[i].password);
	free(passwords->items);
	secret_done(&passwords->common);
	*passwords = (struct twin_passwords)TWIN_PASSWORDS_INIT;
}

/* "ROLE USERNAME:PASSWORD"; the role is not needed here. */
static int read_person(
    struct twin_passwords *passwords, const char *line, size_t len, struct error *err)
{
	const char *name = memchr(line, ' ', len), *colon = memchr(line, ':', len);
	struct twin_password *items;
	char given[USERNAME_MAX + 1];

	if (!name || !colon || colon < name || (size_t)(colon - name) > sizeof(given))
		return error_raise(err, ERR_LAB, "It is not of the form 'ROLE USERNAME:PASSWORD'");
	items = array_add(passwords->items, &passwords->count, sizeof(*items));
	if (!items)
		return error_raise(err, ERR_MEMORY);
	passwords->items = items;
	items += passwords->count - 1;
	name++;
	memcpy(given, name, (size_t)(colon - name));
	given[colon - name] = '\0';
	if (secret_set(&items->password, colon + 1, len - (size_t)(colon + 1 - line)) != 0)
		return error_raise(err, ERR_MEMORY);
	return user_name_normalise(given, items->username, err);
}

static bool is_blank(const char *line, size_t len)
{
	size_t blanks = 0;

	while (blanks < len && (line[blanks] == ' ' || line[blanks] == '\t'))
		blanks++;
	return blanks == len || line[blanks] == '#';
}

int twin_read_passwords(const char *path, struct twin_passwords *passwords, struct error *err)
{
	struct secret file = SECRET_INIT;
	int rc = file_read_secret_any(path, FILE_MAX, &file, err);
	const char *text = secret_text(&file);
	size_t number = 1;

	for (size_t at = 0; rc == 0 && at < file.len; number++) {
		size_t len = strcspn(text + at, "\r\n");

		if (!is_blank(text + at, len))
			rc = read_person(passwords, text + at, len, err);
		at += len;
		at += text[at] == '\r';
		at += text[at] == '\n';
	}
	if (rc != 0 && rc != ERR_MEMORY && number > 1)
		rc = error_raisef(err, ERR_LAB, "%s: line %zu: %s", path, number - 1, err->text);
	secret_done(&file);
	return rc;
}

static const struct secret *find_password(const struct twin_passwords *passwords, const char *name)
{
	for (size_t i = 0; i < passwords->count; i++) {
		if (strcmp(passwords->items[i].username, name) == 0)
			return &passwords->items[i].password;
	}
	return passwords->common.len > 0 ? &passwords->common : NULL;
}

static int give_passwords(
    struct twin_cluster *cluster, const struct twin_passwords *passwords, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++) {
		struct twin_user *user = &cluster->users[i];

		user->password = find_password(passwords, user->name);
		if (!user->password)
			return error_raisef(err, ERR_LAB,
			    "There is no password for the user %s. Add the user to the file of "
			    "--credentials, or "
			    "give --password for all others",
			    user->name);
		rc = user_password_check(user->password, err);
		if (rc != 0)
			return error_raisef(
			    err, ERR_LAB, "The password of %s: %s", user->name, err->text);
	}
	return rc;
}

int twin_give_passwords(
    struct twin *twin, const struct twin_passwords *passwords, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < twin->n_clusters; i++)
		rc = give_passwords(&twin->clusters[i], passwords, err);
	return rc;
}
