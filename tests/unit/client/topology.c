/* HSMs go, come, and are replaced under a session that is open all the while. */
#include "fault-fixture.h"
#include "localhsm/quorum.h"
#include "store/store.h"
#include "client-fixture.h"
#include "judges.h"

static struct listing list(void)
{
	return list_keys("attr.class=secret-key");
}

static void make_session_key(void)
{
	const struct key_template template = {.label = "fleeting", .session = true};
	struct key_view key;

	succeed(
	    key_generate(connection, SECRET_SPEC(KEY_AES, 32), &template, &key, NULL, NULL, &err));
	key_view_done(&key);
}

/* A token key on both HSMs, and a session key on the first. */
static void make_keys(void)
{
	struct key_view key;

	make_alice();
	succeed(make_aes("lasting", &key));
	key_view_done(&key);
	make_session_key();
	ck_assert_uint_eq(count_keys("attr.class=secret-key"), 2);
}

/* Tampering */

static void tamper(const struct hsm_view *hsm)
{
	succeed(estate_fault_set(estate, hsm->hsm_id, FAULT_TAMPER, &err));
}

static int64_t count_rows(const char *table, const char *ip)
{
	struct store *store = estate_store(estate);
	struct hsm_row hsm;
	char path[600], sql[128];
	sqlite3_stmt *s;
	sqlite3 *db;
	bool found;
	int64_t count;

	succeed(store_begin_read(store, &err));
	succeed(store_hsm_by_ip(store, ip, &hsm, &found, &err));
	store_end_read(store);
	snprintf(path, sizeof(path), "%s/estate.db", home);
	snprintf(sql, sizeof(sql), "SELECT count(*) FROM %s WHERE partition = %lld", table,
	    (long long)hsm.partition);
	ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &s, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_step(s), SQLITE_ROW);
	count = sqlite3_column_int64(s, 0);
	sqlite3_finalize(s);
	sqlite3_close(db);
	return count;
}

START_TEST(tampered_hsm_holds_nothing)
{
	static const char *const tables[] = {"user", "key", "login", "anchor", "token"};

	make_keys();
	ck_assert_int_ne(count_rows("user", first.eni_ip), 0);
	tamper(&first);
	for (size_t i = 0; i < ARRAY_LENGTH(tables); i++)
		ck_assert_int_eq(count_rows(tables[i], first.eni_ip), 0);
	ck_assert_int_ne(count_rows("user", second.eni_ip), 0);
	ck_assert_int_ne(count_rows("key", second.eni_ip), 0);
}
END_TEST

START_TEST(session_goes_on_without_a_tampered_hsm)
{
	make_keys();
	succeed(config_set_option_flag(config, 0, "disable_key_availability_check", true, &err));
	tamper(&first);
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	make_session_key();
	ck_assert_uint_eq(count_keys("attr.label=fleeting"), 1);
}
END_TEST

START_TEST(session_ends_with_the_last_hsm)
{
	make_keys();
	tamper(&first);
	tamper(&second);
	refuse(client_connect(client, NULL, &connection, &err), ERR_HSM_DISCONNECTED,
	    "HSM is disconnected");
	ck_assert_int_eq(connection_role(connection), ROLE_NONE);
}
END_TEST

START_TEST(tampered_hsm_is_replaced_under_the_session)
{
	struct fault_view *faults = NULL;
	struct listing listed;
	size_t count = 0;

	make_keys();
	tamper(&first);
	look();
	machine.now += 900 * SECOND;
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	listed = list();
	ck_assert_uint_eq(listed.page.count, 1);
	ck_assert_str_eq(listed.keys[0].label, "lasting");
	ck_assert_int_eq(listed.keys[0].cluster_coverage, COVERAGE_FULL);
	succeed(estate_fault_list(estate, &faults, &count, &err));
	ck_assert_uint_eq(count, 0);
	free(faults);
}
END_TEST

START_TEST(tampering_cannot_be_cleared)
{
	struct fault_view *faults = NULL;
	size_t count = 0;

	tamper(&first);
	succeed(estate_fault_set(estate, first.hsm_id, FAULT_SLOW, &err));
	succeed(estate_fault_set(estate, second.hsm_id, FAULT_UNREACHABLE, &err));
	refuse(estate_fault_clear(estate, NULL, FAULT_TAMPER, &count, &err), ERR_LAB,
	    "can't be cleared");
	ck_assert_uint_eq(count, 0);
	succeed(estate_fault_clear(estate, NULL, FAULT_KINDS, &count, &err));
	ck_assert_uint_eq(count, 2);
	succeed(estate_fault_list(estate, &faults, &count, &err));
	ck_assert_uint_eq(count, 1);
	ck_assert_str_eq(faults[0].hsm_id, first.hsm_id);
	ck_assert_int_eq(faults[0].kind, FAULT_TAMPER);
	free(faults);
}
END_TEST

/* Replacing: the control plane puts another HSM, with what the old one held, to the same address.
 */

static void replace(const struct hsm_view *hsm, enum hsm_type type)
{
	struct store *store = estate_store(estate);
	struct partition partition;
	struct hsm_row row;
	bool found;

	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(store_hsm_by_ip(store, hsm->eni_ip, &row, &found, &err));
	succeed(partition_copy(store, row.partition, type, &partition, &err));
	row.partition = partition.row.id;
	succeed(store_hsm_put(store, &row, &err));
	succeed(store_commit(store, &err));
}

static void set_cluster(enum cluster_state state, enum hsm_type type)
{
	struct store *store = estate_store(estate);
	struct cluster_row row;
	bool found;

	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(store_cluster_get(store, first.cluster_id, &row, &found, &err));
	row.state = state;
	row.type = type;
	succeed(store_cluster_put(store, &row, &err));
	cluster_row_done(&row);
	succeed(store_commit(store, &err));
}

START_TEST(session_logs_in_on_an_hsm_that_was_replaced)
{
	struct listing listed;

	make_keys();
	replace(&first, HSM_TYPE_HSM2M_MEDIUM);
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	listed = list();
	ck_assert_uint_eq(listed.page.count, 1);
	ck_assert_str_eq(listed.keys[0].label, "lasting");
	ck_assert_int_eq(listed.keys[0].cluster_coverage, COVERAGE_FULL);
}
END_TEST

START_TEST(session_goes_on_when_all_hsms_are_others)
{
	make_keys();
	replace(&first, HSM_TYPE_HSM2M_MEDIUM);
	replace(&second, HSM_TYPE_HSM2M_MEDIUM);
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	/* The session key has gone with its HSM. */
	ck_assert_uint_eq(count_keys("attr.class=secret-key"), 1);
}
END_TEST

static bool has_cluster_service(void)
{
	struct quorum_values values;

	succeed(quorum_get_values(connection, &values, &err));
	return values.has_cluster;
}

/* Either way: back from hsm2m.medium, which is what this cluster is. */
static const struct {
	enum cluster_state state;
	enum hsm_type type;
} changes[] = {
    {CLUSTER_MODIFY_IN_PROGRESS, HSM_TYPE_HSM1_MEDIUM},
    {CLUSTER_MODIFY_IN_PROGRESS, HSM_TYPE_HSM2M_MEDIUM},
    {CLUSTER_ROLLBACK_IN_PROGRESS, HSM_TYPE_HSM1_MEDIUM},
    {CLUSTER_ROLLBACK_IN_PROGRESS, HSM_TYPE_HSM2M_MEDIUM},
};

START_TEST(cluster_that_changes_its_type_has_both)
{
	struct hsm_info *infos = NULL;
	size_t count = 0;

	make_keys();
	ck_assert(has_cluster_service());
	set_cluster(changes[_i].state, changes[_i].type);
	replace(&second, HSM_TYPE_HSM1_MEDIUM);
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	ck_assert_uint_eq(count_keys("attr.class=secret-key"), 2);
	ck_assert(!has_cluster_service());
	succeed(client_hsm_info(connection, &infos, &count, &err));
	ck_assert_uint_eq(count, 2);
	ck_assert_str_ne(infos[0].model, infos[1].model);
	ck_assert_ptr_nonnull(strstr(infos[1].model, "NITROX"));
	free(infos);
}
END_TEST

START_TEST(cluster_that_does_not_has_one)
{
	replace(&second, HSM_TYPE_HSM1_MEDIUM);
	refuse(client_connect(client, NULL, &connection, &err), ERR_ESTATE_ALTERED,
	    "the contents of an HSM belong to a different cluster");
}
END_TEST

/* One by one, while the client slept. */
START_TEST(session_outlives_a_migration)
{
	struct listing listed;

	make_keys();
	replace(&first, HSM_TYPE_HSM1_MEDIUM);
	replace(&second, HSM_TYPE_HSM1_MEDIUM);
	set_cluster(CLUSTER_ACTIVE, HSM_TYPE_HSM1_MEDIUM);
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_CRYPTO_USER);
	listed = list();
	ck_assert_uint_eq(listed.page.count, 1);
	ck_assert_str_eq(listed.keys[0].label, "lasting");
}
END_TEST

START_TEST(session_of_a_user_who_did_not_outlive_it_ends)
{
	make_alice();
	succeed(client_logout(connection, &err));
	log_in("alice", ROLE_CRYPTO_USER);
	replace(&first, HSM_TYPE_HSM1_MEDIUM);
	replace(&second, HSM_TYPE_HSM1_MEDIUM);
	set_cluster(CLUSTER_ACTIVE, HSM_TYPE_HSM1_MEDIUM);
	run_sql("DELETE FROM user WHERE name = 'alice'");
	look();
	ck_assert_int_eq(connection_role(connection), ROLE_NONE);
}
END_TEST

static void toggle_mode(struct cluster_row *row)
{
	row->mode = row->mode == CLUSTER_MODE_FIPS ? CLUSTER_MODE_NON_FIPS : CLUSTER_MODE_FIPS;
}

static void toggle_lineage(struct cluster_row *row)
{
	row->lineage[sizeof(row->lineage) - 1] ^= 1U;
}

static void (*const toggles[])(struct cluster_row *row) = {toggle_mode, toggle_lineage};

static void edit_cluster(void (*edit)(struct cluster_row *row))
{
	struct store *store = estate_store(estate);
	struct cluster_row row;
	bool found = false;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_cluster_get(store, first.cluster_id, &row, &found, &err));
	edit(&row);
	succeed(store_cluster_put(store, &row, &err));
	cluster_row_done(&row);
	succeed(store_commit(store, &err));
}

START_TEST(an_hsm_must_have_the_mode_and_lineage_of_its_cluster)
{
	edit_cluster(toggles[_i]);
	refuse(client_connect(client, NULL, &connection, &err), ERR_ESTATE_ALTERED,
	    "the contents of an HSM belong to a different cluster");
	edit_cluster(toggles[_i]);
	look();
}
END_TEST

static int connect_new_client(void)
{
	client_free(client);
	succeed(client_new(estate_store(estate), config, &ports, &client, &err));
	return client_connect(client, NULL, &connection, &err);
}

START_TEST(strict_mode_rejects_an_expired_cluster_certificate)
{
	forbid(LENIENCY_CERTIFICATE_TIME);
	succeed(connect_new_client());
	machine.now += INT64_C(200) * 365 * 86400 * SECOND;
	refuse(connect_new_client(), ERR_CERTIFICATE, "");
	leniency_set_judge(LENIENCY_NO_JUDGE);
	succeed(connect_new_client());
}
END_TEST

/* Replaces the configuration with one that has the given port and extra members, and connects. */
static int connect_with(int port, const char *members)
{
	struct bytes text = BYTES_INIT;
	char path[96];

	ck_assert_int_gt(snprintf(path, sizeof(path), "%s/edited.cfg", client_dir), 0);
	bytes_append_format(&text,
	    "{\"clusters\": [{\"type\": \"hsm1\", \"cluster\": {%s"
	    "\"hsm_ca_file\": \"%s/customerCA.crt\", \"servers\": "
	    "[{\"hostname\": \"%s\", \"port\": %d, \"enable\": true}]}}]}",
	    members, client_dir, first.eni_ip, port);
	succeed(file_write(path, text.data, text.len, 0600, NULL, &err));
	bytes_done(&text);
	client_free(client);
	client = NULL;
	config_free(config);
	succeed(config_load_file(client_dir, path, &config, &err));
	return connect_new_client();
}

START_TEST(strict_mode_rejects_a_wrong_port)
{
	succeed(connect_with(2224, ""));
	forbid(LENIENCY_WRONG_PORT);
	refuse(connect_with(2224, ""), ERR_HSM_DISCONNECTED, "");
	succeed(connect_with(2223, ""));
}
END_TEST

START_TEST(a_client_key_needs_a_client_certificate)
{
	refuse(connect_with(2223, "\"client_key_hsm_tls_path\": \"client.key\", "),
	    ERR_CONFIG_FILE, "client_cert_hsm_tls_path");
	succeed(connect_with(2223, ""));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-topology");
	TCase *tests = tcase_create("topology");

	add_fixtures(tests, prepare, setup);
	tcase_add_test(tests, tampered_hsm_holds_nothing);
	tcase_add_test(tests, session_goes_on_without_a_tampered_hsm);
	tcase_add_test(tests, session_ends_with_the_last_hsm);
	tcase_add_test(tests, tampered_hsm_is_replaced_under_the_session);
	tcase_add_test(tests, tampering_cannot_be_cleared);
	tcase_add_test(tests, session_logs_in_on_an_hsm_that_was_replaced);
	tcase_add_test(tests, session_goes_on_when_all_hsms_are_others);
	tcase_add_loop_test(
	    tests, cluster_that_changes_its_type_has_both, 0, ARRAY_LENGTH(changes));
	tcase_add_test(tests, cluster_that_does_not_has_one);
	tcase_add_test(tests, session_outlives_a_migration);
	tcase_add_test(tests, session_of_a_user_who_did_not_outlive_it_ends);
	tcase_add_loop_test(tests, an_hsm_must_have_the_mode_and_lineage_of_its_cluster, 0, ARRAY_LENGTH(toggles));
	tcase_add_test(tests, strict_mode_rejects_an_expired_cluster_certificate);
	tcase_add_test(tests, strict_mode_rejects_a_wrong_port);
	tcase_add_test(tests, a_client_key_needs_a_client_certificate);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
