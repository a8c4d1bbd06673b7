/*
 * The guesses of guesses.def, and which of them a thread has acted on. Like errno, that record
 * belongs to the thread, so any layer can add to it. Include this header only in .c files.
 */
#ifndef LOCALHSM_BASE_GUESS_H
#define LOCALHSM_BASE_GUESS_H

#include "base/attributes.h"
#include "base/guess-set.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;

enum guess_id {
#define AREA(name, page, title)
#define RECORDED(name, area, ...) GUESS_##name,
#define STANDING RECORDED
#include "base/guesses.def"
#undef STANDING
#undef RECORDED
#undef AREA
	GUESS_COUNT
};

/*
 * For the texts of a row of guesses.def: the macro for a row with one text, or that for a row with
 * two.
 */
#define GUESS_BY_TEXTS(one, two, ...) GUESS_THIRD(__VA_ARGS__, two, one, )
#define GUESS_THIRD(first, second, third, ...) third

const char *guess_name(enum guess_id id); /* "DES3_IN_FIPS" */
/* The assumption, in complete sentences, such as "localhsm assumes that ...". */
const char *guess_text(enum guess_id id);
/* The alternative behavior, as a sentence that starts with "On AWS,". NULL if there is none. */
const char *guess_other_answer(enum guess_id id);
/* Whether reports leave it out. */
bool guess_is_standing(enum guess_id id);
/* The program whose man page lists it: "cloudhsm-cli". */
const char *guess_page(enum guess_id id);

/* Has the name of the guess that is answered the other way. It is read once. */
#define GUESS_VARIABLE "LOCALHSM_GUESS"
/* That guess, or GUESS_COUNT. */
enum guess_id guess_chosen(void);
/* Overrides the variable for this process. GUESS_COUNT: none. */
void guess_choose(enum guess_id id);
/*
 * Whether this thread acts on the other answer. localhsm's own work never does. As for leniencies,
 * that is the work of a thread without a judge.
 */
MUST_CHECK bool guess_is_other(enum guess_id id);
/* Records the guess. If it returns false, the caller acts on the other answer. */
MUST_CHECK bool guess_holds(enum guess_id id);
/* The same for what the service does by itself, which happens in whichever command comes next. */
MUST_CHECK bool guess_holds_for_service(enum guess_id id);

/* The index of the item that a list of count items shows at this position: see LIST_ORDER. */
size_t guess_list_index(size_t position, size_t count);

/* Call it where the outcome depends on the guess. It sets a flag, and cannot fail. */
void guess_record(enum guess_id id);
/* The record also holds the leniencies that were allowed. Only leniency_allows calls this. */
void guess_record_leniency(unsigned leniency);
bool guess_any_recorded(void);
/* Adds what was recorded to a set. Returns whether the set has grown. */
bool guess_add_recorded(struct guess_set *set);
/* Appends the names of what was recorded, one a line. That of a leniency follows this mark. */
#define GUESS_LENIENCY_MARK "lenient: "
void guess_print_recorded(struct bytes *out);
void guess_clear_recorded(void);
/* What such a line names: a guess, or GUESS_COUNT plus a leniency. -1 if it names nothing. */
int guess_find_line(const char *line, size_t len);

#endif
