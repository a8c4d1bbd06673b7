/* The lab's settings: what they are called, and what they may be set to. */
#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/sandbox.h"
#include "base/text.h"
#include "estate/private.h"
#include "localhsm/estate.h"
#include "localhsm/resource.h"
#include "localhsm/setting.h"
#include "store/account.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One of two or three words, of which the first is the default; or a number. */
struct setting {
	const char *name;
	const char *words[3];
	uint64_t min, max, otherwise;
};
static const struct setting settings[] = {
    {.name = "password-cost", .words = {"standard", "fast"}},
    {.name = "lag", .words = {"short", "none", "realistic"}},
    {.name = "logs", .words = {"full", "changes"}},
    {.name = "sdk3-dialect", .words = {"early", "late"}},
    {.name = "strict", .words = {"off", "on"}},
    {.name = "quota-clusters", .min = 1, .max = 1000, .otherwise = 4},
    {.name = "quota-hsms", .min = 1, .max = 1000, .otherwise = QUOTA_DEFAULT_HSMS},
    {.name = "quota-hsms-per-cluster",
	.min = 1,
	.max = CLUSTER_HSMS_MAX,
	.otherwise = CLUSTER_HSMS_MAX},
};

static const struct setting *find_setting(const char *name)
{
	for (size_t i = 0; i < ARRAY_LENGTH(settings); i++) {
		if (strcmp(settings[i].name, name) == 0)
			return &settings[i];
	}
	return NULL;
}

static int refuse_name(const char *name, struct error *err)
{
	struct bytes names = BYTES_INIT;
	int rc;

	for (size_t i = 0; i < ARRAY_LENGTH(settings); i++)
		bytes_append_format(&names, "%s%s", i == 0 ? "" : ", ", settings[i].name);
	rc = error_raisef(err, ERR_LAB, "There is no setting %s. The settings are %s", name,
	    bytes_failed(&names) ? "" : bytes_text(&names));
	bytes_done(&names);
	return rc;
}

/* A whole number without sign or blanks; anything else is beyond every bound. */
static uint64_t number_of(const char *text)
{
	size_t len = strlen(text);

	if (len == 0 || len > 6 || strspn(text, "0123456789") != len)
		return UINT64_MAX;
	return strtoull(text, NULL, 10);
}

static int check_value(const struct setting *setting, const char *value, struct error *err)
{
	uint64_t number = number_of(value);

	if (setting->words[0]) {
		if (text_is_among(value, setting->words, ARRAY_LENGTH(setting->words)))
			return 0;
		if (setting->words[2])
			return error_raisef(err, ERR_LAB,
			    "The '%s' setting can't be '%s'. Specify '%s', '%s', or '%s'",
			    setting->name, value, setting->words[0], setting->words[1],
			    setting->words[2]);
		return error_raisef(err, ERR_LAB,
		    "The '%s' setting can't be '%s'. Specify '%s' or '%s'", setting->name, value,
		    setting->words[0], setting->words[1]);
	}
	if (number >= setting->min && number <= setting->max)
		return 0;
	return error_raisef(err, ERR_LAB,
	    "The '%s' setting can't be '%s'. Specify a number from %" PRIu64 " to %" PRIu64,
	    setting->name, value, setting->min, setting->max);
}

int estate_set(struct estate *estate, const char *name, const char *value, struct error *err)
{
	const struct setting *setting = find_setting(name);
	int rc = setting ? check_value(setting, value, err) : refuse_name(name, err);

	if (rc == 0)
		rc = store_begin(estate->store, STORE_FLUSH, err);
	if (rc != 0)
		return rc;
	if (strcmp(name, "logs") == 0 && strcmp(value, "full") == 0)
		rc = estate_end_log_gap(estate, err);
	/* Polls don't count without lag, so a pending operation would take all of its time. */
	if (strcmp(name, "lag") == 0 && strcmp(value, "none") == 0)
		rc = estate_expedite_pending(estate, err);
	if (rc == 0)
		rc = store_setting_set(estate->store, name, value, err);
	return estate_finish(estate, rc, err);
}

int estate_setting_flag(struct estate *estate, const char *name, bool *value, struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(estate->store, name, &text, err);

	if (rc == 0)
		*value = text && strcmp(text, "true") == 0;
	free(text);
	return rc;
}

bool estate_is_strict(struct estate *estate)
{
	struct error ignored = ERROR_INIT;
	char *text = NULL;
	bool is_strict = sandbox_variable(STRICT_VARIABLE) != NULL;

	if (estate && store_setting_get(estate->store, "strict", &text, &ignored) == 0 && text)
		is_strict = strcmp(text, "on") == 0;
	free(text);
	return is_strict;
}

int estate_sdk3_dialect(struct estate *estate, enum sdk3_dialect *dialect, struct error *err)
{
	char *text = NULL;
	int rc = store_setting_get(estate->store, "sdk3-dialect", &text, err);

	if (rc == 0)
		*dialect = text && strcmp(text, "late") == 0 ? SDK3_LATE : SDK3_EARLY;
	free(text);
	return rc;
}

int estate_setting_number(
    struct estate *estate, const char *name, uint64_t *value, struct error *err)
{
	const struct setting *setting = find_setting(name);
	char *text = NULL;
	int rc =
	    setting ? store_setting_get(estate->store, name, &text, err) : refuse_name(name, err);

	if (rc == 0)
		*value = text ? number_of(text) : setting->otherwise;
	free(text);
	return rc;
}

/* It is shown by the end of its ARN, or by as much of that as fits. */
static int read_caller(struct estate *estate, char value[SETTING_VALUE_SIZE], struct error *err)
{
	char *text = NULL;
	struct arn arn;
	int rc = estate ? store_setting_get(estate->store, CALLER_SETTING, &text, err) : 0;
	const char *resource = text && arn_parse(text, &arn) ? arn.resource : IDENTITY_DEFAULT_RESOURCE;

	if (snprintf(value, SETTING_VALUE_SIZE, "%s", resource) >= SETTING_VALUE_SIZE)
		memcpy(value + SETTING_VALUE_SIZE - sizeof("..."), "...", sizeof("..."));
	free(text);
	return rc;
}

/* In a transaction, unless estate is NULL. */
static int read_value(
    struct estate *estate, const char *name, char value[SETTING_VALUE_SIZE], struct error *err)
{
	const struct setting *setting = find_setting(name);
	char *text = NULL;
	bool is_on = false;
	int rc;

	if (strcmp(name, "account-id") == 0) {
		(void)snprintf(value, SETTING_VALUE_SIZE, "%s", ESTATE_ACCOUNT);
		return estate ? estate_account(estate, value, err) : 0;
	}
	if (strcmp(name, "caller") == 0)
		return read_caller(estate, value, err);
	if (strcmp(name, "journal") == 0) {
		rc = estate ? estate_setting_flag(estate, journal_setting, &is_on, err) : 0;
		(void)snprintf(value, SETTING_VALUE_SIZE, "%s", is_on ? "on" : "off");
		return rc;
	}
	if (!setting)
		return refuse_name(name, err);
	rc = estate ? store_setting_get(estate->store, name, &text, err) : 0;
	if (!text && strcmp(name, "strict") == 0 && sandbox_variable(STRICT_VARIABLE))
		(void)snprintf(value, SETTING_VALUE_SIZE, "on");
	else if (text || setting->words[0])
		(void)snprintf(value, SETTING_VALUE_SIZE, "%s", text ? text : setting->words[0]);
	else
		(void)snprintf(value, SETTING_VALUE_SIZE, "%" PRIu64, setting->otherwise);
	free(text);
	return rc;
}

int estate_get_setting(
    struct estate *estate, const char *name, char value[SETTING_VALUE_SIZE], struct error *err)
{
	int rc = estate ? store_begin_read(estate->store, err) : 0;

	if (rc != 0)
		return rc;
	rc = read_value(estate, name, value, err);
	if (estate)
		store_end_read(estate->store);
	return rc;
}

static int add_if_changed(struct estate *estate, const char *name, struct changed_setting **list,
    size_t *count, struct error *err)
{
	struct changed_setting setting = {.name = name}, *grown;
	int rc = read_value(estate, name, setting.value, err);

	if (rc == 0)
		rc = read_value(NULL, name, setting.default_value, err);
	/* Under 'run --strict', the default is "on". Compare with the usual default instead. */
	if (strcmp(name, "strict") == 0)
		(void)snprintf(setting.default_value, SETTING_VALUE_SIZE, "off");
	if (rc != 0 || strcmp(setting.value, setting.default_value) == 0)
		return rc;
	grown = array_add(*list, count, sizeof(*grown));
	if (!grown)
		return error_raise(err, ERR_MEMORY);
	*list = grown;
	grown[*count - 1] = setting;
	return 0;
}

int estate_changed_settings(
    struct estate *estate, struct changed_setting **list, size_t *count, struct error *err)
{
	int rc = 0;

	*list = NULL;
	*count = 0;
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(settings); i++)
		rc = add_if_changed(estate, settings[i].name, list, count, err);
	if (rc == 0)
		rc = add_if_changed(estate, "journal", list, count, err);
	if (rc == 0)
		rc = add_if_changed(estate, "caller", list, count, err);
	return rc == 0 ? add_if_changed(estate, "account-id", list, count, err) : rc;
}
