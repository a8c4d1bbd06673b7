/*
 * Tests how the journal records that a command relied on a guess or a leniency. New rows store an
 * identifier. Rows from earlier releases store a description, and must still be readable.
 */
#include "base/array.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "estate-fixture.h"
#include "lab/rehearsal.h"
#include "store/rows/journal.h"

/*
 * The descriptions that earlier releases stored in the journal. Never change these strings, because
 * existing databases contain them.
 */
static const struct {
	enum leniency_id id;
	const char *sentence;
} released[] = {
    {LENIENCY_DES3_IN_FIPS, "new 3DES keys and encryption with 3DES on hsm1.medium in FIPS mode"},
    {LENIENCY_NEW_HSM1, "a new hsm1.medium cluster from the API"},
    {LENIENCY_QUORUM_TOKEN_WHILE_OFF, "a token for the service quorum while its value is 1"},
    {LENIENCY_ADMIN_TOKEN_WHILE_OFF,
	"a token for the service user or cluster while its value is 1"},
    {LENIENCY_USER_ABOVE_QUORUM, "a value of the service user above that of the service quorum"},
    {LENIENCY_ARN_PARTITION, "an ARN with the partition aws for a KMS key or a backup in GovCloud, "
			     "as earlier releases wrote it"},
    {LENIENCY_KEY_POLICY, "a key policy that is malformed or too long, or that does not let the "
			  "caller put another one"},
    {LENIENCY_BORROWED_CONFIG, "a library or a tool of Client SDK 3 without a configuration of its "
			       "own, on a client host that was set up by hand"},
    {LENIENCY_COPIED_CONFIG,
	"a library's first configuration that takes clusters, files or options from that of "
	"cloudhsm-cli, on a client host that was set up by hand"},
    {LENIENCY_ADD_CLUSTER_AFTER_ADDRESS,
	"add-cluster beside a cluster that was configured with -a"},
    {LENIENCY_JSON_ENCODING,
	"a configuration or token file in UTF-16, in UTF-32 or with a byte-order mark"},
    {LENIENCY_JSON_LINE_BREAKS, "line breaks inside a signature of a token file"},
    {LENIENCY_PEM_FORM,
	"a PEM file with other text, indented or joined lines, or another encoding"},
    {LENIENCY_PEM_CONTENTS, "a PEM file with a wrong label, or with other keys or certificates "
			    "beside the one that is needed"},
    {LENIENCY_SPELLING, "other spellings of a value, such as --mgf sha256, --hash-function SHA-256 "
			"or attr.key-type=AES"},
    {LENIENCY_PROGRAM_NAME, "the program's name at the start of a session's line"},
    {LENIENCY_DOLLAR_QUOTES, "$'...' in a session's line"},
    {LENIENCY_SESSION_EXIT, "exit at the end of a session of cloudhsm-cli"},
    {LENIENCY_CONFIG_OPTION, "interactive --config"},
    {LENIENCY_CONFIG_VARIABLE, "CLOUDHSM_CONFIG_FILENAME for cloudhsm-cli"},
    {LENIENCY_KMS_GRANT_PRINCIPAL, "any name as the principal of a KMS grant"},
    {LENIENCY_KMS_DISCONNECT_AGAIN,
	"DisconnectCustomKeyStore for a key store that is disconnected"},
    {LENIENCY_ENGINE_OAEP,
	"RSA decryption with OAEP or without padding through the OpenSSL engine"},
    {LENIENCY_PKCS11_SET_LABEL, "C_SetAttributeValue for the CKA_LABEL and CKA_ID of a key"},
    {LENIENCY_PKCS11_SECRET_ENCRYPTS,
	"CKA_ENCRYPT and CKA_DECRYPT in the template of a generic secret"},
    {LENIENCY_PKCS11_WRAP_IV, "an IV for AES key wrap in PKCS #11, which has no effect"},
    {LENIENCY_PKCS11_OAEP_LABEL, "a pSourceData for OAEP that points to an empty label"},
    {LENIENCY_PKCS11_KDF_WIDTH, "any number of whole bytes as ulWidthInBits in the counter KDF"},
    {LENIENCY_PKCS11_KDF_FIELDS, "pDataParams of the counter KDF with the numbers and structures "
				 "of PKCS #11 3.0, or with extra fields"},
    {LENIENCY_PKCS11_LONG_HMAC, "an HMAC whose calls of C_SignUpdate or C_VerifyUpdate together "
				"exceed the limit of one call"},
    {LENIENCY_PKCS11_ED25519_UNWRAP, "an Ed25519 key in C_UnwrapKey"},
    {LENIENCY_SHORT_SECRET,
	"the generation of a generic secret of fewer than 16 bytes on hsm2m.medium in FIPS mode"},
    {LENIENCY_JCE_AVAILABILITY_OPTION,
	"KEY_AVAILABILITY_CHECK set to false as a way to turn the check off in Java"},
    {LENIENCY_JCE_SECOND_PROVIDER, "a second new CloudHsmProvider() in one JVM"},
    {LENIENCY_JCE_SOFTWARE_KEY, "a software key in an operation of the JCE provider"},
};

static struct rehearsal rehearsal;
static const struct journal_entry command = {
    .program = "cloudhsm-cli", .line = "user list", .refusal = "", .answer = ""};

static void setup(void)
{
	open_estate();
	succeed(estate_journal_start(estate, movement_begin, &err));
}

static void teardown(void)
{
	rehearsal_done(&rehearsal);
	close_estate();
}

static void add_old_row(const char *guesses)
{
	struct store *store = estate_store(estate);
	struct journal_entry entry = command;

	entry.guesses = guesses;
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_journal_add(store, &entry, &err));
	succeed(store_commit(store, &err));
}

static void read_rehearsal(size_t guesses, size_t leniencies)
{
	succeed(rehearsal_read(
	    estate, &(struct rehearsal_options){.calls_per_second = 1}, &rehearsal, &err));
	ck_assert_uint_eq(rehearsal.guesses.count, guesses);
	ck_assert_uint_eq(rehearsal.leniencies.count, leniencies);
}

START_TEST(new_rows_store_identifiers)
{
	char doubt[256];

	guess_record(GUESS_WRAP_PATH);
	guess_record_leniency(LENIENCY_DES3_IN_FIPS);
	guess_record_leniency(LENIENCY_SESSION_EXIT);
	succeed(estate_journal_add(estate, &command, &err));
	read_rehearsal(2, 2);
	ck_assert_str_eq(rehearsal.journal.commands[0].guesses,
	    "WRAP_PATH\nlenient: DES3_IN_FIPS\nlenient: SESSION_EXIT");
	ck_assert_str_eq(rehearsal.guesses.at[0].text, guess_text(GUESS_WRAP_PATH));
	(void)snprintf(doubt, sizeof(doubt), "%s %s", leniency_of(LENIENCY_SESSION_EXIT)->what,
	    leniency_of(LENIENCY_SESSION_EXIT)->aws);
	ck_assert_str_eq(rehearsal.guesses.at[1].text, doubt);
	ck_assert_ptr_eq(rehearsal.leniencies.at[0].leniency, leniency_of(LENIENCY_DES3_IN_FIPS));
	ck_assert_str_eq(rehearsal.leniencies.at[0].text, leniency_of(LENIENCY_DES3_IN_FIPS)->what);
}
END_TEST

START_TEST(an_old_row_is_shown_as_stored)
{
	add_old_row("the Status of a registration\nthat AWS accepts interactive --config\nlenient: "
		    "interactive --config");
	add_old_row("the Status of a registration");
	read_rehearsal(2, 1);
	ck_assert_str_eq(rehearsal.guesses.at[0].text, "the Status of a registration");
	ck_assert_uint_eq(rehearsal.guesses.at[0].count, 2);
	ck_assert_str_eq(rehearsal.guesses.at[1].text, "that AWS accepts interactive --config");
	ck_assert_uint_eq(rehearsal.guesses.at[1].count, 1);
	ck_assert_str_eq(rehearsal.leniencies.at[0].text, "interactive --config");
}
END_TEST

START_TEST(former_leniency_that_aws_accepts_is_omitted)
{
	add_old_row("lenient: CKA_SENSITIVE in the template of C_DeriveKey");
	add_old_row("lenient: PKCS11_DERIVED_SENSITIVE\nlenient: PKCS11_WRAP_IV");
	read_rehearsal(0, 1);
	ck_assert_ptr_eq(rehearsal.leniencies.at[0].leniency, leniency_of(LENIENCY_PKCS11_WRAP_IV));
}
END_TEST

START_TEST(descriptions_from_earlier_releases_are_recognized)
{
	char line[256];

	for (size_t i = 0; i < ARRAY_LENGTH(released); i++) {
		(void)snprintf(line, sizeof(line), "lenient: %s", released[i].sentence);
		add_old_row(line);
	}
	read_rehearsal(0, ARRAY_LENGTH(released));
	for (size_t i = 0; i < ARRAY_LENGTH(released); i++) {
		ck_assert_ptr_eq(rehearsal.leniencies.at[i].leniency, leniency_of(released[i].id));
		ck_assert_str_eq(rehearsal.leniencies.at[i].text, released[i].sentence);
	}
}
END_TEST

START_TEST(old_and_new_rows_are_counted_together)
{
	add_old_row("lenient: a new hsm1.medium cluster from the API");
	guess_record_leniency(LENIENCY_NEW_HSM1);
	succeed(estate_journal_add(estate, &command, &err));
	read_rehearsal(0, 1);
	ck_assert_uint_eq(rehearsal.leniencies.at[0].count, 2);
}
END_TEST

START_TEST(unknown_identifiers_are_shown_as_stored)
{
	add_old_row("WRAP\nWRAP_PATHS\nlenient: WRAP_PATH");
	read_rehearsal(2, 1);
	ck_assert_str_eq(rehearsal.guesses.at[0].text, "WRAP");
	ck_assert_str_eq(rehearsal.guesses.at[1].text, "WRAP_PATHS");
	ck_assert_str_eq(rehearsal.leniencies.at[0].text, "WRAP_PATH");
	ck_assert_ptr_null(rehearsal.leniencies.at[0].leniency);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("rehearsal-stored");
	TCase *rows = tcase_create("rows");

	tcase_add_checked_fixture(rows, setup, teardown);
	tcase_add_test(rows, new_rows_store_identifiers);
	tcase_add_test(rows, an_old_row_is_shown_as_stored);
	tcase_add_test(rows, former_leniency_that_aws_accepts_is_omitted);
	tcase_add_test(rows, descriptions_from_earlier_releases_are_recognized);
	tcase_add_test(rows, old_and_new_rows_are_counted_together);
	tcase_add_test(rows, unknown_identifiers_are_shown_as_stored);
	suite_add_tcase(suite, rows);
	return unit_run(suite);
}
