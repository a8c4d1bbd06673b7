/* This file pairs private keys with certificates by CKA_ID, as SunPKCS11 does. */
#include "libraries/pkcs11/missing-certificate.h"

#include "base/sentence.h"
#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/certificate-store.h"
#include "localhsm/application-report.h"
#include "localhsm/key-search.h"

#include <inttypes.h>
#include <string.h>

struct pairing {
	struct bytes certificate_ids; /* A sequence of blobs. */
	size_t n_unpaired;
	/* The first key without a certificate. */
	uint64_t reference;
	char label[KEY_LABEL_SIZE];
	unsigned char id[KEY_ID_MAX];
	size_t id_len;
};

static bool has_certificate(const struct pairing *pairing, const struct key_view *key)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, pairing->certificate_ids.data, pairing->certificate_ids.len);
	while (key->id_len > 0 && !bytes_reader_at_end(&reader) && !reader.failed) {
		size_t len = 0;
		const unsigned char *id = bytes_read_blob(&reader, &len);

		if (id && len == key->id_len && memcmp(id, key->id, len) == 0)
			return true;
	}
	return false;
}

static void pair_key(void *context, const struct key_view *key)
{
	struct pairing *pairing = context;

	if (!key_view_flag(key, ATTR_TOKEN) || has_certificate(pairing, key))
		return;
	if (pairing->n_unpaired++ > 0)
		return;
	pairing->reference = key->reference;
	memcpy(pairing->label, key->label, sizeof(pairing->label));
	memcpy(pairing->id, key->id, key->id_len);
	pairing->id_len = key->id_len;
}

/* Reads the IDs of the certificates that the search found. Returns false if that fails. */
static bool read_certificate_ids(const struct session *session, struct bytes *ids)
{
	struct bytes id = BYTES_INIT;
	bool is_read = true;

	for (size_t i = 0; is_read && i < session->n_found; i++) {
		bytes_clear(&id);
		is_read = is_ok(certificate_store_read(session, session->found[i], CKA_ID, &id));
		bytes_append_blob(ids, id.data, id.len);
	}
	bytes_done(&id);
	return is_read && !bytes_failed(ids);
}

static void append_fix(
    struct bytes *fix, const struct session *session, const struct pairing *pairing)
{
	if (!certificate_store_is_enabled(session))
		bytes_append_text(fix, "Run 'configure-pkcs11 --enable-certificate-storage'. ");
	if (pairing->id_len == 0)
		bytes_append_format(fix,
		    "Give the key an ID with 'cloudhsm-cli key set-attribute --filter "
		    "key-reference=0x%016" PRIx64 " --name id --value 0x%016" PRIx64 "'. ",
		    pairing->reference, pairing->reference);
	bytes_append_text(fix,
	    "Store a certificate that has the key's ID with 'pkcs11-tool --module "
	    "\"$LOCALHSM_PKCS11_MODULE\" --login --pin \"$CLOUDHSM_PIN\" --write-object FILE "
	    "--type cert --label ALIAS --id ");
	if (pairing->id_len == 0)
		bytes_append_format(fix, "%016" PRIx64, pairing->reference);
	else
		bytes_append_hex(fix, pairing->id, pairing->id_len);
	bytes_append_text(fix, "'. 'Certificates' in localhsm-jce(7) shows how to issue one.");
}

static void report(const struct session *session, const struct pairing *pairing)
{
	char cause[ERROR_TEXT_MAX];
	struct bytes fix = BYTES_INIT;

	sentence_print(cause, sizeof(cause),
	    "The private key \"%s\" has no certificate, so SunPKCS11 hides the key from jarsigner, "
	    "TLS, and other users of its keystore.%s",
	    pairing->label,
	    pairing->n_unpaired > 1 ? " Other private keys have the same problem." : "");
	append_fix(&fix, session, pairing);
	if (!bytes_failed(&fix) &&
	    application_report_note(&module.application, cause, bytes_text(&fix)))
		ports_log(&module.application.host.ports, LOG_LEVEL_INFO, LOG_MODULE, "%s %s",
		    cause, bytes_text(&fix));
	bytes_done(&fix);
}

static bool lists_all_certificates(const struct raw_template *search)
{
	return template_is_certificate(search) &&
	       search->count == (template_find(search, CKA_TOKEN) ? 2U : 1U);
}

void missing_certificate_check(const struct session *session, const struct raw_template *search)
{
	struct key_condition is_private = {.attribute = ATTR_CLASS,
	    .text = key_class_name(KEY_CLASS_PRIVATE),
	    .number = KEY_CLASS_PRIVATE};
	struct pairing pairing = {.certificate_ids = BYTES_INIT};
	struct error ignored = ERROR_INIT;

	if (!lists_all_certificates(search) || binding_find() != BINDING_SUNPKCS11)
		return;
	if (read_certificate_ids(session, &pairing.certificate_ids) &&
	    key_search_each(session_connection(session), &(struct key_filter){&is_private, 1},
		UINT32_MAX, pair_key, &pairing, &ignored) == 0 &&
	    pairing.n_unpaired > 0)
		report(session, &pairing);
	bytes_done(&pairing.certificate_ids);
}
