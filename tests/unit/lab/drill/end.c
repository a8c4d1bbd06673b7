/*
 * Tests how 'localhsm drill' compares the final states of two runs that start from the same state.
 * Each test checks which differences are reported, and their wording.
 */
#include "lab/drill/state.h"

#include "base/text.h"
#include "kms/kms.h"
#include "localhsm/certificate.h"
#include "fault-fixture.h"
#include "localhsm/resource.h"
#include "store/account.h"
#include "store/rows/estate.h"
#include "store/rows/partition.h"
#include "store/rows/quorum.h"
#include "client-fixture.h"

static struct drill_state *start, *baseline;
static const unsigned char old_material[32] = "the material of the old KMS key";
static struct kms_key old_kms_key;

static struct store *begin(void)
{
	succeed(store_begin(estate_store(estate), STORE_FLUSH, &err));
	return estate_store(estate);
}

static void commit(void)
{
	succeed(store_commit(estate_store(estate), &err));
}

static uint64_t add_key(const char *label)
{
	struct key_view key;
	uint64_t handle;

	succeed(make_aes(label, &key));
	handle = key.reference;
	key_view_done(&key);
	return handle;
}

/*
 * Creates a KMS key, with random key material if 'material' is NULL. The caller doesn't need to
 * free the result.
 */
static struct kms_key add_kms_key(const char *description, const unsigned char *material)
{
	struct kms_key key = {.region = "us-east-1", .origin = KMS_ORIGIN_EXTERNAL};
	struct secret plain = SECRET_INIT;
	struct store *store = begin();
	char text[128];

	(void)snprintf(text, sizeof(text), "%s", description);
	key.description = text;
	succeed(store_account(store, key.account, &err));
	succeed(kms_key_make_id(store, &key, false, &err));
	succeed(kms_key_put(store, &key, &err));
	if (material) {
		ck_assert_int_eq(secret_resize(&plain, 32), 0);
		memcpy(plain.data, material, 32);
		succeed(kms_material_add(store, &key, &plain, NULL, &err));
	} else {
		succeed(kms_material_generate(store, &key, NULL, &err));
	}
	succeed(kms_key_put(store, &key, &err));
	commit();
	secret_done(&plain);
	key.description = NULL;
	return key;
}

static void add_alias(const char *name, const struct kms_key *key)
{
	succeed(kms_alias_create(begin(), name, key, &err));
	commit();
}

/*
 * Creates the initial state: the user alice, her key "data" and key pair "pair", and one KMS key.
 */
static void prepare_start(void)
{
	prepare();
	setup();
	make_alice();
	add_key("data");
	succeed(make_pair("pair", CURVE_SECP256R1, false));
	old_kms_key = add_kms_key("old", old_material);
	close_client();
	estate_close(estate);
	estate = NULL;
	discard();
	memcpy(original, home, sizeof(home));
	original_machine = machine;
}

static void setup_run(void)
{
	setup();
	succeed(drill_state_read(estate, NULL, NULL, &start, &err));
	log_in("alice", ROLE_CRYPTO_USER);
}

static void teardown_run(void)
{
	drill_state_free(baseline);
	drill_state_free(start);
	baseline = start = NULL;
	teardown();
}

/*
 * Saves the current state as the baseline, and restores the initial state for a second run. The
 * random number generator continues, so the second run gets different IDs.
 */
static void run_again(void)
{
	struct fixed later = machine;

	succeed(drill_state_read(estate, start, NULL, &baseline, &err));
	teardown();
	setup();
	machine = later;
	log_in("alice", ROLE_CRYPTO_USER);
}

/*
 * Asserts that the differences from the baseline match 'wanted', one per line. CLUSTER and KMS-ID
 * stand for the IDs of the initial cluster and KMS key.
 */
static void expect(const char *wanted)
{
	struct drill_differences differences;
	struct pool pool = {0};
	struct drill_state *end = NULL;
	struct bytes text = BYTES_INIT, shown = BYTES_INIT;

	succeed(drill_state_read(estate, start, NULL, &end, &err));
	succeed(drill_state_compare(&pool, baseline, end, &differences, &err));
	drill_state_free(end);
	for (size_t i = 0; i < differences.count; i++)
		bytes_append_format(&text, "%s: %s %s\n",
		    drill_difference_name(differences.items[i].kind), differences.items[i].subject,
		    differences.items[i].detail);
	for (const char *at = bytes_text(&text); *at;) {
		if (starts_with(at, first.cluster_id)) {
			bytes_append_text(&shown, "CLUSTER");
			at += strlen(first.cluster_id);
		} else if (starts_with(at, old_kms_key.id)) {
			bytes_append_text(&shown, "KMS-ID");
			at += strlen(old_kms_key.id);
		} else if (starts_with(at, " (0x")) {
			at += strlen(" ()") + KEY_REFERENCE_SIZE - 1;
		} else {
			bytes_append_char(&shown, *at++);
		}
	}
	ck_assert_str_eq(bytes_text(&shown), wanted);
	bytes_done(&shown);
	bytes_done(&text);
	pool_done(&pool);
}

/* Makes 'hsm' silently drop writes. If 'hsm' is NULL, all HSMs accept writes again. */
static void lose_writes(const struct hsm_view *hsm)
{
	size_t cleared;

	succeed(estate_fault_clear(estate, NULL, FAULT_KINDS, &cleared, &err));
	if (hsm)
		succeed(estate_fault_set(estate, hsm->hsm_id, FAULT_LOST_WRITE, &err));
	look();
}

static void become_admin(void)
{
	succeed(client_logout(connection, &err));
	log_in("admin", ROLE_ADMIN);
}

static void set_attribute(const char *key, const char *word)
{
	struct attribute_list list = ATTRIBUTE_LIST_INIT;
	struct key_filter filter = filter_of(key);

	succeed(attribute_list_parse(&word, 1, &list, &err));
	succeed(key_set_attribute(connection, &filter, list.values, NULL, &err));
	attribute_list_done(&list);
	key_filter_done(&filter);
}

static void delete_key(const char *key)
{
	struct key_filter filter = filter_of(key);

	succeed(key_delete(connection, &filter, &err));
	key_filter_done(&filter);
}

static void add_cluster(char id[RESOURCE_ID_MAX + 1])
{
	const struct create_cluster_request request = request_of("hsm2m.medium", "FIPS");

	create_cluster(&request, id);
}

static void add_certificate(const char *label, const char *value)
{
	struct certificate certificate = {.reference = 0};

	bytes_append_u64(&certificate.attributes, 0x11);
	bytes_append_text_blob(&certificate.attributes, value);
	bytes_append_u64(&certificate.attributes, 0x03);
	bytes_append_text_blob(&certificate.attributes, label);
	succeed(certificate_put(connection, &certificate, &err));
	bytes_done(&certificate.attributes);
}

/*
 * Creates one resource of each type that has a generated ID, and uses those IDs in labels and
 * descriptions.
 */
static void make_new_things(const char *key_id, char cluster[RESOURCE_ID_MAX + 1])
{
	char text[128], reference[KEY_REFERENCE_SIZE];
	struct kms_key key;
	struct hsm_view hsm = create_hsm(first.cluster_id, "us-east-1a");

	add_cluster(cluster);
	look();
	key = add_kms_key(cluster, NULL);
	add_alias("alias/new", &key);
	kms_arn(&key, text);
	(void)snprintf(
	    text, sizeof(text), "copy-of-%s", key_reference_text(add_key(text), reference));
	add_key(text);
	add_key("drawn");
	set_attribute("attr.label=drawn", key_id);
	add_certificate("web", key_id);
	add_key(hsm.hsm_id);
	become_admin();
	succeed(user_create(connection, "bob", ROLE_CRYPTO_USER, &password, NULL, &err));
}

START_TEST(generated_ids_and_key_material_are_ignored)
{
	char one[RESOURCE_ID_MAX + 1], other[RESOURCE_ID_MAX + 1];
	struct cluster_view deleted;

	make_new_things("id=0x01", one);
	run_again();
	succeed(make_pair("of the session", CURVE_SECP256R1, true));
	add_cluster(other);
	succeed(estate_delete_cluster(estate, other, &deleted, &err));
	cluster_view_done(&deleted);
	make_new_things("id=0x02", other);
	ck_assert_str_ne(one, other);
	machine.now += 2 * USEC_PER_DAY;
	succeed(estate_settle(estate, &err));
	expect("");
}
END_TEST

START_TEST(only_generated_ids_are_masked)
{
	char id[RESOURCE_ID_MAX + 1], label[64];

	run_again();
	add_key("backup-certificate");
	(void)snprintf(label, sizeof(label), "old-%s", old_kms_key.id);
	add_key(label);
	add_key("key/0b2e9c1a-7d64-4f0e-9a55-3c1d8e7f6a20");
	add_cluster(id);
	add_key(id);
	expect(
	    "left-over: new cluster 1 was left behind\n"
	    "left-over: the key \"<new>\" (owner alice) in CLUSTER was left behind on 2 of 2 HSMs\n"
	    "left-over: the key \"backup-certificate\" (owner alice) in CLUSTER was left behind on "
	    "2 of 2 HSMs\n"
	    "left-over: the key \"key/<new>\" (owner alice) in CLUSTER was left behind on 2 of 2 "
	    "HSMs\n"
	    "left-over: the key \"old-KMS-ID\" (owner alice) in CLUSTER was left behind on 2 of 2 "
	    "HSMs\n");
}
END_TEST

START_TEST(missing_duplicated_and_leftover_keys_are_reported)
{
	add_key("once");
	add_key("wanted");
	run_again();
	add_key("once");
	add_key("once");
	add_key("temporary");
	lose_writes(&second);
	delete_key("attr.label=temporary");
	expect("missing: the key \"wanted\" (owner alice) in CLUSTER is missing\n"
	       "doubled: the key \"once\" (owner alice) in CLUSTER exists twice instead of once\n"
	       "left-over: the key \"temporary\" (owner alice) in CLUSTER was left behind on 1 of "
	       "2 HSMs\n");
}
END_TEST

START_TEST(changed_key_is_reported_with_the_differing_attributes)
{
	struct key_filter data = filter_of("attr.label=data");

	add_user(first.eni_ip, "bob");
	add_user(second.eni_ip, "bob");
	set_attribute("attr.label=data", "extractable=false");
	set_attribute("attr.label=data", "id=0x01");
	succeed(key_share(connection, &data, "bob", ROLE_CRYPTO_USER, NULL, &err));
	key_filter_done(&data);
	run_again();
	add_user(first.eni_ip, "bob");
	add_user(second.eni_ip, "bob");
	set_attribute("attr.label=data", "id=0x02");
	expect("changed: the key \"data\" (owner alice) in CLUSTER has id=0x02 instead of 0x01, "
	       "and has extractable=true instead of false, and does not have shared-users=bob\n");
}
END_TEST

START_TEST(hsms_that_disagree_are_inconsistent)
{
	for (int run = 0; run < 2; run++) {
		if (run == 1) {
			run_again();
			lose_writes(&first);
		}
		set_attribute("attr.label=data", "sign=false");
		set_attribute("attr.label=data", "derive=true");
		set_attribute("attr.label=data", "label=renamed");
		add_certificate("web", "der");
		become_admin();
		succeed(user_create(connection, "bob", ROLE_CRYPTO_USER, &password, NULL, &err));
		succeed(user_change_password(
		    connection, "alice", ROLE_CRYPTO_USER, &password, NULL, &err));
	}
	expect("inconsistent: the key \"renamed\" (owner alice) in CLUSTER differs between HSMs in "
	       "label, derive, sign\n"
	       "inconsistent: the user \"alice\" in CLUSTER differs between HSMs in password\n"
	       "inconsistent: the user \"bob\" in CLUSTER exists on only 1 of 2 HSMs\n");
}
END_TEST

START_TEST(retry_after_lost_writes_matches_the_baseline)
{
	struct secret other = SECRET_INIT;

	ck_assert_int_eq(secret_set_text(&other, "An0ther one"), 0);
	become_admin();
	for (int attempt = 0; attempt < 3; attempt++) {
		if (attempt == 1) {
			run_again();
			become_admin();
		}
		lose_writes(attempt == 1 ? &first : NULL);
		succeed(user_create(connection, "bob", ROLE_CRYPTO_USER, &password, NULL, &err));
		succeed(user_change_password(
		    connection, "alice", ROLE_CRYPTO_USER, &other, NULL, &err));
	}
	secret_done(&other);
	expect("");
}
END_TEST

START_TEST(deleted_key_material_is_reported_as_lost)
{
	run_again();
	delete_key("attr.label=data");
	add_key("data");
	delete_key("attr.class=private-key");
	expect("lost: the key \"data\" (owner alice) in CLUSTER is lost. The key material "
	       "no longer exists on any HSM or in KMS\n"
	       "lost: the private key \"pair\" (owner alice) in CLUSTER is lost. The key "
	       "material no longer exists on any HSM or in KMS\n"
	       "missing: the private key \"pair\" (owner alice) in CLUSTER is missing\n"
	       "changed: the key \"data\" (owner alice) in CLUSTER has new key material instead of "
	       "its original key material\n");
}
END_TEST

START_TEST(public_key_is_not_lost_while_its_private_key_exists)
{
	delete_key("attr.label=data");
	run_again();
	delete_key("attr.label=data");
	delete_key("attr.class=public-key");
	expect("missing: the public key \"pair\" (owner alice) in CLUSTER is missing\n");
}
END_TEST

START_TEST(material_on_one_hsm_or_in_kms_is_not_lost)
{
	struct kms_material material;
	struct kms_key key = old_kms_key;
	struct store *store;
	bool found = false;

	run_again();
	lose_writes(&second);
	delete_key("attr.label=data");
	key.description = (char[]){"old"};
	store = begin();
	succeed(kms_schedule_deletion(store, &key, 7, &err));
	succeed(kms_key_put(store, &key, &err));
	commit();
	expect(
	    "inconsistent: the key \"data\" (owner alice) in CLUSTER exists on only 1 of 2 HSMs\n"
	    "changed: the KMS key KMS-ID in Region us-east-1 has key-state=PendingDeletion instead "
	    "of Enabled\n");
	store = begin();
	succeed(kms_material_get(store, key.region, key.material, &material, &found, &err));
	ck_assert(found);
	succeed(kms_material_drop(store, &key, &material, &err));
	succeed(kms_key_put(store, &key, &err));
	commit();
	kms_material_done(&material);
	expect(
	    "lost: the KMS key KMS-ID in Region us-east-1 is lost. The key material no longer "
	    "exists on any HSM or in KMS\n"
	    "inconsistent: the key \"data\" (owner alice) in CLUSTER exists on only 1 of 2 HSMs\n"
	    "changed: the KMS key KMS-ID in Region us-east-1 has key-state=PendingDeletion instead "
	    "of Enabled, and does not have its original key material\n");
}
END_TEST

START_TEST(a_cluster_without_hsms_has_lost_its_keys)
{
	run_again();
	succeed(delete_hsm(first.cluster_id, first.hsm_id));
	expect("changed: CLUSTER has hsms=1 instead of 2\n");
	succeed(delete_hsm(first.cluster_id, second.hsm_id));
	expect("lost: the key \"data\" (owner alice) in CLUSTER is lost. The key material "
	       "no longer exists on any HSM or in KMS\n"
	       "lost: the private key \"pair\" (owner alice) in CLUSTER is lost. The key "
	       "material no longer exists on any HSM or in KMS\n"
	       "missing: the configuration of CLUSTER is missing\n"
	       "missing: the key \"data\" (owner alice) in CLUSTER is missing\n"
	       "missing: the private key \"pair\" (owner alice) in CLUSTER is missing\n"
	       "missing: the public key \"pair\" (owner alice) in CLUSTER is missing\n"
	       "missing: the user \"admin\" in CLUSTER is missing\n"
	       "missing: the user \"alice\" in CLUSTER is missing\n"
	       "changed: CLUSTER has hsms=0 instead of 2\n");
}
END_TEST

START_TEST(kms_keys_are_compared_by_description_and_material)
{
	struct kms_key key = add_kms_key("app", old_material);

	add_alias("alias/app", &key);
	add_kms_key("once", NULL);
	run_again();
	add_kms_key("app", NULL);
	add_alias("alias/app", &old_kms_key);
	add_kms_key("once", NULL);
	add_kms_key("once", NULL);
	expect(
	    "doubled: the new KMS key \"once\" in Region us-east-1 exists twice instead of once\n"
	    "changed: the alias alias/app in Region us-east-1 has target=the KMS key KMS-ID in "
	    "Region us-east-1 instead of the new KMS key \"app\" in Region us-east-1\n"
	    "changed: the new KMS key \"app\" in Region us-east-1 has new key material instead of "
	    "the key material of the KMS key KMS-ID in Region us-east-1\n");
}
END_TEST

START_TEST(copied_and_deleted_backups_are_reported)
{
	struct backup_view view;
	char backup[RESOURCE_ID_MAX + 1], wanted[256];

	run_again();
	list_backups(first.cluster_id, backup);
	succeed(estate_copy_backup_to_region(estate, "eu-west-1", backup, NULL, 0, &view, &err));
	backup_view_done(&view);
	succeed(estate_delete_backup(estate, backup, &view, &err));
	backup_view_done(&view);
	(void)snprintf(wanted, sizeof(wanted),
	    "missing: %s is missing\nleft-over: the copy of backup %s in Region eu-west-1 was left "
	    "behind\n",
	    backup, backup);
	expect(wanted);
}
END_TEST

START_TEST(expired_backups_are_ignored)
{
	run_again();
	machine.now += 91 * USEC_PER_DAY;
	succeed(estate_settle(estate, &err));
	expect("");
	machine.now += 9 * USEC_PER_DAY;
	succeed(estate_settle(estate, &err));
	expect("");
}
END_TEST

START_TEST(backup_deleted_before_the_drill_is_ignored)
{
	struct backup_view view;
	char backup[RESOURCE_ID_MAX + 1];

	list_backups(first.cluster_id, backup);
	succeed(estate_delete_backup(estate, backup, &view, &err));
	backup_view_done(&view);
	drill_state_free(start);
	succeed(drill_state_read(estate, NULL, NULL, &start, &err));
	succeed(drill_state_read(estate, start, NULL, &baseline, &err));
	machine.now += 8 * USEC_PER_DAY;
	succeed(estate_settle(estate, &err));
	expect("");
}
END_TEST

START_TEST(quorum_values_and_trust_anchors_are_compared)
{
	struct partition_row row;
	struct hsm_row hsm;
	struct store *store;
	bool found = false;

	run_again();
	store = begin();
	succeed(store_hsm_get(store, second.hsm_id, &hsm, &found, &err));
	succeed(store_partition_get(store, hsm.partition, &row, &err));
	row.quorum[QUORUM_USER] = 2;
	succeed(store_partition_update(store, &row, &err));
	succeed(store_anchor_add(store, row.id, &(struct anchor_row){1, (char[]){"PEM"}}, &err));
	commit();
	expect("inconsistent: the configuration of CLUSTER differs between HSMs in user-quorum, "
	       "trust anchor\n");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("end");
	TCase *tests = tcase_create("end");

	tcase_add_unchecked_fixture(tests, prepare_start, discard);
	tcase_add_checked_fixture(tests, setup_run, teardown_run);
	tcase_add_test(tests, generated_ids_and_key_material_are_ignored);
	tcase_add_test(tests, only_generated_ids_are_masked);
	tcase_add_test(tests, missing_duplicated_and_leftover_keys_are_reported);
	tcase_add_test(tests, changed_key_is_reported_with_the_differing_attributes);
	tcase_add_test(tests, hsms_that_disagree_are_inconsistent);
	tcase_add_test(tests, retry_after_lost_writes_matches_the_baseline);
	tcase_add_test(tests, deleted_key_material_is_reported_as_lost);
	tcase_add_test(tests, public_key_is_not_lost_while_its_private_key_exists);
	tcase_add_test(tests, material_on_one_hsm_or_in_kms_is_not_lost);
	tcase_add_test(tests, a_cluster_without_hsms_has_lost_its_keys);
	tcase_add_test(tests, kms_keys_are_compared_by_description_and_material);
	tcase_add_test(tests, copied_and_deleted_backups_are_reported);
	tcase_add_test(tests, expired_backups_are_ignored);
	tcase_add_test(tests, backup_deleted_before_the_drill_is_ignored);
	tcase_add_test(tests, quorum_values_and_trust_anchors_are_compared);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
