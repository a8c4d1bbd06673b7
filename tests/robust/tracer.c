/*
 * An LD_PRELOAD library that logs each SQL statement that a program runs. It appends one line per
 * statement to the file named by $TRACE_SQL.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int write_statement(unsigned event, void *path, void *statement, void *text)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

	(void)event;
	(void)text;
	if (fd < 0 || dprintf(fd, "%s\n", sqlite3_sql(statement)) < 0 || close(fd) != 0)
		abort();
	return 0;
}

int sqlite3_open_v2(const char *filename, sqlite3 **ppDb, int flags, const char *zVfs)
{
	int (*next)(const char *, sqlite3 **, int, const char *) = NULL;
	char *path = getenv("TRACE_SQL");
	int result;

	*(void **)&next = dlsym(RTLD_NEXT, "sqlite3_open_v2");
	result = next(filename, ppDb, flags, zVfs);
	if (result == SQLITE_OK && path)
		sqlite3_trace_v2(*ppDb, SQLITE_TRACE_STMT, write_statement, path);
	return result;
}
