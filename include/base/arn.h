/* Writes and parses Amazon Resource Names: arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE. */
#ifndef LOCALHSM_BASE_ARN_H
#define LOCALHSM_BASE_ARN_H

#include <stdbool.h>
#include <stddef.h>

#define ACCOUNT_LEN 12
#define ACCOUNT_SIZE (ACCOUNT_LEN + 1)
#define ARN_PART_SIZE 64
#define ARN_IAM_SIZE 128

struct arn {
	char partition[ARN_PART_SIZE], service[ARN_PART_SIZE];
	char region[ARN_PART_SIZE], account[ARN_PART_SIZE]; /* may be "" */
	const char *resource;                               /* points into the text */
};
/* False if the text does not have the six parts. It does not check what they say. */
bool arn_parse(const char *text, struct arn *arn);

/* Where a resource is. The partition follows from the region. */
struct arn_scope {
	const char *service, *region, *account;
};
/* The resource is prefix and name: "key/" and an id. */
void arn_format(
    const struct arn_scope *scope, const char *prefix, const char *name, char *arn, size_t size);
/* An ARN of IAM has no region, only its partition. resource: "root", "user/admin". */
void arn_format_iam(
    const char *region, const char *account, const char *resource, char arn[ARN_IAM_SIZE]);

/*
 * Whether the ARN has this region and its partition. Earlier releases wrote the partition aws in
 * GovCloud, and to accept such ARNs is a leniency.
 */
bool arn_is_in_region(const struct arn *arn, const char *region);

/* Twelve digits. */
bool account_is_valid(const char *text);

#endif
