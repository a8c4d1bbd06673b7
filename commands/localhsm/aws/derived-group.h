/* localhsm cloudhsmv2, kms and cloudhsm: their commands are derived when the program starts. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_GROUP_H

struct program;

/* The program with cloudhsmv2, for the table tests. Call it once. NULL when memory runs out. */
const struct program *derive_with_pages(const struct program *program);
/* program_main with the groups. kms and cloudhsm are left out if argv names another command. */
int program_main_with_derived(const struct program *program, void *app, int argc, char **argv);

#endif
