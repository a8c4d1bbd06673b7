/* Reads the values of key_mgmt_util options, and the files that the options specify. */
#include "commands/sdk3/key_mgmt_util/options.h"

#include "base/array.h"
#include "base/files.h"
#include "localhsm/hsm-user.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define USER_ID_DIGITS 9

uint64_t kmu_number(const struct args *args, const char *name)
{
	const char *text = args_text_by_name(args, name);

	return text ? strtoull(text, NULL, 10) : 0;
}

size_t kmu_choice(const struct args *args, const char *name)
{
	int choice = args_choice(args, args_option(args, name));

	return choice < 0 ? 0 : (size_t)choice;
}

enum key_type kmu_type(const struct args *args, const char *name)
{
	enum key_type type = KEY_AES;

	(void)key_type_from_pkcs11(kmu_number(args, name), &type);
	return type;
}

enum key_class kmu_class(const struct args *args, const char *name)
{
	enum key_class class = KEY_CLASS_SECRET;

	(void)key_class_from_pkcs11(kmu_number(args, name), &class);
	return class;
}

int kmu_only_with(
    const struct args *args, const char *name, bool is_valid, const char *what, struct error *err)
{
	if (is_valid || !args_has_by_name(args, name))
		return 0;
	return error_raisef(err, ERR_USAGE, "-%s is valid only with %s", name, what);
}

int kmu_read(const struct args *args, const char *name, struct bytes *out, struct error *err)
{
	const char *path = args_text_by_name(args, name);

	return path ? file_read(path, KMU_FILE_MAX, out, err) : 0;
}

int kmu_hex(
    const struct args *args, const char *name, size_t len, struct bytes *out, struct error *err)
{
	const char *text = args_text_by_name(args, name);

	if (!text || (bytes_from_hex(out, text, strlen(text)) && out->len == len))
		return 0;
	return error_raisef(err, ERR_USAGE, "-%s requires %zu hexadecimal digits", name, 2 * len);
}

int kmu_modulus(const struct args *args, struct bytes *out, struct error *err)
{
	static const char heading[] = "OBJ_ATTR_MODULUS\n";
	struct bytes file = BYTES_INIT, digits = BYTES_INIT;
	int rc = kmu_read(args, "m", &file, err);
	size_t start =
	    strncmp(bytes_text(&file), heading, strlen(heading)) == 0 ? strlen(heading) : 0;

	for (size_t i = start; i < file.len; i++) {
		if (file.data[i] != '\n' && file.data[i] != '\r')
			bytes_append_u8(&digits, file.data[i]);
	}
	if (digits.len > 0 && !bytes_from_hex(out, bytes_text(&digits), digits.len))
		bytes_append(out, file.data, file.len);
	if (rc == 0 && (bytes_failed(&digits) || bytes_failed(out)))
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&digits);
	bytes_done(&file);
	return rc;
}

int kmu_check_output(const char *path, struct error *err)
{
	struct file_draft *draft = NULL;
	struct stat status;
	int rc;

	/*
	 * Assume that a named pipe is writable. If we opened and closed the pipe to check, its
	 * reader would see end-of-file.
	 */
	if (stat(path, &status) == 0 && S_ISFIFO(status.st_mode))
		return 0;
	rc = file_draft_make(path, "", 0, 0600 | FILE_ALLOW_IN_PLACE, NULL, &draft, err);
	if (rc == 0)
		file_draft_drop(draft);
	return rc;
}

int kmu_write(const struct args *args, const struct bytes *data, struct error *err)
{
	return file_write(args_text_by_name(args, "out"), data->data, data->len,
	    0666 | FILE_ALLOW_IN_PLACE, NULL, err);
}

static int add_user(
    struct connection *connection, unsigned id, struct kmu_users *users, struct error *err)
{
	struct hsm_user user;
	int rc = hsm_user_by_id(connection, id, &user, err);
	char **grown;

	if (rc != 0)
		return rc;
	grown = array_grow(users->names, users->count, sizeof(*grown));
	if (!grown)
		return error_raise(err, ERR_MEMORY);
	users->names = grown;
	grown[users->count] = strdup(user.name);
	return grown[users->count++] ? 0 : error_raise(err, ERR_MEMORY);
}

int kmu_users_read(struct connection *connection, const struct args *args, struct kmu_users *users,
    struct error *err)
{
	const char *at = args_text_by_name(args, "u");
	int rc = 0;

	while (rc == 0 && at) {
		size_t len = strspn(at, "0123456789");

		if (len == 0 || len > USER_ID_DIGITS || (at[len] != ',' && at[len] != '\0'))
			return error_raise(
			    err, ERR_USAGE, "-u requires user IDs from listUsers, such as 4,5");
		rc = add_user(connection, (unsigned)strtoul(at, NULL, 10), users, err);
		at = at[len] == ',' ? at + len + 1 : NULL;
	}
	return rc;
}

void kmu_users_done(struct kmu_users *users)
{
	for (size_t i = 0; i < users->count; i++)
		free(users->names[i]);
	free(users->names);
}
