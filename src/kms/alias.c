/*
 * Stores KMS aliases. Each alias row is owned by its target key's row, so deleting the key also
 * deletes the alias.
 */
#include "kms/kms.h"

#include "base/validation.h"
#include "store/rows/kms.h"
#include "store/account.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATTERN "^[a-zA-Z0-9:/_-]+$"
#define ALIASES_PER_KEY_MAX 50

int kms_alias_check_name(const char *name, struct error *err)
{
	const struct validated subject = {"aliasName", name};
	struct validation validation = {BYTES_INIT};

	validate_pattern(&validation, &subject, name, PATTERN, PATTERN);
	if (validation.count > 0)
		return validation_end(&validation, err);
	if (strncmp(name, KMS_ALIAS_PREFIX, strlen(KMS_ALIAS_PREFIX)) != 0 ||
	    name[strlen(KMS_ALIAS_PREFIX)] == '\0')
		return error_raise_known(err, ERR_API_INVALID_REQUEST, "%s",
		    "Alias must start with the prefix \"alias/\". Please see "
		    "https://docs.aws.amazon.com/kms/latest/developerguide/kms-alias.html");
	return 0;
}

bool kms_alias_is_reserved(const char *name)
{
	return strncmp(name, KMS_MANAGED_PREFIX, strlen(KMS_MANAGED_PREFIX)) == 0;
}

static int decode(const struct kms_row *row, void *item, struct error *err UNUSED)
{
	struct kms_alias *alias = item;
	struct bytes_reader reader;

	*alias = (struct kms_alias){.number = row->number, .key = row->owner};
	(void)snprintf(alias->name, sizeof(alias->name), "%s", row->name);
	bytes_reader_init(&reader, row->record.data, row->record.len);
	alias->created = (int64_t)bytes_read_u64(&reader);
	alias->updated = (int64_t)bytes_read_u64(&reader);
	return 0;
}

static int write_arn(struct store *store, const char *region, const char *name,
    struct kms_alias *alias, struct error *err)
{
	char account[ACCOUNT_SIZE];
	int rc = store_account(store, account, err);

	if (rc == 0)
		arn_format(&(struct arn_scope){"kms", region, account}, "", name, alias->arn,
		    sizeof(alias->arn));
	return rc;
}

int kms_alias_get(struct store *store, const char *region, const char *name,
    struct kms_alias *alias, struct error *err)
{
	struct kms_row row;
	bool found = false;
	int rc = store_kms_get(store, KMS_ALIAS, region, name, &row, &found, err);

	*alias = (struct kms_alias){.number = 0};
	if (rc == 0 && found) {
		rc = decode(&row, alias, err);
		kms_row_done(&row);
	}
	return rc == 0 ? write_arn(store, region, name, alias, err) : rc;
}

static int not_found(const struct kms_alias *alias, struct error *err)
{
	return error_raise_known(err, ERR_API_NOT_FOUND, "Alias %s is not found.", alias->arn);
}

static int find(struct store *store, const char *region, const char *name, struct kms_alias *alias,
    struct error *err)
{
	int rc = kms_alias_get(store, region, name, alias, err);

	return rc == 0 && alias->number == 0 ? not_found(alias, err) : rc;
}

static int put(struct store *store, const char *name, const struct kms_alias *old,
    const struct kms_key *key, struct error *err)
{
	struct kms_row row = {.number = old->number, .kind = KMS_ALIAS, .owner = key->number};
	int64_t now = 0;
	int rc = store_stamp(store, 0, &now, err);

	if (rc != 0)
		return rc;
	memcpy(row.region, key->region, sizeof(row.region));
	(void)snprintf(row.name, sizeof(row.name), "%s", name);
	bytes_append_u64(&row.record, (uint64_t)(old->created ? old->created : now));
	bytes_append_u64(&row.record, (uint64_t)now);
	rc = store_kms_put(store, &row, err);
	kms_row_done(&row);
	return rc;
}

/* Follows "Aliases per KMS key" (resource-limits) in the KMS Developer Guide. */
static int check_quota(struct store *store, const struct kms_key *key, struct error *err)
{
	const struct kms_query query = {
	    .kind = KMS_ALIAS, .owner = key->number, .limit = ALIASES_PER_KEY_MAX};
	struct kms_row *rows = NULL;
	size_t count = 0;
	int rc = store_kms_list(store, &query, &rows, &count, err);

	kms_rows_free(rows, count);
	if (rc != 0 || count < ALIASES_PER_KEY_MAX)
		return rc;
	error_raisef(
	    err, ERR_API_LIMIT, "A KMS key can have at most %d aliases.", ALIASES_PER_KEY_MAX);
	error_advise(err, "Delete an alias of key %s, or use another key.", key->id);
	return ERR_API_LIMIT;
}

int kms_alias_create(
    struct store *store, const char *name, const struct kms_key *key, struct error *err)
{
	struct kms_alias alias;
	int rc;

	/*
	 * A new alias can't contain a colon, although the API model's pattern allows one. Check
	 * this only at creation, because earlier localhsm releases allowed colons and those aliases
	 * must remain usable.
	 */
	if (strchr(name, ':'))
		return error_raise_known(err, ERR_API_INVALID_REQUEST,
		    "%s contains invalid characters for an alias", name);
	rc = kms_alias_get(store, key->region, name, &alias, err);
	if (rc == 0 && alias.number != 0)
		rc = error_raise_known(
		    err, ERR_KMS_EXISTS, "An alias with the name %s already exists", alias.arn);
	if (rc == 0)
		rc = check_quota(store, key, err);
	return rc == 0 ? put(store, name, &alias, key, err) : rc;
}

/*
 * Returns "symmetric" or "asymmetric". The result is used only to compare keys that have the same
 * key usage, so HMAC keys don't need a type of their own.
 */
static const char *type_of(const struct kms_key *key)
{
	return key->spec == KMS_SYMMETRIC_DEFAULT ? "symmetric" : "asymmetric";
}

static int check_same_kind(struct store *store, const struct kms_alias *alias,
    const struct kms_key *key, struct error *err)
{
	struct kms_key old;
	bool found = false;
	int rc = kms_key_at(store, alias->key, &old, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (old.usage != key->usage)
		rc = error_raise_known(err, ERR_API_INVALID_REQUEST,
		    "Alias %s cannot be changed from a CMK with key usage %s to a CMK with key "
		    "usage %s",
		    alias->arn, kms_usage_names[old.usage], kms_usage_names[key->usage]);
	else if (strcmp(type_of(&old), type_of(key)) != 0)
		rc = error_raisef(err, ERR_API_INVALID_REQUEST,
		    "Alias %s cannot be changed from a CMK that is %s to a CMK that is %s",
		    alias->arn, type_of(&old), type_of(key));
	kms_key_done(&old);
	return rc;
}

int kms_alias_update(
    struct store *store, const char *name, const struct kms_key *key, struct error *err)
{
	struct kms_alias alias;
	int rc = find(store, key->region, name, &alias, err);

	if (rc == 0)
		rc = check_same_kind(store, &alias, key, err);
	if (rc == 0 && alias.key != key->number)
		rc = check_quota(store, key, err);
	return rc == 0 ? put(store, name, &alias, key, err) : rc;
}

int kms_alias_delete(struct store *store, const char *region, const char *name, struct error *err)
{
	struct kms_alias alias;
	int rc = find(store, region, name, &alias, err);

	return rc == 0 ? store_kms_remove(store, alias.number, err) : rc;
}

int kms_alias_resolve(struct store *store, const char *region, const char *name,
    struct kms_key *key, struct error *err)
{
	struct kms_alias alias;
	bool found = false;
	int rc = find(store, region, name, &alias, err);

	if (rc == ERR_API_NOT_FOUND && kms_is_predefined(name))
		return kms_refuse_managed(alias.arn, err);
	if (rc == 0)
		rc = kms_key_at(store, alias.key, key, &found, err);
	return rc == 0 && !found ? not_found(&alias, err) : rc;
}

int kms_alias_list(struct store *store, const struct kms_range *range, struct kms_alias **aliases,
    size_t *count, struct error *err)
{
	static const struct kms_reader reader = {sizeof(struct kms_alias), decode, NULL};
	const struct kms_query query = {
	    KMS_ALIAS, range->region, NULL, range->key, range->limit, range->after_name};
	void *items = NULL;
	int rc = kms_list(store, &query, &reader, &items, count, err);

	for (size_t i = 0; rc == 0 && i < *count; i++) {
		struct kms_alias *alias = (struct kms_alias *)items + i;

		rc = write_arn(store, range->region, alias->name, alias, err);
	}
	if (rc == 0)
		*aliases = items;
	else
		free(items);
	return rc;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct kms_alias *)a)->name, ((const struct kms_alias *)b)->name);
}

int kms_alias_add_predefined(struct store *store, const struct kms_range *range,
    struct kms_alias **aliases, size_t *count, struct error *err)
{
	const size_t n_stored = *count;
	struct kms_alias alias = {.number = 0};

	for (size_t i = 0; kms_predefined_at(i, alias.name); i++) {
		struct kms_alias *grown;
		int rc;

		if (strcmp(alias.name, range->after_name) <= 0 ||
		    bsearch(&alias, *aliases, n_stored, sizeof(alias), compare_names))
			continue;
		/* The database might have this alias too, on a later page. */
		if (n_stored == range->limit && compare_names(&alias, *aliases + n_stored - 1) > 0)
			continue;
		rc = write_arn(store, range->region, alias.name, &alias, err);
		if (rc != 0)
			return rc;
		grown = reallocarray(*aliases, *count + 1, sizeof(alias));
		if (!grown)
			return error_raise(err, ERR_MEMORY);
		*aliases = grown;
		grown[(*count)++] = alias;
	}
	qsort(*aliases, *count, sizeof(alias), compare_names);
	return 0;
}
