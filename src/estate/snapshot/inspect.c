/*
 * This file opens temporary copies of snapshots. A copy contains all secrets of the estate, so it
 * must not be left on disk. If a process is killed, the next call to snapshot_copy_open() or
 * estate_destroy() removes its copy.
 */
#include "localhsm/snapshot.h"

#include "base/error.h"
#include "base/files.h"
#include "estate/private.h"

#include <errno.h>

static const struct scratch_kind copies = {.prefix = "snapshot-copy-", .of_any_user = true};

void snapshot_remove_abandoned(const char *home)
{
	scratch_sweep(&copies, home);
}

int snapshot_copy_open(const char *home, const char *path, const struct file_owner *owner,
    const struct ports *ports, struct snapshot_copy *copy, struct error *err)
{
	struct snapshot_contents contents;
	int rc = directory_make(home, owner, err);

	*copy = (struct snapshot_copy){NULL};
	if (rc == 0 && !scratch_make(&copy->directory, &copies, home, owner))
		rc = directory_refuse(err, home, errno);
	if (rc == 0)
		rc = snapshot_load(copy->directory.path, path, false, owner, ports, &contents, err);
	if (rc == 0)
		rc = estate_open(copy->directory.path, false, owner, ports, &copy->estate, err);
	return rc;
}

void snapshot_copy_close(struct snapshot_copy *copy)
{
	estate_close(copy->estate);
	copy->estate = NULL;
	(void)scratch_remove(&copy->directory);
	scratch_done(&copy->directory);
}
