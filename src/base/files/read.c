/* Reads files and pipes with a size limit, either into memory or in chunks. */
#include "base/files.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files/private.h"
#include "base/secret.h"
#include "base/source.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_CHUNK 16384
#define WRITER_WAIT_MS 5000
#define DEVICE_MAX ((size_t)1 << 30)
/*
 * If memory runs out while reading a file, and at least this many bytes have been read, the error
 * is reported as "File is too large".
 */
#define LARGE_FILE ((size_t)1 << 20)

/* The destination for data that is read. Exactly one of 'bytes', 'secret', and 'consume' is set. */
struct sink {
	struct bytes *bytes;
	struct secret *secret;
	file_chunk_fn *consume;
	void *consumer;
};

static int sink_append(const struct sink *sink, const void *data, size_t len, struct error *err)
{
	if (sink->consume)
		return sink->consume(sink->consumer, data, len, err);
	if (sink->secret)
		return secret_append(sink->secret, data, len);
	bytes_append(sink->bytes, data, len);
	return bytes_failed(sink->bytes) ? ERR_MEMORY : 0;
}

/* The types of file that a caller accepts. */
enum readable {
	READABLE_ANY,     /* regular files, pipes, and devices */
	READABLE_REGULAR, /* only regular files, which can be read more than once */
};

struct input {
	const char *path;
	size_t max;
	int fd;
	/* True for a pipe, socket, or terminal, where a read should wait for more input. */
	bool can_wait;
	/* True for a FIFO that was opened by name, and so might never get a writer. */
	bool needs_writer;
	/*
	 * An optional callback that validates the file's first bytes. It runs only when the file is
	 * read into a struct secret.
	 */
	const struct file_beginning *beginning;
};

static int refuse(const struct input *input, const char *reason, struct error *err)
{
	return error_raise(err, ERR_FILE_READ, input->path, reason);
}

static int refuse_size(const struct input *input, struct error *err)
{
	char reason[64];

	(void)snprintf(
	    reason, sizeof(reason), "File is too large: the limit is %zu bytes", input->max);
	return refuse(input, reason, err);
}

static int refuse_memory(const struct input *input, size_t bytes_read, struct error *err)
{
	char reason[128];

	if (bytes_read < LARGE_FILE)
		return error_raise(err, ERR_MEMORY);
	(void)snprintf(reason, sizeof(reason),
	    "File is too large: the whole file must fit in memory, which ran out after %zu bytes",
	    bytes_read);
	return refuse(input, reason, err);
}

/*
 * If the path refers to a pipe or socket that this process has open, returns a duplicate of that
 * descriptor. Otherwise, returns -1. Reopening such a path can fail, for example if another user
 * created the pipe.
 */
static int copy_descriptor(const char *path)
{
	char *target = file_resolve(path);
	int descriptor = target ? file_descriptor_named(target) : -1;
	struct stat status;

	free(target);
	if (descriptor < 0 || fstat(descriptor, &status) != 0 ||
	    (!S_ISFIFO(status.st_mode) && !S_ISSOCK(status.st_mode)))
		return -1;
	return fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
}

static int open_failed(const struct input *input, struct error *err)
{
	if (errno == ENOENT && file_descriptor_named(input->path) >= 0)
		return refuse(input,
		    "The pipe is closed, possibly because sudo closes pipes that <(...) creates. "
		    "Save the contents to a file first",
		    err);
	return file_raise_errno(err, ERR_FILE_READ, input->path, errno);
}

static int check_kind(
    struct input *input, const struct stat *status, enum readable readable, struct error *err)
{
	if (S_ISDIR(status->st_mode))
		return file_raise_errno(err, ERR_FILE_READ, input->path, EISDIR);
	if (S_ISREG(status->st_mode))
		return !input->beginning && status->st_size > 0 &&
			       (uintmax_t)status->st_size > input->max
			   ? refuse_size(input, err)
			   : 0;
	if (readable == READABLE_REGULAR)
		return refuse(input,
		    "The path is not a regular file. Save the contents to a file, and specify that "
		    "file instead",
		    err);
	if (S_ISCHR(status->st_mode) && input->max == SIZE_MAX)
		input->max = DEVICE_MAX;
	input->can_wait =
	    S_ISFIFO(status->st_mode) || S_ISSOCK(status->st_mode) || isatty(input->fd);
	return 0;
}

static int open_input(struct input *input, enum readable readable, struct error *err)
{
	struct stat status;
	int rc;

	input->fd = readable == READABLE_ANY ? copy_descriptor(input->path) : -1;
	if (input->fd < 0) {
		/*
		 * Without O_NONBLOCK, open() would block on a FIFO without a writer, or on a serial
		 * line.
		 */
		input->fd = open(input->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
		input->needs_writer = true;
	}
	if (input->fd < 0)
		return open_failed(input, err);
	rc = fstat(input->fd, &status) == 0
		 ? check_kind(input, &status, readable, err)
		 : file_raise_errno(err, ERR_FILE_READ, input->path, errno);
	if (rc != 0)
		file_close_quietly(input->fd);
	else if (!S_ISFIFO(status.st_mode))
		input->needs_writer = false;
	return rc;
}

/* Waits for a FIFO to become readable. Returns false after a timeout. */
static bool await_writer(const struct input *input)
{
	struct pollfd ready = {.fd = input->fd, .events = POLLIN};

	return poll(&ready, 1, WRITER_WAIT_MS) != 0;
}

/* Like read(2), but retries after EINTR, and waits for input on a pipe, socket, or terminal. */
static ssize_t read_some(const struct input *input, void *chunk, size_t size)
{
	struct pollfd ready = {.fd = input->fd, .events = POLLIN};

	while (true) {
		ssize_t n = read(input->fd, chunk, size);

		if (n < 0 && errno == EAGAIN && input->can_wait)
			(void)poll(&ready, 1, -1);
		else if (n >= 0 || errno != EINTR)
			return n;
	}
}

/*
 * Runs the caller's check on the start of the file, as soon as enough bytes are available or the
 * file has ended.
 */
static int check_beginning(
    struct input *input, const struct sink *sink, bool is_end, struct error *err)
{
	const struct file_beginning *beginning = input->beginning;
	struct stat status;

	if (!beginning || !sink->secret || (!is_end && sink->secret->len < beginning->len))
		return 0;
	input->beginning = NULL;
	if (beginning->check(input->path, sink->secret, err) != 0)
		return (int)err->code;
	return fstat(input->fd, &status) == 0 ? check_kind(input, &status, READABLE_ANY, err) : 0;
}

static int read_all(struct input *input, const struct sink *sink, struct error *err)
{
	bool has_no_writer = input->needs_writer && !await_writer(input);
	unsigned char chunk[READ_CHUNK];
	size_t total = 0;
	int rc = 0;

	while (rc == 0) {
		ssize_t n = read_some(input, chunk, sizeof(chunk));

		if (n < 0)
			rc = file_raise_errno(err, ERR_FILE_READ, input->path, errno);
		else if (n == 0 && total == 0 && has_no_writer)
			rc = refuse(input, "No process is writing to this pipe", err);
		if (rc == 0 && n == 0)
			rc = check_beginning(input, sink, true, err);
		if (n <= 0)
			break;
		rc = (size_t)n > input->max - total ? refuse_size(input, err)
						    : sink_append(sink, chunk, (size_t)n, err);
		if (rc == ERR_MEMORY)
			rc = refuse_memory(input, total, err);
		else if (rc == 0)
			rc = check_beginning(input, sink, false, err);
		total += (size_t)n;
	}
	secret_wipe(chunk, sizeof(chunk));
	return rc;
}

static int read_into(const char *path, size_t max, enum readable readable, const struct sink *sink,
    struct error *err)
{
	struct input input = {.path = path, .max = max};
	int rc = open_input(&input, readable, err);

	if (rc != 0)
		return rc;
	rc = read_all(&input, sink, err);
	close(input.fd);
	return rc;
}

int file_read_pieces(
    const char *path, size_t max, file_chunk_fn *consume, void *consumer, struct error *err)
{
	const struct sink sink = {.consume = consume, .consumer = consumer};

	return read_into(path, max, READABLE_ANY, &sink, err);
}

static int read_bytes(
    const char *path, size_t max, enum readable readable, struct bytes *out, struct error *err)
{
	struct bytes contents = BYTES_INIT;
	struct sink sink = {.bytes = &contents};
	int rc = read_into(path, max, readable, &sink, err);

	if (rc == 0 && out->len == 0 && !bytes_failed(out)) {
		/* Move the buffer instead of copying it, because the file may be large. */
		bytes_done(out);
		*out = contents;
		return 0;
	}
	if (rc == 0) {
		bytes_append(out, contents.data, contents.len);
		if (bytes_failed(out))
			rc = error_raise(err, ERR_MEMORY);
	}
	bytes_done(&contents);
	return rc;
}

int file_read(const char *path, size_t max, struct bytes *out, struct error *err)
{
	return read_bytes(path, max, READABLE_ANY, out, err);
}

int file_read_regular(const char *path, size_t max, struct bytes *out, struct error *err)
{
	return read_bytes(path, max, READABLE_REGULAR, out, err);
}

static int read_secret(
    const char *path, size_t max, enum readable readable, struct secret *out, struct error *err)
{
	struct secret contents = SECRET_INIT;
	struct sink sink = {.secret = &contents};
	int rc = read_into(path, max, readable, &sink, err);

	if (rc == 0 && secret_append(out, contents.data, contents.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	secret_done(&contents);
	return rc;
}

int file_read_secret(const char *path, size_t max, struct secret *out, struct error *err)
{
	return read_secret(path, max, READABLE_REGULAR, out, err);
}

int file_read_secret_any(const char *path, size_t max, struct secret *out, struct error *err)
{
	return read_secret(path, max, READABLE_ANY, out, err);
}

int file_read_secret_stdin(size_t max, struct secret *out, struct error *err)
{
	struct input input = {
	    .path = STANDARD_INPUT, .max = max, .fd = STDIN_FILENO, .can_wait = true};
	const struct sink sink = {.secret = out};

	return read_all(&input, &sink, err);
}

/* The state of a struct source that reads from a file. */

struct source_file {
	struct input input;
	struct secret contents; /* the buffered data, if the file isn't seekable */
};

static int read_range(void *context, uint64_t at, void *data, size_t len, struct error *err)
{
	const struct source_file *file = context;
	unsigned char *to = data;

	while (len > 0) {
		ssize_t n = pread(file->input.fd, to, len, (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return file_raise_errno(err, ERR_FILE_READ, file->input.path, errno);
		if (n == 0)
			return refuse(
			    &file->input, "The file was truncated while it was being read", err);
		to += n;
		at += (uint64_t)n;
		len -= (size_t)n;
	}
	return 0;
}

static int read_contents(void *context, uint64_t at, void *data, size_t len, struct error *err)
{
	const struct source_file *file = context;

	(void)err;
	memcpy(data, file->contents.data + at, len);
	return 0;
}

/* Reads only the first bytes of a regular file, and runs the caller's check on them. */
static int check_regular(struct source_file *file, uint64_t file_len, struct error *err)
{
	size_t len = file->input.beginning->len;
	struct secret prefix = SECRET_INIT;
	const struct sink sink = {.secret = &prefix};
	int rc;

	if (secret_resize(&prefix, file_len < len ? (size_t)file_len : len) != 0)
		return error_raise(err, ERR_MEMORY);
	rc = read_range(file, 0, prefix.data, prefix.len, err);
	if (rc == 0)
		rc = check_beginning(&file->input, &sink, true, err);
	secret_done(&prefix);
	return rc;
}

static int open_source(struct source_file *file, struct source *source, struct error *err)
{
	const struct sink sink = {.secret = &file->contents};
	struct stat status;
	int rc;

	if (fstat(file->input.fd, &status) != 0)
		return file_raise_errno(err, ERR_FILE_READ, file->input.path, errno);
	if (S_ISREG(status.st_mode)) {
		*source = (struct source){(uint64_t)status.st_size, read_range, file};
		return check_regular(file, source->len, err);
	}
	rc = read_all(&file->input, &sink, err);
	*source = (struct source){file->contents.len, read_contents, file};
	return rc;
}

int file_source_open(const char *path, size_t max, const struct file_beginning *beginning,
    struct source *source, struct error *err)
{
	struct source_file *file = calloc(1, sizeof(*file));
	int rc;

	if (!file)
		return error_raise(err, ERR_MEMORY);
	file->input = (struct input){.path = path, .max = max, .beginning = beginning};
	rc = open_input(&file->input, READABLE_ANY, err);
	if (rc != 0) {
		free(file);
		return rc;
	}
	rc = open_source(file, source, err);
	source->context = file;
	if (rc != 0)
		file_source_close(source);
	return rc;
}

void file_source_close(struct source *source)
{
	struct source_file *file = source->context;

	if (!file)
		return;
	close(file->input.fd);
	secret_done(&file->contents);
	free(file);
	source->context = NULL;
}
