/* Implements the cmu commands that import and export certificates and public keys. */
#include "commands/classic/cmu/app.h"

#include "base/guess.h"
#include "localhsm/x509-parts.h"

#include <string.h>

#define INPUT_FILE_MAX ((size_t)1024 * 1024)
#define CKC_X_509 0

static int read_certificate(struct luna_template *to, const struct secret *file, struct error *err)
{
	struct x509_parts parts;
	int rc = x509_read(secret_text(file), file->len, &parts, err);

	if (rc == 0) {
		luna_set_number(to, LUNA_CKA_CLASS, LUNA_CKO_CERTIFICATE);
		luna_set_number(to, LUNA_CKA_CERTIFICATE_TYPE, CKC_X_509);
		luna_set(to, LUNA_CKA_VALUE, parts.whole.data, parts.whole.len);
		luna_set(to, LUNA_CKA_SUBJECT, parts.subject.data, parts.subject.len);
		luna_set(to, LUNA_CKA_ISSUER, parts.issuer.data, parts.issuer.len);
		luna_set(to, LUNA_CKA_SERIAL_NUMBER, parts.serial.data, parts.serial.len);
		if (!luna_has(to, LUNA_CKA_LABEL))
			luna_set_text(to, LUNA_CKA_LABEL, parts.common_name);
	}
	x509_parts_done(&parts);
	return rc;
}

static int read_public_key(
    struct luna_template *to, const char *path, const struct secret *file, struct error *err)
{
	struct bytes spki = BYTES_INIT;
	int rc = x509_read_public_key(path, secret_text(file), file->len, &spki, err);

	if (rc == 0)
		rc = luna_set_public_key(to, spki.data, spki.len, err);
	bytes_done(&spki);
	if (rc == 0)
		guess_record(GUESS_LUNA_IMPORTED_KEY);
	return rc;
}

static int import_object(struct cmu_call *call)
{
	const char *path = args_text_by_name(call->args, "inputFile");
	struct secret file = SECRET_INIT;
	uint64_t handle = 0;
	int rc = file_read_secret_any(path, INPUT_FILE_MAX, &file, call->err);

	if (rc == 0)
		rc = read_certificate(&call->given, &file, call->err);
	if (rc == ERR_CERTIFICATE_INVALID && !strstr(secret_text(&file), "BEGIN CERTIFICATE-")) {
		error_clear(call->err);
		rc = read_public_key(&call->given, path, &file, call->err);
	} else if (rc == ERR_CERTIFICATE_INVALID) {
		error_prefix(call->err, path);
	}
	secret_done(&file);
	luna_set_flag(&call->given, LUNA_CKA_TOKEN, true);
	if (rc == 0)
		rc = cmu_log_in(call);
	return rc == 0 ? luna_object_create(call->session, &call->given, &handle, call->err) : rc;
}

static int read_der(struct cmu_call *call, bool wants_key, struct bytes *der)
{
	const struct secret *value = &call->object.values[LUNA_CKA_VALUE];
	uint32_t kind = luna_number(&call->object, LUNA_CKA_CLASS);

	if (kind != LUNA_CKO_PUBLIC_KEY && kind != LUNA_CKO_CERTIFICATE)
		return error_raise(call->err, ERR_CLASSIC_TOOL,
		    "Only certificates and public keys can be exported. To export a secret key, "
		    "wrap it with ckdemo. Private keys never leave the HSM.");
	if (wants_key != (kind == LUNA_CKO_PUBLIC_KEY))
		return error_raise(call->err, ERR_CLASSIC_TOOL,
		    wants_key ? "The object is a certificate. Omit -key."
			      : "The object is a public key. Add -key.");
	if (wants_key)
		return luna_object_get_spki(
		    call->session, cmu_number(call, "handle", 0), der, call->err);
	bytes_append(der, value->data, value->len);
	return bytes_failed(der) ? error_raise(call->err, ERR_MEMORY) : 0;
}

static int export_object(struct cmu_call *call)
{
	struct bytes der = BYTES_INIT, pem = BYTES_INIT;
	const struct bytes *out = args_has_by_name(call->args, "binary") ? &der : &pem;
	bool wants_key = args_has_by_name(call->args, "key");
	int rc = cmu_get_object(call);

	if (rc == 0)
		rc = read_der(call, wants_key, &der);
	if (rc == 0)
		rc =
		    x509_write_pem(wants_key ? "PUBLIC KEY" : "CERTIFICATE", &der, &pem, call->err);
	if (rc == 0)
		rc = file_write(args_text_by_name(call->args, "outputFile"), out->data, out->len,
		    0666 | FILE_ALLOW_IN_PLACE, NULL, call->err);
	bytes_done(&der);
	bytes_done(&pem);
	return rc;
}

static const struct option_spec import_options[] = {
    VALUE("inputFile", OPTION_PATH, "file", "file to read, PEM or DER", OPTION_REQUIRED),
    NAMES,
    BOOLEAN("private"),
    LOGIN,
};
const struct command cmu_import = {
    .path = "import",
    .summary = "Import a certificate or a public key",
    .description = "Imports an X.509 certificate or a public key from a file. If the file contains "
		   "several certificates, only the first is imported. A certificate's default "
		   "label is its common name. Before you can wrap, encrypt, or verify with an "
		   "imported public key, you must turn on that attribute with 'cmu setattribute'.",
    COMMAND_BODY(import_object, import_options, "Import a cluster's public wrapping key",
	"import -inputFile=wrapping_public.pem -label classic_wrap"),
};

static const struct option_spec export_options[] = {
    HANDLE,
    VALUE("outputFile", OPTION_PATH, "file", "file to write", OPTION_REQUIRED | OPTION_WRITTEN),
    FLAG("key", "exports a public key instead of a certificate"),
    FLAG("binary", "writes DER instead of PEM"),
    LOGIN,
};
const struct command cmu_export = {
    .path = "export",
    .summary = "Export a certificate or a public key",
    .description = "Writes an X.509 certificate or a public key to a file. A public key is written "
		   "in SubjectPublicKeyInfo format.",
    COMMAND_BODY(export_object, export_options, "Export a public key",
	"export -key -handle=7 -outputFile=public.pem"),
};
