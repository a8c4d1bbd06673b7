/*
 * Isolation keeps the runs of a drill from changing the user's files.
 *
 * Each trial has a tree named TRIAL_FILES, in which every private file has its original absolute
 * path. The tree always contains a full copy of the working directory. The home directory, the
 * script's directory, and the parent of the working directory are private too, but they can be
 * large, so each of them uses one of two methods:
 *
 * - An overlay mount, whose upper layer is in the tree. This requires a mount namespace.
 * - A mirror, which contains copies of small files and links to everything else. Absolute paths in
 *   the command's arguments and environment are redirected to the mirror. The original directory
 *   is protected by a read-only mount, by Landlock, or by a check after each run.
 *
 * The drill builds the tree once in its workspace, and copies it for each trial.
 */
#ifndef LOCALHSM_LAB_DRILL_ISOLATION_H
#define LOCALHSM_LAB_DRILL_ISOLATION_H

#include "lab/cover.h"
#include "lab/drill/private.h"

#include <sys/types.h>

#define TRIAL_FILES "files"

/*
 * Describes a directory, other than the working directory, for which each trial gets a private
 * copy.
 */
struct private_directory {
	const char *path; /* The absolute path, with symbolic links resolved. */
	/*
	 * If true and an overlay mount fails, the directory stays shared instead of being mirrored.
	 */
	bool is_optional;
	/* True for an overlay mount, and false for a mirror made of copies and symbolic links. */
	bool has_overlay;
	/*
	 * If true, the mirror contains only symbolic links. This is used when HOME is unset,
	 * because programs then wouldn't find the copies.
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
	int ruleset;     /* A file descriptor, or -1 if Landlock is not in use. */
	uint64_t rights; /* The file operations that the ruleset restricts. */
	/* True if the ruleset blocks every way of changing a file's contents. */
	bool protects_files;
	/* True if the ruleset blocks connections to the user's 'localhsm serve' processes. */
	bool protects_ports;
	/* True if the command may create files in world-writable directories such as /tmp. */
	bool allows_public;
	const char **guarded; /* The directories that the command must not write to. */
	size_t n_guarded;
};

struct isolation {
	const char *directory; /* The working directory, with symbolic links resolved. */
	struct private_directories others;
	struct covers covers;
	bool has_mounts;
	/* The directory that TMPDIR points to if it is inside a private mount, or NULL. */
	const char *temporary;
	/* The index of the next location that isolation_move_temporary() will try. */
	size_t next_temporary;
	struct landlock landlock;
	struct tcp_ports endpoints; /* The ports of the user's own 'localhsm serve' processes. */
	/* The buffered standard input, or NULL if there is no input to replay. */
	struct input *input;
};

/* isolation.c */

/*
 * Call these two functions in the child process before it executes the command. isolation_enter()
 * switches to the trial's private files, and may rewrite the paths in 'argv'. isolation_describe()
 * saves the environment so that subprocesses that clear theirs can recover it. On failure, both
 * return false and set errno.
 */
MUST_CHECK bool isolation_enter(const struct setup *setup, size_t number, const char **argv);
MUST_CHECK bool isolation_describe(const struct setup *setup, size_t number);

/* directories.c */

/*
 * Lists the directories that each trial needs a private copy of, apart from the working directory.
 */
void directories_find(const struct setup *setup, struct private_directories *found);
/* Returns the outermost private directory that contains the path, or NULL. */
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
 * Enters a new mount namespace, and mounts the private copies in 'sandbox' over the user's files.
 * 'sandbox' is a trial's directory or the drill's workspace. On failure, returns false and sets
 * errno.
 */
MUST_CHECK bool mounts_enter(const struct setup *setup, const char *sandbox);

/* redirect.c */

/*
 * If the trial has its own copy of the absolute path, appends the copy's path to 'out' and returns
 * true.
 */
bool redirect_path(const struct setup *setup, size_t number, const char *path, struct bytes *out);
/*
 * Returns a copy of an argument or NAME=VALUE string, with its paths rewritten to point to the
 * trial's files. The caller must free the result. Returns NULL if memory runs out.
 */
char *redirect_word(const struct setup *setup, size_t number, const char *word);

/* copy.c */

/*
 * Returns the path of the trial's copy of the user's file 'path'. The result is stored in 'buffer'.
 */
const char *trial_file(
    const struct setup *setup, size_t number, const char *path, char buffer[PATH_MAX]);
/*
 * Returns the path of the master copy of the user's file 'path', from which each trial's copy is
 * made. The result is stored in 'buffer'.
 */
const char *template_file(const struct setup *setup, const char *path, char buffer[PATH_MAX]);
struct stat;
/*
 * Copies a regular file, preserving its permissions and timestamps. On failure, returns false and
 * sets errno.
 */
MUST_CHECK bool copy_file(const char *from, const char *to, const struct stat *status);
/*
 * Appends the relative path from the symbolic link 'path' to the absolute path 'target'. A relative
 * link stays valid when the whole tree is copied elsewhere.
 */
void copy_append_relative_target(struct bytes *out, const char *path, const char *target);
/*
 * Creates the master copy of the user's files. It contains the working directory, and an empty
 * directory for each entry in 'others'.
 */
MUST_CHECK int copy_make_template(
    const struct setup *setup, const struct private_directories *others, struct error *err);

/* mirror.c */

/*
 * Populates the master copy with the directories that can't use an overlay mount, and with their
 * parent directories. Fails with ERR_RUN.
 */
MUST_CHECK int mirror_build(const struct setup *setup, struct error *err);

/* landlock.c */

/*
 * Creates the Landlock ruleset that all runs share. If the kernel doesn't support Landlock, only
 * lists the directories to protect. Fails with ERR_RUN.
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
 * Rewrites the paths in the trial's client configuration files to point to the trial's own files.
 * Fails with ERR_RUN.
 */
MUST_CHECK int client_move_paths(const struct setup *setup, size_t number, struct error *err);

/* descendants.c */

#define PAUSE_MAX_MS 65000 /* Scripts commonly sleep for up to a minute between retries. */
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
 * Prepares to replay standard input for every run. Leaves '*input' unchanged unless standard input
 * is a pipe, a socket, or a regular file. Fails with ERR_RUN.
 */
MUST_CHECK int input_open(struct input **input, struct error *err);
/* Returns true if any run has read from standard input. 'input' may be NULL. */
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
