/* Tests reading a saved cluster inventory, and detecting that the inventory is incomplete. */
#include "base/pool.h"
#include "lists-fixture.h"

static struct list_files saved;
static struct saved_inventory twin;

/* Sets up an inventory in which alice owns keys 0 to 2, and bob owns key 3. */
static void setup(void)
{
	enter_scratch();
	saved = list_cluster('a', "FIPS", "one");
	list_user(&saved, "alice", "");
	list_user(&saved, "bob", "'locked': 'true'");
	for (size_t i = 0; i < 3; i++)
		list_key(&saved, i, "of-alice", "");
	set_members(list_key(&saved, 3, "of-bob", "'extractable': false"),
	    "'key-owners': [{'username': 'bob'}]");
}

static void teardown(void)
{
	saved_inventory_done(&twin);
	list_files_done(&saved);
	remove_scratch();
}

static const struct listed_cluster *read_lists(void)
{
	saved_inventory_done(&twin);
	succeed(saved_inventory_read("lists", &twin, &err));
	return twin.clusters;
}

/*
 * Reads the inventory, asserts that data is missing only for the resource 'what', and returns the
 * note about the missing data. If 'what' is NULL, the inventory must be complete.
 */
static const struct reader_note *expect_gap(const char *what)
{
	const struct reader_note *gap = NULL;

	read_lists();
	for (size_t i = 0; i < twin.n_notes; i++) {
		if (!twin.notes[i].is_gap)
			continue;
		gap = &twin.notes[i];
		ck_assert_msg(
		    what && strcmp(gap->what, what) == 0, "%s: %s", gap->what, gap->reason);
	}
	ck_assert_uint_eq(saved_inventory_count_gaps(&twin, NULL), what != NULL);
	return gap;
}

/*
 * Saves one page of a user's 'key list' output, with the keys from index 'first' up to but not
 * including 'end'.
 */
static void save_page(const char *name, size_t first, size_t end, size_t total)
{
	struct json *page = json_of("{'matched_keys': [], 'total_key_count': %zu}", total);

	for (size_t i = first; i < end; i++)
		ck_assert(json_append(
		    json_member_mutable(page, "matched_keys"), json_copy(json_at(saved.keys, i))));
	save_answer(&saved, name, page);
}

static struct json *attributes_of(size_t key)
{
	return json_member_mutable(json_at_mutable(saved.keys, key), "attributes");
}

static bool shows(const struct listed_key *key, enum key_attribute attribute)
{
	struct pool pool = {0};
	struct key_record record;

	listed_key_record(&pool, key, &record);
	pool_done(&pool);
	return key_knows(&record, FACT(attribute));
}

START_TEST(complete_inventory_has_no_missing_data)
{
	const struct listed_cluster *cluster;

	save_lists(&saved);
	expect_gap(NULL);
	cluster = twin.clusters;
	ck_assert_uint_eq(twin.n_clusters, 1);
	ck_assert_str_eq(cluster->cluster_id, CLUSTER_ID("a"));
	ck_assert_str_eq(cluster->region, "us-east-1");
	ck_assert_uint_eq(cluster->n_hsms, 2);
	ck_assert_uint_eq(cluster->n_users, 3);
	ck_assert(!cluster->users[1].is_locked && cluster->users[2].is_locked);
	ck_assert_uint_eq(cluster->n_keys, 4);
	ck_assert_uint_eq(cluster->keys[3].view.reference, FIRST_REFERENCE + 3);
	ck_assert_str_eq(cluster->keys[3].view.owner, "bob");
	ck_assert(!key_view_flag(&cluster->keys[3].view, ATTR_EXTRACTABLE));
}
END_TEST

START_TEST(pages_may_overlap_but_none_may_be_missing)
{
	save_cluster(&saved);
	save_page("bob.json", 3, 4, 1);
	save_page("alice.json", 0, 2, 3);
	expect_gap(CLUSTER_ID("a") "/alice.json");
	save_page("more.json", 1, 3, 3);
	expect_gap(NULL);
	ck_assert_uint_eq(twin.clusters->n_keys, 4);
}
END_TEST

START_TEST(each_crypto_user_needs_a_key_list)
{
	save_cluster(&saved);
	save_page("alice.json", 0, 3, 3);
	ck_assert_str_eq(expect_gap("user bob")->keys_of, "bob");
	ck_assert(!twin.clusters->users[1].is_unlisted && twin.clusters->users[2].is_unlisted);
}
END_TEST

START_TEST(a_key_of_an_unknown_type_is_omitted)
{
	set_members(attributes_of(1), "'key-type': 'chacha20'");
	save_lists(&saved);
	expect_gap("key 0x0000000000040001");
	ck_assert_uint_eq(twin.clusters->n_keys, 3);
	ck_assert_uint_eq(twin.clusters->n_omitted, 1);
}
END_TEST

START_TEST(conflicting_entries_for_a_key_make_the_inventory_incomplete)
{
	save_lists(&saved);
	set_members(attributes_of(3), "'extractable': true");
	save_page("bob.json", 3, 4, 1);
	expect_gap("key 0x0000000000040003");
}
END_TEST

START_TEST(missing_fields_are_marked_as_unknown)
{
	const struct listed_cluster *cluster;

	json_remove(attributes_of(0), "wrap-with-trusted");
	json_remove(saved.description, "Mode");
	save_lists(&saved);
	cluster = read_lists();
	ck_assert(!shows(&cluster->keys[0], ATTR_WRAP_WITH_TRUSTED));
	ck_assert(shows(&cluster->keys[1], ATTR_WRAP_WITH_TRUSTED));
	ck_assert_uint_eq(cluster->shown & (SHOWN_TYPE | SHOWN_MODE), SHOWN_TYPE);
	ck_assert_uint_gt(saved_inventory_count_gaps(&twin, cluster), 0);
}
END_TEST

/*
 * Saves a second cluster that shares a key with the first cluster. Returns true if the two clusters
 * are detected as clones.
 */
static bool is_clone(const char *certificate)
{
	struct list_files other = list_cluster('b', "FIPS", certificate ? certificate : "");

	if (!certificate)
		json_remove(other.description, "Certificates");
	list_user(&other, "alice", "");
	list_key(&other, 0, "of-alice", "");
	save_lists(&other);
	list_files_done(&other);
	read_lists();
	ck_assert_uint_eq(twin.n_clusters, 2);
	return twin.clusters[0].lineage == twin.clusters[1].lineage;
}

START_TEST(the_certificate_decides_which_clusters_are_clones)
{
	save_lists(&saved);
	ck_assert(!is_clone("another"));
	ck_assert(is_clone("one"));
	ck_assert(twin.clusters[1].shown & SHOWN_CLONES);
	ck_assert_int_eq(twin_number_materials(&twin, &err), 0);
	ck_assert_uint_eq(twin.clusters[0].keys[0].material, twin.clusters[1].keys[0].material);
	/*
	 * Without a certificate, a shared key suggests that the clusters are clones, but doesn't
	 * prove it.
	 */
	ck_assert(is_clone(NULL));
	ck_assert(!(twin.clusters[1].shown & SHOWN_CLONES));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("twin-read");
	TCase *tests = tcase_create("twin-read");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, complete_inventory_has_no_missing_data);
	tcase_add_test(tests, pages_may_overlap_but_none_may_be_missing);
	tcase_add_test(tests, each_crypto_user_needs_a_key_list);
	tcase_add_test(tests, a_key_of_an_unknown_type_is_omitted);
	tcase_add_test(tests, conflicting_entries_for_a_key_make_the_inventory_incomplete);
	tcase_add_test(tests, missing_fields_are_marked_as_unknown);
	tcase_add_test(tests, the_certificate_decides_which_clusters_are_clones);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
