/* Validates a program's command tables. */
#ifndef LOCALHSM_TESTS_TABLE_FAULTS_H
#define LOCALHSM_TESTS_TABLE_FAULTS_H

#include <stddef.h>

struct program;

/*
 * Calls report() with one line for each mistake in a program's command tables, and returns the
 * number of mistakes. It detects:
 * - duplicate command paths, commands out of order, and empty groups;
 * - required options with a default, enums without choices, and reversed bounds;
 * - options without help, and one_of groups with only one option;
 * - reply fields without a type, and arrays without exactly one child;
 * - commands without a summary, description, run function, or examples.
 */
size_t program_faults(
    const struct program *program, void (*report)(void *to, const char *fault), void *to);

#endif
