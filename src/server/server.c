/*
 * The server's threads. One of them, the leader, runs the connections and answers each request
 * itself: to pass a quick request to another thread would cost as much as to answer it. A second
 * one stands by. If the leader stays with one request for too long, the standby becomes the leader,
 * and the old one finishes that request with a lower priority. It then ends, because only root may
 * raise a priority again.
 */
#include "localhsm/server.h"

#include "base/error.h"
#include "localhsm/crypto-context.h"
#include "localhsm/host.h"
#include "server/connections.h"

#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define WORKERS 20
/* So many may run the same operation, so that a flood of slow ones leaves workers for others. */
#define WORKERS_ALIKE 8
/* The standby takes over after one or two of these. */
#define TICK_NS 5000000L
#define NS_PER_SECOND 1000000000L
/* Enough for quick requests to preempt a slow one, which still gets on in a busy machine. */
#define SLOW_NICENESS 5
#define MMAP_THRESHOLD (2 * 1024 * 1024)

/* A thread borrows a worker for one request. Its estate is opened at its first use, and stays. */
struct worker {
	struct host *host;
	struct host own;
	const struct job *job; /* NULL: it is free */
};

struct server {
	struct server_access access;
	struct connections *connections; /* only the leader uses them */

	pthread_mutex_t lock; /* of all that follows */
	pthread_cond_t standby_alarm, thread_ended;
	struct worker workers[WORKERS];
	struct job *waiting, *answered;
	const struct job *leader_job; /* NULL: the leader is at the connections */
	pid_t leader;
	uint64_t jobs_begun;
	unsigned threads;
	pthread_t last_ended; /* the next thread that ends joins it */
	bool has_ended, has_standby, is_standby_asleep, is_stopping;
};

/* The static functions that take a server are called with its lock held. */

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

/* Jobs */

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

/* The first that is free, so that the same caches and logins are used again. NULL: it must wait. */
static struct worker *find_worker(struct server *server, const struct job *job)
{
	struct worker *first = NULL;
	unsigned alike = 0;

	for (struct worker *at = server->workers; at < server->workers + WORKERS; at++) {
		if (at->job)
			alike += strcmp(operation_of(at->job), operation_of(job)) == 0;
		else if (!first)
			first = at;
	}
	return alike < WORKERS_ALIKE ? first : NULL;
}

/* The place of the oldest job that can begin. It holds NULL if there is none. */
static struct job **find_job(struct server *server)
{
	struct job **at = &server->waiting;

	while (*at && !find_worker(server, *at))
		at = &(*at)->next;
	return at;
}

/* The leader */

/* If no thread can be started, the others wait for this job, and the next one tries again. */
static void alert_standby(struct server *server)
{
	if (!server->has_standby) {
		server->has_standby = start_thread(server) == 0;
	} else if (server->is_standby_asleep) {
		server->is_standby_asleep = false;
		pthread_cond_signal(&server->standby_alarm);
	}
}

/* Returns whether this thread is still the leader. */
static bool do_job(struct server *server, struct job **place)
{
	struct job *job = *place;
	struct worker *worker = find_worker(server, job);

	*place = job->next;
	worker->job = job;
	server->leader_job = job;
	server->jobs_begun++;
	alert_standby(server);

	pthread_mutex_unlock(&server->lock);
	server_answer(worker->host, &server->access, &job->request, &job->answer);
	pthread_mutex_lock(&server->lock);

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
		struct job **place = find_job(server);

		if (*place && !do_job(server, place))
			return;
		if (!server->is_stopping)
			exchange_jobs(server);
	}
}

/* The standby */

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

/* In Linux each thread has its own. */
static void lower_priority(pid_t thread)
{
	(void)setpriority(
	    PRIO_PROCESS, (id_t)thread, getpriority(PRIO_PROCESS, (id_t)thread) + SLOW_NICENESS);
}

/* Returns when this thread has to lead, or to end. It sleeps while no requests come. */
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

/* Starting and stopping */

/* glibc would give each thread an arena, and keep the memory of a password's hash in each. */
static void limit_memory(void)
{
#ifdef __GLIBC__
	(void)mallopt(M_ARENA_MAX, 1);
	(void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD);
	(void)mallopt(M_TRIM_THRESHOLD, MMAP_THRESHOLD);
#endif
	crypto_queue_password_hashes();
}

/* The first worker has the caller's host, and the others borrow its home. */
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
	init_workers(server->workers, host);
	pthread_mutex_init(&server->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&server->standby_alarm, &monotonic);
	pthread_condattr_destroy(&monotonic);
	pthread_cond_init(&server->thread_ended, NULL);
	return server;
}

int server_start(struct host *host, struct server_addresses *addresses,
    const struct server_access *access, struct server **server, struct error *err)
{
	struct server *made = new_server(host, access);
	int rc, failure = 0;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	limit_memory();
	rc = connections_open(addresses, &made->connections, err);
	if (rc == 0) {
		pthread_mutex_lock(&made->lock);
		failure = start_thread(made);
		pthread_mutex_unlock(&made->lock);
	}
	if (failure != 0)
		rc = error_raisef(err, ERR_SERVE, "Cannot start a thread: %s", strerror(failure));
	if (rc == 0)
		*server = made;
	else
		server_stop(made);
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
	pthread_cond_destroy(&server->thread_ended);
	pthread_cond_destroy(&server->standby_alarm);
	pthread_mutex_destroy(&server->lock);
	free(server);
}
