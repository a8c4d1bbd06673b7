/* What the operations of kms share. */
#ifndef LOCALHSM_API_KMS_PRIVATE_H
#define LOCALHSM_API_KMS_PRIVATE_H

#include "api/private.h"
#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "base/text.h"
#include "json/json-typed.h"
#include "json/writer.h"
#include "kms/kms.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct estate;
struct store;

/* The operations, each file's for service.c. */
extern const struct api_group kms_key_operations, kms_change_operations, kms_import_operations,
    kms_sign_operations, kms_mac_operations, kms_encrypt_operations, kms_data_key_operations,
    kms_alias_operations, kms_key_store_operations, kms_grant_operations, kms_tag_operations,
    kms_policy_operations, kms_rotation_operations, kms_multi_region_operations;

/* service.c */

/* UnsupportedOperationException for what this version has not; what: "Recipient is". */
int kms_refuse_missing(const char *what, struct error *err);
/* The same for what the linked library does not know: turns ERR_LIBRARY into it. */
int kms_code_of_library(int rc, struct error *err);

/* shapes.c: what members are */

extern const struct api_shape kms_key_name, kms_flag, kms_store_id;
extern const struct api_shape kms_recipient; /* always refused */
extern const struct api_shape kms_message, kms_message_type, kms_signature, kms_ciphertext,
    kms_plaintext, kms_context, kms_limit, kms_marker, kms_any_text, kms_description;
extern const struct api_shape kms_grant_token, kms_grant_tokens; /* grant-token.c */
/* What every use of a key takes, too. */
#define KMS_USE_MEMBERS                                                                            \
	{"GrantTokens", &kms_grant_tokens, false},                                                 \
	{                                                                                          \
		"DryRun", &kms_flag, false                                                         \
	}

/* spec.c: what keys there are, and what each is for */

/* The algorithms of a key, NULL-terminated; NULL: it is not made for that use. */
const char *const *kms_algorithms(enum kms_spec spec, enum kms_usage usage);
/* The member of an answer that lists them: "SigningAlgorithms". */
const char *kms_algorithms_member(enum kms_usage usage);
const struct key_spec *kms_key_spec(enum kms_spec spec);
/* Whether a key of this KeySpec can import such material. */
bool kms_spec_takes(enum kms_spec spec, const struct key_spec *material);
enum hash_function kms_mac_hash(enum kms_spec spec);
/* Makes material, and the public half of a pair. */
MUST_CHECK int kms_generate(struct store *store, enum kms_spec spec, struct secret *material,
    struct bytes *public_key, struct error *err);

/* find.c: the key that a request names */

/* kms_key_find in the region of the request. */
MUST_CHECK int kms_find_key(struct estate *estate, const char *name, enum kms_names names,
    struct kms_key *key, struct error *err);
/* What a key is about to be used for. algorithm may be NULL. */
struct kms_use {
	const char *operation; /* "Sign" */
	enum kms_usage usage;
	const char *algorithm;
};
/* Finds the key and checks its usage, state and algorithm. material may be NULL. */
MUST_CHECK int kms_open_key(struct estate *estate, const char *name, const struct kms_use *use,
    struct kms_key *key, struct secret *material, struct error *err);
/* DryRunOperationException, if that is asked for: after all checks. */
MUST_CHECK int kms_check_dry_run(const struct json *input, struct error *err);

/* Begins to read and finds the key of the input. If it succeeds, the caller calls kms_end_read. */
MUST_CHECK int kms_begin_read(struct estate *estate, const struct json *input, enum kms_names names,
    struct kms_key *key, struct error *err);
/* Frees key, and returns rc. */
MUST_CHECK int kms_end_read(struct estate *estate, int rc, struct kms_key *key);
/* Begins to write, finds the key, and checks it; the caller ends it with kms_end in any case. */
MUST_CHECK int kms_begin(struct estate *estate, const struct json *input, enum kms_action action,
    struct kms_key *key, struct error *err);
/* Commits if rc is 0, and frees key, which may be NULL. Returns what came of it. */
MUST_CHECK int kms_end(struct estate *estate, int rc, struct kms_key *key, struct error *err);

/* metadata.c: what answers consist of */

/* monotonic: of store_stamp */
void kms_put_time(
    struct json_writer *answer, const char *name, struct store *store, int64_t monotonic);
void kms_put_arn(struct json_writer *answer, const char *name, const struct kms_key *key);
void kms_put_algorithms(struct json_writer *answer, const struct kms_key *key);
void kms_put_expiry(
    struct json_writer *answer, struct store *store, const struct kms_material *material);
/* member: "KeyMetadata". ERR_ESTATE_* */
MUST_CHECK int kms_put_metadata(struct json_writer *answer, const char *member,
    struct estate *estate, const struct kms_key *key, struct error *err);

/* Pages of lists: a marker is the number of the last element that was told. */
struct kms_page {
	uint64_t limit;
	int64_t after;
};
MUST_CHECK int kms_page_read(
    const struct json *input, uint64_t limit, struct kms_page *page, struct error *err);
/* last: the number of the last element of this page; 0: nothing follows. */
void kms_page_end(struct json_writer *answer, int64_t last);

/* seal.c: a blob that KMS alone can open. context is a map of texts, or NULL. */
MUST_CHECK int kms_seal(struct estate *estate, const struct kms_key *key,
    const struct secret *material, const struct json *context, const struct secret *plain,
    struct bytes *blob, struct error *err);

/* Whether it has the form of one. The next three are for such. */
bool kms_is_blob(const struct secret *blob);
/* Appends the id of the material that made it. */
void kms_blob_material(const struct secret *blob, struct bytes *id);
MUST_CHECK int kms_unseal(struct estate *estate, const struct kms_key *key,
    const struct secret *material, const struct json *context, const struct secret *blob,
    struct secret *plain, struct error *err);
/* InvalidCiphertextException, which says no more. */
int kms_refuse_ciphertext(struct error *err);

/* grant-token.c */

void kms_put_grant_token(struct json_writer *answer, const char *grant_id);
/* InvalidGrantTokenException */
MUST_CHECK int kms_read_grant_token(
    const char *token, char grant_id[KMS_GRANT_ID_LEN + 1], struct error *err);

/* grant-terms.c: the rules for the input of CreateGrant */

#define KMS_SERVICE_PRINCIPAL "[A-Za-z0-9-]+(\\.[A-Za-z0-9-]+){2,}" /* a regular expression */
MUST_CHECK int kms_check_grant(const struct json *input, struct error *err);
MUST_CHECK int kms_check_grant_for_key(
    const struct json *input, const struct kms_key *key, struct error *err);
/* InvalidArnException in strict mode. principal may be NULL. */
MUST_CHECK int kms_check_principal(const char *principal, struct error *err);
/* ValidationException if the input has both members, or lacks both while one is required. */
MUST_CHECK int kms_check_either(const struct json *input, const char *first, const char *second,
    bool is_required, struct error *err);

/* tag.c: of a new key */
MUST_CHECK int kms_check_tags(const struct json *tags, struct error *err);
MUST_CHECK int kms_put_tags(
    struct store *store, const struct kms_key *key, const struct json *tags, struct error *err);
extern const struct api_shape kms_tags;

/* key-id.c: replaces the id of a new key if api_kms_declare_key_id has named one */
MUST_CHECK int kms_take_declared_id(struct estate *estate, struct kms_key *key, struct error *err);

/* policy.c */

/*
 * Checks the input's Policy, if it has one, and heeds its BypassPolicyLockoutSafetyCheck. key is
 * the one that gets the policy: only its region, account and id count.
 */
MUST_CHECK int kms_check_policy(
    struct estate *estate, const struct json *input, const struct kms_key *key, struct error *err);
extern const struct api_shape kms_policy;
/* The key's own policy, or the default one. The caller frees *policy. */
MUST_CHECK int kms_read_policy(
    struct store *store, const struct kms_key *key, char **policy, struct error *err);

#endif
