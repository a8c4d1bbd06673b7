/* Parses the ARNs of IAM identities. */
#include "base/identity.h"

#include "base/region.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+=,.@_-"
/* The unique ID that every simulated user has. The value is an example from AWS's documentation. */
#define USER_ID "AIDACKCEVSQ6C2EXAMPLE"
/* The session name to use for a role ARN, which doesn't contain one. */
#define SESSION "localhsm"

static bool read_name(const char *text, size_t len, char name[IDENTITY_NAME_MAX + 1])
{
	if (len == 0 || len > IDENTITY_NAME_MAX || strspn(text, NAME_CHARACTERS) != len)
		return false;
	memcpy(name, text, len);
	name[len] = '\0';
	return true;
}

/* Validates a resource of the form "user/path/name", and copies its last component to 'name'. */
static bool read_last_name(const char *resource, char name[IDENTITY_NAME_MAX + 1])
{
	const char *path = strchr(resource, '/'), *last = strrchr(resource, '/');

	if (!path || !last || last - path >= IDENTITY_PATH_MAX)
		return false;
	for (; path < last; path++) {
		/*
		 * IAM allows <, >, &, *, and ? in a path. Reject them anyway, because they have
		 * special meanings in STS's XML responses or in IAM policies.
		 */
		if (*path <= ' ' || *path > '~' || strchr("<>&*?", *path))
			return false;
	}
	return read_name(last + 1, strlen(last + 1), name);
}

static void format(const struct identity *identity, const char *region, const char *service,
    const char *prefix, const char *name, char arn[IDENTITY_ARN_SIZE])
{
	(void)snprintf(arn, IDENTITY_ARN_SIZE, "arn:%s:%s::%s:%s%s", region_partition(region),
	    service, identity->account, prefix, name);
}

static void begin_session(struct identity *identity, const char *region, const char *session)
{
	char names[2 * (IDENTITY_NAME_MAX + 1)];

	identity->kind = IDENTITY_ROLE;
	(void)snprintf(names, sizeof(names), "%s/%s", identity->name, session);
	format(identity, region, "sts", "assumed-role/", names, identity->arn);
	(void)snprintf(identity->id, sizeof(identity->id), IDENTITY_ROLE_ID ":%s", session);
}

/* Parses the "role/session" part of an assumed-role ARN. */
static bool read_session(const char *names, const char *region, struct identity *identity)
{
	const size_t len = strcspn(names, "/");
	char session[IDENTITY_NAME_MAX + 1];

	if (names[len] != '/' || !read_name(names, len, identity->name) ||
	    !read_name(names + len + 1, strlen(names + len + 1), session))
		return false;
	begin_session(identity, region, session);
	format(identity, region, "iam", "role/", identity->name, identity->principal);
	identity->is_path_unknown = true;
	return true;
}

bool identity_read(
    const char *text, const char *region, const char *account, struct identity *identity)
{
	struct arn arn;
	bool is_iam;

	*identity = (struct identity){.kind = IDENTITY_USER, .id = USER_ID};
	(void)snprintf(identity->account, sizeof(identity->account), "%s", account);
	if (!arn_parse(text, &arn) || !starts_with(arn.partition, "aws") || arn.region[0] != '\0' ||
	    !account_is_valid(arn.account))
		return false;
	is_iam = strcmp(arn.service, "iam") == 0;
	if (!is_iam && strcmp(arn.service, "sts") != 0)
		return false;
	if (!is_iam && starts_with(arn.resource, "assumed-role/"))
		return read_session(arn.resource + strlen("assumed-role/"), region, identity);
	format(identity, region, arn.service, "", arn.resource, identity->principal);
	memcpy(identity->arn, identity->principal, strlen(identity->principal) + 1);
	if (is_iam && strcmp(arn.resource, "root") == 0) {
		identity->kind = IDENTITY_ROOT;
		memcpy(identity->id, identity->account, sizeof(identity->account));
		return true;
	}
	if (!read_last_name(arn.resource, identity->name))
		return false;
	if (is_iam && starts_with(arn.resource, "role/"))
		begin_session(identity, region, SESSION);
	/*
	 * Accept user ARNs whose service is "sts", because the moto AWS emulator returns such ARNs.
	 */
	return identity->kind == IDENTITY_ROLE || starts_with(arn.resource, "user/");
}
