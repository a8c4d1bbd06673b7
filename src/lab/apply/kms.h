/*
 * The member kms of a document. The lab calls KMS as any client does. To find what KMS refuses
 * before anything is changed, it rehearses the calls in bundles that it undoes.
 */
#ifndef LOCALHSM_LAB_APPLY_KMS_H
#define LOCALHSM_LAB_APPLY_KMS_H

#include "lab/apply/make.h"
#include "localhsm/api-kms.h"

#define PLAN_KMS_NAME_SIZE 160 /* of an id or ARN */

struct declared_store {
	struct place place;
	const char *name;
	struct declared_cluster *cluster;
	struct declared_user *user; /* kmsuser, among the users of the cluster */
	bool connected;
	/* found, or made */
	char id[PLAN_KMS_NAME_SIZE]; /* "": it does not exist */
	bool is_connected, has_failed;
	bool gets_keys; /* new ones, for which it must be connected */
	enum lab_action action;
};

/* Texts and trees are the document's. NULL and 0: not declared. */
struct declared_kms_key {
	struct place place, aliases_place;
	const struct json *aliases, *tags;
	const char *declared_id, *region, *spec, *usage, *description;
	enum declared_flag enabled, rotation, multi_region;
	uint64_t rotation_days;
	struct declared_store *store;
	const char *material_member; /* "material-file" */
	struct secret material;
	/* found, or made */
	char id[PLAN_KMS_NAME_SIZE], arn[PLAN_KMS_NAME_SIZE];
	enum lab_action action;
};

struct declared_kms {
	struct place place, stores_place, keys_place;
	struct declared_store stores[KMS_STORES_MAX];
	size_t n_stores;
	struct declared_kms_key *keys;
	size_t n_keys;
};

/* read-kms.c: sets plan->kms, also on failure. The clusters have been read. */
MUST_CHECK int apply_read_kms(struct lab_plan *plan, const struct json *object, struct error *err);
void declared_kms_free(struct declared_kms *kms); /* takes NULL */

/* kms.c */
/* Finds what exists, and refuses what cannot be made. The clusters have been found. */
MUST_CHECK int apply_find_kms(const struct lab *lab, struct lab_plan *plan, struct error *err);
/* Makes the rest, after the clusters and their users. */
MUST_CHECK int apply_make_kms(const struct work *work, struct error *err);

/* kms-store.c */
MUST_CHECK int apply_find_stores(
    struct estate *estate, struct declared_kms *kms, struct error *err);
/* In a bundle that will be undone, after the keys were rehearsed. */
MUST_CHECK int apply_rehearse_store(struct estate *estate, const struct lab_plan *plan,
    const struct declared_store *store, struct error *err);
/* Makes the key store, and connects it if the document or a new key needs that. */
MUST_CHECK int apply_open_store(
    struct estate *estate, struct declared_store *store, struct error *err);
MUST_CHECK int apply_disconnect_store(
    struct estate *estate, const struct declared_store *store, struct error *err);

/* kms-key.c: makes the key as it is declared, in a bundle. Sets its id, ARN and action. */
MUST_CHECK int apply_provide_kms_key(
    struct estate *estate, struct declared_kms_key *key, bool is_rehearsal, struct error *err);

/* kms-call.c */

struct lab_call {
	const char *operation;
	const struct place *place; /* a refusal names it, */
	const char *member;        /* and this member of it, unless that is NULL */
	struct {
		const char *name, *value; /* a value of NULL is left out */
	} texts[4];
	const char *other_name; /* of a member of the input that is no text; NULL: none */
	struct json *other;     /* its value, which the call frees */
	int tolerated;          /* an error that counts as success without an answer; 0: none */
};
/* answer may be NULL; otherwise the caller frees *answer. A refusal is ERR_LAB. */
MUST_CHECK int lab_call_kms(
    struct estate *estate, const struct lab_call *call, struct json **answer, struct error *err);
bool lab_answer_is(const struct json *object, const char *member, const char *text);
void lab_answer_copy(const struct json *object, const char *member, char to[PLAN_KMS_NAME_SIZE]);

#endif
