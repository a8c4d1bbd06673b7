/*
 * A guess is an unconfirmed assumption about AWS's behavior, listed in guesses.def. This module
 * records which guesses the current thread has relied on, so that reports can list them. The record
 * is thread-local, like errno, so any layer can add to it.
 *
 * Include this header only from .c files, so that editing guesses.def rebuilds few files.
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
 * Expands to the macro 'one' if a row of guesses.def has one string, or to 'two' if the row has two
 * strings.
 */
#define GUESS_BY_TEXTS(one, two, ...) GUESS_THIRD(__VA_ARGS__, two, one, )
#define GUESS_THIRD(first, second, third, ...) third

const char *guess_name(enum guess_id id); /* such as "DES3_IN_FIPS" */
/* Returns a description of the assumption, such as "localhsm assumes that ...". */
const char *guess_text(enum guess_id id);
/*
 * Returns a sentence that describes what AWS might do if the assumption is wrong, or NULL if no
 * alternative behavior is defined.
 */
const char *guess_alternative(enum guess_id id);
/*
 * Returns true if guesses.def marks the assumption as STANDING, which means that reports omit it.
 */
bool guess_is_standing(enum guess_id id);
/* Returns the program whose man page documents the assumption, such as "cloudhsm-cli". */
const char *guess_page(enum guess_id id);

/*
 * The environment variable that selects one assumption about AWS, for which localhsm then simulates
 * the alternative behavior. The variable is read only once.
 */
#define GUESS_VARIABLE "LOCALHSM_GUESS"
/* Returns the assumption that LOCALHSM_GUESS selects, or GUESS_COUNT if none is selected. */
enum guess_id guess_chosen(void);
/* Overrides LOCALHSM_GUESS for this process. Pass GUESS_COUNT to clear the selection. */
void guess_choose(enum guess_id id);
/*
 * Returns true if this thread should simulate the alternative behavior instead of the assumed one.
 * Always returns false during localhsm's own operations, which run without a struct leniency_judge.
 */
MUST_CHECK bool guess_is_other(enum guess_id id);
/*
 * Records that the result depends on an assumption about AWS. Returns true if the caller should
 * follow the assumption, or false if it should simulate the alternative behavior.
 */
MUST_CHECK bool guess_holds(enum guess_id id);
/*
 * Like guess_holds(), but also applies during localhsm's own operations. Use it for AWS's
 * background tasks, which are simulated by whichever command runs next.
 */
MUST_CHECK bool guess_holds_for_service(enum guess_id id);

/*
 * Returns the index of the item to print at 'position' in a list of 'count' items. The order is
 * reversed when the alternative behavior for GUESS_LIST_ORDER is selected.
 */
size_t guess_list_index(size_t position, size_t count);

/* Records that the current result depends on an assumption about AWS. This call can't fail. */
void guess_record(enum guess_id id);
/*
 * Records that localhsm allowed a request that AWS might reject. Only leniency_allows() calls this
 * function.
 */
void guess_record_leniency(unsigned leniency);
bool guess_any_recorded(void);
/* Adds this thread's recorded entries to 'set'. Returns true if any of them were new. */
bool guess_add_recorded(struct guess_set *set);
/*
 * The prefix that distinguishes leniency names from guess names in guess_print_recorded() output.
 */
#define GUESS_LENIENCY_MARK "lenient: "
/* Appends the names of this thread's recorded entries to 'out', one per line. */
void guess_print_recorded(struct bytes *out);
void guess_clear_recorded(void);
/*
 * Parses a line that guess_print_recorded() wrote. Returns an enum guess_id, or GUESS_COUNT plus an
 * enum leniency_id. Returns -1 if the name is unknown.
 */
int guess_find_line(const char *line, size_t len);

#endif
