/*
 * Reads and writes the header of the files that the wrapKey command creates. The header contains
 * the following fields, with integers in big-endian order:
 *
 * - A magic number, which includes the format version
 * - The key's class, type, and flags
 * - The GCM IV, the key ID, and the label, each prefixed with its length
 * - Zero padding
 */
#include "commands/sdk3/key_mgmt_util/wrap-header.h"

#include "base/error.h"
#include "base/guess.h"

#include <string.h>

#define MAGIC UINT64_C(0x4c48534d4b4d5531) /* "LHSMKMU1" in ASCII. */

int kmu_header_write(
    const struct key_view *key, const unsigned char *iv, struct bytes *file, struct error *err)
{
	static const unsigned char zeros[WRAP_HEADER_LEN];

	guess_record(GUESS_KMU_WRAP_HEADER);
	bytes_append_u64(file, MAGIC);
	bytes_append_u32(file, key_class_rows[key->class].pkcs11);
	bytes_append_u32(file, key_type_rows[key->type].pkcs11);
	bytes_append_u64(file, key->flags);
	bytes_append_blob(file, iv, WRAP_IV_LEN);
	bytes_append_blob(file, key->id, key->id_len);
	bytes_append_text_blob(file, key->label);
	if (file->len > WRAP_HEADER_LEN) {
		int rc = error_raise(err, ERR_KEY_LABEL);

		error_advise(err,
		    "The label must be at most %zu bytes long to fit in the file's header. Use "
		    "-noheader to omit the header.",
		    strlen(key->label) - (file->len - WRAP_HEADER_LEN));
		return rc;
	}
	bytes_append(file, zeros, WRAP_HEADER_LEN - file->len);
	return 0;
}

int kmu_header_read(
    const struct bytes *file, struct key_view *key, const unsigned char **iv, struct error *err)
{
	const unsigned char *id, *label;
	size_t iv_len = 0, label_len = 0;
	struct bytes_reader in;

	guess_record(GUESS_KMU_WRAP_HEADER);
	bytes_reader_init(&in, file->data, WRAP_HEADER_LEN);
	if (file->len < WRAP_HEADER_LEN || bytes_read_u64(&in) != MAGIC ||
	    !key_class_from_pkcs11(bytes_read_u32(&in), &key->class) ||
	    !key_type_from_pkcs11(bytes_read_u32(&in), &key->type))
		return error_raise(err, ERR_WRAP_HEADER);
	key->flags = bytes_read_u64(&in);
	*iv = bytes_read_blob(&in, &iv_len);
	id = bytes_read_blob(&in, &key->id_len);
	label = bytes_read_blob(&in, &label_len);
	if (in.failed || iv_len != WRAP_IV_LEN || key->id_len > KEY_ID_MAX)
		return error_raise(err, ERR_WRAP_HEADER);
	memcpy(key->id, id, key->id_len);
	memcpy(key->label, label, label_len);
	key->label[label_len] = '\0';
	return 0;
}
