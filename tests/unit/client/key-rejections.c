/*
 * Tests the requests that the client itself rejects, such as those during which an HSM becomes
 * unreachable. Each test also makes a similar request that succeeds.
 */
#include "base/guess.h"
#include "base/leniency.h"
#include "client/private.h"
#include "fault-fixture.h"
#include "localhsm/held-token.h"
#include "localhsm/hsm-user.h"
#include "localhsm/hsm.h"
#include "localhsm/key-numbers.h"
#include "localhsm/mfa.h"
#include "client-quorum-fixture.h"
#include "clone-fixture.h"
#include "judges.h"

static void setup_alice(void)
{
	guess_choose(GUESS_COUNT);
	leniency_set_judge(LENIENCY_NO_JUDGE);
	setup_clone();
	succeed(log_in_to(connection, "admin", ROLE_ADMIN));
	succeed(create("alice", ROLE_CRYPTO_USER, NULL));
	succeed(client_logout(connection, &err));
	succeed(log_in_to(connection, "alice", ROLE_CRYPTO_USER));
}

static void log_in_again(const char *name, enum user_role role)
{
	succeed(client_logout(connection, &err));
	succeed(log_in_to(connection, name, role));
}

/* Generates an AES key that can wrap, and returns its reference. */
static uint64_t generate_aes(bool is_session)
{
	struct attribute_value wrap = {.attribute = ATTR_WRAP, .text = "true", .flag = true};
	const struct attribute_list attributes = {&wrap, 1};
	const struct key_template template = {
	    .label = "aes", .attributes = &attributes, .session = is_session};
	struct key_view key;
	uint64_t reference;

	succeed(
	    key_generate(connection, SECRET_SPEC(KEY_AES, 32), &template, &key, NULL, NULL, &err));
	reference = key.reference;
	key_view_done(&key);
	return reference;
}

START_TEST(a_session_key_becomes_a_token_key_only_with_two_hsms)
{
	const struct attribute_value token = {
	    .attribute = ATTR_TOKEN, .text = "true", .flag = true};
	const uint64_t key = generate_aes(true);

	set_fault(second.hsm_id, true);
	refuse(key_set_attribute(connection, KEY_HANDLE(key), &token, NULL, &err),
	    ERR_KEY_AVAILABILITY, "at least 2 HSMs");
	set_fault(second.hsm_id, false);
	succeed(key_set_attribute(connection, KEY_HANDLE(key), &token, NULL, &err));
}
END_TEST

/* Creates an AES key, and calls interrupt() after the request is validated. */
static int create_interrupted(bool is_session, void (*interrupt)(void))
{
	const struct key_kind kind = {{KEY_AES, 16}, KEY_CLASS_SECRET, .is_complete = true};
	const struct key_template template = {.label = "aes", .session = is_session};
	struct secret material = SECRET_INIT;
	struct key_object key;
	struct key_view view;
	int rc;

	ck_assert_int_eq(secret_set_text(&material, "0123456789abcdef"), 0);
	succeed(make_prepare(connection, KEY_GENERATED, &kind, &template, &key, &err));
	interrupt();
	rc = make_finish(connection, &key, &material, NULL, NULL, &view, &err);
	if (rc == 0)
		key_view_done(&view);
	secret_done(&material);
	key_object_done(&key);
	return rc;
}

static void lose_second_hsm(void)
{
	fault(second.hsm_id, true);
}

static void log_out(void)
{
	succeed(client_logout(connection, &err));
}

START_TEST(a_new_token_key_needs_two_hsms_until_it_is_stored)
{
	refuse(create_interrupted(false, lose_second_hsm), ERR_KEY_AVAILABILITY, "at least 2 HSMs");
	set_fault(second.hsm_id, false);
	succeed(create_interrupted(true, lose_second_hsm));
}
END_TEST

START_TEST(a_new_session_key_needs_a_login_until_it_is_stored)
{
	succeed(create_interrupted(true, connect_both));
	refuse(create_interrupted(true, log_out), ERR_USER_REQUIRED, "");
}
END_TEST

START_TEST(a_random_reference_that_is_in_use_is_skipped)
{
	const uint64_t seed = machine.seed;
	const uint64_t key = generate_aes(false);

	machine.seed = seed;
	ck_assert_uint_ne(generate_aes(false), key);
	ck_assert_uint_eq(count_keys("attr.label=aes"), 2);
}
END_TEST

START_TEST(a_consecutive_reference_that_is_in_use_is_skipped)
{
	uint64_t key = 0;

	succeed(estate_set(estate, "logs", "changes", &err));
	connect_both();
	/* A failed request is retried, which would hide a single collision. */
	for (size_t i = 0; i < 5; i++)
		key = generate_aes(true);
	ck_assert_uint_ne(key & HANDLE_COUNTED, 0);
	connection->handles -= 5;
	ck_assert_uint_eq(generate_aes(true), key + 1);
}
END_TEST

START_TEST(a_key_pair_needs_a_template_for_the_public_key)
{
	const struct key_template template = {.label = "pair"};
	struct key_view key;

	refuse(
	    key_generate(connection, EC_SPEC(CURVE_SECP256R1), &template, &key, NULL, NULL, &err),
	    ERR_KEY_TYPE_MISMATCH, "come in pairs");
	succeed(make_pair("pair", CURVE_SECP256R1, false));
}
END_TEST

START_TEST(an_ed25519_key_cannot_be_imported_in_plaintext)
{
	static const unsigned char scalar[32] = {1};
	const struct key_template template = {.label = "imported"};
	struct key_numbers numbers = {.value = {scalar, sizeof(scalar)}, .curve = CURVE_ED25519};
	struct key_view key;

	refuse(key_create(connection, &template, KEY_EC, KEY_CLASS_PRIVATE, &numbers, &key, &err),
	    ERR_KEY_TYPE_MISMATCH, "cannot be imported in plaintext");
	numbers.curve = CURVE_SECP256R1;
	succeed(key_create(connection, &template, KEY_EC, KEY_CLASS_PRIVATE, &numbers, &key, &err));
	key_view_done(&key);
}
END_TEST

START_TEST(an_ml_dsa_key_cannot_be_imported_in_plaintext)
{
	static const unsigned char seed[32] = {1};
	const struct key_template template = {.label = "imported"};
	const struct key_numbers numbers = {.value = {seed, sizeof(seed)}};
	struct key_view key;

	refuse(
	    key_create(connection, &template, KEY_ML_DSA, KEY_CLASS_PRIVATE, &numbers, &key, &err),
	    ERR_KEY_TYPE_MISMATCH, "cannot be imported in plaintext");
	succeed(key_create(connection, &template, KEY_AES, KEY_CLASS_SECRET, &numbers, &key, &err));
	key_view_done(&key);
}
END_TEST

/* Imports the same RSA public key each time, and declares it to have the given type. */
static int import_public_key(enum key_type type)
{
	const struct key_template template = {.label = "imported"};
	struct bytes spki = public_key(ALICE_KEY);
	const struct key_numbers numbers = {.encoded = {spki.data, spki.len}};
	struct key_view key;
	int rc = key_create(connection, &template, type, KEY_CLASS_PUBLIC, &numbers, &key, &err);

	if (rc == 0)
		key_view_done(&key);
	bytes_done(&spki);
	return rc;
}

START_TEST(an_imported_public_key_must_have_the_declared_type)
{
	refuse(import_public_key(KEY_EC), ERR_KEY_NUMBERS, "a different key type");
	succeed(import_public_key(KEY_RSA));
}
END_TEST

static int export_public_key(const char *word)
{
	struct key_filter filter = filter_of(word);
	struct bytes pem = BYTES_INIT;
	int rc = key_export_public_pem(connection, &filter, &pem, &err);

	key_filter_done(&filter);
	bytes_done(&pem);
	return rc;
}

/* Each statement removes one key of the pair from one HSM. */
static const char *const removals[] = {
    "DELETE FROM key WHERE number = (SELECT number FROM key ORDER BY handle LIMIT 1)",
    "DELETE FROM key WHERE number = (SELECT number FROM key ORDER BY handle DESC LIMIT 1)",
};

START_TEST(exporting_from_a_pair_needs_both_keys_on_two_hsms)
{
	succeed(make_pair("partial", CURVE_SECP256R1, false));
	run_sql(removals[_i]);
	refuse(export_public_key("attr.label=partial"), ERR_KEY_AVAILABILITY, "at least 2 HSMs");
	succeed(make_pair("complete", CURVE_SECP256R1, false));
	succeed(export_public_key("attr.label=complete"));
}
END_TEST

START_TEST(exporting_from_two_keys_needs_them_to_be_a_pair)
{
	const struct attribute_value label = {.attribute = ATTR_LABEL, .text = "mixed"};
	const char *const words[][2] = {{"attr.label=one", "attr.class=public-key"},
	    {"attr.label=two", "attr.class=private-key"}};

	succeed(make_pair("one", CURVE_SECP256R1, false));
	succeed(make_pair("two", CURVE_SECP256R1, false));
	succeed(export_public_key("attr.label=one"));
	for (size_t i = 0; i < ARRAY_LENGTH(words); i++) {
		struct key_filter filter = KEY_FILTER_INIT;

		succeed(key_filter_parse(words[i], 2, &filter, &err));
		succeed(key_set_attribute(connection, &filter, &label, NULL, &err));
		key_filter_done(&filter);
	}
	refuse(export_public_key("attr.label=mixed"), ERR_KEY_NOT_SINGLE, "matched 2 keys");
}
END_TEST

/* Receives a wrapped key, and makes the HSM in 'context' unreachable. */
static int lose_hsm(void *context, const struct wrapped_key *wrapped, struct error *unused)
{
	(void)unused;
	ck_assert_uint_gt(wrapped->data.len, 0);
	fault(context, true);
	return 0;
}

static int wrap_and_lose(uint64_t key, struct hsm_view *hsm)
{
	const struct wrap_parameters parameters = {.mechanism = WRAP_AES_ZERO_PAD};
	const struct wrap_keeper keeper = {lose_hsm, hsm->hsm_id};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	int rc = key_wrap(connection, &parameters, KEY_HANDLE(key), KEY_HANDLE(key), NULL, &keeper,
	    &wrapped, &err);

	wrapped_key_done(&wrapped);
	return rc;
}

START_TEST(wrapping_fails_if_the_hsm_cannot_record_it)
{
	const uint64_t key = generate_aes(true);

	succeed(wrap_and_lose(key, &second));
	set_fault(second.hsm_id, false);
	refuse(wrap_and_lose(key, &first), ERR_HSM_DISCONNECTED, "disconnected");
}
END_TEST

START_TEST(deleting_a_session_key_fails_if_its_hsm_is_lost)
{
	uint64_t key = generate_aes(true);

	succeed(key_end_session_keys(connection, &key, 1, &err));
	key = generate_aes(true);
	fault(first.hsm_id, true);
	refuse(
	    key_end_session_keys(connection, &key, 1, &err), ERR_KEY_NOT_SINGLE, "matched 0 keys");
}
END_TEST

START_TEST(replicating_a_key_needs_two_hsms_in_the_source)
{
	const uint64_t key = generate_aes(false);
	struct key_view copy;

	succeed(log_in_to(destination, "admin", ROLE_ADMIN));
	succeed(user_create(destination, "alice", ROLE_CRYPTO_USER, &password, NULL, &err));
	set_fault(second.hsm_id, true);
	refuse(key_replicate(connection, destination, KEY_HANDLE(key), &copy, &err),
	    ERR_KEY_AVAILABILITY, "at least 2 HSMs");
	set_fault(second.hsm_id, false);
	succeed(key_replicate(connection, destination, KEY_HANDLE(key), &copy, &err));
	key_view_done(&copy);
}
END_TEST

START_TEST(a_user_who_differs_between_hsms_is_not_replicated)
{
	struct user_view copy;

	succeed(log_in_to(destination, "admin", ROLE_ADMIN));
	log_in_again("admin", ROLE_ADMIN);
	succeed(create("bob", ROLE_CRYPTO_USER, NULL));
	log_in_again("alice", ROLE_CRYPTO_USER);
	set_fault(second.hsm_id, true);
	succeed(register_key(ALICE_KEY));
	set_fault(second.hsm_id, false);
	log_in_again("admin", ROLE_ADMIN);
	refuse(user_replicate(connection, destination, "alice", ROLE_CRYPTO_USER, &copy, &err),
	    ERR_USER_INCONSISTENT, "inconsistent");
	succeed(user_replicate(connection, destination, "bob", ROLE_CRYPTO_USER, &copy, &err));
}
END_TEST

START_TEST(a_login_that_the_hsm_has_dropped_is_not_used)
{
	const int64_t login = connection->links[0].session.login;

	connect_both();
	ck_assert_int_eq(connection->links[0].session.login, login);
	generate_aes(true);
	run_sql("DELETE FROM login");
	connect_both();
	ck_assert_ptr_null(session_keys_next(
	    &connection->links[0].session.keys, &(const struct key_query){0}, NULL));
}
END_TEST

START_TEST(mfa_needs_a_signature_only_for_each_hsm_that_sent_a_challenge)
{
	log_out();
	set_fault(second.hsm_id, true);
	succeed(mfa_ask(connection, path_of("signed"), &err));
	sign_token("signed", ALICE_KEY);
	set_fault(second.hsm_id, false);
	succeed(
	    mfa_login(connection, "alice", ROLE_CRYPTO_USER, &password, path_of("signed"), &err));

	log_out();
	succeed(mfa_ask(connection, path_of("unsigned"), &err));
	refuse(mfa_login(connection, "alice", ROLE_CRYPTO_USER, &password, path_of("signed"), &err),
	    ERR_QUORUM_NO_SIGNATURES, "No token signatures");
}
END_TEST

START_TEST(a_certificate_that_the_cluster_lacks_cannot_be_read)
{
	struct store *store = estate_store(estate);
	struct bytes pem = BYTES_INIT;
	struct cluster_row row;
	bool found = false;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_cluster_get(store, first.cluster_id, &row, &found, &err));
	free(row.hsm_certificate);
	row.hsm_certificate = NULL;
	succeed(store_cluster_put(store, &row, &err));
	succeed(store_commit(store, &err));
	cluster_row_done(&row);
	refuse(hsm_get_certificate(connection, HSM_CLUSTER_BY_MANUFACTURER, &pem, &err),
	    ERR_CERTIFICATE_INVALID, "The HSM has no such certificate");
	succeed(hsm_get_certificate(connection, HSM_CLUSTER_BY_CUSTOMER, &pem, &err));
	bytes_done(&pem);
}
END_TEST

static void delete_second_hsm(void)
{
	succeed(delete_hsm(first.cluster_id, second.hsm_id));
}

static void delete_both_hsms(void)
{
	delete_second_hsm();
	succeed(delete_hsm(first.cluster_id, first.hsm_id));
}

START_TEST(a_request_logs_in_to_the_hsm_that_replaced_all_others)
{
	log_in_again("admin", ROLE_ADMIN);
	create_hsm(first.cluster_id, "us-east-1a");
	delete_both_hsms();
	succeed(create("bob", ROLE_CRYPTO_USER, NULL));
}
END_TEST

START_TEST(the_quorum_service_needs_a_quorum_before_it_has_tokens)
{
	log_in_again("admin", ROLE_ADMIN);
	refuse(generate(QUORUM_QUORUM, "token"), ERR_QUORUM_OFF, "");
	succeed(generate(QUORUM_USER, "token"));
}
END_TEST

static void remove_one_copy(void)
{
	run_sql(removals[0]);
}

/*
 * Ways in which a key can be left on a single HSM. AWS's behavior is known only for the first row.
 * The result of the other rows depends on the guess AVAILABILITY_AT_FIRST_USE.
 */
static const struct {
	void (*lose_copy)(void);
	enum client_library library;
	bool is_measured;
} losses[] = {
    {delete_second_hsm, LIBRARY_JCE, true},
    {delete_second_hsm, LIBRARY_PKCS11, false},
    {lose_second_hsm, LIBRARY_JCE, false},
    {remove_one_copy, LIBRARY_JCE, false},
};

static int wrap_with_itself(uint64_t key)
{
	const struct wrap_parameters parameters = {.mechanism = WRAP_AES_ZERO_PAD};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	int rc = key_wrap(
	    connection, &parameters, KEY_HANDLE(key), KEY_HANDLE(key), NULL, NULL, &wrapped, &err);

	wrapped_key_done(&wrapped);
	return rc;
}

START_TEST(a_library_can_keep_using_a_key_that_is_left_on_one_hsm)
{
	const uint64_t key = generate_aes(false);

	client_set_library(client, losses[_i].library);
	succeed(wrap_with_itself(key));
	losses[_i].lose_copy();
	succeed(wrap_with_itself(key));
	choose_alternative(GUESS_AVAILABILITY_AT_FIRST_USE);
	if (losses[_i].is_measured)
		succeed(wrap_with_itself(key));
	else
		refuse(wrap_with_itself(key), ERR_KEY_AVAILABILITY, "at least 2 HSMs");
}
END_TEST

/* The source is the JCE sample KeyCacheExampleRunner, which says nothing about other libraries. */
START_TEST(only_java_can_use_a_key_that_it_looked_up_before_an_outage)
{
	const enum client_library library = (enum client_library)_i;
	const uint64_t key = generate_aes(false);
	uint64_t *handles = NULL;
	size_t count = 0;

	client_set_library(client, library);
	succeed(key_find(connection, KEY_HANDLE(key), &handles, &count, &err));
	free(handles);
	lose_second_hsm();
	if (library == LIBRARY_JCE)
		succeed(wrap_with_itself(key));
	else
		refuse(wrap_with_itself(key), ERR_KEY_AVAILABILITY, "at least 2 HSMs");
}
END_TEST

START_TEST(a_lookup_does_not_exempt_a_key_that_it_found_on_one_hsm)
{
	const uint64_t key = generate_aes(false);
	uint64_t *handles = NULL;
	size_t count = 0;

	client_set_library(client, LIBRARY_JCE);
	remove_one_copy();
	succeed(key_find(connection, KEY_HANDLE(key), &handles, &count, &err));
	free(handles);
	ck_assert_uint_eq(count, 1);
	refuse(wrap_with_itself(key), ERR_KEY_AVAILABILITY, "at least 2 HSMs");
}
END_TEST

static void fail_while_connecting(void)
{
	struct connection *unused = NULL;

	fault(first.hsm_id, true);
	fault(second.hsm_id, true);
	refuse(client_connect(client, first.cluster_id, &unused, &err), ERR_HSM_DISCONNECTED, "");
	run_sql("DELETE FROM fault");
}

static void fail_while_idle(void)
{
	size_t count = 0;

	succeed(estate_fault_set(estate, first.hsm_id, FAULT_UNREACHABLE, &err));
	succeed(estate_fault_set(estate, second.hsm_id, FAULT_UNREACHABLE, &err));
	succeed(estate_fault_clear(estate, first.hsm_id, FAULT_UNREACHABLE, &count, &err));
}

static void replace_hsms_after_deleting_all(void)
{
	delete_both_hsms();
	create_hsm(first.cluster_id, "us-east-1a");
}

static void (*const outages[])(void) = {
    fail_while_connecting, fail_while_idle, replace_hsms_after_deleting_all};

static enum user_role role_after(void (*outage)(void))
{
	outage();
	connect_both();
	return connection_role(connection);
}

START_TEST(an_outage_ends_the_login_of_the_pkcs11_library)
{
	client_set_library(client, LIBRARY_PKCS11);
	ck_assert_int_eq(role_after(outages[_i]), ROLE_NONE);
}
END_TEST

START_TEST(under_the_alternative_only_the_pkcs11_library_logs_in_again)
{
	const bool is_pkcs11 = _i % 2;

	choose_alternative(GUESS_PKCS11_LOGIN_AFTER_OUTAGE);
	client_set_library(client, is_pkcs11 ? LIBRARY_PKCS11 : LIBRARY_JCE);
	ck_assert_int_eq(role_after(outages[_i / 2]), is_pkcs11 ? ROLE_CRYPTO_USER : ROLE_NONE);
}
END_TEST

START_TEST(a_partly_created_user_is_removed_only_under_the_alternative)
{
	log_in_again("admin", ROLE_ADMIN);
	succeed(estate_fault_set(estate, second.hsm_id, FAULT_REFUSES, &err));
	succeed(connection_request(connection, &err));
	refuse(create("bob", ROLE_CRYPTO_USER, NULL), ERR_HSM_REFUSED, "");
	ck_assert(has_user(first.eni_ip, "bob"));
	choose_alternative(GUESS_PARTIAL_CHANGE);
	refuse(create("carol", ROLE_CRYPTO_USER, NULL), ERR_HSM_REFUSED, "");
	ck_assert(!has_user(first.eni_ip, "carol"));
}
END_TEST

START_TEST(two_copies_of_a_public_key_are_not_a_pair)
{
	succeed(import_public_key(KEY_RSA));
	succeed(export_public_key("attr.label=imported"));
	succeed(import_public_key(KEY_RSA));
	refuse(export_public_key("attr.label=imported"), ERR_KEY_NOT_SINGLE, "matched 2 keys");
}
END_TEST

START_TEST(strict_mode_does_not_export_from_a_pair)
{
	succeed(make_pair("pair", CURVE_SECP256R1, false));
	succeed(export_public_key("attr.label=pair"));
	forbid(LENIENCY_PAIR_FILTER);
	refuse(export_public_key("attr.label=pair"), ERR_KEY_NOT_SINGLE, "matched 2 keys");
}
END_TEST

static int copy_user(const char *name)
{
	struct hsm_user user;

	succeed(hsm_user_by_name(connection, name, &user, &err));
	return hsm_user_copy(connection, destination, user.id, &err);
}

START_TEST(a_user_is_not_copied_if_the_name_has_another_id_in_the_destination)
{
	log_in_again("admin", ROLE_ADMIN);
	succeed(create("bob", ROLE_CRYPTO_USER, NULL));
	succeed(create("carol", ROLE_CRYPTO_USER, NULL));
	succeed(log_in_to(destination, "admin", ROLE_ADMIN));
	/* In the destination, bob gets the ID that alice has in the source. */
	succeed(user_create(destination, "bob", ROLE_CRYPTO_USER, &password, NULL, &err));
	refuse(copy_user("bob"), ERR_USER_ID_TAKEN, "");
	succeed(copy_user("carol"));
}
END_TEST

START_TEST(under_the_alternative_a_user_with_two_passwords_is_not_replicated)
{
	struct secret other = SECRET_INIT;
	struct user_view copy;

	log_in_again("admin", ROLE_ADMIN);
	succeed(log_in_to(destination, "admin", ROLE_ADMIN));
	set_fault(second.hsm_id, true);
	succeed(create("bob", ROLE_CRYPTO_USER, NULL));
	fault(second.hsm_id, false);
	set_fault(first.hsm_id, true);
	succeed(log_in_to(connection, "admin", ROLE_ADMIN));
	ck_assert_int_eq(secret_set_text(&other, "0therPassw0rd!"), 0);
	succeed(user_create(connection, "bob", ROLE_CRYPTO_USER, &other, NULL, &err));
	secret_done(&other);
	set_fault(first.hsm_id, false);
	log_in_again("admin", ROLE_ADMIN);
	choose_alternative(GUESS_REPLICATE_FIRST_PASSWORD);
	refuse(user_replicate(connection, destination, "bob", ROLE_CRYPTO_USER, &copy, &err),
	    ERR_USER_INCONSISTENT, "inconsistent");
	guess_choose(GUESS_COUNT);
	succeed(user_replicate(connection, destination, "bob", ROLE_CRYPTO_USER, &copy, &err));
}
END_TEST

START_TEST(a_new_key_must_reach_the_minimum_number_of_hsms)
{
	struct key_view key;

	succeed(estate_fault_set(estate, second.hsm_id, FAULT_REFUSES, &err));
	succeed(connection_request(connection, &err));
	connection->minimum_hsms = 2;
	refuse(make_aes("aes", &key), ERR_TOO_FEW_HSMS, "");
	ck_assert_uint_eq(count_keys("attr.label=aes"), 0);
	connection->minimum_hsms = 1;
	succeed(make_aes("aes", &key));
	key_view_done(&key);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-key-rejections");
	TCase *tests = tcase_create("tests");

	add_fixtures(tests, prepare_clones, setup_alice);
	tcase_add_test(tests, a_session_key_becomes_a_token_key_only_with_two_hsms);
	tcase_add_test(tests, a_new_token_key_needs_two_hsms_until_it_is_stored);
	tcase_add_test(tests, a_new_session_key_needs_a_login_until_it_is_stored);
	tcase_add_test(tests, a_random_reference_that_is_in_use_is_skipped);
	tcase_add_test(tests, a_consecutive_reference_that_is_in_use_is_skipped);
	tcase_add_test(tests, a_key_pair_needs_a_template_for_the_public_key);
	tcase_add_test(tests, an_ed25519_key_cannot_be_imported_in_plaintext);
	tcase_add_test(tests, an_ml_dsa_key_cannot_be_imported_in_plaintext);
	tcase_add_test(tests, an_imported_public_key_must_have_the_declared_type);
	tcase_add_loop_test(
	    tests, exporting_from_a_pair_needs_both_keys_on_two_hsms, 0, ARRAY_LENGTH(removals));
	tcase_add_test(tests, exporting_from_two_keys_needs_them_to_be_a_pair);
	tcase_add_test(tests, wrapping_fails_if_the_hsm_cannot_record_it);
	tcase_add_test(tests, deleting_a_session_key_fails_if_its_hsm_is_lost);
	tcase_add_test(tests, replicating_a_key_needs_two_hsms_in_the_source);
	tcase_add_test(tests, a_user_who_differs_between_hsms_is_not_replicated);
	tcase_add_test(tests, a_login_that_the_hsm_has_dropped_is_not_used);
	tcase_add_test(tests, mfa_needs_a_signature_only_for_each_hsm_that_sent_a_challenge);
	tcase_add_test(tests, a_certificate_that_the_cluster_lacks_cannot_be_read);
	tcase_add_test(tests, a_request_logs_in_to_the_hsm_that_replaced_all_others);
	tcase_add_test(tests, the_quorum_service_needs_a_quorum_before_it_has_tokens);
	tcase_add_loop_test(
	    tests, a_library_can_keep_using_a_key_that_is_left_on_one_hsm, 0, ARRAY_LENGTH(losses));
	tcase_add_loop_test(tests, only_java_can_use_a_key_that_it_looked_up_before_an_outage,
	    LIBRARY_NONE, LIBRARY_OPENSSL + 1);
	tcase_add_test(tests, a_lookup_does_not_exempt_a_key_that_it_found_on_one_hsm);
	tcase_add_loop_test(
	    tests, an_outage_ends_the_login_of_the_pkcs11_library, 0, ARRAY_LENGTH(outages));
	tcase_add_loop_test(tests, under_the_alternative_only_the_pkcs11_library_logs_in_again, 0,
	    2 * ARRAY_LENGTH(outages));
	tcase_add_test(tests, a_partly_created_user_is_removed_only_under_the_alternative);
	tcase_add_test(tests, two_copies_of_a_public_key_are_not_a_pair);
	tcase_add_test(tests, strict_mode_does_not_export_from_a_pair);
	tcase_add_test(tests, a_user_is_not_copied_if_the_name_has_another_id_in_the_destination);
	tcase_add_test(tests, under_the_alternative_a_user_with_two_passwords_is_not_replicated);
	tcase_add_test(tests, a_new_key_must_reach_the_minimum_number_of_hsms);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
