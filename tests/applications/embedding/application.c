/*
 * Loads the library built from layers.c, and has it open one estate from several threads. DIRECTORY
 * is the client directory that the library must report.
 *
 * usage: application LIBRARY DIRECTORY
 *
 * The library and this program both define path_join(). This program exports its version, as
 * programs that load plug-ins often do. Each must still call its own version.
 */
#include "base/attributes.h"

#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define THREADS 4
#define SIGNALS 32

typedef char *open_fn(void);

char *path_join(const char *dir, const char *name);

EXPORTED char *path_join(const char *dir UNUSED, const char *name UNUSED)
{
	return strdup("the application's");
}

static int expect(const char *what, char *got, const char *wanted)
{
	int rc = got && strcmp(got, wanted) == 0 ? 0 : 1;

	if (rc != 0)
		(void)fprintf(stderr, "%s: %s\n", what, got ? got : "NULL");
	free(got);
	return rc;
}

static void *run(void *open)
{
	return (*(open_fn **)open)();
}

static int open_in_threads(open_fn *open, const char *client)
{
	pthread_t threads[THREADS];
	void *found;
	int rc = 0;

	for (size_t i = 0; i < THREADS; i++) {
		if (pthread_create(&threads[i], NULL, run, &open) != 0)
			abort();
	}
	for (size_t i = 0; i < THREADS; i++) {
		if (pthread_join(threads[i], &found) != 0)
			abort();
		rc |= expect("client host", found, client);
	}
	return rc;
}

static void read_handlers(struct sigaction handlers[SIGNALS])
{
	for (int i = 1; i < SIGNALS; i++) {
		if (sigaction(i, NULL, &handlers[i]) != 0)
			abort();
	}
}

static int compare_handlers(const struct sigaction before[SIGNALS])
{
	struct sigaction now[SIGNALS];
	int rc = 0;

	read_handlers(now);
	for (int i = 1; i < SIGNALS; i++) {
		if (now[i].sa_handler != before[i].sa_handler) {
			(void)fprintf(
			    stderr, "the library has changed the handler of signal %d\n", i);
			rc = 1;
		}
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct sigaction handlers[SIGNALS];
	open_fn *open = NULL;
	void *library;
	int rc;

	read_handlers(handlers);
	library = argc == 3 ? dlopen(argv[1], RTLD_NOW | RTLD_GLOBAL) : NULL;
	/*
	 * This cast is the POSIX idiom for converting the result of dlsym() to a function pointer.
	 */
	if (library)
		*(void **)&open = dlsym(library, "layers_open");
	if (!open) {
		(void)fprintf(
		    stderr, "%s\n", argc == 3 ? dlerror() : "usage: application LIBRARY DIRECTORY");
		return 2;
	}
	rc = open_in_threads(open, argv[2]);
	rc |= compare_handlers(handlers);
	return rc | expect("path_join", path_join("dir", "name"), "the application's");
}
