/*
 * Declares the command table of each program, for use by its main() function and by the tests.
 *
 * Each main() function initializes the program's state, passes the table to the command-line
 * framework, and then frees the state. cli/command.h describes the hooks that the framework calls.
 * Code in this directory can use the headers in include, but not those in src.
 *
 * To add a program:
 * 1. Create a directory with main.c, table.c, commands.def, and meson.build, and add it to
 *    tests/checks/layers.py. Declare its table here.
 * 2. Add a row to 'program_folders' in the top-level meson.build, through which completion, the man
 *    pages, the packages, and the tests find the program. A pattern in tests/features.txt must
 *    match the names of the new tests.
 * 3. Add its name to src/lab/run/programs.c, so that 'run' and the drill put it on PATH.
 * 4. Set its 'record' hook to record_in_journal(), so that the journal has its commands.
 * 5. If it imitates a new family of tools, add a struct cli_style (cli/style/style.h).
 */
#ifndef LOCALHSM_COMMANDS_PROGRAMS_H
#define LOCALHSM_COMMANDS_PROGRAMS_H

struct program;

extern const struct program ckdemo;
extern const struct program cloudhsm;
extern const struct program cloudhsm_cli;
extern const struct program cloudhsm_mgmt_util;
extern const struct program cmu;
extern const struct program configure;
extern const struct program configure_cli;
extern const struct program configure_dyn;
extern const struct program configure_jce;
extern const struct program configure_openssl_provider;
extern const struct program configure_pkcs11;
extern const struct program jce_info;
extern const struct program key_mgmt_util;
extern const struct program localhsm;
extern const struct program lunash;

#endif
