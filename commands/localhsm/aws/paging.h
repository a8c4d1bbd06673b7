/*
 * Paginates list operations as the AWS CLI does. By default, pages are fetched until no results
 * remain or --max-items is reached. With --no-paginate, --max-results, or --next-token, only one
 * page is fetched.
 *
 * Call paging_start() first. Until 'is_done' is true, request a page of paging_size() items and
 * call paging_advance(). Finally, call paging_done().
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_PAGING_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_PAGING_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct args;
struct error;

/*
 * Returns ERR_USAGE if options that request a single page are combined with options for automatic
 * pagination.
 */
MUST_CHECK int paging_check(const struct args *args, struct error *err);

/* The progress of a paginated list operation. */
struct paging {
	bool one_page, is_limited;
	uint64_t page_size, left, max_of_service;
	/*
	 * The token for the next page. It is NULL for the first page, unless --starting-token was
	 * specified.
	 */
	char *token;
	bool is_done;
};
/*
 * Initializes 'paging' from the command's options. Set 'one_page' to true to fetch only a single
 * page of results. 'max_of_service' is the service's maximum page size. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int paging_start(struct paging *paging, const struct args *args, bool one_page,
    uint64_t max_of_service, struct error *err);
/* Returns the number of items to request for the next page, or 0 to use the service's default. */
uint64_t paging_size(const struct paging *paging);
/*
 * Records that a page of 'count' items was received. Takes ownership of 'next_token', which is NULL
 * after the last page.
 */
void paging_advance(struct paging *paging, size_t count, char *next_token);
void paging_done(struct paging *paging);

struct json;
/*
 * Applies --starting-token and --max-items on the client side, for a service that returns all
 * results in one page.
 */
MUST_CHECK int paging_cut(const struct args *args, struct json *answer, struct error *err);

#endif
