/* Files with keys and certificates: what is taken of them, and the exact words about what is not.
 */
#include "crypto/crypto.h"

#include "certificates.h"
#include "crypto-fixture.h"
#include "mtls-certificates.h"

/* How the first block of a sample lies in its file. */
enum form { AS_IT_IS, IN_DER, IN_BASE64 };

/* The bytes between the first BEGIN and END. */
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
#define ASK ". Ask who made it for "

/* Public keys */

static const struct {
	enum form form;
	const char *first, *second, *path, *text;
} no_public_keys[] = {
    {AS_IT_IS, client_pem, NULL, "c.pem",
	"it holds a certificate, not a public key. This prints the public key: "
	"openssl x509 -pubkey -noout -in c.pem"},
    {AS_IT_IS, client_pem, client_ca, "c.pem",
	"it holds 2 certificates, not a public key. This prints the public key of the first: "
	"openssl x509 -pubkey -noout -in c.pem"},
    {IN_DER, client_pem, NULL, "my key.cer",
	"it is a certificate in DER, not PEM. This prints the public key: "
	"openssl x509 -inform DER -pubkey -noout -in 'my key.cer'"},
    {IN_BASE64, client_pem, NULL, "it's.txt",
	"it is a certificate in base64 alone, without the lines BEGIN and END of PEM. This prints "
	"the "
	"public key: base64 -d 'it'\\''s.txt' | openssl x509 -inform DER -pubkey -noout"},
    {AS_IT_IS, csr_cluster, NULL, "-r.csr",
	"it holds a certificate request, not a public key. This prints the public key: "
	"openssl req -pubkey -noout -in ./-r.csr"},
    /* What comes through a pipe is gone. */
    {AS_IT_IS, client_key, NULL, "/dev/fd/63",
	"it holds a private key, not a public key. This prints the public key: "
	"openssl pkey -pubout -in FILE"},
    {AS_IT_IS, locked_key, NULL, "k",
	"it holds an encrypted private key, not a public key. This prints the public key: "
	"openssl pkey -pubout -in k"},
    {AS_IT_IS, "ssh-rsa AAAAB3NzaC1yc2E= me\n", NULL, "k",
	"it is a public key of OpenSSH, not PEM. This prints the public key: "
	"ssh-keygen -e -m PKCS8 -f k"},
    {AS_IT_IS, "ecdsa-sha2-nistp256 AAAA me\n", NULL, "k",
	"it is a public key of OpenSSH, not PEM. This prints the public key: "
	"ssh-keygen -e -m PKCS8 -f k"},
    {AS_IT_IS, "---- BEGIN SSH2 PUBLIC KEY ----\nAAAA\n", NULL, "k",
	"it is a public key in the SSH2 format of RFC 4716, not PEM. This prints the public key: "
	"ssh-keygen -i -m RFC4716 -f k | ssh-keygen -e -m PKCS8 -f /dev/stdin"},
    {AS_IT_IS, "PuTTY-User-Key-File-3: ssh-rsa\n", NULL, "k",
	"it is a key of PuTTY. This prints the public key: "
	"puttygen k -O public-openssh | ssh-keygen -e -m PKCS8 -f /dev/stdin"},
    {AS_IT_IS, "\x30\x80\x06\x09", NULL, "k",
	"it is a PKCS #7 bundle of certificates in DER, not PEM. This prints the public key: "
	"openssl pkcs7 -inform DER -print_certs -in k | openssl x509 -pubkey -noout"},
    {AS_IT_IS, KEYSTORE, NULL, "k",
	"it is a keystore of Java. This prints the public key: "
	"keytool -list -rfc -keystore k | openssl x509 -pubkey -noout"},
    {AS_IT_IS, "{\"kty\": \"RSA\", \"n\": \"AQAB\"}", NULL, "k",
	"it is a JSON Web Key" ASK "a public key in PEM"},
    {AS_IT_IS, "<RSAKeyValue>", NULL, "k", "it is XML" ASK "a public key in PEM"},
    {AS_IT_IS, "LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0K\n", NULL, "k",
	"it is PEM in base64. This prints the public key: base64 -d k"},
    {AS_IT_IS, "data:\n  k: LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0K\n", NULL, "k",
	"it is text with PEM in base64. This prints the public key: "
	"grep -o 'LS0tLS1CRUdJTi[[:alnum:]+/=]*' k | base64 -d"},
    {AS_IT_IS, "\n<!doctype HTML>", NULL, "k", "it is a web page. Download the file itself"},
    {AS_IT_IS,
	"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQ==\n=abcd\n-----END PGP PUBLIC KEY BLOCK-----\n",
	NULL, "k", "it is a key of PGP" ASK "a public key in PEM"},
    {AS_IT_IS, "", NULL, "k", "it is empty"},
    {AS_IT_IS, "\xef\xbb\xbf\r\n \t", NULL, "k", "it is empty"},
    {AS_IT_IS, "hello\n", NULL, "k", "it is not a PEM file"},
    {AS_IT_IS, "----BEGIN PUBLIC KEY-----\nMAA=\n----END PUBLIC KEY-----\n", NULL, "k",
	"its lines BEGIN and END are damaged: they must have five dashes on each side, as in "
	"-----BEGIN PUBLIC KEY-----"},
    {AS_IT_IS, "\x30\x82\x01\x22\x30\x0d", NULL, "k",
	"it is in DER, not PEM, and it is cut off: copy it again"},
};

START_TEST(no_public_key)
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

/* Certificates */

static const struct {
	enum form form;
	const char *first, *second;
	const char *certificates; /* NULL: refused */
	const char *text;
} certificates[] = {
    {AS_IT_IS, client_pem, NULL, client_pem, NULL},
    {AS_IT_IS, client_key, client_pem, client_pem, NULL},
    {AS_IT_IS, csr_cluster, client_pem, client_pem, NULL},
    {AS_IT_IS, "subject=CN = x\n", chain_ca, chain_ca, NULL},
    {AS_IT_IS, "-----BEGIN NOTE-----\nMAA=\n-----END NOTE-----\n", client_pem, client_pem, NULL},
    {AS_IT_IS, "-----BEGIN NOTE-----\nMAA=\n-----END NOTE-----\n", NULL, NULL,
	"it holds something else, not a certificate"},
    {IN_DER, client_pem, NULL, NULL,
	"it is a certificate in DER, not PEM. This prints the certificate: openssl x509 -inform "
	"DER -in c"},
    {AS_IT_IS, client_key, NULL, NULL, "it holds a private key, not a certificate"},
    {AS_IT_IS, csr_cluster, NULL, NULL,
	"it holds a certificate request, not a certificate. Have a CA sign it, and give the "
	"certificate "
	"that it makes"},
    {AS_IT_IS, KEYSTORE, NULL, NULL,
	"it is a keystore of Java. This prints the certificate: keytool -list -rfc -keystore c"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMIIB\n", NULL,
	"it is cut off: the line -----END CERTIFICATE----- is missing"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMI*B\n-----END CERTIFICATE-----\n", NULL,
	"the CERTIFICATE in it is damaged: some of its base64 is missing or was changed"},
    {AS_IT_IS, client_pem, "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", NULL,
	"the CERTIFICATE in it is damaged"},
};

START_TEST(certificates_are_taken)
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

/* Private keys */

static const struct {
	enum form form;
	const char *first, *second;
	const char *text; /* NULL: taken */
} private_keys[] = {
    {AS_IT_IS, client_key, NULL, NULL},
    {AS_IT_IS, client_pem, client_key, NULL},
    {AS_IT_IS, client_key, client_key, NULL},
    {AS_IT_IS, client_key, server_key,
	"it holds more than one private key: leave the one that is meant"},
    {IN_DER, client_key, NULL,
	"it is a private key in DER, not PEM. This writes the key to k.pem: "
	"openssl pkey -inform DER -in k -out k.pem"},
    {AS_IT_IS, locked_key, NULL,
	"it holds an encrypted private key, and it must not be encrypted. This writes the key to "
	"k.pem: "
	"openssl pkey -in k -out k.pem"},
    {AS_IT_IS, client_pem, NULL, "it holds a certificate, not a private key"},
    {AS_IT_IS, "", NULL, "it is empty"},
};

START_TEST(private_keys_are_taken)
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

/* A name that leaves no room for the command is not cut off, but left out. */
START_TEST(long_names_are_left_out)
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

/* The sanitizer looks at the whole text in each call of a string function. */
#define LONG_FILE 1000000
#ifdef __has_feature
#if __has_feature(address_sanitizer)
#undef LONG_FILE
#define LONG_FILE 100000
#endif
#endif

/* Files that are made to be slow to read. */
START_TEST(long_files_are_refused_quickly)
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

	tcase_add_loop_test(tests, no_public_key, 0, ARRAY_LENGTH(no_public_keys));
	tcase_add_loop_test(tests, certificates_are_taken, 0, ARRAY_LENGTH(certificates));
	tcase_add_loop_test(tests, private_keys_are_taken, 0, ARRAY_LENGTH(private_keys));
	tcase_add_test(tests, long_names_are_left_out);
	tcase_add_test(tests, long_files_are_refused_quickly);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
