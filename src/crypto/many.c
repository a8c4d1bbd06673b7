/* Many keys at once, on all processors. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "base/ports.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#define WORKERS_MAX 64

struct work {
	struct crypto_job *jobs;
	size_t count;
	atomic_size_t next; /* the first job that no thread has taken yet */
	atomic_size_t done;
	atomic_bool stop;
	atomic_bool no_memory;
};

static int generate_secret(struct crypto_job *job, struct error *err)
{
	int rc;

	if (secret_resize(&job->material, job->length_bytes) != 0)
		return error_raise(err, ERR_MEMORY);
	rc = crypto_random(job->material.data, job->material.len, err);
	if (rc == 0 && job->type == KEY_DES3)
		crypto_set_des_parity(&job->material);
	return rc;
}

static int generate(struct crypto_job *job, struct error *err)
{
	switch (job->type) {
	case KEY_RSA:
		return crypto_generate_rsa(job->modulus_bits, job->public_exponent, &job->material,
		    &job->public_material, err);
	case KEY_EC:
		return crypto_generate_ec(job->curve, &job->material, &job->public_material, err);
	case KEY_DSA:
		return crypto_generate_dsa(&job->material, &job->public_material, err);
	case KEY_ML_DSA:
		return crypto_generate_ml_dsa(
		    job->mldsa_algorithm, &job->material, &job->public_material, err);
	case KEY_AES:
	case KEY_DES3:
	case KEY_GENERIC_SECRET:
		break;
	}
	return generate_secret(job, err);
}

/* Does the next job; false if there is none, or the work was stopped. */
static bool do_next(struct work *work)
{
	size_t index = atomic_fetch_add(&work->next, 1);
	struct crypto_job *job = &work->jobs[index];
	struct error error = ERROR_INIT;
	int rc;

	if (index >= work->count || atomic_load(&work->stop))
		return false;
	rc = generate(job, &error);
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
	while (do_next(context))
		continue;
	return NULL;
}

/* This thread works as well, and reports after each of its keys how many are done. */
static int lead(struct work *work, const struct ports *ports, struct error *err)
{
	int rc = 0;

	while (rc == 0 && do_next(work)) {
		ports_progress(ports, "Making keys", atomic_load(&work->done), work->count);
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

	/* With fewer threads than processors it only takes longer. */
	while (n < WORKERS_MAX && (long)n + 1 < processors && n + 1 < count &&
	       pthread_create(&workers[n], NULL, run, &work) == 0)
		n++;
	rc = lead(&work, ports, err);
	for (size_t i = 0; i < n; i++)
		pthread_join(workers[i], NULL);
	return rc == 0 && atomic_load(&work.no_memory) ? error_raise(err, ERR_MEMORY) : rc;
}
