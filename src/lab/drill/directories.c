/* Finds the directories, apart from the working directory, in which a script usually keeps state.
 */
#include "lab/drill/isolation.h"

#include "base/array.h"
#include "base/files.h"
#include "base/text.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *find_variable(const struct setup *setup, const char *name_and_equals)
{
	for (char *const *entry = setup->request->environment; entry && *entry; entry++) {
		if (starts_with(*entry, name_and_equals))
			return *entry + strlen(name_and_equals);
	}
	return NULL;
}

static bool is_system_directory(const char *path)
{
	static const char *const programs[] = {"/", "/bin", "/sbin", "/usr/bin", "/usr/sbin"};

	for (size_t i = 0; i < ARRAY_LENGTH(programs); i++) {
		if (strcmp(path, programs[i]) == 0)
			return true;
	}
	return path_within("/proc", path) || path_within("/sys", path) || strcmp(path, "/dev") == 0;
}

static void add_directory(const struct setup *setup, const char *path, bool is_optional,
    struct private_directories *found)
{
	char real[PATH_MAX];
	struct stat status;

	if (!realpath(path, real) || stat(real, &status) != 0 || !S_ISDIR(status.st_mode) ||
	    is_system_directory(real) || path_within(setup->isolation->directory, real))
		return;
	for (size_t i = 0; i < found->count; i++) {
		if (strcmp(found->items[i].path, real) == 0)
			return;
	}
	*POOL_ADD(setup->pool, found->items, found->count) =
	    (struct private_directory){pool_text(setup->pool, real), is_optional};
}

/* If the script is a symbolic link, it may use the directory of the link or that of the target. */
static void add_script(
    const struct setup *setup, const char *script, struct private_directories *found)
{
	char real[PATH_MAX];

	add_directory(
	    setup, pool_copy(setup->pool, script, file_directory_length(script)), false, found);
	if (realpath(script, real))
		add_directory(
		    setup, pool_copy(setup->pool, real, file_directory_length(real)), false, found);
}

static bool is_regular_file(const char *path)
{
	struct stat status;

	return !path_is_transient(path) && stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static bool has_shebang(const char *path)
{
	const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char start[2];
	bool is_script;

	if (file < 0)
		return false;
	is_script = read(file, start, sizeof(start)) == (ssize_t)sizeof(start) &&
		    memcmp(start, "#!", sizeof(start)) == 0;
	(void)close(file);
	return is_script;
}

/* The script is the program itself, or the first argument that names a file, or both. */
static void add_scripts(const struct setup *setup, struct private_directories *found)
{
	const struct drill_request *request = setup->request;
	const char *program = request->words[0];
	char path[PATH_MAX];

	if (strchr(program, '/') && is_regular_file(program))
		add_script(setup, program, found);
	else if (path_search(find_variable(setup, "PATH="), program, path) && has_shebang(path))
		add_script(setup, path, found);
	for (size_t i = 1; i < request->n_words; i++) {
		if (is_regular_file(request->words[i])) {
			add_script(setup, request->words[i], found);
			return;
		}
	}
}

static void add_home(const struct setup *setup, struct private_directories *found)
{
	const char *home = find_variable(setup, "HOME=");
	const struct passwd *user = home ? NULL : getpwuid(geteuid());

	if (home || user)
		add_directory(setup, home ? home : user->pw_dir, false, found);
	if (user && found->count > 0)
		found->items[0].only_links = true;
}

static int by_path(const void *left, const void *right)
{
	const struct private_directory *a = left, *b = right;

	return strcmp(a->path, b->path);
}

void directories_find(const struct setup *setup, struct private_directories *found)
{
	add_home(setup, found);
	add_scripts(setup, found);
	add_directory(setup, "..", true, found);
	array_sort(found->items, found->count, sizeof(*found->items), by_path);
}

const struct private_directory *directories_containing(
    const struct isolation *isolation, const char *path)
{
	for (size_t i = 0; i < isolation->others.count; i++) {
		if (path_within(isolation->others.items[i].path, path))
			return &isolation->others.items[i];
	}
	return NULL;
}

bool directory_is_public(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && (status.st_mode & S_IWOTH) && (status.st_mode & S_ISVTX);
}
