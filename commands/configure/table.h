/* The tables of configure, for its main and for the tests. */
#ifndef LOCALHSM_TABLE_H
#define LOCALHSM_TABLE_H

struct command;
struct program;

extern const struct program configure;
extern const struct command configure_command;

#endif
