/*
 * This file reads, checks, and writes the PEM certificate and key files that users specify on the
 * command line.
 */
#include "localhsm/pem.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "localhsm/mtls.h"

#include <sys/stat.h>

#define ANCHOR_FILE_MAX ((size_t)1024 * 1024)
#define FILE_MAX ((size_t)1024 * 1024)

/* Appends the certificates in one file to 'pem', and adds the file's size to *size. */
static int read_part(const char *path, struct bytes *pem, size_t *size, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct bytes data = BYTES_INIT;
	int rc = file_read(path, ANCHOR_FILE_MAX, &data, err);

	if (rc == 0) {
		*size += data.len;
		if (*size > MTLS_CERTIFICATE_MAX)
			rc = error_raise(err, ERR_MTLS_OVERSIZED);
	}
	if (rc == 0) {
		rc = crypto_certificates_from_pem(path, data.data, data.len, pem, &reason);
		if (rc == ERR_CERTIFICATE_INVALID) {
			error_prefix(&reason, path);
			rc = error_raise(err, ERR_MTLS_INVALID, reason.text);
		} else if (rc != 0) {
			*err = reason;
		}
	}
	/* Wipe the data, in case the user specified a private key by mistake. */
	bytes_wipe(&data);
	return rc;
}

int pem_read_anchor(const char *const *paths, size_t count, struct bytes *pem, struct error *err)
{
	struct bytes read = BYTES_INIT;
	size_t size = 0;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = read_part(paths[i], &read, &size, err);
	if (rc == 0)
		bytes_append(pem, read.data, read.len);
	if (rc == 0 && bytes_failed(pem))
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&read);
	return rc;
}

/*
 * Returns true for a pipe, a device, or a path such as /dev/fd/3. A later command couldn't read the
 * same data from such a path.
 */
static bool is_transient(const char *path)
{
	struct stat status;

	if (path_is_transient(path))
		return true;
	return stat(path, &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
}

/*
 * Reads a file that the user specified in an option of a configuration tool, such as configure-cli.
 * If the file can't be read, returns ERR_CONFIG_OPTION.
 */
static int read_file(const char *path, struct secret *data, struct error *err)
{
	struct error cause = ERROR_INIT;
	int rc;

	if (is_transient(path))
		return error_raisef(err, ERR_CONFIG_OPTION,
		    "%s is a pipe or a device. The configuration stores only the path, and later "
		    "commands read the file again. Save the data to a regular file, and specify "
		    "that file",
		    path);
	rc = file_read_secret(path, FILE_MAX, data, &cause);
	if (rc == ERR_FILE_READ)
		return error_raise(err, ERR_CONFIG_OPTION, cause.text);
	if (rc != 0)
		*err = cause;
	return rc;
}

static int finish(int rc, const char *path, struct error *reason, struct error *err)
{
	if (rc == ERR_CERTIFICATE_INVALID) {
		error_prefix(reason, path);
		return error_raise(err, ERR_CONFIG_OPTION, reason->text);
	}
	if (rc != 0)
		*err = *reason;
	return rc;
}

int pem_check_certificate(const char *path, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct secret data = SECRET_INIT;
	struct bytes pem = BYTES_INIT;
	int rc = read_file(path, &data, err);

	if (rc == 0)
		rc = finish(crypto_certificates_from_pem(path, data.data, data.len, &pem, &reason),
		    path, &reason, err);
	bytes_done(&pem);
	secret_done(&data);
	return rc;
}

bool pem_append_der_conversion(const char *path, struct bytes *command)
{
	struct error ignored = ERROR_INIT;
	struct secret data = SECRET_INIT;
	struct bytes word = BYTES_INIT;
	const bool is_der =
	    read_file(path, &data, &ignored) == 0 && crypto_is_der_certificate(data.data, data.len);
	const char *name;

	quoted_append_word(&word, path);
	name = bytes_text(&word);
	/*
	 * A message can put a period after this command. The output file therefore isn't the last
	 * argument, because a user who copied the period too would write to the wrong file.
	 */
	if (is_der)
		bytes_append_format(command,
		    "cp -- %s %s.der && openssl x509 -in %s.der -out %s -inform DER", name, name,
		    name, name);
	bytes_done(&word);
	secret_done(&data);
	return is_der;
}

int pem_check_private_key(const char *path, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct secret data = SECRET_INIT;
	int rc = read_file(path, &data, err);

	if (rc == 0)
		rc = finish(crypto_check_private_pem(path, &data, &reason), path, &reason, err);
	secret_done(&data);
	return rc;
}

static int read_key(const char *path, enum key_class class, struct pem_key *key, struct secret *der,
    struct error *err)
{
	struct secret pem = SECRET_INIT;
	int rc = file_read_secret_any(path, FILE_MAX, &pem, err);

	if (rc == 0)
		rc = crypto_key_from_pem(path, &pem, class, key, der, err);
	secret_done(&pem);
	return rc;
}

int pem_read_key(const char *path, enum key_class class, enum key_type *type, struct secret *der,
    struct error *err)
{
	struct pem_key key = {0};
	int rc = read_key(path, class, &key, der, err);

	if (rc == 0 && key.reference != 0) {
		rc = error_raise(err, ERR_PEM_INVALID, path, "the file contains only a key handle");
		error_advise(err, "To export the actual private key, use exportPrivateKey.");
	} else if (rc == 0 && !key.is_supported) {
		rc = error_raise(err, ERR_KEY_SIZE,
		    "HSMs accept only 2048-bit to 4096-bit RSA keys, 2048-bit DSA keys, and EC "
		    "keys on supported curves");
	}
	if (rc == 0)
		*type = key.type;
	return rc;
}

int pem_read_reference(const char *path, uint64_t *reference, struct error *err)
{
	struct secret der = SECRET_INIT;
	struct pem_key key = {0};
	int rc = read_key(path, KEY_CLASS_PRIVATE, &key, &der, err);

	/* A file with a short RSA key is valid here, and simply isn't a reference file. */
	if (rc == ERR_KEY_SIZE) {
		error_clear(err);
		rc = 0;
	}
	if (rc == 0)
		*reference = key.reference;
	secret_done(&der);
	return rc;
}

int pem_write_private_key(const char *path, const struct secret *der, struct error *err)
{
	struct secret pem = SECRET_INIT;
	int rc = crypto_private_to_pem(der, &pem, err);

	if (rc == 0)
		rc = file_write(path, pem.data, pem.len, 0600 | FILE_ALLOW_IN_PLACE, NULL, err);
	secret_done(&pem);
	return rc;
}
