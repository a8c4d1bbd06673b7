/*
 * Tests which migration method 'localhsm plan' chooses for each type of key, user, and destination,
 * and what can block a migration.
 */
#include "lab/plan.h"

#include "api/cloudhsmv2/cloudhsmv2.h"
#include "topology/topology.h"
#include "lists-fixture.h"

/*
 * The test clusters. CLONE is a clone of SOURCE that is missing some keys and a user. OTHER is an
 * unrelated cluster whose only users are admin and alice.
 */
#define SOURCE CLUSTER_ID("a")
#define CLONE CLUSTER_ID("b")
#define OTHER CLUSTER_ID("c")

#define SECRET(type, bytes) "'key-type': '" type "', 'key-length-bytes': " #bytes
#define SEALED "'extractable': false"
/* A public key and a private key with the same EC point are treated as a pair. */
#define EC(curve, point) "'key-type': 'ec', 'curve': '" curve "', 'ec-point': '0x04" #point "'"
#define P256(point) EC("secp256r1", point)
#define RSA(bits, modulus)                                                                         \
	"'key-type': 'rsa', 'public-exponent': '0x010001', 'modulus-size-bits': " #bits            \
	", 'modulus': '0xc0" #modulus "'"
#define PUBLIC ", 'class': 'public-key', 'sensitive': false"
#define PRIVATE(usage) ", 'class': 'private-key', '" usage "': true"

enum column { TO_NON_FIPS, TO_FIPS, TO_KMS, COLUMNS };

static const struct {
	const char *label, *attributes;
	const char *routes[COLUMNS];
} table[] = {
    {"aes", "", {"wrap", "wrap", "kms"}},
    {"aes-128", SECRET("aes", 16), {"wrap", "wrap", "stays"}},
    {"sealed", SEALED, {"rotate", "rotate", "rotate"}},
    {"guarded", "'wrap-with-trusted': true", {"trusted-wrap", "trusted-wrap", "kms"}},
    {"des3", SECRET("des3", 24), {"wrap", "stays", "stays"}},
    {"sealed-des3", SECRET("des3", 24) ", " SEALED, {"rotate", "rotate", "rotate"}},
    {"hmac-27", SECRET("generic-secret", 27), {"wrap", "wrap", "stays"}},
    {"hmac-28", SECRET("generic-secret", 28), {"wrap", "wrap", "kms"}},
    {"hmac-128", SECRET("generic-secret", 128), {"wrap", "wrap", "kms"}},
    {"hmac-129", SECRET("generic-secret", 129), {"wrap", "wrap", "stays"}},
    {"signer", P256(01) PRIVATE("sign"), {"wrap", "wrap", "kms"}},
    {"signer-public", P256(01) PUBLIC, {"pem", "pem", "kms"}},
    {"lone-public", P256(02) PUBLIC, {"pem", "pem", "stays"}},
    {"p224", EC("secp224r1", 03) PRIVATE("sign"), {"wrap", "wrap", "stays"}},
    {"agrees", P256(04) PRIVATE("derive"), {"wrap", "wrap", "kms"}},
    {"both", P256(05) PRIVATE("sign") ", 'derive': true", {"wrap", "wrap", "undecided"}},
    {"both-public", P256(05) PUBLIC, {"pem", "pem", "undecided"}},
    {"ed25519", EC("ed25519", 06) PRIVATE("sign"), {"wrap", "rotate", "kms"}},
    {"ed25519-public", EC("ed25519", 06) PUBLIC, {"pem", "rotate", "kms"}},
    {"decrypts", RSA(2048, 01) PRIVATE("decrypt"), {"wrap", "wrap", "kms"}},
    /* The dummy material of this key isn't valid, which must not affect the plan. */
    {"decrypts-public", RSA(2048, 01) PUBLIC, {"pem", "pem", "kms"}},
    {"rsa-2304", RSA(2304, 03) PRIVATE("sign"), {"wrap", "wrap", "stays"}},
};

static const struct plan_request requests[COLUMNS] = {
    [TO_NON_FIPS] = {.destination_id = OTHER},
    [TO_FIPS] = {.type = HSM_TYPE_HSM2M_MEDIUM, .mode = CLUSTER_MODE_FIPS, .has_mode = true},
    [TO_KMS] = {.to_kms = true},
};
static const struct plan_request to_clone = {.destination_id = CLONE};
static const struct plan_request to_new_clone = {
    .type = HSM_TYPE_HSM2M_MEDIUM, .region = "eu-west-1"};

static struct plan plan;
static struct key_filter filter;

/* Creates the three clusters once. Each test then works on its own copy of them. */
static void prepare(void)
{
	struct list_files all[] = {list_cluster('a', "NON_FIPS", "one"),
	    list_cluster('b', "NON_FIPS", "one"), list_cluster('c', "NON_FIPS", "another")};

	enter_scratch();
	for (size_t i = 0; i < ARRAY_LENGTH(table); i++)
		list_key(&all[0], i, table[i].label, table[i].attributes);
	list_key(&all[1], 0, table[0].label, table[0].attributes);
	set_members(list_key(&all[0], ARRAY_LENGTH(table), "of-bob", ""),
	    "'key-owners': [{'username': 'bob'}]");
	list_user(&all[0], "bob", "");
	for (size_t i = 0; i < ARRAY_LENGTH(all); i++) {
		list_user(&all[i], "alice", "");
		save_lists(&all[i]);
		list_files_done(&all[i]);
	}
	open_estate();
	make_twin();
	estate_close(estate);
	shell("mv", home, "estate");
}

static void setup(void)
{
	shell("cp -a", "estate", home);
	succeed(estate_open(home, false, NULL, &ports, &estate, &err));
}

static void teardown(void)
{
	plan_done(&plan);
	key_filter_done(&filter);
	close_estate();
}

static void make(struct plan_request request)
{
	request.source_id = SOURCE;
	request.filter = &filter;
	plan_done(&plan);
	succeed(plan_make(estate, &request, &plan, &err));
}

static const struct plan_key *key_of(const char *label)
{
	for (size_t i = 0; i < plan.n_keys; i++) {
		if (strcmp(plan.keys[i].record->label, label) == 0)
			return &plan.keys[i];
	}
	ck_abort_msg("no key %s", label);
	return NULL;
}

static void expect_route(const char *name, size_t decision, const char *route)
{
	const struct plan_decision *found = &plan.decisions[decision];

	ck_assert_msg(strcmp(route_name(found->route), route) == 0, "%s: %s, not %s. %s", name,
	    route_name(found->route), route, found->reason);
}

static void expect_key(const char *label, const char *route)
{
	expect_route(label, key_of(label)->decision, route);
}

static void expect_user(const char *name, const char *route)
{
	size_t i = 0;

	while (i < plan.n_users && strcmp(plan.users[i].name, name) != 0)
		i++;
	ck_assert_uint_lt(i, plan.n_users);
	expect_route(name, plan.users[i].decision, route);
}

/* Locks the user out of the first 'n_hsms' of the cluster's two HSMs. */
static void lock_user(const char *cluster_id, const char *name, size_t n_hsms)
{
	struct store *store = estate_store(estate);
	struct topology_cluster cluster;
	struct user_row user;
	bool found;

	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(topology_find(store, cluster_id, NULL, 0, &cluster, &found, &err));
	for (size_t i = 0; i < n_hsms; i++) {
		const int64_t partition = cluster.hsms[i].partition;

		succeed(store_user_get(store, partition, name, &user, &found, &err));
		ck_assert(found);
		while (!partition_user_is_locked(&user))
			user.failures++;
		succeed(store_user_update(store, partition, &user, &err));
	}
	topology_cluster_done(&cluster);
	succeed(store_commit(store, &err));
}

START_TEST(each_key_type_gets_the_expected_migration_method)
{
	for (enum column column = 0; column < COLUMNS; column++) {
		make(requests[column]);
		for (size_t i = 0; i < ARRAY_LENGTH(table); i++)
			expect_key(table[i].label, table[i].routes[column]);
		ck_assert(!plan_moves_all(&plan));
	}
}
END_TEST

START_TEST(only_3des_and_trusted_wrapping_depend_on_guesses)
{
	make(requests[TO_FIPS]);
	for (size_t i = 0; i < plan.n_keys; i++) {
		const struct plan_key *key = &plan.keys[i];

		ck_assert_msg(!plan.decisions[key->decision].guess ==
				  (key != key_of("des3") && key != key_of("guarded")),
		    "%s", key->record->label);
	}
}
END_TEST

START_TEST(new_clone_restores_every_key_from_a_backup)
{
	make(to_new_clone);
	ck_assert_int_eq(plan.kind, DESTINATION_NEW_CLONE);
	ck_assert_uint_eq(plan.by_route[ROUTE_RESTORE], plan.total_keys);
	ck_assert(plan_moves_all(&plan));
}
END_TEST

START_TEST(plan_covers_each_cluster_field_once)
{
	make(to_new_clone);
	for (size_t i = 0; i < CLUSTER_FIELDS; i++) {
		size_t count = 0;

		for (size_t j = 0; j < plan.n_fields; j++)
			count += strcmp(plan.fields[j].name, cluster_fields[i].name) == 0;
		ck_assert_msg(count == 1, "src/lab/plan/verdict/fields.c needs one row for %s",
		    cluster_fields[i].name);
	}
}
END_TEST

START_TEST(missing_keys_and_users_are_replicated_to_a_clone)
{
	make(to_clone);
	ck_assert_int_eq(plan.kind, DESTINATION_CLONE);
	expect_key("aes", "restore");
	expect_key("sealed", "replicate");
	expect_user("bob", "replicate");
}
END_TEST

static void expect_kms_key(const char *label, const char *spec, const char *usage)
{
	expect_key(label, "kms");
	ck_assert_pstr_eq(key_of(label)->kms_spec, spec);
	ck_assert_pstr_eq(key_of(label)->kms_usage, usage);
}

START_TEST(kms_key_spec_and_usage_follow_the_key_and_options)
{
	make(requests[TO_KMS]);
	expect_kms_key("agrees", "ECC_NIST_P256", "KEY_AGREEMENT");
	expect_kms_key("decrypts", "RSA_2048", "ENCRYPT_DECRYPT");
	expect_kms_key("hmac-28", "HMAC_224", "GENERATE_VERIFY_MAC");
	expect_kms_key("hmac-128", "HMAC_256", "GENERATE_VERIFY_MAC");
	make((struct plan_request){.to_kms = true,
	    .key_usage = "KEY_AGREEMENT",
	    .hmac_hash = HASH_SHA512,
	    .has_hmac_hash = true});
	expect_kms_key("both", "ECC_NIST_P256", "KEY_AGREEMENT");
	expect_kms_key("signer", "ECC_NIST_P256", "SIGN_VERIFY");
	expect_kms_key("hmac-128", "HMAC_512", "GENERATE_VERIFY_MAC");
	expect_key("hmac-28", "stays");
	ck_assert_uint_eq(key_of("both-public")->private_key, key_of("both")->record->reference);
}
END_TEST

START_TEST(an_owner_who_is_locked_on_the_destination_cannot_receive_keys)
{
	lock_user(OTHER, "alice", 2);
	make(requests[TO_NON_FIPS]);
	expect_user("alice", "exists");
	expect_key("aes", "undecided");
	expect_key("signer-public", "undecided");
	expect_key("of-bob", "wrap");
	/*
	 * A locked owner doesn't block replication to a clone, because an admin replicates the key.
	 */
	lock_user(CLONE, "alice", 2);
	make(to_clone);
	expect_key("sealed", "replicate");
}
END_TEST

START_TEST(an_owner_who_is_locked_on_the_source_cannot_wrap_keys)
{
	lock_user(SOURCE, "alice", 2);
	for (enum column column = 0; column < COLUMNS; column++) {
		make(requests[column]);
		expect_key("aes", "undecided");
		expect_key("of-bob", table[0].routes[column]);
	}
	make(to_new_clone);
	ck_assert(plan_moves_all(&plan));
}
END_TEST

START_TEST(inconsistent_owner_blocks_key_migration)
{
	lock_user(OTHER, "alice", 1);
	make(requests[TO_NON_FIPS]);
	expect_user("alice", "undecided");
	expect_key("aes", "undecided");
}
END_TEST

START_TEST(trusted_wrapping_needs_an_admin)
{
	lock_user(SOURCE, "admin", 2);
	make(requests[TO_KMS]);
	expect_key("guarded", "undecided");
	expect_key("aes", "kms");
}
END_TEST

START_TEST(filter_migrates_only_the_users_of_matching_keys)
{
	const char *word = "attr.label=aes";

	make(requests[TO_NON_FIPS]);
	expect_user("bob", "create");
	succeed(key_filter_parse(&word, 1, &filter, &err));
	make(requests[TO_NON_FIPS]);
	expect_user("bob", "stays");
	ck_assert_uint_eq(plan.n_keys, 1);
	ck_assert_uint_eq(plan.other_keys.count, plan.total_keys - 1);
	ck_assert(plan_moves_all(&plan));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("plan-routes");
	TCase *tests = tcase_create("plan-routes");

	tcase_add_unchecked_fixture(tests, prepare, remove_scratch);
	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, each_key_type_gets_the_expected_migration_method);
	tcase_add_test(tests, only_3des_and_trusted_wrapping_depend_on_guesses);
	tcase_add_test(tests, new_clone_restores_every_key_from_a_backup);
	tcase_add_test(tests, missing_keys_and_users_are_replicated_to_a_clone);
	tcase_add_test(tests, kms_key_spec_and_usage_follow_the_key_and_options);
	tcase_add_test(tests, an_owner_who_is_locked_on_the_destination_cannot_receive_keys);
	tcase_add_test(tests, an_owner_who_is_locked_on_the_source_cannot_wrap_keys);
	tcase_add_test(tests, inconsistent_owner_blocks_key_migration);
	tcase_add_test(tests, trusted_wrapping_needs_an_admin);
	tcase_add_test(tests, filter_migrates_only_the_users_of_matching_keys);
	tcase_add_test(tests, plan_covers_each_cluster_field_once);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
