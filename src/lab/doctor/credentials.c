/*
 * Finds problems with the credentials in environment variables, without logging in. A user might
 * have put a password where the role or username belongs, so messages quote a username only if that
 * user exists.
 */
#include "base/utf8.h"
#include "lab/doctor/checks.h"
#include "localhsm/hsm-user.h"

#include <string.h>
#include <strings.h>

#define CHECK "credentials"

/* The predicted result of a login, ordered from best to worst. */
enum login_result {
	LOGIN_WORKS,
	LOGIN_NOT_CHECKED,
	LOGIN_UNRELIABLE,
	LOGIN_LOCKED,
	LOGIN_NEEDS_MFA,
	LOGIN_WRONG_ROLE,
	LOGIN_UNKNOWN_USER
};

struct login_variables {
	const char *variable, *partner;
	/* True if the environment variable named by 'partner' contains the user's role. */
	bool has_role;
	enum user_role role;
	const char *username, *password;
};

static enum login_result predict_login(const struct known_cluster *cluster, const char *name,
    enum user_role role, const struct user_view **found)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct user_view *user = *found = &cluster->users[i];

		if (strcasecmp(user->username, name) != 0)
			continue;
		if (user->role != role && user->role != ROLE_INCONSISTENT &&
		    !(user->role == ROLE_UNACTIVATED_ADMIN && role == ROLE_ADMIN))
			return LOGIN_WRONG_ROLE;
		if (user->mfa == STRATEGY_ENABLED)
			return LOGIN_NEEDS_MFA;
		if (user->locked != USER_UNLOCKED)
			return LOGIN_LOCKED;
		return check_find(&cluster->report, RULE_INCONSISTENT_PASSWORD, name) ||
			       check_find(&cluster->report, RULE_INCONSISTENT_USER, name)
			   ? LOGIN_UNRELIABLE
			   : LOGIN_WORKS;
	}
	return cluster->users ? LOGIN_UNKNOWN_USER : LOGIN_NOT_CHECKED;
}

/*
 * Checks one set of credentials. They might be meant for any configured cluster, so the best result
 * among all clusters is reported.
 */
static void check_login(struct doctor *doctor, const struct login_variables *login)
{
	static const char *const causes[] = {
	    [LOGIN_UNRELIABLE] = "A login might fail, because this user's account or password is "
				 "not the same on all HSMs",
	    [LOGIN_LOCKED] = "This user is locked and can't log in",
	    [LOGIN_NEEDS_MFA] = "This user has MFA enabled, so credentials in environment "
				"variables aren't enough to log in",
	    [LOGIN_WRONG_ROLE] =
		"A login would fail, because this user doesn't have the required role"};
	const size_t characters = utf8_count(login->password, strlen(login->password));
	enum login_result best = doctor->n_clusters > 0 ? LOGIN_UNKNOWN_USER : LOGIN_NOT_CHECKED;
	const struct user_view *user = NULL, *found = NULL;
	char name[USERNAME_MAX + 1];

	if (user_name_normalise(login->username, name, NULL) != 0)
		name[0] = '\0';
	for (size_t i = 0; i < doctor->n_clusters; i++) {
		const enum login_result result =
		    predict_login(&doctor->clusters[i], name, login->role, &found);

		user = result < best ? found : user;
		best = result < best ? result : best;
	}
	if (best == LOGIN_UNKNOWN_USER) {
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The environment variable %s specifies a user who doesn't exist in any "
		    "configured cluster",
		    login->variable);
	} else if (characters < HSM_PASSWORD_MIN || characters > PASSWORD_MAX) {
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The environment variable %s specifies a user whose password is too short or "
		    "too long. A password must be %d to %d characters long",
		    login->variable, HSM_PASSWORD_MIN, PASSWORD_MAX);
	} else if (user && causes[best]) {
		doctor_report(doctor, CHECK,
		    best == LOGIN_UNRELIABLE ? DOCTOR_WARNING : DOCTOR_BROKEN,
		    "The environment variable %s specifies user %s (role: %s). %s", login->variable,
		    user->username, user_role_name(user->role), causes[best]);
	} else {
		if (best == LOGIN_NOT_CHECKED)
			doctor_report(doctor, CHECK, DOCTOR_SKIPPED,
			    "The username in the environment variable %s wasn't verified, because "
			    "localhsm couldn't retrieve the list of HSM users",
			    login->variable);
		return;
	}
	if (user && best == LOGIN_WRONG_ROLE && login->has_role &&
	    user->role != ROLE_APPLIANCE_USER)
		doctor_export(
		    doctor, login->partner, login->role == ROLE_ADMIN ? "crypto-user" : "admin");
	else
		doctor_step(doctor, "unset", login->variable, login->partner);
}

static void check_pair(struct doctor *doctor, const struct doctor_login *login)
{
	const char *role_variable = login->role_variable, *pin_variable = login->pin_variable;
	const enum error_code rc = login->error.code;

	if (login->role != ROLE_NONE)
		check_login(doctor, &(struct login_variables){pin_variable, role_variable, true,
					login->role, login->username, login->password});
	if (rc == ERR_OK)
		return;
	/*
	 * Don't print the original error, because it quotes the variable's value, which might be a
	 * password.
	 */
	if (rc == ERR_CREDENTIALS_ROLE)
		doctor_report(doctor, CHECK, DOCTOR_BROKEN,
		    "The environment variable %s must be set to admin or crypto-user",
		    role_variable);
	else
		doctor_report(doctor, CHECK, DOCTOR_BROKEN, "%s", login->error.text);
	if (login->has_pin && rc != ERR_CREDENTIALS_FORM)
		doctor_export(doctor, role_variable, login->names_admin ? "admin" : "crypto-user");
	else
		doctor_step(doctor, "unset", role_variable, pin_variable);
}

/* Checks the n3fips_password variable, which the OpenSSL modules read if CLOUDHSM_PIN isn't set. */
static void check_n3fips_password(struct doctor *doctor, const char *pin)
{
	const size_t len = strcspn(pin, ":");
	char name[USERNAME_MAX + 1] = "";

	if (len <= USERNAME_MAX)
		memcpy(name, pin, len);
	check_login(doctor, &(struct login_variables){"n3fips_password", "CLOUDHSM_PIN", false,
				ROLE_CRYPTO_USER, name, pin + len + (pin[len] == ':')});
}

void doctor_check_credentials(struct doctor *doctor)
{
	const char *user = doctor_variable(doctor, "HSM_USER"),
		   *password = doctor_variable(doctor, "HSM_PASSWORD");
	const char *old_pin = doctor_variable(doctor, "n3fips_password");
	const size_t before = doctor->n_findings;

	if (old_pin && !doctor->host->logins[0].has_pin)
		check_n3fips_password(doctor, old_pin);
	for (size_t i = 0; i < ARRAY_LENGTH(doctor->host->logins); i++)
		check_pair(doctor, &doctor->host->logins[i]);
	if (user && password) {
		check_login(doctor, &(struct login_variables){"HSM_USER", "HSM_PASSWORD", false,
					ROLE_CRYPTO_USER, user, password});
	} else if (user || password) {
		doctor_report(doctor, CHECK, DOCTOR_WARNING,
		    "Only one of HSM_USER and HSM_PASSWORD is set, but the JCE provider needs "
		    "both");
		doctor_step(doctor, "unset", "HSM_USER", "HSM_PASSWORD");
	}
	if (doctor->n_findings == before)
		doctor_report(doctor, CHECK, DOCTOR_OK,
		    "No problems were found in the credential environment variables (passwords "
		    "weren't tested)");
}
