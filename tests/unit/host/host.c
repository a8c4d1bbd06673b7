/* Tests how a program or library opens the estate, and a client with its configuration and log. */
#include "localhsm/host.h"

#include "base/error.h"
#include "base/hints.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"
#include "unit.h"

#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char lab[32];

static void make_lab(void)
{
	(void)snprintf(lab, sizeof(lab), "/tmp/localhsm-host-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(lab));
	ck_assert_int_eq(setenv("LOCALHSM_HOME", lab, 1), 0);
	ck_assert_int_eq(unsetenv("LOCALHSM_CLIENT"), 0);
}

static int remove_file(
    const char *path, const struct stat *status UNUSED, int type UNUSED, struct FTW *place UNUSED)
{
	return remove(path);
}

static void remove_lab(void)
{
	ck_assert_int_eq(nftw(lab, remove_file, 16, FTW_DEPTH | FTW_PHYS), 0);
}

static void make_estate(void)
{
	struct error err = ERROR_INIT;
	struct host host;

	host_init(&host, NULL);
	ck_assert_msg(host_open_estate(&host, true, &err) == 0, "%s", err.text);
	host_close(&host);
}

/*
 * Writes a client configuration. If 'address' is NULL, the configuration has no HSM address, as
 * before configure-cli is run.
 */
static void configure(const char *address)
{
	struct error err = ERROR_INIT;
	struct host host;
	int rc;

	host_init(&host, NULL);
	rc = host_find(&host, HOME_EDIT, &err);
	if (rc == 0)
		rc = host_edit_config(&host, &err);
	if (rc == 0 && address)
		rc = config_set_servers(host.config, &address, 1, &err);
	if (rc == 0)
		rc = host_save_config(&host, &err);
	ck_assert_msg(rc == 0, "%s", err.text);
	host_close(&host);
}

START_TEST(estate_is_created_only_on_request)
{
	struct error err = ERROR_INIT;
	const struct estate *estate;
	struct host host;

	host_init(&host, NULL);
	ck_assert_int_eq(host_open_estate(&host, false, &err), ERR_ESTATE_MISSING);
	ck_assert_ptr_null(host.estate);
	ck_assert_int_eq(host_open_estate(&host, true, &err), 0);
	estate = host.estate;
	ck_assert_int_eq(host_open_estate(&host, false, &err), 0);
	ck_assert_ptr_eq(host.estate, estate);
	host_close(&host);
	ck_assert_ptr_null(host.estate);
	ck_assert_ptr_null(host.home.estate);
	ck_assert_int_eq(host_open_estate(&host, false, &err), 0);
	host_close(&host);
}
END_TEST

START_TEST(opening_a_client_can_be_retried_after_a_failure)
{
	struct error err = ERROR_INIT;
	const struct config *config;
	const char *warning;
	struct host host;

	configure("10.0.0.1");
	host_init(&host, NULL);
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), ERR_ESTATE_MISSING);
	ck_assert_ptr_null(warning);
	ck_assert_ptr_null(host.client);
	config = host.config;
	ck_assert_ptr_nonnull(config);
	make_estate();
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), 0);
	ck_assert_ptr_nonnull(host.client);
	ck_assert_ptr_eq(host.config, config);
	ck_assert(host.ports.log == client_log_write);
	host_close(&host);
	/*
	 * Closing the host must reset the log callback, so that nothing writes to the closed log.
	 */
	ck_assert(host.ports.log != client_log_write);
	ports_log(&host.ports, LOG_LEVEL_ERROR, "test", "nowhere");
}
END_TEST

START_TEST(a_client_needs_a_configured_cluster)
{
	struct error err = ERROR_INIT;
	const char *warning;
	struct host host;

	host_init(&host, NULL);
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), ERR_CONFIG_MISSING);
	configure(NULL);
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), ERR_CONFIG_HOSTNAME);
	host_close(&host);
	ck_assert_int_eq(host_open_client(&host, "no-such.cfg", &warning, &err), ERR_CONFIG_NAMED);
	host_close(&host);
}
END_TEST

START_TEST(a_log_that_cannot_be_written_is_a_warning)
{
	struct error err = ERROR_INIT;
	const char *warning;
	struct host host;
	char run[64];

	configure("10.0.0.1");
	make_estate();
	(void)snprintf(run, sizeof(run), "%s/client/run", lab);
	ck_assert_int_eq(rmdir(run), 0);
	ck_assert_int_eq(symlink("/dev/null", run), 0);
	host_init(&host, NULL);
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), 0);
	ck_assert_ptr_nonnull(warning);
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), 0);
	ck_assert_ptr_null(warning);
	host_close(&host);
}
END_TEST

static bool has_fix(const char *library, enum error_code code)
{
	struct error err = ERROR_INIT;

	err.code = code;
	application_advise(library, &err);
	hint_fit(&err, &(struct hint_reader){.component = library});
	return err.hint[0] != '\0';
}

START_TEST(an_error_with_a_fix_in_one_library_has_one_in_all)
{
	static const char *const others[] = {CONFIG_JCE, CONFIG_DYN, CONFIG_OPENSSL_PROVIDER};

	ck_assert(has_fix(CONFIG_JCE, ERR_THROTTLED));
	for (size_t i = 0; error_at(i) != ERR_OK; i++) {
		const enum error_code code = error_at(i);

		for (size_t j = 0; j < ARRAY_LENGTH(others); j++)
			ck_assert_msg(has_fix(others[j], code) == has_fix(CONFIG_PKCS11, code),
			    "%s has a fix in only one of pkcs11 and %s", error_name(code),
			    others[j]);
	}
}
END_TEST

START_TEST(a_library_without_any_configuration_names_its_own_file)
{
	struct error err = ERROR_INIT;
	const char *warning;
	struct host host;

	host_init(&host, NULL);
	host.program = CONFIG_PKCS11;
	ck_assert_int_eq(host_open_client(&host, NULL, &warning, &err), ERR_CONFIG_MISSING);
	ck_assert_ptr_nonnull(strstr(err.text, "/etc/cloudhsm-pkcs11.cfg: No such file"));
	host_close(&host);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("host");
	TCase *tests = tcase_create("host");

	tcase_add_checked_fixture(tests, make_lab, remove_lab);
	tcase_add_test(tests, estate_is_created_only_on_request);
	tcase_add_test(tests, opening_a_client_can_be_retried_after_a_failure);
	tcase_add_test(tests, a_client_needs_a_configured_cluster);
	tcase_add_test(tests, a_log_that_cannot_be_written_is_a_warning);
	tcase_add_test(tests, an_error_with_a_fix_in_one_library_has_one_in_all);
	tcase_add_test(tests, a_library_without_any_configuration_names_its_own_file);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
