/* What keeps the runs of a drill away from the user's files, and what they get in their place. */
#ifndef LOCALHSM_LAB_DRILL_ISOLATION_H
#define LOCALHSM_LAB_DRILL_ISOLATION_H

#include "lab/cover.h"
#include "lab/drill/private.h"

#include <sys/types.h>

#define TRIAL_WORK "work" /* the copy of the current directory */

struct isolation {
	const char *directory; /* the current one, without links */
	struct covers covers;
	bool has_mounts;
	struct input *input; /* NULL: the drill has none to pass on */
};

/* isolation.c */

/*
 * Appends the path that leads into the trial where this one leads into the user's files, and
 * returns true. False if it leads elsewhere.
 */
bool isolation_map(const struct setup *setup, size_t number, const char *path, struct bytes *out);
/*
 * In the child that becomes the command: gives it the trial's files in place of the user's, and
 * changes its directory. words, a copy of the command, may be rewritten. False with errno set.
 */
MUST_CHECK bool isolation_enter(const struct setup *setup, size_t number, const char **words);
/* After the child has its variables: writes them down for its descendants. */
MUST_CHECK bool isolation_describe(const struct setup *setup, size_t number);

/* copy.c */

/* Copies the current directory into the workspace. ERR_RUN. */
MUST_CHECK int copy_current_directory(const struct setup *setup, struct error *err);

/* client.c: makes the paths in the trial's configurations lead into the trial. ERR_RUN. */
MUST_CHECK int client_move_paths(const struct setup *setup, size_t number, struct error *err);

/* descendants.c */

#define PAUSE_MAX_MS 65000 /* scripts sleep for up to a minute before they try again */

/* In a worker: kills them all, and waits for them. */
void descendants_end(void);
/* A number that stays the same while a process of the session stays in one sleep; 0: none does. */
uint64_t descendants_find_pause(pid_t session);

/* listing.c */

/* The files of the current directory at one moment. */
struct listing {
	struct listed_file *items;
	size_t count;
};
void listing_read(const struct setup *setup, struct listing *listing);
/* ERR_RUN if the directory has changed since, apart from the output of a running process. */
MUST_CHECK int listing_check(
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
