/*
 * Declares the command table of each program, for use by its main() function and by the tests.
 *
 * Each main() function initializes the program's state, passes the table to the command-line
 * framework, and then frees the state. cli/command.h describes the hooks that the framework calls.
 * Code in this directory can use the headers in include, but not those in src.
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
