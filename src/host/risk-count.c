/*
 * Counts an application's searches, logins, sessions, and session keys, and decides when they
 * justify a warning. A false alarm costs more than a miss, so each rule excludes the correct
 * programs that resemble the mistake.
 */
#include "localhsm/application-risk.h"

#include "base/names.h"
#include "host/risk-private.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A program that repeats many different searches gets a warning after this many in total. */
#define TOTAL_REPEATS 50
/* Searches count toward that total only after they have run this often. */
#define FREE_REPEATS 2
/* Searches are harmless if there are this many operations for each, as with a cache that expires.
 */
#define OPERATIONS_PER_SEARCH 10
/* One thread might test a logout on purpose, so it gets a warning only after this many. */
#define OWN_LOGOUTS 3
/* If more resources than this are created in a row, they fill a pool or a cache. */
#define BURST_MAX 4
/* Sessions can be a pool only if this many requests follow without a new session. */
#define POOL_REQUESTS 100
/* The number of sessions or keys that can be tracked, which is more than an HSM can store. */
#define RESOURCES_MAX 20000
/* A resource counts as reused if it is used after this many newer ones were created. */
#define REUSE_AGE 16

/* A fixed-size hash table of counters. A collision restarts a count, so it can't cause a warning.
 */
struct repeats {
	struct repeat {
		uint32_t hash;
		unsigned count;
		uint64_t n_requests; /* The number of requests when 'count' last increased. */
	} slots[256];
	unsigned total;
	/* For searches: how many have run, and how many operations ran after the first one. */
	uint64_t n_searches, n_operations;
};

/*
 * The live sessions or session keys, from the oldest to the newest.
 *
 * Whenever their number reaches a new peak, all suspects become abandoned. A leak keeps raising the
 * peak, however slowly. A full cache or pool doesn't, and its abandoned resources dwindle as it
 * reuses or replaces them.
 */
struct leaks {
	size_t count, peak;
	size_t
	    n_abandoned; /* This includes the 'n_dropped' abandoned resources that were dropped. */
	size_t n_dropped;
	size_t reported_peak; /* The highest peak that any warning has stated. */
	uint64_t n_created;
	uint64_t n_requests; /* The number of requests when the last resource was created. */
	unsigned burst;
	struct resource {
		const struct connection *connection;
		uint64_t id, serial;
		uint64_t n_requests; /* The number of requests when the resource was created. */
		/*
		 * For the newest session of a thread, the thread's ID, and otherwise 0. That
		 * session is not abandoned while the thread runs.
		 */
		pid_t thread;
		/* A suspect was created between other requests, and hasn't been reused. */
		enum { IN_USE, SUSPECT, ABANDONED } state;
	} resources[RESOURCES_MAX];
};

/* The counts that restart for each test. */
struct counts {
	uint32_t test; /* A hash of the name of the running test. */
	/* Each element counts the requests of that type or of a more productive type. */
	uint64_t n_requests[RISK_REQUEST_TYPES];
	struct repeats searches, logins;
	/* The application that last logged in, or NULL if it has logged out since. */
	const struct application *logged_in;
	/* The thread that logged out, until the next login or the first failure. Otherwise 0. */
	pid_t logout_thread;
	bool closed_session; /* True if closing the last session caused that logout. */
	unsigned n_harmful_logouts;
};

/* No thread holds the mutex during fork(), because the fork handlers wait for all requests. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct counts counts;
static pid_t process;
static struct leaks sessions, keys;
/* The warnings that this process has sent. A final warning can no longer be withdrawn. */
static struct report {
	enum { UNREPORTED, PENDING, FINAL } state;
	struct risk_finding finding;
} reports[RISK_COUNT];

static void make_final(enum risk risk)
{
	if (reports[risk].state == PENDING)
		reports[risk].state = FINAL;
}

/* Clears the live resources of suspicion. They still count toward the peak. */
static void restart_leaks(struct leaks *leaks)
{
	for (size_t i = 0; i < leaks->count; i++)
		leaks->resources[i].state = IN_USE;
	leaks->peak = leaks->n_abandoned = leaks->n_dropped = 0;
	leaks->n_requests = leaks->burst = 0;
}

static void restart_counts(uint32_t test)
{
	/* A child process inherits neither its parent's resources nor its parent's warnings. */
	if (process != getpid()) {
		process = getpid();
		memset(reports, 0, sizeof(reports));
		sessions.count = sessions.reported_peak = keys.count = keys.reported_peak = 0;
	}
	for (enum risk risk = 0; risk < RISK_COUNT; risk++)
		make_final(risk);
	restart_leaks(&sessions);
	restart_leaks(&keys);
	memset(&counts, 0, sizeof(counts));
	counts.test = test;
}

/* Locks the mutex and returns true, unless the application isn't being watched. */
static bool begin_counting(const struct application *application)
{
	const char *name;
	uint32_t test;

	if (!risk_is_watched(application))
		return false;
	name = getenv(CURRENT_TEST_VARIABLE);
	test = name ? names_hash_text(name) : 0;
	pthread_mutex_lock(&mutex);
	if (process != getpid() || counts.test != test)
		restart_counts(test);
	return true;
}

static void end_counting(void)
{
	pthread_mutex_unlock(&mutex);
}

static void report_once(const struct application *application, const struct risk_finding *finding)
{
	struct report *report = &reports[finding->risk];

	if (report->state != UNREPORTED)
		return;
	*report = (struct report){PENDING, *finding};
	risk_send(application, DIAGNOSTIC_WARNING, finding);
}

static void withdraw(const struct application *application, enum risk risk)
{
	if (reports[risk].state != PENDING)
		return;
	risk_send(application, DIAGNOSTIC_WITHDRAWAL, &reports[risk].finding);
	reports[risk].state = UNREPORTED;
}

static bool are_searches_rare(void)
{
	return counts.searches.n_operations >= OPERATIONS_PER_SEARCH * counts.searches.n_searches;
}

void risk_count_request(const struct application *application, enum risk_request request)
{
	if (!begin_counting(application))
		return;
	for (size_t i = 0; i <= request; i++)
		counts.n_requests[i]++;
	counts.searches.n_operations +=
	    request == RISK_REQUEST_USE && counts.searches.n_searches > 0;
	if (are_searches_rare())
		withdraw(application, RISK_REPEATED_SEARCH);
	end_counting();
}

static struct repeat *find_repeat(struct repeats *repeats, uint32_t hash)
{
	struct repeat *repeat = &repeats->slots[hash % ARRAY_LENGTH(repeats->slots)];

	if (repeat->hash != hash)
		*repeat = (struct repeat){.hash = hash};
	return repeat;
}

void risk_count_search(const struct application *application, uint32_t hash, const char *label)
{
	struct repeat *repeat;

	if (!begin_counting(application))
		return;
	repeat = find_repeat(&counts.searches, hash);
	/* Without other work in between, the application is polling or loading a keystore. */
	if (repeat->count == 0 || repeat->n_requests != counts.n_requests[RISK_REQUEST_CREATE]) {
		repeat->n_requests = counts.n_requests[RISK_REQUEST_CREATE];
		counts.searches.total += ++repeat->count > FREE_REPEATS;
	}
	if ((repeat->count >= RISK_REPEATS || counts.searches.total >= TOTAL_REPEATS) &&
	    !are_searches_rare()) {
		struct risk_finding finding = {.risk = RISK_REPEATED_SEARCH};

		(void)snprintf(finding.label, sizeof(finding.label), "%s", label);
		report_once(application, &finding);
	}
	counts.searches.n_searches++;
	end_counting();
}

/* Records that the resource at 'index' was reused, released, or dropped. */
static void settle(struct leaks *leaks, size_t index, enum risk_event event)
{
	struct resource *resource = &leaks->resources[index];

	/* Cleaning up everything at shutdown doesn't help a long-running process. */
	if (resource->state == ABANDONED && event == RISK_DROPPED)
		leaks->n_dropped++;
	else if (resource->state == ABANDONED)
		leaks->n_abandoned--;
	if (leaks->n_dropped >= RISK_LEAKS)
		make_final(leaks == &keys ? RISK_SESSION_KEY_LEAK : RISK_SESSION_LEAK);
	if (event == RISK_USED)
		resource->state = IN_USE;
	else
		memmove(resource, resource + 1, (--leaks->count - index) * sizeof(*resource));
}

/* Session keys end with the login. */
static void drop_keys(const struct connection *connection)
{
	for (size_t i = keys.count; i-- > 0;) {
		if (keys.resources[i].connection == connection)
			settle(&keys, i, RISK_DROPPED);
	}
}

void risk_count_login(const struct application *application, const struct connection *connection)
{
	const char *user = connection_username(connection);

	if (!begin_counting(application))
		return;
	/* If the application never logged out, it is recovering from a lost connection. */
	if (counts.logged_in != application &&
	    ++find_repeat(&counts.logins, names_hash_text(user))->count >= RISK_REPEATS)
		report_once(application, &(struct risk_finding){.risk = RISK_REPEATED_LOGIN});
	counts.logged_in = application;
	counts.logout_thread = 0;
	/* It is correct to find the keys again after a login. */
	make_final(RISK_REPEATED_SEARCH);
	memset(&counts.searches, 0, sizeof(counts.searches));
	drop_keys(connection);
	end_counting();
}

void risk_count_logout(
    const struct application *application, const struct connection *connection, bool closed_session)
{
	if (!begin_counting(application))
		return;
	counts.logged_in = NULL;
	counts.logout_thread = gettid();
	counts.closed_session = closed_session;
	drop_keys(connection);
	end_counting();
}

void risk_count_missing_login(const struct application *application, bool is_other_session)
{
	if (!begin_counting(application))
		return;
	if (counts.logout_thread != 0 && (is_other_session || counts.logout_thread != gettid() ||
					     ++counts.n_harmful_logouts >= OWN_LOGOUTS))
		report_once(application, &(struct risk_finding){.risk = RISK_SHARED_LOGIN,
					     .closed_session = counts.closed_session});
	counts.logout_thread = 0;
	end_counting();
}

static void record_peak(struct leaks *leaks)
{
	leaks->peak = leaks->count;
	leaks->n_abandoned = leaks->n_dropped = 0;
	for (size_t i = 0; i < leaks->count; i++) {
		struct resource *resource = &leaks->resources[i];

		if (resource->state == SUSPECT &&
		    (resource->thread == 0 || tgkill(process, resource->thread, 0) != 0))
			resource->state = ABANDONED;
		leaks->n_abandoned += resource->state == ABANDONED;
	}
}

static void add_resource(struct leaks *leaks, struct resource resource)
{
	leaks->burst = resource.n_requests == leaks->n_requests ? leaks->burst + 1 : 1;
	leaks->n_requests = resource.n_requests;
	resource.serial = ++leaks->n_created;
	resource.state = leaks->burst > BURST_MAX ? IN_USE : SUSPECT;
	if (leaks->count == RESOURCES_MAX)
		return;
	for (size_t i = 0; resource.thread != 0 && i < leaks->count; i++) {
		if (leaks->resources[i].thread == resource.thread)
			leaks->resources[i].thread = 0;
	}
	leaks->resources[leaks->count++] = resource;
	/* After most resources have ended, the old peak must not hide a later, smaller leak. */
	if (leaks->count > leaks->peak || leaks->count < leaks->peak / 2)
		record_peak(leaks);
}

static void track(struct leaks *leaks, struct resource wanted, enum risk_event event)
{
	if (event == RISK_CREATED) {
		add_resource(leaks, wanted);
		return;
	}
	for (size_t i = leaks->count; i-- > 0;) {
		const struct resource *resource = &leaks->resources[i];

		if (resource->id != wanted.id || resource->connection != wanted.connection)
			continue;
		if (event != RISK_USED || leaks->n_created - resource->serial >= REUSE_AGE)
			settle(leaks, i, event);
		return;
	}
}

/*
 * Returns true if the process has worked without a new session for longer than it took to open the
 * newest ones. The pauses of a slow leak are always shorter than that.
 */
static bool is_full_pool(void)
{
	const uint64_t pause = counts.n_requests[RISK_REQUEST_MANAGE] - sessions.n_requests;

	return pause >= POOL_REQUESTS && sessions.count >= RISK_LEAKS &&
	       pause >
		   sessions.n_requests - sessions.resources[sessions.count - RISK_LEAKS].n_requests;
}

/* Reports a leak, or replaces its warning with one that states a higher peak. */
static void report_leak(const struct application *application, enum risk risk, struct leaks *leaks)
{
	const struct risk_finding finding = {.risk = risk, .peak = leaks->peak};
	struct report *report = &reports[risk];

	if (report->state == UNREPORTED) {
		report_once(application, &finding);
	} else if (leaks->peak > leaks->reported_peak) {
		/* Send the new warning first, because the process can be killed at any time. */
		risk_send(application, DIAGNOSTIC_WARNING, &finding);
		risk_send(application, DIAGNOSTIC_WITHDRAWAL, &report->finding);
		report->finding = finding;
	}
	if (leaks->peak > leaks->reported_peak)
		leaks->reported_peak = leaks->peak;
}

void risk_track_key(const struct application *application, const struct connection *connection,
    uint64_t reference, enum risk_event event)
{
	if (!begin_counting(application))
		return;
	track(&keys,
	    (struct resource){.connection = connection,
		.id = reference,
		.n_requests = counts.n_requests[RISK_REQUEST_USE]},
	    event);
	if (keys.n_abandoned >= RISK_LEAKS || keys.peak >= RISK_LIVE_KEYS)
		report_leak(application, RISK_SESSION_KEY_LEAK, &keys);
	else
		withdraw(application, RISK_SESSION_KEY_LEAK);
	if (keys.peak >= RISK_LIVE_KEYS)
		make_final(RISK_SESSION_KEY_LEAK);
	end_counting();
}

void risk_track_session(
    const struct application *application, uint64_t handle, enum risk_event event)
{
	if (!begin_counting(application))
		return;
	track(&sessions,
	    (struct resource){.id = handle,
		.n_requests = counts.n_requests[RISK_REQUEST_MANAGE],
		.thread = gettid()},
	    event);
	if (sessions.n_abandoned >= RISK_LEAKS && is_full_pool())
		restart_leaks(&sessions);
	if (sessions.n_abandoned < RISK_LEAKS)
		withdraw(application, RISK_SESSION_LEAK);
	else if (event == RISK_CREATED)
		report_leak(application, RISK_SESSION_LEAK, &sessions);
	end_counting();
}
