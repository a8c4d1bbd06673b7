/*
 * Buffers the standard input of 'localhsm drill', so that every run of the tested command receives
 * the same input. We only peek at the input until the command actually reads it. As a result, a
 * command that ignores its input never blocks, and the input remains available to the calling
 * shell.
 */
#include "lab/drill/isolation/private.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHUNK_SIZE 65536 /* The default capacity of a pipe. */
#define INPUT_MEGABYTES 256

/*
 * A buffer for standard input that all worker processes share. Before a worker changes the buffer,
 * it must lock the file descriptor in the 'copy' field.
 */
struct input {
	mode_t type; /* The file type of standard input. */
	/*
	 * A memfd that contains all input seen so far. Input is kept off the disk, because it may
	 * contain passwords.
	 */
	int copy;
	off_t size; /* The number of bytes in 'copy'. */
	/*
	 * The number of bytes at the end of 'copy' that have been peeked at but not yet consumed
	 * from standard input.
	 */
	size_t pending;
	bool has_ended, was_read;
};

static int raise_input_error(struct error *err)
{
	return error_raisef(
	    err, ERR_RUN, "Cannot pass standard input to the command: %s", strerror(errno));
}

int input_open(struct input **input, struct error *err)
{
	struct input *created;
	struct stat status;

	if (fstat(STDIN_FILENO, &status) != 0 ||
	    !(S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode) || S_ISREG(status.st_mode)))
		return 0;
	created =
	    mmap(NULL, sizeof(*created), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (created == MAP_FAILED)
		return raise_input_error(err);
	*created =
	    (struct input){.type = status.st_mode, .copy = memfd_create("input", MFD_CLOEXEC)};
	*input = created;
	return created->copy < 0 ? raise_input_error(err) : 0;
}

bool input_was_read(const struct input *input)
{
	return input && input->was_read;
}

void input_close(struct input *input)
{
	if (!input)
		return;
	if (input->copy >= 0)
		(void)close(input->copy);
	(void)munmap(input, sizeof(*input));
}

/* Reads from standard input without blocking and without consuming the data. */
static ssize_t peek(const struct input *input, char chunk[CHUNK_SIZE])
{
	int ends[2], failure;
	ssize_t len;

	if (S_ISREG(input->type))
		return pread(STDIN_FILENO, chunk, CHUNK_SIZE, lseek(STDIN_FILENO, 0, SEEK_CUR));
	if (S_ISSOCK(input->type))
		return recv(STDIN_FILENO, chunk, CHUNK_SIZE, MSG_PEEK | MSG_DONTWAIT);
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	len = tee(STDIN_FILENO, ends[1], CHUNK_SIZE, SPLICE_F_NONBLOCK);
	if (len > 0)
		len = read(ends[0], chunk, (size_t)len);
	failure = errno;
	(void)close(ends[0]);
	(void)close(ends[1]);
	errno = failure;
	return len;
}

/*
 * Consumes the bytes of standard input that were last peeked at. Then peeks at the next chunk, and
 * appends it to the buffer. Call this only after the tested command has read all buffered input.
 */
static int fetch_chunk(struct input *input, struct error *err)
{
	struct pollfd ready = {.fd = STDIN_FILENO, .events = POLLIN};
	char chunk[CHUNK_SIZE];
	ssize_t len;

	if (input->pending > 0 && poll(&ready, 1, 0) > 0)
		(void)!read(STDIN_FILENO, chunk, input->pending);
	input->pending = 0;
	if (poll(&ready, 1, 0) <= 0)
		return 0;
	len = peek(input, chunk);
	if (len < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	/* Treat a write-only descriptor or a disconnected socket as empty input. */
	if (len < 0 && errno != EBADF && errno != ENOTCONN && errno != ECONNRESET)
		return raise_input_error(err);
	input->has_ended = len <= 0;
	if (input->has_ended)
		return 0;
	if (input->size > (off_t)INPUT_MEGABYTES * 1000000)
		return error_raisef(err, ERR_RUN,
		    "The command read more than %d MB from standard input, which is more than the "
		    "drill can replay for each run. Change the command to read from a file instead",
		    INPUT_MEGABYTES);
	if (pwrite(input->copy, chunk, (size_t)len, input->size) != len)
		return raise_input_error(err);
	input->size += len;
	input->pending = (size_t)len;
	return 0;
}

bool feed_open(struct feed *feed, struct input *input)
{
	int ends[2];

	*feed = (struct feed){.input = input, .reader = -1, .writer = -1};
	if (!input) {
		feed->reader = open("/dev/null", O_RDONLY | O_CLOEXEC);
		return feed->reader >= 0;
	}
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	feed->reader = ends[0];
	feed->writer = ends[1];
	return fcntl(feed->writer, F_SETFL, O_NONBLOCK) == 0;
}

static void end_feed(struct feed *feed)
{
	if (feed->writer >= 0)
		(void)close(feed->writer);
	feed->writer = -1;
}

/* Returns the number of unread bytes in the tested command's input pipe, or -1 on error. */
static int count_unread(const struct feed *feed)
{
	int unread;

	return ioctl(feed->reader, FIONREAD, &unread) == 0 ? unread : -1;
}

static int write_chunk(struct feed *feed, struct error *err)
{
	struct input *input = feed->input;
	char chunk[CHUNK_SIZE];
	ssize_t len;
	int rc = 0;

	if (feed->given == input->size && !input->has_ended && count_unread(feed) == 0)
		rc = fetch_chunk(input, err);
	len = feed->given < input->size ? pread(input->copy, chunk, CHUNK_SIZE, feed->given) : 0;
	if (len > 0)
		len = write(feed->writer, chunk, (size_t)len);
	if (len > 0)
		feed->given += len;
	if (feed->given == input->size && input->has_ended)
		end_feed(feed);
	return rc;
}

int feed_step(struct feed *feed, struct error *err)
{
	int rc;

	/*
	 * If another worker process has locked the input buffer, do nothing. The caller soon tries
	 * again.
	 */
	if (feed->writer < 0 ||
	    fcntl(feed->input->copy, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0)
		return 0;
	rc = write_chunk(feed, err);
	(void)fcntl(feed->input->copy, F_SETLK, &(struct flock){.l_type = F_UNLCK});
	return rc;
}

void feed_close(struct feed *feed)
{
	if (feed->given > 0 && count_unread(feed) < feed->given)
		feed->input->was_read = true;
	end_feed(feed);
	if (feed->reader >= 0)
		(void)close(feed->reader);
}
