/*
 * Tests how the journal records that a command relied on a guess or a leniency. New rows store an
 * identifier. Rows from earlier releases store a description, and must still be readable.
 */
#include "base/guess.h"
#include "base/leniency.h"
#include "estate-fixture.h"
#include "lab/rehearsal.h"
#include "store/rows/journal.h"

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
	read_rehearsal(3, 2);
	ck_assert_str_eq(rehearsal.journal.commands[0].guesses,
	    "WRAP_PATH\nlenient: DES3_IN_FIPS\nlenient: SESSION_EXIT");
	ck_assert_str_eq(rehearsal.guesses.at[0].text, guess_text(GUESS_WRAP_PATH));
	(void)snprintf(doubt, sizeof(doubt), "%s %s", leniency_of(LENIENCY_SESSION_EXIT)->what,
	    leniency_of(LENIENCY_SESSION_EXIT)->aws);
	ck_assert_str_eq(rehearsal.guesses.at[2].text, doubt);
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
	ck_assert_ptr_null(rehearsal.leniencies.at[0].leniency);
}
END_TEST

START_TEST(former_leniency_that_aws_accepts_is_omitted)
{
	add_old_row("lenient: CKA_SENSITIVE in the template of C_DeriveKey");
	add_old_row("lenient: PKCS11_DERIVED_SENSITIVE\nlenient: HEX_FORM");
	read_rehearsal(1, 1);
	ck_assert_ptr_eq(rehearsal.leniencies.at[0].leniency, leniency_of(LENIENCY_HEX_FORM));
}
END_TEST

START_TEST(a_deleted_leniency_is_listed_in_a_sentence)
{
	add_old_row("lenient: NEW_HSM1");
	add_old_row("lenient: NEW_HSM1\nlenient: KMS_CONTEXT");
	read_rehearsal(0, 2);
	ck_assert_str_eq(rehearsal.leniencies.at[0].text,
	    "Another version of localhsm accepted a request that AWS rejects or might reject, and "
	    "recorded it as NEW_HSM1.");
	ck_assert_uint_eq(rehearsal.leniencies.at[0].count, 2);
	ck_assert_ptr_nonnull(strstr(rehearsal.leniencies.at[1].text, "KMS_CONTEXT."));
}
END_TEST

START_TEST(unknown_identifiers_are_listed_in_a_sentence)
{
	add_old_row("WRAP\nWRAP_PATHS\nlenient: WRAP_PATH");
	read_rehearsal(2, 1);
	ck_assert_str_eq(rehearsal.guesses.at[0].text,
	    "Another version of localhsm relied on a guess about AWS, and recorded it as WRAP.");
	ck_assert_ptr_nonnull(strstr(rehearsal.guesses.at[1].text, "as WRAP_PATHS."));
	ck_assert_ptr_nonnull(strstr(rehearsal.leniencies.at[0].text, "as WRAP_PATH."));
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
	tcase_add_test(rows, a_deleted_leniency_is_listed_in_a_sentence);
	tcase_add_test(rows, unknown_identifiers_are_listed_in_a_sentence);
	suite_add_tcase(suite, rows);
	return unit_run(suite);
}
