/*
 * Tests which of a cluster's inconsistent HSMs a new HSM is a copy of, and which keys it then
 * receives by synchronization.
 */
#include "localhsm/mtls.h"
#include "client-quorum-fixture.h"
#include "mtls-certificates.h"

/* The test certificates are valid for 100 years from 2026, so the tests set the clock to 2030. */
#define IN_2030 (INT64_C(1893456000) * SECOND)

static void setup_all(void)
{
	setup_people();
	machine.now = IN_2030;
	succeed(config_set_option_flag(config, 0, "disable_key_availability_check", true, &err));
}

/*
 * Makes 'hsm' the only unreachable HSM. If 'hsm' is NULL, both HSMs become reachable. The clock
 * advances, because audit events that have the same time belong to one request.
 */
static void lose(const struct hsm_view *hsm)
{
	machine.now++;
	fault(first.hsm_id, false);
	fault(second.hsm_id, false);
	look();
	if (!hsm)
		return;
	fault(hsm->hsm_id, true);
	look();
}

static struct partition open_hsm(const char *ip)
{
	struct store *store = estate_store(estate);
	struct partition partition;
	struct hsm_row hsm;
	bool found;

	succeed(store_begin_read(store, &err));
	succeed(store_hsm_by_ip(store, ip, &hsm, &found, &err));
	ck_assert(found);
	succeed(partition_open(store, hsm.partition, &partition, &err));
	store_end_read(store);
	return partition;
}

static struct user_row user_on(const char *ip, const char *name)
{
	struct partition partition = open_hsm(ip);
	struct user_row row;
	bool found;

	succeed(store_begin_read(partition.store, &err));
	succeed(store_user_get(partition.store, partition.row.id, name, &row, &found, &err));
	store_end_read(partition.store);
	ck_assert_msg(found, "%s is not on %s", name, ip);
	return row;
}

static void expect_same_keys(const char *ip, const char *other, size_t wanted)
{
	const struct partition one = open_hsm(ip), two = open_hsm(other);
	const struct key_query all = {.viewer = NULL};
	struct key_ref *refs = NULL, *others = NULL;
	size_t count = 0, n_others = 0;

	succeed(store_begin_read(one.store, &err));
	succeed(store_key_find(one.store, one.row.id, &all, &refs, &count, &err));
	succeed(store_key_find(two.store, two.row.id, &all, &others, &n_others, &err));
	store_end_read(one.store);
	ck_assert_uint_eq(count, wanted);
	ck_assert_uint_eq(n_others, wanted);
	for (size_t i = 0; i < count; i++) {
		ck_assert_uint_eq(refs[i].handle, others[i].handle);
		ck_assert_int_eq(refs[i].version, others[i].version);
	}
	free(refs);
	free(others);
}

static void make_key(const char *label)
{
	struct key_view key;

	succeed(make_aes(label, &key));
	key_view_done(&key);
}

static void relabel(const char *word, const char *label)
{
	const struct attribute_value value = {.attribute = ATTR_LABEL, .text = label};
	struct key_filter filter = filter_of(word);

	succeed(key_set_attribute(connection, &filter, &value, NULL, &err));
	key_filter_done(&filter);
}

static void share_with_bob(const char *word)
{
	struct key_filter filter = filter_of(word);

	succeed(key_share(connection, &filter, "bob", ROLE_CRYPTO_USER, NULL, &err));
	key_filter_done(&filter);
}

static void drop_key(const char *word)
{
	struct key_filter filter = filter_of(word);

	succeed(key_delete(connection, &filter, &err));
	key_filter_done(&filter);
}

/* If the existing HSMs have different versions of a key, the new HSM gets the latest version. */
START_TEST(new_hsm_gets_the_latest_version_of_each_key)
{
	struct hsm_view third;

	switch_to("alice", ROLE_CRYPTO_USER);
	make_key("renamed");
	make_key("lent");
	make_key("dropped");
	lose(&first);
	relabel("attr.label=renamed", "new");
	share_with_bob("attr.label=lent");
	drop_key("attr.label=dropped");
	make_key("made");
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	expect_same_keys(third.eni_ip, second.eni_ip, 3);
}
END_TEST

START_TEST(new_hsm_gets_the_latest_version_of_each_user)
{
	struct hsm_view third;
	struct user_row there, here;

	succeed(create("dora", ROLE_CRYPTO_USER, NULL));
	succeed(create("erin", ROLE_CRYPTO_USER, NULL));
	lose(&first);
	succeed(user_delete(connection, "dora", ROLE_CRYPTO_USER, NULL, &err));
	succeed(create("finn", ROLE_CRYPTO_USER, NULL));
	ck_assert_int_eq(secret_set_text(&password, "An0therPassw0rd"), 0);
	succeed(user_change_password(connection, "erin", ROLE_CRYPTO_USER, &password, NULL, &err));
	ck_assert_int_eq(secret_set_text(&password, "Passw0rd!"), 0);
	switch_to("carol", ROLE_ADMIN);
	succeed(register_key(BOB_KEY));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert(!has_user(third.eni_ip, "dora"));
	ck_assert(has_user(third.eni_ip, "finn"));
	there = user_on(second.eni_ip, "erin");
	here = user_on(third.eni_ip, "erin");
	ck_assert_mem_eq(there.verifier.hash, here.verifier.hash, sizeof(here.verifier.hash));
	there = user_on(second.eni_ip, "carol");
	here = user_on(third.eni_ip, "carol");
	ck_assert(here.quorum);
	ck_assert_uint_eq(there.public_key_len, here.public_key_len);
	ck_assert_mem_eq(there.public_key, here.public_key, here.public_key_len);
}
END_TEST

static int add_anchor(const char *pem)
{
	struct mtls_anchor anchor = {.certificate = NULL};
	int rc = mtls_register(connection, pem, NULL, &anchor, &err);

	free(anchor.certificate);
	return rc;
}

static void expect_anchors(const char *ip, const char *one, const char *other)
{
	const struct partition partition = open_hsm(ip);
	const char *const wanted[] = {one, other};
	struct anchor_row *anchors = NULL;
	size_t count = 0;

	succeed(store_begin_read(partition.store, &err));
	succeed(partition_anchor_list(&partition, &anchors, &count, &err));
	store_end_read(partition.store);
	ck_assert_int_eq((int)count, (one != NULL) + (other != NULL));
	for (size_t i = 0; i < count; i++)
		ck_assert_str_eq(anchors[i].certificate, wanted[i]);
	anchor_rows_free(anchors, count);
}

/* One HSM has a key that the other HSM missed, and the other HSM has deleted the key's owner. */
START_TEST(new_hsm_never_gets_a_key_without_its_owner)
{
	const struct hsm_view *holder = _i ? &first : &second, *other = _i ? &second : &first;
	struct hsm_view third;

	lose(other);
	switch_to("alice", ROLE_CRYPTO_USER);
	make_key("orphan");
	lose(holder);
	switch_to("admin", ROLE_ADMIN);
	succeed(user_delete(connection, "alice", ROLE_CRYPTO_USER, NULL, &err));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert(has_user(third.eni_ip, "alice"));
	expect_same_keys(third.eni_ip, holder->eni_ip, 1);
}
END_TEST

/* A deleted user and a deleted key don't count as items that the other HSM lacks. */
START_TEST(new_hsm_gets_neither_a_deleted_user_nor_that_users_keys)
{
	const struct hsm_view *stale = _i ? &first : &second, *other = _i ? &second : &first;
	struct hsm_view third;

	switch_to("alice", ROLE_CRYPTO_USER);
	make_key("own");
	lose(stale);
	drop_key("attr.label=own");
	switch_to("admin", ROLE_ADMIN);
	succeed(user_delete(connection, "alice", ROLE_CRYPTO_USER, NULL, &err));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert(!has_user(third.eni_ip, "alice"));
	expect_same_keys(third.eni_ip, other->eni_ip, 0);
}
END_TEST

static uint64_t count_shares(const char *ip, const char *name)
{
	const struct partition partition = open_hsm(ip);
	const struct key_query shared = {.shared_with = name};
	struct key_ref *refs = NULL;
	size_t count = 0;

	succeed(store_begin_read(partition.store, &err));
	succeed(store_key_find(partition.store, partition.row.id, &shared, &refs, &count, &err));
	store_end_read(partition.store);
	free(refs);
	return count;
}

/* Only the first HSM has the shared key. On the second, bob is replaced or gets a new password. */
START_TEST(a_share_survives_a_new_password_but_does_not_pass_to_a_namesake)
{
	const bool is_replaced = _i == 1;

	lose(&second);
	switch_to("alice", ROLE_CRYPTO_USER);
	make_key("lent");
	share_with_bob("attr.label=lent");
	lose(&first);
	switch_to("admin", ROLE_ADMIN);
	if (is_replaced) {
		succeed(user_delete(connection, "bob", ROLE_CRYPTO_USER, NULL, &err));
		succeed(create("bob", ROLE_CRYPTO_USER, NULL));
	} else {
		succeed(user_change_password(
		    connection, "bob", ROLE_CRYPTO_USER, &password, NULL, &err));
	}
	lose(NULL);
	create_hsm(first.cluster_id, "us-east-1a");
	ck_assert_uint_eq(count_shares(second.eni_ip, "bob"), !is_replaced);
}
END_TEST

/* In the second case, an earlier user with the same name was deleted from both HSMs. */
START_TEST(a_user_who_was_created_again_as_a_repair_gets_the_keys)
{
	if (_i == 1) {
		succeed(create("dora", ROLE_CRYPTO_USER, NULL));
		succeed(user_delete(connection, "dora", ROLE_CRYPTO_USER, NULL, &err));
	}
	lose(&second);
	succeed(create("dora", ROLE_CRYPTO_USER, NULL));
	switch_to("dora", ROLE_CRYPTO_USER);
	make_key("own");
	switch_to("admin", ROLE_ADMIN);
	lose(&first);
	succeed(create("dora", ROLE_CRYPTO_USER, NULL));
	lose(NULL);
	expect_same_keys(create_hsm(first.cluster_id, "us-east-1a").eni_ip, second.eni_ip, 1);
}
END_TEST

/* Adding an HSM synchronizes the keys of the other HSMs. */
static void synchronize_keys(void)
{
	succeed(delete_hsm(first.cluster_id, create_hsm(first.cluster_id, "us-east-1a").hsm_id));
}

/* Creates a key that is shared with bob and dora. The HSM 'absent' misses both shares. */
static uint64_t share_twice_without(const struct hsm_view *absent, bool misses_creation)
{
	struct key_view key;
	uint64_t handle;

	succeed(create("dora", ROLE_CRYPTO_USER, NULL));
	switch_to("alice", ROLE_CRYPTO_USER);
	lose(misses_creation ? absent : NULL);
	succeed(make_aes("lent", &key));
	handle = key.reference;
	key_view_done(&key);
	lose(absent);
	share_with_bob("attr.label=lent");
	succeed(key_share(connection, KEY_HANDLE(handle), "dora", ROLE_CRYPTO_USER, NULL, &err));
	lose(NULL);
	return handle;
}

START_TEST(a_miss_that_synchronization_repaired_does_not_restore_a_revoked_share)
{
	const struct hsm_view *late = _i ? &first : &second, *other = _i ? &second : &first;
	const uint64_t handle = share_twice_without(late, true);
	struct hsm_view third;

	synchronize_keys();
	lose(other);
	succeed(key_unshare(connection, KEY_HANDLE(handle), "bob", ROLE_CRYPTO_USER, NULL, &err));
	lose(NULL);
	relabel("attr.label=lent", "new");
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert_uint_eq(count_shares(third.eni_ip, "bob"), 0);
	ck_assert_uint_eq(count_shares(third.eni_ip, "dora"), 1);
}
END_TEST

/* Only the outdated HSM logs the repeated share, so that HSM has the newest change. */
START_TEST(a_partly_repaired_key_is_still_outdated)
{
	(void)share_twice_without(_i ? &first : &second, false);
	share_with_bob("attr.label=lent");
	ck_assert_uint_eq(
	    count_shares(create_hsm(first.cluster_id, "us-east-1a").eni_ip, "dora"), 1);
}
END_TEST

/* The first HSM misses a change to a key, and then receives the next one. */
START_TEST(new_hsm_gets_a_key_from_the_hsm_that_missed_no_change_to_it)
{
	const struct hsm_view *stale = _i ? &first : &second, *other = _i ? &second : &first;

	switch_to("alice", ROLE_CRYPTO_USER);
	make_key("lent");
	lose(stale);
	share_with_bob("attr.label=lent");
	lose(NULL);
	relabel("attr.label=lent", "new");
	expect_same_keys(create_hsm(first.cluster_id, "us-east-1a").eni_ip, other->eni_ip, 1);
}
END_TEST

START_TEST(new_hsm_is_a_whole_copy_of_an_hsm_that_missed_no_change)
{
	succeed(set_value(QUORUM_CLUSTER, 2));
	lose(&first);
	succeed(set_value(QUORUM_CLUSTER, 1));
	lose(NULL);
	ck_assert_uint_eq(
	    open_hsm(create_hsm(first.cluster_id, "us-east-1a").eni_ip).row.quorum[QUORUM_CLUSTER],
	    1);
}
END_TEST

START_TEST(new_hsm_enforces_mutual_tls_although_the_first_hsm_missed_the_change)
{
	char certificate[96];

	succeed(add_anchor(client_ca));
	write_file("client.crt", client_pem, strlen(client_pem));
	write_file("client.key", client_key, strlen(client_key));
	(void)snprintf(certificate, sizeof(certificate), "%s", path_of("client.crt"));
	succeed(config_set_mtls(config, 0, certificate, path_of("client.key"), &err));
	client_free(client);
	succeed(client_new(estate_store(estate), config, &ports, &client, &err));
	log_in("admin", ROLE_ADMIN);
	lose(&first);
	succeed(mtls_set_level(connection, MTLS_CLUSTER, NULL, &err));
	lose(NULL);
	ck_assert_int_eq(open_hsm(first.eni_ip).row.mtls_level, MTLS_NONE);
	ck_assert_int_eq(open_hsm(create_hsm(first.cluster_id, "us-east-1a").eni_ip).row.mtls_level,
	    MTLS_CLUSTER);
}
END_TEST

START_TEST(new_hsm_lacks_an_anchor_that_only_one_hsm_deregistered)
{
	succeed(add_anchor(client_ca));
	succeed(add_anchor(p384_root));
	lose(_i ? &first : &second);
	succeed(mtls_deregister(connection, 1, NULL, &err));
	lose(NULL);
	expect_anchors(create_hsm(first.cluster_id, "us-east-1a").eni_ip, p384_root, NULL);
}
END_TEST

/* Each HSM misses a new user, so the new HSM is a copy of the first one. */
START_TEST(new_hsm_never_combines_the_users_of_two_hsms)
{
	struct hsm_view third;

	lose(&first);
	succeed(create(_i ? "finn" : "gus", ROLE_CRYPTO_USER, NULL));
	lose(&second);
	succeed(create(_i ? "gus" : "finn", ROLE_CRYPTO_USER, NULL));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert_int_eq(has_user(third.eni_ip, "gus"), _i);
	ck_assert_int_eq(has_user(third.eni_ip, "finn"), !_i);
}
END_TEST

/* Each run gives one HSM a less serious loss than the other, and expects a copy of that HSM. */
START_TEST(users_count_before_deletions_and_deletions_before_other_changes)
{
	const struct hsm_view *better = _i % 2 ? &first : &second,
			      *worse = _i % 2 ? &second : &first;
	const bool misses_user = _i < 2;
	struct hsm_view third;

	succeed(create("dora", ROLE_CRYPTO_USER, NULL));
	lose(better);
	succeed(user_change_password(connection, "alice", ROLE_CRYPTO_USER, &password, NULL, &err));
	succeed(set_value(QUORUM_CLUSTER, 2));
	lose(misses_user ? better : worse);
	succeed(user_delete(connection, "dora", ROLE_CRYPTO_USER, NULL, &err));
	lose(misses_user ? worse : NULL);
	succeed(create("finn", ROLE_CRYPTO_USER, NULL));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	ck_assert(has_user(third.eni_ip, "finn"));
	ck_assert_int_eq(has_user(third.eni_ip, "dora"), misses_user);
}
END_TEST

START_TEST(a_repaired_hsm_is_as_good_as_any)
{
	const struct hsm_view *repaired = _i ? &first : &second, *other = _i ? &second : &first;
	struct hsm_view third;

	succeed(add_anchor(client_ca));
	lose(repaired);
	succeed(mtls_deregister(connection, 1, NULL, &err));
	succeed(set_value(QUORUM_CLUSTER, 2));
	lose(other);
	succeed(mtls_deregister(connection, 1, NULL, &err));
	succeed(set_value(QUORUM_CLUSTER, 2));
	succeed(set_value(QUORUM_CLUSTER, 1));
	lose(NULL);
	succeed(set_value(QUORUM_CLUSTER, 1));
	lose(other);
	succeed(add_anchor(p384_root));
	lose(NULL);
	third = create_hsm(first.cluster_id, "us-east-1a");
	expect_anchors(third.eni_ip, p384_root, NULL);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-gather");
	TCase *tests = tcase_create("tests");

	tcase_set_timeout(tests, 60);
	add_fixtures(tests, prepare, setup_all);
	tcase_add_test(tests, new_hsm_gets_the_latest_version_of_each_key);
	tcase_add_test(tests, new_hsm_gets_the_latest_version_of_each_user);
	tcase_add_loop_test(tests, new_hsm_never_gets_a_key_without_its_owner, 0, 2);
	tcase_add_loop_test(
	    tests, a_share_survives_a_new_password_but_does_not_pass_to_a_namesake, 0, 2);
	tcase_add_loop_test(
	    tests, new_hsm_gets_a_key_from_the_hsm_that_missed_no_change_to_it, 0, 2);
	tcase_add_loop_test(tests, a_user_who_was_created_again_as_a_repair_gets_the_keys, 0, 2);
	tcase_add_loop_test(
	    tests, a_miss_that_synchronization_repaired_does_not_restore_a_revoked_share, 0, 2);
	tcase_add_loop_test(tests, a_partly_repaired_key_is_still_outdated, 0, 2);
	tcase_add_test(tests, new_hsm_is_a_whole_copy_of_an_hsm_that_missed_no_change);
	tcase_add_test(tests, new_hsm_enforces_mutual_tls_although_the_first_hsm_missed_the_change);
	tcase_add_loop_test(tests, new_hsm_lacks_an_anchor_that_only_one_hsm_deregistered, 0, 2);
	tcase_add_loop_test(tests, new_hsm_never_combines_the_users_of_two_hsms, 0, 2);
	tcase_add_loop_test(tests, new_hsm_gets_neither_a_deleted_user_nor_that_users_keys, 0, 2);
	tcase_add_loop_test(
	    tests, users_count_before_deletions_and_deletions_before_other_changes, 0, 4);
	tcase_add_loop_test(tests, a_repaired_hsm_is_as_good_as_any, 0, 2);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
