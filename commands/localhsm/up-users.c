/* Parses the usernames and passwords that are passed to 'localhsm up --crypto-user'. */
#include "commands/localhsm/up-users.h"

#include "base/array.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/new-password.h"
#include "lab/up.h"
#include "localhsm/user.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int read_user(const struct secret *value, struct lab_user *user, struct error *err)
{
	char *name = NULL;
	int rc = user_pin_split(secret_text(value), &name, &user->password, err);

	if (rc == ERR_CREDENTIALS)
		return error_raisef(
		    err, ERR_LAB, "Specify the username and password in the form NAME:PASSWORD");
	if (rc == 0)
		rc = user_name_normalise(name, user->name, err);
	free(name);
	return rc == 0 ? user_password_check(&user->password, err) : rc;
}

static int check_name_is_free(const struct up_users *users, size_t index, struct error *err)
{
	const char *name = users->at[index].name;
	char admin[USERNAME_MAX + 1];

	if (strcmp(name, "admin") == 0 || strcmp(name, "app_user") == 0)
		return error_raisef(err, ERR_LAB,
		    "The username '%s' is reserved for a built-in user. Choose another name", name);
	for (unsigned i = 2; i <= users->admins; i++) {
		lab_admin_name(i, admin);
		if (strcmp(name, admin) == 0)
			return error_raisef(err, ERR_LAB,
			    "The --admins option already creates a user named '%s'. Choose another "
			    "name",
			    name);
	}
	for (size_t i = 0; i < index; i++) {
		if (strcmp(users->at[i].name, name) == 0)
			return error_raisef(err, ERR_LAB,
			    "This username is the same as the one in --crypto-user option number "
			    "%zu. Give each user a different name",
			    i + 1);
	}
	return 0;
}

static int add_user(struct up_users *users, const struct secret *value, struct error *err)
{
	struct lab_user *grown = array_grow(users->at, users->count, sizeof(*grown));
	const size_t index = users->count;
	int rc;

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	users->at = grown;
	users->at[users->count++] = (struct lab_user){.password = SECRET_INIT};
	rc = read_user(value, &users->at[index], err);
	return rc == 0 ? check_name_is_free(users, index, err) : rc;
}

int up_users_read(
    const struct args *args, unsigned option, struct up_users *users, struct error *err)
{
	const struct secret *value;
	char place[48] = "--crypto-user";
	int rc = 0;

	while (rc == 0 && (value = args_secret_at(args, option, users->count)) != NULL)
		rc = add_user(users, value, err);
	if (rc == 0 || rc == ERR_MEMORY)
		return rc;
	if (args_secret_at(args, option, 1))
		(void)snprintf(place, sizeof(place), "--crypto-user number %zu", users->count);
	error_prefix(err, place);
	return rc;
}

void up_users_advise(struct command_context *context, const struct secret *admin_password,
    const struct up_users *users)
{
	new_password_advise(context, "admin", admin_password);
	for (size_t i = 0; i < users->count; i++)
		new_password_advise(context, users->at[i].name, &users->at[i].password);
}

void up_users_done(struct up_users *users)
{
	while (users->count > 0)
		secret_done(&users->at[--users->count].password);
	free(users->at);
	users->at = NULL;
}
