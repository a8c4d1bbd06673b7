/* Gives each trial a private copy of the estate and of the user's files. */
#include "lab/drill/isolation.h"

#include "base/files.h"
#include "base/ports.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

/* Every file or directory counts as at least this many bytes toward the size limit. */
#define BLOCK 4096

struct copy {
	const struct setup *setup; /* NULL when the client configuration is copied. */
	const struct ports *ports;
	const char *root;
	const char *left_out;        /* A path to exclude from the copy, or NULL. */
	const struct covers *covers; /* Additional directories to exclude from the copy, or NULL. */
	/* When the working directory is copied, this list receives the paths that are skipped. */
	struct drill_names *uncopied;
	/*
	 * True when copying the CloudHSM client's configuration directory. In that directory, we
	 * skip unreadable files. We also replace each symbolic link to a file with a copy of the
	 * file, so that editing it doesn't change the original.
	 */
	bool is_client;
	/* If not NULL, symbolic links are redirected to the copies of the trial with this number.
	 */
	const size_t *trial;
	/* 'megabytes' is the size limit (0 for none), and 'bytes' is the amount copied so far. */
	uint64_t megabytes, bytes;
	struct error *err;
};

const char *trial_path(
    const struct setup *setup, size_t number, const char *name, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%zu/%s", setup->request->workspace, number, name);
	return path;
}

const char *trial_file(
    const struct setup *setup, size_t number, const char *path, char buffer[PATH_MAX])
{
	(void)snprintf(
	    buffer, PATH_MAX, "%s/%zu/" TRIAL_FILES "%s", setup->request->workspace, number, path);
	return buffer;
}

const char *template_file(const struct setup *setup, const char *path, char buffer[PATH_MAX])
{
	(void)snprintf(buffer, PATH_MAX, "%s/" TRIAL_FILES "%s", setup->request->workspace, path);
	return buffer;
}

int copy_raise_error(const char *path, struct error *err)
{
	return error_raisef(
	    err, ERR_RUN, "Cannot create a private copy of %s: %s", path, strerror(errno));
}

bool drill_copy_file(const char *from, const char *to, const struct stat *status)
{
	const struct timespec times[] = {status->st_atim, status->st_mtim};
	const int in = open(from, O_RDONLY | O_CLOEXEC);
	const int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	ssize_t sent = out < 0 ? -1 : 1;
	int failure;

	for (off_t left = status->st_size; sent > 0 && left > 0; left -= sent)
		sent = sendfile(out, in, NULL, (size_t)left);
	if (sent >= 0 && (fchmod(out, status->st_mode & 0777) != 0 || futimens(out, times) != 0))
		sent = -1;
	failure = errno;
	if (in >= 0)
		(void)close(in);
	if (out >= 0)
		(void)close(out);
	errno = failure;
	return sent >= 0;
}

bool drill_read_link(const char *path, char target[PATH_MAX])
{
	const ssize_t len = readlink(path, target, PATH_MAX - 1);

	target[len > 0 ? len : 0] = '\0';
	return len > 0;
}

/* Creates the symbolic link 'to', with the times of the link 'from'. */
static bool create_link(const char *from, const char *target, const char *to)
{
	struct stat status;

	if (lstat(from, &status) != 0 || symlink(target, to) != 0)
		return false;
	(void)utimensat(
	    AT_FDCWD, to, (struct timespec[]){status.st_atim, status.st_mtim}, AT_SYMLINK_NOFOLLOW);
	return true;
}

bool drill_copy_link(const char *from, const char *to)
{
	char target[PATH_MAX];

	return drill_read_link(from, target) && create_link(from, target, to);
}

static bool copy_link(const struct copy *copy, const char *from, const char *to)
{
	char target[PATH_MAX], real[PATH_MAX];
	struct bytes text = BYTES_INIT;
	bool is_made = drill_read_link(from, target);

	/* The client's directory gets a new parent, so a link that leaves it must be absolute. */
	if (copy->is_client && strstr(target, "..") && links_resolve(from, real))
		bytes_append_text(&text, real);
	else if (copy->trial)
		links_append_target(copy->setup, *copy->trial, from, target, &text);
	else
		bytes_append_text(&text, target);
	is_made = is_made && !bytes_failed(&text) && create_link(from, bytes_text(&text), to);
	bytes_done(&text);
	return is_made;
}

void copy_directory_attributes(const char *from, const char *to)
{
	struct stat original, copy;

	if (lstat(from, &original) != 0 || !S_ISDIR(original.st_mode) || lstat(to, &copy) != 0 ||
	    !S_ISDIR(copy.st_mode))
		return;
	/* The drill needs full access to its copies, to fill them and to delete them. */
	(void)chmod(to, (original.st_mode & ALLPERMS) | S_IRWXU);
	(void)utimensat(AT_FDCWD, to, (struct timespec[]){original.st_atim, original.st_mtim}, 0);
}

bool copy_is_covered(const struct covers *covers, const char *path)
{
	for (size_t i = 0; i < covers->count; i++) {
		if (strcmp(path, covers->items[i].real) == 0)
			return true;
	}
	return false;
}

/*
 * Returns true if we lack permission to open the path, as with lost+found. Such paths can be
 * skipped, because the tested command couldn't open them either.
 */
static bool is_inaccessible(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 && !S_ISLNK(status.st_mode) &&
	       access(path, S_ISDIR(status.st_mode) ? X_OK : R_OK) != 0 && errno == EACCES;
}

static bool is_left_out(const struct copy *copy, const char *path)
{
	if (copy->uncopied && is_inaccessible(path)) {
		drill_names_add(copy->setup->pool, copy->uncopied, path);
		return true;
	}
	return (copy->covers && copy_is_covered(copy->covers, path)) ||
	       (copy->left_out && strcmp(path, copy->left_out) == 0) ||
	       (copy->is_client && access(path, R_OK) != 0);
}

static int copy_entry(struct copy *copy, const char *from, const char *to);

/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX limits the depth */
static int copy_directory(struct copy *copy, const char *from, const char *to, mode_t mode)
{
	DIR *directory = mkdir(to, (mode & 0777) | S_IRWXU) == 0 ? opendir(from) : NULL;
	int rc = directory ? ports_check_interrupt(copy->ports, copy->err)
			   : copy_raise_error(from, copy->err);

	for (const struct dirent *entry; rc == 0 && directory && (entry = readdir(directory));) {
		char *source, *target;

		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		source = path_join(from, entry->d_name);
		target = path_join(to, entry->d_name);
		if (!source || !target)
			rc = error_raise(copy->err, ERR_MEMORY);
		else if (!is_left_out(copy, source))
			rc = copy_entry(copy, source, target);
		free(source);
		free(target);
	}
	if (directory)
		(void)closedir(directory);
	if (!copy->is_client)
		copy_directory_attributes(from, to);
	return rc;
}

/* NOLINTNEXTLINE(misc-no-recursion): see copy_directory */
static int copy_entry(struct copy *copy, const char *from, const char *to)
{
	struct stat status, target;

	if (lstat(from, &status) != 0)
		return errno == ENOENT ? 0 : copy_raise_error(from, copy->err);
	if (copy->is_client && stat(from, &target) == 0 &&
	    (S_ISREG(target.st_mode) || strcmp(from + strlen(copy->root), "/etc") == 0))
		status = target;
	copy->bytes += status.st_size > BLOCK ? (uint64_t)status.st_size : BLOCK;
	if (copy->megabytes > 0 && copy->bytes > copy->megabytes * 1000000)
		return error_raisef(copy->err, ERR_RUN,
		    "The working directory %s is larger than %" PRIu64
		    " MB, which is the most that the drill will copy for each trial. Run the drill "
		    "in a smaller directory, or increase --max-copy",
		    copy->root, copy->megabytes);
	if (S_ISDIR(status.st_mode))
		return copy_directory(copy, from, to, status.st_mode);
	if (S_ISREG(status.st_mode) && !drill_copy_file(from, to, &status))
		return copy_raise_error(from, copy->err);
	if (S_ISLNK(status.st_mode) && !copy_link(copy, from, to))
		return copy_raise_error(from, copy->err);
	return S_ISFIFO(status.st_mode) && mkfifo(to, status.st_mode & 0777) != 0
		   ? copy_raise_error(from, copy->err)
		   : 0;
}

/*
 * Re-creates the parent directories of 'path', with their permissions, in the directory tree that
 * is copied for each trial.
 */
static int make_ancestors(const struct setup *setup, const char *path, struct error *err)
{
	for (const char *slash = path; slash; slash = strchr(slash + 1, '/')) {
		const char *ancestor = pool_copy(setup->pool, path, (size_t)(slash - path));
		struct stat status = {.st_mode = 0};
		char to[PATH_MAX];

		(void)stat(ancestor, &status);
		if (mkdir(template_file(setup, ancestor, to), (status.st_mode & 0777) | S_IRWXU) !=
			0 &&
		    errno != EEXIST)
			return copy_raise_error(path, err);
	}
	return pool_check(setup->pool, err);
}

int drill_create_template(
    const struct setup *setup, const struct private_directories *others, struct error *err)
{
	const struct drill_request *request = setup->request;
	struct copy copy = {.setup = setup,
	    .ports = request->ports,
	    .root = setup->isolation->directory,
	    .left_out = request->workspace,
	    .covers = &setup->isolation->covers,
	    .uncopied = &setup->isolation->uncopied,
	    .megabytes = request->copy_megabytes,
	    .err = err};
	char to[PATH_MAX];
	int rc = strcmp(copy.root, "/") == 0 ? 0 : make_ancestors(setup, copy.root, err);

	for (size_t i = 0; rc == 0 && i < others->count; i++)
		rc = make_ancestors(
		    setup, pool_format(setup->pool, "%s/", others->items[i].path), err);
	return rc == 0 ? copy_entry(&copy, copy.root, template_file(setup, copy.root, to)) : rc;
}

int copy_overlaid_links(const struct setup *setup, struct error *err)
{
	const struct isolation *isolation = setup->isolation;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < isolation->n_links; i++) {
		const struct user_link *link = &isolation->links[i];
		const struct private_directory *source =
		    directories_containing(&isolation->others, link->path);
		const struct private_directory *destination =
		    directories_containing(&isolation->others, link->target);
		char to[PATH_MAX];

		if (!source || !source->has_overlay || !destination || destination->has_overlay ||
		    path_within(isolation->directory, link->path) ||
		    path_within(setup->request->workspace, link->path))
			continue;
		rc = make_ancestors(setup, link->path, err);
		if (rc == 0 && !drill_copy_link(link->path, template_file(setup, link->path, to)) &&
		    errno != EEXIST && errno != ENOENT)
			rc = copy_raise_error(link->path, err);
	}
	return rc;
}

int drill_copy_client(const char *client, bool is_own, const char *workspace,
    const struct ports *ports, struct error *err)
{
	char root[PATH_MAX], from[PATH_MAX + sizeof("/etc")], logs[sizeof(from)], to[PATH_MAX];
	struct copy copy = {
	    .ports = ports, .root = root, .left_out = logs, .is_client = true, .err = err};
	const char *part = is_own ? "" : "/etc";
	int rc;

	if (!realpath(client, root))
		return errno == ENOENT ? 0 : copy_raise_error(client, err);
	(void)snprintf(from, sizeof(from), "%s%s", root, part);
	(void)snprintf(logs, sizeof(logs), "%s/run", root);
	(void)snprintf(to, sizeof(to), "%s/" TRIAL_ESTATE "%s", workspace, is_own ? "" : "/client");
	rc = directory_make(to, NULL, err);
	(void)snprintf(to, sizeof(to), "%s/" TRIAL_ESTATE "/client%s", workspace, part);
	if (rc == 0)
		rc = copy_entry(&copy, from, to);
	(void)snprintf(to, sizeof(to), "%s/" TRIAL_ESTATE "/client/run", workspace);
	return rc == 0 ? directory_make(to, NULL, err) : rc;
}

/*
 * The user's estate and client configuration are left out when the user's files are copied. This
 * function creates symbolic links in their place, which point to the trial's own estate and
 * configuration.
 */
static int link_covers(const struct setup *setup, size_t number, struct error *err)
{
	const struct isolation *isolation = setup->isolation;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < isolation->covers.count; i++) {
		const struct cover *cover = &isolation->covers.items[i];
		const struct private_directory *outer =
		    directories_containing(&isolation->others, cover->real);
		char target[PATH_MAX], link[PATH_MAX];

		if (outer && outer->has_overlay && !path_within(isolation->directory, cover->real))
			continue;
		rc =
		    directory_make(trial_path(setup, number, cover->substitute, target), NULL, err);
		(void)trial_file(setup, number, cover->real, link);
		/*
		 * Two errors from symlink() are harmless. ENOENT means that the link's parent
		 * directory wasn't copied. EEXIST can occur if the parent directory is itself a
		 * symbolic link.
		 */
		if (rc == 0 && symlink(target, link) != 0 && errno != ENOENT && errno != EEXIST)
			rc = copy_raise_error(cover->real, err);
	}
	return rc;
}

int drill_copy_for_trial(const struct setup *setup, size_t number, struct error *err)
{
	static const char *const directories[] = {"", "tmp"};
	static const char *const trees[] = {TRIAL_ESTATE, TRIAL_FILES};
	static const char *const files[] = {
	    TRIAL_CHANGES, TRIAL_COUNTER, TRIAL_EVENTS, TRIAL_MADE, TRIAL_PASSWORDS, TRIAL_WRAPS};
	char from[PATH_MAX], to[PATH_MAX];
	struct copy copy = {.setup = setup,
	    .ports = setup->request->ports,
	    .root = from,
	    .trial = &number,
	    .err = err};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(directories); i++) {
		if (mkdir(trial_path(setup, number, directories[i], to), 0700) != 0)
			rc = copy_raise_error(to, err);
	}
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(files); i++) {
		if (mknod(trial_path(setup, number, files[i], to), S_IFREG | 0600, 0) != 0)
			rc = copy_raise_error(to, err);
	}
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(trees); i++) {
		(void)snprintf(from, sizeof(from), "%s/%s", setup->request->workspace, trees[i]);
		rc = copy_entry(&copy, from, trial_path(setup, number, trees[i], to));
	}
	if (rc == 0)
		rc = link_covers(setup, number, err);
	return rc == 0 ? client_redirect_paths(setup, number, err) : rc;
}
