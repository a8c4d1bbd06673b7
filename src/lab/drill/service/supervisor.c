/* Plays one scenario: starts the service, repeats the request, and judges what the caller saw. */
#include "lab/drill/service/private.h"

#include "base/files.h"
#include "base/guess.h"
#include "base/ports.h"
#include "lab/child.h"
#include "lab/drill/isolation.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

/* The service works again after this many consecutive successes, if it used an HSM for them. */
#define STREAK 10
#define WARM_UP_REQUESTS 4
#define THROTTLED_REQUESTS 3
#define OUTAGE_REQUESTS 8
#define RESTART_INTERVAL_MS 1000
/* The pause after a failed request doubles each time, because the service's timers are real. */
#define PAUSE_MIN_MS 25U
#define PAUSE_MAX_MS 1000U
#define START_PAUSE_MAX_MS 200U

static bool is_healthy(const struct supervisor *supervisor)
{
	return supervisor->failure.code == 0 && !supervisor->pool.failed;
}

static struct scenario_facts *facts_of(struct supervisor *supervisor)
{
	return &supervisor->trial.scenario.facts;
}

static void pause_longer(const struct supervisor *supervisor, unsigned *pause_ms, unsigned most)
{
	(void)ports_sleep(supervisor->request->ports, *pause_ms);
	*pause_ms = 2 * *pause_ms < most ? 2 * *pause_ms : most;
}

static void add_mark(struct supervisor *supervisor, struct scenario_mark mark)
{
	struct drill_scenario *scenario = &supervisor->trial.scenario;

	*POOL_ADD(&supervisor->pool, scenario->marks, scenario->n_marks) = mark;
}

static void mark_now(struct supervisor *supervisor, enum mark_kind kind)
{
	add_mark(supervisor,
	    (struct scenario_mark){kind, (unsigned)(drill_monotonic_ms() - supervisor->began)});
}

static void restart(struct supervisor *supervisor)
{
	keeper_stop(supervisor);
	mark_now(supervisor, MARK_RESTART);
	keeper_start(supervisor);
}

/* Sends a request and records it. First restarts a service that has exited, as systemd would. */
static bool send_one(struct supervisor *supervisor)
{
	struct scenario_mark mark;

	if (keeper_has_exited(supervisor) &&
	    drill_monotonic_ms() - supervisor->started >= RESTART_INTERVAL_MS)
		restart(supervisor);
	mark = request_run(supervisor);
	add_mark(supervisor, mark);
	facts_of(supervisor)->n_unexpected +=
	    mark.kind != MARK_SUCCEEDED && !supervisor->expects_failures;
	return mark.kind == MARK_SUCCEEDED;
}

static void send_many(struct supervisor *supervisor, unsigned count)
{
	for (unsigned i = 0; i < count && is_healthy(supervisor); i++)
		(void)send_one(supervisor);
}

/*
 * Counts the evidence that the service uses an HSM. Random numbers count only for a service that
 * needs nothing else, because they don't show that its keys work.
 */
static unsigned count_work(const struct supervisor *supervisor)
{
	const struct activity *activity = &supervisor->activity;

	return supervisor->needs_only_random ? activity->n_random : activity->calls.operations;
}

/* Sends unrecorded requests until one succeeds, the service exits, or the time has passed. */
static enum scenario_obstacle await_start(struct supervisor *supervisor, int64_t limit_ms)
{
	unsigned pause_ms = PAUSE_MIN_MS;

	while (is_healthy(supervisor) && drill_monotonic_ms() - supervisor->started < limit_ms) {
		pause_longer(supervisor, &pause_ms, START_PAUSE_MAX_MS);
		if (request_run(supervisor).kind == MARK_SUCCEEDED)
			return OBSTACLE_NONE;
		if (supervisor->request_status == STATUS_NOT_FOUND ||
		    supervisor->request_status == STATUS_NOT_EXECUTABLE)
			return OBSTACLE_BAD_REQUEST;
		if (keeper_has_exited(supervisor))
			return OBSTACLE_EXIT;
	}
	return OBSTACLE_NO_SUCCESS;
}

/*
 * Restarts the service while it can't use the HSMs, and gives it ample time to meet that condition.
 * On a busy machine, the wait continues until the service has opened its library.
 */
static void restart_in_condition(struct supervisor *supervisor)
{
	const int64_t ample_ms =
	    RESTART_INTERVAL_MS + 2 * (int64_t)facts_of(supervisor)->startup_ms;
	const unsigned n_opened = supervisor->activity.n_opened;
	int64_t wait_ms = ample_ms;

	restart(supervisor);
	while (await_start(supervisor, wait_ms) == OBSTACLE_NO_SUCCESS && n_opened > 0 &&
	       supervisor->activity.n_opened == n_opened && wait_ms < supervisor->start_limit_ms)
		wait_ms += ample_ms;
}

static int64_t recovery_limit_ms(struct supervisor *supervisor)
{
	const bool has_restarted = scenario_count(&supervisor->trial.scenario, MARK_RESTART) > 0;

	return (int64_t)supervisor->request->service.recovery_seconds * 1000 +
	       (has_restarted ? RESTART_INTERVAL_MS + facts_of(supervisor)->startup_ms : 0);
}

/* Sends requests until the service works again. Returns false if it doesn't in time. */
static bool await_recovery(struct supervisor *supervisor)
{
	struct scenario_facts *facts = facts_of(supervisor);
	const int64_t began = drill_monotonic_ms();
	unsigned streak = 0, pause_ms = PAUSE_MIN_MS, work = count_work(supervisor);
	bool has_failed = false;

	facts->recovery_ms = 0;
	while (is_healthy(supervisor) && (streak < STREAK || count_work(supervisor) == work)) {
		const int64_t elapsed = drill_monotonic_ms() - began;

		/* A streak that has begun in time may finish. */
		if ((streak == 0 || streak >= STREAK) && elapsed > recovery_limit_ms(supervisor)) {
			facts->recovery_ms = (unsigned)elapsed;
			facts->is_bypassing = streak > 0;
			return false;
		}
		if (streak == 0 && has_failed)
			facts->recovery_ms = (unsigned)elapsed;
		streak = send_one(supervisor) ? streak + 1 : 0;
		if (streak == 0) {
			pause_longer(supervisor, &pause_ms, PAUSE_MAX_MS);
			work = count_work(supervisor);
			has_failed = true;
		} else if (streak >= STREAK && count_work(supervisor) == work) {
			(void)ports_sleep(supervisor->request->ports, PAUSE_MIN_MS);
		}
	}
	return true;
}

/* Keeps the end of the service's log as it is when the scenario ends. */
static void keep_log(struct supervisor *supervisor)
{
	const int log =
	    open(pool_format(&supervisor->pool, "%s" TRIAL_OUTPUT, supervisor->directory),
		O_RDONLY | O_CLOEXEC);

	supervisor->trial.n_runs = 1;
	(void)!process_read_tail(&supervisor->pool, log, supervisor->request->only != NULL,
	    supervisor->trial.runs, &supervisor->failure);
	if (log >= 0)
		(void)close(log);
}

/* Finds out whether a restart helps. Those requests aren't part of the scenario's record. */
static void try_restart(struct supervisor *supervisor)
{
	struct drill_scenario before = supervisor->trial.scenario;

	restart(supervisor);
	before.facts.restart_helped = await_recovery(supervisor);
	before.marks = supervisor->trial.scenario.marks;
	supervisor->trial.scenario = before;
}

static void check_recovery(struct supervisor *supervisor)
{
	struct drill_trial *trial = &supervisor->trial;
	struct tallies *errors = &supervisor->activity.errors;

	supervisor->expects_failures = false;
	if (trial->scenario.kind != SCENARIO_LOAD)
		*errors = (struct tallies){.total = 0};
	if (!await_recovery(supervisor)) {
		trial->lapse.reason = REASON_NO_RECOVERY;
		trial->lapse.lacks_login =
		    trial->guesses.has[GUESS_PKCS11_LOGIN_AFTER_OUTAGE] && !getenv(GUESS_VARIABLE);
	}
	trial->lapse.n_failed = errors->total;
	trial->lapse.errors = tallies_describe_errors(&supervisor->pool, errors);
}

/* Sends requests during a fault, and then waits for the service to work again. */
static void play_fault(struct supervisor *supervisor, enum fault_kind fault, unsigned n_requests)
{
	const bool starts_in_fault = supervisor->trial.scenario.kind == SCENARIO_START_IN_OUTAGE;

	if (starts_in_fault)
		keeper_stop(supervisor);
	condition_switch(supervisor, fault, true);
	mark_now(supervisor, MARK_BEGIN);
	supervisor->expects_failures = true;
	if (starts_in_fault)
		restart_in_condition(supervisor);
	send_many(supervisor, n_requests);
	condition_switch(supervisor, fault, false);
	mark_now(supervisor, MARK_END);
	check_recovery(supervisor);
}

static void send_two(struct supervisor *supervisor)
{
	send_many(supervisor, 2);
}

static void play_replace(struct supervisor *supervisor)
{
	mark_now(supervisor, MARK_BEGIN);
	condition_replace_hsms(supervisor, send_two);
	mark_now(supervisor, MARK_END);
	check_recovery(supervisor);
}

/* The service keeps the old password through an outage and a restart, or until a lockout. */
static void play_password(struct supervisor *supervisor)
{
	const unsigned n_logins = supervisor->activity.calls.logins;

	condition_change_passwords(supervisor);
	mark_now(supervisor, MARK_BEGIN);
	supervisor->expects_failures = true;
	send_many(supervisor, OUTAGE_REQUESTS);
	if (!condition_find_lockout(supervisor)) {
		condition_switch(supervisor, FAULT_UNREACHABLE, true);
		condition_switch(supervisor, FAULT_UNREACHABLE, false);
		send_many(supervisor, OUTAGE_REQUESTS);
	}
	if (!condition_find_lockout(supervisor)) {
		restart_in_condition(supervisor);
		send_two(supervisor);
		(void)condition_find_lockout(supervisor);
	}
	mark_now(supervisor, MARK_END);
	facts_of(supervisor)->n_stale_logins = supervisor->activity.calls.logins - n_logins;
}

static void play_load(struct supervisor *supervisor)
{
	struct scenario_facts *facts = facts_of(supervisor);

	facts->is_unreliable = facts->n_unexpected > 0;
	if (facts->is_unreliable)
		check_recovery(supervisor);
}

/*
 * Sends requests without a fault, and counts the service's calls. The scenario 'load' sends all of
 * its requests here. The others stop early when they have seen that the request reaches an HSM.
 */
static enum scenario_obstacle measure(struct supervisor *supervisor)
{
	const bool is_load = supervisor->trial.scenario.kind == SCENARIO_LOAD;
	struct scenario_facts *facts = facts_of(supervisor);
	struct activity *activity = &supervisor->activity;

	activity->calls = (struct scenario_calls){.operations = 0};
	activity->n_random = 0;
	activity->errors = (struct tallies){.total = 0};
	while (is_healthy(supervisor) &&
	       facts->n_measured < supervisor->request->service.n_requests &&
	       (is_load || facts->n_measured < WARM_UP_REQUESTS || count_work(supervisor) == 0)) {
		(void)send_one(supervisor);
		facts->n_measured++;
	}
	supervisor->needs_only_random = activity->calls.operations == 0;
	facts->calls = activity->calls;
	facts->calls.operations = count_work(supervisor);
	return count_work(supervisor) > 0 ? OBSTACLE_NONE : OBSTACLE_NO_OPERATION;
}

/*
 * A request that bypasses the service can succeed while the service is still starting. If only some
 * requests of 'load' coincided with an operation, those operations might belong to the startup.
 */
static enum scenario_obstacle measure_after_startup(struct supervisor *supervisor)
{
	struct drill_scenario *scenario = &supervisor->trial.scenario;
	struct scenario_facts *facts = &scenario->facts;
	const enum scenario_obstacle obstacle = measure(supervisor);

	if (obstacle != OBSTACLE_NONE || scenario->kind != SCENARIO_LOAD ||
	    facts->n_unexpected > 0 || count_work(supervisor) >= facts->n_measured)
		return obstacle;
	(void)ports_sleep(supervisor->request->ports, PAUSE_MAX_MS);
	(void)request_run(supervisor);
	scenario->n_marks = 0;
	facts->n_measured = 0;
	return measure(supervisor);
}

static void play_condition(struct supervisor *supervisor, enum scenario_kind kind)
{
	static const unsigned n_requests[SCENARIO_KINDS] = {
	    [SCENARIO_THROTTLE] = THROTTLED_REQUESTS,
	    [SCENARIO_OUTAGE] = OUTAGE_REQUESTS,
	    [SCENARIO_IDLE_OUTAGE] = 0,
	    [SCENARIO_START_IN_OUTAGE] = OUTAGE_REQUESTS / 2};

	if (kind == SCENARIO_LOAD)
		play_load(supervisor);
	else if (kind == SCENARIO_REPLACE)
		play_replace(supervisor);
	else if (kind == SCENARIO_PASSWORD)
		play_password(supervisor);
	else
		play_fault(supervisor,
		    kind == SCENARIO_THROTTLE ? FAULT_THROTTLED : FAULT_UNREACHABLE,
		    n_requests[kind]);
}

static void play(struct supervisor *supervisor)
{
	struct drill_trial *trial = &supervisor->trial;
	struct scenario_facts *facts = facts_of(supervisor);

	keeper_start(supervisor);
	supervisor->began = supervisor->started;
	facts->obstacle = await_start(supervisor, supervisor->start_limit_ms);
	facts->startup_ms = (unsigned)(drill_monotonic_ms() - supervisor->started);
	if (facts->obstacle == OBSTACLE_NONE)
		facts->obstacle = measure_after_startup(supervisor);
	if (facts->obstacle == OBSTACLE_NONE)
		play_condition(supervisor, trial->scenario.kind);
	keep_log(supervisor);
	if (trial->lapse.reason == REASON_NO_RECOVERY)
		try_restart(supervisor);
	keeper_stop(supervisor);
	trial->was_injected = facts->obstacle == OBSTACLE_NONE;
	if (trial->lapse.reason == REASON_NO_RECOVERY)
		trial->verdict = DRILL_STUCK;
	else if (trial->scenario.kind != SCENARIO_PASSWORD &&
		 facts->n_unexpected + facts->n_exits > 0)
		trial->verdict = DRILL_RECOVERED;
}

/* Parses SCENARIO_VARIABLE. Returns SCENARIO_NONE if no drill has set the variable. */
static enum scenario_kind read_order(int64_t *start_limit_ms)
{
	const char *order = getenv(SCENARIO_VARIABLE);
	char *name = NULL;

	if (!order || !getenv(TRIAL_DIRECTORY))
		return SCENARIO_NONE;
	*start_limit_ms = (int64_t)strtoul(order, &name, 10) * 1000;
	return scenario_find(name);
}

bool drill_is_supervisor(void)
{
	int64_t start_limit_ms;

	return read_order(&start_limit_ms) != SCENARIO_NONE;
}

bool drill_supervise(const struct drill_request *request)
{
	struct supervisor supervisor = {.request = request, .failure = ERROR_INIT};
	sigset_t all;
	bool is_tested;

	supervisor.directory = pool_text(&supervisor.pool, getenv(TRIAL_DIRECTORY));
	supervisor.trial.scenario = (struct drill_scenario){
	    read_order(&supervisor.start_limit_ms), .locked_user = "", .request_output = ""};
	(void)unsetenv(SCENARIO_VARIABLE);
	/* The worker stops this process with SIGKILL, and the keeper inherits the mask. */
	(void)sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	play(&supervisor);
	(void)!pool_check(&supervisor.pool, &supervisor.failure);
	trial_save(pool_format(&supervisor.pool, "%s" SCENARIO_RESULT, supervisor.directory),
	    is_healthy(&supervisor) ? NULL : &supervisor.failure, &supervisor.trial);
	is_tested = is_healthy(&supervisor) && supervisor.trial.was_injected;
	pool_done(&supervisor.pool);
	return is_tested;
}
