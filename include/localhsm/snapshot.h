/*
 * This header saves an estate (a simulated AWS account) to a snapshot file, restores it, and
 * destroys it.
 *
 * A snapshot consists of the line "localhsm snapshot 1", the estate's encryption key, the database,
 * and a SHA-256 digest of everything before it. Because the key is included, anyone who can read
 * the file can read every secret in every HSM. Client configurations and CA files aren't included.
 */
#ifndef LOCALHSM_SNAPSHOT_H
#define LOCALHSM_SNAPSHOT_H

#include "base/attributes.h"
#include "base/scratch.h"

#include <stdbool.h>
#include <stddef.h>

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

/* A summary of a snapshot that was loaded. */
struct snapshot_contents {
	/* The counts include deleted resources that are still listed. */
	size_t clusters, hsms, backups;
	bool replaced; /* True if the snapshot replaced an existing estate. */
};
/*
 * Replaces the estate in 'home' with a snapshot. First verifies the file's digest, the schema, the
 * encryption key, the MAC of each row, and every HSM key. The old estate remains intact until the
 * call succeeds. After that, processes that have it open get ERR_ESTATE_REPLACED.
 *
 * Returns ERR_LAB if the file is invalid, or if an estate exists and 'replace' is false. Other
 * errors are ERR_FILE_READ, ERR_ESTATE_BUSY, and ERR_ESTATE_WRITE.
 */
MUST_CHECK int snapshot_load(const char *home, const char *path, bool replace,
    const struct file_owner *owner, const struct ports *ports, struct snapshot_contents *contents,
    struct error *err);

/*
 * A temporary estate that snapshot_copy_open() loads from a snapshot into a subdirectory of 'home'.
 * Call snapshot_copy_close() even if opening fails. The errors are those of snapshot_load() and
 * estate_open().
 */
struct snapshot_copy {
	struct estate *estate;
	struct scratch directory;
};
MUST_CHECK int snapshot_copy_open(const char *home, const char *path,
    const struct file_owner *owner, const struct ports *ports, struct snapshot_copy *copy,
    struct error *err);
void snapshot_copy_close(struct snapshot_copy *copy);

/* Sets *known if the cluster exists in any Region, or existed before it was deleted. */
MUST_CHECK int estate_knows_cluster(
    struct estate *estate, const char *cluster_id, bool *known, struct error *err);
/* Sets *exists if the cluster exists in any Region and hasn't been deleted. */
MUST_CHECK int estate_has_cluster(
    struct estate *estate, const char *cluster_id, bool *exists, struct error *err);
/*
 * Deletes the estate's files from 'home', even if the estate can't be opened. Other files in the
 * directory are kept. Errors are ERR_ESTATE_MISSING, ERR_ESTATE_BUSY, and ERR_ESTATE_WRITE.
 */
MUST_CHECK int estate_destroy(
    const char *home, const struct file_owner *owner, const struct ports *ports, struct error *err);

#endif
