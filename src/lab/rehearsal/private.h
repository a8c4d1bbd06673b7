/* What the parts of a rehearsal's report share. */
#ifndef LOCALHSM_LAB_REHEARSAL_PRIVATE_H
#define LOCALHSM_LAB_REHEARSAL_PRIVATE_H

#include "base/plural.h"
#include "lab/document/page.h"
#include "lab/rehearsal.h"

/* A picture with more rows does not fit on page one, which then shows the sums of the flows. */
#define FLOW_ROWS_MAX 7

/* words.c */

void say_time(struct page *page, int64_t time);

struct words {
	const char *name; /* in JSON */
	const char *text;
};
extern const struct words outcome_words[OUTCOMES], route_words[MOVEMENT_ROUTES],
    presumption_words[PRESUMPTIONS], copy_words[COPY_KINDS];
extern const struct downgrade_words {
	const char *name, *subject, *text;
} downgrade_words[DOWNGRADE_KINDS];

/* Appends the result and the remaining risks. The text can contain a username. */
void movement_headline(const struct movement *movement, struct bytes *out);
/* The keys of all sources, and those that were deleted elsewhere. */
size_t movement_total(const struct movement *movement);
bool movement_has_twins(const struct movement *movement);

enum way {
	WAY_NOT_NEEDED,
	WAY_ROLLED_BACK,
	WAY_IN_PLACE,
	WAY_EXPIRED, /* a migration in place cannot be rolled back any more */
	WAY_SOURCE,  /* it has all its keys */
	WAY_BACKUP,
	WAY_NONE,
};
enum way movement_way_back(const struct movement_site *site);

/* The height of the picture: a row for each flow, and one for each source. */
size_t rehearsal_flow_rows(const struct movement *movement);

/*
 * The parts of the document. Those for page one are bounded in length. With in_details, a part adds
 * what did not fit there, if anything.
 */
void rehearsal_put_verdict(struct page *page, const struct rehearsal *rehearsal);
void rehearsal_put_flow(struct page *page, const struct movement *movement, bool in_details);
void rehearsal_put_way_back(struct page *page, const struct movement *movement, bool in_details);
void rehearsal_put_key_facts(struct page *page, const struct movement *movement);
void rehearsal_put_keys(struct page *page, const struct movement *movement, bool shows_all);
void rehearsal_put_loss_fact(struct page *page, const struct movement *movement);
void rehearsal_put_losses(struct page *page, const struct movement *movement);
void rehearsal_put_log(struct page *page, const struct rehearsal *rehearsal);

/* counted.c: false for a command of localhsm's own that has changed nothing. */
bool rehearsal_counts(const struct journal_command *command);
bool rehearsal_is_library_call(const struct journal_command *command);

/* guesses.c: one of the guesses and leniencies of a command. */
struct journal_line {
	const char *text;
	size_t len;
	const struct leniency *leniency; /* NULL for a guess, and for one of a later release */
	bool is_guessed_message;         /* the command's refusal has guessed words */
};
/* Reads the next line of that kind from *at, and moves on. False at the end. */
bool rehearsal_next_line(const char **at, bool of_leniencies, struct journal_line *line);

#endif
