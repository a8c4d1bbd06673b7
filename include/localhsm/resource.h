/*
 * Declares the CloudHSM API operations that manage tags and the resource policies of backups. Like
 * the operations in estate.h, they apply to one Region and return an ERR_API_* code on failure.
 */
#ifndef LOCALHSM_RESOURCE_H
#define LOCALHSM_RESOURCE_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "base/arn.h"

#include <stddef.h>
#include <stdint.h>

struct error;

/* The default AWS account ID. */
#define ESTATE_ACCOUNT "111122223333"
MUST_CHECK int estate_account(struct estate *estate, char account[ACCOUNT_SIZE], struct error *err);
/*
 * Changes the AWS account ID. ARNs that contain the old ID remain valid. Returns ERR_LAB unless the
 * ID has 12 digits.
 */
MUST_CHECK int estate_set_account(struct estate *estate, const char *account, struct error *err);

#define RESOURCE_TAGS_MAX 50
#define RESOURCE_POLICY_MAX 20000 /* In characters. */

struct list_tags_request {
	const char *resource_id; /* Required. The ID of a cluster or a backup. */
	uint64_t max_results;    /* Page size (at most 100), or 0 for the default. */
	const char *next_token;
};
/*
 * Returns one page of tags, sorted by key. The caller frees *tags and *next_token. The token is
 * NULL on the last page.
 */
MUST_CHECK int estate_list_tags(struct estate *estate, const struct list_tags_request *request,
    struct tag **tags, size_t *count, char **next_token, struct error *err);
/*
 * Adds tags to a resource, and overwrites the values of existing keys. Either all tags are applied,
 * or none are.
 */
MUST_CHECK int estate_tag_resource(struct estate *estate, const char *resource_id,
    const struct tag *tags, size_t count, struct error *err);
/* Removes tags from a resource. Keys that the resource doesn't have are ignored. */
MUST_CHECK int estate_untag_resource(struct estate *estate, const char *resource_id,
    const char *const *keys, size_t count, struct error *err);

/*
 * These functions manage the resource policy of the backup identified by 'arn'. Only one account is
 * simulated, so the policy is validated and stored, but never enforced. The caller frees *policy,
 * which is NULL if the backup has no policy.
 */
MUST_CHECK int estate_put_resource_policy(
    struct estate *estate, const char *arn, const char *policy, struct error *err);
MUST_CHECK int estate_get_resource_policy(
    struct estate *estate, const char *arn, char **policy, struct error *err);
/* Deletes a backup's resource policy, and returns the deleted policy in *policy. */
MUST_CHECK int estate_delete_resource_policy(
    struct estate *estate, const char *arn, char **policy, struct error *err);

#endif
