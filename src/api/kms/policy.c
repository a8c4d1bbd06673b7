/* Key policies: they are kept as they were put, byte by byte, and nobody is held to them. */
#include "api/kms/private.h"

#include "base/error.h"
#include "json/json.h"
#include "localhsm/estate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_POLICY                                                                             \
	"{\n  \"Version\" : \"2012-10-17\",\n  \"Id\" : \"key-default-1\",\n  \"Statement\" : [ "  \
	"{\n"                                                                                      \
	"    \"Sid\" : \"Enable IAM User Permissions\",\n    \"Effect\" : \"Allow\",\n"            \
	"    \"Principal\" : {\n      \"AWS\" : \"%s\"\n    },\n"                                  \
	"    \"Action\" : \"kms:*\",\n    \"Resource\" : \"*\"\n  } ]\n}"

const struct api_shape kms_policy = {.type = JSON_STRING, .min = 1, .max = 131072};
static const struct api_shape name = {.type = JSON_STRING, .min = 1, .max = 128};
static const struct api_member get_members[] = {
    {"KeyId", &kms_key_name, true},
    {"PolicyName", &name, false},
};
static const struct api_member put_members[] = {
    {"KeyId", &kms_key_name, true},
    {"PolicyName", &name, false},
    {"Policy", &kms_policy, true},
    {"BypassPolicyLockoutSafetyCheck", &kms_flag, false},
};
static const struct api_member list_members[] = {
    {"KeyId", &kms_key_name, true},
    {"Limit", &kms_limit, false},
    {"Marker", &kms_marker, false},
};

int kms_check_policy(const char *policy, struct error *err)
{
	char reason[160] = "it is no object";
	struct json *document = json_parse(policy, strlen(policy), reason, sizeof(reason));
	bool is_object = document && json_type_of(document) == JSON_OBJECT;

	json_free(document);
	return is_object ? 0
			 : error_raisef(err, ERR_KMS_POLICY,
			       "The policy is not a valid JSON document: %s", reason);
}

static int check_name(const struct json *input, struct error *err)
{
	const char *given = input_text(input, "PolicyName");

	return !given || strcmp(given, "default") == 0
		   ? 0
		   : error_raisef(err, ERR_API_NOT_FOUND, "%s", "No such policy exists");
}

static int default_policy(const struct kms_key *key, char **policy, struct error *err)
{
	char root[ARN_IAM_SIZE], text[sizeof(DEFAULT_POLICY) + ARN_IAM_SIZE];

	arn_format_iam(key->region, key->account, "root", root);
	(void)snprintf(text, sizeof(text), DEFAULT_POLICY, root);
	*policy = strdup(text);
	return *policy ? 0 : error_raise(err, ERR_MEMORY);
}

int kms_read_policy(
    struct store *store, const struct kms_key *key, char **policy, struct error *err)
{
	int rc = kms_policy_get(store, key, policy, err);

	return rc == 0 && !*policy ? default_policy(key, policy, err) : rc;
}

/* The policy of the key that the input names. */
static int find(struct estate *estate, const struct json *input, char **policy, struct error *err)
{
	struct kms_key key;
	int rc = kms_begin_read(estate, input, KMS_BY_ID, &key, err);

	if (rc != 0)
		return rc;
	return kms_end_read(estate, kms_read_policy(estate_store(estate), &key, policy, err), &key);
}

static int get_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char *policy = NULL;
	int rc = find(estate, input, &policy, err);

	if (rc == 0)
		rc = check_name(input, err);
	if (rc == 0) {
		json_write_text(answer, "Policy", policy);
		json_write_text(answer, "PolicyName", "default");
	}
	free(policy);
	return rc;
}

static int put_policy(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *policy = input_text(input, "Policy");
	struct kms_key key;
	int rc = check_name(input, err);

	if (rc == 0)
		rc = kms_check_policy(policy, err);
	if (rc != 0)
		return rc;
	rc = kms_begin(estate, input, KMS_ACTIONS, &key, err);
	if (rc == 0)
		rc = kms_policy_put(estate_store(estate), &key, policy, err);
	return kms_end(estate, rc, &key, err);
}

static int list_policies(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char *policy = NULL;
	int rc = find(estate, input, &policy, err);

	free(policy);
	if (rc != 0)
		return rc;
	json_write_array(answer, "PolicyNames");
	json_write_text(answer, NULL, "default");
	json_write_end(answer);
	kms_page_end(answer, 0);
	return 0;
}

static const struct api_operation operations[] = {
    {"GetKeyPolicy", true, INPUT(get_members), get_policy},
    {"PutKeyPolicy", false, INPUT(put_members), put_policy},
    {"ListKeyPolicies", true, INPUT(list_members), list_policies},
};
const struct api_group kms_policy_operations = {operations, ARRAY_LENGTH(operations)};
