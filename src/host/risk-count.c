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
/* Sessions are a pool if this many requests follow without a new session. */
#define POOL_REQUESTS 100
#define LABEL_SIZE 256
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
	bool can_withdraw;
};

/* The sessions or session keys that the application might have leaked. */
struct leaks {
	struct suspect {
		const struct connection *connection;
		uint64_t id, serial;
		/*
		 * For the newest session of a thread, the thread's ID, and otherwise 0. That
		 * session is not leaked while the thread runs.
		 */
		pid_t thread;
	} suspects[512];
	size_t count;
	uint64_t n_created;
	uint64_t n_requests; /* The number of requests when the last resource was created. */
	unsigned burst;
	size_t peak;           /* The highest value of 'count'. */
	unsigned n_since_peak; /* The number of suspects that were added without raising 'peak'. */
	bool can_withdraw;
};

struct counts {
	uint32_t test; /* A hash of the name of the running test. */
	/* Each element counts the requests of that type or of a more productive type. */
	uint64_t n_requests[RISK_REQUEST_TYPES];
	struct repeats searches, logins;
	struct leaks sessions, keys;
	/* The application that last logged in, or NULL if it has logged out since. */
	const struct application *logged_in;
	/* The thread that logged out, until the next login or the first failure. Otherwise 0. */
	pid_t logout_thread;
	unsigned n_harmful_logouts;
};

/* No thread holds the mutex during fork(), because the fork handlers wait for all requests. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct counts counts;
static pid_t process;
static bool is_reported[RISK_COUNT];
/* The key label in each reported warning. A withdrawal must repeat the warning's text. */
static char reported_labels[RISK_COUNT][LABEL_SIZE];

/* Locks the mutex and returns true, unless the application isn't being watched. */
static bool begin_counting(const struct application *application)
{
	const char *name;
	uint32_t test;

	if (!risk_is_watched(application))
		return false;
	name = getenv(CURRENT_TEST_VARIABLE);
	test = name ? names_hash(name, strlen(name)) : 0;
	pthread_mutex_lock(&mutex);
	if (process != getpid() || counts.test != test) {
		memset(&counts, 0, sizeof(counts));
		counts.test = test;
		process = getpid();
	}
	return true;
}

static void end_counting(void)
{
	pthread_mutex_unlock(&mutex);
}

static void report_once(const struct application *application, enum risk risk, const char *label)
{
	if (is_reported[risk])
		return;
	(void)snprintf(reported_labels[risk], LABEL_SIZE, "%s", label);
	risk_report(application, risk, reported_labels[risk]);
	is_reported[risk] = true;
}

static void withdraw(const struct application *application, enum risk risk, bool *can_withdraw)
{
	if (!*can_withdraw)
		return;
	risk_withdraw(application, risk, reported_labels[risk]);
	*can_withdraw = is_reported[risk] = false;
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
		withdraw(application, RISK_REPEATED_SEARCH, &counts.searches.can_withdraw);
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
	    !are_searches_rare() && !is_reported[RISK_REPEATED_SEARCH]) {
		report_once(application, RISK_REPEATED_SEARCH, label);
		counts.searches.can_withdraw = true;
	}
	counts.searches.n_searches++;
	end_counting();
}

static void forget(struct leaks *leaks, size_t index)
{
	leaks->suspects[index] = leaks->suspects[--leaks->count];
}

/* Session keys end with the login. */
static void drop_keys(const struct connection *connection)
{
	counts.keys.can_withdraw = false;
	counts.keys.peak = 0;
	for (size_t i = counts.keys.count; i-- > 0;) {
		if (counts.keys.suspects[i].connection == connection)
			forget(&counts.keys, i);
	}
}

void risk_count_login(const struct application *application, const struct connection *connection)
{
	const char *user = connection_username(connection);

	if (!begin_counting(application))
		return;
	/* If the application never logged out, it is recovering from a lost connection. */
	if (counts.logged_in != application &&
	    ++find_repeat(&counts.logins, names_hash(user, strlen(user)))->count >= RISK_REPEATS)
		report_once(application, RISK_REPEATED_LOGIN, "");
	counts.logged_in = application;
	counts.logout_thread = 0;
	/* It is correct to find the keys again after a login. */
	memset(&counts.searches, 0, sizeof(counts.searches));
	drop_keys(connection);
	end_counting();
}

void risk_count_logout(const struct application *application, const struct connection *connection)
{
	if (!begin_counting(application))
		return;
	counts.logged_in = NULL;
	counts.logout_thread = gettid();
	drop_keys(connection);
	end_counting();
}

void risk_count_missing_login(const struct application *application, bool is_other_session)
{
	if (!begin_counting(application))
		return;
	if (counts.logout_thread != 0 && (is_other_session || counts.logout_thread != gettid() ||
					     ++counts.n_harmful_logouts >= OWN_LOGOUTS))
		report_once(application, RISK_SHARED_LOGIN, "");
	counts.logout_thread = 0;
	end_counting();
}

static size_t count_leaked(const struct leaks *leaks)
{
	size_t count = 0;

	for (size_t i = 0; i < leaks->count; i++)
		count += leaks->suspects[i].thread == 0 ||
			 tgkill(process, leaks->suspects[i].thread, 0) != 0;
	return count;
}

static void add_suspect(struct leaks *leaks, struct suspect suspect, uint64_t n_requests)
{
	leaks->burst = n_requests == leaks->n_requests ? leaks->burst + 1 : 1;
	leaks->n_requests = n_requests;
	suspect.serial = ++leaks->n_created;
	if (leaks->burst > BURST_MAX)
		return;
	if (leaks->count == ARRAY_LENGTH(leaks->suspects))
		return;
	for (size_t i = 0; suspect.thread != 0 && i < leaks->count; i++) {
		if (leaks->suspects[i].thread == suspect.thread)
			leaks->suspects[i].thread = 0;
	}
	leaks->suspects[leaks->count++] = suspect;
	leaks->n_since_peak = leaks->count > leaks->peak ? 0 : leaks->n_since_peak + 1;
	if (leaks->count > leaks->peak)
		leaks->peak = leaks->count;
}

/* Removes a resource from the suspects if the event shows that it is no longer leaked. */
static void clear_suspect(struct leaks *leaks, struct suspect resource, enum risk_event event)
{
	for (size_t i = 0; i < leaks->count; i++) {
		const struct suspect *suspect = &leaks->suspects[i];

		if (suspect->id != resource.id || suspect->connection != resource.connection)
			continue;
		/* Cleaning up everything at shutdown doesn't help a long-running process. */
		if (event == RISK_DROPPED)
			leaks->can_withdraw = false;
		if (event != RISK_USED || leaks->n_created - suspect->serial >= REUSE_AGE)
			forget(leaks, i);
		return;
	}
}

/*
 * Returns true if the resources have turned out to be a batch, a cache, or a pool. The application
 * has then released most of them, replaces old keys with new ones, or goes on working without
 * opening more sessions.
 */
static bool is_bounded(const struct leaks *leaks)
{
	return leaks->count < RISK_LEAKS / 2 || leaks->n_since_peak >= RISK_LEAKS ||
	       (leaks == &counts.sessions &&
		   counts.n_requests[RISK_REQUEST_MANAGE] - leaks->n_requests >= POOL_REQUESTS);
}

/* Warns when the suspects reach the threshold, and withdraws the warning if they stop growing. */
static void track(const struct application *application, enum risk risk, struct suspect resource,
    enum risk_event event)
{
	const bool is_key = risk == RISK_SESSION_KEY_LEAK;
	struct leaks *leaks = is_key ? &counts.keys : &counts.sessions;

	if (event == RISK_CREATED)
		add_suspect(leaks, resource,
		    counts.n_requests[is_key ? RISK_REQUEST_USE : RISK_REQUEST_MANAGE]);
	else
		clear_suspect(leaks, resource, event);
	if (is_bounded(leaks)) {
		withdraw(application, risk, &leaks->can_withdraw);
	} else if (event == RISK_CREATED && !is_reported[risk] && leaks->count >= RISK_LEAKS &&
		   count_leaked(leaks) >= RISK_LEAKS) {
		report_once(application, risk, "");
		leaks->can_withdraw = true;
	}
}

void risk_track_key(const struct application *application, const struct connection *connection,
    uint64_t reference, enum risk_event event)
{
	if (!begin_counting(application))
		return;
	track(application, RISK_SESSION_KEY_LEAK,
	    (struct suspect){.connection = connection, .id = reference}, event);
	end_counting();
}

void risk_track_session(
    const struct application *application, uint64_t handle, enum risk_event event)
{
	if (!begin_counting(application))
		return;
	track(application, RISK_SESSION_LEAK, (struct suspect){.id = handle, .thread = gettid()},
	    event);
	end_counting();
}
