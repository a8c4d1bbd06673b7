/* What the files of report share. */
#ifndef LOCALHSM_REPORT_REHEARSAL_H
#define LOCALHSM_REPORT_REHEARSAL_H

#include "base/attributes.h"
#include "report/page.h"
#include "localhsm/journal.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Something that is our guess, and how many commands met it. */
struct met_guess {
	char *text;
	bool is_refusal; /* text is what was said, in words that the service may not use */
	size_t count;
};

struct report_view {
	const struct journal_report *report;
	struct met_guess *guesses; /* in the order in which they were met */
	size_t n_guesses;
	size_t n_refused;
	bool has_price;
	double cost;    /* of the HSM hours */
	bool shows_all; /* each command, also where the same was run many times */
};

#define SPAN_MAX 32
/* "2 h 5 min"; "0 s" for less than a second. */
void report_span(int64_t microseconds, char text[SPAN_MAX]);

/* rehearsal-page.c */
void report_page(const struct report_view *view, enum page_form form, struct bytes *out);

#endif
