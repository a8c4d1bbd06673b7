/*
 * Calls libc's time functions directly. Looking them up in libc itself bypasses preloaded libraries
 * such as libfaketime.
 */
#include "base/real-time.h"

#include "base/time.h"

#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <gnu/lib-names.h>
#include <pthread.h>

static typeof(clock_gettime) *libc_clock_gettime = clock_gettime;
static typeof(nanosleep) *libc_nanosleep = nanosleep;
static typeof(poll) *libc_poll = poll;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void find_libc_functions(void)
{
	void *libc = dlopen(LIBC_SO, RTLD_LAZY | RTLD_NOLOAD);

	if (!libc)
		return;
	libc_clock_gettime = __extension__(typeof(libc_clock_gettime)) dlsym(libc, "clock_gettime");
	libc_nanosleep = __extension__(typeof(libc_nanosleep)) dlsym(libc, "nanosleep");
	libc_poll = __extension__(typeof(libc_poll)) dlsym(libc, "poll");
}

int64_t real_time(clockid_t clock)
{
	struct timespec now = {0, 0};

	pthread_once(&once, find_libc_functions);
	libc_clock_gettime(clock, &now);
	return (int64_t)now.tv_sec * USEC_PER_SEC + now.tv_nsec / 1000;
}

void real_sleep(long microseconds)
{
	struct timespec left = {0, microseconds * 1000};

	assert(microseconds < USEC_PER_SEC);
	pthread_once(&once, find_libc_functions);
	while (libc_nanosleep(&left, &left) != 0 && errno == EINTR)
		continue;
}

int real_poll(struct pollfd *file, int milliseconds)
{
	pthread_once(&once, find_libc_functions);
	return libc_poll(file, 1, milliseconds);
}
