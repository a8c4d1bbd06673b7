/*
 * Records which HSMs a backup was made from. The record is stored as a setting named
 * "origin:<partition>", so that no schema change is needed.
 */
#include "store/rows/origin.h"

#include <inttypes.h>
#include <stdio.h>

#define NAME_SIZE 32

static const char *name_of(int64_t partition, char name[NAME_SIZE])
{
	(void)snprintf(name, NAME_SIZE, "origin:%" PRId64, partition);
	return name;
}

int store_origin_put(struct store *store, int64_t partition, const char *text, struct error *err)
{
	char name[NAME_SIZE];

	return store_setting_set(store, name_of(partition, name), text, err);
}

int store_origin_get(struct store *store, int64_t partition, char **text, struct error *err)
{
	char name[NAME_SIZE];

	return store_setting_get(store, name_of(partition, name), text, err);
}

int store_origin_remove(struct store *store, int64_t partition, struct error *err)
{
	char name[NAME_SIZE];

	return store_setting_remove(store, name_of(partition, name), err);
}
