/* Replaces the HTTP server in a build without the 'endpoint' feature. */
#include "localhsm/server.h"

#include "base/error.h"

int server_check_library(struct error *err)
{
	const int rc = error_raise(err, ERR_SERVE,
	    "This build of localhsm has no AWS API endpoint. Install the packages "
	    "libmicrohttpd-dev, libcbor-dev, and libseccomp-dev (their names end in -devel on "
	    "Fedora), and then build localhsm again with the Meson option -Dendpoint=enabled");

	return error_classify(err, rc, CAUSE_NOT_BUILT, 0);
}

int server_start(struct host *host UNUSED, struct server_addresses *addresses UNUSED,
    const struct server_access *access UNUSED, struct server **server UNUSED, struct error *err)
{
	return server_check_library(err);
}

void server_stop(struct server *server UNUSED)
{
}
