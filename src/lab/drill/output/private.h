/* Declarations shared by the drill's output formats. */
#ifndef LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H
#define LOCALHSM_LAB_DRILL_OUTPUT_PRIVATE_H

#include "base/plural.h"
#include "lab/document/page.h"
#include "lab/drill.h"

/* words.c */

#define DRILL_PRIVATE                                                                              \
	"Each trial used a private copy of your simulated AWS account, client configuration, "     \
	"working directory, and home directory, and of the directory that contains your script."
#define DRILL_SHARED                                                                               \
	"Other locations, such as /etc and /var, are shared by all trials, and changes to them "   \
	"are not undone."
#define DRILL_NOT_COMPARED                                                                         \
	"The drill didn't compare the command's output, file contents, session keys, tags, "       \
	"grants, key policies, CloudHSM Classic resources, or the key material of new keys."

size_t drill_count(const struct drill *drill, enum drill_verdict verdict);
/* Counts the changes, and the types of read request, into which no trial could inject its fault. */
size_t drill_count_gaps(const struct drill *drill);
/* Appends the overall result as one sentence. */
void drill_append_summary(const struct drill_view *view, struct bytes *out);
void drill_append_command(const struct drill *drill, struct bytes *out);
/* Appends the command line that runs only this trial. */
void drill_append_repeat(
    const struct drill_view *view, const struct drill_trial *trial, struct bytes *out);
/* A limit describes something that the drill was unable to test for this particular command. */
size_t drill_count_limits(const struct drill *drill);
void drill_append_limit(const struct drill *drill, size_t index, struct bytes *out);
/* Returns a sentence that says how the user's original files were protected. */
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
	WHY_OUTPUT,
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
/* Trials with equal keys are reported as one finding. */
struct cause_key {
	enum why cause;
	enum drill_thing thing;
	int guess;
};
/* The trial's verdict must not be DRILL_SAME. */
struct cause_key drill_cause(const struct drill_trial *trial);
/* Returns true if the trial ends this badly only because it simulates the alternative to a guess.
 */
bool drill_depends_on_guess(const struct drill_view *view, const struct drill_trial *trial);
/* Returns true if the trial represents its finding: it is the first of the worst with its cause. */
bool drill_leads_finding(const struct drill_view *view, const struct drill_trial *trial);
/* Whether the trial belongs to the finding of lead. */
bool drill_is_alike(
    const struct drill_view *view, const struct drill_trial *lead, const struct drill_trial *trial);

/* advice.c */
struct drill_advice {
	const char *cause; /* one word, for JSON */
	const char *title;
	const char *sentence, *shell; /* how to fix the problem, and an example */
};
const struct drill_advice *drill_advice(const struct drill_trial *trial);

/* grid.c */
/* Returns the verdict's name, or "damage", "hang", or "missed" where that is more precise. */
const char *drill_result_name(const struct drill_trial *trial);
/* Lists each result that occurred, with its meaning and its number of trials. */
void drill_put_legend(struct page *page, const struct drill *drill);
void drill_put_grid(struct page *page, const struct drill *drill);

/* findings.c */
/* Describes a trial in plain text. cause gets one line, and facts gets the details. */
void drill_append_finding(const struct drill_view *view, const struct drill_trial *trial,
    struct bytes *cause, struct bytes *facts);
void drill_put_findings(struct page *page, const struct drill_view *view);
/* Describes a trial, even one that passed, with the complete output of its runs. */
void drill_put_trial(
    struct page *page, const struct drill_view *view, const struct drill_trial *trial);

#endif
