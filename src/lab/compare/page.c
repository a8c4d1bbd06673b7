/* The differences between two clusters as a document, in the order of their commands. */
#include "lab/compare.h"

#include "base/plural.h"
#include "lab/document/page.h"

#include <stdio.h>

struct compare_summary compare_summary(const struct comparison *comparison)
{
	const size_t unknown = compare_count_unknown(comparison);
	struct compare_summary summary = {"The clusters are equal."};

	if (unknown > 0)
		(void)snprintf(summary.text, sizeof(summary.text),
		    "The clusters have %zu known %s, and the lists leave %zu %s open.",
		    COUNTED(comparison->count - unknown, "difference"), COUNTED(unknown, "point"));
	else if (comparison->count > 0)
		(void)snprintf(summary.text, sizeof(summary.text), "The clusters have %zu %s.",
		    COUNTED(comparison->count, "difference"));
	return summary;
}

static void put_fact(struct page *page, const char *term, const char *text)
{
	if (!text)
		return;
	page_say_visible(page, text);
	page_fact(page, term);
}

static void put_difference(
    struct page *page, const struct difference *difference, const struct compare_request *request)
{
	struct bytes command = BYTES_INIT;

	page_say(page, "%s: ", difference_kind_name(difference->kind));
	page_quote(page, difference->name);
	page_say(page, "%s", difference->label && *difference->label != '\0' ? " " : "");
	page_quote(page, difference->label ? difference->label : "");
	page_say(page, "%s", difference->member ? ", " : "");
	page_quote(page, difference->member ? difference->member : "");
	page_end_block(page, PAGE_SUBHEADING);
	put_fact(page, "Source", difference->source);
	put_fact(page, "Destination", difference->destination);
	put_fact(page, "Paired with", difference->destination_reference);
	put_fact(page, "No command", difference->reason);
	if (difference->fix == FIX_NONE)
		return;
	put_fact(page, "Run as", difference->owner ? difference->owner : "an admin");
	bytes_append_text(&command, "cloudhsm-cli");
	compare_fix_line(difference, request->source_id, request->destination_id, &command);
	page_quote_command(page, bytes_text(&command));
	page_fact(page, "Command");
	page->out->failed = page->out->failed || command.failed;
	bytes_done(&command);
}

static void put_banner(
    struct page *page, const struct comparison *comparison, const struct compare_request *request)
{
	const bool differs = comparison->count > compare_count_unknown(comparison);

	page_say(page, "%s", compare_summary(comparison).text);
	page_banner(page, differs ? PAGE_BAD : comparison->count > 0 ? PAGE_WARNING : PAGE_GOOD);
	page_say(page, "The source is ");
	page_quote(page, request->source_id);
	page_say(
	    page, "%s, and the destination is ", request->source_estate ? " of the snapshot" : "");
	page_quote(page, request->destination_id);
	page_put(page, PAGE_PARAGRAPH, ". %zu %s paired by %s.%s", comparison->paired_keys,
	    plural(comparison->paired_keys, "key was", "keys were"),
	    comparison->by_material ? "material" : "reference",
	    comparison->has_passwords ? "" : " Passwords were not compared.");
	page_end_banner(page);
}

void compare_write_page(struct bytes *out, const struct comparison *comparison,
    const struct compare_request *request, struct page_medium medium)
{
	struct page page;

	page_begin(&page, medium, "Comparison of clusters", out);
	/* A document is read from its top, and a terminal shows the end. */
	if (!page.is_screen)
		put_banner(&page, comparison, request);
	for (size_t i = 0; i < comparison->count; i++)
		put_difference(&page, &comparison->differences[i], request);
	if (page.is_screen)
		put_banner(&page, comparison, request);
	page_end(&page);
}
