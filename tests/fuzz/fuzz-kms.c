/*
 * Fuzzes the ciphertexts, tokens, and key material that KMS parses. The first line of an input
 * selects the input type.
 */
#include "fuzz.h"

#include "base/secret.h"
#include "crypto/crypto.h"
#include "json/json.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"

#include <string.h>

#define CONTEXT "\"EncryptionContext\":{\"for\":\"me\"}"
/*
 * IDs of two KMS keys in the test estate: an AES key that is waiting for its material to be
 * imported with import.token, and an imported P-256 key.
 */
#define AES_KEY "f8f62272-2ecd-4501-b22d-88d85759043c"
#define EC_KEY "f3e606a8-3294-47b4-b502-2f6a508f5b9e"
#define IMPORT "\"ImportToken\":\"@\",\"EncryptedKeyMaterial\":\"@\",\"ValidTo\":1800000000"
#define GRANT_TOKEN "grant f9aeb9309ec015d01358948fa7c1160d9e3effd542a6905a13f57057e61d944f"
#define TOKEN_PURPOSE "kms import token"

static const char *const ciphertext_files[] = {
    "before.enc", "after.enc", "first.enc", "second.enc", "store.enc"};
static struct bytes ciphertexts[ARRAY_LENGTH(ciphertext_files)], token, wrapped;
static struct host host;

void fuzz_setup(void)
{
	host_init(&host, NULL);
	fuzz_open(&host);
	for (size_t i = 0; i < ARRAY_LENGTH(ciphertexts); i++)
		fuzz_read(ciphertext_files[i], &ciphertexts[i]);
	fuzz_read("import.token", &token);
	fuzz_read("import.bin", &wrapped);
}

/*
 * Calls a KMS operation. Each "@" in 'pattern' is replaced with the next blob, in base64. Returns
 * the response, or NULL if KMS rejected the request.
 */
static struct json *call(const char *operation, const char *pattern, const struct bytes *blobs)
{
	const struct api_caller caller = {"127.0.0.1", "fuzz", .service = &api_kms};
	struct bytes input = BYTES_INIT, output = BYTES_INIT;
	struct error err = ERROR_INIT;
	struct json *answer = NULL;

	for (; *pattern != '\0'; pattern++) {
		if (*pattern == '@') {
			bytes_append_base64(&input, blobs->data, blobs->len);
			blobs++;
		} else {
			bytes_append_char(&input, *pattern);
		}
	}
	if (api_call(host.estate, &caller, operation, &input, &output, &err) == 0)
		answer = json_parse(output.data, output.len, err.text, sizeof(err.text));
	REQUIRE(answer || error_class_of(err.code) == CLASS_API, err.text);
	bytes_done(&output);
	bytes_done(&input);
	return answer;
}

/* Returns true if the KMS call returned a response, and frees that response. */
static bool succeeded(struct json *answer)
{
	bool has_answer = answer != NULL;

	json_free(answer);
	return has_answer;
}

/*
 * Returns the decoded blob in the response's field 'name', and frees the response. The blob is
 * empty if the request was rejected.
 */
static struct bytes take_blob(struct json *answer, const char *name)
{
	const char *text = answer ? json_string(json_member(answer, name)) : "";
	struct bytes blob = BYTES_INIT;

	REQUIRE(text && bytes_from_base64(&blob, text, strlen(text)), name);
	json_free(answer);
	return blob;
}

static struct json *decrypt(const struct bytes *blob)
{
	return call("Decrypt", "{\"CiphertextBlob\":\"@\"," CONTEXT "}", blob);
}

static bool import(const struct bytes *sealed, const struct bytes *material)
{
	return succeeded(call("ImportKeyMaterial", "{\"KeyId\":\"" AES_KEY "\"," IMPORT "}",
	    (struct bytes[]){*sealed, *material}));
}

/* Checks that Decrypt succeeds only for a ciphertext that KMS really produced. */
static bool try_ciphertext(const struct bytes *data)
{
	bool is_genuine = false;

	for (size_t i = 0; i < ARRAY_LENGTH(ciphertexts); i++)
		is_genuine = is_genuine || fuzz_equal(data, &ciphertexts[i]);
	REQUIRE(succeeded(decrypt(data)) == is_genuine, "");
	return is_genuine;
}

/* Checks that decrypting the result of Encrypt returns the original plaintext. */
static bool try_plaintext(const struct bytes *data)
{
	struct bytes blob = take_blob(
	    call("Encrypt", "{\"KeyId\":\"alias/rotated\",\"Plaintext\":\"@\"," CONTEXT "}", data),
	    "CiphertextBlob");
	struct bytes plain = take_blob(decrypt(&blob), "Plaintext");
	bool fits = data->len >= 1 && data->len <= 4096;

	REQUIRE(fits ? fuzz_equal(data, &plain) : blob.len == 0, "");
	bytes_done(&plain);
	bytes_done(&blob);
	return fits;
}

static bool try_import_token(const struct bytes *data)
{
	bool is_genuine = fuzz_equal(data, &token);

	REQUIRE(import(data, &wrapped) == is_genuine, "");
	return is_genuine;
}

static bool try_token_content(const struct bytes *data)
{
	struct bytes sealed = BYTES_INIT;
	bool is_accepted;

	fuzz_seal(&host, TOKEN_PURPOSE, data, &sealed);
	is_accepted = import(&sealed, &wrapped);
	bytes_done(&sealed);
	return is_accepted;
}

static bool try_wrapped_material(const struct bytes *data)
{
	return import(&token, data);
}

/*
 * Imports the input as a private key. The input is wrapped correctly, so that it reaches the key
 * parser.
 */
static bool try_private_key(const struct bytes *data)
{
	static struct bytes ec_token, public_key;
	const struct secret material = {.data = data->data, .len = data->len};
	struct bytes encrypted = BYTES_INIT;
	struct error err = ERROR_INIT;
	bool is_accepted;

	if (ec_token.len == 0) {
		struct json *answer = call("GetParametersForImport",
		    "{\"KeyId\":\"" EC_KEY "\",\"WrappingKeySpec\":\"RSA_2048\","
		    "\"WrappingAlgorithm\":\"RSA_AES_KEY_WRAP_SHA_256\"}",
		    data);

		ec_token = take_blob(json_copy(answer), "ImportToken");
		public_key = take_blob(answer, "PublicKey");
	}
	is_accepted = crypto_wrap_rsa_aes(public_key.data, public_key.len, HASH_SHA256, HASH_SHA256,
			  256, &material, &encrypted, &err) == 0 &&
		      succeeded(call("ImportKeyMaterial", "{\"KeyId\":\"" EC_KEY "\"," IMPORT "}",
			  (struct bytes[]){ec_token, encrypted}));
	bytes_done(&encrypted);
	return is_accepted;
}

/* Checks that RetireGrant succeeds only with the grant's real token. */
static bool try_grant_token(const struct bytes *data)
{
	bool is_genuine =
	    data->len == strlen(GRANT_TOKEN) && memcmp(data->data, GRANT_TOKEN, data->len) == 0;

	REQUIRE(succeeded(call("RetireGrant", "{\"GrantToken\":\"@\"}", data)) == is_genuine, "");
	return is_genuine;
}

/*
 * The input types. Each has either its own test function, or a KMS request into which the input is
 * inserted.
 */
static const struct form {
	const char *name;
	bool (*run)(const struct bytes *data);
	const char *operation, *pattern;
} forms[] = {
    {"ciphertext", try_ciphertext},
    {"plaintext", try_plaintext},
    {"import-token", try_import_token},
    {"token-content", try_token_content},
    {"wrapped-material", try_wrapped_material},
    {"private-key", try_private_key},
    {"grant-token", try_grant_token},
    {"peer-key", NULL, "DeriveSharedSecret",
	"{\"KeyId\":\"alias/ecdh\",\"KeyAgreementAlgorithm\":\"ECDH\",\"PublicKey\":\"@\"}"},
    {"rsa-ciphertext", NULL, "Decrypt",
	"{\"KeyId\":\"alias/oaep\",\"EncryptionAlgorithm\":\"RSAES_OAEP_SHA_256\","
	"\"CiphertextBlob\":\"@\"}"},
    {"signature", NULL, "Verify",
	"{\"KeyId\":\"alias/ECC_NIST_P256\",\"SigningAlgorithm\":\"ECDSA_SHA_256\","
	"\"Message\":\"YSBtZXNzYWdl\",\"Signature\":\"@\"}"},
};

bool fuzz_input(const struct bytes *input)
{
	bool is_accepted = false;
	struct bytes data;

	for (const struct form *form = forms; form < forms + ARRAY_LENGTH(forms); form++) {
		if (!fuzz_has_form(input, form->name, &data))
			continue;
		fuzz_begin(&host);
		is_accepted = form->run ? form->run(&data)
					: succeeded(call(form->operation, form->pattern, &data));
		fuzz_undo(&host);
	}
	return is_accepted;
}
