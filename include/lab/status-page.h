/*
 * Renders the status page, a self-contained HTML document that describes the estate. The page
 * contains no secrets.
 */
#ifndef LOCALHSM_LAB_STATUS_PAGE_H
#define LOCALHSM_LAB_STATUS_PAGE_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct config;
struct error;
struct estate;

/*
 * The names of the query parameters in the status page's URL. Page numbers in the URL start at 1.
 */
#define STATUS_PAGE_TOKEN "token"
#define STATUS_PAGE_SEARCH "search"
#define STATUS_PAGE_KEY_PAGE "keys"
#define STATUS_PAGE_USER_PAGE "users"
#define STATUS_PAGE_INCONSISTENT_PAGE "inconsistent"

#define STATUS_PAGE_VERSION_SIZE 48

/*
 * Settings for a page that is served over HTTP. Unlike a saved file, a served page supports search
 * and pagination, and updates itself.
 */
struct status_page_session {
	const char *token;   /* The access token to include in links. */
	const char *nonce;   /* The nonce from the server's Content-Security-Policy header. */
	const char *version; /* The page's HTTP entity tag, from status_page_version(). */
	const char *search;  /* The search text, or NULL. */
	/* The page to show, starting at 0, for each list: inconsistent items, users, and keys. */
	size_t inconsistent_page, user_page, key_page;
};

struct status_page_options {
	const char *location;        /* The directory of the estate. */
	const struct config *config; /* This host's client configuration, or NULL. */
	/* The settings for serving the page over HTTP, or NULL if the page is saved to a file. */
	const struct status_page_session *session;
	const char *cluster_id; /* The only cluster to show, or NULL to show all clusters. */
	bool shows_all; /* If true, the lists aren't truncated when the page is saved to a file. */
};

/* Appends the HTML document to 'out'. Fails with the same errors as status_read(). */
MUST_CHECK int status_page_write(struct bytes *out, struct estate *estate,
    const struct status_page_options *options, struct error *err);

/*
 * Computes an HTTP entity tag that changes whenever the page must be rendered again. The tag is
 * empty if changes can't be detected. This is fast, because it reads no users or keys. Fails with
 * the same errors as estate_settle().
 */
MUST_CHECK int status_page_version(
    struct estate *estate, char version[STATUS_PAGE_VERSION_SIZE], struct error *err);

#endif
