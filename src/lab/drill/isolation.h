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

/* A directory outside the working directory of which each trial gets a private view. */
struct private_directory {
	const char *path; /* contains no symbolic links */
	bool is_optional; /* with a mount namespace, it stays shared if an overlay isn't possible */
	bool has_overlay; /* false if it is mirrored */
	bool only_links;  /* its mirror has no copies, because no variable would lead to them */
};
struct private_directories {
	struct private_directory *items; /* a directory comes before its subdirectories */
	size_t count;
};

struct tcp_ports {
	unsigned *items;
	size_t count;
};

struct landlock {
	int ruleset;          /* a file descriptor, or -1 if Landlock is not in use */
	uint64_t rights;      /* the file operations that the ruleset restricts */
	bool protects_files;  /* every way to change a file's contents is blocked */
	bool protects_ports;  /* connections to the user's endpoints are blocked */
	bool allows_public;   /* runs can create files in directories such as /tmp */
	const char **guarded; /* the directories that runs must not write to */
	size_t n_guarded;
};

struct isolation {
	const char *directory; /* the working directory, without symbolic links */
	struct private_directories others;
	struct covers covers;
	bool has_mounts;
	const char *temporary; /* where TMPDIR leads if that is in a private mount, or NULL */
	size_t next_temporary; /* the next location that isolation_move_temporary will try */
	struct landlock landlock;
	struct tcp_ports endpoints; /* the ports of the user's own 'localhsm serve' processes */
	struct input *input;        /* NULL if there is no standard input to pass on */
};

/* isolation.c */

/*
 * Call these two functions in the child process that becomes the command. The first switches to
 * the trial's files, and may rewrite words, which is a copy of the command. The second records the
 * final environment for descendants that lose it. Both return false with errno set.
 */
MUST_CHECK bool isolation_enter(const struct setup *setup, size_t number, const char **words);
MUST_CHECK bool isolation_describe(const struct setup *setup, size_t number);

/* directories.c */

/* Lists the directories that should be private, apart from the working directory. */
void directories_find(const struct setup *setup, struct private_directories *found);
/* Returns the outermost private directory that contains the path, or NULL. */
const struct private_directory *directories_containing(
    const struct private_directories *directories, const char *path);
/* Returns true for a directory such as /tmp, in which every user can create files. */
bool directory_is_public(const char *path);

/* mounts.c */

/* Returns true if a file system is mounted below the directory. An overlay would hide it. */
bool mounts_exist_below(const char *directory);
/*
 * Enters a new mount namespace, and mounts the files of sandbox (a trial's directory, or the
 * workspace) over the user's. Returns false with errno set.
 */
MUST_CHECK bool mounts_enter(const struct setup *setup, const char *sandbox);

/* redirect.c */

/* If the absolute path is redirected, appends its location in the trial and returns true. */
bool redirect_path(const struct setup *setup, size_t number, const char *path, struct bytes *out);
/*
 * Returns a copy of an argument or of a NAME=VALUE string in which paths are redirected. The
 * caller frees it. Returns NULL if memory runs out.
 */
char *redirect_word(const struct setup *setup, size_t number, const char *word);

/* copy.c */

/* Writes the location of one of the user's paths in a trial's tree to buffer, and returns it. */
const char *trial_file(
    const struct setup *setup, size_t number, const char *path, char buffer[PATH_MAX]);
/* Does the same for the workspace's tree, from which every trial starts. */
const char *template_file(const struct setup *setup, const char *path, char buffer[PATH_MAX]);
struct stat;
/* Copies a regular file with its mode and times. Returns false with errno set. */
MUST_CHECK bool copy_file(const char *from, const char *to, const struct stat *status);
/*
 * Appends a target for the symbolic link at path that leads to the absolute path target, relative
 * to the root of whichever tree the link is in.
 */
void copy_append_relative_target(struct bytes *out, const char *path, const char *target);
/* Creates the workspace's tree, with the working directory and an empty entry for each other. */
MUST_CHECK int copy_make_template(
    const struct setup *setup, const struct private_directories *others, struct error *err);

/* mirror.c */

/* Fills in the mirrored directories of the workspace's tree, and their ancestors. ERR_RUN. */
MUST_CHECK int mirror_build(const struct setup *setup, struct error *err);

/* landlock.c */

/* Prepares the rules for all runs. Does nothing if the kernel doesn't support them. ERR_RUN. */
MUST_CHECK int landlock_prepare(const struct setup *setup, struct error *err);
/* Applies the rules, if any, to this process and its descendants. Returns false with errno set. */
MUST_CHECK bool landlock_enter(const struct landlock *landlock);

/* endpoints.c */

/* Lists the TCP ports on which a 'localhsm serve' process that runs could reach is listening. */
void endpoints_find(struct pool *pool, struct tcp_ports *ports);
bool endpoints_include(const struct tcp_ports *ports, unsigned port);

/* client.c */

/* Redirects the paths in the trial's client configuration files. ERR_RUN. */
MUST_CHECK int client_move_paths(const struct setup *setup, size_t number, struct error *err);

/* descendants.c */

#define PAUSE_MAX_MS 65000 /* scripts sleep for up to a minute before they retry */
#define SLEEPERS_MAX 256

/* The sleeping threads of one run. Initialize it with zeros, and with the start time in seen. */
struct pauses {
	struct sleeper {
		pid_t thread;
		unsigned long switches; /* this count changes whenever the thread wakes up */
		int64_t since;
	} sleepers[SLEEPERS_MAX];
	size_t count;
	int64_t seen, longest; /* in milliseconds */
};

/* Kills all descendants of this worker, and waits for them. */
void descendants_end(void);
/* Samples the threads of a run, and updates the longest uninterrupted sleep so far. */
void descendants_track_pauses(pid_t session, int64_t now, struct pauses *pauses);

/* watch.c */

/* A snapshot of the metadata of the user's files, if no mount namespace protects them. */
struct listing {
	struct listed_file *items;
	size_t count;
};
void watch_begin(const struct setup *setup, struct listing *listing);
/* Raises ERR_RUN if one of these files has changed since watch_begin. */
MUST_CHECK int watch_check(
    const struct setup *setup, const struct listing *before, struct error *err);

/* input.c */

/* *input stays NULL unless standard input is a pipe, a socket or a file. ERR_RUN. */
MUST_CHECK int input_open(struct input **input, struct error *err);
bool input_was_read(const struct input *input); /* takes NULL */
void input_close(struct input *input);          /* takes NULL */

/* The standard input of one run. */
struct feed {
	struct input *input;
	int reader, writer; /* writer is -1 after the end */
	off_t given;
};
/* False with errno set. The caller calls feed_close in any case. */
MUST_CHECK bool feed_open(struct feed *feed, struct input *input);
/* Passes on what it can without waiting. ERR_RUN. */
MUST_CHECK int feed_step(struct feed *feed, struct error *err);
void feed_close(struct feed *feed);

#endif
