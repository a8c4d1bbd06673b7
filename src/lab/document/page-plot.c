/* Draws a strip that plots the duration of each request against the time at which it began. */
#include "lab/document/page.h"

/* The size of the strip and the edges of its plot area, in SVG user units. */
#define WIDTH 900
#define HEIGHT 96
#define LEFT 60
#define RIGHT (WIDTH - 10)
#define TOP 10
#define BOTTOM (HEIGHT - 20)
#define BAND_MIN 2

struct scale {
	unsigned end_ms, longest_ms;
};

static unsigned x_of(const struct scale *scale, unsigned time_ms)
{
	return LEFT + (unsigned)((double)time_ms / scale->end_ms * (RIGHT - LEFT));
}

static void put_axes(const struct scale *scale, struct bytes *out)
{
	bytes_append_format(out,
	    "<polyline points=\"%d,%d %d,%d %d,%d\"></polyline>\n"
	    "<text x=\"%d\" y=\"%d\">%u ms</text><text x=\"%d\" y=\"%d\">0</text>"
	    "<text x=\"%d\" y=\"%d\">%.1f s</text>\n",
	    LEFT, TOP, LEFT, BOTTOM, RIGHT, BOTTOM, LEFT - 6, TOP + 4, scale->longest_ms, LEFT - 6,
	    BOTTOM + 4, RIGHT, HEIGHT - 4, scale->end_ms / 1000.0);
}

static void put_mark(
    const struct scale *scale, const struct page_plot_mark *mark, struct bytes *out)
{
	const char *tone = page_tone_class(mark->tone);
	const unsigned x = x_of(scale, mark->start_ms);
	const unsigned width = x_of(scale, mark->start_ms + mark->duration_ms) - x;
	const unsigned y =
	    BOTTOM - (unsigned)((double)mark->duration_ms / scale->longest_ms * (BOTTOM - TOP));

	if (mark->is_band)
		bytes_append_format(out,
		    "<rect class=\"%s\" x=\"%u\" y=\"%d\" width=\"%u\" height=\"%d\"></rect>\n",
		    tone, x, TOP, width > BAND_MIN ? width : BAND_MIN, BOTTOM - TOP);
	else if (mark->tone == PAGE_GOOD)
		bytes_append_format(out,
		    "<circle class=\"%s\" cx=\"%u\" cy=\"%u\" r=\"2.5\"></circle>\n", tone, x, y);
	else
		bytes_append_format(out,
		    "<path class=\"%s\" d=\"M%u %um-3 -3l6 6m0 -6l-6 6\"></path>\n", tone, x, y);
}

void page_plot(struct page *page, const char *label, const struct page_plot_mark *marks, size_t n)
{
	struct scale scale = {1, 1};
	struct bytes *out = page_raw(page);

	for (size_t i = 0; i < n; i++) {
		const unsigned end_ms = marks[i].start_ms + marks[i].duration_ms;

		if (end_ms > scale.end_ms)
			scale.end_ms = end_ms;
		if (!marks[i].is_band && marks[i].duration_ms > scale.longest_ms)
			scale.longest_ms = marks[i].duration_ms;
	}
	bytes_append_format(out,
	    "<svg class=\"plot\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"", WIDTH, HEIGHT);
	page_form_say(PAGE_HTML, label, out);
	bytes_append_text(out, "\">\n");
	put_axes(&scale, out);
	for (size_t i = 0; i < n; i++)
		put_mark(&scale, &marks[i], out);
	bytes_append_text(out, "</svg>\n");
}
