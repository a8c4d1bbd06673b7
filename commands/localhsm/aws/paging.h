/*
 * Lists as AWS CLI fetches them: page by page until there is no more or --max-items are there; or
 * with --no-paginate, --max-results or --next-token one page of the service, as it comes.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_PAGING_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_PAGING_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct args;
struct error;

/* For the check hook: the two ways exclude each other. ERR_USAGE. */
MUST_CHECK int paging_check(const struct args *args, struct error *err);

/* Which page comes next. */
struct paging {
	bool one_page, is_limited;
	uint64_t page_size, left, max_of_service;
	char *token; /* NULL on the first page, unless one was given */
	bool is_done;
};
/*
 * one_page: the input of the call asks for a page of its own. max_of_service is the most that the
 * service has on a page. ERR_MEMORY.
 */
MUST_CHECK int paging_start(struct paging *paging, const struct args *args, bool one_page,
    uint64_t max_of_service, struct error *err);
/* How many items to ask for; 0: the service's own choice. */
uint64_t paging_size(const struct paging *paging);
/* A page of count items has come with this token, which is taken over. */
void paging_advance(struct paging *paging, size_t count, char *next_token);
void paging_done(struct paging *paging);

struct json;
/* Applies --starting-token and --max-items to the answer of a service whose lists have one page. */
MUST_CHECK int paging_cut(const struct args *args, struct json *answer, struct error *err);

#endif
