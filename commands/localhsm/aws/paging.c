/* Keeps count of the pages of a list. */
#include "commands/localhsm/aws/paging.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "json/json.h"

#include <inttypes.h>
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

/* AWS CLI's own token is base64 of JSON, and counts the items that were shown. */
static bool read_cut(const char *token, uint64_t *shown)
{
	struct bytes text = BYTES_INIT;
	char reason[160];
	struct json *tree = bytes_from_base64(&text, token, strlen(token))
				? json_parse(bytes_text(&text), text.len, reason, sizeof(reason))
				: NULL;
	const struct json *amount = json_member(tree, "boto_truncate_amount");
	bool good = amount && json_uint(amount, shown);

	json_free(tree);
	bytes_done(&text);
	return good;
}

static bool write_cut(struct json *answer, uint64_t shown)
{
	struct bytes text = BYTES_INIT, token = BYTES_INIT;
	bool good;

	bytes_append_format(
	    &text, "{\"NextToken\": null, \"boto_truncate_amount\": %" PRIu64 "}", shown);
	bytes_append_base64(&token, text.data, text.len);
	good = !bytes_failed(&text) && !bytes_failed(&token) &&
	       json_set_text(answer, "NextToken", bytes_text(&token));
	bytes_done(&text);
	bytes_done(&token);
	return good;
}

int paging_cut(const struct args *args, struct json *answer, struct error *err)
{
	const char *token = args_text_by_name(args, "starting-token");
	uint64_t shown = 0, most = args_number(args, args_option(args, "max-items"), UINT64_MAX);
	struct json *items = json_at_mutable(answer, 0);

	if (token && !read_cut(token, &shown))
		return error_raise(
		    err, ERR_CLASSIC_REQUEST, "NextToken is not that of an earlier answer.");
	for (uint64_t i = 0; i < shown && json_first(items); i++)
		json_remove_at(items, 0);
	if (json_count(items) <= most)
		return 0;
	json_reverse(items);
	for (size_t count = json_count(items); count > most; count--)
		json_remove_at(items, 0);
	json_reverse(items);
	return write_cut(answer, shown + most) ? 0 : error_raise(err, ERR_MEMORY);
}

void paging_done(struct paging *paging)
{
	free(paging->token);
	paging->token = NULL;
}
