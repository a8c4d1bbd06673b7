/* Generates many keys in parallel, with one thread per processor. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "base/ports.h"
#include "crypto/private.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#define WORKERS_MAX 64

struct work {
	struct crypto_job *jobs;
	size_t count;
	atomic_size_t next; /* index of the next unclaimed job */
	atomic_size_t done;
	atomic_bool stop;
	atomic_bool no_memory;
};

/* Generates the next key. Returns false if no jobs remain or the work was stopped. */
static bool run_next_job(struct work *work)
{
	size_t index = atomic_fetch_add(&work->next, 1);
	struct crypto_job *job = &work->jobs[index];
	struct error error = ERROR_INIT;
	int rc;

	if (index >= work->count || atomic_load(&work->stop))
		return false;
	rc = (job->is_stand_in ? crypto_generate_dummy : crypto_generate)(
	    &job->spec, &job->material, &job->public_material, &error);
	if (rc != 0 && rc != ERR_MEMORY)
		job->refusal = strdup(error.text);
	if (rc == ERR_MEMORY || (rc != 0 && !job->refusal)) {
		atomic_store(&work->no_memory, true);
		atomic_store(&work->stop, true);
		return false;
	}
	atomic_fetch_add(&work->done, 1);
	return true;
}

static void *run(void *context)
{
	while (run_next_job(context))
		continue;
	return NULL;
}

/* Runs jobs on the calling thread. After each job, reports progress and checks for an interrupt. */
static int run_with_progress(struct work *work, const struct ports *ports, struct error *err)
{
	int rc = 0;

	while (rc == 0 && run_next_job(work)) {
		ports_progress(ports, "Generating keys", atomic_load(&work->done), work->count);
		rc = ports_check_interrupt(ports, err);
	}
	if (rc != 0)
		atomic_store(&work->stop, true);
	return rc;
}

int crypto_generate_many(
    struct crypto_job *jobs, size_t count, const struct ports *ports, struct error *err)
{
	struct work work = {.jobs = jobs, .count = count};
	long processors = sysconf(_SC_NPROCESSORS_ONLN);
	pthread_t workers[WORKERS_MAX];
	size_t n = 0;
	int rc;

	/* If a thread can't be created, continue with fewer threads. */
	while (n < WORKERS_MAX && (long)n + 1 < processors && n + 1 < count &&
	       pthread_create(&workers[n], NULL, run, &work) == 0)
		n++;
	rc = run_with_progress(&work, ports, err);
	for (size_t i = 0; i < n; i++)
		pthread_join(workers[i], NULL);
	return rc == 0 && atomic_load(&work.no_memory) ? error_raise(err, ERR_MEMORY) : rc;
}
