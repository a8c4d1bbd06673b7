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

#include <stddef.h>

struct bytes;

enum guess_id {
#include "generated/guess-ids.inc"
	GUESS_COUNT
};

/*
 * Selects a macro by the number of variable arguments. Expands to 'one' for one argument, and to
 * 'two' for two. This is needed because the last argument of each entry in guesses.def is optional.
 */
#define GUESS_BY_TEXTS(one, two, ...) GUESS_THIRD(__VA_ARGS__, two, one, )
#define GUESS_THIRD(first, second, third, ...) third

const char *guess_name(enum guess_id id); /* Returns a name such as "DES3_IN_FIPS". */
/* Returns the text of a guess, such as "localhsm assumes that ...". */
const char *guess_text(enum guess_id id);
/*
 * Returns a sentence that describes what AWS might do if the guess is wrong. Returns NULL if no
 * alternative behavior is defined.
 */
const char *guess_alternative(enum guess_id id);
/*
 * Returns true if 'localhsm report' never lists this guess. A guess is left out if it always
 * applies, or if localhsm can't detect when a command depends on it. These guesses are marked
 * STANDING in guesses.def. Documented guesses are also left out.
 */
bool guess_is_standing(enum guess_id id);
/* Returns true if AWS's documentation has settled this guess, and rules out its alternative. */
bool guess_is_documented(enum guess_id id);
/* Returns the name of the program, such as "cloudhsm-cli", whose man page lists this guess. */
const char *guess_page(enum guess_id id);

/*
 * This environment variable names a guess. localhsm then behaves as if that guess were wrong. The
 * variable is read only once.
 */
#define GUESS_VARIABLE "LOCALHSM_GUESS"
/* Returns the guess that LOCALHSM_GUESS selects, or GUESS_COUNT if none is selected. */
enum guess_id guess_chosen(void);
/*
 * Makes this process behave as if the given guess were wrong, overriding LOCALHSM_GUESS. Pass
 * GUESS_COUNT to restore the normal behavior.
 */
void guess_choose(enum guess_id id);
/*
 * Returns true if the user has asked localhsm to behave as if this guess were wrong. Always returns
 * false in commands that have no AWS equivalent, such as 'localhsm up'.
 */
MUST_CHECK bool guess_is_other(enum guess_id id);
/*
 * Records that the current command depends on a guess. Normally returns true. Returns false if the
 * user has asked localhsm to behave as if the guess were wrong.
 */
MUST_CHECK bool guess_holds(enum guess_id id);
/*
 * Like guess_holds(), but for guesses about AWS's background tasks, such as scheduled backups. Any
 * command may run those tasks. Unlike guess_holds(), this function therefore honors the
 * LOCALHSM_GUESS environment variable even in commands that have no AWS equivalent, such as
 * 'localhsm up'.
 */
MUST_CHECK bool guess_holds_for_service(enum guess_id id);

/*
 * Returns the index of the item to print at 'position' in a list of 'count' items. The order in
 * which AWS lists items is unknown, so users can set LOCALHSM_GUESS to test the reverse order.
 */
size_t guess_list_index(size_t position, size_t count);

/* Records that the current result depends on a guess. This call can't fail. */
void guess_record(enum guess_id id);
/* Records that localhsm allowed a leniency. Only leniency_allows() calls this function. */
void guess_record_leniency(unsigned leniency);
bool guess_any_recorded(void);
/*
 * Adds the guesses and leniencies that this thread has relied on to 'set'. Returns true if the set
 * gained a new element.
 */
bool guess_add_recorded(struct guess_set *set);
/* In the output of guess_print_recorded(), this prefix marks a leniency. */
#define GUESS_LENIENCY_MARK "lenient: "
/* Appends the names of the guesses and leniencies that this thread has relied on, one per line. */
void guess_print_recorded(struct bytes *out);
void guess_clear_recorded(void);
/*
 * Converts a line of output from guess_print_recorded() back to an ID. The result is:
 * - An enum guess_id, if the line names a guess
 * - GUESS_COUNT plus an enum leniency_id, if the line names a leniency
 * - -1, if the line isn't recognized
 */
int guess_find_line(const char *line, size_t len);

#endif
