/*
 * Implements the callbacks in struct ports with the system's clocks and OpenSSL's random numbers.
 */
#include "localhsm/host.h"

#include "base/error.h"
#include "base/ports.h"
#include "base/time.h"
#include "crypto/crypto.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>

#define NANOSECONDS_PER_MICROSECOND 1000
#define MILLISECONDS_PER_SECOND 1000
#define NANOSECONDS_PER_MILLISECOND 1000000

static int64_t machine_now(void *context UNUSED)
{
	struct timespec now = {0, 0};

	clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * USEC_PER_SEC + now.tv_nsec / NANOSECONDS_PER_MICROSECOND;
}

static int machine_random(void *context UNUSED, void *data, size_t len)
{
	struct error err = ERROR_INIT;

	return crypto_random(data, len, &err);
}

static void discard_log_line(void *context UNUSED, enum log_level level UNUSED,
    const char *module UNUSED, const char *message UNUSED)
{
}

/* Sleeps for the full duration, even if the application handles a signal. */
static bool machine_sleep(void *context UNUSED, unsigned milliseconds)
{
	struct timespec left = {.tv_sec = milliseconds / MILLISECONDS_PER_SECOND,
	    .tv_nsec =
		(long)(milliseconds % MILLISECONDS_PER_SECOND) * NANOSECONDS_PER_MILLISECOND};

	while (clock_nanosleep(CLOCK_MONOTONIC, 0, &left, &left) == EINTR)
		continue;
	return true;
}

/* Reads a small /proc file into a string. The string is empty if the file can't be read. */
static void read_line(const char *path, char *line, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len = fd >= 0 ? read(fd, line, size - 1) : -1;

	line[len > 0 ? len : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

/* Adds data to a 64-bit FNV-1a hash. */
static uint64_t fnv1a(uint64_t hash, const void *data, size_t len)
{
	const unsigned char *byte = data;

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ byte[i]) * UINT64_C(0x100000001b3);
	return hash;
}

/*
 * Returns a number that identifies the current boot and PID namespace, or 0 on failure. The
 * namespace is included because a container can have its own uptime.
 */
static uint64_t read_boot_number(void)
{
	/*
	 * Earlier localhsm releases measured uptime in a different way, which gives different
	 * values in some containers. Uptimes are compared only if their boot numbers match. Hashing
	 * the method's name into the boot number therefore prevents comparisons between the two
	 * methods.
	 */
	static const char uptime_method[] = "sysinfo";
	uint64_t hash = UINT64_C(0xcbf29ce484222325);
	struct stat pid_namespace;
	char id[64];

	read_line("/proc/sys/kernel/random/boot_id", id, sizeof(id));
	if (id[0] == '\0' || stat("/proc/self/ns/pid", &pid_namespace) != 0)
		return 0;
	hash = fnv1a(hash, id, strlen(id));
	hash = fnv1a(hash, uptime_method, sizeof(uptime_method));
	return fnv1a(hash, &pid_namespace.st_ino, sizeof(pid_namespace.st_ino)) | 1;
}

/*
 * Gets the uptime from sysinfo(), which has a resolution of one second. CLOCK_BOOTTIME is
 * unsuitable because tools such as faketime change it. Reading /proc/uptime is too slow, because
 * every transaction calls this function.
 */
static bool machine_uptime(void *context UNUSED, int64_t *microseconds, uint64_t *boot_number)
{
	static _Atomic uint64_t cached_boot;
	uint64_t boot = cached_boot;
	struct sysinfo info;

	if (boot == 0)
		cached_boot = boot = read_boot_number();
	if (boot == 0 || sysinfo(&info) != 0)
		return false;
	*microseconds = (int64_t)info.uptime * USEC_PER_SEC;
	*boot_number = boot;
	return true;
}

void machine_ports(struct ports *ports)
{
	*ports = (struct ports){.now = machine_now,
	    .random = machine_random,
	    .log = discard_log_line,
	    .sleep = machine_sleep,
	    .uptime = machine_uptime};
}
