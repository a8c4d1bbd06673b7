/* Writes and parses Amazon Resource Names. */
#include "base/arn.h"

#include "base/error.h"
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
	return strcmp(arn->region, region) == 0 &&
	       strcmp(arn->partition, region_partition(region)) == 0;
}

int arn_advise_partition(const struct arn *arn, struct error *err)
{
	error_advise(
	    err, "ARNs in this Region begin with 'arn:%s:'.", region_partition(arn->region));
	return (int)err->code;
}

bool account_is_valid(const char *text)
{
	return strspn(text, "0123456789") == ACCOUNT_LEN && text[ACCOUNT_LEN] == '\0';
}
