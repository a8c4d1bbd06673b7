/* Token files of services: what is written is read back once it is signed, and nothing is believed.
 */
#include "judges.h"
#include "token-fixture.h"

#include "base/leniency.h"
#include "partition/quorum/approval.h"

static struct quorum_approval *read_approval(void)
{
	struct quorum_approval *approval = NULL;

	succeed(quorum_approval_read("token", &approval, &err));
	return approval;
}

/* Service tokens */

static const struct {
	enum quorum_service service;
	unsigned char number, handle;
	const char *word;
} services[] = {
    {QUORUM_USER, 3, 0, "\"service\": \"user-management\""},
    {QUORUM_QUORUM, 4, 0, "\"service\": \"quorum-management\""},
    {QUORUM_CLUSTER, 7, 0, "\"service\": \"cluster-management\""},
    {QUORUM_KEY_USAGE, 5, 0xab, "\"service\": \"key-usage\""},
    {QUORUM_KEY_MANAGEMENT, 6, 0xab, "\"service\": \"key-management\""},
};

START_TEST(a_service_token_is_read_back_signed)
{
	struct bytes records = records_of(services[_i].number, services[_i].handle, 2);
	struct quorum_approval *approval;

	succeed(token_file_write_service("token", services[_i].service, &records, &err));
	refuse_approval(ERR_QUORUM_NO_SIGNATURES, "No token signatures");
	edit(services[_i].word, services[_i].word);
	if (services[_i].handle)
		edit("\"key_reference\": \"0x00000000000000ab\"",
		    "\"key_reference\": \"0x00000000000000ab\"");
	edit("\"signatures\": []", ONE_SIGNATURE);
	approval = read_approval();
	ck_assert_uint_eq(approval->data.len, records.len);
	ck_assert_mem_eq(approval->data.data, records.data, records.len);
	ck_assert_uint_eq(approval->n_signatures, 1);
	ck_assert_str_eq(approval->signatures[0].username, "alice");
	ck_assert_int_eq(approval->signatures[0].role, ROLE_ADMIN);
	ck_assert_str_eq(bytes_text(&approval->signatures[0].signature), "signed");
	quorum_approval_free(approval);
	bytes_done(&records);
}
END_TEST

START_TEST(a_token_is_for_its_owner_alone)
{
	struct bytes records = records_of(3, 0, 1);
	struct stat status;

	succeed(token_file_write_service("token", QUORUM_USER, &records, &err));
	ck_assert_int_eq(stat("token", &status), 0);
	ck_assert_int_eq(status.st_mode & 0777, 0600);
	ck_assert_int_eq(
	    token_file_write_service("no/token", QUORUM_USER, &records, &err), ERR_FILE_WRITE);
	bytes_done(&records);
}
END_TEST

static const struct {
	const char *what, *old, *new, *reason;
} edits[] = {
    {"other records", "\"approval_data\": \"AA", "\"approval_data\": \"BB",
	"'token' is not the SHA-256 hash of 'approval_data'"},
    {"no base64", "\"approval_data\": \"AA", "\"approval_data\": \"*A",
	"'approval_data' is missing or is not a valid quorum token"},
    {"half a record", "\"approval_data\": \"AAEA", "\"approval_data\": \"",
	"'approval_data' is missing or is not a valid quorum token"},
    {"empty records", "\"approval_data\": \"", "\"approval_data\": \"\", \"other\": \"",
	"'approval_data' is missing or is not a valid quorum token"},
    {"no records", "\"approval_data\"", "\"other\"",
	"'approval_data' is missing or is not a valid quorum token"},
    {"records that are no text", "\"approval_data\": \"", "\"approval_data\": 7, \"other\": \"",
	"'approval_data' is missing or is not a valid quorum token"},
    {"another token", "\"token\": \"", "\"token\": \"AAAA",
	"'token' is not the SHA-256 hash of 'approval_data'"},
    {"no token", "\"token\"", "\"other\"", "'token' is not the SHA-256 hash of 'approval_data'"},
    {"another service", "user-management", "quorum-management",
	"'service' or 'key_reference' doesn't match 'approval_data'"},
    {"a service that is none", "user-management", "everything",
	"'service' or 'key_reference' doesn't match 'approval_data'"},
    {"a service that is no text", "\"user-management\"", "3",
	"'service' or 'key_reference' doesn't match 'approval_data'"},
    {"a key", "\"signatures\"", "\"key_reference\": \"0x01\", \"signatures\"",
	"'service' or 'key_reference' doesn't match 'approval_data'"},
    {"a key that is no text", "\"signatures\"", "\"key_reference\": 0, \"signatures\"",
	"'service' or 'key_reference' doesn't match 'approval_data'"},
    {"another version", "\"2.0\"", "\"1.0\"", "it is not a version 2.0 token file"},
    {"a version that is no text", "\"2.0\"", "2.0", "it is not a version 2.0 token file"},
    {"no version", "\"version\"", "\"other\"", "it is not a version 2.0 token file"},
    {"no JSON", "{", "", ""},
    {"a signature that is no object", "[{", "[7, {", "an entry in 'signatures' is not a JSON object"},
    {"nobody's signature", "\"username\"", "\"other\"",
	"an entry in 'signatures' is missing its 'username' or 'signature' field"},
    {"a name that is no text", "\"Alice\"", "7", "an entry in 'signatures' is missing its 'username' or 'signature' field"},
    {"no signature", "\"signature\":", "\"other\":", "an entry in 'signatures' is missing its 'username' or 'signature' field"},
};

START_TEST(an_edited_service_token_is_refused_with_the_reason)
{
	char part[128];

	put_signed();
	edit(edits[_i].old, edits[_i].new);
	(void)snprintf(part, sizeof(part), "Invalid token file token: %s", edits[_i].reason);
	refuse_approval(ERR_TOKEN_FILE, part);
}
END_TEST

START_TEST(what_is_said_in_clear_may_be_left_out)
{
	put_signed();
	edit("\"service\"", "\"other\"");
	quorum_approval_free(read_approval());
}
END_TEST

START_TEST(a_record_that_no_hsm_can_have_written_is_refused)
{
	struct bytes records = records_of(8, 0, 1);

	succeed(token_file_write_service("token", QUORUM_USER, &records, &err));
	edit("\"signatures\": []", ONE_SIGNATURE);
	refuse_approval(ERR_TOKEN_FILE, "doesn't match 'approval_data'");
	bytes_done(&records);
}
END_TEST

START_TEST(every_record_is_of_what_is_said_in_clear)
{
	struct bytes records = records_of(5, 7, 1), other = records_of(5, 8, 1);

	bytes_append(&records, other.data, other.len);
	succeed(token_file_write_service("token", QUORUM_KEY_USAGE, &records, &err));
	edit("\"signatures\": []", ONE_SIGNATURE);
	refuse_approval(ERR_TOKEN_FILE, "doesn't match 'approval_data'");
	bytes_done(&records);
	bytes_done(&other);
}
END_TEST

START_TEST(a_token_holds_records_of_28_hsms_at_the_most)
{
	struct bytes records = records_of(3, 0, 28);

	succeed(token_file_write_service("token", QUORUM_USER, &records, &err));
	edit("\"signatures\": []", ONE_SIGNATURE);
	quorum_approval_free(read_approval());
	bytes_done(&records);
	records = records_of(3, 0, 29);
	succeed(token_file_write_service("token", QUORUM_USER, &records, &err));
	edit("\"signatures\": []", ONE_SIGNATURE);
	refuse_approval(ERR_TOKEN_FILE, "is not a valid quorum token");
	bytes_done(&records);
}
END_TEST

/* Signatures */

static const struct {
	const char *old, *new;
} blanks[] = {
    {ONE_SIGNATURE, "\"signatures\": []"},
    {ONE_SIGNATURE, "\"signatures\": {}"},
    {ONE_SIGNATURE, "\"signatures\": null"},
    {"\"signatures\"", "\"other\""},
    {"c2lnbmVk", ""},
    {ONE_SIGNATURE, "\"signatures\": [{\"signature\": \"\"}, {\"signature\": \"\"}]"},
};

START_TEST(a_token_that_nobody_has_signed_is_told)
{
	put_signed();
	edit(blanks[_i].old, blanks[_i].new);
	refuse_approval(ERR_QUORUM_NO_SIGNATURES, "No token signatures provided");
}
END_TEST

START_TEST(what_cannot_be_anybodys_signature_is_left_to_the_hsm)
{
	struct quorum_approval *approval;

	put_signed();
	edit("]", ", {\"username\": \"no name\", \"role\": \"king\", \"signature\": \"*\"},"
		  "{\"username\": \"bob\", \"signature\": \"\"}]");
	approval = read_approval();
	ck_assert_uint_eq(approval->n_signatures, 3);
	ck_assert_str_eq(approval->signatures[1].username, "");
	ck_assert_int_eq(approval->signatures[1].role, ROLE_INCONSISTENT);
	ck_assert_uint_eq(approval->signatures[1].signature.len, 0);
	ck_assert_str_eq(approval->signatures[2].username, "bob");
	ck_assert_int_eq(approval->signatures[2].role, ROLE_NONE);
	ck_assert_uint_eq(approval->signatures[2].signature.len, 0);
	quorum_approval_free(approval);
	quorum_approval_free(NULL);
}
END_TEST

static const char *const invalid_roles[] = {"\"king\"", "\"\"", "7", "true", "[\"admin\"]"};

/* ROLE_NONE would mean that the file omits the role, and would match a user with any role. */
START_TEST(an_invalid_role_matches_no_user)
{
	struct quorum_approval *approval;

	put_signed();
	edit("\"admin\"", invalid_roles[_i]);
	approval = read_approval();
	ck_assert_int_eq(approval->signatures[0].role, ROLE_INCONSISTENT);
	quorum_approval_free(approval);
}
END_TEST

/* The signed token with so many signatures. */
static void put_many(size_t count)
{
	struct bytes list = BYTES_INIT;

	bytes_append_text(&list, "\"signatures\": [");
	for (size_t i = 0; i < count; i++)
		bytes_append_format(
		    &list, "%s{\"username\": \"u%zu\", \"signature\": \"AAAA\"}", i ? "," : "", i);
	bytes_append_text(&list, "]");
	put_signed();
	edit(ONE_SIGNATURE, bytes_text(&list));
	bytes_done(&list);
}

START_TEST(a_token_has_1024_signatures_at_the_most)
{
	struct quorum_approval *approval;

	put_many(1024);
	approval = read_approval();
	ck_assert_uint_eq(approval->n_signatures, 1024);
	quorum_approval_free(approval);
	put_many(1025);
	refuse_approval(ERR_TOKEN_FILE, "too many signatures");
}
END_TEST

/* Files that are none */

static const char *const nonsense[] = {
    "", "nonsense", "[]", "{}", "7", "\"2.0\"", "{\"version\": \"2.0\"", "{\"version\": {}}"};

START_TEST(nonsense_is_no_token)
{
	put(nonsense[_i]);
	refuse_approval(ERR_TOKEN_FILE, "Invalid token file token: ");
	refuse_proofs(ERR_TOKEN_FILE, "Invalid token file token: ");
}
END_TEST

START_TEST(what_cannot_be_read_is_no_token)
{
	refuse_approval(ERR_FILE_READ, "token");
	refuse_proofs(ERR_FILE_READ, "token");
	ck_assert_int_eq(mkdir("token", 0700), 0);
	refuse_approval(ERR_FILE_READ, "token");
	refuse_proofs(ERR_FILE_READ, "token");
	ck_assert_int_eq(rmdir("token"), 0);
}
END_TEST

/* As openssl base64 prints it, pasted between the quotes or put there by a program. */
static const char *const pasted[] = {
    "\"c2ln\nbmVk\n\"",
    "\"c2ln\r\nbmVk\r\n\"",
    "\"\n  c2ln\n  bmVk\n\"",
    "\" c2ln bmVk \"",
    "\"c2ln\\nbmVk\\n\"",
    "\"c2ln\\r\\nbmVk\\r\\n\"",
};

START_TEST(a_signature_may_come_in_lines)
{
	struct quorum_approval *approval;

	put_signed();
	edit("\"c2lnbmVk\"", pasted[_i]);
	approval = read_approval();
	ck_assert_str_eq(approval->signatures[0].username, "alice");
	ck_assert_str_eq(bytes_text(&approval->signatures[0].signature), "signed");
	quorum_approval_free(approval);
}
END_TEST

START_TEST(a_token_has_a_mebibyte_at_the_most)
{
	struct bytes text = BYTES_INIT;

	put_signed();
	succeed(file_read("token", 2000000, &text, &err));
	while (text.len < 1048576)
		bytes_append_char(&text, ' ');
	put(bytes_text(&text));
	quorum_approval_free(read_approval());
	bytes_append_char(&text, ' ');
	put(bytes_text(&text));
	refuse_approval(ERR_FILE_READ, "token");
	refuse_proofs(ERR_FILE_READ, "token");
	bytes_done(&text);
}
END_TEST

static const char *const spaced[] = {
    "\"c2ln bmVk\"", "\"c2ln\\tbmVk\"", "\"c2ln\\nbmVk\"", "\"c2ln\\fbmVk\"", "\"c2ln\\rbmVk\""};

static size_t read_signature_length(void)
{
	struct quorum_approval *approval = read_approval();
	const size_t len = approval->signatures[0].signature.len;

	quorum_approval_free(approval);
	return len;
}

START_TEST(strict_mode_discards_a_signature_with_white_space)
{
	put_signed();
	forbid(LENIENCY_JSON_LINE_BREAKS);
	ck_assert_uint_eq(read_signature_length(), strlen("signed"));
	edit("\"c2lnbmVk\"", spaced[_i]);
	ck_assert_uint_eq(read_signature_length(), 0);
	leniency_set_judge(LENIENCY_NO_JUDGE);
	ck_assert_uint_eq(read_signature_length(), strlen("signed"));
}
END_TEST

START_TEST(strict_mode_requires_the_role_of_each_approver)
{
	put_signed();
	forbid(LENIENCY_SIGNER_ROLE);
	quorum_approval_free(read_approval());
	edit("\"role\"", "\"other\"");
	refuse_approval(ERR_TOKEN_FILE, "is missing its 'role' field");
	leniency_set_judge(LENIENCY_NO_JUDGE);
	quorum_approval_free(read_approval());
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("token-file");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_loop_test(tests, a_service_token_is_read_back_signed, 0, ARRAY_LENGTH(services));
	tcase_add_test(tests, a_token_is_for_its_owner_alone);
	tcase_add_loop_test(
	    tests, an_edited_service_token_is_refused_with_the_reason, 0, ARRAY_LENGTH(edits));
	tcase_add_test(tests, what_is_said_in_clear_may_be_left_out);
	tcase_add_test(tests, a_record_that_no_hsm_can_have_written_is_refused);
	tcase_add_test(tests, every_record_is_of_what_is_said_in_clear);
	tcase_add_test(tests, a_token_holds_records_of_28_hsms_at_the_most);
	tcase_add_loop_test(tests, a_token_that_nobody_has_signed_is_told, 0, ARRAY_LENGTH(blanks));
	tcase_add_test(tests, what_cannot_be_anybodys_signature_is_left_to_the_hsm);
	tcase_add_test(tests, a_token_has_1024_signatures_at_the_most);
	tcase_add_loop_test(tests, nonsense_is_no_token, 0, ARRAY_LENGTH(nonsense));
	tcase_add_test(tests, what_cannot_be_read_is_no_token);
	tcase_add_loop_test(tests, a_signature_may_come_in_lines, 0, ARRAY_LENGTH(pasted));
	tcase_add_test(tests, a_token_has_a_mebibyte_at_the_most);
	tcase_add_loop_test(tests, strict_mode_discards_a_signature_with_white_space, 0, ARRAY_LENGTH(spaced));
	tcase_add_test(tests, strict_mode_requires_the_role_of_each_approver);
	tcase_add_loop_test(tests, an_invalid_role_matches_no_user, 0, ARRAY_LENGTH(invalid_roles));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
