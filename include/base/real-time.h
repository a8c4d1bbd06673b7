/*
 * Provides clocks and sleeps for leases and timeouts. They bypass preloaded libraries such as
 * libfaketime, so they always use real time.
 */
#ifndef LOCALHSM_BASE_REAL_TIME_H
#define LOCALHSM_BASE_REAL_TIME_H

#include <poll.h>
#include <stdint.h>
#include <time.h>

int64_t real_time(clockid_t clock); /* returns microseconds */
/* Sleeps for the full duration, even if a signal arrives. The duration must be under a second. */
void real_sleep(long microseconds);
/* Calls libc's own poll() on one file descriptor, so that libfaketime can't change the timeout. */
int real_poll(struct pollfd *file, int milliseconds);

#endif
