/* Defines the table of guesses, and records which ones each thread has relied on. */
#include "base/guess.h"

#include "base/bytes.h"
#include "base/leniency.h"
#include "base/sandbox.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define STANDING RECORDED

#define AREA(name, page, title) static const char page_of_##name[] = page;
#define RECORDED(name, area, ...)
#include "base/guesses.def"
#undef STANDING
#undef RECORDED
#undef AREA

static const struct {
	bool is_standing, is_documented;
	const char *page, *text, *alternative;
} guesses[GUESS_COUNT] = {
#define AREA(name, page, title)
#define RECORDED(name, area, ...) {false, false, page_of_##area, __VA_ARGS__},
#define STANDING(name, area, ...) {true, false, page_of_##area, __VA_ARGS__},
#define DOCUMENTED(name, area, ...) {true, true, page_of_##area, __VA_ARGS__},
#include "base/guesses.def"
};

/*
 * The size of each thread's array of flags. The first flags record which guesses the thread has
 * relied on. The rest record its leniencies.
 */
#define RECORD_SIZE ((size_t)GUESS_COUNT + LENIENCY_COUNT)
static_assert(RECORD_SIZE <= sizeof(struct guess_set), "a set has room for each");

/*
 * The names that are stored in the journal. The names of the guesses come first, followed by those
 * of the leniencies. The strings are fixed-size arrays, because pointers would need relocation at
 * every program start.
 */
static const char names[RECORD_SIZE][48] = {
#undef STANDING
#undef RECORDED
#define RECORDED(name, area, ...) #name,
#define STANDING RECORDED
#include "base/guesses.def"
#define DOUBTFUL(name, what, aws) GUESS_LENIENCY_MARK #name,
#include "base/leniencies.def"
};

static thread_local struct {
	bool any, each[RECORD_SIZE];
} recorded;

#define NOT_READ (-1)
static atomic_int chosen = NOT_READ;

const char *guess_name(enum guess_id id)
{
	return names[id];
}

const char *guess_text(enum guess_id id)
{
	return guesses[id].text;
}

const char *guess_alternative(enum guess_id id)
{
	return guesses[id].alternative;
}

bool guess_is_standing(enum guess_id id)
{
	return guesses[id].is_standing;
}

bool guess_is_documented(enum guess_id id)
{
	return guesses[id].is_documented;
}

const char *guess_page(enum guess_id id)
{
	return guesses[id].page;
}

static enum guess_id read_variable(void)
{
	const char *name = sandbox_variable(GUESS_VARIABLE);
	const int id = name ? guess_find_line(name, strlen(name)) : -1;

	return id >= 0 && id < GUESS_COUNT && guesses[id].alternative ? (enum guess_id)id
								      : GUESS_COUNT;
}

enum guess_id guess_chosen(void)
{
	if (chosen == NOT_READ)
		guess_choose(read_variable());
	return (enum guess_id)chosen;
}

void guess_choose(enum guess_id id)
{
	chosen = (int)id;
}

bool guess_is_other(enum guess_id id)
{
	return guess_chosen() == id && leniency_has_judge();
}

bool guess_holds(enum guess_id id)
{
	/*
	 * Record that the caller relies on this guess. A guess that guesses.def marks as STANDING
	 * is recorded only so that 'localhsm drill' can test it. Such a guess is skipped in
	 * commands that have no AWS equivalent, such as 'localhsm up'.
	 */
	if (!guesses[id].is_standing || leniency_has_judge())
		guess_record(id);
	return !guess_is_other(id);
}

bool guess_holds_for_service(enum guess_id id)
{
	guess_record(id);
	return guess_chosen() != id;
}

size_t guess_list_index(size_t position, size_t count)
{
	return count < 2 || guess_holds(GUESS_LIST_ORDER) ? position : count - 1 - position;
}

void guess_record(enum guess_id id)
{
	recorded.any = recorded.each[id] = true;
}

void guess_record_leniency(unsigned leniency)
{
	recorded.any = recorded.each[GUESS_COUNT + leniency] = true;
}

bool guess_add_recorded(struct guess_set *set)
{
	bool has_grown = false;

	for (size_t i = 0; i < RECORD_SIZE; i++) {
		if (recorded.each[i] && !set->has[i])
			set->has[i] = has_grown = true;
	}
	return has_grown;
}

bool guess_any_recorded(void)
{
	return recorded.any;
}

void guess_print_recorded(struct bytes *out)
{
	const size_t start = out->len;

	for (size_t i = 0; recorded.any && i < RECORD_SIZE; i++) {
		if (recorded.each[i])
			bytes_append_format(out, "%s%s", out->len > start ? "\n" : "", names[i]);
	}
}

int guess_find_line(const char *line, size_t len)
{
	for (size_t i = 0; len < sizeof(*names) && i < RECORD_SIZE; i++) {
		if (names[i][len] == '\0' && memcmp(names[i], line, len) == 0)
			return (int)i;
	}
	return -1;
}

void guess_clear_recorded(void)
{
	memset(&recorded, 0, sizeof(recorded));
}
