/*
 * Tests logins on which the HSMs disagree, and logins during which someone else changes the user or
 * the cluster.
 *
 * A login hashes the password, picks a random HSM to ask first, and then starts its transaction.
 * These tests replace the random number callback to select that HSM, and to make their changes
 * between the hashing and the transaction.
 */
#include "client/private.h"
#include "partition/private.h"
#include "client-fixture.h"
#include "judges.h"

/* The number of times that the client tries a login before it reports ERR_LOGIN_STALE. */
#define ATTEMPTS 3

static void (*interference)(void);
static unsigned interferences, attempts;

static int start_with_first_hsm(void *context, void *data, size_t len)
{
	if (len != sizeof(uint32_t))
		return fixed_random(context, data, len);
	if (attempts++ < interferences)
		interference();
	memset(data, 0, len);
	return 0;
}

/* Logs in as alice, and calls 'interfere' during each of the first 'times' attempts. */
static int log_in_during(void (*interfere)(void), unsigned times)
{
	int rc;

	look();
	interference = interfere;
	interferences = times;
	attempts = 0;
	ports.random = start_with_first_hsm;
	rc = client_login(connection, "alice", ROLE_CRYPTO_USER, &password, &err);
	ports.random = fixed_random;
	return rc;
}

static int log_in_undisturbed(void)
{
	return log_in_during(NULL, 0);
}

/* Sets alice's password, with a new salt, and her number of failed logins on one HSM. */
static void set_alice(size_t index, const char *text, unsigned failures)
{
	const struct hsm_link *link = &connection->links[index];
	struct store *store = estate_store(estate);
	struct password_verifier verifier;
	struct secret secret = SECRET_INIT;
	struct user_row user;
	bool found = false;

	ck_assert_int_eq(secret_set_text(&secret, text), 0);
	succeed(client_verifier(client, &secret, &verifier, &err));
	secret_done(&secret);
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_user_get(store, link->hsm.partition, "alice", &user, &found, &err));
	ck_assert(found);
	succeed(partition_verifier_seal(&link->partition, &verifier, &user.verifier, &err));
	user.failures = failures;
	succeed(store_user_update(store, link->hsm.partition, &user, &err));
	succeed(store_commit(store, &err));
}

static void lock_on_first(void)
{
	set_alice(0, "Passw0rd!", 100);
}

static void reset_on_second(void)
{
	set_alice(1, "Passw0rd!", 0);
}

static void change_on_first(void)
{
	set_alice(0, "another password", 0);
}

/* Edits alice's row on the last HSM without updating its MAC. */
static void damage_on_last(void)
{
	char sql[128];

	(void)snprintf(sql, sizeof(sql),
	    "UPDATE user SET failures = 1 WHERE name = 'alice' AND partition = %lld",
	    (long long)connection->links[connection->n_links - 1].hsm.partition);
	run_sql(sql);
}

static void reset_and_finally_damage(void)
{
	reset_on_second();
	if (attempts == ATTEMPTS)
		damage_on_last();
}

/* Makes the reachable HSM unreachable, and the other one reachable. */
static void swap_hsms(void)
{
	fault(first.hsm_id, attempts % 2 == 1);
	fault(second.hsm_id, attempts % 2 == 0);
}

/* Asserts that the client and the HSMs both know of 'expected' sessions of alice. */
static void expect_sessions(size_t expected)
{
	struct store *store = estate_store(estate);
	size_t in_client = 0, on_hsms = 0;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];
		bool is_logged_in = false;

		succeed(
		    store_login_alive(store, link->hsm.partition, "alice", &is_logged_in, &err));
		on_hsms += is_logged_in;
		in_client += link->session.role != ROLE_NONE;
	}
	store_rollback(store);
	ck_assert_uint_eq(in_client, expected);
	ck_assert_uint_eq(on_hsms, expected);
}

static void setup_alice(void)
{
	setup();
	make_alice();
	succeed(client_logout(connection, &err));
}

START_TEST(a_login_is_retried_after_a_password_reset)
{
	succeed(log_in_during(reset_on_second, ATTEMPTS - 1));
	ck_assert_uint_eq(attempts, ATTEMPTS);
	expect_sessions(2);
}
END_TEST

START_TEST(a_login_that_stays_stale_leaves_no_session)
{
	refuse(log_in_during(reset_on_second, ATTEMPTS), ERR_LOGIN_STALE, "Try again");
	ck_assert_int_eq(connection_role(connection), ROLE_NONE);
	expect_sessions(0);
}
END_TEST

START_TEST(a_password_that_was_just_replaced_is_rejected)
{
	refuse(log_in_during(change_on_first, 1), ERR_CREDENTIALS, "Incorrect authentication");
	expect_sessions(0);
}
END_TEST

START_TEST(a_login_is_stale_on_an_hsm_that_just_became_reachable)
{
	fault(second.hsm_id, true);
	refuse(log_in_during(swap_hsms, ATTEMPTS), ERR_LOGIN_STALE, "Try again");
	expect_sessions(0);
}
END_TEST

START_TEST(a_damaged_user_on_one_hsm_undoes_the_login_on_the_others)
{
	refuse(log_in_during(damage_on_last, 1), ERR_ESTATE_ALTERED, "");
	expect_sessions(0);
}
END_TEST

/* The third HSM would report its damaged row if it received the login. */
START_TEST(a_stale_login_is_not_sent_to_the_remaining_hsms)
{
	create_hsm(first.cluster_id, "us-east-1a");
	refuse(log_in_during(reset_and_finally_damage, ATTEMPTS), ERR_LOGIN_STALE, "Try again");
}
END_TEST

START_TEST(a_stale_login_takes_precedence_over_a_lock)
{
	lock_on_first();
	refuse(log_in_during(reset_on_second, ATTEMPTS), ERR_LOGIN_STALE, "Try again");
}
END_TEST

START_TEST(a_lock_takes_precedence_over_a_later_wrong_password)
{
	lock_on_first();
	set_alice(1, "another password", 0);
	refuse(log_in_undisturbed(), ERR_USER_LOCKED, "Incorrect authentication");
}
END_TEST

START_TEST(a_lock_on_one_hsm_rejects_the_login_unless_the_guess_is_wrong)
{
	lock_on_first();
	refuse(log_in_undisturbed(), ERR_USER_LOCKED, "Incorrect authentication");
	expect_sessions(0);
	choose_alternative(GUESS_PARTIAL_LOCK);
	succeed(log_in_undisturbed());
	expect_sessions(1);
}
END_TEST

START_TEST(only_the_first_hsm_can_end_a_login_for_a_wrong_password)
{
	create_hsm(first.cluster_id, "us-east-1a");
	look();
	set_alice(1, "another password", 0);
	succeed(log_in_undisturbed());
	expect_sessions(2);
	succeed(client_logout(connection, &err));
	change_on_first();
	refuse(log_in_undisturbed(), ERR_CREDENTIALS, "Incorrect authentication");
	expect_sessions(0);
}
END_TEST

/* Stores a copy of alice under a name that isn't normalized, as 0.9.0 did in a Turkish locale. */
static void copy_alice_as(const char *name)
{
	struct store *store = estate_store(estate);

	look();
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	for (size_t i = 0; i < connection->n_links; i++) {
		const int64_t partition = connection->links[i].hsm.partition;
		struct user_row user;
		bool found = false;

		succeed(store_user_get(store, partition, "alice", &user, &found, &err));
		(void)snprintf(user.name, sizeof(user.name), "%s", name);
		succeed(store_user_add(store, partition, &user, &err));
	}
	succeed(store_commit(store, &err));
}

static void expect_login_as(const char *typed, const char *stored)
{
	succeed(client_login(connection, typed, ROLE_CRYPTO_USER, &password, &err));
	ck_assert_str_eq(connection_username(connection), stored);
	succeed(client_logout(connection, &err));
}

START_TEST(a_user_who_was_stored_in_a_turkish_locale_still_works)
{
	copy_alice_as("cI_user");
	copy_alice_as("alIce");
	expect_login_as("CI_user", "cI_user");
	expect_login_as("ci_user", "cI_user");
	expect_login_as("ALICE", "alIce");
	expect_login_as("Alice", "alice");

	log_in("admin", ROLE_ADMIN);
	refuse(user_create(connection, "ci_user", ROLE_CRYPTO_USER, &password, NULL, &err),
	    ERR_USER_EXISTS, "exists");
	succeed(user_delete(connection, "alIce", ROLE_CRYPTO_USER, NULL, &err));
	succeed(client_logout(connection, &err));
	expect_login_as("ALICE", "alice");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-user-login");
	TCase *tests = tcase_create("tests");

	add_fixtures(tests, prepare, setup_alice);
	tcase_add_test(tests, a_login_is_retried_after_a_password_reset);
	tcase_add_test(tests, a_login_that_stays_stale_leaves_no_session);
	tcase_add_test(tests, a_password_that_was_just_replaced_is_rejected);
	tcase_add_test(tests, a_login_is_stale_on_an_hsm_that_just_became_reachable);
	tcase_add_test(tests, a_damaged_user_on_one_hsm_undoes_the_login_on_the_others);
	tcase_add_test(tests, a_stale_login_is_not_sent_to_the_remaining_hsms);
	tcase_add_test(tests, a_stale_login_takes_precedence_over_a_lock);
	tcase_add_test(tests, a_lock_takes_precedence_over_a_later_wrong_password);
	tcase_add_test(tests, a_lock_on_one_hsm_rejects_the_login_unless_the_guess_is_wrong);
	tcase_add_test(tests, only_the_first_hsm_can_end_a_login_for_a_wrong_password);
	tcase_add_test(tests, a_user_who_was_stored_in_a_turkish_locale_still_works);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
