/*
 * Keeps the tested command from changing the user's files during a drill.
 *
 * Each trial works on private copies of those files. The copies are stored under the directory
 * TRIAL_FILES, at their original absolute paths. The working directory is always copied in full.
 * The home directory, the script's directory, and the parent of the working directory can be large,
 * so each of them is replaced by one of the following:
 *
 * - An overlay mount, whose upper layer is under TRIAL_FILES. This requires a mount namespace.
 * - A mirror, which contains copies of small files and symbolic links to everything else. Absolute
 *   paths in the command's arguments and environment are rewritten to point to the mirror. The
 *   original directory is protected by a read-only mount or by Landlock, or is checked for changes
 *   after each run.
 *
 * The files are first copied into a template, which is then copied for each trial.
 */
#ifndef LOCALHSM_LAB_DRILL_ISOLATION_H
#define LOCALHSM_LAB_DRILL_ISOLATION_H

#include "lab/cover.h"
#include "lab/drill/private.h"

#include <sys/types.h>

#define TRIAL_FILES "files"
/* The file that receives the output of the tested command's current run. */
#define TRIAL_OUTPUT "output"
/*
 * The directory that keeps the tested command's earlier output when a trial runs the command more
 * than once.
 */
#define TRIAL_EARLIER_OUTPUT "earlier-output"

/*
 * Describes a directory, other than the working directory, that is copied or overlaid for each
 * trial.
 */
struct private_directory {
	const char *path; /* The absolute path, with symbolic links resolved. */
	/*
	 * True if write protection for this directory is optional. An optional directory is left
	 * unprotected if an overlay can't be mounted on it. If the system has no mount namespaces,
	 * this exemption applies only to world-writable directories such as /tmp.
	 */
	bool is_optional;
	/*
	 * True if the directory is isolated with an overlay mount. Otherwise, it is replaced by a
	 * mirror, which contains copies of small files and symbolic links to the rest.
	 */
	bool has_overlay;
	/*
	 * If true, the directory's files are represented by symbolic links instead of copies. We do
	 * this for the home directory when HOME is unset, because we then can't point programs to
	 * the copies by changing HOME.
	 */
	bool only_links;
};
struct private_directories {
	/* The list is sorted so that a directory precedes its subdirectories. */
	struct private_directory *items;
	size_t count;
};

struct tcp_ports {
	unsigned *items;
	size_t count;
};

struct landlock {
	/* The file descriptor of the Landlock ruleset, or -1 if Landlock is not in use. */
	int ruleset;
	uint64_t rights; /* The file operations that the ruleset restricts. */
	/* True if the Landlock ruleset blocks every way of changing a file's contents. */
	bool protects_files;
	/*
	 * True if the Landlock ruleset blocks connections to the user's 'localhsm serve' processes.
	 */
	bool protects_ports;
	/*
	 * True if the tested command may create files in world-writable directories such as /tmp.
	 */
	bool allows_public;
	const char **guarded; /* The directories that the tested command must not write to. */
	size_t n_guarded;
};

struct isolation {
	const char *directory; /* The working directory, with symbolic links resolved. */
	struct private_directories others;
	struct covers covers;
	bool has_mounts;
	/*
	 * The path of the tested command's temporary directory, or NULL for the default location
	 * inside the trial's directory. Any other location is inside the sandboxed version of one
	 * of the user's directories.
	 */
	const char *temporary;
	/* The index of the next location that isolation_move_temporary() will try for TMPDIR. */
	size_t next_temporary;
	struct landlock landlock;
	struct tcp_ports endpoints; /* The ports of the user's own 'localhsm serve' processes. */
	/* The buffered standard input, or NULL if there is no input to replay. */
	struct input *input;
};

/* isolation.c */

/*
 * Call these two functions in the child process, before it executes the tested command. On failure,
 * both return false and set errno.
 *
 * isolation_enter() makes the process use the trial's copies of the user's files. It may rewrite
 * the paths in 'argv'.
 *
 * isolation_describe() saves the environment variables that define the sandbox, so that a
 * subprocess can find their values even if it starts with an empty environment.
 */
MUST_CHECK bool isolation_enter(const struct setup *setup, size_t number, const char **argv);
MUST_CHECK bool isolation_describe(const struct setup *setup, size_t number);

/* directories.c */

/*
 * Lists the directories that must be copied for each trial, in addition to the working directory.
 */
void directories_find(const struct setup *setup, struct private_directories *found);
/* Returns the outermost entry of 'directories' that contains 'path', or NULL if there is none. */
const struct private_directory *directories_containing(
    const struct private_directories *directories, const char *path);
/* Returns true for a directory such as /tmp, in which every user can create files. */
bool directory_is_public(const char *path);

/* mounts.c */

/*
 * Returns true if a file system is mounted below the directory. An overlay would hide that mount.
 */
bool mounts_exist_below(const char *directory);
/*
 * Enters a new mount namespace, and mounts private copies over the user's files. 'sandbox' is the
 * directory that contains the copies. It is either a trial's directory or the top-level temporary
 * directory that all trials share. On failure, returns false and sets errno.
 */
MUST_CHECK bool mounts_enter(const struct setup *setup, const char *sandbox);

/* redirect.c */

/*
 * If the trial has its own copy of the file at the absolute path 'path', appends the path of that
 * copy to 'out' and returns true.
 */
bool redirect_path(const struct setup *setup, size_t number, const char *path, struct bytes *out);
/*
 * Returns a copy of an argument or NAME=VALUE string, in which paths point to the trial's copies of
 * the user's files. The caller must free the result. Returns NULL if memory runs out.
 */
char *redirect_word(const struct setup *setup, size_t number, const char *word);

/* copy.c */

/*
 * Returns the path of a trial's private copy of the file 'path'. The result is stored in 'buffer'.
 */
const char *trial_file(
    const struct setup *setup, size_t number, const char *path, char buffer[PATH_MAX]);
/*
 * Returns the location of the file 'path' in the template, which is the directory tree that is
 * copied for each trial. The result is stored in 'buffer'.
 */
const char *template_file(const struct setup *setup, const char *path, char buffer[PATH_MAX]);
struct stat;
/*
 * Copies a regular file, preserving its permissions and timestamps. On failure, returns false and
 * sets errno.
 */
MUST_CHECK bool drill_copy_file(const char *from, const char *to, const struct stat *status);
/*
 * Appends the relative path from the symbolic link 'path' to the absolute path 'target'. A relative
 * link stays valid when the whole tree is copied elsewhere.
 */
void copy_append_relative_target(struct bytes *out, const char *path, const char *target);
/*
 * Creates the template, a directory tree that is later copied for each trial. Initially, the
 * template contains a copy of the working directory and an empty directory for each entry in
 * 'others'.
 */
MUST_CHECK int drill_create_template(
    const struct setup *setup, const struct private_directories *others, struct error *err);

/* mirror.c */

/*
 * Builds a partial copy (a mirror) of each directory that can't be isolated with an overlay mount.
 * A mirror contains copies of small files and symbolic links to all other files. Each trial later
 * gets its own copy of the mirrors. Fails with ERR_RUN.
 */
MUST_CHECK int mirror_build(const struct setup *setup, struct error *err);

/* landlock.c */

/*
 * Creates the Landlock ruleset that restricts every run of the tested command. If the kernel
 * doesn't support Landlock, this function just builds the list of directories to protect. Fails
 * with ERR_RUN.
 */
MUST_CHECK int landlock_prepare(const struct setup *setup, struct error *err);
/*
 * Applies the Landlock ruleset, if there is one, to this process and its descendants. On failure,
 * returns false and sets errno.
 */
MUST_CHECK bool landlock_enter(const struct landlock *landlock);

/* endpoints.c */

/*
 * Lists the TCP ports on which 'localhsm serve' processes are listening in our network namespace.
 */
void endpoints_find(struct pool *pool, struct tcp_ports *ports);
bool endpoints_include(const struct tcp_ports *ports, unsigned port);

/* client.c */

/*
 * Rewrites the paths in a trial's client configuration files to point to its private copies of the
 * user's files. Fails with ERR_RUN.
 */
MUST_CHECK int client_redirect_paths(const struct setup *setup, size_t number, struct error *err);

/* descendants.c */

/*
 * If the tested command sleeps longer than this, we treat it as hung. Scripts commonly sleep for up
 * to a minute between retries.
 */
#define PAUSE_MAX_MS 65000
#define SLEEPERS_MAX 256

/*
 * Tracks the sleeping threads of the tested command. To initialize it, set 'seen' to the start time
 * and all other fields to zero.
 */
struct pauses {
	struct sleeper {
		pid_t thread;
		/* The thread's context switch count, which changes whenever the thread wakes up. */
		unsigned long switches;
		int64_t since;
	} sleepers[SLEEPERS_MAX];
	size_t count;
	/* The time of the last sample, and the longest sleep so far, both in milliseconds. */
	int64_t seen, longest;
};

/* Kills all descendants of this process, and waits for them to exit. */
void descendants_kill(void);
/* Samples the tested command's threads, and updates the longest uninterrupted sleep seen so far. */
void descendants_track_pauses(pid_t session, int64_t now, struct pauses *pauses);

/* watch.c */

/*
 * A snapshot of the metadata of the user's files. It is used to detect changes when mount
 * namespaces are unavailable.
 */
struct listing {
	struct listed_file *items;
	size_t count;
};
void watch_begin(const struct setup *setup, struct listing *listing);
/* Fails with ERR_RUN if any of the user's files has changed since watch_begin(). */
MUST_CHECK int watch_check(
    const struct setup *setup, const struct listing *before, struct error *err);

/* input.c */

/*
 * Creates a buffer in '*input', so that every run of the tested command can read the same standard
 * input. Does nothing unless standard input is a pipe, a socket, or a regular file. Fails with
 * ERR_RUN.
 */
MUST_CHECK int input_open(struct input **input, struct error *err);
/*
 * Returns true if the tested command has read from standard input in any run. 'input' may be NULL.
 */
bool input_was_read(const struct input *input);
/* Frees the buffered input. 'input' may be NULL. */
void input_close(struct input *input);

/* A pipe that feeds the buffered standard input to one run of the command. */
struct feed {
	struct input *input;
	/* The ends of the pipe. 'writer' is -1 once all input has been written. */
	int reader, writer;
	off_t given;
};
/*
 * Creates the input pipe for a run. On failure, returns false and sets errno. Call feed_close()
 * afterward, even if this function fails.
 */
MUST_CHECK bool feed_open(struct feed *feed, struct input *input);
/* Writes the next chunk of input to the pipe without blocking. Fails with ERR_RUN. */
MUST_CHECK int feed_step(struct feed *feed, struct error *err);
void feed_close(struct feed *feed);

#endif
