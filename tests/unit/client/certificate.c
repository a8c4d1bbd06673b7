/*
 * Tests certificate writes that follow another client's write, or that meet the inconsistent HSMs
 * of an earlier release.
 */
#include "localhsm/certificate.h"

#include "client-fixture.h"
#include "client/private.h"

/* The result borrows 'text', so don't free it. */
static struct bytes bytes_of(char *text)
{
	return (struct bytes){.data = (unsigned char *)text, .len = strlen(text)};
}

#define ATTRIBUTES(text) bytes_of((char[]){text})

static void put_on_hsm(size_t hsm, const struct certificate *certificate)
{
	struct partition *partition = &connection->links[hsm].partition;

	succeed(store_begin(partition->store, STORE_FLUSH, &err));
	succeed(partition_certificate_put(partition, certificate, &err));
	succeed(store_commit(partition->store, &err));
}

/* Checks the attributes of an HSM's certificates. In 'expected', a semicolon follows each one. */
static void expect_on_hsm(size_t hsm, const char *expected)
{
	const struct partition *partition = &connection->links[hsm].partition;
	struct certificate *all = NULL;
	struct bytes actual = BYTES_INIT;
	size_t count = 0;

	succeed(store_begin_read(partition->store, &err));
	succeed(partition_certificate_list(partition, &all, &count, &err));
	store_end_read(partition->store);
	for (size_t i = 0; i < count; i++) {
		bytes_append(&actual, all[i].attributes.data, all[i].attributes.len);
		bytes_append_char(&actual, ';');
	}
	ck_assert_str_eq(bytes_text(&actual), expected);
	bytes_done(&actual);
	certificates_free(all, count);
}

START_TEST(write_based_on_an_outdated_read_changes_nothing)
{
	struct certificate old = {0, ATTRIBUTES("old")}, renamed = {0, ATTRIBUTES("renamed")};

	succeed(certificate_put(connection, &old, &err));
	succeed(certificate_replace(connection, &old, &renamed.attributes, &err));
	ck_assert_int_eq(certificate_replace(connection, &old, NULL, &err), ERR_KEY_NOT_SINGLE);
	expect_on_hsm(1, "renamed;");
	renamed.reference = old.reference;
	succeed(certificate_replace(connection, &renamed, NULL, &err));
	ck_assert_int_eq(
	    certificate_replace(connection, &renamed, &old.attributes, &err), ERR_KEY_NOT_SINGLE);
	expect_on_hsm(0, "");
}
END_TEST

START_TEST(other_certificate_with_the_same_reference_is_kept)
{
	const struct certificate web = {1, ATTRIBUTES("web")}, www = {1, ATTRIBUTES("www")};

	put_on_hsm(0, &web);
	put_on_hsm(1, &(struct certificate){1, ATTRIBUTES("api")});
	put_on_hsm(1, &(struct certificate){2, ATTRIBUTES("mail")});
	succeed(certificate_put(connection, &(struct certificate){0, ATTRIBUTES("new")}, &err));
	succeed(certificate_replace(connection, &web, &www.attributes, &err));
	expect_on_hsm(0, "www;new;");
	succeed(certificate_replace(connection, &www, NULL, &err));
	expect_on_hsm(0, "new;");
	expect_on_hsm(1, "api;mail;new;");
}
END_TEST

START_TEST(writes_are_rejected_during_a_migration)
{
	struct certificate web = {0, ATTRIBUTES("web")};
	struct partition partition = connection->links[0].partition;

	succeed(certificate_put(connection, &web, &err));
	partition.row.limited_write = true;
	succeed(store_begin(partition.store, STORE_FLUSH, &err));
	succeed(store_partition_update(partition.store, &partition.row, &err));
	succeed(store_commit(partition.store, &err));
	ck_assert_int_eq(certificate_put(connection, &web, &err), ERR_LIMITED_WRITE);
	ck_assert_int_eq(certificate_replace(connection, &web, NULL, &err), ERR_LIMITED_WRITE);
	expect_on_hsm(1, "web;");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-certificate");
	TCase *tests = tcase_create("certificates");

	add_fixtures(tests, prepare, setup);
	tcase_add_test(tests, write_based_on_an_outdated_read_changes_nothing);
	tcase_add_test(tests, other_certificate_with_the_same_reference_is_kept);
	tcase_add_test(tests, writes_are_rejected_during_a_migration);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
