/* Writes and parses Amazon Resource Names: arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE. */
#ifndef LOCALHSM_BASE_ARN_H
#define LOCALHSM_BASE_ARN_H

#include <stddef.h>

struct error;

#define ACCOUNT_LEN 12
#define ACCOUNT_SIZE (ACCOUNT_LEN + 1)
#define ARN_PART_SIZE 64
#define ARN_IAM_SIZE 128

struct arn {
	char partition[ARN_PART_SIZE], service[ARN_PART_SIZE];
	/* The Region and the account ID. Each may be an empty string. */
	char region[ARN_PART_SIZE], account[ARN_PART_SIZE];
	const char *resource; /* points into the parsed string */
};
/*
 * Splits an ARN into its six parts, without validating them. Returns false if a part is missing or
 * too long.
 */
bool arn_parse(const char *text, struct arn *arn);

/* The service, Region, and account of an ARN. The partition is derived from the Region. */
struct arn_scope {
	const char *service, *region, *account;
};
/* Formats an ARN whose resource is 'prefix' (such as "key/") followed by 'name'. */
void arn_format(
    const struct arn_scope *scope, const char *prefix, const char *name, char *arn, size_t size);
/*
 * Formats an IAM ARN for a resource such as "root" or "user/admin". IAM ARNs have no Region, so
 * 'region' only selects the partition.
 */
void arn_format_iam(
    const char *region, const char *account, const char *resource, char arn[ARN_IAM_SIZE]);

/* Returns true if the ARN has the given Region and the matching partition. */
bool arn_is_in_region(const struct arn *arn, const char *region);
/* Adds a hint to 'err' that names the partition of the ARN's Region. Returns the error's code. */
int arn_advise_partition(const struct arn *arn, struct error *err);

/* Returns true if the string is a 12-digit AWS account ID. */
bool account_is_valid(const char *text);

#endif
