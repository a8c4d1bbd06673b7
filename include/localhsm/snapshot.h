/*
 * Declares functions that save, restore, and delete an estate.
 *
 * A snapshot file consists of the line "localhsm snapshot 3", the monotonic time at which it was
 * saved, the estate's encryption key, the database, the users' signing keys, and a SHA-256 digest
 * of the preceding data. Because the key is included, anyone who can read the file can read every
 * secret in every HSM. Client configurations and CA files aren't included.
 *
 * Format version 2 lacks the time, and version 1 also lacks the signing keys.
 */
#ifndef LOCALHSM_SNAPSHOT_H
#define LOCALHSM_SNAPSHOT_H

#include "base/attributes.h"
#include "base/scratch.h"

#include <stddef.h>

struct bytes;
struct error;
struct estate;
struct file_owner;
struct ports;

/*
 * Saves a consistent snapshot, even while other processes are writing. Only the owner can read the
 * file. Returns ERR_LAB if 'path' exists and 'replace' is false. After ERR_FILE_WRITE, no partial
 * file remains.
 */
MUST_CHECK int snapshot_save(struct estate *estate, const char *path, bool replace,
    const struct file_owner *owner, struct error *err);

/*
 * Appends a line for each user of an HSM whose signing key isn't saved on this host. A key behind a
 * symbolic link counts only with 'follows_links', because a snapshot would lack it.
 */
MUST_CHECK int snapshot_list_missing_keys(
    struct estate *estate, bool follows_links, struct bytes *lines, struct error *err);

/* A summary of a snapshot that was loaded. */
struct snapshot_contents {
	/* Resource counts, including deleted resources that the AWS API still lists. */
	size_t clusters, hsms, backups;
	bool replaced; /* True if the snapshot replaced an existing estate. */
};
/*
 * Restores a snapshot of an estate into the directory 'home'. Before changing anything, this
 * function verifies the file's digest, the schema, the encryption key, the MAC of each row, and
 * every HSM key. An existing estate is left intact if the call fails. If the call succeeds,
 * processes that still have the old estate open get ERR_ESTATE_REPLACED. Signing keys are added to
 * those in 'home', and never overwrite a file. The monotonic clock resumes where it stopped.
 *
 * Returns ERR_LAB if the file is invalid, or if an estate exists and 'replace' is false. Other
 * errors are ERR_FILE_READ, ERR_ESTATE_BUSY, and ERR_ESTATE_WRITE.
 */
MUST_CHECK int snapshot_load(const char *home, const char *path, bool replace,
    const struct file_owner *owner, const struct ports *ports, struct snapshot_contents *contents,
    struct error *err);
/*
 * Gives each registered signing key its plain file name (see localhsm/key-files.h). Call this after
 * loading a snapshot, and before a rehearsal, which looks for keys only under those names.
 */
MUST_CHECK int snapshot_promote_keys(
    struct estate *estate, const struct file_owner *owner, struct error *err);

/*
 * A temporary estate that was restored from a snapshot. snapshot_copy_open() creates it in a
 * subdirectory of 'home', and returns any error from snapshot_load() or estate_open(). Always call
 * snapshot_copy_close() afterward, even on failure.
 */
struct snapshot_copy {
	struct estate *estate;
	struct scratch directory;
};
MUST_CHECK int snapshot_copy_open(const char *home, const char *path,
    const struct file_owner *owner, const struct ports *ports, struct snapshot_copy *copy,
    struct error *err);
void snapshot_copy_close(struct snapshot_copy *copy);

/* Sets *known to true if the cluster is found in any Region, even if it has been deleted. */
MUST_CHECK int estate_knows_cluster(
    struct estate *estate, const char *cluster_id, bool *known, struct error *err);
/* Sets *exists if the cluster exists in any Region and hasn't been deleted. */
MUST_CHECK int estate_has_cluster(
    struct estate *estate, const char *cluster_id, bool *exists, struct error *err);
/*
 * Deletes an estate from the directory 'home', even if the estate can't be opened. Unrelated files
 * in the directory are kept. Errors are ERR_ESTATE_MISSING, ERR_ESTATE_BUSY, and ERR_ESTATE_WRITE.
 */
MUST_CHECK int estate_destroy(
    const char *home, const struct file_owner *owner, const struct ports *ports, struct error *err);

#endif
