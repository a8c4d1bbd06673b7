/*
 * Writes the differences between two clusters as text, Markdown, or HTML. The differences appear in
 * the order in which their commands must be run.
 */
#include "lab/compare.h"

#include "base/plural.h"
#include "lab/document/page.h"

#include <stdio.h>
#include <string.h>

/*
 * The heading for each type of difference. The name of the user, key, or service is inserted
 * between 'subject' and 'text'.
 */
static const struct heading {
	const char *subject, *text;
} headings[] = {
    [DIFFERENCE_QUORUM_VALUE] = {"Service", "the quorum values differ"},
    [DIFFERENCE_USER_COVERAGE] = {"User", "the user is inconsistent across a cluster's HSMs"},
    [DIFFERENCE_USER] = {"User", "the user exists on only one cluster"},
    [DIFFERENCE_ROLE] = {"User", "the roles differ"},
    [DIFFERENCE_LOCKED] = {"User", "the lock status differs"},
    [DIFFERENCE_PASSWORD] = {"User", "the password hashes differ"},
    [DIFFERENCE_MFA] = {"User", "the MFA settings differ"},
    [DIFFERENCE_QUORUM] = {"User", "the registered quorum signing keys differ"},
    [DIFFERENCE_KEY] = {"Key", "the key exists on only one cluster"},
    [DIFFERENCE_MATERIAL] = {"Key", "the key material differs"},
    [DIFFERENCE_OWNER] = {"Key", "the owners differ"},
    [DIFFERENCE_ATTRIBUTE] = {"Key", "an attribute differs"},
    [DIFFERENCE_SHAREE] = {"Key", "the sharing settings differ"},
    [DIFFERENCE_KEY_QUORUM_VALUE] = {"Key", "the quorum values differ"},
    [DIFFERENCE_KEY_COVERAGE] = {"Key", "the key is inconsistent across a cluster's HSMs"},
    [DIFFERENCE_TRUST_ANCHOR] = {"Trust anchor", "at least one HSM is missing the trust anchor"},
    [DIFFERENCE_MTLS] = {"Mutual TLS", "the enforcement levels differ"},
};

static struct heading heading_of(const struct difference *difference)
{
	static const char *const about_users[] = {"user", "mfa", "quorum"};
	struct heading heading = {difference->label ? "Key" : "Cluster", "can't be fully compared"};

	if (difference->kind != DIFFERENCE_UNKNOWN)
		return headings[difference->kind];
	for (size_t i = 0; i < ARRAY_LENGTH(about_users); i++) {
		if (strcmp(difference->member, about_users[i]) == 0)
			heading.subject = "User";
	}
	return heading;
}

static size_t count_source_only_keys(const struct comparison *comparison)
{
	size_t count = 0;

	for (size_t i = 0; i < comparison->count; i++)
		count += comparison->differences[i].kind == DIFFERENCE_KEY &&
			 strcmp(comparison->differences[i].destination, "absent") == 0;
	return count;
}

struct compare_summary compare_summary(const struct comparison *comparison)
{
	const size_t unknown = compare_count_unknown(comparison),
		     known = comparison->count - unknown;
	const size_t source_only = count_source_only_keys(comparison);
	struct compare_summary summary = {"The clusters match."};
	size_t len;

	if (unknown > 0)
		(void)snprintf(summary.text, sizeof(summary.text),
		    "The comparison of the two clusters found %zu %s. Data is missing from the "
		    "inventory, so %zu %s couldn't be compared.",
		    COUNTED(known, "difference"), COUNTED(unknown, "item"));
	else if (known > 0)
		(void)snprintf(summary.text, sizeof(summary.text), "The clusters have %zu %s.",
		    COUNTED(known, "difference"));
	len = strlen(summary.text);
	if (source_only > 0)
		(void)snprintf(summary.text + len, sizeof(summary.text) - len,
		    source_only == 1 ? " %zu key exists only on the source."
				     : " %zu keys exist only on the source.",
		    source_only);
	return summary;
}

static void put_fact(struct page *page, const char *term, const char *text)
{
	if (!text)
		return;
	page_say_visible(page, text);
	page_fact(page, term);
}

static void put_heading(struct page *page, const struct difference *difference)
{
	const struct heading heading = heading_of(difference);

	page_say(page, "%s ", heading.subject);
	page_quote(page, difference->name);
	if (difference->label && difference->label[0] != '\0') {
		page_say(page, " (");
		page_quote(page, difference->label);
		page_say(page, ")");
	}
	page_say(page, ": %s", heading.text);
	if (difference->member && difference->kind != DIFFERENCE_UNKNOWN) {
		page_say(page, " (");
		page_quote(page, difference->member);
		page_say(page, ")");
	}
	page_end_block(page, PAGE_SUBHEADING);
}

static void put_difference(
    struct page *page, const struct difference *difference, const struct compare_request *request)
{
	struct bytes command = BYTES_INIT;

	put_heading(page, difference);
	put_fact(page, "Source", difference->source);
	put_fact(page, "Destination", difference->destination);
	put_fact(page, "Matched to", difference->destination_reference);
	put_fact(page, "Note", difference->reason);
	if (difference->fix == FIX_NONE)
		return;
	put_fact(page, "Run as", difference->owner ? difference->owner : "an admin");
	bytes_append_text(&command, "cloudhsm-cli");
	compare_fix_line(difference, request->source_id, request->destination_id, &command);
	page_quote_command(page, bytes_text(&command));
	page_fact(page, "Fix");
	page->out->failed = page->out->failed || command.failed;
	bytes_done(&command);
}

static bool suggests(const struct comparison *comparison, bool only_key_deletion)
{
	for (size_t i = 0; i < comparison->count; i++) {
		const enum fix fix = comparison->differences[i].fix;

		if (only_key_deletion ? fix == FIX_KEY_DELETE : fix != FIX_NONE)
			return true;
	}
	return false;
}

static void put_banner(
    struct page *page, const struct comparison *comparison, const struct compare_request *request)
{
	const bool differs = comparison->count > compare_count_unknown(comparison);

	page_say(page, "%s", compare_summary(comparison).text);
	page_banner(page, differs ? PAGE_BAD : comparison->count > 0 ? PAGE_WARNING : PAGE_GOOD);
	page_say(page, "The source is ");
	page_quote(page, request->source_id);
	page_say(page, "%s. ", request->source_estate ? " in the snapshot" : "");
	page_say(page, "The destination is ");
	page_quote(page, request->destination_id);
	page_say(page, ". ");
	page_say(
	    page, "The clusters have %zu %s in common. ", COUNTED(comparison->paired_keys, "key"));
	page_say(page, comparison->by_material ? "Keys were matched by their key material."
					       : "Keys were matched by their key references.");
	if (!comparison->has_passwords)
		page_say(page, " Passwords were not compared.");
	if (suggests(comparison, false))
		page_say(page, " To fix the differences, run the commands in the order shown, and "
			       "then compare again.");
	if (request->deletes_last_copies && suggests(comparison, true))
		page_say(page, " Warning: Because you specified --delete, a 'key delete' command "
			       "might destroy the last copy of a key.");
	page_end_block(page, PAGE_PARAGRAPH);
	page_end_banner(page);
}

void compare_write_page(struct bytes *out, const struct comparison *comparison,
    const struct compare_request *request, struct page_medium medium)
{
	struct page page;

	page_begin(&page, medium, "Cluster comparison", out);
	/*
	 * Put the summary first in a file, but last on a terminal, where earlier lines scroll away.
	 */
	if (!page.is_screen)
		put_banner(&page, comparison, request);
	for (size_t i = 0; i < comparison->count; i++)
		put_difference(&page, &comparison->differences[i], request);
	if (page.is_screen)
		put_banner(&page, comparison, request);
	page_end(&page);
}
