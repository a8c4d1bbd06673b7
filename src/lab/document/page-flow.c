/*
 * Draws a diagram that shows where keys were migrated. In HTML, bands lead from each source cluster
 * to the outcomes of its keys. The thickness of a band reflects the number of keys. Only the bands
 * use SVG. The labels are HTML, so that they wrap instead of shrinking on a narrow screen.
 */
#include "lab/document/page.h"

#include "base/plural.h"
#include "base/visible.h"
#include "localhsm/cluster-name.h"

#include <string.h>

/*
 * The height of a diagram row, and the minimum and maximum thickness of a band, in SVG user units.
 * The browser scales the SVG to fit the rendered rows.
 */
#define ROW_HEIGHT 100
#define BAND_MIN 5
#define BAND_MAX 84

static void put_table(struct page *page, const struct page_flow_edge *edges, size_t n)
{
	static const char *const heads[] = {"From", "Keys", "How", "To"};

	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < n; i++) {
		if (edges[i].count == 0)
			continue;
		page_put(page, PAGE_CELL, "%s", edges[i].from);
		page_put(page, PAGE_CELL, "%zu", edges[i].count);
		page_put(page, PAGE_CELL, "%s", edges[i].label);
		page_put(page, PAGE_CELL, "%s", edges[i].to);
	}
	page_end_table(page);
}

/* The edges of a flow diagram that share the same source. */
struct fan {
	const struct page_flow_edge *edges;
	size_t n, n_rows, n_keys;
	size_t largest; /* The largest key count of any edge in the whole diagram. */
	const struct cluster_names *names;
};

static size_t band_height(const struct fan *fan, size_t count)
{
	return count == 0 ? 0 : BAND_MIN + (BAND_MAX - BAND_MIN) * count / fan->largest;
}

static void put_bands(const struct fan *fan, struct bytes *out)
{
	size_t all = 0, left, row = 0;

	for (size_t i = 0; i < fan->n; i++)
		all += band_height(fan, fan->edges[i].count);
	left = (fan->n_rows * ROW_HEIGHT - all) / 2;
	bytes_append_format(out,
	    "<div class=\"bands\"><svg viewBox=\"0 0 100 %zu\" preserveAspectRatio=\"none\" "
	    "aria-hidden=\"true\">\n",
	    fan->n_rows * ROW_HEIGHT);
	for (size_t i = 0; i < fan->n; i++) {
		size_t height = band_height(fan, fan->edges[i].count);
		size_t right = row * ROW_HEIGHT + (ROW_HEIGHT - height) / 2;

		if (height == 0)
			continue;
		bytes_append_format(out,
		    "<path class=\"%s\" d=\"M0 %zuC50 %zu 50 %zu 100 %zuv%zuC50 %zu 50 %zu 0 "
		    "%zuz\"></path>\n",
		    page_tone_class(fan->edges[i].tone), left, left, right, right, height,
		    right + height, left + height, left + height);
		left += height;
		row++;
	}
	bytes_append_text(out, "</svg></div>\n");
}

static void put_element(const char *element, const char *text, struct bytes *out)
{
	if (!text || *text == '\0')
		return;
	bytes_append_format(out, " <%s>", element);
	page_form_say(PAGE_HTML, text, out);
	bytes_append_format(out, "</%s>", element);
}

/* Writes the source or the destination of an edge, with its name if it is a named cluster. */
static void put_place(const struct fan *fan, const char *place, struct bytes *out)
{
	struct bytes named = BYTES_INIT, visible = BYTES_INIT;

	cluster_names_annotate(fan->names, place ? place : "", &named);
	visible_append_line(&visible, bytes_text(&named));
	put_element("span", bytes_text(&visible), out);
	out->failed = out->failed || named.failed || visible.failed;
	bytes_done(&named);
	bytes_done(&visible);
}

static void put_outcome(const struct fan *fan, const struct page_flow_edge *edge, struct bytes *out)
{
	bytes_append_format(
	    out, "<div class=\"%s\"><p><b>%zu</b> ", page_tone_class(edge->tone), edge->count);
	page_form_say(PAGE_HTML, edge->label, out);
	bytes_append_text(out, "</p><p>");
	put_place(fan, edge->to, out);
	put_element("small", edge->to_note, out);
	bytes_append_text(out, "</p></div>\n");
}

static void put_fan(const struct fan *fan, struct bytes *out)
{
	bytes_append_format(out, "<div class=\"fan\">\n<div class=\"from\"><p><b>%zu</b> %s</p>",
	    COUNTED(fan->n_keys, "key"));
	put_place(fan, fan->edges->from, out);
	put_element("small", fan->edges->from_note, out);
	bytes_append_text(out, "</div>\n");
	put_bands(fan, out);
	bytes_append_text(out, "<div class=\"to\">\n");
	for (size_t i = 0; i < fan->n; i++) {
		if (fan->edges[i].count > 0)
			put_outcome(fan, &fan->edges[i], out);
	}
	bytes_append_text(out, "</div>\n</div>\n");
}

static void put_picture(
    struct page *page, const struct page_flow_edge *edges, size_t n, size_t largest)
{
	struct bytes *out = page_raw(page);

	bytes_append_text(out, "<figure aria-label=\"Flow of keys\">\n");
	for (size_t i = 0; i < n;) {
		struct fan fan = {.edges = &edges[i], .largest = largest, .names = page->names};

		for (; i < n && strcmp(edges[i].from, fan.edges->from) == 0; i++) {
			fan.n++;
			fan.n_rows += edges[i].count > 0;
			fan.n_keys += edges[i].count;
		}
		if (fan.edges->from_count > 0)
			fan.n_keys = fan.edges->from_count;
		if (fan.n_rows > 0)
			put_fan(&fan, out);
	}
	bytes_append_text(out, "</figure>\n");
}

void page_flow(struct page *page, const struct page_flow_edge *edges, size_t n)
{
	size_t largest = 0;

	for (size_t i = 0; i < n; i++)
		largest = edges[i].count > largest ? edges[i].count : largest;
	if (largest == 0)
		return;
	if (page->form == PAGE_HTML)
		put_picture(page, edges, n, largest);
	else
		put_table(page, edges, n);
}
