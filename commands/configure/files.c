/*
 * Validates the certificate and key files that are passed to a configure command.
 *
 * AWS's tools store these paths without reading the files. Container images rely on that, because
 * an image is configured at build time and the files are mounted at run time. A missing or empty
 * file therefore causes only a warning. Any other file must contain a valid certificate or key.
 */
#include "commands/configure/app.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "cli/args.h"
#include "localhsm/pem.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/*
 * The size limit for a file that counts as blank. A placeholder file may not be completely empty,
 * because 'echo >FILE' writes a newline.
 */
#define BLANK_FILE_MAX 16

static const struct {
	const char *name;
	int (*check)(const char *path, struct error *err);
} file_options[] = {
    {"hsm-ca-cert", pem_check_certificate},
    {"client-cert-hsm-tls-file", pem_check_certificate},
    {"server-client-cert-file", pem_check_certificate},
    {"client-key-hsm-tls-file", pem_check_private_key},
    {"server-client-key-file", pem_check_private_key},
};

static bool is_blank_file(const char *path)
{
	struct error ignored = ERROR_INIT;
	struct bytes contents = BYTES_INIT;
	const bool is_blank = file_read_regular(path, BLANK_FILE_MAX, &contents, &ignored) == 0 &&
			      strspn(bytes_text(&contents), " \t\r\n") == contents.len;

	bytes_wipe(&contents);
	return is_blank;
}

/*
 * Checks whether a certificate or key file is missing or empty. If so, returns "doesn't exist yet"
 * or "is empty", for use in a warning. Otherwise returns NULL, and the caller should validate the
 * file.
 */
static const char *describe_pending_file(const char *path)
{
	const bool has_file_name = path[file_directory_length(path)] != '\0';
	struct stat status;

	if (!has_file_name || path_is_transient(path))
		return NULL;
	if (stat(path, &status) != 0)
		return errno == ENOENT ? "doesn't exist yet" : NULL;
	return S_ISREG(status.st_mode) && is_blank_file(path) ? "is empty" : NULL;
}

static int warn_of_pending_file(struct command_context *context, const char *option,
    const char *path, const char *state, struct error *err)
{
	struct bytes warning = BYTES_INIT;
	int rc = 0;

	bytes_append_format(&warning,
	    "The file '%s' %s. Its path was saved for --%s, but you must provide the file before "
	    "a client connects",
	    path, state, option);
	if (bytes_failed(&warning))
		rc = error_raise(err, ERR_MEMORY);
	else
		context_warn_after(context, bytes_text(&warning));
	bytes_done(&warning);
	return rc;
}

int check_file_options(struct command_context *context, const struct args *args, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(file_options); i++) {
		const char *path = args_text_by_name(args, file_options[i].name);
		const char *state = path ? describe_pending_file(path) : NULL;

		if (state)
			rc = warn_of_pending_file(context, file_options[i].name, path, state, err);
		else if (path)
			rc = file_options[i].check(path, err);
	}
	return rc;
}
