/* Tests how the client validates the passwords and files that the Client SDK 3 tools pass to it. */
#include "localhsm/held-token.h"
#include "localhsm/hsm-user.h"
#include "localhsm/mfa.h"
#include "client-quorum-fixture.h"

/* Creates an account whose password has 'length' characters. */
static int make_account(int length)
{
	struct secret text = SECRET_INIT;
	struct hsm_account *account = NULL;
	char digits[64];
	int rc;

	ck_assert_int_eq(snprintf(digits, sizeof(digits), "%0*d", length, 0), length);
	ck_assert_int_eq(secret_set_text(&text, digits), 0);
	rc = hsm_account_new(client, "alice", ROLE_CRYPTO_USER, &text, &account, &err);
	hsm_account_free(account);
	secret_done(&text);
	return rc;
}

START_TEST(a_password_must_have_7_to_32_characters)
{
	refuse(make_account(6), ERR_HSM_PASSWORD_LENGTH, "between 7 and 32");
	succeed(make_account(7));
	succeed(make_account(32));
	refuse(make_account(33), ERR_HSM_PASSWORD_LENGTH, "between 7 and 32");
}
END_TEST

/* Reads a registration whose token has 'length' bytes. */
static int read_registration(size_t length)
{
	static const char token[256];
	struct hsm_registration *registration = NULL;
	struct bytes pem = BYTES_INIT, spki = public_key(ADMIN_KEY);
	char token_path[128];
	int rc;

	bytes_append_text(&pem, "-----BEGIN PUBLIC KEY-----\n");
	bytes_append_base64(&pem, spki.data, spki.len);
	bytes_append_text(&pem, "\n-----END PUBLIC KEY-----\n");
	write_file("key", bytes_text(&pem), pem.len);
	write_file("token", token, length);
	ck_assert_int_gt(snprintf(token_path, sizeof(token_path), "%s/token", client_dir), 0);
	rc = hsm_registration_read(token_path, token_path, path_of("key"), &registration, &err);
	hsm_registration_free(registration);
	bytes_done(&spki);
	bytes_done(&pem);
	return rc;
}

START_TEST(a_registration_token_must_have_1_to_245_bytes)
{
	refuse(read_registration(0), ERR_REGISTRATION_TOKEN, "1 to 245 bytes");
	succeed(read_registration(1));
	succeed(read_registration(245));
	refuse(read_registration(246), ERR_REGISTRATION_TOKEN, "1 to 245 bytes");
}
END_TEST

static int read_approval_text(const char *text)
{
	struct quorum_approval *approval = NULL;
	int rc;

	write_file("approval", text, strlen(text));
	rc = approval_file_read(path_of("approval"), &approval, &err);
	quorum_approval_free(approval);
	return rc;
}

/* Reads an approval file that has one approver. 'count' is the text after "Number of Approvals". */
static int read_approval(const char *count, const char *signature_path)
{
	struct bytes text = BYTES_INIT;
	int rc;

	bytes_append_format(&text,
	    "Token File Path = %s/data;\nNumber of Approvals %s\nApprover Type = 2;\n"
	    "Approver Name = admin;\nApproval File = %s;\n",
	    client_dir, count, signature_path);
	rc = read_approval_text(bytes_text(&text));
	bytes_done(&text);
	return rc;
}

START_TEST(an_approval_file_must_name_each_signature_file)
{
	write_file("data", "data", 4);
	succeed(read_approval("= 1;", path_of("data")));
	refuse(read_approval("= 1;", ""), ERR_APPROVAL_FILE, "'Approval File' needs a value");
}
END_TEST

static const struct {
	const char *text, *reason;
} invalid_counts[] = {
    {": 1;", "needs '=' before its value and ';' after it"},
    {"= 1", "needs '=' before its value and ';' after it"},
    {"= 0;", "must be from 1 to 20"},
    {"= 21;", "must be from 1 to 20"},
    {"= 1x;", "must be from 1 to 20"},
};

START_TEST(an_invalid_number_of_approvals_is_rejected_with_the_reason)
{
	write_file("data", "data", 4);
	refuse(read_approval(invalid_counts[_i].text, path_of("data")), ERR_APPROVAL_FILE,
	    invalid_counts[_i].reason);
}
END_TEST

/* Reads an MFA file that has the given public key, and frees the key. */
static int read_authdata(struct bytes spki)
{
	struct bytes text = BYTES_INIT;
	struct authdata *authdata = NULL;
	int rc;

	bytes_append_text(
	    &text, "{\"Version\": \"1.0\", \"PublicKey\": \"-----BEGIN PUBLIC KEY-----\\n");
	bytes_append_base64(&text, spki.data, spki.len);
	bytes_append_format(&text,
	    "\\n-----END PUBLIC KEY-----\\n\", \"Data\": [{\"Digest\": \"%043d=\","
	    " \"Signature\": \"AAAA\"}]}",
	    0);
	write_file("authdata", bytes_text(&text), text.len);
	rc = authdata_read(path_of("authdata"), true, &authdata, &err);
	authdata_free(authdata);
	bytes_done(&text);
	bytes_done(&spki);
	return rc;
}

START_TEST(an_mfa_file_must_have_an_rsa_key)
{
	struct secret private_key = SECRET_INIT;
	struct bytes spki = BYTES_INIT;

	succeed(crypto_generate(EC_SPEC(CURVE_SECP256R1), &private_key, &spki, &err));
	secret_done(&private_key);
	refuse(read_authdata(spki), ERR_PUBLIC_KEY_KIND, "RSA");
	succeed(read_authdata(public_key(ADMIN_KEY)));
}
END_TEST

#define AUTHDATA(signature)                                                                        \
	"{\"Version\": \"1.0\", \"Data\": [{\"Digest\": "                                          \
	"\"0000000000000000000000000000000000000000000=\", \"Signature\": \"" signature "\"}]}"

static const struct {
	const char *text, *reason;
} invalid_authdata[] = {
    {AUTHDATA("AAAA"), "it has no PublicKey"},
    {AUTHDATA("****"), "each Digest needs a Signature in base64"},
    {AUTHDATA(""), "each Digest needs a Signature in base64"},
    {"[]", "the file and each entry of Data must be objects"},
    {"{", "line 1"},
};

START_TEST(an_invalid_mfa_file_is_rejected_with_the_reason)
{
	struct authdata *authdata = NULL;

	write_file("authdata", invalid_authdata[_i].text, strlen(invalid_authdata[_i].text));
	refuse(authdata_read(path_of("authdata"), true, &authdata, &err), ERR_AUTHDATA,
	    invalid_authdata[_i].reason);
	ck_assert_ptr_null(authdata);
}
END_TEST

#define TOKEN_LINE "Token File Path = /dev/null;\n"
#define APPROVER_LINES(name)                                                                       \
	"Number of Approvals = 1;\nApprover Type = 2;\nApprover Name = " name ";\n"                \
	"Approval File = /dev/null;\n"

static const struct {
	const char *text, *reason;
} invalid_approvals[] = {
    {"", "it is empty"},
    {"Token File Name = /dev/null;\n" APPROVER_LINES("admin"), "must come next"},
    {"Token File Path = ;\n" APPROVER_LINES("admin"), "'Multi Token File Path' needs a value"},
    {TOKEN_LINE APPROVER_LINES("ad-min"), "is not a user name"},
    {TOKEN_LINE APPROVER_LINES("admin") "Approver Type = 2;\n", "extra text at the end"},
};

START_TEST(an_invalid_approval_file_is_rejected_with_the_reason)
{
	succeed(read_approval_text(TOKEN_LINE APPROVER_LINES("admin")));
	refuse(read_approval_text(invalid_approvals[_i].text), ERR_APPROVAL_FILE,
	    invalid_approvals[_i].reason);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-sdk3-input");
	TCase *tests = tcase_create("tests");

	add_fixtures(tests, prepare, setup);
	tcase_add_test(tests, a_password_must_have_7_to_32_characters);
	tcase_add_test(tests, a_registration_token_must_have_1_to_245_bytes);
	tcase_add_loop_test(tests, an_invalid_number_of_approvals_is_rejected_with_the_reason, 0,
	    ARRAY_LENGTH(invalid_counts));
	tcase_add_test(tests, an_approval_file_must_name_each_signature_file);
	tcase_add_test(tests, an_mfa_file_must_have_an_rsa_key);
	tcase_add_loop_test(tests, an_invalid_mfa_file_is_rejected_with_the_reason, 0,
	    ARRAY_LENGTH(invalid_authdata));
	tcase_add_loop_test(tests, an_invalid_approval_file_is_rejected_with_the_reason, 0,
	    ARRAY_LENGTH(invalid_approvals));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
