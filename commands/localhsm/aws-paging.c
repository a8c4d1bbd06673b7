/* Keeps count of the pages of a list. */
#include "aws-paging.h"

#include "args.h"
#include "bytes.h"
#include "error.h"

#include <stdlib.h>
#include <string.h>

static bool wants_one_page(const struct args *args)
{
	return args_has_by_name(args, "max-results") || args_has_by_name(args, "next-token") ||
	       args_has_by_name(args, "limit") || args_has_by_name(args, "marker") ||
	       args_has_by_name(args, "no-paginate");
}

int paging_check(const struct args *args, struct error *err)
{
	static const char *const others[] = {"starting-token", "page-size", "max-items"};
	struct bytes given = BYTES_INIT;
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(others); i++) {
		if (args_has_by_name(args, others[i]))
			bytes_append_format(&given, "%s--%s", given.len > 0 ? ", " : "", others[i]);
	}
	if (given.len > 0 && wants_one_page(args))
		rc = error_raisef(err, ERR_USAGE,
		    "Cannot specify --no-paginate along with pagination arguments: %s",
		    bytes_text(&given));
	bytes_done(&given);
	return rc;
}

int paging_start(struct paging *paging, const struct args *args, bool one_page,
    uint64_t max_of_service, struct error *err)
{
	const char *token = args_text_by_name(args, "starting-token");
	unsigned max_items = args_option(args, "max-items");

	*paging = (struct paging){
	    .one_page = one_page || wants_one_page(args),
	    .is_limited = args_has(args, max_items),
	    .left = args_number(args, max_items, 0),
	    .page_size = args_number(args, args_option(args, "page-size"), 0),
	    .max_of_service = max_of_service,
	};
	if (!token)
		return 0;
	paging->token = strdup(token);
	return paging->token ? 0 : error_raise(err, ERR_MEMORY);
}

uint64_t paging_size(const struct paging *paging)
{
	uint64_t size = paging->page_size ? paging->page_size : paging->max_of_service;

	if (paging->is_limited && paging->left < size)
		return paging->left;
	return paging->page_size;
}

void paging_advance(struct paging *paging, size_t count, char *next_token)
{
	free(paging->token);
	paging->token = next_token;
	paging->left -= count < paging->left ? count : paging->left;
	paging->is_done =
	    !next_token || paging->one_page || (paging->is_limited && paging->left == 0);
}

void paging_done(struct paging *paging)
{
	free(paging->token);
	paging->token = NULL;
}
