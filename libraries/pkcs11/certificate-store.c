/*
 * This file implements certificate objects. Only the attributes that the application supplied are
 * stored, as type-value pairs. All other attributes have default or computed values.
 */
#include "libraries/pkcs11/certificate-store.h"

#include "base/names.h"
#include "libraries/pkcs11/handle.h"
#include "localhsm/config.h"
#include "localhsm/digest.h"

#include <string.h>

#define CHECK_VALUE_LEN 3

/* Specifies whether a certificate template may set an attribute. */
enum rule {
	RULE_MODIFIABLE,
	RULE_REQUIRED,
	RULE_OPTIONAL, /* The attribute is optional, and can't be changed later. */
	RULE_TRUE,     /* The attribute is always true, even if the template omits it. */
	RULE_FALSE,
	RULE_COMPUTED, /* The HSM computes the value. */
};

static const struct {
	CK_ATTRIBUTE_TYPE type;
	enum rule rule;
	CK_ULONG max_len; /* Maximum length of the value, in bytes. */
} attributes[] = {
    {CKA_CLASS, RULE_REQUIRED, sizeof(CK_ULONG)},
    {CKA_CERTIFICATE_TYPE, RULE_REQUIRED, sizeof(CK_ULONG)},
    {CKA_SUBJECT, RULE_REQUIRED, 16384},
    {CKA_VALUE, RULE_REQUIRED, 32768},
    {CKA_LABEL, RULE_MODIFIABLE, 127},
    {CKA_ID, RULE_MODIFIABLE, 128},
    {CKA_ISSUER, RULE_OPTIONAL, 16384},
    {CKA_SERIAL_NUMBER, RULE_OPTIONAL, 128},
    {CKA_START_DATE, RULE_OPTIONAL, sizeof(CK_DATE)},
    {CKA_END_DATE, RULE_OPTIONAL, sizeof(CK_DATE)},
    {CKA_PUBLIC_KEY_INFO, RULE_OPTIONAL, 16384},
    {CKA_CERTIFICATE_CATEGORY, RULE_OPTIONAL, sizeof(CK_ULONG)},
    {CKA_TOKEN, RULE_TRUE, 1},
    {CKA_MODIFIABLE, RULE_TRUE, 1},
    {CKA_DESTROYABLE, RULE_TRUE, 1},
    {CKA_PRIVATE, RULE_FALSE, 1},
    {CKA_COPYABLE, RULE_FALSE, 1},
    {CKA_TRUSTED, RULE_FALSE, 1},
    {CKA_CHECK_VALUE, RULE_COMPUTED, CHECK_VALUE_LEN},
};

#define N_ATTRIBUTES ARRAY_LENGTH(attributes)

static size_t find_rule(CK_ATTRIBUTE_TYPE type)
{
	size_t i = 0;

	while (i < N_ATTRIBUTES && attributes[i].type != type)
		i++;
	return i;
}

bool certificate_store_has_attribute(CK_ATTRIBUTE_TYPE type)
{
	return find_rule(type) < N_ATTRIBUTES;
}

#define UNKNOWN_ATTRIBUTE "CloudHSM certificates don't have %s"

bool certificate_store_is_enabled(const struct session *session)
{
	return config_certificate_storage(module.application.host.config, session->slot);
}

struct result certificate_store_count_call(
    const struct session *session, enum certificate_call call)
{
	struct error err = ERROR_INIT;
	int rc = certificate_count_call(session_connection(session), call, &err);

	return rc == 0 ? RESULT_OK : refuse_error(&err);
}

/* A certificate's attributes are serialized as a sequence of type-value pairs. */

static void append_pair(struct bytes *pairs, CK_ATTRIBUTE_TYPE type, const void *value, size_t len)
{
	bytes_append_u64(pairs, type);
	bytes_append_blob(pairs, value, len);
}

static const unsigned char *find_pair(
    const struct bytes *pairs, CK_ATTRIBUTE_TYPE type, size_t *len)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, pairs->data, pairs->len);
	while (!bytes_reader_at_end(&reader) && !reader.failed) {
		bool is_match = bytes_read_u64(&reader) == type;
		const unsigned char *value = bytes_read_blob(&reader, len);

		if (is_match && !reader.failed)
			return value ? value : (const unsigned char *)"";
	}
	return NULL;
}

/*
 * Loads the slot's certificates into the cache, unless they are already there. cache_clear() frees
 * them.
 */
static struct result load(const struct session *session)
{
	struct certificate_cache *cache = &module.certificates;
	struct error err = ERROR_INIT;

	if (cache->is_valid && cache->slot == session->slot)
		return RESULT_OK;
	certificates_free(cache->certificates, cache->count);
	*cache = (struct certificate_cache){.slot = session->slot};
	if (certificate_list(
		session_connection(session), &cache->certificates, &cache->count, &err) != 0)
		return refuse_error(&err);
	cache->is_valid = true;
	return RESULT_OK;
}

static struct result find(
    const struct session *session, CK_OBJECT_HANDLE object, const struct certificate **found)
{
	struct result result = load(session);

	for (size_t i = 0; is_ok(result) && i < module.certificates.count; i++) {
		*found = &module.certificates.certificates[i];
		if (FIRST_CERTIFICATE + (*found)->reference == object)
			return RESULT_OK;
	}
	return is_ok(result) ? refuse_handle(CKR_OBJECT_HANDLE_INVALID, object) : result;
}

/* Returns a hash of the certificate's CKA_VALUE, which never changes. */
static uint32_t fingerprint_of(const struct certificate *certificate)
{
	size_t len = 0;
	const unsigned char *value = find_pair(&certificate->attributes, CKA_VALUE, &len);

	return value ? names_hash((const char *)value, len) : 0;
}

struct result certificate_store_bind(const struct session *session, CK_OBJECT_HANDLE object)
{
	const struct certificate *certificate = NULL;
	const struct result result = find(session, object, &certificate);
	CK_OBJECT_HANDLE handle;

	return is_ok(result) ? handle_bind(session, object, fingerprint_of(certificate), &handle)
			     : result;
}

/*
 * Finds a certificate to change or delete. In an estate from version 0.11.0 or earlier, an ID can
 * name another certificate after an HSM fails or returns, and the handle is then invalid.
 */
static struct result find_bound(
    const struct session *session, CK_OBJECT_HANDLE object, const struct certificate **found)
{
	const struct result result = find(session, object, found);

	if (is_ok(result) && *found &&
	    handle_is_stale(session->slot, object, fingerprint_of(*found)))
		return refuse_handle(CKR_OBJECT_HANDLE_INVALID, object);
	return result;
}

struct result certificate_store_id_at(
    const struct session *session, size_t index, CK_OBJECT_HANDLE *object)
{
	struct result result = load(session);

	*object = is_ok(result) && index < module.certificates.count
		      ? FIRST_CERTIFICATE + module.certificates.certificates[index].reference
		      : 0;
	return result;
}

static struct result append_check_value(const struct bytes *pairs, struct bytes *value)
{
	unsigned char hash[DIGEST_MAX];
	struct error err = ERROR_INIT;
	size_t len = 0;
	const unsigned char *certificate = find_pair(pairs, CKA_VALUE, &len);

	if (digest_whole(HASH_SHA1, certificate, len, hash, &err) != 0)
		return refuse_error(&err);
	bytes_append(value, hash, CHECK_VALUE_LEN);
	return RESULT_OK;
}

struct result certificate_store_read(const struct session *session, CK_OBJECT_HANDLE object,
    CK_ATTRIBUTE_TYPE type, struct bytes *value)
{
	const struct certificate *certificate = NULL;
	size_t rule = find_rule(type), len = 0;
	struct result result = find(session, object, &certificate);
	const unsigned char *given;

	if (!is_ok(result))
		return result;
	if (rule == N_ATTRIBUTES)
		return refuse_harmless(
		    CKR_ATTRIBUTE_TYPE_INVALID, UNKNOWN_ATTRIBUTE, attribute_name(type).text);
	given = find_pair(&certificate->attributes, type, &len);
	if (given)
		bytes_append(value, given, len);
	else if (attributes[rule].rule == RULE_TRUE || attributes[rule].rule == RULE_FALSE)
		bytes_append_u8(value, attributes[rule].rule == RULE_TRUE);
	else if (attributes[rule].rule == RULE_COMPUTED)
		result = append_check_value(&certificate->attributes, value);
	else if (type == CKA_CERTIFICATE_CATEGORY)
		bytes_append(value, &(CK_ULONG){0}, sizeof(CK_ULONG));
	return is_ok(result) && bytes_failed(value) ? refuse_memory() : result;
}

static bool is_number(const CK_ATTRIBUTE *attribute, CK_ULONG expected)
{
	return attribute->ulValueLen == sizeof(expected) &&
	       memcmp(attribute->pValue, &expected, sizeof(expected)) == 0;
}

static struct result check_value(const CK_ATTRIBUTE *attribute, enum rule rule)
{
	if ((rule == RULE_TRUE || rule == RULE_FALSE) &&
	    (attribute->ulValueLen != 1 ||
		(*(const CK_BBOOL *)attribute->pValue != CK_FALSE) != (rule == RULE_TRUE)))
		return refuse_value("A certificate's %s must be %s" FIX
				    "Remove the attribute from the template",
		    attribute_name(attribute->type).text, rule == RULE_TRUE ? "true" : "false");
	if (attribute->type == CKA_VALUE && attribute->ulValueLen == 0)
		return refuse_value("The certificate's CKA_VALUE is empty" FIX
				    "Set it to the DER-encoded certificate");
	if ((attribute->type == CKA_START_DATE || attribute->type == CKA_END_DATE) &&
	    attribute->ulValueLen != 0 && attribute->ulValueLen != sizeof(CK_DATE))
		return refuse_value("%s has an invalid length" FIX
				    "Set it to a CK_DATE, or leave it empty",
		    attribute_name(attribute->type).text);
	if (attribute->type == CKA_CERTIFICATE_TYPE && !is_number(attribute, CKC_X_509))
		return refuse_value("CloudHSM stores only X.509 certificates" FIX
				    "Set CKA_CERTIFICATE_TYPE to CKC_X_509");
	if (attribute->type == CKA_CERTIFICATE_CATEGORY && !is_number(attribute, 0))
		return refuse_value(
		    "CKA_CERTIFICATE_CATEGORY must be CK_CERTIFICATE_CATEGORY_UNSPECIFIED" FIX
		    "Remove the attribute from the template");
	return RESULT_OK;
}

/*
 * Validates one attribute of a template. 'is_new' is true when a certificate is being created, and
 * false when an existing certificate is being changed.
 */
static struct result check(const CK_ATTRIBUTE *attribute, bool is_new)
{
	size_t index = find_rule(attribute->type);
	struct result result;
	enum rule rule;

	if (index == N_ATTRIBUTES)
		return refuse(CKR_ATTRIBUTE_TYPE_INVALID,
		    UNKNOWN_ATTRIBUTE FIX "Remove the attribute from the template",
		    attribute_name(attribute->type).text);
	rule = attributes[index].rule;
	if (rule == RULE_COMPUTED || (!is_new && rule != RULE_MODIFIABLE))
		return refuse(CKR_ATTRIBUTE_READ_ONLY,
		    "A certificate's %s is read-only" FIX
		    "Remove the attribute from the template. You can change only CKA_LABEL and "
		    "CKA_ID",
		    attribute_name(attribute->type).text);
	result = template_check_length(attribute, attributes[index].max_len);
	return is_ok(result) ? check_value(attribute, rule) : result;
}

static struct result check_all(const struct raw_template *raw, bool is_new)
{
	struct result result = RESULT_OK;

	for (CK_ULONG i = 0; i < raw->count && is_ok(result); i++)
		result = check(&raw->attributes[i], is_new);
	return result;
}

/*
 * Serializes the attributes of a template. Attributes that the template omits are copied from
 * 'before', which is NULL for a new certificate.
 */
static int serialize(const struct certificate *before, const struct raw_template *raw,
    struct bytes *pairs, struct error *err)
{
	for (size_t i = 0; i < N_ATTRIBUTES; i++) {
		const CK_ATTRIBUTE *given = template_find(raw, attributes[i].type);
		size_t len = 0;
		const unsigned char *old =
		    before ? find_pair(&before->attributes, attributes[i].type, &len) : NULL;

		if (given)
			append_pair(pairs, given->type, given->pValue, given->ulValueLen);
		else if (old)
			append_pair(pairs, attributes[i].type, old, len);
	}
	return bytes_failed(pairs) ? error_raise(err, ERR_MEMORY) : 0;
}

static struct result add(
    const struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *object)
{
	struct certificate certificate = {.attributes = BYTES_INIT};
	struct error err = ERROR_INIT;
	struct result result;
	int rc = serialize(NULL, raw, &certificate.attributes, &err);

	if (rc == 0)
		rc = certificate_put(session_connection(session), &certificate, &err);
	cache_clear();
	result = rc == 0 ? handle_bind(session, FIRST_CERTIFICATE + certificate.reference,
			       fingerprint_of(&certificate), object)
			 : refuse_error(&err);
	bytes_done(&certificate.attributes);
	/* See pkcs11-certificate-storage-limits in the CloudHSM User Guide. */
	return rc == ERR_KEY_LIMIT ? with_code(result, CKR_FUNCTION_FAILED) : result;
}

struct result certificate_store_create(
    const struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *object)
{
	struct result result = session->is_rw ? check_all(raw, true) : refuse_read_only();

	for (size_t i = 0; is_ok(result) && i < N_ATTRIBUTES; i++) {
		if (attributes[i].rule == RULE_REQUIRED && !template_find(raw, attributes[i].type))
			result = refuse_missing(attributes[i].type);
	}
	if (is_ok(result))
		result = certificate_store_count_call(session, CERTIFICATE_WRITE);
	return is_ok(result) ? add(session, raw, object) : result;
}

static int try_replace(const struct session *session, const struct certificate *old,
    const struct raw_template *raw, struct error *err)
{
	struct bytes pairs = BYTES_INIT;
	int rc = raw ? serialize(old, raw, &pairs, err) : 0;

	if (rc == 0)
		rc =
		    certificate_replace(session_connection(session), old, raw ? &pairs : NULL, err);
	bytes_done(&pairs);
	cache_clear();
	return rc;
}

/* Applies a template to a certificate, or deletes the certificate if 'raw' is NULL. */
static struct result replace(
    const struct session *session, CK_OBJECT_HANDLE object, const struct raw_template *raw)
{
	const struct certificate *old = NULL;
	struct result result =
	    session->is_rw ? find_bound(session, object, &old) : refuse_read_only();

	if (is_ok(result) && raw)
		result = check_all(raw, false);
	if (is_ok(result))
		result = certificate_store_count_call(session, CERTIFICATE_WRITE);
	while (is_ok(result)) {
		struct error err = ERROR_INIT;
		const int rc = try_replace(session, old, raw, &err);

		if (rc != ERR_KEY_NOT_SINGLE)
			return rc == 0 ? RESULT_OK : refuse_error(&err);
		/* Another process has just changed or deleted the certificate, so read it again. */
		result = find_bound(session, object, &old);
	}
	return result;
}

struct result certificate_store_change(
    const struct session *session, CK_OBJECT_HANDLE object, const struct raw_template *raw)
{
	return replace(session, object, raw);
}

struct result certificate_store_delete(const struct session *session, CK_OBJECT_HANDLE object)
{
	const struct result result = replace(session, object, NULL);

	if (is_ok(result))
		handle_forget(session->slot, object);
	return result;
}
