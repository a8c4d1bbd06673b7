/*
 * This file contains the entry point of the OpenSSL provider "cloudhsm", and the tables of the
 * algorithms that it offers.
 */
#include "libraries/openssl/provider.h"

#include "libraries/openssl/ec-guard.h"
#include "localhsm/config.h"
#include "localhsm/crypto-context.h"

#include <assert.h>
#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/provider.h>
#include <pthread.h>
#include <string.h>

#define PROPERTIES "provider=cloudhsm"

static int explain_bypass(struct error *err)
{
	return hsm_unsupported(err, "signing with an HSM key through another provider or an EC_KEY",
	    "Sign with EVP_DigestSign. Create the key file with 'cloudhsm-cli key generate-file "
	    "--encoding cloudhsm-reference-pem'.");
}

const struct front_end front_end = {
    .name = "AWS CloudHSM OpenSSL Provider",
    .program = CONFIG_OPENSSL_PROVIDER,
    .log_name = "cloudhsm_openssl_provider",
    .curves = {CURVE_SECP256R1, CURVE_SECP384R1, CURVE_SECP521R1},
    .refuses_hsm1 = true,
    .explain_bypass = explain_bypass,
};

#define KEY_NAME(kind, key, signature) key,
#define SIGNATURE_NAME(kind, key, signature) signature,
const char *const kind_names[KINDS] = {EACH_KIND(KEY_NAME)};
static const char *const signature_names[KINDS] = {EACH_KIND(SIGNATURE_NAME)};
static const char *const exchange_names[KINDS] = {[KIND_EC] = "ECDH"};

struct software software;
static OSSL_PROVIDER *default_provider;

/*
 * The algorithm tables are filled in at run time, because the loaded OpenSSL may support more
 * algorithms than the version that we were built with.
 */
static struct provided {
	int operation;
	const char *const *names;
	const struct wrappers *wrappers;
	OSSL_DISPATCH (*wrapped)[FUNCTIONS_MAX];
	size_t count;
	OSSL_ALGORITHM algorithms[KINDS + 1];
	OSSL_DISPATCH functions[KINDS][FUNCTIONS_MAX];
} operations[] = {
    {OSSL_OP_KEYMGMT, kind_names, &key_wrappers, software.keymgmt},
    {OSSL_OP_SIGNATURE, signature_names, &signature_wrappers, software.signature},
    {OSSL_OP_KEYEXCH, exchange_names, &exchange_wrappers, software.keyexch},
    {OSSL_OP_ASYM_CIPHER, kind_names, &cipher_wrappers, software.asym_cipher},
};
static OSSL_ALGORITHM decoders[1 + 2 * KINDS + 1] = {{"DER", PROPERTIES ",input=pem", pem_decoder}};

static const OSSL_ALGORITHM *find_in_software(int operation, const char *name)
{
	int no_cache = 0;
	const OSSL_ALGORITHM *each =
	    OSSL_PROVIDER_query_operation(default_provider, operation, &no_cache);
	size_t len = strlen(name);

	for (; each && each->algorithm_names; each++) {
		if (strcspn(each->algorithm_names, ":") == len &&
		    strncmp(each->algorithm_names, name, len) == 0)
			return each;
	}
	return NULL;
}

/*
 * Appends the functions in 'ours' to a dispatch table. Skips any function that OpenSSL's default
 * provider ('wrapped') doesn't implement. Returns the new end of the table.
 */
static OSSL_DISPATCH *append_functions(
    OSSL_DISPATCH *end, const OSSL_DISPATCH *ours, const OSSL_DISPATCH *wrapped)
{
	for (; ours && ours->function_id != 0; ours++) {
		assert(ours->function_id < FUNCTIONS_MAX);
		if (wrapped[ours->function_id].function)
			*end++ = ours->function ? *ours : wrapped[ours->function_id];
	}
	return end;
}

static void provide_kind(struct provided *provided, size_t kind)
{
	const OSSL_ALGORITHM *theirs = find_in_software(provided->operation, provided->names[kind]);
	OSSL_DISPATCH *wrapped = provided->wrapped[kind], *end;

	if (!theirs)
		return;
	for (const OSSL_DISPATCH *each = theirs->implementation; each->function_id != 0; each++) {
		if (each->function_id < FUNCTIONS_MAX)
			wrapped[each->function_id] = *each;
	}
	end = append_functions(provided->functions[kind], provided->wrappers->shared, wrapped);
	append_functions(end, provided->wrappers->by_kind[kind], wrapped);
	provided->algorithms[provided->count++] =
	    (OSSL_ALGORITHM){theirs->algorithm_names, PROPERTIES, provided->functions[kind]};
}

static void prepare(void)
{
	void *before = crypto_context_enter();
	OSSL_ALGORITHM *decoder = &decoders[1];

	software.library = OSSL_LIB_CTX_set0_default(NULL);
	default_provider = OSSL_PROVIDER_load(software.library, "default");
	crypto_context_leave(before);
	if (!default_provider)
		return;
	legacy_keys_accept();
	software.provider = OSSL_PROVIDER_get0_provider_ctx(default_provider);
	for (size_t kind = 0; kind < KINDS; kind++) {
		const OSSL_ALGORITHM *keys = find_in_software(OSSL_OP_KEYMGMT, kind_names[kind]);

		if (!keys)
			continue;
		for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
			if (operations[i].wrappers->by_kind[kind])
				provide_kind(&operations[i], kind);
		}
		*decoder++ = (OSSL_ALGORITHM){keys->algorithm_names,
		    PROPERTIES ",input=der,structure=type-specific", der_decoders[kind]};
		if (kind == KIND_RSA || kind == KIND_EC)
			*decoder++ = (OSSL_ALGORITHM){keys->algorithm_names,
			    PROPERTIES ",input=der,structure=PrivateKeyInfo", der_decoders[kind]};
	}
}

static const OSSL_ALGORITHM *query(void *provider UNUSED, int operation, int *no_cache)
{
	*no_cache = 0;
	for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
		if (operations[i].operation == operation)
			return operations[i].algorithms;
	}
	return operation == OSSL_OP_DECODER ? decoders : NULL;
}

static const OSSL_PARAM *gettable(void *provider UNUSED)
{
	static const OSSL_PARAM params[] = {
	    OSSL_PARAM_utf8_ptr(OSSL_PROV_PARAM_NAME, NULL, 0),
	    OSSL_PARAM_utf8_ptr(OSSL_PROV_PARAM_VERSION, NULL, 0),
	    OSSL_PARAM_utf8_ptr(OSSL_PROV_PARAM_BUILDINFO, NULL, 0),
	    OSSL_PARAM_int(OSSL_PROV_PARAM_STATUS, NULL),
	    OSSL_PARAM_END,
	};

	return params;
}

static bool set_text(OSSL_PARAM *params, const char *name, const char *text)
{
	OSSL_PARAM *requested = OSSL_PARAM_locate(params, name);

	return !requested || OSSL_PARAM_set_utf8_ptr(requested, text);
}

static int get_params(void *provider UNUSED, OSSL_PARAM *params)
{
	OSSL_PARAM *status = OSSL_PARAM_locate(params, OSSL_PROV_PARAM_STATUS);

	return set_text(params, OSSL_PROV_PARAM_NAME, front_end.name) &&
	       set_text(params, OSSL_PROV_PARAM_VERSION, SDK_VERSION) &&
	       set_text(params, OSSL_PROV_PARAM_BUILDINFO, "localhsm " LOCALHSM_VERSION) &&
	       (!status || OSSL_PARAM_set_int(status, 1));
}

/*
 * Reports the default provider's capabilities as our own. libssl uses a TLS group or signature
 * scheme only if the provider of the corresponding key type advertises it.
 */
static int get_capabilities(
    void *provider UNUSED, const char *capability, OSSL_CALLBACK *callback, void *context)
{
	return OSSL_PROVIDER_get_capabilities(default_provider, capability, callback, context);
}

/*
 * The error functions of the application's OpenSSL. They are set only if the application has its
 * own copy of OpenSSL.
 */
static OSSL_FUNC_core_new_error_fn *_Atomic new_error;
static OSSL_FUNC_core_vset_error_fn *_Atomic set_error;

/*
 * Adds an error to the application's OpenSSL error queue. OpenSSL's error callbacks normally take
 * the provider's handle, but we pass NULL because the handle may already have been freed. OpenSSL
 * allows NULL if the reason code includes a library number, such as ERR_LIB_PROV.
 */
static void raise_in_application(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	new_error(NULL);
	set_error(NULL, ERR_PACK(ERR_LIB_PROV, 0, ERR_R_OPERATION_FAIL), format, args);
	va_end(args);
}

/*
 * If the application has its own copy of OpenSSL, returns a function that reports errors to that
 * copy. Returns NULL if the application and this library share one copy.
 *
 * The dispatch table 'in' comes from the application's OpenSSL, so we check whether it is in the
 * same shared object as our OpenSSL.
 */
static report_fn *choose_report(const OSSL_DISPATCH *in)
{
	Dl_info theirs, ours;

	if (!dladdr(in, &theirs) || !dladdr(OpenSSL_version(OPENSSL_VERSION), &ours) ||
	    theirs.dli_fbase == ours.dli_fbase)
		return NULL;
	for (; in->function_id != 0; in++) {
		if (in->function_id == OSSL_FUNC_CORE_NEW_ERROR)
			new_error = OSSL_FUNC_core_new_error(in);
		else if (in->function_id == OSSL_FUNC_CORE_VSET_ERROR)
			set_error = OSSL_FUNC_core_vset_error(in);
	}
	return new_error && set_error ? raise_in_application : NULL;
}

static void tear_down(void *provider)
{
	/*
	 * If the application has its own copy of OpenSSL, the copy that this library uses may
	 * already have shut down. It is then unsafe to call OpenSSL, so don't free the library
	 * context.
	 */
	if (!set_error || !crypto_context_is_gone())
		OSSL_LIB_CTX_free(provider);
}

/*
 * The provider's entry point. We use an OSSL_LIB_CTX as the provider context, because the decoders
 * need one in order to read from OpenSSL's core BIOs.
 */
EXPORTED int OSSL_provider_init(const OSSL_CORE_HANDLE *handle, const OSSL_DISPATCH *in,
    const OSSL_DISPATCH **out, void **provctx)
{
	static const OSSL_DISPATCH functions[] = {
	    FUNCTION(PROVIDER_QUERY_OPERATION, query),
	    FUNCTION(PROVIDER_GETTABLE_PARAMS, gettable),
	    FUNCTION(PROVIDER_GET_PARAMS, get_params),
	    FUNCTION(PROVIDER_GET_CAPABILITIES, get_capabilities),
	    FUNCTION(PROVIDER_TEARDOWN, tear_down),
	    {0},
	};
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (!hsm_start(choose_report(in)) || !ec_guard_install())
		return 0;
	pthread_once(&once, prepare);
	*out = functions;
	*provctx = default_provider ? OSSL_LIB_CTX_new_from_dispatch(handle, in) : NULL;
	return *provctx != NULL;
}
