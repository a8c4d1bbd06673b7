/*
 * Tests rendering documents as text, Markdown, and HTML, including block layout and the escaping of
 * user-supplied text.
 */
#include "lab/document/page.h"

#include "localhsm/cluster-name.h"
#include "unit.h"

#include <string.h>

static struct bytes out;
static struct page page;
static size_t head_len;

static void begin(enum page_form form)
{
	bytes_clear(&out);
	page_begin(&page, (struct page_medium){form}, "Title", &out);
	head_len = out.len;
}

/* Finishes the page, and returns the output after the title. */
static const char *end(void)
{
	page_end(&page);
	ck_assert(!bytes_failed(&out));
	return bytes_text(&out) + head_len;
}

static void setup(void)
{
	bytes_init(&out);
}

static void teardown(void)
{
	bytes_done(&out);
}

static const char *quoted(enum page_form form, const char *text)
{
	begin(form);
	page_quote(&page, text);
	page_end_block(&page, PAGE_PARAGRAPH);
	return end();
}

static const char *table(enum page_form form, const char *const *cells, size_t count)
{
	static const char *const heads[] = {"Label", "Route"};

	begin(form);
	page_table(&page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < count; i++) {
		page_quote(&page, cells[i]);
		page_end_block(&page, PAGE_CELL);
	}
	page_end_table(&page);
	return end();
}

#define HTML_END "</body>\n</html>"

START_TEST(html_escapes_user_text)
{
	ck_assert_str_eq(quoted(PAGE_HTML, "<b a=\"1\">&amp;"),
	    "<p><code>&lt;b a=&quot;1&quot;&gt;&amp;amp;</code></p>\n" HTML_END);
	begin(PAGE_HTML);
	page_say_visible(&page, "<i>\x1b");
	page_fact(&page, "<b>");
	ck_assert_str_eq(
	    end(), "<dl>\n<dt>&lt;b&gt;</dt><dd>&lt;i&gt;\\u{1b}</dd>\n</dl>\n" HTML_END);
}
END_TEST

START_TEST(html_command_keeps_each_hyphenated_word_in_one_element)
{
	begin(PAGE_HTML);
	page_quote_command(&page, "key list --cluster-id cluster-a  '<b-'");
	page_end_block(&page, PAGE_PARAGRAPH);
	ck_assert_str_eq(end(),
	    "<p><code>key list <span>--cluster-id</span> <span>cluster-a</span>  "
	    "<span>'&lt;b-'</span></code></p>\n" HTML_END);
}
END_TEST

START_TEST(only_a_cluster_id_gets_the_name_of_its_cluster)
{
	static const char id[] = "cluster-dc7zj7w6ttu";
	struct cluster_names names = {0};

	ck_assert(cluster_names_add(&names, id, "blue"));
	begin(PAGE_TEXT);
	page.names = &names;
	page_quote(&page, id);
	page_put(&page, PAGE_ITEM, " is a label");
	page_put(&page, PAGE_ITEM, "Key 0x0107 (%s) in %s", id, id);
	page_put(&page, PAGE_ITEM, "Key \"for %s only\"", id);
	page_quote_cluster(&page, id);
	page_end_block(&page, PAGE_ITEM);
	ck_assert_str_eq(end(), "\n\n  cluster-dc7zj7w6ttu is a label"
				"\n  Key 0x0107 (cluster-dc7zj7w6ttu) in cluster-dc7zj7w6ttu (blue)"
				"\n  Key \"for cluster-dc7zj7w6ttu only\""
				"\n  cluster-dc7zj7w6ttu (blue)");
	cluster_names_done(&names);
}
END_TEST

START_TEST(html_escapes_the_title_and_forbids_scripts)
{
	page_begin(&page, (struct page_medium){PAGE_HTML}, "</title><script>", &out);
	page_end(&page);
	ck_assert_ptr_null(strstr(bytes_text(&out), "<script"));
	ck_assert_ptr_nonnull(strstr(bytes_text(&out), "content=\"default-src 'none';"));
}
END_TEST

START_TEST(markdown_code_span_uses_more_backticks_than_its_content)
{
	ck_assert_str_eq(quoted(PAGE_MARKDOWN, "[a](b) *c|d*"), "\n\n`[a](b) *c|d*`");
	ck_assert_str_eq(quoted(PAGE_MARKDOWN, "`a``b"), "\n\n``` `a``b ```");
	ck_assert_str_eq(quoted(PAGE_MARKDOWN, ""), "\n\n");
}
END_TEST

static const char *markdown_sentence(const char *text)
{
	begin(PAGE_MARKDOWN);
	page_say_visible(&page, text);
	page_end_block(&page, PAGE_PARAGRAPH);
	return end() + strlen("\n\n");
}

START_TEST(markdown_keeps_punctuation_outside_of_code_spans)
{
	static const char *const cases[][2] = {
	    {"Use hsm2m.medium.", "Use `hsm2m.medium`."},
	    {"It (hsm2m.medium, FIPS) has \"_a_\".", "It (`hsm2m.medium`, FIPS) has \"`_a_`\"."},
	    {"See [a](b), or a=\"b\".", "See `[a](b)`, or `a=\"b\"`."},
	    {"Use SDK 5.9 (or later).", "Use SDK 5.9 (or later)."},
	    {"1. a", "`1`. a"},
	    {"- a", "`-` a"},
	    {"1 key ...", "1 key ..."},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(cases); i++)
		ck_assert_str_eq(markdown_sentence(cases[i][0]), cases[i][1]);
}
END_TEST

START_TEST(every_format_escapes_control_characters)
{
	/*
	 * The input is a newline, an escape character, a right-to-left override, and an invalid
	 * UTF-8 byte.
	 */
	static const char odd[] = {'\n', '\x1b', '\xe2', '\x80', '\xae', '\xff', '\0'};

	for (enum page_form form = PAGE_TEXT; form <= PAGE_HTML; form++)
		ck_assert_ptr_nonnull(strstr(quoted(form, odd), "\\n\\u{1b}\\u{202e}\xef\xbf\xbd"));
}
END_TEST

START_TEST(text_wraps_at_100_characters_but_not_in_a_quotation)
{
	struct bytes expected = BYTES_INIT;

	begin(PAGE_TEXT);
	page_put(&page, PAGE_ITEM, "%096d é next", 0);
	page_say(&page, "%096d ", 0);
	page_quote(&page, "a b");
	page_end_block(&page, PAGE_ITEM);
	bytes_append_format(&expected, "\n\n  %096d é\n    next\n  %096d\n    a b", 0, 0);
	ck_assert_str_eq(end(), bytes_text(&expected));
	bytes_done(&expected);
}
END_TEST

START_TEST(table_columns_survive_multibyte_and_pipe_characters)
{
	static const char *const cells[] = {"clé|à", "wrap", "a", ""};

	ck_assert_str_eq(table(PAGE_TEXT, cells, 4), "\n\n"
						     "  Label  Route\n"
						     "  clé|à  wrap\n"
						     "  a");
	ck_assert_str_eq(table(PAGE_MARKDOWN, cells, 4), "\n\n"
							 "| Label | Route |\n"
							 "| --- | --- |\n"
							 "| `clé\\|à` | `wrap` |\n"
							 "| `a` |  |");
}
END_TEST

START_TEST(a_long_cell_widens_its_column_if_the_table_fits)
{
	static const char *const cells[] = {
	    "cloudhsm-cli key generate-asymmetric-pair rsa", "wrap", "short", "pem"};

	ck_assert_str_eq(table(PAGE_TEXT, cells, 4),
	    "\n\n"
	    "  Label                                          Route\n"
	    "  cloudhsm-cli key generate-asymmetric-pair rsa  wrap\n"
	    "  short                                          pem");
}
END_TEST

START_TEST(a_long_cell_widens_only_its_own_row_in_a_wide_table)
{
	static const char *const cells[] = {"a label that has more than forty characters", "wrap",
	    "short", "a route that makes the table too wide"};

	ck_assert_str_eq(table(PAGE_TEXT, cells, 4),
	    "\n\n"
	    "  Label  Route\n"
	    "  a label that has more than forty characters  wrap\n"
	    "  short  a route that makes the table too wide");
}
END_TEST

START_TEST(html_closes_nested_lists)
{
	begin(PAGE_HTML);
	page_put(&page, PAGE_ITEM, "a");
	page_put(&page, PAGE_DETAIL, "b");
	page_put(&page, PAGE_ITEM, "c");
	page_put(&page, PAGE_DETAIL, "d");
	ck_assert_str_eq(end(), "<ul>\n"
				"<li>a\n<ul>\n<li>b</li>\n</ul>\n</li>\n"
				"<li>c\n<ul>\n<li>d</li>\n</ul>\n</li>\n"
				"</ul>\n" HTML_END);
}
END_TEST

START_TEST(markdown_banner_is_a_single_block_quote)
{
	begin(PAGE_MARKDOWN);
	page_say(&page, "Verdict");
	page_banner(&page, PAGE_BAD);
	page_put(&page, PAGE_ITEM, "a");
	page_put(&page, PAGE_ITEM, "b");
	page_end_banner(&page);
	page_put(&page, PAGE_PARAGRAPH, "c");
	ck_assert_str_eq(end(), "\n\n> **Verdict**\n>\n> - a\n> - b\n\nc");
}
END_TEST

START_TEST(flow_diagram_omits_edges_without_keys)
{
	static const struct page_flow_edge edges[] = {
	    {.from = "blue", .to = "nowhere", .label = "left", .count = 0},
	    {.from = "blue", .to = "green", .label = "wrapped", .count = 2},
	};

	for (enum page_form form = PAGE_TEXT; form <= PAGE_HTML; form++) {
		const char *body;

		begin(form);
		page_flow(&page, edges, 2);
		body = end();
		ck_assert(strstr(body, "green") && !strstr(body, "nowhere"));
		begin(form);
		page_flow(&page, edges, 1);
		ck_assert_str_eq(end(), form == PAGE_HTML ? HTML_END : "");
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("document-page");
	TCase *tests = tcase_create("document-page");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, html_escapes_user_text);
	tcase_add_test(tests, html_command_keeps_each_hyphenated_word_in_one_element);
	tcase_add_test(tests, only_a_cluster_id_gets_the_name_of_its_cluster);
	tcase_add_test(tests, html_escapes_the_title_and_forbids_scripts);
	tcase_add_test(tests, markdown_code_span_uses_more_backticks_than_its_content);
	tcase_add_test(tests, markdown_keeps_punctuation_outside_of_code_spans);
	tcase_add_test(tests, every_format_escapes_control_characters);
	tcase_add_test(tests, text_wraps_at_100_characters_but_not_in_a_quotation);
	tcase_add_test(tests, table_columns_survive_multibyte_and_pipe_characters);
	tcase_add_test(tests, a_long_cell_widens_its_column_if_the_table_fits);
	tcase_add_test(tests, a_long_cell_widens_only_its_own_row_in_a_wide_table);
	tcase_add_test(tests, html_closes_nested_lists);
	tcase_add_test(tests, markdown_banner_is_a_single_block_quote);
	tcase_add_test(tests, flow_diagram_omits_edges_without_keys);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
