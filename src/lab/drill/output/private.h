/* What the files of the drill's output share. */
#ifndef LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H
#define LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H

#include "base/plural.h"
#include "lab/document/page.h"
#include "lab/drill.h"

/* words.c */
size_t drill_count(const struct drill *drill, enum drill_verdict verdict);
/* "Failed: 2 of 12 trials (2 silent, 10 same)." */
void drill_append_summary(const struct drill_view *view, struct bytes *out);
void drill_append_command(const struct drill *drill, struct bytes *out);
/* The command line that runs only this trial. */
void drill_append_repeat(
    const struct drill_view *view, const struct drill_trial *trial, struct bytes *out);
/* What protected the files of the user, and what nothing protects. */
#define DRILL_SHARED "Files outside the current directory are shared by all runs."
const char *drill_protection(const struct drill *drill);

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
