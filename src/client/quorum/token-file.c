/* Reads token files that come back from those who sign. Nothing in them is believed. */
#include "client/quorum/token-file.h"

#include "base/error.h"
#include "base/files.h"
#include "base/leniency.h"
#include "json/json-object.h"
#include "localhsm/hsm-rules.h"
#include "partition/partition.h"
#include "partition/quorum/approval.h"

#include <stdlib.h>
#include <string.h>

/* What 1,024 users could put into one. */
#define FILE_MAX ((size_t)1024 * 1024)
#define SIGNATURES_MAX 1024
#define PEM_MAX ((size_t)64 * 1024)

static int refuse(const char *path, const char *reason, struct error *err)
{
	return error_raise(err, ERR_TOKEN_FILE, path, reason);
}

/* An object of the file, with what is said if it is none. */
struct part {
	const char *path, *reason;
	const struct json *object;
	struct error *err;
};

static int refuse_fault(void *context, const struct json_fault *fault)
{
	const struct part *part = context;

	return refuse(part->path, fault->field ? fault->field->reason : part->reason, part->err);
}

static int read_part(struct part part, const struct json_field *fields, size_t count, void *into)
{
	const struct json_reader reader = {refuse_fault, &part, 0};

	return json_read_object(&reader, part.object, fields, count, into);
}

bool token_take_base64(const struct json *value, void *place)
{
	const char *text = json_string(value);

	/*
	 * jq escapes the line breaks that base64 makes, so that the file is valid JSON. An unquoted
	 * shell variable turns them into spaces, which the decoder also skips.
	 */
	if (text && strpbrk(text, " \t\n\v\f\r") && !leniency_allows(LENIENCY_JSON_LINE_BREAKS))
		return false;
	return text && bytes_from_base64(place, text, strlen(text)) &&
	       !bytes_failed((const struct bytes *)place);
}

bool token_take_digest(const struct json *value, void *place)
{
	struct bytes data = BYTES_INIT;
	bool good = token_take_base64(value, &data) && data.len == CRYPTO_SHA256_LEN;

	if (good)
		memcpy(place, data.data, CRYPTO_SHA256_LEN);
	bytes_done(&data);
	return good;
}

#define NO_TOKEN "it is not a version 2.0 token file"
static const char *const versions[] = {TOKEN_FILE_VERSION, NULL};
static const struct json_field version_field = {
    "version", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE, .words = versions, .reason = NO_TOKEN};

static int read_tree(const char *path, struct json **root, struct error *err)
{
	struct bytes text = BYTES_INIT;
	char reason[160] = "";
	int rc = file_read(path, FILE_MAX, &text, err);

	if (rc)
		return rc;
	*root = json_parse_wrapped(text.data, text.len, reason, sizeof(reason));
	bytes_done(&text);
	if (!*root)
		return refuse(path, reason, err);
	rc = read_part((struct part){path, NO_TOKEN, *root, err}, &version_field, 1, NULL);
	if (rc) {
		json_free(*root);
		*root = NULL;
	}
	return rc;
}

/* Service tokens */

static bool is_blank(const struct json *signature)
{
	const char *text = json_string(json_member(signature, "signature"));

	return text && !*text;
}

static bool all_blank(const struct json *signatures)
{
	for (const struct json *s = json_first(signatures); s; s = json_next(s)) {
		if (json_type_of(s) != JSON_OBJECT || !is_blank(s))
			return false;
	}
	return true;
}

struct signer {
	const char *username;
	const struct json *role, *signature;
};
#define NO_SIGNER "an entry in 'signatures' is missing its 'username' or 'signature' field"
static const struct json_field signer_fields[] = {
    {"username", JSON_STRING, JSON_REQUIRED, offsetof(struct signer, username),
	.reason = NO_SIGNER},
    {"signature", JSON_STRING, JSON_REQUIRED | JSON_ANY_TYPE, offsetof(struct signer, signature),
	.reason = NO_SIGNER},
    {"role", JSON_STRING, JSON_ANY_TYPE, offsetof(struct signer, role)},
};

/* A name, role or signature that cannot be anybody's is left to the HSM to refuse. */
static int read_signature(const char *path, const struct json *object,
    struct approval_signature *signature, struct error *err)
{
	const struct part part = {
	    path, "an entry in 'signatures' is not a JSON object", object, err};
	struct error ignored = ERROR_INIT;
	struct signer signer = {NULL};
	int rc = read_part(part, signer_fields, ARRAY_LENGTH(signer_fields), &signer);

	if (rc)
		return rc;
	if (!signer.role && !leniency_allows(LENIENCY_SIGNER_ROLE))
		return refuse(path, "an entry in 'signatures' is missing its 'role' field", err);
	if (user_name_normalise(signer.username, signature->username, &ignored) != 0)
		signature->username[0] = '\0';
	signature->role = ROLE_NONE;
	if (signer.role) {
		const char *name = json_string(signer.role);

		signature->role = name ? user_role_from_name(name) : ROLE_NONE;
		if (signature->role == ROLE_NONE)
			signature->role = ROLE_INCONSISTENT;
	}
	if (!token_take_base64(signer.signature, &signature->signature))
		bytes_clear(&signature->signature);
	return 0;
}

static int read_signatures(
    const char *path, const struct json *root, struct quorum_approval *approval, struct error *err)
{
	const struct json *list = json_member(root, "signatures");
	int rc = 0;

	if (!list || json_type_of(list) != JSON_ARRAY || all_blank(list))
		return error_raise(err, ERR_QUORUM_NO_SIGNATURES);
	if (json_count(list) > SIGNATURES_MAX)
		return refuse(path,
		    "it has too many signatures. The limit is " DIGITS_OF(SIGNATURES_MAX), err);
	approval->signatures = calloc(json_count(list), sizeof(*approval->signatures));
	if (!approval->signatures)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *s = json_first(list); !rc && s; s = json_next(s))
		rc = read_signature(path, s, &approval->signatures[approval->n_signatures++], err);
	return rc;
}

/* What the file says in clear must be what its records say. */
struct clear {
	unsigned char token[CRYPTO_SHA256_LEN];
	const struct json *service, *key_reference;
};
#define OTHER_TOKEN "'token' is not the SHA-256 hash of 'approval_data'"
static const struct json_field clear_fields[] = {
    {"token", JSON_STRING, JSON_REQUIRED, offsetof(struct clear, token), .take = token_take_digest,
	.reason = OTHER_TOKEN},
    {"service", JSON_STRING, JSON_ANY_TYPE, offsetof(struct clear, service)},
    {"key_reference", JSON_STRING, JSON_ANY_TYPE, offsetof(struct clear, key_reference)},
};

static bool agrees(const struct clear *clear, const unsigned char *record)
{
	const struct json *word = clear->service, *reference = clear->key_reference;
	enum quorum_service service;
	uint64_t handle = 0, stated;

	if (!partition_record_read(record, &service, &handle))
		return false;
	if (word &&
	    (!json_string(word) || strcmp(json_string(word), token_file_service(service)) != 0))
		return false;
	return !reference ||
	       (json_string(reference) &&
		   key_reference_parse(json_string(reference), &stated, NULL) && stated == handle);
}

static bool take_records(const struct json *value, void *place)
{
	const struct bytes *data = place;

	return token_take_base64(value, place) && data->len && data->len % TOKEN_RECORD_LEN == 0 &&
	       data->len <= (size_t)CLUSTER_HSMS_MAX * TOKEN_RECORD_LEN;
}

static const struct json_field records_field = {"approval_data", JSON_STRING, JSON_REQUIRED,
    offsetof(struct quorum_approval, data), .take = take_records,
    .reason = "'approval_data' is missing or is not a valid quorum token"};

static int read_records(
    const char *path, const struct json *root, struct quorum_approval *approval, struct error *err)
{
	const struct part part = {path, NO_TOKEN, root, err};
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct clear clear = {.service = NULL};
	int rc = read_part(part, &records_field, 1, approval);

	if (!rc)
		rc = crypto_sha256(approval->data.data, approval->data.len, digest, err);
	if (!rc)
		rc = read_part(part, clear_fields, ARRAY_LENGTH(clear_fields), &clear);
	if (rc)
		return rc;
	if (memcmp(clear.token, digest, sizeof(digest)) != 0)
		return refuse(path, OTHER_TOKEN, err);
	for (size_t at = 0; at < approval->data.len; at += TOKEN_RECORD_LEN) {
		if (!agrees(&clear, approval->data.data + at))
			return refuse(path,
			    "'service' or 'key_reference' doesn't match 'approval_data'", err);
	}
	return 0;
}

int quorum_approval_read(const char *path, struct quorum_approval **out, struct error *err)
{
	struct quorum_approval *approval = calloc(1, sizeof(*approval));
	struct json *root = NULL;
	int rc = approval ? read_tree(path, &root, err) : error_raise(err, ERR_MEMORY);

	if (!rc)
		rc = read_signatures(path, root, approval, err);
	if (!rc)
		rc = read_records(path, root, approval, err);
	json_free(root);
	if (rc)
		quorum_approval_free(approval);
	else
		*out = approval;
	return rc;
}

void quorum_approval_free(struct quorum_approval *approval)
{
	if (!approval)
		return;
	for (size_t i = 0; i < approval->n_signatures; i++)
		bytes_done(&approval->signatures[i].signature);
	free(approval->signatures);
	bytes_done(&approval->data);
	free(approval);
}

/* Proofs */

#define NO_DIGEST "each token must have an 'unsigned' field with 32 bytes in base64"
static const struct json_field proof_fields[] = {
    {"unsigned", JSON_STRING, JSON_REQUIRED, offsetof(struct token_proof, digest),
	.take = token_take_digest, .reason = NO_DIGEST},
    {"signed", JSON_STRING, JSON_REQUIRED, offsetof(struct token_proof, signature),
	.take = token_take_base64, .reason = "each token must have a 'signed' field in base64"},
    {"approval_data", JSON_STRING, 0, offsetof(struct token_proof, data), .take = token_take_base64,
	.reason = "a token's 'approval_data' field is not valid base64"},
};

static int read_proof(
    const char *path, const struct json *object, struct token_proof *proof, struct error *err)
{
	const struct part part = {path, NO_DIGEST, object, err};
	unsigned char digest[CRYPTO_SHA256_LEN];
	int rc = read_part(part, proof_fields, ARRAY_LENGTH(proof_fields), proof);

	if (rc || !json_member(object, "approval_data"))
		return rc;
	rc = crypto_sha256(proof->data.data, proof->data.len, digest, err);
	if (!rc && memcmp(digest, proof->digest, sizeof(digest)) != 0)
		rc = refuse(path,
		    "a token's 'unsigned' field is not the SHA-256 hash of its 'approval_data'",
		    err);
	return rc;
}

static bool any_signed(const struct token_proofs *proofs)
{
	for (size_t i = 0; i < proofs->count; i++) {
		if (proofs->proofs[i].signature.len)
			return true;
	}
	return false;
}

static const struct json_field tokens_field = {"tokens", JSON_ARRAY, JSON_REQUIRED, 0, .min = 1,
    .max = CLUSTER_HSMS_MAX, .reason = "the 'tokens' array is missing, empty, or too long"};

static int read_tokens(
    const char *path, const struct json *root, struct token_proofs *proofs, struct error *err)
{
	const struct json *list = NULL;
	int rc = read_part((struct part){path, NO_TOKEN, root, err}, &tokens_field, 1, &list);

	if (rc)
		return rc;
	proofs->proofs = calloc(json_count(list), sizeof(*proofs->proofs));
	if (!proofs->proofs)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *t = json_first(list); !rc && t; t = json_next(t))
		rc = read_proof(path, t, &proofs->proofs[proofs->count++], err);
	return rc || any_signed(proofs) ? rc : error_raise(err, ERR_QUORUM_NO_SIGNATURES);
}

int token_file_read_proofs(const char *path, struct token_proofs *proofs, struct error *err)
{
	struct json *root = NULL;
	int rc = read_tree(path, &root, err);

	*proofs = (struct token_proofs){NULL, 0};
	if (!rc)
		rc = read_tokens(path, root, proofs, err);
	json_free(root);
	if (rc)
		token_proofs_done(proofs);
	return rc;
}

int token_file_read_any(const char *path, struct token_file *file, struct error *err)
{
	int rc = read_tree(path, &file->root, err);

	if (!rc && json_member(file->root, "tokens")) {
		rc = read_tokens(path, file->root, &file->proofs, err);
	} else if (!rc) {
		file->approval = calloc(1, sizeof(*file->approval));
		rc = file->approval ? read_records(path, file->root, file->approval, err)
				    : error_raise(err, ERR_MEMORY);
		if (!rc)
			rc = read_signatures(path, file->root, file->approval, err);
	}
	if (rc == ERR_QUORUM_NO_SIGNATURES)
		error_clear(err);
	return rc == ERR_QUORUM_NO_SIGNATURES ? 0 : rc;
}

void token_proofs_done(struct token_proofs *proofs)
{
	for (size_t i = 0; i < proofs->count; i++) {
		bytes_done(&proofs->proofs[i].data);
		bytes_done(&proofs->proofs[i].signature);
	}
	free(proofs->proofs);
	*proofs = (struct token_proofs){NULL, 0};
}

const struct bytes *token_proof_for(
    const struct token_proofs *proofs, const unsigned char challenge[CRYPTO_SHA256_LEN])
{
	for (size_t i = 0; proofs && i < proofs->count; i++) {
		if (memcmp(proofs->proofs[i].digest, challenge, CRYPTO_SHA256_LEN) == 0 &&
		    proofs->proofs[i].signature.len)
			return &proofs->proofs[i].signature;
	}
	return NULL;
}

int token_key_read(const char *path, struct bytes *spki, struct error *err)
{
	struct bytes pem = BYTES_INIT;
	int rc = file_read(path, PEM_MAX, &pem, err);

	if (!rc)
		rc = crypto_public_from_pem(path, bytes_text(&pem), pem.len, spki, err);
	/* It may be the private key, named by mistake. */
	bytes_wipe(&pem);
	return rc ? rc : partition_check_user_key(spki->data, spki->len, err);
}
