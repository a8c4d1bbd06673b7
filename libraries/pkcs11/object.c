/* This file implements the PKCS #11 functions that find, read, change, and delete objects. */
#include "base/guess.h"
#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/certificate-store.h"
#include "libraries/pkcs11/missing-certificate.h"
#include "libraries/pkcs11/handle.h"
#include "libraries/pkcs11/template.h"
#include "libraries/pkcs11/usage.h"
#include "libraries/pkcs11/watch.h"
#include "localhsm/application-report.h"
#include "localhsm/key-absence.h"
#include "localhsm/key-search.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

static bool is_certificate(const struct session *session, CK_OBJECT_HANDLE object)
{
	return object > FIRST_CERTIFICATE && object - FIRST_CERTIFICATE <= UINT32_MAX &&
	       certificate_store_is_enabled(session);
}

/*
 * Returns true if a "not logged in" error should be reported as "key not found". We do this only if
 * the application hasn't logged in. If the application did log in but was logged out by an outage,
 * we keep the original error. Otherwise, the application might conclude that its keys were deleted.
 */
static bool hides_keys(const struct session *session, enum error_code cause)
{
	return (cause == ERR_USER_REQUIRED || cause == ERR_CRYPTO_USER_REQUIRED) &&
	       !module.application.clusters[session->slot].expects_login &&
	       (module.lost_logins & SLOT_BIT(session->slot)) == 0;
}

static struct result refuse_object(
    const struct session *session, const struct error *err, CK_OBJECT_HANDLE handle)
{
	return err->code == ERR_KEY_NOT_SINGLE || hides_keys(session, err->code)
		   ? refuse_handle(CKR_OBJECT_HANDLE_INVALID, handle)
		   : refuse_error(err);
}

/*
 * Returns a key's attributes, from the cache if possible, or NULL on error. The result is valid
 * until the next call to this function or until the cache is cleared.
 */
static const struct key_view *load(
    const struct session *session, CK_OBJECT_HANDLE handle, struct error *err)
{
	struct key_cache *cache = &module.last_key;
	struct key_view view;

	if (cache->is_valid && cache->slot == session->slot && cache->view.reference == handle)
		return &cache->view;
	/*
	 * key_get() can release the library's mutex while it waits for the key to become available.
	 * Other threads might use the cache during that time, so read the key into a local variable
	 * first.
	 */
	if (key_get(session_connection(session), KEY_HANDLE(handle), &view, err) != 0)
		return NULL;
	if (cache->is_valid)
		key_view_done(&cache->view);
	*cache = (struct key_cache){true, session->slot, view};
	return &cache->view;
}

static struct result find_key(
    const struct session *session, CK_OBJECT_HANDLE handle, const struct key_view **key)
{
	struct error err = ERROR_INIT;

	*key = load(session, handle, &err);
	return *key ? RESULT_OK : refuse_object(session, &err, handle);
}

bool object_class(const struct session *session, CK_OBJECT_HANDLE handle, enum key_class *class)
{
	struct error ignored = ERROR_INIT;
	const struct key_view *key = load(session, handle, &ignored);

	if (key)
		*class = key->class;
	return key != NULL;
}

/* Reads an attribute of a key or certificate. 'key' is NULL for a certificate. */
static struct result read_value(const struct session *session, CK_OBJECT_HANDLE object,
    const struct key_view *key, CK_ATTRIBUTE_TYPE type, struct bytes *value)
{
	return key ? attribute_read(key, type, value)
		   : certificate_store_read(session, object, type, value);
}

/*
 * Fills in one attribute for C_GetAttributeValue. If the value can't be returned, its length is set
 * to CK_UNAVAILABLE_INFORMATION.
 */
static struct result fill(const struct session *session, CK_OBJECT_HANDLE object,
    const struct key_view *key, CK_ATTRIBUTE *attribute)
{
	struct bytes value = BYTES_INIT;
	struct result result;

	if (key && template_is_nested(attribute->type) &&
	    attribute_applies_to(key, attribute->type))
		return template_fill_nested(session, object, attribute);
	if (key)
		usage_check_read(key, attribute->type);
	result = read_value(session, object, key, attribute->type, &value);
	if (is_ok(result))
		result =
		    output_copy(value.data, value.len, attribute->pValue, &attribute->ulValueLen);
	bytes_done(&value);
	if (!is_ok(result))
		attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
	return result;
}

struct result object_read(
    const struct session *session, CK_OBJECT_HANDLE handle, CK_ATTRIBUTE *template, CK_ULONG count)
{
	const struct key_view *key = NULL;
	struct result result =
	    is_certificate(session, handle) ? RESULT_OK : find_key(session, handle, &key);

	if (is_ok(result) && !key)
		result = certificate_store_count_call(session, CERTIFICATE_READ);
	if (!is_ok(result))
		return result;
	/*
	 * PKCS #11 requires us to fill in every attribute that we can. If several attributes fail,
	 * we may return any one of the errors.
	 */
	for (CK_ULONG i = 0; i < count; i++) {
		struct result one = fill(session, handle, key, &template[i]);

		if (!is_ok(one))
			result = one;
	}
	return result;
}

struct result object_create(
    struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *object)
{
	return template_is_certificate(raw) && certificate_store_is_enabled(session)
		   ? certificate_store_create(session, raw, object)
		   : make_imported_key(session, raw, object);
}

static struct result refuse_change(CK_ATTRIBUTE_TYPE type)
{
	const enum key_attribute attribute = key_attribute_from_pkcs11(type);
	const bool cli_can =
	    attribute == ATTR_TRUSTED ||
	    (attribute != ATTR_COUNT && (key_attribute_rows[attribute].traits & SET_BY_OWNER));

	if (type == CKA_ID && binding_find() == BINDING_SUNPKCS11)
		return refuse(CKR_FUNCTION_NOT_SUPPORTED,
		    "On CloudHSM, C_SetAttributeValue can't set a key's CKA_ID. SunPKCS11 makes "
		    "this call to store a certificate for an existing key, such as a CA's "
		    "reply" FIX
		    "Use the JCE provider instead of SunPKCS11 to create the key and to import the "
		    "reply. 'Certificates from a CA' in localhsm-jce(7) has the keytool commands");
	return refuse(CKR_FUNCTION_NOT_SUPPORTED,
	    "On CloudHSM, C_SetAttributeValue can't change a key's %s" FIX "%s",
	    attribute_name(type).text,
	    cli_can ? "Set the attribute when you create the key. For a token key, you can also "
		      "use cloudhsm-cli key set-attribute"
		    : "Create a new key, because this attribute is fixed when a key is created");
}

/* Checks that the session may modify the key. A read-only session may modify only session keys. */
static struct result check_session(const struct session *session, CK_OBJECT_HANDLE handle)
{
	const struct key_view *key = NULL;
	struct result result = session->is_rw ? RESULT_OK : find_key(session, handle, &key);

	return is_ok(result) && key && key_view_flag(key, ATTR_TOKEN) ? refuse_read_only() : result;
}

struct result object_change(const struct session *session, CK_OBJECT_HANDLE handle,
    const CK_ATTRIBUTE *template, CK_ULONG count)
{
	const struct key_view *key = NULL;
	struct result result;

	if (is_certificate(session, handle))
		return certificate_store_change(
		    session, handle, &(struct raw_template){template, count});
	result = find_key(session, handle, &key);
	if (is_ok(result))
		result = check_session(session, handle);
	return is_ok(result) && count > 0 ? refuse_change(template[0].type) : result;
}

struct result object_delete(struct session *session, CK_OBJECT_HANDLE handle)
{
	struct error err = ERROR_INIT;
	struct result result;

	if (is_certificate(session, handle))
		return certificate_store_delete(session, handle);
	result = check_session(session, handle);
	if (!is_ok(result))
		return result;
	cache_clear();
	if (key_delete(session_connection(session), KEY_HANDLE(handle), &err) != 0)
		return refuse_object(session, &err, handle);
	session_disown(session->slot, handle);
	handle_forget(session->slot, handle);
	return RESULT_OK;
}

/*
 * Maximum number of conditions in a key search. The HSM filters by label, ID, and class, and the
 * library compares all other attributes itself. explain_absence() may add a fourth condition, for
 * CKA_TOKEN.
 */
#define CONDITIONS_MAX 4

struct search {
	struct key_condition conditions[CONDITIONS_MAX];
	size_t count;
	char label[KEY_LABEL_SIZE];
	bool has_id, has_class;
	/* False if the template's CKA_CLASS excludes keys, as in a certificate search. */
	bool is_for_keys;
	/*
	 * These fields describe the first key that has the requested label, ID, and class, but
	 * differs from the template in another attribute. They are used to explain why the search
	 * found nothing.
	 */
	bool has_near_miss;
	char near_miss_label[KEY_LABEL_SIZE];
	CK_ATTRIBUTE_TYPE near_miss_difference;
};

static void add_class(struct search *search, const CK_ATTRIBUTE *attribute)
{
	CK_OBJECT_CLASS value = CK_UNAVAILABLE_INFORMATION;
	enum key_class class = KEY_CLASS_SECRET;

	if (attribute->ulValueLen == sizeof(value))
		memcpy(&value, attribute->pValue, sizeof(value));
	search->has_class = true;
	search->is_for_keys = key_class_from_pkcs11(value, &class);
	if (search->is_for_keys)
		search->conditions[search->count++] = (struct key_condition){
		    .attribute = ATTR_CLASS, .text = key_class_name(class), .number = class};
}

/*
 * Adds a search condition for a label, ID, or class attribute. Returns false if no object could
 * match the attribute's value.
 */
static bool add_condition(struct search *search, const CK_ATTRIBUTE *attribute)
{
	if (attribute->type == CKA_LABEL && search->label[0] == '\0') {
		if (attribute->ulValueLen >= sizeof(search->label))
			return false;
		if (attribute->ulValueLen == 0 ||
		    memchr(attribute->pValue, 0, attribute->ulValueLen))
			return true;
		memcpy(search->label, attribute->pValue, attribute->ulValueLen);
		search->conditions[search->count++] =
		    (struct key_condition){.attribute = ATTR_LABEL, .text = search->label};
	} else if (attribute->type == CKA_ID && attribute->ulValueLen > 0 && !search->has_id) {
		/*
		 * The condition borrows the ID from the application's template, so don't free the
		 * ID.
		 */
		search->conditions[search->count++] = (struct key_condition){.attribute = ATTR_ID,
		    .binary = {.data = attribute->pValue, .len = attribute->ulValueLen}};
		search->has_id = true;
	} else if (attribute->type == CKA_CLASS && !search->has_class) {
		add_class(search, attribute);
	}
	return true;
}

/* Returns the first attribute of the template that the object doesn't match, or NULL. */
static const CK_ATTRIBUTE *find_difference(const struct session *session, CK_OBJECT_HANDLE object,
    const struct key_view *key, const CK_ATTRIBUTE *template, CK_ULONG count)
{
	const CK_ATTRIBUTE *difference = NULL;
	struct bytes value = BYTES_INIT;

	for (CK_ULONG i = 0; i < count && !difference; i++) {
		bool same;

		bytes_clear(&value);
		same = (key ? attribute_is_readable(key, template[i].type)
			    : certificate_store_has_attribute(template[i].type)) &&
		       is_ok(read_value(session, object, key, template[i].type, &value)) &&
		       value.len == template[i].ulValueLen &&
		       (value.len == 0 || memcmp(value.data, template[i].pValue, value.len) == 0);
		if (!same)
			difference = &template[i];
	}
	bytes_done(&value);
	return difference;
}

struct matches {
	const CK_ATTRIBUTE *template;
	CK_ULONG count;
	struct session *session;
	struct search *search;
};

static void collect_match(void *context, const struct key_view *key)
{
	const struct matches *matches = context;
	struct search *search = matches->search;
	const CK_ATTRIBUTE *difference = find_difference(
	    matches->session, key->reference, key, matches->template, matches->count);

	if (!difference) {
		matches->session->found[matches->session->n_found++] = key->reference;
	} else if (!search->has_near_miss) {
		search->has_near_miss = true;
		memcpy(search->near_miss_label, key->label, sizeof(search->near_miss_label));
		search->near_miss_difference = difference->type;
	}
}

/*
 * Decides whether a search before the login finds nothing or fails. On AWS, libp11 reports that
 * this search failed, logs in, and searches again (issue 421 of mtrojnar/osslsigncode). The failure
 * is therefore routine, and matters only if the application never searches after a login.
 */
static struct result search_before_login(struct session *session)
{
	static const char fix[] = "Call C_Login before you search";
	struct error err = ERROR_INIT;

	if (!guess_holds(GUESS_PKCS11_SEARCH_BEFORE_LOGIN))
		error_raise(&err, ERR_LAB,
		    "The search failed because no user is logged in. This behavior is enabled by "
		    "--guess PKCS11_SEARCH_BEFORE_LOGIN");
	else if (leniency_check(LENIENCY_PKCS11_EARLY_SEARCH, &err) == 0)
		return RESULT_OK;
	session->has_early_search = true;
	application_report_early_search(&module.application,
	    "C_FindObjectsInit returned CKR_USER_NOT_LOGGED_IN", err.text, fix);
	return refuse_harmless(CKR_USER_NOT_LOGGED_IN, "%s" FIX "%s", err.text, fix);
}

static struct result search_keys(
    struct session *session, struct search *search, const CK_ATTRIBUTE *template, CK_ULONG count)
{
	const struct key_filter *filter = &(struct key_filter){search->conditions, search->count};
	struct matches matches = {template, count, session, search};
	struct connection *connection = session_connection(session);
	struct error err = ERROR_INIT;
	size_t n_candidates = 0;
	int rc = key_search(connection, filter, &session->found, &n_candidates, &err);

	if (hides_keys(session, (enum error_code)rc) && !certificate_store_is_enabled(session))
		return search_before_login(session);
	/* A search for certificates doesn't require a login. */
	if (hides_keys(session, (enum error_code)rc) ||
	    (rc == ERR_USER_REQUIRED &&
		template_is_certificate(&(struct raw_template){template, count})))
		return RESULT_OK;
	if (rc == 0 && !search->is_for_keys)
		return RESULT_OK;
	if (rc == 0 && count == filter->count) {
		session->n_found = n_candidates;
		return RESULT_OK;
	}
	/*
	 * The first search didn't check every attribute in the template, so search again and
	 * compare the remaining attributes. New keys might have been created since the first
	 * search, so stop after 'n_candidates' keys to avoid overflowing session->found.
	 */
	if (rc == 0)
		rc = key_search_each(
		    connection, filter, n_candidates, collect_match, &matches, &err);
	return rc == 0 ? RESULT_OK : refuse_error(&err);
}

static struct result append_certificate(struct session *session, CK_OBJECT_HANDLE object)
{
	uint64_t *grown = reallocarray(session->found, session->n_found + 1, sizeof(*grown));

	if (!grown)
		return refuse_memory();
	session->found = grown;
	grown[session->n_found++] = object;
	return certificate_store_bind(session, object);
}

/* Appends the matching certificates to the search results, after the keys. */
static struct result search_certificates(
    struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count)
{
	struct result result = certificate_store_count_call(session, CERTIFICATE_READ);
	CK_OBJECT_HANDLE object = 0;

	for (size_t i = 0; is_ok(result); i++) {
		result = certificate_store_id_at(session, i, &object);
		if (object == 0)
			break;
		if (!find_difference(session, object, NULL, template, count))
			result = append_certificate(session, object);
	}
	return result;
}

static void report_near_miss(const struct session *session, struct search *search)
{
	char message[ERROR_TEXT_MAX];

	sentence_print(message, sizeof(message),
	    KEY_NOT_FOUND "A key (%s) has the requested %s, but its %s doesn't match the search "
			  "template.",
	    search->near_miss_label[0] != '\0' ? search->near_miss_label : "no label",
	    search->label[0] != '\0' ? "label" : "ID",
	    attribute_name(search->near_miss_difference).text);
	if (application_report_empty_search(&module.application, session_connection(session),
		&(struct key_filter){search->conditions, search->count}, message))
		ports_log(
		    &module.application.host.ports, LOG_LEVEL_WARN, LOG_MODULE, "%s", message);
}

/*
 * Logs the likely reason why a search found no keys. Only two types of search are explained:
 * searches by label or ID, and searches that use nothing but CKA_CLASS and CKA_TOKEN.
 */
static void explain_absence(const struct session *session, struct search *search,
    const CK_ATTRIBUTE *template, CK_ULONG count)
{
	const bool is_named = search->label[0] != '\0' || search->has_id;
	const CK_ATTRIBUTE *label =
	    template_find(&(struct raw_template){template, count}, CKA_LABEL);
	const CK_ATTRIBUTE *token =
	    template_find(&(struct raw_template){template, count}, CKA_TOKEN);

	if (label && label->ulValueLen > 0 && memchr(label->pValue, 0, label->ulValueLen)) {
		application_warn(&module.application, LOG_MODULE,
		    KEY_NOT_FOUND
		    "The CKA_LABEL in the search template contains a NUL byte, so it can't match "
		    "any label. Compute the label's length with strlen, not sizeof.");
		return;
	}
	if (is_named && search->has_near_miss) {
		report_near_miss(session, search);
		return;
	}
	for (CK_ULONG i = 0; i < count && !is_named; i++) {
		if (template[i].type != CKA_CLASS && template[i].type != CKA_TOKEN)
			return;
	}
	/*
	 * If a search for session keys (CKA_TOKEN is false) found nothing, log the reason only if
	 * the search specified a label or an ID. Add CKA_TOKEN to the filter, so that the log
	 * message doesn't mention unrelated token keys.
	 */
	if (token && token->ulValueLen > 0 && *(const CK_BBOOL *)token->pValue == CK_FALSE) {
		if (!is_named)
			return;
		search->conditions[search->count++] = (struct key_condition){
		    .attribute = ATTR_TOKEN, .text = "false", .number = false};
	}
	application_explain_empty_search(&module.application, session_connection(session),
	    &(struct key_filter){search->conditions, search->count});
}

struct result object_find_init(
    struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count)
{
	struct search search = {.is_for_keys = true};
	bool is_possible = true;
	struct result result = RESULT_OK;

	if (session->is_finding)
		return refuse(CKR_OPERATION_ACTIVE, "A search is still active in this session" FIX
						    "Finish it with C_FindObjectsFinal");
	for (CK_ULONG i = 0; i < count && is_ok(result); i++)
		result = template_check_length(&template[i], ULONG_MAX);
	if (!is_ok(result))
		return result;
	for (CK_ULONG i = 0; i < count && is_possible; i++)
		is_possible = add_condition(&search, &template[i]);
	session->n_found = session->n_returned = 0;
	if (is_possible)
		result = search_keys(session, &search, template, count);
	if (is_possible && is_ok(result) && certificate_store_is_enabled(session) &&
	    template_may_be_certificate(&(struct raw_template){template, count}))
		result = search_certificates(session, template, count);
	if (is_ok(result))
		application_end_search(&module.application, session_connection(session),
		    &(struct key_filter){search.conditions, search.count},
		    search.is_for_keys && session->n_found > 0);
	if (is_possible && search.is_for_keys && is_ok(result) && session->n_found == 0)
		explain_absence(session, &search, template, count);
	if (is_possible && is_ok(result))
		missing_certificate_check(session, &(struct raw_template){template, count});
	if (is_ok(result)) {
		watch_search(session, template, count, search.label);
		session->has_early_search = false;
	}
	session->is_finding = true;
	if (!is_ok(result))
		object_find_final(session);
	return result;
}

struct result object_find(
    struct session *session, CK_OBJECT_HANDLE *handles, CK_ULONG max_count, CK_ULONG *count)
{
	if (!session->is_finding)
		return operation_refuse_inactive();
	if (!handles) {
		size_t left = session->n_found - session->n_returned;

		*count = max_count > 0 && max_count < left ? max_count : (CK_ULONG)left;
		return RESULT_OK;
	}
	for (*count = 0; *count < max_count && session->n_returned < session->n_found; (*count)++) {
		struct result result =
		    handle_issue(session, session->found[session->n_returned], &handles[*count]);

		if (!is_ok(result))
			return result;
		session->n_returned++;
	}
	return RESULT_OK;
}

struct result object_find_final(struct session *session)
{
	/* OpenSSH ends even a search that failed, before it logs in and searches again. */
	if (!session->is_finding && session->has_early_search)
		return refuse_harmless(CKR_OPERATION_NOT_INITIALIZED,
		    "No search is active, because C_FindObjectsInit failed" FIX
		    "Call C_Login before you search");
	if (!session->is_finding)
		return operation_refuse_inactive();
	free(session->found);
	session->found = NULL;
	session->is_finding = false;
	return RESULT_OK;
}
