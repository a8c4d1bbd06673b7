/* Writes and parses Amazon Resource Names. */
#include "base/arn.h"

#include "base/leniency.h"
#include "base/region.h"

#include <stdio.h>
#include <string.h>

#define START "arn:"

/* Copies the text before the next colon to 'part', and advances '*at' past the colon. */
static bool read_part(const char **at, char part[ARN_PART_SIZE])
{
	size_t len = strcspn(*at, ":");

	if ((*at)[len] != ':' || len >= ARN_PART_SIZE)
		return false;
	memcpy(part, *at, len);
	part[len] = '\0';
	*at += len + 1;
	return true;
}

bool arn_parse(const char *text, struct arn *arn)
{
	if (strncmp(text, START, strlen(START)) != 0)
		return false;
	arn->resource = text + strlen(START);
	return read_part(&arn->resource, arn->partition) &&
	       read_part(&arn->resource, arn->service) && read_part(&arn->resource, arn->region) &&
	       read_part(&arn->resource, arn->account);
}

void arn_format(
    const struct arn_scope *scope, const char *prefix, const char *name, char *arn, size_t size)
{
	(void)snprintf(arn, size, START "%s:%s:%s:%s:%s%s", region_partition(scope->region),
	    scope->service, scope->region, scope->account, prefix, name);
}

void arn_format_iam(
    const char *region, const char *account, const char *resource, char arn[ARN_IAM_SIZE])
{
	(void)snprintf(
	    arn, ARN_IAM_SIZE, START "%s:iam::%s:%s", region_partition(region), account, resource);
}

bool arn_is_in_region(const struct arn *arn, const char *region)
{
	const char *partition = region_partition(region);

	if (strcmp(arn->region, region) != 0)
		return false;
	if (strcmp(arn->partition, partition) == 0)
		return true;
	return strcmp(arn->partition, "aws") == 0 && strcmp(partition, "aws-us-gov") == 0 &&
	       leniency_allows(LENIENCY_ARN_PARTITION);
}

bool account_is_valid(const char *text)
{
	return strspn(text, "0123456789") == ACCOUNT_LEN && text[ACCOUNT_LEN] == '\0';
}
