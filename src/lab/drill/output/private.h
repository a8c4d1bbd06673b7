/* What the files of the drill's output share. */
#ifndef LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H
#define LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H

#include "base/plural.h"
#include "lab/document/page.h"
#include "lab/drill.h"

/* words.c */
size_t drill_count(const struct drill *drill, enum drill_verdict verdict);
/* The changes, and the kinds of reads, of which no trial has met its fault. */
size_t drill_count_gaps(const struct drill *drill);
/* "Failed: 2 of 12 trials (2 silent, 10 same)." */
void drill_append_summary(const struct drill_view *view, struct bytes *out);
void drill_append_command(const struct drill *drill, struct bytes *out);
/* The command line that runs only this trial. */
void drill_append_repeat(
    const struct drill_view *view, const struct drill_trial *trial, struct bytes *out);
/* What protected the files of the user, and what nothing protects. */
#define DRILL_SHARED "Files outside the current directory are shared by all runs."
/* What the drill could not try or judge, a sentence for each. */
size_t drill_count_limits(const struct drill *drill);
void drill_append_limit(const struct drill *drill, size_t index, struct bytes *out);
const char *drill_protection(const struct drill *drill);

/* causes.c */
enum why {
	WHY_EXIT_STATUS,
	WHY_WORDING,
	WHY_ORDER,
	WHY_GUESS, /* any other than those three */
	WHY_UNMET,
	WHY_ENDLESS,
	WHY_PASSWORD,
	WHY_LAG,
	WHY_READ,
	WHY_DELETED,
	WHY_DOUBLED,
	WHY_SINGLE_COPY,
	WHY_COVERAGE,
	WHY_IGNORED,
	WHY_LEFT_OVER,
	WHY_SKIPPED,
	WHY_GAP,
	WHY_SECOND_RUN,
	WHY_NO_RETRY,
};
/* Trials with equal keys are one finding. */
struct cause_key {
	enum why cause;
	enum drill_thing thing;
	int guess;
};
/* Of a trial whose verdict is not DRILL_SAME. */
struct cause_key drill_cause(const struct drill_trial *trial);
/* Whether a finding shows this trial: the first of the worst that have its cause. */
bool drill_leads_finding(const struct drill_view *view, const struct drill_trial *trial);
/* Whether the trial belongs to the finding of lead. */
bool drill_is_alike(
    const struct drill_view *view, const struct drill_trial *lead, const struct drill_trial *trial);

/* advice.c */
struct drill_advice {
	const char *cause; /* one word, for JSON */
	const char *sentence, *shell;
};
const struct drill_advice *drill_advice(const struct drill_trial *trial);

/* grid.c */
void drill_put_grid(struct page *page, const struct drill *drill);

/* findings.c */
/* The trial as findings show it, in plain text. */
void drill_append_finding(const struct drill_view *view, const struct drill_trial *trial,
    struct bytes *cause, struct bytes *facts);
void drill_put_findings(struct page *page, const struct drill_view *view);
/* Whatever its verdict is, with all that its runs printed. */
void drill_put_trial(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial);

#endif
