/*
 * Finds problems with the credentials in environment variables, without logging in. A user might
 * have put a password where the role or username belongs, so messages quote a username only if that
 * user exists.
 */
#include "base/utf8.h"
#include "lab/doctor/checks.h"
#include "localhsm/hsm-user.h"

#include <string.h>

#define CHECK "credentials"

/* The predicted result of a login, ordered from best to worst. */
enum outlook { WORKS, NOT_ASKED, UNRELIABLE, IS_LOCKED, HAS_MFA, HAS_OTHER_ROLE, IS_UNKNOWN };

struct preset {
	const char *variable, *partner;
	bool has_role; /* True if 'partner' names the environment variable that holds the role. */
	enum user_role role;
	const char *username, *password;
};

static enum outlook outlook_in(const struct known_cluster *cluster, const char *name,
    enum user_role role, const struct user_view **found)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct user_view *user = *found = &cluster->users[i];

		if (strcmp(user->username, name) != 0)
			continue;
		if (user->role != role && user->role != ROLE_INCONSISTENT &&
		    !(user->role == ROLE_UNACTIVATED_ADMIN && role == ROLE_ADMIN))
			return HAS_OTHER_ROLE;
		if (user->mfa == STRATEGY_ENABLED)
			return HAS_MFA;
		if (user->locked != USER_UNLOCKED)
			return IS_LOCKED;
		return check_find(&cluster->report, RULE_INCONSISTENT_PASSWORD, name) ||
			       check_find(&cluster->report, RULE_INCONSISTENT_USER, name)
			   ? UNRELIABLE
			   : WORKS;
	}
	return cluster->users ? IS_UNKNOWN : NOT_ASKED;
}

/*
 * Checks one set of credentials. They might be meant for any configured cluster, so the best result
 * among all clusters is reported.
 */
static void check_login(struct doctor *doctor, const struct preset *preset)
{
	static const char *const causes[] = {
	    [UNRELIABLE] = "A login might fail, because this user's account or password is not the "
			   "same on all HSMs",
	    [IS_LOCKED] = "This user is locked and can't log in",
	    [HAS_MFA] = "This user has MFA enabled, so credentials in environment variables aren't "
			"enough to log in",
	    [HAS_OTHER_ROLE] =
		"A login would fail, because this user doesn't have the required role"};
	const size_t characters = utf8_count(preset->password, strlen(preset->password));
	enum outlook best = doctor->n_clusters > 0 ? IS_UNKNOWN : NOT_ASKED;
	const struct user_view *user = NULL, *found = NULL;
	char name[USERNAME_MAX + 1];

	if (user_name_normalise(preset->username, name, NULL) != 0)
		name[0] = '\0';
	for (size_t i = 0; i < doctor->n_clusters; i++) {
		const enum outlook outlook =
		    outlook_in(&doctor->clusters[i], name, preset->role, &found);

		user = outlook < best ? found : user;
		best = outlook < best ? outlook : best;
	}
	if (best == IS_UNKNOWN) {
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The username in %s doesn't exist in any configured cluster", preset->variable);
	} else if (characters < HSM_PASSWORD_MIN || characters > PASSWORD_MAX) {
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The password for the user in %s is too short or too long to be valid",
		    preset->variable);
	} else if (user && causes[best]) {
		doctor_report(doctor, CHECK, best == UNRELIABLE ? DOCTOR_WARNING : DOCTOR_BROKEN,
		    "%s specifies the %s %s. %s", preset->variable, user_role_name(user->role),
		    user->username, causes[best]);
	} else {
		if (best == NOT_ASKED)
			doctor_report(doctor, CHECK, DOCTOR_SKIPPED,
			    "The username in %s wasn't verified, because a cluster is slow or "
			    "unreachable",
			    preset->variable);
		return;
	}
	if (user && best == HAS_OTHER_ROLE && preset->has_role && user->role != ROLE_APPLIANCE_USER)
		doctor_export(
		    doctor, preset->partner, preset->role == ROLE_ADMIN ? "crypto-user" : "admin");
	else
		doctor_step(doctor, "unset", preset->variable, preset->partner);
}

static void check_pair(struct doctor *doctor, const struct doctor_login *login)
{
	const char *role_variable = login->role_variable, *pin_variable = login->pin_variable;
	const enum error_code rc = login->error.code;

	if (login->role != ROLE_NONE)
		check_login(doctor, &(struct preset){pin_variable, role_variable, true, login->role,
					login->username, login->password});
	if (rc == ERR_OK)
		return;
	/*
	 * Don't print the original error, because it quotes the variable's value, which might be a
	 * password.
	 */
	if (rc == ERR_CREDENTIALS_ROLE)
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "%s must be set to admin or crypto-user", role_variable);
	else
		doctor_report(doctor, CHECK, DOCTOR_BROKEN, "%s", login->error.text);
	if (login->has_pin && rc != ERR_CREDENTIALS_FORM)
		doctor_export(doctor, role_variable, login->names_admin ? "admin" : "crypto-user");
	else
		doctor_step(doctor, "unset", role_variable, pin_variable);
}

/* Checks the n3fips_password variable, which the OpenSSL modules read if CLOUDHSM_PIN isn't set. */
static void check_old_pin(struct doctor *doctor, const char *pin)
{
	const size_t len = strcspn(pin, ":");
	char name[USERNAME_MAX + 1] = "";

	if (len <= USERNAME_MAX)
		memcpy(name, pin, len);
	check_login(doctor, &(struct preset){"n3fips_password", "CLOUDHSM_PIN", false,
				ROLE_CRYPTO_USER, name, pin + len + (pin[len] == ':')});
}

void doctor_check_credentials(struct doctor *doctor)
{
	const char *user = doctor_variable(doctor, "HSM_USER"),
		   *password = doctor_variable(doctor, "HSM_PASSWORD");
	const char *old_pin = doctor_variable(doctor, "n3fips_password");
	const size_t before = doctor->n_findings;

	if (old_pin && !doctor->host->logins[0].has_pin)
		check_old_pin(doctor, old_pin);
	for (size_t i = 0; i < ARRAY_LENGTH(doctor->host->logins); i++)
		check_pair(doctor, &doctor->host->logins[i]);
	if (user && password) {
		check_login(doctor, &(struct preset){"HSM_USER", "HSM_PASSWORD", false,
					ROLE_CRYPTO_USER, user, password});
	} else if (user || password) {
		doctor_report(doctor, CHECK, DOCTOR_WARNING,
		    "Only one of HSM_USER and HSM_PASSWORD is set, but the JCE provider needs "
		    "both");
		doctor_step(doctor, "unset", "HSM_USER", "HSM_PASSWORD");
	}
	if (doctor->n_findings == before)
		doctor_report(doctor, CHECK, DOCTOR_OK,
		    "No problems were found in the credential environment variables "
		    "(passwords weren't tested)");
}
