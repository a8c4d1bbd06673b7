/* A snapshot that is looked at: loaded beside the estate, and removed again. */
#include "localhsm/snapshot.h"

#include "base/error.h"
#include "base/files.h"
#include "localhsm/estate.h"

#include <stdlib.h>
#include <unistd.h>

struct snapshot_look {
	char *directory;
	const struct file_owner *owner;
	const struct ports *ports;
};

static int load(
    struct snapshot_look *look, const char *path, struct estate **estate, struct error *err)
{
	struct snapshot_contents contents;
	/* In the place of what a killed process has left. */
	int rc =
	    snapshot_load(look->directory, path, true, look->owner, look->ports, &contents, err);

	return rc == 0 ? estate_open(look->directory, false, look->owner, look->ports, estate, err)
		       : rc;
}

int snapshot_look_open(const char *home, const char *path, const struct file_owner *owner,
    const struct ports *ports, struct snapshot_look **look, struct estate **estate,
    struct error *err)
{
	struct snapshot_look *made = calloc(1, sizeof(*made));
	int rc;

	*estate = NULL;
	if (!made)
		return error_raise(err, ERR_MEMORY);
	*made = (struct snapshot_look){path_join(home, "looked-at"), owner, ports};
	rc = made->directory ? load(made, path, estate, err) : error_raise(err, ERR_MEMORY);
	if (rc == 0)
		*look = made;
	else
		snapshot_look_close(made, *estate);
	return rc;
}

void snapshot_look_close(struct snapshot_look *look, struct estate *estate)
{
	struct error ignored = ERROR_INIT;

	if (!look)
		return;
	estate_close(estate);
	if (look->directory &&
	    estate_destroy(look->directory, look->owner, look->ports, &ignored) == 0)
		(void)rmdir(look->directory);
	free(look->directory);
	free(look);
}
