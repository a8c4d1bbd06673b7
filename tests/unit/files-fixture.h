/* A directory of its own for each test of files, which is the working directory meanwhile. */
#ifndef LOCALHSM_FILES_FIXTURE_H
#define LOCALHSM_FILES_FIXTURE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "unit.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[] = "/tmp/localhsm-test-XXXXXX";

static inline void make_dir(void)
{
	memcpy(dir + strlen(dir) - 6, "XXXXXX", 6);
	ck_assert_ptr_nonnull(mkdtemp(dir));
	ck_assert_int_eq(chdir(dir), 0);
	umask(022);
}

/* Empties and removes the directory; what is left in it must be plain files and empty folders. */
static inline void remove_dir(void)
{
	DIR *stream = opendir(".");
	struct dirent *entry;

	while (stream && (entry = readdir(stream)) != NULL) {
		if (unlink(entry->d_name) != 0)
			rmdir(entry->d_name);
	}
	if (stream)
		closedir(stream);
	ck_assert_int_eq(rmdir(dir), 0);
}

static inline size_t count_files(void)
{
	DIR *stream = opendir(".");
	struct dirent *entry;
	size_t count = 0;

	ck_assert_ptr_nonnull(stream);
	while ((entry = readdir(stream)) != NULL)
		count += entry->d_name[0] != '.' || strlen(entry->d_name) > 2;
	closedir(stream);
	return count;
}

static inline void write_ok(const char *path, const char *text)
{
	struct error err = ERROR_INIT;
	int rc = file_write(path, text, strlen(text), 0644, NULL, &err);

	ck_assert_msg(rc == 0, "%s", err.text);
}

static inline void assert_contents(const char *path, const char *text)
{
	struct bytes bytes = BYTES_INIT;
	struct error err = ERROR_INIT;

	ck_assert_int_eq(file_read(path, 100000, &bytes, &err), 0);
	ck_assert_str_eq(bytes_text(&bytes), text);
	bytes_done(&bytes);
}

#endif
