/* Requests to the HSMs of a connection: reading what they hold, and a write to each of them. */
#include "client/private.h"

#include "base/guess.h"
#include "base/leniency.h"
#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>

static int open_read(struct connection *connection, bool is_cached, struct error *err)
{
	struct store *store = connection->client->store;
	/* With a certificate each refresh reads the cluster, which takes a snapshot. */
	const struct store_mark *mark = connection->client_certificate ? NULL : &connection->seen;
	int rc = is_cached ? store_begin_cached_read(store, mark, err) : store_begin_read(store, err);

	if (rc)
		return rc;
	rc = connection_refresh(connection, err);
	if (rc)
		store_end_read(store);
	return rc;
}

static int begin_read(struct connection *connection, bool is_cached, struct error *err)
{
	int rc = open_read(connection, is_cached, err);

	if (!rc && connection_has_joined(connection)) {
		store_end_read(connection->client->store);
		rc = connection_login_joined(connection, err);
		if (!rc)
			rc = open_read(connection, is_cached, err);
	}
	if (rc == ERR_HSM_DISCONNECTED)
		connection_close_abandoned(connection);
	return rc;
}

int connection_begin_read(struct connection *connection, struct error *err)
{
	return begin_read(connection, false, err);
}

int connection_begin_cached_read(struct connection *connection, struct error *err)
{
	return begin_read(connection, connection->logs_only_changes, err);
}

/* What cannot be written down changes no answer. */
static void write_refusals(struct connection *connection)
{
	struct error failure = ERROR_INIT;

	if (partition_write_refusals(connection->client->store, &failure) != 0)
		ports_log(connection->client->ports, LOG_LEVEL_ERROR, "client::quorum",
		    "Cannot write the rejected quorum approval to the audit log: %s", failure.text);
}

void connection_end_read(struct connection *connection)
{
	store_end_read(connection->client->store);
	write_refusals(connection);
	connection_close_abandoned(connection);
	connection_answered(connection);
}

/* Returns an error only when the transaction cannot go on; what the HSM said is in *answer. */
static int ask(struct client *client, struct hsm_link *link, const struct fan_out *fan_out,
    int *answer, struct error *refusal, struct error *err)
{
	struct store *store = client->store;
	/* The refusal of a single HSM undoes the whole transaction. */
	bool needs_part = !fan_out->only || link->hsm.loses_writes;
	int rc = needs_part ? store_part_begin(store, err) : 0;

	if (rc)
		return rc;
	if (client->is_in_command && !client->command_time)
		client->command_time = store_now(store);
	link->session.request_time = client->command_time;
	*answer = fan_out->each(link, fan_out->context, refusal);
	link->session.request_time = 0;
	/* A failure of ours is no refusal of the HSM: nothing more can be asked of anybody. */
	if (*answer && error_is_fault((enum error_code) * answer)) {
		*err = *refusal;
		return *answer;
	}
	if (!needs_part)
		return 0;
	return *answer || link->hsm.loses_writes ? store_part_undo(store, err)
						 : store_part_keep(store, err);
}

static bool is_no_failure(const struct fan_out *fan_out, int answer)
{
	return answer == (int)fan_out->absent || answer == (int)fan_out->standing;
}

/* A change that is kept, and goes to the whole cluster. */
static bool is_lasting(const struct fan_out *fan_out)
{
	return fan_out->durability == STORE_FLUSH && !fan_out->only;
}

static int raise_fault(const struct fan_out *fan_out, const char *hsms, struct error *err)
{
	char faulted[24], asked[24];

	(void)snprintf(faulted, sizeof(faulted), "%zu", fan_out->faulted);
	(void)snprintf(asked, sizeof(asked), "%zu", fan_out->asked);
	error_raise(err, fan_out->failed_on_some ? fan_out->failed_on_some : ERR_HSM_REFUSED,
	    faulted, asked);
	error_advise(err, "%s %s an injected fault that rejects changes. Run 'localhsm fault "
	    "list' to see it.%s", hsms,
	    fan_out->faulted == 1 ? "has" : "have",
	    fan_out->failed_on_some || fan_out->all_or_none
		? ""
		: " The other HSMs applied the change.");
	return (int)err->code;
}

/* A request that every HSM would refuse alike by its rules does not meet the fault. */
static int ask_faulted(struct connection *connection, struct fan_out *fan_out,
    enum error_code others, struct error *err)
{
	for (size_t i = 0; i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];
		struct error refusal = ERROR_INIT;
		int answer = 0, rc;

		if (!link->refused || !link->hsm.faults.has[FAULT_REFUSES])
			continue;
		/* No HSM has accepted, so the caller undoes whatever this one does. */
		rc = ask(connection->client, link, fan_out, &answer, &refusal, err);
		if (rc || answer != (int)others)
			return rc;
	}
	fan_out->faulted = 0;
	return 0;
}

/* *is_refused: an HSM refused by its own rules, and not because of a fault. */
static int ask_all(
    struct connection *connection, struct fan_out *fan_out, bool *is_refused, struct error *err)
{
	struct error absent = ERROR_INIT, failure = ERROR_INIT;
	uint32_t faulted = 0, failed = 0;

	for (size_t i = 0; i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];
		struct error refusal = ERROR_INIT;
		int answer = 0, rc;

		link->lacks_user = link->refused = false;
		/* An HSM that refused the login, for want of the user, is not asked. */
		if ((fan_out->only && link != fan_out->only) ||
		    (connection->role != ROLE_NONE && link->session.role == ROLE_NONE))
			continue;
		fan_out->asked++;
		if (connection->meets_faults && link->hsm.faults.has[FAULT_REFUSES] &&
		    is_lasting(fan_out)) {
			link->refused = true;
			fan_out->faulted++;
			faulted |= LINK_BIT(i);
			continue;
		}
		rc = ask(connection->client, link, fan_out, &answer, &refusal, err);
		if (rc)
			return rc;
		/* With keep_partial the caller's error names the HSM. */
		link->refused = answer && !is_no_failure(fan_out, answer) && !fan_out->keep_partial;
		fan_out->accepted += answer == 0;
		link->lacks_user =
		    answer && fan_out->changes_user && answer == (int)fan_out->absent;
		if (is_no_failure(fan_out, answer) && !absent.code)
			absent = refusal;
		else if (!is_no_failure(fan_out, answer) && !failure.code)
			failure = refusal;
		failed |= answer && answer == (int)failure.code ? LINK_BIT(i) : 0;
	}
	if (fan_out->faulted && !fan_out->accepted && (failure.code || absent.code) &&
	    ask_faulted(connection, fan_out, failure.code ? failure.code : absent.code, err) != 0)
		return (int)err->code;
	*is_refused = failure.code != ERR_OK;
	if (failure.code)
		*err = failure;
	else if (fan_out->faulted)
		return raise_fault(fan_out, connection_name_hsms(connection, faulted).list, err);
	else if (fan_out->accepted)
		return 0;
	else if (absent.code)
		*err = absent;
	else
		return error_raise(err, ERR_USER_REQUIRED);
	if (failure.code && fan_out->accepted && !fan_out->keep_partial)
		client_advise_refusal(&failure, connection_name_hsms(connection, failed).list, err);
	return (int)err->code;
}

/* An approval is for one request, whichever HSMs it came to. */
static int spend_everywhere(
    struct connection *connection, const struct fan_out *fan_out, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; !rc && i < connection->n_links; i++) {
		struct hsm_link *link = &connection->links[i];

		for (size_t j = 0; !rc && j < ARRAY_LENGTH(fan_out->approvals); j++)
			rc = partition_spend(
			    &link->partition, &link->session, fan_out->approvals[j], err);
	}
	return rc;
}

/* Whether the HSMs that accepted a request keep it, although another one has failed it. */
static bool keeps_partial(const struct fan_out *fan_out, bool is_refused)
{
	if (fan_out->accepted == 0 || fan_out->all_or_none)
		return false;
	if (fan_out->keep_partial)
		return true;
	/*
	 * A partial change to a user or a policy remains (CloudHSM User Guide, cluster-synchronization),
	 * so don't record the guess, which would make the drill try a rollback.
	 */
	if (!fan_out->kind || !starts_with(fan_out->kind, "key-"))
		return !guess_is_other(GUESS_PARTIAL_CHANGE);
	if (is_refused && !fan_out->faulted && leniency_allows(LENIENCY_ROLLBACK_OF_KEYS))
		return false;
	return guess_holds(GUESS_PARTIAL_CHANGE);
}

static int raise_too_few(
    const struct connection *connection, const struct fan_out *fan_out, struct error *err)
{
	char minimum[24], accepted[24];
	uint32_t refused = 0;

	for (size_t i = 0; i < connection->n_links; i++)
		refused |= connection->links[i].refused ? LINK_BIT(i) : 0;
	(void)snprintf(minimum, sizeof(minimum), "%" PRIu64, connection->minimum_hsms);
	(void)snprintf(accepted, sizeof(accepted), "%zu", fan_out->accepted);
	error_raise(err, ERR_TOO_FEW_HSMS, minimum, accepted);
	error_advise(err, "%s rejected the key, so it was removed from the other HSMs.",
	    connection_name_hsms(connection, refused).list);
	return ERR_TOO_FEW_HSMS;
}

/* Asks the HSMs, and decides on their answers. *keeps: what they accepted is to be committed. */
static int ask_and_decide(
    struct connection *connection, struct fan_out *fan_out, bool *keeps, struct error *err)
{
	bool is_refused = false;
	int rc = ask_all(connection, fan_out, &is_refused, err);

	*keeps = rc == 0;
	if (rc == 0 || error_is_fault((enum error_code)rc))
		return rc;
	if (fan_out->makes_key && fan_out->accepted > 0) {
		if (fan_out->accepted < connection->minimum_hsms)
			return raise_too_few(connection, fan_out, err);
		if (connection->minimum_hsms > 0 || !guess_holds(GUESS_PARTIAL_KEY)) {
			error_clear(err);
			*keeps = true;
			return 0;
		}
	}
	*keeps = keeps_partial(fan_out, is_refused);
	return rc;
}

/* Whether one HSM has served the request without a write. If not, the write says why. */
static bool try_cached_read(struct connection *connection, struct fan_out *fan_out)
{
	struct error ignored = ERROR_INIT;

	if (!fan_out->may_skip_write || !connection->logs_only_changes || fan_out->approvals[0] ||
	    connection_begin_cached_read(connection, &ignored) != 0)
		return false;
	fan_out->committed = fan_out->before(connection, fan_out, &ignored) == 0 && fan_out->only &&
			     fan_out->each(fan_out->only, fan_out->context, &ignored) == 0;
	fan_out->asked = fan_out->accepted = fan_out->committed;
	store_end_read(connection->client->store);
	return fan_out->committed;
}

/*
 * Refreshes the list of HSMs at the start of a write transaction, and logs in to new HSMs. The
 * transaction is committed before such a login, because its background tasks might have added them.
 */
static int refresh_for_write(
    struct connection *connection, enum store_durability durability, struct error *err)
{
	struct store *store = connection->client->store;
	int rc = connection_refresh(connection, err);

	if (!rc && connection_has_joined(connection)) {
		rc = store_commit(store, err);
		if (!rc)
			rc = connection_login_joined(connection, err);
		if (!rc)
			rc = store_begin(store, durability, err);
		if (!rc)
			rc = connection_refresh(connection, err);
	}
	return rc;
}

/* Sets committed. An error with it is the refusal of some HSMs. */
static int try_fan_out(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct store *store = connection->client->store;
	struct error failure = ERROR_INIT;
	bool keeps = false;
	int rc = store_begin(store, fan_out->durability, err);

	fan_out->asked = fan_out->accepted = fan_out->faulted = 0;
	fan_out->only = NULL;
	fan_out->committed = false;
	if (rc)
		return rc;
	rc = refresh_for_write(connection, fan_out->durability, err);
	if (!rc && fan_out->before)
		rc = fan_out->before(connection, fan_out, err);
	if (!rc)
		rc = ask_and_decide(connection, fan_out, &keeps, err);
	if (keeps && spend_everywhere(connection, fan_out, &failure) == 0)
		fan_out->committed = store_commit(store, &failure) == 0;
	else
		store_rollback(store);
	if (failure.code) {
		*err = failure;
		rc = (int)failure.code;
	}
	/* What the links say may be what was undone. */
	if (rc)
		connection->seen = (struct store_mark){.is_filled = false};
	return rc;
}

int connection_send(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	unsigned waited = 0;
	int rc;

	do {
		rc = try_cached_read(connection, fan_out) ? 0 : try_fan_out(connection, fan_out, err);
	} while (!fan_out->committed && connection_try_again(connection, rc, &waited, err));
	write_refusals(connection);
	connection_close_abandoned(connection);
	if (fan_out->committed && fan_out->accepted)
		connection_report_change(connection, fan_out);
	if (fan_out->faulted)
		connection_count_refusal(connection);
	if (rc == 0 && is_lasting(fan_out))
		rc = connection_receive_answer(connection, err);
	connection_answered(connection);
	return rc;
}

int connection_fan_out(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const bool is_tested = fan_out->kind && connection_is_in_trial(connection);

	if (is_tested && fan_out->durability == STORE_FLUSH)
		return connection_send_in_trial(connection, fan_out, err);
	if (is_tested && fan_out->makes_key)
		return connection_send_operation(connection, fan_out, err);
	return connection_send(connection, fan_out, err);
}
