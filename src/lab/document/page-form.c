/* Implements the escaping and block markup for plain text, Markdown, and HTML. */
#include "lab/document/page.h"

#include "base/visible.h"

#include <string.h>

#define INDENT "  "

static const char page_style[] = {
#embed "page.css" suffix(, )
    '\0'};

static void append_html(const char *text, struct bytes *out)
{
	for (; *text != '\0'; text++) {
		if (*text == '&')
			bytes_append_text(out, "&amp;");
		else if (*text == '<')
			bytes_append_text(out, "&lt;");
		else if (*text == '>')
			bytes_append_text(out, "&gt;");
		else if (*text == '"')
			bytes_append_text(out, "&quot;");
		else
			bytes_append_char(out, *text);
	}
}

static size_t longest_run(const char *text, char c)
{
	size_t longest = 0;

	for (size_t run = 0; *text != '\0'; text++) {
		run = *text == c ? run + 1 : 0;
		longest = run > longest ? run : longest;
	}
	return longest;
}

static void append_fence(size_t length, struct bytes *out)
{
	while (length-- > 0)
		bytes_append_char(out, '`');
}

/*
 * Appends text as a Markdown code span, in which links, @mentions, and math are not interpreted.
 * The delimiter is longer than any run of backticks in the text. In a table, "|" is escaped,
 * because GitHub treats it as a cell separator even inside a code span.
 */
static void append_markdown(const char *text, bool in_table, struct bytes *out)
{
	size_t fence = longest_run(text, '`') + 1;
	bool padded = fence > 1 || text[strspn(text, " ")] == '\0';

	append_fence(fence, out);
	bytes_append_text(out, padded ? " " : "");
	for (; *text != '\0'; text++) {
		if (*text == '|' && in_table)
			bytes_append_char(out, '\\');
		bytes_append_char(out, *text);
	}
	bytes_append_text(out, padded ? " " : "");
	append_fence(fence, out);
}

void page_form_say(enum page_form form, const char *text, struct bytes *out)
{
	if (form == PAGE_HTML)
		append_html(text, out);
	else
		bytes_append_text(out, text);
}

void page_form_quote(enum page_form form, bool in_table, const char *text, struct bytes *out)
{
	struct bytes visible = BYTES_INIT;

	if (*text == '\0')
		return;
	visible_append_line(&visible, text);
	switch (form) {
	case PAGE_TEXT:
		for (size_t i = 0; !in_table && i < visible.len; i++)
			visible.data[i] = visible.data[i] == ' ' ? SCREEN_SPACE : visible.data[i];
		bytes_append_text(out, bytes_text(&visible));
		break;
	case PAGE_MARKDOWN:
		append_markdown(bytes_text(&visible), in_table, out);
		break;
	case PAGE_HTML:
		bytes_append_text(out, "<code>");
		append_html(bytes_text(&visible), out);
		bytes_append_text(out, "</code>");
		break;
	}
	out->failed = out->failed || bytes_failed(&visible);
	bytes_done(&visible);
}

/*
 * Browsers break lines after hyphens, and no style turns that off. Each word with a hyphen, such as
 * an ID or an option, therefore gets an element that the style sheet keeps on one line.
 */
void page_form_command_html(const char *command, struct bytes *out)
{
	struct bytes visible = BYTES_INIT;
	char *rest;

	visible_append_line(&visible, command);
	rest = (char *)visible.data;
	bytes_append_text(out, "<code>");
	for (const char *word; (word = strsep(&rest, " ")) != NULL;) {
		const bool has_hyphen = strchr(word, '-') != NULL;

		bytes_append_text(out, has_hyphen ? "<span>" : "");
		append_html(word, out);
		bytes_append_text(out, has_hyphen ? "</span>" : "");
		bytes_append_text(out, rest ? " " : "");
	}
	bytes_append_text(out, "</code>");
	out->failed = out->failed || bytes_failed(&visible);
	bytes_done(&visible);
}

/* Prefixes each line with "|" to distinguish quoted output from the rest of the report. */
static void append_marked_lines(const char *text, struct bytes *out)
{
	for (bool is_first = true; *text != '\0'; is_first = false) {
		size_t len = strcspn(text, "\n");

		bytes_append_format(
		    out, "%s" INDENT "|%s", is_first ? "" : "\n", len > 0 ? " " : "");
		bytes_append(out, text, len);
		text += len + (text[len] == '\n');
	}
}

static void append_fenced_lines(const char *text, struct bytes *out)
{
	size_t fence = longest_run(text, '`') + strlen("```");

	append_fence(fence, out);
	bytes_append_format(out, "text\n%s\n", text);
	append_fence(fence, out);
}

void page_form_lines(enum page_form form, const char *text, struct bytes *out)
{
	struct bytes visible = BYTES_INIT;
	size_t len = strlen(text);

	visible_append(&visible, VISIBLE_LINES, text, len - (len > 0 && text[len - 1] == '\n'));
	switch (form) {
	case PAGE_TEXT:
		append_marked_lines(bytes_text(&visible), out);
		break;
	case PAGE_MARKDOWN:
		append_fenced_lines(bytes_text(&visible), out);
		break;
	case PAGE_HTML:
		bytes_append_text(out, "<pre><code>");
		append_html(bytes_text(&visible), out);
		bytes_append_text(out, "</code></pre>\n");
		break;
	}
	out->failed = out->failed || bytes_failed(&visible);
	bytes_done(&visible);
}

/*
 * This policy blocks scripts and external resources, in case an escaping bug lets markup through.
 */
static const char file_policy[] = "<meta http-equiv=\"Content-Security-Policy\" "
				  "content=\"default-src 'none'; style-src 'unsafe-inline'\">\n";

void page_form_head_html(const char *title, const struct page_extras *extras, struct bytes *out)
{
	bytes_append_format(out,
	    "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n%s<meta "
	    "name=\"viewport\" content=\"width=device-width\">\n"
	    "<style>\n%s%s</style>\n<title>",
	    extras->is_served ? "" : file_policy, page_style, extras->style);
	append_html(title, out);
	bytes_append_text(out, "</title>\n</head>\n<body>\n<h1>");
	append_html(title, out);
	bytes_append_text(out, "</h1>\n");
}

void page_form_head(enum page_form form, const char *title, struct bytes *out)
{
	switch (form) {
	case PAGE_TEXT:
		bytes_append_format(out, "%s", title);
		break;
	case PAGE_MARKDOWN:
		bytes_append_format(out, "# %s", title);
		break;
	case PAGE_HTML:
		page_form_head_html(title, &(struct page_extras){.style = ""}, out);
		break;
	}
}

/*
 * Returns the HTML that closes the previous block. Whether a list remains open depends on the type
 * of the next block.
 */
static const char *end_html(enum page_block last, enum page_block next)
{
	static const char *const items[] = {"</li>\n</ul>\n", "</li>\n", "\n"};
	static const char *const details[] = {
	    "</li>\n</ul>\n</li>\n</ul>\n", "</li>\n</ul>\n</li>\n", "</li>\n"};
	unsigned to = next == PAGE_ITEM ? 1 : next == PAGE_DETAIL ? 2 : 0;

	switch (last) {
	case PAGE_HEADING:
		return "</h2>\n";
	case PAGE_SUBHEADING:
		return "</h3>\n";
	case PAGE_PARAGRAPH:
	case PAGE_NOTE:
		return "</p>\n";
	case PAGE_ITEM:
		return items[to];
	case PAGE_DETAIL:
		return details[to];
	case PAGE_STEP:
		return next == PAGE_STEP ? "</li>\n" : "</li>\n</ol>\n";
	case PAGE_FACT:
		return next == PAGE_FACT ? "</dd>\n" : "</dd>\n</dl>\n";
	case PAGE_RAW:
	case PAGE_CELL:
	case PAGE_END:
		break;
	}
	return "";
}

static const char *begin_html(enum page_block last, enum page_block next)
{
	bool in_list = last == PAGE_ITEM || last == PAGE_DETAIL;

	switch (next) {
	case PAGE_HEADING:
		return "<h2>";
	case PAGE_PARAGRAPH:
		return "<p>";
	case PAGE_ITEM:
		return in_list ? "<li>" : "<ul>\n<li>";
	case PAGE_DETAIL:
		return last == PAGE_DETAIL ? "<li>" : "<ul>\n<li>";
	case PAGE_STEP:
		return last == PAGE_STEP ? "<li>" : "<ol>\n<li>";
	case PAGE_SUBHEADING:
		return "<h3>";
	case PAGE_NOTE:
		return "<p class=\"note\">";
	case PAGE_FACT:
		return last == PAGE_FACT ? "<dt>" : "<dl>\n<dt>";
	case PAGE_RAW:
	case PAGE_CELL:
		break;
	case PAGE_END:
		return "</body>\n</html>";
	}
	return "";
}

/* Returns the indentation or marker that starts a block in plain text or Markdown. */
static const char *lead(enum page_form form, enum page_block block)
{
	static const char *const leads[][2] = {
	    [PAGE_HEADING] = {"", "## "},
	    [PAGE_SUBHEADING] = {"", "### "},
	    [PAGE_FACT] = {INDENT, "- "},
	    [PAGE_ITEM] = {INDENT, "- "},
	    [PAGE_DETAIL] = {INDENT INDENT INDENT, "  - "},
	    [PAGE_END] = {NULL},
	};
	const char *text = leads[block][form == PAGE_MARKDOWN];

	return text ? text : "";
}

static bool is_list(enum page_block block)
{
	return block == PAGE_ITEM || block == PAGE_DETAIL;
}

void page_form_between(
    enum page_form form, enum page_block last, enum page_block next, struct bytes *out)
{
	bool is_tight = (is_list(last) && is_list(next)) ||
			(last == next && (next == PAGE_FACT || next == PAGE_STEP));

	if (form == PAGE_HTML) {
		bytes_append_text(out, end_html(last, next));
		bytes_append_text(out, begin_html(last, next));
		return;
	}
	if (next == PAGE_END)
		return;
	if (last != PAGE_END)
		bytes_append_text(out, is_tight ? "\n" : "\n\n");
	bytes_append_text(out, lead(form, next));
}

const char *page_tone_class(enum page_tone tone)
{
	static const char *const classes[] = {[PAGE_NEUTRAL] = "neutral",
	    [PAGE_GOOD] = "good",
	    [PAGE_WARNING] = "warning",
	    [PAGE_BAD] = "bad"};

	return classes[tone];
}
