/*
 * Runs the server's threads, using a variant of the leader/followers pattern.
 *
 * The leader thread runs the event loop and handles each request itself. Most requests are so fast
 * that passing them to another thread would cost as much as handling them.
 *
 * A standby thread watches the leader. If a request takes too long, the standby thread becomes the
 * new leader, and the old leader finishes the request at a lower priority. The old leader then
 * exits, because only root can raise a thread's priority again.
 *
 * Only the leader accesses the connections, but any thread can wake the event loop. The server's
 * lock protects the request queues and the worker pool. The lock isn't held while a request is
 * being handled or while the event loop runs.
 */
#include "localhsm/server.h"

#include "base/error.h"
#include "base/locks.h"
#include "localhsm/crypto-context.h"
#include "localhsm/host.h"
#include "localhsm/share.h"
#include "server/connections.h"

#include <assert.h>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define WORKERS 20
/*
 * Maximum number of concurrent requests for the same API operation. The limit keeps many calls to
 * one slow operation from blocking all other operations.
 */
#define WORKERS_PER_OPERATION 8
/*
 * The limits are lower for a shared estate, because each worker keeps a connection to a database
 * server that other hosts need too.
 */
#define SHARED_WORKERS 4
#define SHARED_WORKERS_PER_OPERATION 3
/*
 * Interval at which the standby thread checks the event loop thread. If one request blocks the
 * event loop for a whole interval, the standby thread takes over the loop.
 */
#define TICK_NS 5000000L
#define NS_PER_SECOND 1000000000L
/*
 * Amount to add to the nice value of a thread that is handling a slow request. Fast requests then
 * run first, but the slow request isn't starved on a busy machine.
 */
#define SLOW_NICENESS 5
#define MMAP_THRESHOLD (2 * 1024 * 1024)

/*
 * A worker is a reusable context for handling one request at a time. It has its own database
 * connection, which is opened on first use and then kept open.
 */
struct worker {
	struct host *host;
	struct host own;
	const struct job *job; /* The job that is running, or NULL if the worker is free. */
};

struct server {
	struct server_access access;
	/*
	 * Only the event loop thread uses this field, but any thread can call connections_wake().
	 */
	struct connections *connections;
	int estate_directory; /* The descriptor that holds the locks of announce_ports(), or -1. */

	pthread_mutex_t lock; /* Protects all of the fields below. */
	pthread_cond_t standby_alarm, thread_ended;
	struct worker workers[WORKERS];
	bool is_shared; /* True if the most recent request found a shared estate. */
	struct job *waiting, *answered;
	/* The request that the leader thread is handling, or NULL while it runs the event loop. */
	const struct job *leader_job;
	pid_t leader;
	uint64_t jobs_begun;
	unsigned threads;
	/*
	 * The thread that exited most recently. The next thread to exit calls pthread_join() on it.
	 */
	pthread_t last_ended;
	bool has_ended, has_standby, is_standby_asleep, is_stopping;
};

/* Static functions that take a struct server must be called with server->lock held. */

static void *run_thread(void *context);

static int start_thread(struct server *server)
{
	sigset_t all, before;
	pthread_t thread;
	int failure;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	failure = pthread_create(&thread, NULL, run_thread, server);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	server->threads += failure == 0;
	return failure;
}

static void append_jobs(struct job **list, struct job *jobs)
{
	while (jobs && *list)
		list = &(*list)->next;
	if (jobs)
		*list = jobs;
}

static const char *operation_of(const struct job *job)
{
	const char *target = job->request.headers[HEADER_TARGET];

	return target ? target : job->request.path;
}

/*
 * Returns a free worker for the job, or NULL if the job must wait. Always picks the first free
 * worker, so that the same worker's caches and HSM logins are reused as often as possible.
 */
static struct worker *find_worker(struct server *server, const struct job *job)
{
	const size_t n_workers = server->is_shared ? SHARED_WORKERS : WORKERS;
	const unsigned per_operation =
	    server->is_shared ? SHARED_WORKERS_PER_OPERATION : WORKERS_PER_OPERATION;
	struct worker *first = NULL;
	unsigned same_operation = 0;

	for (struct worker *at = server->workers; at < server->workers + n_workers; at++) {
		if (at->job)
			same_operation += strcmp(operation_of(at->job), operation_of(job)) == 0;
		else if (!first)
			first = at;
	}
	return same_operation < per_operation ? first : NULL;
}

/*
 * Returns the list link that points to the oldest runnable job. The link contains NULL if no job
 * can run.
 */
static struct job **find_job(struct server *server)
{
	struct job **at = &server->waiting;

	while (*at && !find_worker(server, *at))
		at = &(*at)->next;
	return at;
}

/*
 * Starts or wakes the standby thread, which takes over the event loop if a request is slow. A
 * failure to start the thread isn't fatal. Other requests then wait until the current one finishes.
 */
static void alert_standby(struct server *server)
{
	if (!server->has_standby) {
		server->has_standby = start_thread(server) == 0;
	} else if (server->is_standby_asleep) {
		server->is_standby_asleep = false;
		pthread_cond_signal(&server->standby_alarm);
	}
}

static bool has_shared_estate(const struct host *host)
{
	return host->estate && estate_is_shared(host->estate);
}

/*
 * Handles one request, releasing the server's lock meanwhile. Returns false if another thread took
 * over the event loop during the request.
 */
static bool do_job(struct server *server, struct job **link)
{
	struct job *job = *link;
	struct worker *worker = find_worker(server, job);

	assert(worker);
	*link = job->next;
	worker->job = job;
	server->leader_job = job;
	server->jobs_begun++;
	alert_standby(server);

	pthread_mutex_unlock(&server->lock);
	server_answer(worker->host, &server->access, &job->request, &job->answer);
	/* The estate might have become shared after this worker was chosen. */
	if (worker >= server->workers + SHARED_WORKERS && has_shared_estate(worker->host))
		host_reset(worker->host);
	pthread_mutex_lock(&server->lock);

	if (worker->host->estate)
		server->is_shared = has_shared_estate(worker->host);
	worker->job = NULL;
	job->next = server->answered;
	server->answered = job;
	if (server->leader_job != job) {
		connections_wake(server->connections);
		return false;
	}
	server->leader_job = NULL;
	return true;
}

static void exchange_jobs(struct server *server)
{
	const bool may_wait = !*find_job(server);
	struct job *answered = server->answered, *arrived;

	server->answered = NULL;
	pthread_mutex_unlock(&server->lock);
	connections_reply(server->connections, answered);
	arrived = connections_run(server->connections, may_wait);
	pthread_mutex_lock(&server->lock);
	append_jobs(&server->waiting, arrived);
}

static void lead(struct server *server)
{
	while (!server->is_stopping) {
		struct job **link = find_job(server);

		if (*link && !do_job(server, link))
			return;
		if (!server->is_stopping)
			exchange_jobs(server);
	}
}

static void wait_a_tick(struct server *server)
{
	struct timespec end = {0, 0};

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += (end.tv_nsec + TICK_NS) / NS_PER_SECOND;
	end.tv_nsec = (end.tv_nsec + TICK_NS) % NS_PER_SECOND;
	while (!server->is_stopping &&
	       pthread_cond_timedwait(&server->standby_alarm, &server->lock, &end) == 0)
		continue;
}

/* Lowers one thread's priority. On Linux, each thread has its own nice value. */
static void lower_priority(pid_t thread)
{
	(void)setpriority(
	    PRIO_PROCESS, (id_t)thread, getpriority(PRIO_PROCESS, (id_t)thread) + SLOW_NICENESS);
}

/*
 * Runs on the standby thread, which watches the event loop. Returns when a slow request is blocking
 * the loop, so that the standby thread can take the loop over. Also returns if the server is
 * stopping.
 */
static void stand_by(struct server *server)
{
	while (!server->is_stopping) {
		const uint64_t begun = server->jobs_begun;

		wait_a_tick(server);
		if (server->jobs_begun != begun)
			continue;
		if (server->leader_job) {
			lower_priority(server->leader);
			break;
		}
		server->is_standby_asleep = true;
		while (server->is_standby_asleep && !server->is_stopping)
			pthread_cond_wait(&server->standby_alarm, &server->lock);
	}
	server->leader_job = NULL;
	server->has_standby = false;
}

static void *run_thread(void *context)
{
	struct server *server = context;
	pthread_t previous;
	bool has_previous;

	pthread_mutex_lock(&server->lock);
	if (server->leader != 0)
		stand_by(server);
	server->leader = gettid();
	lead(server);

	previous = server->last_ended;
	has_previous = server->has_ended;
	server->last_ended = pthread_self();
	server->has_ended = true;
	server->threads--;
	pthread_cond_signal(&server->thread_ended);
	pthread_mutex_unlock(&server->lock);
	if (has_previous)
		pthread_join(previous, NULL);
	return NULL;
}

/*
 * Limits memory use. By default, glibc gives each thread its own arena, and each arena would retain
 * the large buffer used for password hashing.
 */
static void limit_memory(void)
{
#ifdef __GLIBC__
	(void)mallopt(M_ARENA_MAX, 1);
	(void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD);
	(void)mallopt(M_TRIM_THRESHOLD, MMAP_THRESHOLD);
#endif
	crypto_queue_password_hashes();
}

/*
 * Initializes the worker pool. Each worker needs its own struct host, which holds its database
 * connection. The first worker uses 'host', and the others copy their settings from it.
 */
static void init_workers(struct worker workers[WORKERS], struct host *host)
{
	workers[0].host = host;
	for (struct worker *at = workers + 1; at < workers + WORKERS; at++) {
		host_init(&at->own, host->find_prefix);
		at->own.ports = host->ports;
		at->own.home = host->home;
		at->own.entry = host->entry;
		at->host = &at->own;
	}
}

static struct server *new_server(struct host *host, const struct server_access *access)
{
	struct server *server = calloc(1, sizeof(*server));
	pthread_condattr_t monotonic;

	if (!server)
		return NULL;
	server->access = *access;
	server->is_shared = has_shared_estate(host);
	init_workers(server->workers, host);
	pthread_mutex_init(&server->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&server->standby_alarm, &monotonic);
	pthread_condattr_destroy(&monotonic);
	pthread_cond_init(&server->thread_ended, NULL);
	return server;
}

/* A failure is ignored, because the server works without these locks. */
static void announce_ports(const struct server *server, const struct server_addresses *addresses)
{
	for (size_t i = 0; server->estate_directory >= 0 && i < addresses->count; i++)
		(void)lock_range(server->estate_directory, F_RDLCK, addresses->items[i].port, 1);
}

int server_start(struct host *host, struct server_addresses *addresses,
    const struct server_access *access, struct server **server, struct error *err)
{
	struct server *result = new_server(host, access);
	int rc, failure = 0;

	if (!result)
		return error_raise(err, ERR_MEMORY);
	limit_memory();
	result->estate_directory =
	    host->home.estate ? open(host->home.estate, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	rc = connections_open(addresses, &result->connections, err);
	if (rc == 0 && access->checks_users) {
		rc = connections_check_peers(result->connections, err);
		if (rc != 0)
			error_append(err, ". %s", access->admission_advice);
	}
	if (rc == 0) {
		announce_ports(result, addresses);
		pthread_mutex_lock(&result->lock);
		failure = start_thread(result);
		pthread_mutex_unlock(&result->lock);
	}
	if (failure != 0)
		rc = error_raisef(err, ERR_SERVE, "Cannot start a thread: %s", strerror(failure));
	if (rc == 0)
		*server = result;
	else
		server_stop(result);
	return rc;
}

void server_stop(struct server *server)
{
	if (!server)
		return;
	pthread_mutex_lock(&server->lock);
	server->is_stopping = true;
	pthread_cond_signal(&server->standby_alarm);
	if (server->connections)
		connections_wake(server->connections);
	while (server->threads > 0)
		pthread_cond_wait(&server->thread_ended, &server->lock);
	pthread_mutex_unlock(&server->lock);
	if (server->has_ended)
		pthread_join(server->last_ended, NULL);

	if (server->connections) {
		connections_reply(server->connections, server->answered);
		connections_reply(server->connections, server->waiting);
		connections_close(server->connections);
	}
	for (size_t i = 1; i < WORKERS; i++)
		host_reset(&server->workers[i].own);
	if (server->estate_directory >= 0)
		(void)close(server->estate_directory);
	pthread_cond_destroy(&server->thread_ended);
	pthread_cond_destroy(&server->standby_alarm);
	pthread_mutex_destroy(&server->lock);
	free(server);
}
