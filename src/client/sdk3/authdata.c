/*
 * This file reads and writes the MFA file ("authdata") of Client SDK 3, which contains the HSMs'
 * challenges and the user's signatures.
 */
#include "client/sdk3/authdata.h"

#include "base/files.h"
#include "client/private.h"
#include "json/json-object.h"

#include <stdlib.h>
#include <string.h>

#define AUTHDATA_VERSION "1.0"
#define FILE_MAX ((size_t)256 * 1024)

/* Appends the JSON entry with one HSM's challenge. HSM IDs and base64 strings need no escaping. */
static int append_challenge(struct hsm_link *link, struct bytes *text, struct error *err)
{
	unsigned char digest[MFA_CHALLENGE_LEN];
	int rc = partition_ask(&link->partition, &link->session, digest, err);

	if (rc != 0)
		return rc;
	bytes_append_format(text,
	    "        {\n            \"HsmId\": \"%s\",\n            \"Digest\": \"",
	    link->hsm.hsm_id);
	bytes_append_base64(text, digest, sizeof(digest));
	bytes_append_text(text, "\",\n            \"Signature\": \"\"\n        }");
	return 0;
}

int authdata_write(
    struct connection *const *connections, size_t count, const char *path, struct error *err)
{
	struct bytes text = BYTES_INIT;
	size_t asked = 0;
	int rc = 0;

	bytes_append_text(&text, "{\n    \"Version\": \"" AUTHDATA_VERSION "\",\n"
				 "    \"PublicKey\": \"\",\n    \"Data\": [");
	for (size_t i = 0; i < count; i++) {
		for (size_t j = 0; rc == 0 && j < connections[i]->n_links; j++) {
			bytes_append_text(&text, asked++ > 0 ? ",\n" : "\n");
			rc = append_challenge(&connections[i]->links[j], &text, err);
		}
	}
	bytes_append_text(&text, "\n    ]\n}\n");
	if (rc == 0)
		rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY)
					 : file_write(path, text.data, text.len,
					       0600 | FILE_ALLOW_IN_PLACE, NULL, err);
	bytes_done(&text);
	return rc;
}

struct document {
	const char *path;
	struct error *err;
	const char *public_key;
	const struct json *data;
};

static bool take_signature(const struct json *value, void *place)
{
	return token_take_base64(value, place) && ((const struct bytes *)place)->len > 0;
}

static const char *const versions[] = {AUTHDATA_VERSION, NULL};
static const struct json_field document_fields[] = {
    {"Version", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE, .words = versions,
	.reason = "Version must be \"" AUTHDATA_VERSION "\""},
    {"PublicKey", JSON_STRING, 0, offsetof(struct document, public_key),
	.reason = "PublicKey must be a string"},
    {"Data", JSON_ARRAY, JSON_REQUIRED, offsetof(struct document, data), .min = 1,
	.reason = "Data must have an entry for each HSM"},
};
static const struct json_field entry_fields[] = {
    {"Digest", JSON_STRING, JSON_REQUIRED, offsetof(struct token_proof, digest),
	.take = token_take_digest, .reason = "each Digest must be 32 bytes in base64"},
    {"Signature", JSON_STRING, JSON_REQUIRED, offsetof(struct token_proof, signature),
	.take = take_signature, .reason = "each Digest needs a Signature in base64"},
};

static int refuse(void *context, const struct json_fault *fault)
{
	const struct document *document = context;

	return error_raise(document->err, ERR_AUTHDATA, document->path,
	    fault->field ? fault->field->reason
			 : "the file and each entry of Data must be objects");
}

static int read_key(const struct document *document, struct bytes *key)
{
	const char *pem = document->public_key;
	int rc;

	if (!*pem)
		return error_raise(
		    document->err, ERR_AUTHDATA, document->path, "it has no PublicKey");
	rc = crypto_public_from_pem(document->path, pem, strlen(pem), key, document->err);
	return rc != 0 ? rc : partition_check_user_key(key->data, key->len, document->err);
}

static int read_proofs(
    struct document *document, const struct json *root, struct token_proofs *proofs)
{
	const struct json_reader reader = {refuse, document, 0};
	int rc = json_read_object(
	    &reader, root, document_fields, ARRAY_LENGTH(document_fields), document);

	if (rc != 0)
		return rc;
	proofs->proofs = calloc(json_count(document->data) + 1, sizeof(*proofs->proofs));
	if (!proofs->proofs)
		return error_raise(document->err, ERR_MEMORY);
	for (const struct json *entry = json_first(document->data); rc == 0 && entry;
	    entry = json_next(entry))
		rc = json_read_object(&reader, entry, entry_fields, ARRAY_LENGTH(entry_fields),
		    &proofs->proofs[proofs->count++]);
	return rc;
}

int authdata_read(const char *path, bool with_key, struct authdata **authdata, struct error *err)
{
	struct document document = {path, err, "", NULL};
	struct authdata *made = calloc(1, sizeof(*made));
	struct bytes text = BYTES_INIT;
	struct json *root = NULL;
	char reason[256];
	int rc = made ? file_read(path, FILE_MAX, &text, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0) {
		root = json_parse_wrapped(bytes_text(&text), text.len, reason, sizeof(reason));
		rc = root ? read_proofs(&document, root, &made->proofs)
			  : error_raise(err, ERR_AUTHDATA, path, reason);
	}
	if (rc == 0 && with_key)
		rc = read_key(&document, &made->public_key);
	json_free(root);
	bytes_wipe(&text);
	if (rc == 0)
		*authdata = made;
	else
		authdata_free(made);
	return rc;
}

void authdata_free(struct authdata *authdata)
{
	if (!authdata)
		return;
	token_proofs_done(&authdata->proofs);
	bytes_done(&authdata->public_key);
	free(authdata);
}
