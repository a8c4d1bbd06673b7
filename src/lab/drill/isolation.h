/*
 * Keeps the tested command from changing the user's files during a drill.
 *
 * Each trial works on private copies of those files. The copies are stored under the directory
 * TRIAL_FILES, at their original absolute paths. The working directory is always copied in full.
 * The home directory, the script's directory, the parent of the working directory, and the targets
 * of the symbolic links in all of these can be large, so each is replaced by one of the following:
 *
 * - An overlay mount, whose upper layer is under TRIAL_FILES. This requires a mount namespace.
 * - A mirror, which is a copy that is limited in size. The user's links, and the absolute paths in
 *   the command's arguments and environment, are rewritten to point to the mirror.
 *
 * Mounts or Landlock guard the originals, if the system allows either. A path that can't be copied
 * is reported, and whatever the command could still change is compared after each run.
 *
 * The files are first copied into a template, which is then copied for each trial.
 */
#ifndef LOCALHSM_LAB_DRILL_ISOLATION_H
#define LOCALHSM_LAB_DRILL_ISOLATION_H

#include "lab/cover.h"
#include "lab/drill/private.h"

#include <sys/stat.h>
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
	 * mirror.
	 */
	bool has_overlay;
	/*
	 * If true, the directory's files are represented by symbolic links instead of copies. We do
	 * this for the home directory when HOME is unset, because we then can't point programs to
	 * the copies by changing HOME.
	 */
	bool only_links;
	/*
	 * If the directory is private only because a symbolic link leads there, this is the link's
	 * target. Otherwise, it is NULL. For a target that isn't a directory, an overlay covers the
	 * target's parent, but a mirror's 'path' is the target itself. The surroundings of a target
	 * or of the working directory, such as a Git checkout, count as an optional target.
	 */
	const char *link_target;
	bool is_nearby; /* True if that link is in the working directory. */
};
struct private_directories {
	/* The list is sorted so that a directory precedes its subdirectories. */
	struct private_directory *items;
	size_t count;
};

/* One of the user's symbolic links, whose target is outside the link's private directory. */
struct user_link {
	const char *path, *target;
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
};

/* A directory can be huge, so a listing stops after about this many files. */
#define LISTING_MAX 20000

/* The metadata of the files in some directory trees. Set the first two fields, and free 'pool'. */
struct listing {
	const struct setup *setup;
	/* Returns true for a file or directory that the listing must omit. */
	bool (*is_skipped)(const struct setup *setup, const char *path);
	struct pool pool;
	struct listed_file {
		const char *path;
		struct statx status;
		bool is_root, has_listed_entries;
	} * items;
	size_t count;
};

struct isolation {
	const char *directory; /* The working directory, with symbolic links resolved. */
	/* The directories that should be private, and those that are in the chosen mode. */
	struct private_directories wanted, others;
	struct covers covers;
	/* The original directories that mounts or Landlock protect, if the system allows either. */
	struct drill_names guarded;
	/*
	 * The targets of the user's links that nothing protects from a write through the link. For
	 * links in the working directory, this includes targets that only a hard-coded path
	 * reaches.
	 */
	struct drill_names exposed;
	/*
	 * The other originals near the copies that nothing protects. A correct command or another
	 * program may change them, so a change causes only a warning when the drill ends.
	 */
	struct drill_names neighbors;
	struct listing neighbors_before;
	struct drill_names uncopied; /* See struct drill. */
	struct drill_names special;  /* The sockets and named pipes among the user's files. */
	struct user_link *links;
	size_t n_links;
	struct drill_names all_links; /* Includes the links that stay inside their directory. */
	bool has_mounts;
	/* A clause that says why 'has_mounts' is false, for use after "because". */
	const char *why_no_mounts;
	/*
	 * The path of the tested command's temporary directory, or NULL for the default location
	 * inside the trial's directory. Any other location is inside the sandboxed version of one
	 * of the user's directories.
	 */
	const char *temporary;
	/* The index of the next location that isolation_allow_rename() will try for TMPDIR. */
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
/* Returns true if 'path' is in one of the guarded directories. */
bool isolation_guards(const struct isolation *isolation, const char *path);

/* directories.c */

/*
 * Lists the directories that must be copied for each trial, in addition to the working directory.
 */
void directories_find(const struct setup *setup, struct private_directories *found);
/* Returns the outermost entry of 'directories' that contains 'path', or NULL if there is none. */
const struct private_directory *directories_containing(
    const struct private_directories *directories, const char *path);
/*
 * Returns false for the mirror of a link's target. The link leads to the mirror, and the command
 * may have reasons to write near the original, so the original isn't write-protected.
 */
bool directory_is_guarded(const struct private_directory *directory);
/*
 * Returns true for the home directory if HOME is unset, unless it contains the working directory.
 * The command then has no reason to use the directory, so we don't search it or report on it.
 */
bool directory_is_unused(const struct setup *setup, const struct private_directory *directory);
/* Returns true for a directory such as /tmp, in which every user can create files. */
bool directory_is_public(const char *path);
/* Returns true for a directory such as / or /proc, which can never be private. */
bool directory_is_system(const char *path);
/*
 * Returns true for a system directory, a public one, or one such as /var that holds the files of
 * many unrelated programs.
 */
bool directory_is_common(const char *path);
/* Returns true for a compiled program, a device, or a path in a directory such as /usr/lib. */
bool path_is_installed(const char *path);

/* listing.c */

/*
 * Adds the paths in 'roots' and the files below them, in breadth-first order. Returns false if it
 * stopped at LISTING_MAX. That limit doesn't apply to the working directory.
 */
bool listing_add(struct listing *listing, const char *const *roots, size_t n_roots);
/* Returns true if the current user owns the file or can write to it. */
bool listed_file_is_changeable(const struct listed_file *file);

/* links.c */

/* Like realpath(3), but also follows a link whose target doesn't exist. */
MUST_CHECK bool links_resolve(const char *path, char real[PATH_MAX]);
/*
 * Searches the working directory, the client configuration, and the directories in 'found' for
 * links that lead elsewhere, and adds their targets to 'found'. Also adds the surroundings of the
 * working directory and of the targets of its links.
 */
void links_find_targets(const struct setup *setup, struct private_directories *found);
/*
 * Returns false if an overlay could break a command that uses the directory. An overlay disconnects
 * sockets, and lets only root change files that belong to another user or group.
 */
bool links_suit_overlay(const struct setup *setup, const char *directory);
/* Warns that a link's target stays unprotected, and adds the target to the exposed paths. */
void links_expose(const struct setup *setup, const char *target);
/* Appends the target for a trial's copy of 'link', a link in the template that contains 'target'.
 */
void links_append_target(const struct setup *setup, size_t number, const char *link,
    const char *target, struct bytes *out);
/* Adds the links that the trials rewrite to the uncopied paths, except links to the estate. */
void links_list_rewritten(const struct setup *setup);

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
/*
 * Copies a regular file, preserving its permissions and timestamps. On failure, returns false and
 * sets errno.
 */
MUST_CHECK bool drill_copy_file(const char *from, const char *to, const struct stat *status);
/* Like readlink(2), but terminates the string. Returns false on failure. */
MUST_CHECK bool drill_read_link(const char *path, char target[PATH_MAX]);
/* Copies a symbolic link without changing its target. On failure, returns false and sets errno. */
MUST_CHECK bool drill_copy_link(const char *from, const char *to);
/* If both paths are directories, gives 'to' the permissions and times of 'from'. */
void copy_directory_attributes(const char *from, const char *to);
/*
 * Returns true if 'path' is the directory of the user's estate or client configuration. Copies omit
 * these directories, because drill_copy_for_trial() replaces them with symbolic links.
 */
bool copy_is_covered(const struct covers *covers, const char *path);
/* Raises ERR_RUN for a file that couldn't be copied, with the reason in errno. */
int copy_raise_error(const char *path, struct error *err);
/*
 * An overlay shows the user's links unchanged. This function adds those that lead into a mirror to
 * the template, so that each trial can redirect them. Fails with ERR_RUN.
 */
MUST_CHECK int copy_overlaid_links(const struct setup *setup, struct error *err);
/*
 * Creates the template, a directory tree that is later copied for each trial. Initially, the
 * template contains a copy of the working directory and an empty directory for each entry in
 * 'others'.
 */
MUST_CHECK int drill_create_template(
    const struct setup *setup, const struct private_directories *others, struct error *err);

/* mirror.c */

/*
 * Builds a mirror of each private directory that has no overlay mount, and warns about the files
 * that don't fit. Each trial later gets its own copy of the mirrors. Also starts to watch the
 * neighbors. Fails with ERR_RUN.
 */
MUST_CHECK int mirror_build(const struct setup *setup, struct error *err);

/* landlock.c */

/* Returns true if the kernel's Landlock can block every write to a file. */
bool landlock_is_complete(void);
/*
 * Creates the Landlock ruleset that restricts every run of the tested command, if the kernel
 * supports Landlock. Fails with ERR_RUN.
 */
MUST_CHECK int landlock_prepare(const struct setup *setup, struct error *err);
/*
 * Applies the Landlock ruleset, if there is one, to this process and its descendants. On failure,
 * returns false and sets errno.
 */
MUST_CHECK bool landlock_enter(const struct landlock *landlock);
/* Returns true if Landlock keeps the command from creating, modifying, and deleting 'path'. */
bool landlock_blocks_writes(const struct setup *setup, const char *path);

/* endpoints.c */

/*
 * Lists the TCP ports on which 'localhsm serve' processes are listening in our network namespace.
 */
void endpoints_find(const struct setup *setup, struct tcp_ports *ports);
/* Returns true if the command might reach a server that can change one of the user's estates. */
bool endpoints_are_reachable(const struct setup *setup);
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

/* Lists the files to compare after a run. The caller must free the listing's pool. */
void watch_begin(const struct setup *setup, struct listing *listing);
/* Fails with ERR_RUN if the command might have changed a file since watch_begin(). */
MUST_CHECK int watch_check(
    const struct setup *setup, const struct listing *before, struct error *err);
/* Records the state of the isolation's neighbors. Call watch_end_neighbors() afterward. */
void watch_begin_neighbors(const struct setup *setup);
/* Warns about the neighbors that have changed since watch_begin_neighbors(), if it was called. */
void watch_end_neighbors(const struct setup *setup);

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
