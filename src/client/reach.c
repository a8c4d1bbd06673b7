/*
 * This file builds the warnings for a login or a change that didn't reach every HSM in the cluster.
 */
#include "client/private.h"

#include "base/bytes.h"
#include "localhsm/hsm-rules.h"

#include <stdlib.h>
#include <string.h>

/*
 * Messages that say why a request didn't reach an HSM. Don't reword "refused the login", because
 * runbooks search for that text.
 */
static const char *const reasons[] = {
    [MISS_AWAY] = "cannot be reached",
    [MISS_JOINING] = "is still joining the cluster",
    [MISS_MFA] = "requires a new MFA login",
    [MISS_LOGIN] = "refused the login",
    [MISS_USER] = "does not have the user",
    [MISS_REFUSED] = "refused the change",
};

static_assert(CLUSTER_HSMS_MAX <= 32, "LINK_BIT() needs one bit for each HSM");

#define BIT(miss) (1U << (miss))

struct report {
	struct bytes hsms;
	/* The reasons why the request didn't reach some HSMs, as a mask of 'enum miss' bits. */
	unsigned misses;
};

struct hsm_ids connection_name_hsms(const struct connection *connection, uint32_t mask)
{
	const char *absent = connection->n_absent > 0 ? connection->absent[0].hsm_id : "";
	struct bytes list = BYTES_INIT;
	struct hsm_ids ids = {""};

	for (size_t i = 0; i < connection->n_links; i++) {
		if (mask & LINK_BIT(i))
			bytes_append_format(&list, ", %s", connection->links[i].hsm.hsm_id);
	}
	sentence_print(ids.list, sizeof(ids.list), "%s", list.len ? bytes_text(&list) + 2 : absent);
	bytes_done(&list);
	return ids;
}

static void add_missed_hsm(struct report *report, const char *hsm_id, enum miss miss)
{
	bytes_append_format(
	    &report->hsms, "%s%s %s", report->hsms.len ? ", " : "", hsm_id, reasons[miss]);
	report->misses |= BIT(miss);
}

static void add_missed_links(
    const struct connection *connection, const struct fan_out *change, struct report *report)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];

		if (change && link->lacks_user)
			add_missed_hsm(report, link->hsm.hsm_id, MISS_USER);
		else if (change && link->refused)
			add_missed_hsm(report, link->hsm.hsm_id, MISS_REFUSED);
		else if (connection->role != ROLE_NONE && link->session.role == ROLE_NONE)
			add_missed_hsm(
			    report, link->hsm.hsm_id, link->wants_factor ? MISS_MFA : MISS_LOGIN);
	}
}

static void add_absent_hsms(const struct connection *connection, struct report *report)
{
	for (size_t i = 0; i < connection->n_absent; i++)
		add_missed_hsm(report, connection->absent[i].hsm_id, connection->absent[i].miss);
}

/*
 * Appends the steps that the user should take, such as "Once every HSM can be reached, log in
 * again, and run the command again."
 */
static void advise_steps(
    const struct connection *connection, unsigned misses, enum remedy remedy, struct bytes *text)
{
	bool again = remedy == REMEDY_AGAIN || remedy == REMEDY_APPROVE_AGAIN;
	bool needs_wait = misses & (BIT(MISS_AWAY) | BIT(MISS_JOINING));
	bool uses_mfa = connection->second_factor || (misses & BIT(MISS_MFA));
	bool needs_login = misses & (BIT(MISS_MFA) | BIT(MISS_LOGIN)) || (needs_wait && uses_mfa);

	if (!needs_login && !again) {
		bytes_append_text(
		    text, " The client logs in automatically once an HSM is available.");
		return;
	}
	if (needs_wait)
		bytes_append_text(text, " Once every HSM can be reached, ");
	else if (misses & (BIT(MISS_LOGIN) | BIT(MISS_USER)))
		bytes_append_text(text, " Then ");
	else if (misses & BIT(MISS_REFUSED))
		bytes_append_text(text, " The other HSMs applied the change. Fix the cause, and ");
	else
		bytes_append_text(text, " To reach every HSM, ");
	if (needs_login)
		bytes_append_format(text, "log in again%s%s",
		    uses_mfa ? " with 'login mfa-token-sign'" : "", again ? ", and " : "");
	if (again)
		bytes_append_text(text, "run the command again");
	/*
	 * Rerunning the command requires a new quorum token, because the first attempt consumed the
	 * token on all HSMs.
	 */
	if (remedy == REMEDY_APPROVE_AGAIN)
		bytes_append_text(text, " with a new approved quorum token");
	bytes_append_text(text, ".");
}

/*
 * Appends the same advice that 'localhsm check' gives. Merely repeating the command would never
 * reach an HSM that has the old password, and would lock the user out of that HSM.
 */
static void advise_own_password(const struct connection *connection, struct bytes *text)
{
	bytes_append_text(text,
	    " An HSM that still has an old password counts each login with the new password "
	    "as a failure, and locks the account after too many failures.");
	if (connection->role == ROLE_ADMIN)
		bytes_append_text(text,
		    " Once every HSM is available, log in with each old password in turn and "
		    "run the command. Finally, log in with the new password and run the "
		    "command once more. Specify the same new password every time.");
	else
		bytes_append_text(text, " Once every HSM is available, log out, and ask an admin "
					"to run the same command for you.");
}

static void advise_refused_login(
    const struct connection *connection, enum remedy remedy, struct bytes *text)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];

		if (link->session.role != ROLE_NONE || link->wants_factor ||
		    (remedy == REMEDY_OWN_PASSWORD && !link->lacks_self))
			continue;
		bytes_append_format(text, " Ask %s admin to repair user %s on %s with %s.",
		    ADMIN_FOR(connection->role), connection->username, link->hsm.hsm_id,
		    link->lacks_self
			? "'user create' and the same password, unless the user is being deleted"
			: "'user change-password'");
		if (connection->second_factor && !link->lacks_self)
			bytes_append_text(text,
			    " If the user's MFA key differs on that HSM, the admin must instead "
			    "repeat the last 'user change-mfa token-sign' command for the user.");
	}
	if (connection->role == ROLE_ADMIN && remedy != REMEDY_OWN_PASSWORD)
		bytes_append_text(text, ONLY_ADMIN_ADVICE);
}

static void advise(
    const struct connection *connection, unsigned misses, enum remedy remedy, struct bytes *text)
{
	if (misses & BIT(MISS_LOGIN))
		advise_refused_login(connection, remedy, text);
	if (misses & BIT(MISS_USER))
		bytes_append_text(text, " Run 'user create' to add the missing user.");
	if (remedy == REMEDY_REPLACE)
		bytes_append_text(text, " Delete those HSMs, and create new ones. They don't "
					"contain any users or keys yet.");
	else if (remedy == REMEDY_KEYS_FOLLOW && (misses & BIT(MISS_REFUSED)))
		bytes_append_text(text,
		    " The other HSMs stored the key, and the cluster will try to synchronize "
		    "it. Run 'key list' before you create the key again.");
	else if (remedy == REMEDY_KEYS_FOLLOW)
		bytes_append_text(text, " Token keys are copied to those HSMs automatically within "
					"a few minutes, if the keys' users exist on them.");
	else if (remedy == REMEDY_OWN_PASSWORD)
		advise_own_password(connection, text);
	else
		advise_steps(connection, misses, remedy, text);
}

/*
 * Drops the warning if it repeats the previous one. Otherwise, a session that creates 1,000 keys
 * would get the same warning 1,000 times.
 */
static void drop_repeated(struct connection *connection)
{
	char *warning = connection->warning;

	if (warning && connection->last_warning && strcmp(warning, connection->last_warning) == 0) {
		free(warning);
		connection->warning = NULL;
	} else {
		free(connection->last_warning);
		connection->last_warning = warning ? strdup(warning) : NULL;
	}
}

static void warn(struct connection *connection, const char *what, struct report *report,
    enum remedy remedy, const char *meanwhile)
{
	struct bytes text = BYTES_INIT;

	bytes_append_format(
	    &text, "%s: %s.", what, report->hsms.len ? bytes_text(&report->hsms) : "");
	advise(connection, report->misses, remedy, &text);
	if (meanwhile)
		bytes_append_format(&text, " %s", meanwhile);
	connection_warn(connection, &text);
	if (remedy == REMEDY_KEYS_FOLLOW && !(report->misses & BIT(MISS_REFUSED)))
		drop_repeated(connection);
}

void connection_warn(struct connection *connection, struct bytes *text)
{
	/* If memory ran out, skip the warning instead of failing the request. */
	if (!bytes_failed(text)) {
		ports_log(connection->client->ports, LOG_LEVEL_WARN, "client::request", "%s",
		    bytes_text(text));
		free(connection->warning);
		connection->warning = bytes_detach(text, NULL);
		connection->warning_is_transient = false;
	}
	bytes_done(text);
}

/*
 * Forgets the last warning after a change has reached every HSM, so that the next problem is
 * reported again.
 */
static void forget_warning(struct connection *connection)
{
	free(connection->last_warning);
	connection->last_warning = NULL;
}

/* Returns true if an HSM that might have the logged-in user didn't apply the last change. */
static bool may_keep_password(const struct connection *connection)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		const struct hsm_link *link = &connection->links[i];

		if (link->refused || (link->session.role == ROLE_NONE && !link->lacks_self))
			return true;
	}
	return connection->n_absent > 0;
}

void connection_report_change(struct connection *connection, const struct fan_out *fan_out)
{
	struct report report = {.hsms = BYTES_INIT};
	enum remedy remedy = fan_out->remedy;

	if (remedy == REMEDY_BY_DURABILITY)
		remedy = fan_out->durability == STORE_NO_FLUSH ? REMEDY_NONE : REMEDY_AGAIN;
	if (remedy == REMEDY_OWN_PASSWORD && !may_keep_password(connection))
		remedy = REMEDY_AGAIN;
	if (remedy == REMEDY_AGAIN && (fan_out->approvals[0] || fan_out->approvals[1]))
		remedy = REMEDY_APPROVE_AGAIN;
	if (fan_out->only || remedy == REMEDY_NONE)
		return;
	connection_report_joining(connection, fan_out);
	add_missed_links(connection, fan_out, &report);
	add_absent_hsms(connection, &report);
	if (report.misses)
		warn(connection, "The change did not reach every HSM", &report, remedy,
		    fan_out->meanwhile);
	else
		forget_warning(connection);
	bytes_done(&report.hsms);
}

void connection_report_login(struct connection *connection)
{
	struct report report = {.hsms = BYTES_INIT};
	bool is_transient;

	add_missed_links(connection, NULL, &report);
	is_transient = !report.misses && !connection->second_factor;
	add_absent_hsms(connection, &report);
	if (report.misses) {
		warn(connection, "The login did not succeed on every HSM", &report, REMEDY_LOGIN,
		    NULL);
		connection->warning_is_transient = is_transient;
	}
	bytes_done(&report.hsms);
}

char *connection_take_warning(struct connection *connection, bool *is_transient)
{
	char *warning = connection->warning;

	connection->warning = NULL;
	*is_transient = connection->warning_is_transient;
	return warning;
}
