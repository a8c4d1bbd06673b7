/* Tests which key and certificate files are accepted, and the exact errors for rejected files. */
#include "crypto/crypto.h"

#include "certificates.h"
#include "crypto-fixture.h"
#include "mtls-certificates.h"

/* How a test file encodes the sample: as unchanged PEM, as DER, or as plain base64. */
enum form { AS_IT_IS, IN_DER, IN_BASE64 };

/* Appends the body of the first PEM block to 'out', either as DER or as base64. */
static void append_body(struct bytes *out, const char *pem, enum form form)
{
	const char *start = strchr(pem, '\n') + 1;
	size_t len = (size_t)(strstr(start, "-----END") - start);

	if (form == IN_DER)
		ck_assert(bytes_from_base64(out, start, len));
	else
		bytes_append(out, start, len);
}

static void make_file(struct bytes *file, enum form form, const char *first, const char *second)
{
	if (form == AS_IT_IS)
		bytes_append_text(file, first);
	else
		append_body(file, first, form);
	if (second)
		bytes_append_text(file, second);
}

#define KEYSTORE "\xfe\xed\xfe\xed\x01"
#define ASK ". Ask the file's provider for "

/* Files that aren't PEM public keys, and the expected error for each. */

static const struct {
	enum form form;
	const char *first, *second, *path, *text;
} no_public_keys[] = {
    {AS_IT_IS, client_pem, NULL, "c.pem",
	"the file contains a certificate, not a public key. To print the public key, run: "
	"openssl x509 -pubkey -noout -in c.pem"},
    {AS_IT_IS, client_pem, client_ca, "c.pem",
	"the file contains 2 certificates, not a public key. To print the first public key, run: "
	"openssl x509 -pubkey -noout -in c.pem"},
    {IN_DER, client_pem, NULL, "my key.cer",
	"the file is a certificate in DER format, not PEM. To print the public key, run: "
	"openssl x509 -inform DER -pubkey -noout -in 'my key.cer'"},
    {IN_BASE64, client_pem, NULL, "it's.txt",
	"the file is a certificate in plain base64, without PEM's BEGIN and END lines. To print "
	"the public key, run: base64 -di 'it'\\''s.txt' | openssl x509 -inform DER -pubkey -noout"},
    {AS_IT_IS, csr_cluster, NULL, "-r.csr",
	"the file contains a certificate request, not a public key. To print the public key, run: "
	"openssl req -pubkey -noout -in ./-r.csr"},
    /* A pipe can't be read twice, so the suggested command says FILE instead of the path. */
    {AS_IT_IS, client_key, NULL, "/dev/fd/63",
	"the file contains a private key, not a public key. To print the public key, run: "
	"openssl pkey -pubout -in FILE"},
    {AS_IT_IS, locked_key, NULL, "k",
	"the file contains an encrypted private key, not a public key. To print the public key, "
	"run: "
	"openssl pkey -pubout -in k"},
    {AS_IT_IS, "ssh-rsa AAAAB3NzaC1yc2E= me\n", NULL, "k",
	"the file is an OpenSSH public key, not PEM. To print the public key, run: "
	"ssh-keygen -e -m PKCS8 -f k"},
    {AS_IT_IS, "ecdsa-sha2-nistp256 AAAA me\n", NULL, "k",
	"the file is an OpenSSH public key, not PEM. To print the public key, run: "
	"ssh-keygen -e -m PKCS8 -f k"},
    {AS_IT_IS, "---- BEGIN SSH2 PUBLIC KEY ----\nAAAA\n", NULL, "k",
	"the file is a public key in the SSH2 format of RFC 4716, not PEM. To print the public "
	"key, run: "
	"ssh-keygen -i -m RFC4716 -f k | ssh-keygen -e -m PKCS8 -f /dev/stdin"},
    {AS_IT_IS, "PuTTY-User-Key-File-3: ssh-rsa\n", NULL, "k",
	"the file is a PuTTY key. To print the public key, run: "
	"puttygen k -O public-openssh | ssh-keygen -e -m PKCS8 -f /dev/stdin"},
    {AS_IT_IS, "\x30\x80\x06\x09", NULL, "k",
	"the file is a PKCS #7 bundle of certificates in DER format, not PEM. To print the public "
	"key, run: "
	"openssl pkcs7 -inform DER -print_certs -in k | openssl x509 -pubkey -noout"},
    {AS_IT_IS, KEYSTORE, NULL, "k",
	"the file is a Java keystore. To print the public key, run: "
	"keytool -list -rfc -keystore k | openssl x509 -pubkey -noout"},
    {AS_IT_IS, "{\"kty\": \"RSA\", \"n\": \"AQAB\"}", NULL, "k",
	"the file is a JSON Web Key" ASK "a public key in PEM"},
    {AS_IT_IS, "<RSAKeyValue>", NULL, "k", "the file is XML" ASK "a public key in PEM"},
    {AS_IT_IS, "LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0K\n", NULL, "k",
	"the file is base64-encoded PEM. To print the public key, run: base64 -di k"},
    {AS_IT_IS, "data:\n  k: LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0K\n", NULL, "k",
	"the file is text that contains base64-encoded PEM" ASK "a public key in PEM"},
    {AS_IT_IS, "ssh-ed25519 AAAA me\n", NULL, "k",
	"the file is an OpenSSH Ed25519 public key, not PEM" ASK "a public key in PEM"},
    {AS_IT_IS, "hello\nM\xfcller\n", NULL, "k",
	"the file is not in PEM format, and line 2 is not valid UTF-8 text. Save the file as "
	"UTF-8"},
    {AS_IT_IS, "\n<!doctype HTML>", NULL, "k",
	"the file is a web page. Download the raw file instead"},
    {AS_IT_IS,
	"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQ==\n=abcd\n-----END PGP PUBLIC KEY BLOCK-----\n",
	NULL, "k", "the file is a PGP key" ASK "a public key in PEM"},
    {AS_IT_IS, "", NULL, "k", "the file is empty"},
    {AS_IT_IS, "\xef\xbb\xbf\r\n \t", NULL, "k", "the file is empty"},
    {AS_IT_IS, "hello\n", NULL, "k", "the file is not in PEM format"},
    {AS_IT_IS, "----BEGIN PUBLIC KEY-----\nMAA=\n----END PUBLIC KEY-----\n", NULL, "k",
	"the file's BEGIN and END lines are malformed. They must have five dashes on each side, as "
	"in "
	"-----BEGIN PUBLIC KEY-----"},
    {AS_IT_IS, "\x30\x82\x01\x22\x30\x0d", NULL, "k",
	"the file is in DER format instead of PEM, and is truncated. Copy the file again"},
};

START_TEST(invalid_public_key_files_get_specific_errors)
{
	struct bytes file = BYTES_INIT, spki = BYTES_INIT, text = BYTES_INIT;
	struct error err = ERROR_INIT;

	make_file(
	    &file, no_public_keys[_i].form, no_public_keys[_i].first, no_public_keys[_i].second);
	ck_assert_int_eq(
	    crypto_public_from_pem(no_public_keys[_i].path, file.data, file.len, &spki, &err),
	    ERR_PEM_INVALID);
	bytes_append_format(
	    &text, "Invalid PEM file %s: %s", no_public_keys[_i].path, no_public_keys[_i].text);
	ck_assert_str_eq(err.text, bytes_text(&text));
	ck_assert_uint_eq(spki.len, 0);
	bytes_done(&text);
	bytes_done(&file);
}
END_TEST

/* Certificate files, and the expected certificates or error for each. */

static const struct {
	enum form form;
	const char *first, *second;
	const char *certificates; /* Expected result, or NULL if the file is rejected. */
	const char *text;
} certificates[] = {
    {AS_IT_IS, client_pem, NULL, client_pem, NULL},
    {AS_IT_IS, client_key, client_pem, client_pem, NULL},
    {AS_IT_IS, csr_cluster, client_pem, client_pem, NULL},
    {AS_IT_IS, "subject=CN = x\n", chain_ca, chain_ca, NULL},
    {AS_IT_IS, "-----BEGIN NOTE-----\nMAA=\n-----END NOTE-----\n", client_pem, client_pem, NULL},
    {AS_IT_IS, "-----BEGIN NOTE-----\nMAA=\n-----END NOTE-----\n", NULL, NULL,
	"the file contains unrecognized data, not a certificate"},
    {IN_DER, client_pem, NULL, NULL,
	"the file is a certificate in DER format, not PEM. To print the certificate, run: openssl "
	"x509 -inform "
	"DER -in c"},
    {AS_IT_IS, client_key, NULL, NULL, "the file contains a private key, not a certificate"},
    {AS_IT_IS, csr_cluster, NULL, NULL,
	"the file contains a certificate request, not a certificate. Have a CA sign the request, "
	"and then use the resulting certificate"},
    {AS_IT_IS, KEYSTORE, NULL, NULL,
	"the file is a Java keystore. To print the certificate, run: keytool -list -rfc -keystore "
	"c"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMIIB\n", NULL,
	"the file is truncated, because the line -----END CERTIFICATE----- is missing"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMI*B\n-----END CERTIFICATE-----\n", NULL,
	"the CERTIFICATE block is corrupt, because part of its base64 text is missing or was "
	"changed"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", NULL,
	"the CERTIFICATE block is corrupt"},
};

START_TEST(certificate_files_are_parsed_or_rejected)
{
	struct bytes file = BYTES_INIT, pem = BYTES_INIT;
	struct error err = ERROR_INIT;
	int rc;

	make_file(&file, certificates[_i].form, certificates[_i].first, certificates[_i].second);
	rc = crypto_certificates_from_pem("c", file.data, file.len, &pem, &err);
	if (certificates[_i].certificates) {
		ck_assert_msg(rc == 0, "%s", err.text);
		ck_assert_str_eq(bytes_text(&pem), certificates[_i].certificates);
	} else {
		ck_assert_int_eq(rc, ERR_CERTIFICATE_INVALID);
		ck_assert_str_eq(err.text, certificates[_i].text);
		ck_assert_uint_eq(pem.len, 0);
	}
	bytes_done(&pem);
	bytes_done(&file);
}
END_TEST

/* Private key files, and the expected result for each. */

static const struct {
	enum form form;
	const char *first, *second;
	const char *text; /* Expected error, or NULL if the file is accepted. */
} private_keys[] = {
    {AS_IT_IS, client_key, NULL, NULL},
    {AS_IT_IS, client_pem, client_key, NULL},
    {AS_IT_IS, client_key, client_key, NULL},
    {AS_IT_IS, client_key, server_key,
	"the file contains more than one private key. Remove all but the key that you want to use"},
    {IN_DER, client_key, NULL,
	"the file is a private key in DER format, not PEM. To write the key to k.pem, run: "
	"openssl pkey -inform DER -in k -out k.pem"},
    {AS_IT_IS, locked_key, NULL,
	"the file contains an encrypted private key, but the key must be unencrypted. To write the "
	"key to k.pem, run: "
	"openssl pkey -in k -out k.pem"},
    {AS_IT_IS, client_pem, NULL, "the file contains a certificate, not a private key"},
    {AS_IT_IS, "", NULL, "the file is empty"},
};

START_TEST(private_key_files_are_accepted_or_rejected)
{
	struct bytes file = BYTES_INIT;
	struct secret key = SECRET_INIT;
	struct error err = ERROR_INIT;
	int rc;

	make_file(&file, private_keys[_i].form, private_keys[_i].first, private_keys[_i].second);
	ck_assert_int_eq(secret_set(&key, file.data, file.len), 0);
	rc = crypto_check_private_pem("k", &key, &err);
	if (private_keys[_i].text) {
		ck_assert_int_eq(rc, ERR_CERTIFICATE_INVALID);
		ck_assert_str_eq(err.text, private_keys[_i].text);
	} else {
		ck_assert_msg(rc == 0, "%s", err.text);
	}
	secret_done(&key);
	bytes_done(&file);
}
END_TEST

/*
 * If the path is too long for the error message, the suggested command says FILE instead of a
 * truncated path.
 */
START_TEST(long_path_is_omitted_from_the_suggested_command)
{
	struct bytes spki = BYTES_INIT;
	struct error err = ERROR_INIT;
	char path[600];

	for (size_t i = 0; i < sizeof(path) - 1; i++)
		path[i] = 'x';
	path[sizeof(path) - 1] = '\0';
	ck_assert_int_eq(crypto_public_from_pem(path, client_pem, strlen(client_pem), &spki, &err),
	    ERR_PEM_INVALID);
	ck_assert_str_eq(
	    err.text + strlen(err.text) - strlen("openssl x509 -pubkey -noout -in FILE"),
	    "openssl x509 -pubkey -noout -in FILE");
}
END_TEST

/*
 * Use a smaller file under AddressSanitizer, which scans the whole string on each call to a string
 * function.
 */
#define LONG_FILE 1000000
#ifdef __has_feature
#if __has_feature(address_sanitizer)
#undef LONG_FILE
#define LONG_FILE 100000
#endif
#endif

/* These files are designed to trigger worst-case parsing time. */
START_TEST(long_malformed_files_are_rejected_quickly)
{
	static const char *const parts[] = {
	    "-----BEGIN A-----\n", "-----BEGIN ", "\\", "-", "-----END A-----"};

	for (size_t i = 0; i < ARRAY_LENGTH(parts); i++) {
		struct bytes file = BYTES_INIT, spki = BYTES_INIT;
		struct error err = ERROR_INIT;

		while (file.len < LONG_FILE)
			bytes_append_text(&file, parts[i]);
		ck_assert_int_eq(
		    crypto_public_from_pem("k", file.data, file.len, &spki, &err), ERR_PEM_INVALID);
		bytes_done(&file);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("key-file");
	TCase *tests = tcase_create("key-file");

	tcase_add_loop_test(
	    tests, invalid_public_key_files_get_specific_errors, 0, ARRAY_LENGTH(no_public_keys));
	tcase_add_loop_test(
	    tests, certificate_files_are_parsed_or_rejected, 0, ARRAY_LENGTH(certificates));
	tcase_add_loop_test(
	    tests, private_key_files_are_accepted_or_rejected, 0, ARRAY_LENGTH(private_keys));
	tcase_add_test(tests, long_path_is_omitted_from_the_suggested_command);
	tcase_add_test(tests, long_malformed_files_are_rejected_quickly);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
